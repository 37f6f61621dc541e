/**
 * Counts the violations that do not fail a campaign: findings that the config lists as known, and
 * those that a scenario expects. The sums do not depend on the order of their parts.
 */
import type { FindingIdentity, KnownFinding, RunResult } from 'seedraft/sim';
import { identityText, knownEntryOf } from '#simulator';
import { isFinding, type UnitResult } from './unit.ts';

export interface Tolerated {
  readonly identity: FindingIdentity;
  /** Whether its scenario expects it. Otherwise the config lists it as known. */
  readonly isExpected: boolean;
  readonly runs: number;
  /** The first run that has ended at it. It is absent if only searches have met it. */
  readonly example?: Pick<UnitResult, 'unit' | 'seed'>;
}

/** Gives a unit the verdict `known`, unless something else is wrong with it. */
export function withKnown<Unit extends Pick<UnitResult, 'verdict' | 'rule' | 'identity'>>(
  unit: Unit,
  searched: Pick<RunResult, 'known'> | null,
  known: readonly KnownFinding[] | undefined,
): Unit & Pick<UnitResult, 'known'> {
  const isKnown = isFinding(unit) && knownEntryOf(known, unit.identity) !== undefined;
  const met = [...(searched?.known ?? []), ...(isKnown ? [unit.identity!] : [])];
  if (met.length === 0) return unit;
  const distinct = [...new Map(met.map((one) => [identityText(one), one])).values()];
  const verdict = isKnown || unit.verdict === 'pass' ? 'known' : unit.verdict;
  return { ...unit, verdict, known: distinct };
}

export function toleratedIn(result: UnitResult): Tolerated[] {
  const { unit, seed, verdict, rule, identity, known = [] } = result;
  const example = { unit, seed };
  if (verdict === 'pass') return identity ? [{ identity, isExpected: true, runs: 1, example }] : [];
  const last = verdict === 'known' && rule !== null ? identityText(identity!) : null;
  return known.map((one) => ({
    identity: one,
    isExpected: false,
    runs: 1,
    ...(identityText(one) === last && { example }),
  }));
}

export class ToleratedSums {
  readonly #sums = new Map<string, Tolerated>();

  add(one: Tolerated): void {
    const key = `${one.isExpected} ${identityText(one.identity)}`;
    const { runs = 0, example = one.example } = this.#sums.get(key) ?? {};
    const first = one.example && one.example.unit < example!.unit ? one.example : example;
    this.#sums.set(key, { ...one, runs: runs + one.runs, ...(first && { example: first }) });
  }

  /** Sorted by their text. */
  list(): Tolerated[] {
    return [...this.#sums.keys()].sort().map((key) => this.#sums.get(key)!);
  }
}
