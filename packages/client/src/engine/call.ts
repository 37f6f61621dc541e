/**
 * A call: a user's request that is waiting for its result. It is settled exactly once, by an answer
 * or by a failure, and a failure says whether the call certainly had no effect. The rest of this
 * folder exists to make that statement reliable.
 */
import type { ClientRefusalCode, ClientRequest, ReadMode } from '../../../replica/src/index.ts';
import type { NodeRequest } from '../../../wire/src/index.ts';
import type { Unit } from './unit.ts';

export type Ask =
  /**
   * A command. `apart` names the data that the command touches, by one key or several. Commands
   * without a common key may share a batch; with null, the command is always sent alone. Commands on
   * the same data must not share one, since all commands of a batch have the same index, and a state
   * machine may use the index as a version.
   */
  | {
      readonly type: 'command';
      readonly command: unknown;
      readonly apart: string | readonly string[] | null;
      /** True for a result that had no effect, and may differ if the command is sent alone. */
      readonly retryAlone?: (result: unknown) => boolean;
      /** True for a small command that must not wait behind others, such as a lock's renewal. */
      readonly isUrgent?: boolean;
    }
  /** Several commands in one entry. */
  | { readonly type: 'batch'; readonly commands: readonly unknown[] }
  | { readonly type: 'query'; readonly mode: ReadMode; readonly query: unknown }
  | {
      readonly type: 'admin';
      readonly request: Extract<
        ClientRequest | NodeRequest,
        {
          type:
            | 'ChangeMembership'
            | 'TransferLeadership'
            | 'Snapshot'
            | 'Entries'
            | 'RaiseLevel'
            | 'Pause'
            | 'Resume';
        }
      >;
      /** The only member to ask, or null for the leader. */
      readonly address: string | null;
    }
  /** The status of the member at `address`, or of any member if that is null. */
  | { readonly type: 'status'; readonly address: string | null }
  /** Settled when the watch ends. `onEvent` gets the first event with value null. */
  | {
      readonly type: 'watch';
      readonly query: unknown;
      readonly onEvent: (index: number, value: unknown) => void;
      /**
       * If true, fails with WATCH_LOST when its member knows no leader: that member may be cut off,
       * and never see another change.
       */
      readonly needsLeader?: boolean;
    }
  /** Answered when a member has accepted this client. */
  | { readonly type: 'greeting' };

/** Errors on the client's side. */
export type LocalCode =
  | 'TIMEOUT'
  /** The caller's signal aborted the call. */
  | 'ABORTED'
  | 'CLOSED'
  /** The client has reached its limit of open calls. */
  | 'QUEUE_FULL'
  /** The connection ended while a request was open that must not be repeated. */
  | 'CONNECTION_LOST'
  /** The leader lost its leadership while a request was open that must not be repeated. */
  | 'UNKNOWN_OUTCOME'
  /** The member's answer does not fit the request. */
  | 'BAD_REPLY'
  | FinalCode;

/** Codes with which a member rejects this client, and retrying does not help. */
const FINAL_CODES = [
  'UNAUTHORIZED',
  'WRONG_CLUSTER',
  'VERSION',
  /** The port belongs to another protocol, or is the one for connections between members. */
  'WRONG_PORT',
  /** The member uses TLS and this client does not; and the reverse. */
  'TLS_REQUIRED',
  'TLS_UNSUPPORTED',
  /** The member's certificate is not signed by the CA, has expired, or has another name. */
  'CERTIFICATE_REFUSED',
] as const;
export type FinalCode = (typeof FINAL_CODES)[number];

export const isFinal = (code: string): code is FinalCode =>
  (FINAL_CODES as readonly string[]).includes(code);

export type FailureCode = ClientRefusalCode | LocalCode;

export interface Answered {
  readonly ok: true;
  readonly index: number;
  readonly value: unknown;
}

export interface Failure {
  readonly ok: false;
  readonly code: FailureCode;
  /** A message that names the cause and the remedy. */
  readonly reason: string;
  /**
   * `not applied`: the call had no effect and never will have one, which is always true of a read.
   */
  readonly outcome: 'not applied' | 'unknown';
  /**
   * The socket error's code, such as ECONNREFUSED, if the call named a member that could not be
   * reached.
   */
  readonly systemCode?: string;
}

export type Outcome = Answered | Failure;

export class Call {
  readonly ask: Ask;
  /** The deadline on the engine's clock in ms, or Infinity, as it is once a watch has started. */
  deadline: number;
  readonly #onSettled: (outcome: Outcome) => void;
  /** False once settled. */
  open = true;
  /** The unit that sends this call; null until its first submission. */
  unit: Unit | null = null;

  constructor(ask: Ask, deadline: number, onSettled: (outcome: Outcome) => void) {
    this.ask = ask;
    this.deadline = deadline;
    this.#onSettled = onSettled;
  }

  /** Only called by the ledger, which also removes the call. */
  settle(outcome: Outcome): void {
    if (!this.open) throw new Error('invariant broken: a call was settled twice');
    this.open = false;
    this.#onSettled(outcome);
  }
}
