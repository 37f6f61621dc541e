/** Runs work on the same keys one after another, in the order of the requests. */
export class Turns {
  readonly #last = new Map<string, Promise<void>>();

  /**
   * Resolves when all earlier work on these keys is complete, with a function to call at the end.
   */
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
