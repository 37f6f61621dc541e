/**
 * The commands, queries and answers of a defined machine, as the log and the wire hold them.
 *
 * - request: `[name]` or `[name, input]`
 * - check: `{ check: request }`, a query that only validates the input of a command
 * - answer: `[result]` or `[details, code]`
 *
 * Input, result and details are bytes (values/cbor.ts).
 */
import { RejectedError, Rejection } from './rejection.ts';
import { decodeValue, encodeValue } from './values/cbor.ts';

export type Request = readonly [name: string, input?: Uint8Array];
export type Answer = readonly [value: Uint8Array, code?: string];

/** Throws UnstorableError. */
export function encodeRequest(name: string, input: unknown): Request {
  return input === undefined ? [name] : [name, encodeValue(input, 'input')];
}

export function isRequest(value: unknown): value is Request {
  if (!Array.isArray(value) || typeof value[0] !== 'string') return false;
  return value.length === 1 || (value.length === 2 && value[1] instanceof Uint8Array);
}

export const encodeCheck = (request: Request): object => ({ check: request });

/** The request that a query asks to validate, if it is a check. */
export function checkedBy(query: unknown): Request | undefined {
  const request = (query as { readonly check?: unknown } | null | undefined)?.check;
  return isRequest(request) ? request : undefined;
}

/** Throws if the bytes hold no storable value. */
export function inputOf([, input]: Request): unknown {
  return input === undefined ? undefined : decodeValue(input, 'input');
}

/** Encodes what a handler returned. Throws UnstorableError. */
export function encodeAnswer(returned: unknown): Answer {
  return returned instanceof Rejection
    ? [encodeValue(returned.details, 'details'), returned.code]
    : [encodeValue(returned, 'result')];
}

/** Returns what the handler returned: its result, or a Rejection. */
export function decodeAnswer(answer: unknown): unknown {
  if (!Array.isArray(answer) || !(answer[0] instanceof Uint8Array)) {
    throw new TypeError(
      'the cluster does not run a machine of defineMachine: start its members with --machine FILE',
    );
  }
  const [bytes, code] = answer as unknown as Answer;
  const value = decodeValue(bytes, 'result');
  return code === undefined ? value : new Rejection(code, value);
}

/** Returns the result of an operation, or throws RejectedError. */
export function resultOf(name: string, answer: unknown): unknown {
  const returned = decodeAnswer(answer);
  if (returned instanceof Rejection) throw new RejectedError(name, returned);
  return returned;
}
