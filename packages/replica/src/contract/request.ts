/**
 * Client requests and replies: the one interface that all client protocols use. Exactly one
 * ClientReply ends each request, unless the member dies.
 */
import {
  type Index,
  type MemberChange,
  type MemberId,
  type RefusalCode,
  refusalMessage as raftRefusalMessage,
  type Term,
} from '../../../core/src/index.ts';
import type { ReadMode } from './ports.ts';

export type ClientRequest =
  /**
   * Opens a session; the answer is its id, which is the index of its entry. `timeout`: ms of
   * cluster time without a command after which it expires.
   */
  | { readonly type: 'OpenSession'; readonly timeout: number }
  | { readonly type: 'CloseSession'; readonly sessionId: number }
  /**
   * Replicates a command. In a session (`sessionId` > 0) it is applied exactly once, however often
   * it is sent under the same `sequence` (>= 1); results below `firstIncomplete` may be forgotten.
   * Without a session (`sessionId` 0), a command with the outcome Unknown must never be repeated.
   */
  | {
      readonly type: 'Command';
      readonly sessionId: number;
      readonly sequence: number;
      readonly firstIncomplete: number;
      readonly command: unknown;
    }
  /**
   * Several commands as one entry, with one result each. One that fails does not undo the others.
   */
  | {
      readonly type: 'Batch';
      readonly sessionId: number;
      readonly sequence: number;
      readonly firstIncomplete: number;
      readonly commands: readonly unknown[];
    }
  | { readonly type: 'Query'; readonly mode: ReadMode; readonly query: unknown }
  | {
      readonly type: 'ChangeMembership';
      readonly changes: readonly MemberChange[];
      readonly mode: 'single' | 'joint' | 'explicit';
      /** Makes the change even if the voters that can store entries are then no majority. */
      readonly force?: boolean;
    }
  | { readonly type: 'TransferLeadership'; readonly target: MemberId }
  /** Takes a snapshot now; answered when it is durable. */
  | { readonly type: 'Snapshot' };

/**
 * Raises the cluster's feature level to the highest that every member supports; the answer is that
 * level. Only the leader accepts it.
 */
export interface RaiseLevelRequest {
  readonly type: 'RaiseLevel';
}

/** What an operator can pause. */
export type Switch = 'commands' | 'timers' | 'effects';

/** @internal */
export const SWITCHES: readonly Switch[] = ['commands', 'timers', 'effects'];

/**
 * Pauses or resumes commands and timers; the answer lists those that are paused afterwards. Only the
 * leader accepts it. For `effects` it only checks that the
 * machine can have some, since a command of the tables pauses them.
 */
export interface SwitchRequest {
  readonly type: 'Pause' | 'Resume';
  readonly switches: readonly Switch[];
}

/** @internal The connection that carries a read's answer. */
export interface ReplyRoom {
  /**
   * How many more bytes fit into the connection's send buffer. At 0 or less, its reads wait for
   * `Replica.resumeReads`.
   */
  readonly room: number;
  readonly isClosed: boolean;
}

/** A request with the id that its answer will carry. */
export interface AskedRequest {
  readonly requestId: number;
  readonly request: ClientRequest | CaptureRequest | RaiseLevelRequest | SwitchRequest;
  /** @internal */
  readonly connection?: ReplyRoom | undefined;
}

/** Refusal codes, including the core's. `refusalMessage(code)` explains each. */
export type ClientRefusalCode = RefusalCode | keyof typeof MESSAGES;

export type ClientReply =
  | { readonly type: 'Ok'; readonly index: Index; readonly value: unknown }
  /**
   * This request did nothing and never will; `leader` is 0 if unknown. It says nothing about
   * earlier requests with the same sequence: if the first attempt was `Unknown` and its repetition
   * is refused, the outcome of the first is still unknown.
   */
  | {
      readonly type: 'Refused';
      readonly code: ClientRefusalCode;
      readonly leader: MemberId;
      /** A specific message that replaces the code's general one. */
      readonly reason?: string;
    }
  /**
   * The command may or may not take effect. Repeat it only in the same session with the same
   * sequence.
   */
  | { readonly type: 'Unknown'; readonly index: Index; readonly term: Term };

const MESSAGES = {
  SESSION_EXPIRED:
    'The session is unknown: it was never opened, was closed, or had no command for its timeout. Open a new session. ' +
    'Read the data to find out whether unanswered commands took effect.',
  STALE_SEQUENCE:
    "The command's sequence number is below the session's firstIncomplete, so the client has already received its result. Use the next sequence number.",
  BAD_REQUEST:
    'The request cannot be encoded: it has a value outside the data model (undefined, NaN, a class instance), or a number out of range.',
  STATE_LIMIT:
    'The state has reached its size limit. Reads and deletions still work: delete what is no longer needed, enlarge the data volume if it is nearly full, or raise the limit on every member (--max-state, ' +
    'maxStateBytes of createNode; for many small values also the heap, NODE_OPTIONS=--max-old-space-size=MEGABYTES).',
  COMMANDS_PAUSED:
    'An operator has paused commands; reads still work. `npx seedraft resume commands` ends the pause.',
  MACHINE_ERROR: 'The state machine threw on this query. Nothing was changed.',
  MEMBER_DAMAGED: "This member's disk lost entries it had acknowledged. Ask another member.",
  OVERLOADED:
    'Too many requests are open, on this member or in this session. Wait for their answers, then try again. A client of your own must also confirm the answers by raising firstIncomplete.',
  WATCH_LOST:
    'Changes were missed: a snapshot replaced the state, or the watcher was too slow. Read the watched data again, then start a new watch.',
  UNAUTHORIZED:
    'The token is unknown to this member, or its role does not allow this request. Ask the operator for a token with a sufficient role.',
  TOKEN_UNCHECKED: "The caller's token could not be checked. Try again.",
  LEVEL_HELD_BACK:
    'A member is not connected, or runs a version that supports no higher feature level. `npx seedraft status` names that member: start or upgrade it, then try again.',
} as const;

/** Explains a refusal, and how to react to it. */
export function refusalMessage(code: ClientRefusalCode): string {
  return code in MESSAGES
    ? MESSAGES[code as keyof typeof MESSAGES]
    : raftRefusalMessage(code as RefusalCode);
}

/**
 * Sent by the driver of a member, never over the wire in this form. The answer is Ok with a
 * Capture.
 */
export interface CaptureRequest {
  readonly type: 'Capture';
  /** How recent the state must be: like a read with this mode. */
  readonly mode: ReadMode;
}
