/**
 * Runs that leave out some checks. If one fails, it runs again with every check. That run has the
 * same events, and stops at the first one that is wrong, so its result is the one that counts.
 */

import type { PlayOptions, RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';

type Options = PlayOptions & {
  readonly own?: object | undefined;
  readonly observersRestart?: boolean;
};

const NOT_REPEATED =
  'The same run passed when it was repeated with all checks on, so the failure depends on a variable outside of the machine, or on how often snapshot() or digest() is called';

/** By plan: the system with which it has failed. A failure is run many times to be explained. */
const failing = new WeakMap<Plan, Options['own']>();

export const withEveryCheck = ({ checks: _, ...plan }: Plan): Plan => plan;

const hasFailed = ({ verdict }: RunResult): boolean =>
  verdict !== 'pass' && verdict !== 'inconclusive';

export function runSampled<Given extends Options>(
  plan: Plan,
  options: Given,
  execute: (plan: Plan, options: Given) => RunResult,
): RunResult {
  const thorough = withEveryCheck(plan);
  // Observers must see one run, so they wait until it is known which.
  const { observers, earlyObservers, stopAt, ...unobserved } = options;
  const isObserved = (observers ?? earlyObservers ?? stopAt) !== undefined;
  if (isObserved && failing.has(plan) && failing.get(plan) === options.own) {
    return execute(thorough, options);
  }

  const first = execute(plan, unobserved as Given);
  // A sampled check may blame the wrong operation, and so take a new finding for a known one.
  if (first.known !== undefined && !hasFailed(first)) return execute(thorough, options);
  if (!hasFailed(first)) return isObserved ? execute(plan, options) : first;

  // Sampled invariants see a state that they may have changed themselves, so they prove nothing.
  const isSuspicion = first.check === 'MACHINE.invariant';
  // After these, observers see the events of the result, however the second run ends.
  const isWatched = isSuspicion || (first.rule === 'LIN' && stopAt === undefined);
  const second = execute(thorough, isWatched ? options : (unobserved as Given));
  if (hasFailed(second)) failing.set(plan, options.own);
  if (hasFailed(second) || isSuspicion) {
    return isObserved && !isWatched ? execute(thorough, options) : second;
  }

  const observed = isObserved && !isWatched ? execute(plan, options) : first;
  return stopAt === undefined ? notRepeated(first) : observed;
}

/** A plan with all checks, in which large states of a class are hashed less often: `SpacedStates`. */
export function runSpaced<Given extends Options>(
  plan: Plan,
  options: Given,
  execute: (plan: Plan, options: Given) => RunResult,
): RunResult {
  const { own, observers, earlyObservers, observersRestart, stopAt, record, debugging } = options;
  const isObserved = (observers ?? earlyObservers) !== undefined && observersRestart !== true;
  const isInspected = (stopAt ?? record?.digests ?? debugging?.breakAt) !== undefined;
  if (own === undefined || isObserved || isInspected) return execute(plan, options);

  let hadFewerChecks = false;
  const onFewerChecks = (): void => {
    hadFewerChecks = true;
  };
  const first = execute(plan, { ...options, onFewerChecks });
  if (!hadFewerChecks || (!hasFailed(first) && first.known === undefined)) return first;
  const second = execute(plan, options);
  return hasFailed(second) || !hasFailed(first) ? second : notRepeated(first);
}

function notRepeated(result: RunResult): RunResult {
  const { sentence } = result;
  if (sentence === null) return result;
  return { ...result, sentence: `${sentence.replace(/\.$/, '')}. ${NOT_REPEATED}` };
}
