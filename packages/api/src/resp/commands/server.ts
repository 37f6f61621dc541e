/**
 * Commands about the member: INFO, COMMAND, CONFIG GET, TIME. They contain the fields that clients
 * look for, under Redis's names.
 */
import { count } from '../../../../kv/src/index.ts';
import type { ProtocolContext } from '../../protocol.ts';
import { arityFailure, excerpt, failure, upperCase } from '../codec/arguments.ts';
import { matches } from '../codec/glob.ts';
import { type Reply, Verbatim } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult } from '../kv/results.ts';
import { answer, type Plan, readLocal } from '../plan.ts';
import { DATABASES, namespaceOf, type RedisSession } from '../session.ts';
import { type CommandTable, commandFactory, type RedisCommand } from './command.ts';

/** The Redis version whose behaviour is implemented; clients choose their features by it. */
export const REDIS_VERSION = '7.0.15';

const command = commandFactory({ group: 'server' });

/** `table` returns all commands, including these. */
export function serverCommands(table: () => CommandTable): CommandTable {
  return {
    info: command('read', -1, 'Returns information about this member.', planInfo),
    command: command('read', -1, 'Returns the supported commands: COUNT LIST INFO DOCS.', (args) =>
      planCommandInfo(args, table()),
    ),
    config: command('read', -2, 'Returns settings under their Redis names: GET.', planConfig),
    time: command('read', 1, "Returns this member's clock: seconds and microseconds.", () => {
      const now = Date.now();
      return answer([String(Math.floor(now / 1000)), String((now % 1000) * 1000)]);
    }),
  };
}

function planInfo(args: Arguments, session: RedisSession): Plan {
  const wanted = args.slice(1).map((one) => upperCase(one).toLowerCase());
  const isWanted = (section: string): boolean =>
    wanted.length === 0 ||
    wanted.some((one) => one === section || ['all', 'default', 'everything'].includes(one));
  const queries = isWanted('keyspace')
    ? Array.from({ length: DATABASES }, (_, database) => count(namespaceOf(database)))
    : [];

  const { context, sessions } = session.server;
  const render = (counts: readonly number[]): Verbatim => {
    const sections = [
      ...infoSections(context, sessions.size),
      ['Keyspace', keyspace(counts)] as const,
    ];
    const chosen = sections.filter(([name]) => isWanted(name.toLowerCase()));
    return new Verbatim(
      chosen.map(([name, lines]) => [`# ${name}`, ...lines, ''].join('\r\n')).join('\r\n'),
    );
  };
  return readLocal(
    queries,
    (results) => render(results.map((result) => expectResult(result, 'counted').count)),
    () => render([]),
  );
}

function infoSections(
  { gateway, ownAddress }: ProtocolContext,
  clients: number,
): (readonly [string, readonly string[]])[] {
  const status = gateway.status();
  const { role, term, leader, id, commitIndex, appliedIndex, stateBytes } = status;
  return [
    [
      'Server',
      [
        `redis_version:${REDIS_VERSION}`,
        'redis_mode:standalone',
        `seedraft_version:${status.version}`,
        `run_id:${status.incarnation}`,
        `tcp_port:${ownAddress().split(':').at(-1)}`,
        `uptime_in_seconds:${Math.floor(status.uptime / 1000)}`,
      ],
    ],
    ['Clients', [`connected_clients:${clients}`]],
    ['Memory', [`used_memory:${stateBytes}`, 'maxmemory_policy:noeviction']],
    ['Persistence', ['loading:0', 'aof_enabled:1']],
    // Every member accepts writes, so clients that look for a master can use it.
    ['Replication', ['role:master', 'connected_slaves:0']],
    [
      'Raft',
      [
        `raft_id:${id}`,
        `raft_role:${role}`,
        `raft_term:${term}`,
        `raft_leader:${leader}`,
        `raft_commit_index:${commitIndex}`,
        `raft_applied_index:${appliedIndex}`,
      ],
    ],
    ['Cluster', ['cluster_enabled:0']],
  ];
}

function keyspace(counts: readonly number[]): string[] {
  return counts.flatMap((keys, database) =>
    keys === 0 ? [] : [`db${database}:keys=${keys},expires=0,avg_ttl=0`],
  );
}

function planCommandInfo(args: Arguments, table: CommandTable): Plan {
  const names = Object.keys(table);
  const given = args.slice(2).map((one) => one.toString('latin1').toLowerCase());
  const chosen = given.length === 0 ? names : given;
  const lookUp = (name: string): RedisCommand | undefined =>
    Object.hasOwn(table, name) ? table[name] : undefined;
  switch (upperCase(args[1])) {
    case '':
      return answer(names.map((name) => infoOf(name, table[name]!)));
    case 'INFO':
      return answer(chosen.map((name) => (lookUp(name) ? infoOf(name, lookUp(name)!) : null)));
    case 'DOCS':
      return answer(
        new Map<string, Reply>(
          chosen.flatMap((name) => (lookUp(name) ? [[name, docsOf(lookUp(name)!)] as const] : [])),
        ),
      );
    case 'COUNT':
      if (args.length > 2) throw arityFailure('command|count');
      return answer(names.length);
    case 'LIST':
      if (args.length > 2) throw failure('ERR syntax error');
      return answer(names);
    default: {
      throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try COMMAND HELP.`);
    }
  }
}

const DATA_GROUPS: ReadonlySet<RedisCommand['group']> = new Set([
  'generic',
  'string',
  'hyperloglog',
  'bf',
]);

/**
 * Describes a command as Redis 7 does: name, arity, flags and keys, then categories, tips, key
 * specifications and subcommands.
 */
function infoOf(name: string, command: RedisCommand): Reply {
  const { arity, needs, group, keys = [0, 0, 0], isReadOnly = DATA_GROUPS.has(group) } = command;
  // Clients send a command with `readonly` to replicas, and repeat it after a lost connection.
  const reading = isReadOnly ? ['readonly'] : [];
  const flags = needs === 'write' ? ['write'] : needs === 'none' ? ['no_auth'] : reading;
  return [name, arity, flags, ...keys, [], [], [], []];
}

function docsOf({ summary, group }: RedisCommand): Reply {
  return new Map([
    ['summary', summary],
    ['group', group],
  ]);
}

/** The settings that benchmarks and clients read. */
const CONFIG: Readonly<Record<string, (context: ProtocolContext) => string>> = {
  appendonly: () => 'yes',
  databases: () => String(DATABASES),
  maxclients: ({ limits }) => String(limits.maxConnections),
  maxmemory: () => '0',
  'maxmemory-policy': () => 'noeviction',
  'proto-max-bulk-len': ({ limits }) => String(limits.maxRequestBytes),
  save: () => '',
  timeout: () => '0',
};

function planConfig(args: Arguments, { server: { context } }: RedisSession): Plan {
  if (upperCase(args[1]) !== 'GET') {
    throw failure(
      `ERR unknown subcommand '${excerpt(args[1]!)}'. Settings are given when the member is started.`,
    );
  }
  if (args.length < 3) throw arityFailure('config|get');
  const patterns = args.slice(2).map((one) => Buffer.from(one.toString('latin1').toLowerCase()));
  const found = Object.entries(CONFIG).filter(([name]) =>
    patterns.some((pattern) => matches(pattern, Buffer.from(name))),
  );
  return answer(new Map(found.map(([name, lookUp]) => [name, lookUp(context)])));
}
