/**
 * Keeps the text of errors from callers and visitors. The message of an exception may quote any row
 * that the handler has read, and `DUPLICATE_KEY` quotes the key of another row.
 *
 * The member that answers the user hides the text, and not the leader that runs the handler. So one
 * step also covers answers that were stored under an idempotency key, and runs that several live
 * queries share.
 */

import { isSchemaException } from '../../codec/src/index.ts';
import type { HideError } from '../../replica/src/index.ts';
import { type Answer, decodeAnswer, encodeAnswer } from './protocol.ts';
import { Rejection } from './rejection.ts';
import type { Call } from './tables/operations.ts';

/** What a user reads in place of an error's text. */
export const hiddenErrorMessage = (
  errorId: string,
  summary = 'the application has failed',
): string =>
  `${summary}. The log of the member that answered has the details under the id ${errorId}`;

const MAY_QUOTE_DATA: readonly unknown[] = ['MACHINE_ERROR', 'DUPLICATE_KEY', 'INVALID_INPUT'];

/** The subscribers of a live query share one answer, which is logged once for all of them. */
const hiddenForms = new WeakMap<Answer, Answer>();

/**
 * Marks a handler's own `MACHINE_ERROR` with an empty culprit, which tells it from an exception.
 * The exception cannot carry the mark, since members of 0.10.0 and stored answers have none.
 */
export const markOwnError = (returned: unknown): unknown =>
  returned instanceof Rejection && returned.code === 'MACHINE_ERROR'
    ? new Rejection(returned.code, returned.details, {})
    : returned;

/** Returns the answer as a caller or a visitor may see it. */
export function answerForUser(call: Call, answer: Answer, hide: HideError): Answer {
  if (!MAY_QUOTE_DATA.includes(answer[1])) return answer;
  if (!hiddenForms.has(answer)) {
    const rejection = withoutText(call, decodeAnswer(answer) as Rejection, hide);
    hiddenForms.set(answer, rejection === null ? answer : encodeAnswer(rejection));
  }
  return hiddenForms.get(answer)!;
}

/** Returns null if the rejection has nothing to hide. */
function withoutText(
  { call: [operation], key }: Call,
  { code, details, culprit }: Rejection,
  hide: HideError,
): Rejection | null {
  // A handler may pass these codes to `reject` too, and its details reach the user. A handler's
  // MACHINE_ERROR has the mark of `markOwnError`. With the other two codes, ours have a culprit.
  const isFromHandler = code === 'MACHINE_ERROR' ? culprit !== undefined : culprit === undefined;
  if (isFromHandler || typeof details !== 'string') return null;
  if (code === 'INVALID_INPUT' && !isSchemaException(details)) return null;

  const errorId = hide({ operation, code, text: details, key });
  if (code === 'DUPLICATE_KEY') {
    const summary = `the unique index ${culprit!.table}.${culprit!.index} already has this key`;
    return new Rejection(code, hiddenErrorMessage(errorId, summary), { ...culprit, errorId });
  }
  const message = hiddenErrorMessage(errorId);
  const issues = code === 'INVALID_INPUT' && { issues: [{ path: [], message }] };
  return new Rejection(code, message, { ...issues, errorId });
}
