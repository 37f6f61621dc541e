/**
 * The unit of a campaign: one scenario with one seed. A campaign runs all units in order of (seed
 * number, scenario), so that a range of seeds is the same work on one machine, with many workers,
 * or in many shards.
 */

import type { Divergence, KnownCrash, RunResult } from '../../../../sim/src/index.ts';
import { identityText } from '../../../../sim/src/index.ts';
import { EndlessProgram } from '../../../support/src/index.ts';
import type { Coverage } from './coverage.ts';
import type { CampaignWork } from './task.ts';
import { splitUnit } from './unit-numbers.ts';
import type { Exercised } from './untested.ts';

/**
 * A campaign can also find that a run was not reproducible, exceeded its time limit, or met only
 * findings that the config lists as known.
 */
export type UnitVerdict = RunResult['verdict'] | 'nondeterminism' | 'unfinished' | 'known';

/** The result of one run in a campaign; small plain data that can be sent between threads. */
export interface UnitResult
  extends Pick<RunResult, 'rule' | 'check' | 'definition' | 'hash' | 'events' | 'simulatedMicros'>,
    Pick<RunResult, 'faults' | 'rules' | 'messages' | 'sometimes'>,
    Pick<RunResult, 'outcomes' | 'limits' | 'sharedChanges' | 'warnings' | 'calls'>,
    Pick<RunResult, 'identity' | 'known'>,
    Exercised {
  /** Seed number times the number of scenarios, plus the position of its scenario. */
  readonly unit: number;
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: UnitVerdict;
  /** Describes the failure, or why the run was inconclusive. */
  readonly sentence: string | null;
  /** What failed in the user's machine: an invariant, a line, or an operation. See `identity`. */
  readonly culprit?: string;
  readonly acknowledged: number;
  /** The number of simulated clusters. Set only if they ran the Raft core alone (`bare: true`). */
  readonly bareClusters?: number;
  /** @internal The first known finding after which the run went on. */
  readonly firstKnown?: RunResult['identity'];
  /** @internal */
  readonly knownCrashes?: readonly KnownCrash[];
  /** @internal */
  readonly testsClients?: true;
  /** Whether this unit also ran a second time, after others, for a comparison. */
  readonly twice: boolean;
  /** Where the two runs differ, if that was found. */
  readonly divergence: Divergence | null;
}

/** A result as a worker returns it. Coverage is measured only with `fuzz --learn`. */
export interface MeasuredResult extends UnitResult {
  readonly coverage?: Coverage;
}

/** The culprit of an unfinished run that was aborted before its time limit. */
export const ENDLESS = 'a handler did not return';

export const isFailure = ({ verdict }: Pick<UnitResult, 'verdict'>): boolean =>
  verdict !== 'pass' && verdict !== 'inconclusive' && verdict !== 'known';

/** Whether a rule was broken, other than the expectation of a scenario. */
export const isFinding = ({ verdict, rule }: { verdict: string; rule: string | null }): boolean =>
  (verdict === 'violation' || verdict === 'liveness') && rule !== 'EXPECT';

/**
 * Names a failure. Failures with the same name are one finding, which is reported and counted once.
 */
export function kindOf({ verdict, rule, check, identity, culprit, sentence }: UnitResult): string {
  if (identity !== undefined && isFinding({ verdict, rule })) return identityText(identity);
  // Without a rule the message is all that tells failures apart, and its numbers vary.
  if (rule === null) return `${verdict}: ${sentence?.replaceAll(/\d+/g, '')}`;
  return [check ?? rule, culprit ?? []].flat().join(' ');
}

/** Limits the run folders: a rule whose name includes a random value yields countless findings. */
export const MAX_SAVED_FINDINGS = 50;

/** Groups failures by their finding, in the order of each group's first one. */
export function byFinding<T>(
  failures: readonly T[],
  unitOf: (one: T) => UnitResult,
): [T, ...T[]][] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const failure of failures) {
    const kind = kindOf(unitOf(failure));
    if (groups.has(kind)) groups.get(kind)!.push(failure);
    else groups.set(kind, [failure]);
  }
  return [...groups.values()];
}

export const isFoundBySearch = ({ search, calls }: UnitResult): boolean =>
  search !== undefined && calls !== undefined;

/**
 * A search's finding ends the campaign. It replaces the failures of its kind, since it is shorter,
 * and those of later seeds, which depend on the number of workers.
 */
export function withoutRepeatsOfSearch(
  failures: readonly UnitResult[],
  scenarios: number,
): readonly UnitResult[] {
  const found = failures.find(isFoundBySearch);
  if (found === undefined) return failures;
  const end = found.unit - (found.unit % scenarios) + scenarios;
  return [found, ...failures.filter((one) => one.unit < end && kindOf(one) !== kindOf(found))];
}

const CAUSES =
  'Usual causes in your own code: a variable outside the class, such as a module-level counter, which keeps its value from run to run; ' +
  'files, the environment and native modules, which are not part of the plan';

/**
 * Returns the result of a unit whose second run differed. If both runs failed, the first failure is
 * kept, since it is closer to the cause.
 */
export function notReproduced(
  first: UnitResult,
  second: Pick<UnitResult, 'verdict'>,
  difference: string,
): UnitResult {
  if (isFailure(first) && isFailure(second)) {
    return { ...first, sentence: `${first.sentence}. Besides, ${difference}. ${CAUSES}` };
  }
  const sentence = `${difference}. ${CAUSES}`;
  const { check: _check, identity: _identity, firstKnown: _firstKnown, ...unit } = first;
  return { ...unit, verdict: 'nondeterminism', rule: 'determinism', sentence };
}

/** Names a real server that is not deterministic. A failure stays one: its run folder replays. */
export function withUnrepeatableServer(
  unit: UnitResult,
  { unrepeatable }: Pick<RunResult, 'unrepeatable'>,
): UnitResult {
  if (unrepeatable === undefined || unit.sentence?.endsWith(unrepeatable)) return unit;
  if (isFailure(unit) && unit.verdict !== 'nondeterminism') {
    return { ...unit, sentence: `${unit.sentence}. Besides, ${unrepeatable}` };
  }
  return { ...unit, verdict: 'nondeterminism', rule: 'determinism', sentence: unrepeatable };
}

/** The result of a run that has thrown. */
export function thrownUnit(
  work: CampaignWork,
  task: Pick<UnitResult, 'unit' | 'seed'>,
  error: unknown,
): UnitResult {
  if (error instanceof EndlessProgram)
    return { ...failedUnit(work, task, error.message, 'unfinished'), culprit: ENDLESS };
  return failedUnit(
    work,
    task,
    error instanceof Error ? (error.stack ?? error.message) : String(error),
  );
}

/** Creates a placeholder result for a run that timed out, or in which seedraft itself failed. */
export function failedUnit(
  work: CampaignWork,
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
  message: string,
  verdict: UnitVerdict = 'error',
): UnitResult {
  return {
    unit,
    scenario: work.scenarios[splitUnit(work, unit).scenario]!.file,
    seed,
    verdict,
    rule: null,
    sentence: message,
    hash: '',
    events: 0,
    simulatedMicros: 0,
    acknowledged: 0,
    faults: {},
    rules: {},
    messages: {},
    sometimes: {},
    twice: false,
    divergence: null,
  };
}
