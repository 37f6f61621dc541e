/** The errors with which calls and live queries end. */
import { culpritIn, RejectedError, Rejection } from '../rejection.ts';
import { fromJson } from '../values/json.ts';
import type { Body, Outcome } from './attempts.ts';

export const CLOSED = 'the client is closed. Call connect() again';
export const USER_CHANGED = 'USER_CHANGED';

/** A request has failed, and not because the machine has rejected it. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly code: string;
  /** With `unknown`, the command may have taken effect: repeat it with the same idempotency key. */
  readonly outcome: Outcome;
  /** The idempotency key, if the request was a command. */
  readonly idempotencyKey: string | undefined;

  constructor(code: string, message: string, outcome: Outcome, idempotencyKey?: string) {
    super(`${code}: ${message}`);
    this.code = code;
    this.outcome = outcome;
    this.idempotencyKey = idempotencyKey;
  }
}

/** The message of a rejection begins with the name of its operation. */
export function errorOf(
  name: string,
  error: NonNullable<Body['error']>,
  outcome = error.outcome,
  key?: string,
): Error {
  const { code, message, details } = error;
  if (outcome === 'not applied' && message.startsWith(`${name} was rejected`))
    return new RejectedError(
      name,
      new Rejection(code, fromJson(details, 'details'), culpritIn(error)),
    );
  return new RequestError(code, message, outcome, key);
}

export function badReply(url: string, status: number): NonNullable<Body['error']> {
  const message = `${url} answered with status ${status}. Is it the HTTP port of a member?`;
  return { code: 'BAD_REPLY', message, outcome: 'not applied' };
}
