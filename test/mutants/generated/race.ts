/**
 * Compares the plain swarm with the steered one by the CPU time until a mutation is found. The
 * times come from the run with probes, in which both swarms take turns in one warm process. A swarm
 * that finds nothing is charged the whole time.
 */

import type { Planted } from '../mutant.ts';
import { mapConcurrently } from '../parallel.ts';
import { type Occasions, occasionsOf } from './occasions.ts';
import { swarmSeeds } from './seeds.ts';
import { Hunter } from './trial.ts';

export interface Race {
  /** Files of learned seeds. Each races against its own range of plain seeds. */
  readonly files: readonly string[];
  readonly seeds: number;
  readonly secondsEach: number;
  readonly workers: number;
  readonly folder: string;
}

const SWARMS = ['plain', 'steered'] as const;
type BySwarm<T> = Readonly<Record<(typeof SWARMS)[number], T>>;
type Range = BySwarm<readonly string[]>;

interface Lap {
  readonly seconds: number;
  readonly isFound: boolean;
}

const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);

function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

const secondsOf = (laps: readonly Lap[]): number => median(laps.map(({ seconds }) => seconds));
const findsOf = (laps: readonly Lap[]): number => laps.filter(({ isFound }) => isFound).length;

/** Prints a line for each mutation, and returns the summary. */
export async function race(mutations: readonly Planted[], options: Race): Promise<string[]> {
  const { files, seeds, secondsEach, workers, folder } = options;
  const ranges = files.map(
    (file, n): Range => ({
      plain: swarmSeeds(seeds, `race-${n + 1}`),
      steered: swarmSeeds(seeds, `race-${n + 1}`, file),
    }),
  );
  const lists = ranges.flatMap(({ plain, steered }) => [plain, steered]);
  const occasions = await occasionsOf(mutations, { lists, secondsEach, folder });
  const results = await mapConcurrently(mutations, workers, async (mutation) => {
    const laps: BySwarm<Lap[]> = { plain: [], steered: [] };
    const hunter = new Hunter(mutation, folder);
    for (const range of ranges) {
      for (const swarm of SWARMS)
        laps[swarm].push(await lapOf(hunter, range[swarm], occasions, secondsEach));
    }
    await hunter.leave();
    const told = SWARMS.map(
      (swarm) => `${swarm} ${secondsOf(laps[swarm]).toFixed(1)} s (${findsOf(laps[swarm])} finds)`,
    );
    console.log(`${mutation.id}  ${told.join(', ')}  ${mutation.file}`);
    return laps;
  });
  return summaryOf(results);
}

async function lapOf(
  hunter: Hunter,
  list: readonly string[],
  occasions: Occasions,
  mostSeconds: number,
): Promise<Lap> {
  const seeds = list.filter((seed) => seed in occasions.seconds);
  const met = new Set(occasions.seeds.get(hunter.mutation.id));
  const find = await hunter.firstFind(seeds.filter((seed) => met.has(seed)));
  const needed = find === null ? seeds : seeds.slice(0, seeds.indexOf(find.seed) + 1);
  const seconds = sum(needed.map((seed) => occasions.seconds[seed]!));
  // The last seed may run far beyond the limit.
  return { seconds: Math.min(seconds, mostSeconds), isFound: find !== null };
}

function summaryOf(results: readonly BySwarm<readonly Lap[]>[]): string[] {
  const ratios = results.map(({ plain, steered }) => secondsOf(steered) / secondsOf(plain));
  const lines = SWARMS.map((swarm) => {
    const medians = results.map((laps) => secondsOf(laps[swarm]));
    const laps = results.flatMap((one) => one[swarm]);
    const times = `${sum(medians).toFixed(0)} s in all, median ${median(medians).toFixed(1)} s`;
    return `${swarm.padEnd(8)} ${times}; found in ${findsOf(laps)} of ${laps.length} ranges`;
  });
  const sooner = ratios.filter((ratio) => ratio < 1).length;
  return [
    ...lines,
    `steered is sooner for ${sooner} of ${ratios.length}; median ratio ${median(ratios).toFixed(2)}`,
  ];
}
