/**
 * `npm run bench -- protocols` measures how soon each bug that is planted in a protocol is found,
 * with `search: steps`, with ordinary runs in simulated time, and with the default mix of both.
 */

import { SIMULATOR_FLAGS } from '../../packages/support/src/simulator-flags.ts';
import { setV8Flags } from '../../packages/support/src/v8-flags.ts';
import {
  defineScenario,
  type Protocol,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { loadProtocols } from '../soak/protocol-catalog.ts';
import { median } from './rounds.ts';

const MODES = ['steps', 'time', 'default'] as const;
type Mode = (typeof MODES)[number];

/** The time to find a bug varies widely, so each search is repeated with several root seeds. */
const ROOTS = ['a', 'b', 'c'];
/** A mistake that is not found in so many CPU seconds counts as missed. */
const LIMIT = 10;

interface Hunt {
  /** CPU seconds until the first finding, or Infinity. */
  readonly found: number;
  readonly spent: number;
  readonly events: number;
}

function hunt(own: Protocol, search: Mode, root: string, limit: number): Hunt {
  const scenario = defineScenario({
    name: 'swarm',
    swarm: 'all',
    ...(search !== 'default' && { search }),
  });
  const start = process.cpuUsage();
  let events = 0;
  for (let seed = 1; ; seed += 1) {
    const result = run(scenarioToPlan(scenario, `${root}/${seed}`, subjectOf(own)), { own });
    const { user, system } = process.cpuUsage(start);
    const spent = (user + system) / 1e6;
    events += (result.searched ?? result).events;
    if (result.rule !== null) return { found: spent, spent, events };
    if (spent >= limit) return { found: Infinity, spent, events };
  }
}

const timeText = (seconds: number): string =>
  seconds === Infinity ? 'missed' : seconds.toFixed(2);

export async function benchProtocols(
  { only = '', scale = '1' }: { only?: string | undefined; scale?: string | undefined },
  say: (line: string) => void,
): Promise<Record<string, Record<string, Hunt[]>>> {
  setV8Flags(SIMULATOR_FLAGS);
  const limit = LIMIT * Number(scale);
  const subjects = (await loadProtocols()).filter(({ name }) => new RegExp(only).test(name));
  const report: Record<string, Record<string, Hunt[]>> = {};
  for (const mode of MODES) {
    const byMistake: Record<string, Hunt[]> = {};
    const speeds: number[] = [];
    say(`\n${mode}: CPU seconds to the first finding, with ${ROOTS.length} roots`);
    for (const { name, mistakes, create } of subjects) {
      const correct = await create();
      hunt(correct, mode, 'warm-up', limit / 20);
      const { events, spent } = hunt(correct, mode, 'speed', limit / 10);
      speeds.push(events / spent);
      for (const mistake of mistakes) {
        const own = await create(mistake);
        const hunts = ROOTS.map((root) => hunt(own, mode, root, limit));
        byMistake[`${name}: ${mistake}`] = hunts;
        say(`  ${name}: ${mistake}: ${hunts.map(({ found }) => timeText(found)).join(', ')}`);
      }
    }
    say(`${mode}: ${summaryOf(Object.values(byMistake))}; ${Math.round(median(speeds))} events/s`);
    report[mode] = byMistake;
  }
  return report;
}

/** For the average, a search that missed its bug counts as having taken the whole time limit. */
function summaryOf(mistakes: readonly Hunt[][]): string {
  const isFound = ({ found }: Hunt): boolean => found < Infinity;
  const always = mistakes.filter((hunts) => hunts.every(isFound)).length;
  const ever = mistakes.filter((hunts) => hunts.some(isFound)).length;
  const all = mistakes.flat();
  const mean = Math.exp(all.reduce((sum, { spent }) => sum + Math.log(spent), 0) / all.length);
  return `of ${mistakes.length}, ${always} found with every root and ${ever} with any; geometric mean ${mean.toFixed(3)} s`;
}
