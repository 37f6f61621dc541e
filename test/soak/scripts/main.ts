/**
 * `npm run soak -- scripts`: runs drawn scripts on a member and on a real Redis, and compares the
 * replies and the stored values. The member gets each script three times: alone, together with
 * others on one connection, and at the same time as others on many connections, with one key.
 */
import { randomUUID } from 'node:crypto';
import { parseArgs } from 'node:util';
import { expandSeed, Stream } from '../../../sim/src/index.ts';
import { type Argument, RedisPeer } from '../../api/redis-peer.ts';
import { type DrawnScript, ROUNDED, ScriptDraws } from './draws.ts';
import { withServers } from './servers.ts';

const { values } = parseArgs({
  options: {
    scripts: { type: 'string', default: '20000' },
    root: { type: 'string', default: randomUUID() },
  },
});
const MAX_SHOWN = 20;
/** The scripts that are sent together, and the connections that share a key. */
const TOGETHER = 50;
/** Errors by which a member says that it has a limit which Redis lacks. */
const NAMES_A_LIMIT = /this server takes/;

/** Whether the stored results are numbers that differ by a few units of the last place at most. */
function isRounding(theirs: string, ours: string): boolean {
  const [one, other] = [theirs, ours].map((stored) => Number(/\{1=(\S+)/.exec(stored)?.[1]));
  return one !== other && Math.abs(one! - other!) <= 2 * Number.EPSILON * Math.abs(one!);
}

/** C leaves open which of two bad arguments these functions check first. */
const withoutPosition = (replies: string): string =>
  replies.replace(/#\d( to '(?:atan2|fmod|ldexp|pow)')[^)]*/g, '$1').replace(/^\$\d+/gm, '');

const counts = { scripts: 0, same: 0, errors: 0, limited: 0, rounded: 0, different: 0 };

function noteDifference(how: string, { source }: DrawnScript, theirs: string, ours: string): void {
  counts.different += 1;
  const script = source.split('\n').at(-1);
  if (counts.different <= MAX_SHOWN) console.error(JSON.stringify({ how, script, theirs, ours }));
}

/** Compares the member's replies with those of Redis, and returns the name of their count. */
function compare(how: string, script: DrawnScript, theirs: string, ours: string) {
  if (withoutPosition(theirs) === withoutPosition(ours)) return 'same';
  if (NAMES_A_LIMIT.test(ours)) return 'limited';
  if (ROUNDED.includes(script.name) && isRounding(theirs, ours)) return 'rounded';
  noteDifference(how, script, theirs, ours);
  return null;
}

/** The script and a read of its keys. The script first counts its call in the key `tally`. */
function commandsOf({ source }: DrawnScript, name: string, tally: string): Argument[][] {
  const keys = [`all ${name}`, `first ${name}`];
  const counting = `redis.call('INCR', KEYS[3]) ${source}`;
  return [
    ['EVAL', counting, 3, ...keys, tally],
    ['MGET', ...keys],
  ];
}

/** Sends all scripts in one pipeline, and returns the replies for each. */
async function together(peer: RedisPeer, commands: readonly Argument[][][]): Promise<string[]> {
  const replies = await peer.pipeline(commands.flat());
  return commands.map((_, at) => replies[2 * at]! + replies[2 * at + 1]!);
}

await withServers(async ([redisPort, port]) => {
  const redis = await RedisPeer.connect({ port: redisPort! });
  const peers = await Promise.all(
    Array.from({ length: TOGETHER }, () => RedisPeer.connect({ port: port! })),
  );
  const alone = async (peer: RedisPeer, commands: Argument[][]): Promise<string> =>
    (await peer.pipeline(commands)).join('');
  const ways: Record<string, (commands: Argument[][][]) => Promise<string[]>> = {
    alone: async (commands) => {
      const replies: string[] = [];
      for (const one of commands) replies.push(await alone(peers[0]!, one));
      return replies;
    },
    'on one connection': (commands) => together(peers[0]!, commands),
    'on many connections': (commands) =>
      Promise.all(commands.map((one, at) => alone(peers[at]!, one))),
  };

  const draws = new ScriptDraws(new Stream(expandSeed(values.root), 1, 0, 0));
  while (counts.scripts < Number(values.scripts)) {
    const length = Math.min(TOGETHER, Number(values.scripts) - counts.scripts);
    const scripts = Array.from({ length }, () => draws.next());
    const commandsFor = (how: string): Argument[][][] =>
      scripts.map((script, at) => commandsOf(script, `${how} ${counts.scripts + at}`, how));
    const theirs = await together(redis, commandsFor('Redis'));
    const tally = await redis.ask('GET', 'Redis');

    for (const [how, send] of Object.entries(ways)) {
      const ours = await send(commandsFor(how));
      for (const [at, script] of scripts.entries()) {
        const verdict = compare(how, script, theirs[at]!, ours[at]!);
        if (verdict === null || how !== 'alone') continue;
        counts[verdict] += 1;
        if (verdict === 'same' && !theirs[at]!.startsWith('*')) counts.errors += 1;
      }
      const counted = await peers[0]!.ask('GET', how);
      if (counted !== tally) noteDifference(`the tally ${how}`, scripts[0]!, tally, counted);
    }
    counts.scripts += length;
  }
  for (const peer of [redis, ...peers]) peer.end();
});
console.log(JSON.stringify({ root: values.root, ...counts }));
process.exitCode = counts.different === 0 ? 0 : 1;
