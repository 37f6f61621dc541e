/**
 * Runs that leave out some checks. If one fails, it runs again with every check. That run has the
 * same events, and stops at the first one that is wrong, so its result is the one that counts.
 * The checks of a large state stay spaced if they cannot have delayed the failure.
 */

import type { PlayOptions, RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';

type Options = PlayOptions & {
  readonly own?: object | undefined;
  readonly observersRestart?: boolean;
};

const NOT_REPEATED =
  'The same run passed when it was repeated with all checks on, so the failure depends on a variable outside of the machine, or on how often snapshot() or digest() is called';

/** By plan: with which system it has failed, and how. A failure is run many times to be explained. */
const failing = new WeakMap<Plan, { readonly own: Options['own']; readonly isExact: boolean }>();

/** The options of a single run in which the checks of a large state are spaced. */
export const SPACED: Pick<PlayOptions, 'onFewerChecks'> = { onFewerChecks() {} };

/** The plan without sampled checks. */
export function withEveryCheck(given: Plan): Plan {
  const { checks, ...plan } = given;
  return checks === 'sampled' ? plan : given;
}

/**
 * Whether spaced checks find this failure at the same event as all checks do. Invariants run after
 * every command, and a history is judged at the end. Either is reported only once the state has been
 * compared with another member's or with a replay.
 */
export const isExact = (failure: { rule: string | null; check?: string | null }): boolean =>
  failure.rule === 'LIN' || failure.check === 'MACHINE.invariant';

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
  const repeat = (maySpace: boolean, given: Given): RunResult =>
    maySpace ? runSpaced(thorough, given, execute) : execute(thorough, given);
  const failure = failing.get(plan);
  if (isObserved && failure !== undefined && failure.own === options.own)
    return repeat(failure.isExact, options);

  const first = execute(plan, unobserved as Given);
  // A sampled check may blame the wrong operation, and so take a new finding for a known one.
  if (first.known !== undefined && !hasFailed(first)) return execute(thorough, options);
  if (!hasFailed(first)) return isObserved ? execute(plan, options) : first;

  // Invariants run more than once here, so one that keeps a variable may fail for that reason.
  const isSuspicion = first.check === 'MACHINE.invariant';
  // After these, observers see the events of the result, however the second run ends.
  const isWatched = isSuspicion || (first.rule === 'LIN' && stopAt === undefined);
  const second = repeat(isExact(first), isWatched ? options : (unobserved as Given));
  if (hasFailed(second)) failing.set(plan, { own: options.own, isExact: isExact(first) });
  if (hasFailed(second) || isSuspicion) {
    return isObserved && !isWatched ? repeat(isExact(first), options) : second;
  }

  const observed = isObserved && !isWatched ? execute(plan, options) : first;
  return stopAt === undefined ? notRepeated(first) : observed;
}

/** A plan with all rules, in which large states of a user's machine are checked less often: `SpacedStates`. */
export function runSpaced<Given extends Options>(
  plan: Plan,
  options: Given,
  execute: (plan: Plan, options: Given) => RunResult,
): RunResult {
  const { own, observers, earlyObservers, observersRestart, stopAt, record, debugging } = options;
  const isObserved = (observers ?? earlyObservers) !== undefined && observersRestart !== true;
  const isInspected = (stopAt ?? record?.digests ?? debugging?.breakAt) !== undefined;
  if (plan.checks === 'all') return execute(plan, { ...options, onFewerChecks: undefined });
  const isDecided = isObserved || isInspected || options.onFewerChecks !== undefined;
  if (own === undefined || isDecided) return execute(plan, options);

  let hadFewerChecks = false;
  const onFewerChecks = (): void => {
    hadFewerChecks = true;
  };
  const first = execute(plan, { ...options, onFewerChecks });
  const isFinal = (!hasFailed(first) || isExact(first)) && first.known === undefined;
  if (!hadFewerChecks || isFinal) return first;
  const second = execute(plan, options);
  return hasFailed(second) || !hasFailed(first) ? second : notRepeated(first);
}

function notRepeated(result: RunResult): RunResult {
  const { sentence } = result;
  if (sentence === null) return result;
  return { ...result, sentence: `${sentence.replace(/\.$/, '')}. ${NOT_REPEATED}` };
}
