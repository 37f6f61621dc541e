/**
 * Redis Sentinel, through which client libraries find another member when theirs is down. Every
 * member accepts writes, so each names itself as the master: a client that reaches it for this
 * question can also use it.
 */
import { arityFailure, excerpt, failure, upperCase } from '../codec/arguments.ts';
import { Pushes, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { answer, deferred, type Plan } from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory, type RedisCommand } from './command.ts';

/** Any name is accepted, since there is only one cluster. */
const MASTER = 'mymaster';

const command = commandFactory({ group: 'sentinel', isNoScript: true });

export const SENTINEL: CommandTable = {
  sentinel: command(
    'read',
    -2,
    'Returns the addresses of members for Redis clients: GET-MASTER-ADDR-BY-NAME MASTER MASTERS SENTINELS REPLICAS.',
    planSentinel,
  ),
  role: commandFactory({ group: 'server', isNoScript: true })(
    'read',
    1,
    'Returns the role of this member: always master, since every member accepts writes.',
    () => answer(['master', 0, []]),
  ),
  subscribe: subscribeCommand('subscribe', 1),
  psubscribe: subscribeCommand('psubscribe', 1),
  unsubscribe: subscribeCommand('unsubscribe', -1),
  punsubscribe: subscribeCommand('punsubscribe', -1),
};

/** The arity of each subcommand, counting command and subcommand. */
const ARITY: Readonly<Record<string, number>> = {
  'GET-MASTER-ADDR-BY-NAME': 3,
  MASTER: 3,
  MASTERS: 2,
  SENTINELS: 3,
  REPLICAS: 3,
  SLAVES: 3,
};

function planSentinel(args: Arguments, { server: { context } }: RedisSession): Plan {
  const word = upperCase(args[1]);
  if (!Object.hasOwn(ARITY, word)) {
    throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try SENTINEL MASTERS.`);
  }
  if (args.length !== ARITY[word]) throw arityFailure(`sentinel|${word.toLowerCase()}`);

  const name = args[2]?.toString() ?? MASTER;
  const own = context.ownAddress();
  if (word === 'GET-MASTER-ADDR-BY-NAME') return answer(partsOf(own));
  return deferred(async () => {
    const { id } = context.gateway.status();
    const others = [...(await context.addresses())].filter(([member]) => member !== id);
    const master = stateOf(name, own, 'master', {
      'num-slaves': others.length,
      'num-other-sentinels': others.length,
      quorum: Math.floor((others.length + 1) / 2) + 1,
    });
    if (word === 'MASTER') return master;
    if (word === 'MASTERS') return [master];
    const flags = word === 'SENTINELS' ? 'sentinel' : 'slave';
    return others.map(([member, address]) => stateOf(`n${member}`, address, flags, {}));
  });
}

function stateOf(
  name: string,
  address: string,
  flags: string,
  counts: Readonly<Record<string, number>>,
): Reply {
  const [ip, port] = partsOf(address);
  const fields = { name, ip, port, runid: address, flags, 'config-epoch': 0, ...counts };
  return new Map(Object.entries(fields).map(([field, value]) => [field, String(value)]));
}

function partsOf(address: string): readonly [host: string, port: string] {
  const at = address.lastIndexOf(':');
  return [address.slice(0, at).replace(/^\[|\]$/g, ''), address.slice(at + 1)];
}

/**
 * The channels to which client libraries subscribe. Nothing is published on them: clients notice
 * that a member is down when its connections close.
 */
const SENTINEL_CHANNELS =
  /^(\[[-+]+\]|[-+])?(switch-master|sdown|odown|slave|sentinel|slave-reconf-done)$/;

function subscribeCommand(kind: string, change: 1 | -1): RedisCommand {
  return command(
    'read',
    change === 1 ? -2 : -1,
    'Subscribes to the channels of Redis Sentinel; there are no others.',
    ([, ...names], session) => {
      const other = names.find((name) => !SENTINEL_CHANNELS.test(name.toString('latin1')));
      if (other !== undefined) {
        throw failure(
          `ERR unknown channel '${excerpt(other)}': only those of Redis Sentinel are supported`,
        );
      }
      return answer(
        new Pushes(
          (names.length === 0 ? [null] : names).map((name) => {
            if (name !== null && change === 1) session.channels.add(name.toString());
            else if (name !== null) session.channels.delete(name.toString());
            else session.channels.clear();
            return [kind, name, session.channels.size];
          }),
        ),
      );
    },
  );
}
