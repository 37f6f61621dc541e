/**
 * The test for shrinking: does a new run of the plan still have the same finding?
 * Another finding, an inconclusive run or an error in the user's workload does not count.
 */

import type { RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import { CHECKS } from '../run/checks.ts';
import type { RunOptions } from '../run/run.ts';
import { run } from '../run/run.ts';
import { isExact, SPACED } from '../run/sampled.ts';
import { type FindingIdentity, identityText } from '../violations/identity.ts';

/** The verdict and rule that must stay the same. */
export interface Failure {
  readonly verdict: 'violation' | 'liveness';
  readonly rule: string;
  /** The sub-id, such as `S22.frame`. Null matches only a check without one; absent matches any. */
  readonly check?: string | null;
  /**
   * The invariant, exception and operation that must match too. If absent, they are not compared.
   */
  readonly identity?: FindingIdentity;
  /** The line at which a machine threw. It tells two bugs of one function apart. */
  readonly location?: string;
}

/** A run that failed in the same way. */
export interface FailingRun {
  readonly events: number;
  readonly simulatedMicros: number;
  /** @internal The id of the failed check within its rule, such as `S22.read-back`. */
  readonly check?: string;
  /** @internal True if the rule is about a member's store. */
  readonly isAboutStore?: true;
}

/** Runs a plan. Returns null unless it fails in the same way within `atMost` events. */
export type SameFailure = (plan: Plan, atMost: number) => FailingRun | null;

/** Returns the result's failure, or null if other plans cannot be compared with it. */
export function failureOf({ verdict, rule, check, identity, finding }: RunResult): Failure | null {
  if (verdict !== 'violation' && verdict !== 'liveness') return null;
  // EXPECT is about what did not happen.
  if (rule === null || rule === 'EXPECT') return null;
  const hasChecks = CHECKS.some((known) => known.rule === rule);
  return {
    verdict,
    rule,
    ...(hasChecks && { check: check ?? null }),
    ...(identity && { identity }),
    ...(finding?.location && { location: finding.location }),
  };
}

/**
 * Returns the test for `failure`. It limits a run to `atMost` events, including the liveness phase,
 * which a bug could prolong without end.
 */
export function sameFailureAs(
  failure: Failure,
  options: Pick<RunOptions, 'own' | 'machine'> = {},
): SameFailure {
  let isSpaced = isExact(failure);
  return (plan, atMost) => {
    const maxEvents = Math.min(plan.limits.maxEvents, atMost);
    const limited = { ...plan, limits: { ...plan.limits, maxEvents } };
    const play = (): RunResult =>
      run(limited, { ...options, ...(isSpaced && SPACED), stopAt: maxEvents + 1 });
    let result = play();
    // This is how spaced checks report a failure that they have missed, as of an invariant that
    // changes its argument. They would miss it in the smaller plans too.
    if (isSpaced && result.check === 'MACHINE.module-state') {
      isSpaced = false;
      result = play();
    }

    const { events, simulatedMicros, check, subject } = result;
    const kind = {
      ...(check && { check }),
      ...(subject?.store && { isAboutStore: true as const }),
    };
    const failingRun: FailingRun = { events, simulatedMicros, ...kind };
    return isFailure(failure, result) && events <= atMost ? failingRun : null;
  };
}

export function isFailure(failure: Failure, result: RunResult): boolean {
  const { verdict, rule, check = null, identity = {} } = result;
  if (verdict !== failure.verdict || rule !== failure.rule) return false;
  if (failure.identity && identityText(failure.identity) !== identityText(identity)) return false;
  if (failure.location && failure.location !== result.finding?.location) return false;
  return failure.check === undefined || failure.check === check;
}
