/**
 * `npm run soak -- scripts`: runs drawn scripts on a member and on a real Redis, and compares the
 * replies and the stored values.
 */
import { randomUUID } from 'node:crypto';
import { parseArgs } from 'node:util';
import { expandSeed, Stream } from '#simulator';
import { RedisPeer } from '../../api/redis-peer.ts';
import { ROUNDED, ScriptDraws } from './draws.ts';
import { withServers } from './servers.ts';

const { values } = parseArgs({
  options: {
    scripts: { type: 'string', default: '20000' },
    root: { type: 'string', default: randomUUID() },
  },
});
const MAX_SHOWN = 20;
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
await withServers(async (ports) => {
  const peers = await Promise.all(ports.map((port) => RedisPeer.connect({ port })));
  const draws = new ScriptDraws(new Stream(expandSeed(values.root), 1, 0, 0));
  for (; counts.scripts < Number(values.scripts); counts.scripts += 1) {
    const { name, source } = draws.next();
    const keys = [`all ${counts.scripts}`, `first ${counts.scripts}`];
    const commands = [
      ['EVAL', source, 2, ...keys],
      ['MGET', ...keys],
    ];
    const [theirs, ours] = (await Promise.all(
      peers.map(async (peer) => (await peer.pipeline(commands)).join('')),
    )) as [string, string];

    if (withoutPosition(theirs) === withoutPosition(ours)) {
      counts.same += 1;
      if (!theirs.startsWith('*')) counts.errors += 1;
    } else if (NAMES_A_LIMIT.test(ours)) counts.limited += 1;
    else if (ROUNDED.includes(name) && isRounding(theirs, ours)) counts.rounded += 1;
    else {
      counts.different += 1;
      const script = source.split('\n').at(-1);
      if (counts.different <= MAX_SHOWN) console.error(JSON.stringify({ script, theirs, ours }));
    }
  }
  for (const peer of peers) peer.end();
});
console.log(JSON.stringify({ root: values.root, ...counts }));
process.exitCode = counts.different === 0 ? 0 : 1;
