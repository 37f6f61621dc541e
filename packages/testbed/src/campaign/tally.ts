/**
 * Adds up the results of units. These are only sums, so the order of units does not matter, and the
 * tallies of two shards add up to that of both. This includes the campaign hash, a sum modulo 2^64
 * of the hashes of all units. It detects accidental differences, not forgery.
 */

import type { OperationOutcomes } from '../../../../sim/src/index.ts';
import { OutcomeSums } from '../../../../sim/src/index.ts';
import { hash64, hexOf } from '../../../codec/src/index.ts';
import { type Tolerated, ToleratedSums, toleratedIn } from './tolerated.ts';
import { isFailure, type UnitResult } from './unit.ts';
import { type Exercised, ExercisedSums, type Untested, untestedOf } from './untested.ts';

type Counts = Record<string, number>;

/** An example of an inconclusive run. */
export interface Undecided {
  readonly scenario: string;
  readonly seed: string;
  readonly reason: string;
  readonly unit: number;
}

/** Totals for one scenario. */
export type ScenarioCounts = Record<'runs' | 'inconclusive' | 'simulatedMicros', number> & {
  /** The number of runs that hit only known findings. Absent if there are none. */
  known?: number;
  /** The number of those that ended at their known finding. Absent if there are none. */
  endedAtKnown?: number;
  /**
   * The number of clusters that ran only the Raft core (`bare: true`). One run may simulate many
   * clusters.
   */
  bareClusters?: number;
  bareEvents?: number;
};

export const NUMBERS = [
  'units',
  'passed',
  'inconclusive',
  'events',
  'simulatedMicros',
  'acknowledged',
  'twice',
] as const;
export const COUNTS = ['faults', 'rules', 'messages', 'sometimes', 'reasons'] as const;

/** A tally as plain data, to be transferred between machines. */
export interface TallyRecord
  extends Readonly<Record<(typeof NUMBERS)[number], number>>,
    Readonly<Record<(typeof COUNTS)[number], Readonly<Counts>>>,
    Exercised {
  readonly hash: string;
  readonly scenarios: Readonly<Record<string, Readonly<ScenarioCounts>>>;
  readonly failures: readonly UnitResult[];
  readonly undecided: readonly Undecided[];
  /** One rounded value per unit, in any order, since medians cannot be added up. */
  readonly simulated: readonly number[];
  readonly operations: readonly number[];
  readonly tolerated?: readonly Tolerated[];
  /** Only for programs. */
  readonly outcomes?: readonly OperationOutcomes[];
  readonly limits?: readonly string[];
  readonly sharedChanges?: readonly string[];
  /** Only for machines. */
  readonly warnings?: readonly string[];
}

/** Number of inconclusive runs that are kept as examples: those with the lowest numbers. */
const UNDECIDED_KEPT = 5;

function add(into: Counts, from: Readonly<Counts>): void {
  for (const key of Object.keys(from)) into[key] = (into[key] ?? 0) + from[key]!;
}

/** Counts values by their first four digits, so that its size does not grow with their number. */
class Histogram {
  readonly #counts = new Map<number, number>();
  #size = 0;

  add(value: number): void {
    const rounded = Number(value.toPrecision(4));
    this.#counts.set(rounded, (this.#counts.get(rounded) ?? 0) + 1);
    this.#size += 1;
  }

  get median(): number {
    return (this.#at((this.#size - 1) / 2) + this.#at(this.#size / 2)) / 2;
  }

  values(): number[] {
    return this.#sorted().flatMap(([value, count]) => Array<number>(count).fill(value));
  }

  #sorted(): [value: number, count: number][] {
    return [...this.#counts].sort(([one], [other]) => one - other);
  }

  #at(rank: number): number {
    let passed = 0;
    for (const [value, count] of this.#sorted()) {
      passed += count;
      if (passed > rank) return value;
    }
    return 0;
  }
}

export const knownRuns = ({ scenarios }: Pick<TallyRecord, 'scenarios'>): number =>
  Object.values(scenarios).reduce((sum, { known = 0 }) => sum + known, 0);

/**
 * Counts the clusters and events of the runs that simulated only the Raft core (`bare: true`).
 * Returns null if there were no such runs.
 */
export function bareCounts({
  scenarios,
}: Pick<TallyRecord, 'scenarios'>): Record<'clusters' | 'events', number> | null {
  const sum = (key: keyof ScenarioCounts): number =>
    Object.values(scenarios).reduce((total, counts) => total + (counts[key] ?? 0), 0);
  const clusters = sum('bareClusters');
  return clusters === 0 ? null : { clusters, events: sum('bareEvents') };
}

const byUnit = (a: { unit: number }, b: { unit: number }): number => a.unit - b.unit;

export class CampaignTally {
  units = 0;
  passed = 0;
  inconclusive = 0;
  events = 0;
  simulatedMicros = 0;
  acknowledged = 0;
  twice = 0;
  readonly faults: Counts = {};
  readonly rules: Counts = {};
  readonly messages: Counts = {};
  readonly sometimes: Counts = {};
  /** Reasons why runs were inconclusive. */
  readonly reasons: Counts = {};
  readonly scenarios: Record<string, ScenarioCounts> = {};
  /** Sorted by unit number. */
  failures: UnitResult[] = [];
  undecided: Undecided[] = [];
  #hash = 0n;
  readonly #simulated = new Histogram();
  readonly #operations = new Histogram();
  readonly #outcomes = new OutcomeSums();
  readonly #tolerated = new ToleratedSums();
  readonly #limits = new Set<string>();
  readonly #sharedChanges = new Set<string>();
  readonly #warnings = new Set<string>();
  readonly #exercised = new ExercisedSums();

  take(result: UnitResult): void {
    this.add(recordOf(result));
  }

  /** Adds the counts of another tally; units that occur in both would count twice. */
  add(other: TallyRecord): void {
    for (const name of NUMBERS) this[name] += other[name];
    for (const name of COUNTS) add(this[name], other[name]);
    for (const [name, counts] of Object.entries(other.scenarios)) {
      this.scenarios[name] ??= { runs: 0, inconclusive: 0, simulatedMicros: 0 };
      add(this.scenarios[name], counts);
    }

    // They mostly come in order, and a sort for each would take quadratic time.
    for (const failure of other.failures) {
      const before = this.failures.findLastIndex(({ unit }) => unit <= failure.unit);
      this.failures.splice(before + 1, 0, failure);
    }
    if (other.undecided.length > 0) {
      this.undecided = [...this.undecided, ...other.undecided]
        .sort(byUnit)
        .slice(0, UNDECIDED_KEPT);
    }

    for (const value of other.simulated) this.#simulated.add(value);
    for (const value of other.operations) this.#operations.add(value);
    for (const one of other.outcomes ?? []) this.#outcomes.add(one);
    for (const one of other.tolerated ?? []) this.#tolerated.add(one);
    for (const one of other.limits ?? []) this.#limits.add(one);
    for (const one of other.sharedChanges ?? []) this.#sharedChanges.add(one);
    this.warn(other.warnings);
    this.#exercised.add(other);
    this.#hash = BigInt.asUintN(64, this.#hash + BigInt(`0x${other.hash}`));
  }

  /** @internal Counts the known findings of a preliminary run, which is not one of the seeds. */
  tolerate(result: UnitResult): void {
    for (const one of toleratedIn(result)) this.#tolerated.add(one);
  }

  /** @internal */
  warn(warnings: readonly string[] = []): void {
    for (const one of warnings) this.#warnings.add(one);
  }

  /**
   * 16 hexadecimal digits over all units. The hashes of disjoint sets add up (modulo 2^64) to the
   * hash of their union.
   */
  get hash(): string {
    return this.#hash.toString(16).padStart(16, '0');
  }

  get medianSimulatedSeconds(): number {
    return this.#simulated.median / 1e6;
  }

  get medianOperations(): number {
    return this.#operations.median;
  }

  /** How the operations of programs ended, by name. Empty for other systems. */
  get outcomes(): readonly OperationOutcomes[] {
    return this.#outcomes.list();
  }

  /** The number of runs that have met known findings, and no other. */
  get known(): number {
    return knownRuns(this);
  }

  /** The known and the expected violations, each with its number of runs. */
  get tolerated(): readonly Tolerated[] {
    return this.#tolerated.list();
  }

  /** How often each written fault struck, and each command, query and timer ran. */
  get exercised(): Exercised {
    return this.#exercised.sums;
  }

  /** What no run tested. Empty after a failure, which ends a run before it gets to everything. */
  get untested(): readonly Untested[] {
    if (this.failures.length > 0) return [];
    return untestedOf(this.exercised, Object.keys(this.scenarios).length > 1);
  }

  /** Where the runs may differ from those on real hosts. */
  get caveats(): Pick<TallyRecord, 'limits' | 'sharedChanges' | 'warnings'> {
    return {
      ...(this.#limits.size > 0 && { limits: [...this.#limits].sort() }),
      ...(this.#sharedChanges.size > 0 && { sharedChanges: [...this.#sharedChanges].sort() }),
      ...(this.#warnings.size > 0 && { warnings: [...this.#warnings].sort() }),
    };
  }

  record(): TallyRecord {
    const { hash, outcomes, tolerated } = this;
    return {
      ...this,
      failures: [...this.failures],
      hash,
      simulated: this.#simulated.values(),
      operations: this.#operations.values(),
      ...(outcomes.length > 0 && { outcomes }),
      ...(tolerated.length > 0 && { tolerated }),
      ...this.caveats,
      ...this.exercised,
    };
  }
}

/**
 * Gives separate names to the counters of runs that simulate only the Raft core (`bare: true`). A
 * combined count could hide that a case was never tested on members with a store and clients.
 */
const ofBareCores = (counts: Counts): Counts =>
  Object.fromEntries(Object.entries(counts).map(([name, count]) => [`bare:${name}`, count]));

/** The tally of a single unit. */
function recordOf(result: UnitResult): TallyRecord {
  const { unit, scenario, seed, verdict, simulatedMicros, bareClusters } = result;
  const isUndecided = verdict === 'inconclusive';
  const reason = result.sentence ?? 'no reason was given';
  const inconclusive = isUndecided ? 1 : 0;
  const named = (counts: Counts): Counts =>
    bareClusters === undefined ? counts : ofBareCores(counts);
  return {
    hash: hashOf(result),
    units: 1,
    passed: verdict === 'pass' ? 1 : 0,
    inconclusive,
    events: result.events,
    simulatedMicros,
    acknowledged: result.acknowledged,
    twice: result.twice ? 1 : 0,
    faults: named(result.faults),
    rules: named(result.rules),
    messages: named(result.messages),
    sometimes: named(result.sometimes),
    reasons: isUndecided ? { [reason]: 1 } : {},
    scenarios: {
      [scenario]: {
        runs: 1,
        inconclusive,
        simulatedMicros,
        ...(verdict === 'known' && { known: 1 }),
        ...(verdict === 'known' && result.rule !== null && { endedAtKnown: 1 }),
        ...(bareClusters !== undefined && { bareClusters, bareEvents: result.events }),
      },
    },
    tolerated: toleratedIn(result),
    failures: isFailure(result) ? [result] : [],
    undecided: isUndecided ? [{ unit, scenario, seed, reason }] : [],
    simulated: [simulatedMicros],
    operations: [result.acknowledged],
    outcomes: result.outcomes ?? [],
    limits: result.limits ?? [],
    sharedChanges: result.sharedChanges ?? [],
    warnings: result.warnings ?? [],
    parts: result.parts ?? [],
    writtenFaults: result.writtenFaults ?? [],
    handlers: result.handlers ?? [],
    ...(result.search && { search: result.search }),
    ...(result.tried && { tried: result.tried }),
  };
}

function hashOf({ scenario, seed, verdict, hash, search }: UnitResult): string {
  const { hi, lo } = hash64(
    JSON.stringify([scenario, seed, verdict, hash, ...Object.values(search ?? {})]),
  );
  return hexOf(hi) + hexOf(lo);
}
