/**
 * The checks of a definition in a run with sampled checks. Invariants run after every command, but
 * on one copy of the machine. The reference checks only some steps, fewer as the state grows.
 */
import type { Answer } from '#machine';
import type { Reference, Step } from './reference.ts';

/** A check copies the state several times. These keep its share of a run's time constant. */
const FEWEST_STEPS = 64;
const BYTES_PER_STEP = 4;

export class Sampler {
  /** The answers of rejected commands, by position. */
  readonly rejections = new Map<number, Answer>();
  readonly #reference: Reference;
  #steps = 0;

  constructor(reference: Reference) {
    this.#reference = reference;
  }

  /** Counts a step of a member, and tells whether the reference is to check it. */
  isDue(): boolean {
    this.#steps += 1;
    if (this.#steps < FEWEST_STEPS + this.#reference.stateBytes / BYTES_PER_STEP) return false;
    this.#steps = 0;
    return true;
  }

  /** The first member has taken a step that changes the state. */
  taken(position: number, step: Step, answer: Answer | null): void {
    if (answer?.[1] !== undefined) this.rejections.set(position, answer);
    this.#reference.follow(step);
  }
}

/** More than a simulated client puts into one entry. */
const COMMANDS_PER_ENTRY = 1024;

/** Numbers the steps of a member as all members do: an entry's timers, then its commands. */
export class Positions {
  #last = 0;

  ofTimers(index: number): number {
    return index * COMMANDS_PER_ENTRY;
  }

  ofNextCommand(index: number): number {
    this.#last = Math.max(this.#last, this.ofTimers(index)) + 1;
    return this.#last;
  }
}
