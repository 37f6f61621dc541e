/**
 * Lets the retry of a large command share the answer of the first attempt, if this member is still
 * processing that attempt. Otherwise the command would cross a slow link twice.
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
