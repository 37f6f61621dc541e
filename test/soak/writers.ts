/** Closed loops that write as fast as they are answered. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from 'seedraft/client';

export interface Writing {
  readonly writers: number;
  readonly valueBytes: number;
  /** The time between an answer and the next write, in ms. */
  readonly pause?: number;
  /** Returns the key of the n-th write. */
  key(n: number): string;
}

export class Writers {
  acknowledged = 0;
  /** The longest latency of an answered write since this was last reset, in ms. */
  longest = 0;
  #isOver = false;
  readonly #done: Promise<unknown>;

  constructor(kv: ReturnType<Client['kv']>, { writers, valueBytes, key, pause = 0 }: Writing) {
    const value = new Uint8Array(valueBytes);
    const one = async (writer: number): Promise<void> => {
      for (let n = writer; !this.#isOver; n += writers) {
        value[n % valueBytes] = n;
        const began = performance.now();
        await kv.put(key(n), value, { timeout: 60_000 });
        this.longest = Math.max(this.longest, performance.now() - began);
        this.acknowledged += 1;
        if (pause > 0) await sleep(pause);
      }
    };
    this.#done = Promise.all(Array.from({ length: writers }, (_, writer) => one(writer)));
    // The caller that awaits the end gets the error. Until then it must not be an unhandled
    // rejection.
    this.#done.catch(() => {});
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await this.#done;
  }
}
