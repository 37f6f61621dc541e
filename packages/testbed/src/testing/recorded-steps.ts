/**
 * Tells whether the step that ended a test's function with an exception was its last one. The
 * function runs a second time for that. Its steps then only return their recorded results, and the
 * step that threw returns undefined.
 */
export class RecordedSteps {
  isRepeating = false;
  /** For each step, a function that returns or throws what the step did. */
  readonly #outcomes: (() => unknown)[] = [];
  #repeated = 0;

  take<T>(step: () => T): T {
    if (this.isRepeating) {
      this.#repeated += 1;
      if (this.#repeated > this.#outcomes.length) throw new Error('a further step follows');
      return (
        this.#repeated < this.#outcomes.length ? this.#outcomes[this.#repeated - 1]!() : undefined
      ) as T;
    }
    try {
      const result = step();
      this.#outcomes.push(() => result);
      return result;
    } catch (thrown) {
      this.#outcomes.push(() => {
        throw thrown;
      });
      throw thrown;
    }
  }

  /** Returns a view of `target`, in which each call of a method and each assignment is a step. */
  of<T extends object>(target: T, replaced: object = {}): T {
    return new Proxy(target, {
      get: (_, key) => {
        if (Object.hasOwn(replaced, key)) return Reflect.get(replaced, key);
        const value: unknown = Reflect.get(target, key);
        if (typeof value !== 'function' || !Object.hasOwn(target, key)) return value;
        return (...given: unknown[]) => this.take(() => value.apply(target, given));
      },
      set: (_, key, value) => this.take(() => Reflect.set(target, key, value)),
    });
  }

  endsWithLastStep(test: () => unknown): boolean {
    this.isRepeating = true;
    try {
      test();
    } catch {
      // More code follows the step: a further step, or an assertion about the missing result.
      return false;
    }
    return this.#repeated === this.#outcomes.length;
  }
}
