/** What a user's rule may return or throw, for programs and protocols alike. */

import { isError } from '../../../packages/codec/src/index.ts';
import { sealedIn } from '../seal/context.ts';
import { failingIfRefused, SEALED_RUN } from '../time/access.ts';
import { current } from '../time/host.ts';
import { Violation } from '../violations/violation.ts';
import { UserMistake } from './stop-reason.ts';

/**
 * Returns the rule's answer, or the message of its failed assertion. A violation is thrown, even if
 * the rule has only returned it. Any other error, and a promise, is a mistake in `what`.
 */
export function askRule(what: string, rule: () => unknown): unknown {
  let answer: unknown;
  const { handler } = current;
  current.handler ??= what;
  try {
    answer = failingIfRefused(() => sealedIn(SEALED_RUN, rule));
  } catch (error) {
    if (error instanceof Violation || error instanceof UserMistake) throw error;
    if (isError(error) && error.name === 'AssertionError') return error.message;
    throw new UserMistake(`${what} threw`, error);
  } finally {
    current.handler = handler;
  }
  if (answer === undefined || typeof answer === 'boolean') return answer;
  if (answer instanceof Violation) throw answer;
  const promise = answer as { catch?(handler: () => void): unknown } | null | undefined;
  if (typeof promise?.catch !== 'function') return answer;
  // Its rejection would end the process, or be taken for one of a program.
  promise.catch(() => {});
  throw new UserMistake(`${what} returns a promise, but must be synchronous: remove its async`);
}
