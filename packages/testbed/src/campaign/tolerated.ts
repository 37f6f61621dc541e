/**
 * Counts the violations that do not fail a campaign: findings that the config lists as known, and
 * those that a scenario expects. The totals do not depend on the order in which results arrive.
 */
import type { FindingIdentity, KnownFinding, RunResult } from '../../../../sim/src/index.ts';
import { identityText, knownEntryOf } from '../../../../sim/src/index.ts';
import { isFinding, type UnitResult } from './unit.ts';

export interface Tolerated {
  readonly identity: FindingIdentity;
  /** True if the scenario expects the violation, false if the config lists it as known. */
  readonly isExpected: boolean;
  readonly runs: number;
  /** For a crash of a program: the restarts after it, and the runs that it has ended. */
  readonly restarts?: number;
  readonly cutShort?: number;
  /** The first run that ended with this violation. Absent if only searches have hit it. */
  readonly example?: Pick<UnitResult, 'unit' | 'seed'>;
}

/**
 * Whether a seed's search takes the place of its cluster. A search that could not get past a known
 * finding has tested little, so the cluster still runs.
 */
export const endsSeed = (
  searched: RunResult,
  known: readonly KnownFinding[] | undefined,
): boolean => searched.verdict !== 'pass' && knownEntryOf(known, searched.identity) === undefined;

/** The known findings of a seed's search and cluster, except one at which the cluster has ended. */
export const knownIn = (searched: RunResult | null, ran: RunResult): FindingIdentity[] => [
  ...(searched?.known ?? []),
  ...(searched?.identity ? [searched.identity] : []),
  ...(ran.known ?? []),
];

/**
 * Gives a run the verdict `known` if it hit known findings and nothing else is wrong with it.
 * `first` is the known finding at which `run` would end this seed.
 */
export function withKnown<Unit extends Pick<UnitResult, 'verdict' | 'rule' | 'identity'>>(
  unit: Unit,
  passed: Pick<RunResult, 'known'> | null,
  known: readonly KnownFinding[] | undefined,
  first?: FindingIdentity,
): Unit & Pick<UnitResult, 'known' | 'firstKnown'> {
  const isKnown = isFinding(unit) && knownEntryOf(known, unit.identity) !== undefined;
  const met = [...(passed?.known ?? []), ...(isKnown ? [unit.identity!] : [])];
  if (met.length === 0) return unit;
  const distinct = [...new Map(met.map((one) => [identityText(one), one])).values()];
  const verdict = isKnown || unit.verdict === 'pass' ? 'known' : unit.verdict;
  return {
    ...unit,
    verdict,
    known: distinct,
    ...(first && verdict === 'known' && { firstKnown: first }),
  };
}

export function toleratedIn(result: UnitResult): Tolerated[] {
  const { unit, seed, verdict, rule, identity, known = [], knownCrashes = [] } = result;
  const example = { unit, seed };
  if (verdict === 'pass') return identity ? [{ identity, isExpected: true, runs: 1, example }] : [];
  // Of a run that has gone on to its end, `run` shows the first crash, or else the first finding.
  const ending = rule === null ? (knownCrashes[0]?.identity ?? result.firstKnown) : identity;
  const shown = verdict === 'known' && ending ? identityText(ending) : null;
  return known.map((one) => {
    const text = identityText(one);
    const crash = knownCrashes.find((crash) => identityText(crash.identity) === text);
    return {
      identity: one,
      isExpected: false,
      runs: 1,
      ...(crash && { restarts: crash.restarts, cutShort: Number(crash.isCutShort) }),
      ...(text === shown && { example }),
    };
  });
}

export class ToleratedSums {
  readonly #sums = new Map<string, Tolerated>();

  add(one: Tolerated): void {
    const key = `${one.isExpected} ${identityText(one.identity)}`;
    const sum = this.#sums.get(key);
    const { runs = 0, example = one.example } = sum ?? {};
    const first = one.example && one.example.unit < example!.unit ? one.example : example;
    const crashes = (sum?.restarts ?? one.restarts) !== undefined && {
      restarts: (sum?.restarts ?? 0) + (one.restarts ?? 0),
      cutShort: (sum?.cutShort ?? 0) + (one.cutShort ?? 0),
    };
    this.#sums.set(key, {
      ...one,
      runs: runs + one.runs,
      ...crashes,
      ...(first && { example: first }),
    });
  }

  /** Returns the counts, sorted by the description of each violation. */
  list(): Tolerated[] {
    return [...this.#sums.keys()].sort().map((key) => this.#sums.get(key)!);
  }
}
