/**
 * Transactions that are all or nothing. Such a transaction is a `transact` whose last guard is
 * `ATOMIC`. Below feature level 6 that is an ordinary guard which holds, and all steps run as in
 * any `transact`. So a client sends the same command at every level, and the raise takes effect
 * with the next entry. The result tells which meaning the command had.
 */
import type { KvGuard, KvTransact } from './command.ts';
import type { KvResult, KvStepFailure } from './result.ts';

const ATOMIC: KvGuard = ['$atomic', '', ['absent']];

export function atomic(guards: readonly KvGuard[], steps: KvTransact[2]): KvTransact {
  return ['transact', [...guards, ATOMIC], steps];
}

export function isAtomic([, guards]: KvTransact): boolean {
  return guards.at(-1)?.[0] === ATOMIC[0];
}

/** Whether a step with this result undoes an atomic transaction. */
export function isStepFailure(result: KvResult): result is KvStepFailure {
  return result.status === 'refused' || result.status === 'conflict';
}
