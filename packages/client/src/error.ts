/** The error type of all failed calls. */
import type { KvRefusalCode } from '../../kv/src/index.ts';
import type { Failure, FailureCode } from './engine/index.ts';

/**
 * KvRefusalCode: refusals of the built-in state machine. NO_TICKET: the member of the ticket was
 * removed. ADDRESS_IN_USE: a voter is running at the address of the requested ticket, or a member
 * is already recorded at the address of a new one.
 */
export type SeedraftErrorCode =
  | FailureCode
  | KvRefusalCode
  /** A step of a transaction met a conflict, so no step was applied. */
  | 'STEP_CONFLICT'
  | 'NO_TICKET'
  | 'ADDRESS_IN_USE'
  /** Another process held the lock until the timeout. */
  | 'LOCK_HELD'
  /** The lock expired, or another process has it. */
  | 'LOCK_LOST'
  | 'LOCK_RELEASED';

/**
 * A failed call. `message` names the remedy. `outcome` is `not applied` if the call had no effect
 * and never will have one, so it can safely be repeated. `unknown`: it may have had its effect, or
 * may still have it; only reading can tell.
 */
export class SeedraftError extends Error {
  override readonly name = 'SeedraftError';
  readonly code: SeedraftErrorCode;
  readonly outcome: 'not applied' | 'unknown';
  /**
   * The socket error's code, such as ECONNREFUSED, if the call named a member that could not be
   * reached.
   */
  declare readonly systemCode?: string;

  constructor(
    code: SeedraftErrorCode,
    message: string,
    outcome: 'not applied' | 'unknown',
    systemCode?: string,
  ) {
    super(message);
    this.code = code;
    this.outcome = outcome;
    if (systemCode !== undefined) this.systemCode = systemCode;
  }
}

/** The error of a call that certainly had no effect. */
export function failure(code: SeedraftErrorCode, reason: string): SeedraftError {
  return new SeedraftError(code, `${code}: ${reason}`, 'not applied');
}

export function errorOf({ code, reason, outcome, systemCode }: Failure): SeedraftError {
  return new SeedraftError(code, `${code}: ${reason}`, outcome, systemCode);
}
