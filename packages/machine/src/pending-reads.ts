/** The calls of `next()` that wait on the iterator of a live query. Browsers load this too. */

type Next = IteratorResult<unknown, undefined>;

export const DONE = { done: true, value: undefined } as const;

export class PendingReads {
  readonly #waiting: { resolve(next: Next): void; reject(error: unknown): void }[] = [];

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  add(): Promise<Next> {
    return new Promise((resolve, reject) => void this.#waiting.push({ resolve, reject }));
  }

  give(value: unknown): void {
    this.#waiting.shift()!.resolve({ done: false, value });
  }

  end(error: Error | null): void {
    for (const { resolve, reject } of this.#waiting.splice(0)) {
      if (error === null) resolve(DONE);
      else reject(error);
    }
  }
}
