/**
 * Finds the seeds whose runs execute the code of each mutation. Runs are deterministic, so a
 * mutation cannot affect any other seed, and those need not be run against it.
 */
import { HuntProcess, seedRange, targetOf } from '../hunt-process.ts';
import type { Planted } from '../mutant.ts';
import { type Mutation, withSwitches } from './mutations.ts';

export interface Occasions {
  /** By id: the seeds that reach the mutation. */
  readonly seeds: ReadonlyMap<string, readonly string[]>;
  /** By seed: the CPU time of its run; only those that ran. */
  readonly seconds: Readonly<Record<string, number>>;
}

export interface Search {
  /** Lists of seeds of the swarm. */
  readonly lists: readonly (readonly string[])[];
  /** CPU time of each list, in a process that is warm; absent: no limit. */
  readonly secondsEach?: number;
  readonly folder: string;
}

const WARM_UP = targetOf('swarm', seedRange(1_000_001, 40));

/** Runs each seed once with all mutations switched off, and records whose code it executes. */
export async function occasionsOf(
  mutations: readonly (Mutation | Planted)[],
  { lists, secondsEach, folder }: Search,
): Promise<Occasions> {
  if (mutations.length === 0) return { seeds: new Map(), seconds: {} };
  const probed = mutations.filter((one): one is Mutation => 'location' in one);
  const [first, ...also] = await withSwitches(probed);
  const planted = first === undefined ? [] : [{ id: 'probes', title: 'probes', ...first, also }];
  const ground = await HuntProcess.plant(planted, folder);
  try {
    if (secondsEach !== undefined) await ground.probe({ targets: [WARM_UP] });
    const targets = lists.map((seeds) => targetOf('swarm', seeds));
    const { met, seconds } = await ground.probe({ targets, ...(secondsEach && { secondsEach }) });
    const all = lists.flat().filter((seed) => seed in seconds);
    const seeds = new Map(mutations.map(({ id }): [string, readonly string[]] => [id, all]));
    for (const [number, { id }] of probed.entries()) seeds.set(id, met[number] ?? []);
    return { seeds, seconds };
  } finally {
    await ground.stop();
  }
}
