/**
 * The operations that a definition with tables accepts besides the plain requests of protocol.ts,
 * and who may send each. Of a `Call`, the log holds only the plain request.
 */
import type { Sender } from '../../../replica/src/index.ts';
import type { Requester } from '../access.ts';
import type { RetryAdvice } from '../effect-error.ts';
import { type Import, importedBy, isImport, isRequest, type Request } from '../protocol.ts';
import { Rejection } from '../rejection.ts';

/** An authenticated user: the scope of its keys, and its encoded fields. */
export interface Caller {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** A command or query together with its metadata. */
export interface Call {
  readonly call: Request;
  /** The member that receives this replaces it with `caller`. */
  readonly token?: string;
  /** The authenticated caller, encoded like a row. */
  readonly caller?: Uint8Array;
  /** The call is on behalf of a user without a token. */
  readonly isVisitor?: true;
  /** An idempotency key. Its scope identifies the caller or token that owns it. */
  readonly key?: readonly [scope: string, key: string];
  /** With an operator's key: the roles of the tokens that the receiving member has, by scope. */
  readonly roles?: Readonly<Record<string, string>>;
  /** The key of the effect whose result or abandonment this command delivers. */
  readonly effect?: string;
  /** The stored schema values that the effect ran with. */
  readonly computed?: Uint8Array;
}

/**
 * A client's command with an idempotency key. The member that receives it makes it a `Call`. It
 * has no `call`, so that a member which cannot honour the key answers UNKNOWN_OPERATION.
 */
export interface KeyedRequest extends Pick<User, 'token' | 'isVisitor'> {
  readonly keyedCall: Request;
  readonly idempotencyKey: string;
}

/** Reports that a run of an effect has failed, or has succeeded and has no `onResult` command. */
export interface EndOfRun extends RetryAdvice {
  readonly effect: string;
  /** The number of failures before this run, and its error. */
  readonly failure?: readonly [failures: number, message: string];
  /** The number that was granted to the failed run, if its effect can be abandoned. */
  readonly attempt?: number;
}

/**
 * Asks for an attempt of an effect that can be abandoned, gives back one that has not started, or
 * reports that the effect has reached its `maxAge`. To a leader of 0.10.0, giving back is a request
 * for attempt 0, which it refuses.
 */
export type EffectProgress =
  | { readonly effect: string; readonly begin: number }
  | { readonly effect: string; readonly begin: 0; readonly giveBack: number }
  | { readonly effect: string; readonly expire: true };

/** An operator's query (`list`) or command. */
export interface EffectsRequest {
  readonly effects:
    | readonly ['list', after: string]
    | readonly ['retry' | 'drop', keys: readonly string[]]
    | readonly ['pause' | 'resume'];
}

/** Reads or watches a live query. A watch's first result is from log index `after` or later. */
export interface LiveRequest extends Pick<Call, 'call' | 'token' | 'caller' | 'isVisitor'> {
  readonly after: number;
}

/** Deletes some rows of a table that the machine no longer declares. */
interface DropRequest {
  readonly drop: string;
  /** With this key, a member requires an admin, as it does for an import. */
  readonly import: null;
}

export const dropRequest = (table: string): DropRequest => ({ drop: table, import: null });

type OfEffects = EndOfRun &
  EffectsRequest & { readonly begin: number; readonly giveBack: number; readonly expire: true };
type Any = Partial<DropRequest & Call & OfEffects & LiveRequest & KeyedRequest>;

export const fieldsOf = (operation: unknown): Any =>
  typeof operation === 'object' && operation !== null ? operation : {};

export const isCall = (operation: unknown): operation is Call =>
  isRequest(fieldsOf(operation).call);

/** An operation that runs no handler of the application. */
export type BuiltInOperation =
  | { readonly kind: 'effects'; readonly request: EffectsRequest['effects'] }
  | { readonly kind: 'begin' | 'give back'; readonly effect: string; readonly attempt: number }
  | { readonly kind: 'end of run'; readonly end: EndOfRun }
  | { readonly kind: 'expire'; readonly effect: string }
  | { readonly kind: 'drop'; readonly table: string }
  | ({ readonly kind: 'import' } & Import)
  | { readonly kind: 'malformed'; readonly rejection: Rejection };

/** Returns undefined unless the operation is built in. The wire has no tag, so its keys decide. */
export function decodeBuiltIn(
  sentAs: 'command' | 'query',
  operation: unknown,
): BuiltInOperation | undefined {
  if (Array.isArray(operation)) return undefined;
  const { effects, effect, begin, giveBack, expire, drop } = fieldsOf(operation);
  if (effects !== undefined) return { kind: 'effects', request: effects };
  if (sentAs === 'query') return undefined;
  if (effect !== undefined) {
    if (giveBack !== undefined) return { kind: 'give back', effect, attempt: giveBack };
    if (begin !== undefined) return { kind: 'begin', effect, attempt: begin };
    return expire ? { kind: 'expire', effect } : { kind: 'end of run', end: operation as EndOfRun };
  }
  if (isImport(operation) && typeof drop === 'string') return { kind: 'drop', table: drop };
  const imported = importedBy(operation);
  if (imported instanceof Rejection) return { kind: 'malformed', rejection: imported };
  return imported && { kind: 'import', ...imported };
}

/** The most privileged key decides, whatever the operation would be decoded as. */
export function senderOf(operation: unknown): Sender {
  if (Array.isArray(operation)) return 'client';
  const { caller, key, effect, effects } = fieldsOf(operation);
  if (caller !== undefined || key !== undefined || effect !== undefined) return 'member';
  // These need an admin, since they bypass the handlers and so every rule of the application.
  return effects !== undefined || isImport(operation) ? 'admin' : 'client';
}

/** On whose behalf a call is made. The server's own call has no user. */
export type User = Pick<Call, 'token' | 'caller' | 'isVisitor'>;

export const VISITOR: User = { isVisitor: true };

export const onBehalfOf = (user: User | undefined, request: Request): Request | Call =>
  user === undefined ? request : { call: request, ...user };

export function requesterOf({ token, caller, isVisitor }: User = {}): Requester {
  if (token !== undefined || caller !== undefined) return 'caller';
  return isVisitor === undefined ? 'server' : 'visitor';
}
