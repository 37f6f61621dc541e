/** Authenticates tokens, outside any transaction. Only the caller is passed on, never the token. */

import { parseInput } from '../../../codec/src/index.ts';
import type { OperatorToken, Refusal, Supervisor } from '../../../replica/src/index.ts';
import { formatBytes } from '../format-limit.ts';
import { Rejection } from '../rejection.ts';
import type { Spec } from '../spec.ts';
import { encodeRow } from '../values/cbor.ts';
import { errorOf } from './evaluation/supervised.ts';
import { Pacer } from './evaluation/time/pacer.ts';
import {
  describeInvalidKey,
  isOfOperator,
  type KeyedCall,
  keyedCall,
  withRoles,
} from './keyed-calls.ts';
import { type Caller, fieldsOf, VISITOR } from './operations.ts';
import { traced } from './traced.ts';
import { isSameBytes } from './transactions/stored-row.ts';

/** These three are in ms. The manual's page on callers states them. */
const TIMEOUT = 3000;
const MAX_AGE_OF_CHECK = 1000;
const IDLE_CHECK = 5000;
const MAX_TOKEN_LENGTH = 16_384;
const MAX_ID_LENGTH = 255;
const MAX_CALLER_BYTES = 16_384;

const INVALID: Refusal = { code: 'UNAUTHORIZED', reason: 'The token is not valid. Get a new one.' };
const NO_CALLERS: Refusal = {
  code: 'UNAUTHORIZED',
  reason:
    "This machine has no callers, since its definition lacks the key caller. Send the call without a user's token.",
};
const TIMED_OUT: Refusal = {
  code: 'TOKEN_UNCHECKED',
  reason: `The token could not be checked within ${TIMEOUT / 1000} s. Try again.`,
};
const UNCHECKED: Refusal = {
  code: 'TOKEN_UNCHECKED',
  reason: 'The token cannot be checked at the moment. Try again.',
};

type Authenticated = { readonly operation: unknown } | Refusal;

interface Check {
  readonly at: number;
  readonly found: Promise<Caller | Refusal>;
}

/** Lets a stream send only while its token still authenticates the same caller. */
export interface Guard {
  /** Calls `send` once the token is known to be valid. A later call replaces a pending `send`. */
  whenValid(send: () => void): void;
  stop(): void;
}

export class Callers {
  readonly #spec: () => Spec;
  readonly #supervisor: () => Supervisor;
  /** For each token with open streams: its latest check, and the number of streams. */
  readonly #streams = new Map<string, { check: Check; count: number }>();
  readonly #pacer = new Pacer(() => this.#supervisor());
  /** Requests with the same token share a check that has not started, since it cannot be stale. */
  readonly #waiting = new Map<string, Promise<Caller | Refusal>>();

  constructor(spec: () => Spec, supervisor: () => Supervisor) {
    this.#spec = spec;
    this.#supervisor = supervisor;
  }

  /** See `Evaluation.authenticate`. */
  authenticate(
    operation: unknown,
    operatorToken = '',
    tokens: readonly OperatorToken[] = [],
  ): Promise<Authenticated> | null {
    const { token, call, after, key, keyedCall: request } = fieldsOf(operation);
    if (request !== undefined) return this.#withScopedKey(operation, operatorToken, tokens);
    // The HTTP port has given this key its scope.
    if (Array.isArray(key) && isOfOperator(operation as KeyedCall))
      return Promise.resolve({ operation: withRoles(operation as KeyedCall, tokens) });
    if (token === undefined) return null;
    return this.of(token).then((found) =>
      'code' in found
        ? found
        : {
            operation: {
              call: call ?? null,
              caller: found.bytes,
              ...(after !== undefined && { after }),
            },
          },
    );
  }

  async #withScopedKey(
    operation: unknown,
    operatorToken: string,
    tokens: readonly OperatorToken[],
  ): Promise<Authenticated> {
    const { keyedCall: call, idempotencyKey, token, isVisitor } = fieldsOf(operation);
    const visitor = token === undefined && isVisitor !== undefined ? VISITOR : undefined;
    const reason = describeInvalidKey(idempotencyKey, this.#spec(), visitor);
    if (reason !== null) return { code: 'BAD_REQUEST', reason: `${reason}.` };
    const caller = token === undefined ? null : await this.of(token);
    if (caller !== null && 'code' in caller) return caller;
    const owner = { caller, isVisitor: visitor !== undefined, token: operatorToken };
    return { operation: withRoles(keyedCall(this.#spec(), call!, idempotencyKey!, owner), tokens) };
  }

  /** Resolves to the token's caller or to a refusal. The promise never rejects. */
  of(token: unknown): Promise<Caller | Refusal> {
    if (this.#spec().caller === undefined) return Promise.resolve(NO_CALLERS);
    if (typeof token !== 'string' || token === '' || token.length > MAX_TOKEN_LENGTH)
      return Promise.resolve(INVALID);
    return this.#waiting.get(token) ?? this.#enqueue(token);
  }

  #enqueue(token: string): Promise<Caller | Refusal> {
    let resolve!: (found: Caller | Refusal) => void;
    const check = new Promise<Caller | Refusal>((given) => {
      resolve = given;
    });
    const dequeue = (): boolean =>
      this.#waiting.get(token) === check && this.#waiting.delete(token);
    const end = (found: Caller | Refusal): void => {
      clearTimeout(timer);
      dequeue();
      resolve(found);
    };
    const timer = setTimeout(end, TIMEOUT, TIMED_OUT).unref();
    const code = { kind: 'caller', name: '', secret: token, fail: () => end(INVALID) } as const;
    this.#waiting.set(token, check);
    this.#pacer.run(() => {
      if (dequeue()) void traced(this.#supervisor(), code, () => this.#find(token)).then(end);
    });
    return check;
  }

  async #find(token: string): Promise<Caller | Refusal> {
    const { fromToken, schema } = this.#spec().caller!;
    try {
      const returned = await fromToken(token);
      if (returned === undefined || returned === null) return INVALID;
      if (returned instanceof Rejection) {
        if (returned.code !== 'TRY_AGAIN') return INVALID;
        if (returned.details !== undefined) this.#report(returned.details, token);
        return UNCHECKED;
      }
      const parsed = parseInput(schema, returned);
      if (parsed.ok) return callerOf(parsed.value);
      throw new TypeError(
        `the caller that fromToken returned does not fit caller.schema: ${parsed.message}`,
      );
    } catch (thrown) {
      this.#report(thrown, token);
      return INVALID;
    }
  }

  #report(cause: unknown, token: string): void {
    const { message, frames } = errorOf(cause);
    const hidden = (text: string): string => text.replaceAll(token, '<token>');
    this.#supervisor().onTransaction({
      kind: 'caller',
      name: '',
      milliseconds: 0,
      outcome: 'failed',
      error: { message: hidden(message), frames: frames.map(hidden) },
    });
  }

  /** Calls `onCaller` once, and `onEnd` when the token no longer authenticates that caller. */
  guard(token: string, onCaller: (caller: Uint8Array) => void, onEnd: () => void): Guard {
    const shared = this.#streams.get(token) ?? { check: this.#check(token), count: 0 };
    this.#streams.set(token, shared);
    shared.count += 1;
    let caller: Uint8Array | undefined;
    let validAt = -Infinity;
    let waiting: (() => void) | null = null;
    let [isChecking, isStopped] = [false, false];

    const check = async (): Promise<void> => {
      if (isChecking) return;
      isChecking = true;
      if (performance.now() - shared.check.at > MAX_AGE_OF_CHECK) shared.check = this.#check(token);
      const { at, found } = shared.check;
      const result = await found;
      isChecking = false;
      if (isStopped) return;
      if ('code' in result || !isSameBytes(caller ?? result.bytes, result.bytes)) {
        stop();
        onEnd();
        return;
      }
      validAt = at;
      if (caller === undefined) onCaller(result.bytes);
      caller = result.bytes;
      const send = waiting;
      waiting = null;
      send?.();
    };
    const timer = setInterval(() => void check(), IDLE_CHECK).unref();
    const stop = (): void => {
      if (isStopped) return;
      isStopped = true;
      clearInterval(timer);
      if (--shared.count === 0) this.#streams.delete(token);
    };
    const whenValid = (send: () => void): void => {
      const isValid = waiting === null && performance.now() - validAt <= MAX_AGE_OF_CHECK;
      waiting = isValid ? null : send;
      if (isValid) send();
      else void check();
    };
    void check();
    return { whenValid, stop };
  }

  #check(token: string): Check {
    return { at: performance.now(), found: this.of(token) };
  }
}

/** Encodes a caller. Throws TypeError if the value has no valid id or is too large. */
export function callerOf(value: unknown): Caller {
  const id = (value as { readonly id?: unknown } | null | undefined)?.id;
  const isId =
    typeof id === 'number' ||
    (typeof id === 'string' && id !== '' && id.length <= MAX_ID_LENGTH && !/\p{Cs}/u.test(id));
  if (!isId)
    throw new TypeError(
      `a caller must be an object whose id is a number, or a string of 1 to ${MAX_ID_LENGTH} characters`,
    );
  const bytes = encodeRow(value, MAX_CALLER_BYTES, () => 'caller');
  if (bytes === null)
    throw new TypeError(
      `a caller must have at most ${formatBytes(MAX_CALLER_BYTES)}. Return a smaller object from fromToken`,
    );
  return { id: typeof id === 'number' ? `#${id}` : `:${id}`, bytes };
}
