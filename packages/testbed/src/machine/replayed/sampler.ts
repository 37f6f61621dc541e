/**
 * Chooses which steps the reference checks in a run with sampled checks: the larger the state, the
 * fewer. Invariants still run after every command, but once in total instead of on each member.
 */

import { MachineFailure } from '../../../../../sim/src/index.ts';
import { type Answer, DefinedMachine } from '../../../../machine/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import { handlerOf, type MachineStep, stepText, takeStep } from '../step.ts';
import type { Reference } from './reference.ts';

/** A check copies the state several times, so the interval between checks grows with its size. */
const USUAL = { fewestSteps: 64, bytesPerStep: 4 };
const CLOSE = { fewestSteps: 0, bytesPerStep: 2048 };
/** Once an operation has used the time zone or locale, this many of its next steps are checked. */
const HOST_CHECKS = 100;

export class Sampler {
  /** The answers of rejected commands, by position. */
  readonly rejections = new Map<number, Answer>();
  /** Whether any step was taken without the reference. */
  hasSkipped = false;
  readonly #reference: Reference;
  readonly #checker: Checker;
  readonly #interval: typeof USUAL;
  /** How many of its `HOST_CHECKS` each operation has left. */
  readonly #hostChecks = new Map<string, number>();
  /**
   * This machine takes every step of the log, and checks the invariants without copying the state.
   */
  #follower: DefinedMachine | null = null;
  #steps = 0;

  constructor(reference: Reference, checker: Checker, isClose = false) {
    this.#interval = isClose ? CLOSE : USUAL;
    this.#reference = reference;
    this.#checker = checker;
  }

  /** Counts a step of a member, and tells whether the reference is to check it. */
  isDue(step: MachineStep): boolean {
    this.#steps += 1;
    const { fewestSteps, bytesPerStep } = this.#interval;
    if (this.#steps >= fewestSteps + this.#reference.stateBytes / bytesPerStep) {
      this.#steps = 0;
      return true;
    }
    const left = this.#hostChecks.get(handlerOf(step)) ?? 0;
    if (left > 0) this.#hostChecks.set(handlerOf(step), left - 1);
    return left > 0;
  }

  /** Lets a member's machine take a step without the reference. */
  unchecked(step: MachineStep, machine: DefinedMachine, isEarlier: boolean): Answer | null {
    this.hasSkipped = true;
    const { local } = this.#checker.watch;
    this.#checker.index = step.index;
    this.#checker.begin(step);
    const answer = this.#checker.guarded(() => takeStep(machine, step), isEarlier);
    if (this.#checker.watch.local > local && !this.#hostChecks.has(handlerOf(step)))
      this.#hostChecks.set(handlerOf(step), HOST_CHECKS);
    return answer;
  }

  /**
   * Checks the invariants after the first member has taken a step. They get no copy and may mutate
   * the state, so a failure here only triggers a rerun with full checks (run/sampled.ts).
   */
  taken(position: number, step: MachineStep, answer: Answer | null): void {
    if (answer?.[1] !== undefined) this.rejections.set(position, answer);
    const { spec } = this.#reference;
    if (spec.invariants.size === 0) return;
    this.#checker.begin(step);
    try {
      this.#follower ??= new DefinedMachine(this.#checker.withStateChecks(spec, 'in place'));
      this.#follower.onTime(step.time);
      takeStep(this.#follower, step);
    } catch (thrown) {
      const finding = { problem: String(thrown), operation: stepText(step) };
      throw new MachineFailure(step.index, 'MACHINE.invariant', finding);
    }
  }
}
