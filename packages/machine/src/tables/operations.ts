/**
 * What a definition with tables takes besides the requests of protocol.ts, and who may send it. The
 * log holds only the request inside.
 */
import type { Sender } from 'seedraft/replica';
import { isImport, isRequest, type Request } from '../protocol.ts';

/** A command or query with more than its input. */
export interface Call {
  readonly call: Request;
  /** The member that receives this replaces it with `caller`. */
  readonly token?: string;
  /** Encoded like a row. */
  readonly caller?: Uint8Array;
  /** An idempotency key, and whose it is. */
  readonly key?: readonly [scope: string, key: string];
  /** The key of the effect whose result this is. */
  readonly effect?: string;
  /** The stored values that its run has got besides the input. A run on 0.4.0 gets none. */
  readonly computed?: Uint8Array;
}

/** Ends a run of an effect that has failed, or that has no command for its result. */
export interface EndOfRun {
  readonly effect: string;
  /** The number of failures before this run, and its error. */
  readonly failure?: readonly [failures: number, message: string];
}

/** An operator's query (`list`) or command. */
export interface EffectsRequest {
  readonly effects:
    | readonly ['list', after: string]
    | readonly ['retry' | 'drop', keys: readonly string[]]
    | readonly ['resume'];
}

/** The first read of a live query, and its watch, whose first result is at `after` or later. */
export interface LiveRequest extends Pick<Call, 'call' | 'token' | 'caller'> {
  readonly after: number;
}

/** Deletes some rows of a table that the machine no longer declares. */
interface DropRequest {
  readonly drop: string;
  /** It makes the request an admin's, also on a member of 0.4.0 that passes it to the leader. */
  readonly import: null;
}

export const dropRequest = (table: string): DropRequest => ({ drop: table, import: null });

type Any = Partial<DropRequest & Call & EndOfRun & EffectsRequest & LiveRequest>;

export const fieldsOf = (operation: unknown): Any =>
  typeof operation === 'object' && operation !== null ? operation : {};

export const isCall = (operation: unknown): operation is Call =>
  isRequest(fieldsOf(operation).call);

export function senderOf(operation: unknown): Sender {
  if (Array.isArray(operation)) return 'client';
  const { caller, key, effect, effects } = fieldsOf(operation);
  if (caller !== undefined || key !== undefined || effect !== undefined) return 'member';
  // These pass by the handlers, and so by every rule of the application.
  return effects !== undefined || isImport(operation) ? 'admin' : 'client';
}

export const withToken = (request: Request, token: string | undefined): Request | Call =>
  token === undefined ? request : { call: request, token };
