/**
 * Decides which untested parts fail a command or a test. That depends on how much has run, and on
 * the waivers of the config and the scenarios.
 */
import type { Scenario, Waivers } from '../../../../sim/src/index.ts';
import { EXIT } from '../../../support/src/index.ts';
import { type Exercised, MOST_OPERATIONS, type Untested } from './untested.ts';

export const FULL_SEEDS = 64;
/** A seed with a search without a cluster makes many times the calls of any other. */
export const FULL_SEEDS_WITH_SEARCH = 8;
/** `fuzz members` runs each long scenario for one seed in twenty, so 64 seeds often miss one. */
const FULL_SEEDS_WITH_RARE = 256;

/** With this many seeds of each scenario, every untested part fails a campaign. */
export function fullSeedsOf(scenarios: readonly JudgedScenario[]): number {
  if (scenarios.some(({ hasRare }) => hasRare)) return FULL_SEEDS_WITH_RARE;
  return scenarios.some(({ hasSearch }) => hasSearch) ? FULL_SEEDS_WITH_SEARCH : FULL_SEEDS;
}

/**
 * - `none`: no part fails, as in a shard, where the other shards may have tested it.
 * - `short`: a few runs rightly miss things, so only what more seeds would hardly change fails.
 * - `full`: every part fails, except the faults of shipped scenarios that run among others.
 * - `strict`: every part fails, as under `--fail-on-untested`.
 */
export type Strictness = 'none' | 'short' | 'full' | 'strict';

export function strictnessOf(
  seeds: number,
  scenarios: readonly JudgedScenario[],
  flags: { readonly failOnUntested?: boolean | undefined },
): Strictness {
  if (flags.failOnUntested) return 'strict';
  return seeds >= fullSeedsOf(scenarios) ? 'full' : 'short';
}

export interface JudgedScenario extends Pick<Scenario, 'name' | 'waive'> {
  /** The scenario comes with seedraft and runs among others. Users cannot correct its faults. */
  readonly isOneOfShipped?: boolean | undefined;
  readonly hasSearch?: boolean | undefined;
  /** For some seeds, a costly scenario takes the place of this one. */
  readonly hasRare?: boolean | undefined;
}

/** What the runs are held to. */
export interface Standard {
  readonly strictness: Strictness;
  /** The waivers of the config. */
  readonly waive?: Waivers | undefined;
  readonly scenarios: readonly JudgedScenario[];
}

/** Returns the parts, each with `waived` or `fails` where that applies. */
export function judgeParts(
  parts: readonly Untested[],
  exercised: Exercised,
  standard: Standard,
): Untested[] {
  const { strictness, scenarios } = standard;
  const isExcused = ({ scenario }: Pick<Untested, 'scenario'>): boolean =>
    scenarios.some(({ name, isOneOfShipped }) => isOneOfShipped && name === scenario);
  const { handlers = [], writtenFaults = [] } = exercised;
  const hasCommand = handlers.some(({ kind, accepted }) => kind === 'command' && accepted > 0);
  const hasFault = writtenFaults.some((one) => one.struck > 0 && !isExcused(one));

  function fails(part: Untested): boolean {
    if (strictness === 'strict') return true;
    if (strictness === 'none' || isExcused(part)) return false;
    if (strictness === 'full') return true;
    if (part.kind === 'command') return !hasCommand;
    if (part.kind === 'fault') return !hasFault;
    return part.kind === 'branch' || part.kind === 'step' || part.item === MOST_OPERATIONS;
  }

  return parts.flatMap((part): Untested[] => {
    // Among the many shipped scenarios, each swarm gets too few seeds to be sure of a fault.
    if (part.kind === 'swarm' && isExcused(part) && strictness !== 'strict') return [];
    const waived = waiverOf(part, standard);
    if (waived !== undefined) return [{ ...part, waived }];
    return [fails(part) ? { ...part, fails: true } : part];
  });
}

/** A scenario speaks only for itself, so a part that several could test needs a waiver in each. */
function waiverOf(
  { item, scenario }: Untested,
  { waive, scenarios }: Standard,
): string | undefined {
  const reasons = scenarios
    .filter(({ name }) => scenario === undefined || name === scenario)
    .map((one) => one.waive?.[item]);
  return waive?.[item] ?? (reasons.includes(undefined) ? undefined : reasons[0]);
}

/**
 * Names the waivers that have waived nothing. Such a waiver is misspelt if a part fails, and after a
 * full campaign it would only hide a later gap. A few runs say nothing about it.
 */
export function unusedWaiverNotes(
  { exit, untested }: { readonly exit: number; readonly untested: readonly Untested[] },
  { strictness, waive, scenarios }: Standard,
): string[] {
  if (exit !== EXIT.vacuity && !(exit === EXIT.pass && strictness === 'full')) return [];
  const all = [waive, ...scenarios.filter((one) => !one.isOneOfShipped).map((one) => one.waive)];
  const items = new Set(all.flatMap((waivers) => Object.keys(waivers ?? {})));
  return [...items]
    .filter((item) => !untested.some((part) => part.item === item))
    .map(
      (item) =>
        `the waiver "${item}" names nothing that these runs left untested. Correct its name, or remove it if no other scenario needs it`,
    );
}

export const failing = (parts: readonly Untested[]): Untested[] =>
  parts.filter(({ fails }) => fails);
