/** Sends the transactions of `kv.transact` and `lock.write`, and throws if a step has failed. */
import type { KvGuard, KvStepFailure, KvTransact } from '../../kv/src/index.ts';
import { atomic, isStepFailure } from '../../kv/src/lock.ts';
import type { Answered } from './engine/index.ts';
import { failure, SeedraftError } from './error.ts';
import { answeredAs, type KvDone, type KvStep, type KvUnmet } from './kv-answers.ts';

const TRANSACTED = answeredAs('done', 'unmet', 'undone');

/** Steps on one key whose result has no item if they succeed; `put` only without `previous`. */
const SUCCEED_WITHOUT_ITEM: ReadonlySet<string> = new Set<KvStep[0]>([
  'put',
  'cas',
  'increment',
  'append',
  'expire',
  'persist',
]);

/** Turns steps into commands, by inserting the namespace. */
export function commandsOf(namespace: string, steps: readonly KvStep[]): KvTransact[2] {
  return steps.map(([name, ...operands]) => [name, namespace, ...operands]) as never;
}

export function transactionOf(
  guards: readonly KvGuard[],
  namespace: string,
  steps: readonly KvStep[],
): KvTransact {
  return atomic(guards, commandsOf(namespace, steps));
}

/**
 * Returns the keys of a transaction that may share a log entry with commands on other keys, or null
 * if it needs its own entry. The commands of an entry share one limit for the items in their answers.
 * So only steps that succeed without returning an item may share.
 */
export function keysToShareBy(transaction: KvTransact): string[] | null {
  const [, guards, steps] = transaction;
  const keys = guards.slice(0, -1).map(([, key]) => key);
  for (const step of steps) {
    const [name, , key] = step;
    if (!SUCCEED_WITHOUT_ITEM.has(name) || (name === 'put' && step[4]?.previous)) return null;
    keys.push(String(key));
  }
  return keys;
}

/** Reads the answer to `transactionOf`. */
export function doneOrUnmet(answer: Answered): KvDone | KvUnmet {
  const outcome = TRANSACTED(answer);
  if (outcome.status === 'undone') throw nothingApplied(outcome.step, outcome.result);
  if (outcome.status === 'unmet') return outcome;

  // Only a leader of 0.10.0 that is held below feature level 6 goes on after a failed step.
  const step = outcome.results.findIndex(isStepFailure);
  if (step < 0) return outcome;
  const cause = describeFailure(step, outcome.results[step] as KvStepFailure);
  throw new SeedraftError(
    'UNKNOWN_OUTCOME',
    `UNKNOWN_OUTCOME: ${cause}. The other steps were not undone, because the leader runs seedraft 0.10.0 below feature level 6. Check their keys, and upgrade the leader or run \`npx seedraft level raise\``,
    'unknown',
  );
}

function nothingApplied(step: number, result: KvStepFailure): SeedraftError {
  const code = result.status === 'refused' ? result.code : 'STEP_CONFLICT';
  return failure(code, `no step was applied, because ${describeFailure(step, result)}`);
}

function describeFailure(step: number, result: KvStepFailure): string {
  const why = result.status === 'refused' ? result.reason : 'its condition was not met';
  return `step ${step} (counted from 0) failed: ${why}`;
}
