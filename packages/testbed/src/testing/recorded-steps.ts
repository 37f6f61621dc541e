/**
 * Tells whether the step that ended a test's function with an exception was its last one. The
 * function runs a second time for that. Its steps and its reads of properties then only return
 * their recorded results, and the step that threw returns undefined.
 */
export class RecordedSteps {
  isRepeating = false;
  /** For each step, a function that returns or throws what the step did. */
  readonly #outcomes: (() => unknown)[] = [];
  #repeated = 0;
  /** The values of the properties that were read, such as `time`, in their order. */
  readonly #reads: unknown[] = [];

  get count(): number {
    return this.#outcomes.length;
  }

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
        if (!Object.hasOwn(target, key)) return value;
        if (typeof value !== 'function') return this.#read(value);
        return (...given: unknown[]) => this.take(() => value.apply(target, given));
      },
      set: (_, key, value) => this.take(() => Reflect.set(target, key, value)),
    });
  }

  #read(current: unknown): unknown {
    if (this.isRepeating) return this.#reads.length > 0 ? this.#reads.shift() : current;
    this.#reads.push(current);
    return current;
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
