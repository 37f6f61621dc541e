/** Locks on keys within this process. They are granted in the order of the requests. */
export class LocalLocks {
  readonly #last = new Map<string, Promise<void>>();

  /** Waits until all these keys are free, and returns a function that releases them. */
  async acquire(keys: readonly string[]): Promise<() => void> {
    let release = (): void => {};
    const mine = new Promise<void>((resolve) => {
      release = resolve;
    });
    const before = keys.map((key) => this.#last.get(key));
    for (const key of keys) this.#last.set(key, mine);
    await Promise.all(before);
    return () => {
      release();
      for (const key of keys) if (this.#last.get(key) === mine) this.#last.delete(key);
    };
  }
}
