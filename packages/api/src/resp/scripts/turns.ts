/** Locks on keys within this process. They are granted in the order of the requests. */
export class Turns {
  readonly #last = new Map<string, Promise<void>>();

  /** Waits until all these keys are free, and returns a function that releases them. */
  async take(keys: readonly string[]): Promise<() => void> {
    let end = (): void => {};
    const mine = new Promise<void>((resolve) => {
      end = resolve;
    });
    const before = keys.map((key) => this.#last.get(key));
    for (const key of keys) this.#last.set(key, mine);
    await Promise.all(before);
    return () => {
      end();
      for (const key of keys) if (this.#last.get(key) === mine) this.#last.delete(key);
    };
  }
}
