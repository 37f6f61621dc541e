/**
 * The consequence of each refusal for a call. Every code has exactly one, and the type ensures that
 * new codes of the members are not forgotten. Members guarantee that a refused submission had no
 * effect; the unit knows about earlier submissions.
 */
import type { ClientRefusalCode } from '../../../replica/src/index.ts';

export type Verdict =
  /** Ask another member, or this one after an election. */
  | 'elsewhere'
  /** The right member, but too busy: ask it again shortly. */
  | 'later'
  /** Caused by the call itself, or an answer in itself: report it to the caller. */
  | 'final'
  /** The session has expired. */
  | 'session'
  /** The lease is not available: use a read index, which gives a stronger guarantee. */
  | 'read index';

const VERDICTS: Readonly<Record<ClientRefusalCode, Verdict>> = {
  NOT_LEADER: 'elsewhere',
  NO_LEADER: 'elsewhere',
  NOT_READY: 'elsewhere',
  TOO_MANY_HOPS: 'elsewhere',
  STOPPED: 'elsewhere',
  MEMBER_DAMAGED: 'elsewhere',
  TRANSFERRING: 'later',
  NO_COMMIT_IN_TERM: 'later',
  UNCOMMITTED_LIMIT: 'later',
  LOG_LIMIT: 'later',
  NO_SPACE: 'later',
  OVERLOADED: 'later',
  CHANGE_IN_FLIGHT: 'final',
  INVALID_CHANGE: 'final',
  NOT_JOINT: 'final',
  UNKNOWN_MEMBER: 'final',
  NOT_VOTER: 'final',
  LAGGING: 'final',
  TRANSFER_TIMEOUT: 'final',
  ENTRY_TOO_LARGE: 'final',
  LEASE_DISABLED: 'final',
  LEASE_EXPIRED: 'read index',
  SESSION_EXPIRED: 'session',
  STALE_SEQUENCE: 'final',
  BAD_REQUEST: 'final',
  STATE_LIMIT: 'final',
  COMMANDS_PAUSED: 'final',
  MACHINE_ERROR: 'final',
  WATCH_LOST: 'final',
  UNAUTHORIZED: 'final',
  LEVEL_HELD_BACK: 'final',
  // To leave the member, or to pause, would hold up the calls of all other callers.
  TOKEN_UNCHECKED: 'final',
};

export function verdictOn(code: ClientRefusalCode): Verdict {
  return VERDICTS[code];
}
