/** Runs a `restore` that is a generator, which takes one chunk between two yields. */
import { BREACHES, isGenerator, streamsRestore } from '../contract/classes.ts';
import type { StateMachine } from '../contract/ports.ts';
import { MachineError } from '../contract/stopped.ts';

type Next = IteratorResult<unknown, undefined>;

const END: Next = { done: true, value: undefined };

export class RestoreSteps {
  readonly #steps: Iterator<unknown>;
  /** What the generator gets when it asks for a chunk, or null if it must yield first. */
  #next: Next | null = null;
  #hasAskedEarly = false;
  #isDone = false;

  constructor(machine: Pick<StateMachine, 'restore'>) {
    const chunks = { next: () => this.#give(), [Symbol.iterator]: () => chunks };
    this.#steps = machine.restore(chunks) as unknown as Iterator<unknown>;
  }

  take(chunk: unknown): void {
    this.#next = { done: false, value: chunk };
    while (this.#next !== null && !this.#isDone) this.#step();
  }

  end(): void {
    this.#next = END;
    while (!this.#isDone) this.#step();
  }

  /** Runs the generator's `finally` blocks. */
  abandon(): void {
    this.#isDone = true;
    this.#steps.return?.();
  }

  #step(): void {
    this.#isDone = this.#steps.next().done === true;
    // The generator may have caught the error.
    if (this.#hasAskedEarly) throw new MachineError(0, BREACHES.noYield);
  }

  #give(): Next {
    const next = this.#next;
    this.#hasAskedEarly ||= next === null;
    if (next === null) throw new Error(BREACHES.noYield);
    if (next !== END) this.#next = null;
    return next;
  }
}

/** Restores a machine of any kind in one call. */
export function restoreAtOnce(machine: StateMachine, chunks: Iterable<unknown>): void {
  if (streamsRestore(machine)) {
    const steps = new RestoreSteps(machine);
    for (const chunk of chunks) steps.take(chunk);
    steps.end();
    return;
  }
  // A plain method may pass on the generator of another object.
  const steps: unknown = machine.restore(chunks);
  if (isGenerator(steps)) while (steps.next().done === false);
}
