/**
 * The trial of one mutant. It is hunted in the swarm with all rules, in the scenarios written for
 * it, and in the swarm again with only the black-box rules. With several roots (disjoint ranges of
 * seeds), the results are medians.
 */

import type { HuntResult, Shrunk, Target } from './hunt.ts';
import { HuntProcess, seedRange, targetOf } from './hunt-process.ts';
import { type Mutant, SEEDS } from './mutant.ts';

/**
 * The rules that need no knowledge of Raft. Linearizability and liveness are black-box too.
 */
const OUTSIDE: readonly string[] = ['S1', 'S5', 'S16', 'S21'];
const FROM_OUTSIDE = [...OUTSIDE, 'LIN', 'L1', 'L2', 'L3', 'L4', 'L5', 'L6', 'L7', 'L8', 'L9'];
/** Seeds for each scenario and root. Scenarios are scripted, so their runs differ little. */
export const SEEDS_PER_SCENARIO = 20;

export interface TrialOptions {
  readonly roots: number;
  /** Swarm seeds for each root. Null means the mutant's own budget. */
  readonly seeds: number | null;
  readonly columns: ReadonlySet<'swarm' | 'scenarios' | 'outside'>;
  /** The time limit for shrinking, in milliseconds. 0 turns shrinking off. */
  readonly timeout: number;
}

/** The result of one way of hunting: a column of the table. */
export interface Column {
  /** Roots under which it was killed. */
  readonly killed: number;
  readonly roots: number;
  readonly rule: string | null;
  readonly where: string | null;
  readonly seed: string | null;
  /** The rule that ends the run of that seed earlier, unless it is off. */
  readonly behind: string | null;
  /** Medians over the roots; a root without a kill counts with all that it spent. */
  readonly seeds: number;
  readonly seconds: number;
  /** Rules that were not looked for and fired on the way. */
  readonly others: Readonly<Record<string, number>>;
  readonly sentence: string | null;
}

export interface Row {
  readonly id: string;
  readonly title: string;
  readonly source: string;
  readonly expectedRule: string;
  readonly killed: boolean;
  readonly rule: string | null;
  readonly where: string | null;
  readonly seed: string | null;
  readonly seeds: number;
  readonly seconds: number;
  readonly sentence: string | null;
  readonly otherRules: Readonly<Record<string, number>>;
  /**
   * Whether the build without the bug passes the killing seeds and the shrunk scenario. Null if
   * there are none.
   */
  readonly cleanPasses: boolean | null;
  readonly swarm: Column | null;
  readonly scenarios: Column | null;
  /** Swarm with S1, S5, S16, S21, linearizability and liveness only. */
  readonly outside: Column | null;
  /** The smaller of the failures of swarm and scenario. */
  readonly shrunk: Shrunk | null;
}

export async function tryMutant(
  mutant: Mutant,
  clean: HuntProcess,
  folder: string,
  options: TrialOptions,
): Promise<Row> {
  const hunter = await HuntProcess.plant([mutant], folder);
  try {
    const { columns } = options;
    const swarm = columns.has('swarm') ? await huntSwarm(hunter, mutant, options) : null;
    const scenarios = columns.has('scenarios')
      ? await huntScenarios(hunter, mutant, options)
      : null;
    const outside = columns.has('outside')
      ? await huntSwarm(hunter, mutant, options, FROM_OUTSIDE)
      : null;

    const best = [swarm, scenarios].find((column) => column !== null && column.killed > 0) ?? null;
    const shown = best ?? swarm ?? scenarios;
    const shrunk = await shrinkToSmallest(hunter, mutant, [scenarios, swarm], options.timeout);
    const kept = shrunk === null ? [] : [shrunk.kept];

    return {
      id: mutant.id,
      title: mutant.title,
      source: mutant.source,
      expectedRule: mutant.expectedRule,
      killed: best !== null,
      rule: best?.rule ?? null,
      where: best?.where ?? null,
      seed: best?.seed ?? null,
      seeds: shown?.seeds ?? 0,
      seconds: shown?.seconds ?? 0,
      sentence: best?.sentence ?? null,
      otherRules: shown?.others ?? {},
      cleanPasses: await passesClean(clean, [swarm, scenarios], kept),
      swarm,
      scenarios,
      outside,
      shrunk,
    };
  } finally {
    await hunter.stop();
  }
}

async function huntSwarm(
  hunter: HuntProcess,
  mutant: Mutant,
  { roots, seeds }: TrialOptions,
  outside?: readonly string[],
): Promise<Column> {
  const budget = seeds ?? mutant.budget ?? SEEDS;
  const results: HuntResult[] = [];
  for (let root = 0; root < roots; root += 1) {
    const targets = [targetOf('swarm', seedRange(root * budget + 1, budget))];
    const task =
      outside === undefined
        ? { rules: [mutant.expectedRule], targets }
        : { rules: outside, only: OUTSIDE, targets };
    results.push(await hunter.hunt(task));
  }
  return columnOf(results);
}

async function huntScenarios(
  hunter: HuntProcess,
  { expectedRule, scenarios }: Mutant,
  { roots }: TrialOptions,
): Promise<Column> {
  const results: HuntResult[] = [];
  for (let root = 0; root < roots; root += 1) {
    const seeds = seedRange(root * SEEDS_PER_SCENARIO + 1, SEEDS_PER_SCENARIO);
    const targets = scenarios.map((name) => targetOf(name, seeds));
    results.push(await hunter.hunt({ rules: [expectedRule], retriesAlone: true, targets }));
  }
  return columnOf(results);
}

function columnOf(results: readonly HuntResult[]): Column {
  const kills = results.filter(({ found }) => found !== null);
  const first = kills[0]?.found ?? null;
  const others: Record<string, number> = {};
  for (const result of results) {
    for (const [rule, count] of Object.entries(result.others)) {
      others[rule] = (others[rule] ?? 0) + count;
    }
  }

  return {
    killed: kills.length,
    roots: results.length,
    rule: first?.rule ?? null,
    where: first?.where ?? null,
    seed: first?.seed ?? null,
    behind: first?.behind ?? null,
    seeds: median(results.map(({ seeds }) => seeds)),
    seconds: median(results.map(({ seconds }) => seconds)),
    others,
    sentence: first?.sentence ?? null,
  };
}

function median(numbers: readonly number[]): number {
  const sorted = numbers.slice().sort((one, other) => one - other);
  return sorted[(sorted.length - 1) >> 1] ?? 0;
}

/** The verdicts of the build without a bug, by their targets. Many mutants die at the same seed. */
const cleanVerdicts = new Map<string, Promise<boolean>>();

/** Checks that the runs that kill a mutant pass without it. Returns null if there are none. */
async function passesClean(
  clean: HuntProcess,
  columns: readonly (Column | null)[],
  kept: readonly Target[],
): Promise<boolean | null> {
  const killing = columns.flatMap((column) =>
    column === null || column.where === null || column.seed === null
      ? []
      : [targetOf(column.where, [column.seed])],
  );
  const targets = [...killing, ...kept];
  if (targets.length === 0) return null;

  const key = JSON.stringify(targets);
  const passes =
    cleanVerdicts.get(key) ??
    clean.hunt({ rules: null, targets }).then(({ found }) => found === null);
  cleanVerdicts.set(key, passes);
  return await passes;
}

/**
 * Shrinks the failures and returns the smallest. Returns null if shrinking is off or nothing
 * failed.
 */
async function shrinkToSmallest(
  hunter: HuntProcess,
  mutant: Mutant,
  columns: readonly (Column | null)[],
  timeout: number,
): Promise<Shrunk | null> {
  let smallest: Shrunk | null = null;
  for (const column of columns) {
    if (timeout === 0 || column === null || column.where === null || column.seed === null) continue;
    // The shrinker checks all rules, and would keep the earlier failure.
    if (column.behind !== null) continue;
    const { scenario, text } = targetOf(column.where, []);
    const shrunk = await hunter.shrink({ scenario, text, seed: column.seed, timeout });
    if (shrunk === null) continue;
    await assertFails(hunter, mutant, shrunk);
    if (smallest === null || shrunk.events < smallest.events) smallest = shrunk;
  }
  return smallest;
}

/**
 * Throws unless the shrunk scenario, read as an ordinary file, still breaks the mutant's rule.
 */
async function assertFails(hunter: HuntProcess, mutant: Mutant, { kept }: Shrunk): Promise<void> {
  const { found } = await hunter.hunt({ rules: [mutant.expectedRule], targets: [kept] });
  if (found === null)
    throw new Error(`${mutant.id}: the shrunk ${kept.scenario} does not break its rule`);
}
