/** Reads values through the engine, and passes each to the function that waits for it. */
import type { Engine } from '../format/engine.ts';

/** `value` is null if there is none, or if the read failed with `code`; otherwise `code` is ''. */
type Done = (value: Uint8Array | null, code: string) => void;

export class PendingReads {
  readonly #engine: Engine;
  readonly #waiting = new Map<number, Done>();
  #lastToken = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  read(key: string, done: Done): void {
    const token = ++this.#lastToken;
    this.#waiting.set(token, done);
    this.#engine.read(token, key);
  }

  ended(token: number, value: Uint8Array | null, code: string): void {
    const done = this.#waiting.get(token);
    this.#waiting.delete(token);
    done?.(value, code);
  }
}
