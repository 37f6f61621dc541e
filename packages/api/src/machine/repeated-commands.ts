/**
 * Lets a repeat of a large command wait for the answer of its original, if that is still open at
 * this member. Otherwise both would cross the slow link that has delayed the first.
 */
import type { HttpAnswer, HttpRequest } from '../http.ts';

const LARGE_BYTES = 16 << 10;

export class RepeatedCommands {
  readonly #open = new Map<
    string,
    { readonly body: Buffer; readonly answer: Promise<HttpAnswer> }
  >();

  /** `key` is the command's idempotency key, if it has one. */
  answer(
    { token, target, body }: HttpRequest,
    key: string | undefined,
    run: () => Promise<HttpAnswer>,
  ): Promise<HttpAnswer> {
    if (key === undefined || body.length < LARGE_BYTES) return run();
    const id = JSON.stringify([token, target, key]);
    const original = this.#open.get(id);
    if (original !== undefined) return original.body.equals(body) ? original.answer : run();

    const answer = run().finally(() => this.#open.delete(id));
    this.#open.set(id, { body, answer });
    return answer;
  }
}
