/**
 * Locks as keys. The value of the key names the holder, and the key expires unless the holder
 * renews it. Each attempt to take a lock uses a new identity, so that writes can be guarded by it:
 * a transaction that applies only while the lock is held. The fencing token is the revision at
 * which the lock was taken, so each new holder has a greater one.
 */
import { expire, put, remove, transact } from './contract/builders.ts';
import type { KvCommand, KvGuard, KvPut, KvTransact, KvValue } from './contract/command.ts';
import type { KvItem, KvResult } from './contract/result.ts';

export { atomic, isAtomic, isStepFailure } from './contract/atomic.ts';
export { MAX_LIST_LENGTH } from './contract/command.ts';

/** An attempt to hold a lock. */
export interface LockClaim {
  readonly namespace: string;
  readonly name: string;
  /** Unique to this attempt. */
  readonly holder: string;
  /** Visible to others: for instance the address of the holder. */
  readonly value: KvValue;
}

/** Takes the lock for `ttl` ms of cluster time if it is free. */
export function takeLock(claim: LockClaim, ttl: number): KvPut {
  return put(claim.namespace, claim.name, lockValue(claim), { ttl, ifAbsent: true });
}

/**
 * The fencing token in the answer to `takeLock`; null if somebody else holds the lock. If the first
 * answer was lost and the attempt is repeated, it finds itself as the holder, which is correct as
 * long as it has not renewed the lock in between.
 */
export function tokenOf({ holder }: LockClaim, answer: KvResult): number | null {
  if (answer.status === 'stored') return answer.revision;
  if (answer.status !== 'conflict' || answer.current === null) return null;
  return holderOf(answer.current)?.holder === holder ? answer.current.revision : null;
}

/** Renews the lock for `ttl` ms from now. The answer `unmet` means that it was lost. */
export function keepLock(claim: LockClaim, ttl: number): KvTransact {
  return whileHeld(claim, [expire(claim.namespace, claim.name, ttl)]);
}

/** Releases the lock. The answer `unmet` means that it was lost before. */
export function releaseLock(claim: LockClaim): KvTransact {
  return whileHeld(claim, [remove(claim.namespace, claim.name)]);
}

/** Runs the commands only if the lock is still held when they are applied. */
export function whileHeld(
  claim: LockClaim,
  commands: readonly Exclude<KvCommand, KvTransact>[],
): KvTransact {
  return transact([heldGuard(claim)], commands);
}

export function heldGuard(claim: LockClaim): KvGuard {
  return [claim.namespace, claim.name, ['value', lockValue(claim)]];
}

/** Reads the holder from a lock's item. Returns null if the item is not a lock. */
export function holderOf({ value }: KvItem): Pick<LockClaim, 'holder' | 'value'> | null {
  if (!Array.isArray(value) || value.length !== 2 || typeof value[0] !== 'string') return null;
  return { holder: value[0], value: value[1] as KvValue };
}

function lockValue({ holder, value }: LockClaim): KvValue {
  return [holder, value];
}
