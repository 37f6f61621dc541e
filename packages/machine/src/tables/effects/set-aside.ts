/** The effects that this member holds back. They take no slot, and use up no attempt. */
import type { Supervisor } from '../../../../replica/src/index.ts';
import type { HeldWork } from '../evaluation/time/held-work.ts';

interface Waiting {
  readonly name: string;
  /** The date at which it lines up again. */
  readonly until: number;
}

export class SetAside {
  readonly #held: HeldWork;
  readonly #supervisor: () => Supervisor;
  readonly #waiting = new Map<string, Waiting>();

  constructor(held: HeldWork, supervisor: () => Supervisor) {
    this.#held = held;
    this.#supervisor = supervisor;
  }

  get dueAt(): number {
    let first = Infinity;
    for (const { until } of this.#waiting.values()) first = Math.min(first, until);
    return first;
  }

  /** Returns true if the effect is held back, and then keeps it. */
  takes(key: string, name: string, date: number): boolean {
    const work = { kind: 'effect', name, item: key } as const;
    const hold = this.#held.whyHeld(work, this.#supervisor().now(), () => key);
    if (hold !== null) this.#waiting.set(key, { name, until: date + hold.delay });
    return hold !== null;
  }

  /** Removes and returns those whose wait is over. */
  release(date: number): [key: string, waiting: Waiting][] {
    const over = [...this.#waiting].filter(([, { until }]) => until <= date);
    for (const [key] of over) this.#waiting.delete(key);
    return over;
  }
}
