/** The answers of a machine's HTTP API: `{ result }` or `{ error: { code, message, outcome } }`. */

import {
  type Culprit,
  culpritIn,
  hiddenErrorMessage,
  isSchemaException,
  RejectedError,
  retryDelayOf,
  toJson,
  UnsendableResult,
  UnstorableError,
} from '../../../machine/src/index.ts';
import {
  type ClientReply,
  type HiddenError,
  quotesSchemaException,
} from '../../../replica/src/index.ts';
import type { Gateway, GatewayRequest } from '../gateway.ts';
import { type HttpAnswer, json } from '../http.ts';
import { reasonOf } from '../reason.ts';

/** Refusals that a retry cannot fix. All others are 503. */
const REFUSAL_STATUSES: Readonly<Record<string, number>> = {
  BAD_REQUEST: 400,
  UNAUTHORIZED: 401,
  ENTRY_TOO_LARGE: 413,
  COMMANDS_PAUSED: 423,
  MACHINE_ERROR: 500,
  STATE_LIMIT: 507,
};

/** Without tables, these codes are the user's. */
export const TABLE_STATUSES: ReadonlyMap<string, number> = new Map([
  ['UNKNOWN_OPERATION', 404],
  ['KEY_REUSED', 422],
  ['LIMIT_EXCEEDED', 422],
  ['COMMANDS_PAUSED', 423],
  ['TOO_MANY_KEYS', 429],
  ['TOO_MANY_LIVE_QUERIES', 429],
  ['MACHINE_ERROR', 500],
  ['TOO_MANY_EFFECTS', 503],
  ['TRY_AGAIN', 503],
  ['STATE_LIMIT', 507],
]);

/** Ends a request with an error. */
export class Failure extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export const refused = (code: string, message: string): Failure =>
  new Failure(REFUSAL_STATUSES[code] ?? 503, code, message);

export function failureOf(gateway: Gateway, reply: Exclude<ClientReply, { type: 'Ok' }>): Failure {
  const { code, sentence, isDefinite } = reasonOf(reply, gateway.status({ digest: false }));
  return isDefinite ? refused(code, sentence) : new Failure(504, code, sentence);
}

export async function ask(
  gateway: Gateway,
  request: GatewayRequest,
): Promise<Extract<ClientReply, { type: 'Ok' }>> {
  const reply = await gateway.ask(request);
  if (reply.type === 'Ok') return reply;
  throw failureOf(gateway, reply);
}

/**
 * Whether the answer asks for a retry after more than 100 ms. That happens when the operation is
 * being held back after a timeout, or waits for a table index to be built. A member that is merely
 * busy asks for a shorter delay.
 */
export const mustWaitLong = (answer: unknown): boolean => (retryDelayOf(answer) ?? 0) > 100;

/** The status and the body of an error response. */
export interface DescribedError {
  readonly status: number;
  readonly body: {
    readonly error: Culprit & {
      readonly code: string;
      readonly message: string;
      readonly outcome: string;
      readonly details?: unknown;
    };
  };
}

export const resultBody = (result: unknown): object =>
  result === undefined ? {} : { result: toJson(result) };

/** Turns an error that the request does not explain, and so is a bug of the port, into a Failure. */
export function asRequestError(thrown: unknown): unknown {
  const kinds = [Failure, UnstorableError, UnsendableResult, RejectedError];
  const isExpected = kinds.some((kind) => thrown instanceof kind);
  return isExpected ? thrown : new Failure(500, 'INTERNAL', String(thrown));
}

/** Returns the HTTP status and body for an error of the request, and rethrows any other error. */
export function describeError(
  thrown: unknown,
  statuses: ReadonlyMap<string, number>,
): DescribedError {
  if (thrown instanceof Failure) return errorWith(thrown.status, thrown.code, thrown.message);
  if (thrown instanceof UnstorableError) return errorWith(400, 'INVALID_INPUT', thrown.message);
  if (thrown instanceof UnsendableResult) {
    const { code, message, outcome } = thrown;
    return { status: 500, body: { error: { code, message, outcome } } };
  }
  if (!(thrown instanceof RejectedError)) throw thrown;

  const { code, message, details } = thrown as RejectedError;
  return errorWith(
    code === 'INVALID_INPUT' ? 400 : (statuses.get(code) ?? 409),
    code,
    message,
    details,
    culpritIn(thrown),
  );
}

/**
 * Like `describeError`, but without the text of an exception. With tables the member hides that
 * text itself. This is for the exceptions of other machines, of their schemas, and of the port.
 */
export function describeErrorForUser(
  thrown: unknown,
  statuses: ReadonlyMap<string, number>,
  hide: (error: Omit<HiddenError, 'operation'>) => string,
): DescribedError {
  const described = describeError(thrown, statuses);
  const { code, message: text, outcome, issues } = described.body.error;
  const isException =
    thrown instanceof RejectedError
      ? issues !== undefined && isSchemaException(thrown.details)
      : described.status === 500 || quotesSchemaException(text);
  if (!isException) return described;

  const errorId = hide({ code, text });
  const message = hiddenErrorMessage(errorId);
  const culprit = { errorId, ...(issues && { issues: [{ path: [], message }] }) };
  return { status: described.status, body: { error: { code, message, outcome, ...culprit } } };
}

function errorWith(
  status: number,
  code: string,
  message: string,
  details?: unknown,
  culprit: Culprit = code === 'INVALID_INPUT' ? { issues: [{ path: [], message }] } : {},
): DescribedError {
  const outcome = code === 'INTERNAL' || status === 504 ? 'unknown' : 'not applied';
  const shown = details === undefined ? undefined : toJson(details);
  return { status, body: { error: { code, message, outcome, details: shown, ...culprit } } };
}

export const error = (status: number, code: string, message: string): HttpAnswer =>
  json(status, errorWith(status, code, message).body);
