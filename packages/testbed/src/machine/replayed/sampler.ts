/**
 * Chooses which steps the reference checks: the larger the state, the fewer. Invariants still run
 * after every command, but once in total instead of on each member.
 */

import {
  MachineFailure,
  type RunSetting,
  type SampledMachine,
} from '../../../../../sim/src/index.ts';
import { type Answer, DefinedMachine } from '../../../../machine/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import {
  handlerOf,
  isSameDigest,
  type MachineStep,
  type Outcomes,
  stepText,
  takeStep,
} from '../step.ts';
import type { Reference } from './reference.ts';

/** How closely a run checks its machines. */
export interface CheckSetting {
  readonly sampling: RunSetting['sampling'];
  readonly spacing: NonNullable<RunSetting['spacing']>;
}

/** A check copies the state several times, so the interval between checks grows with its size. */
interface Interval {
  readonly fewestSteps: number;
  readonly bytesPerStep: number;
  /** So many of the first accepted calls of each operation are checked. */
  readonly firstCalls: number;
  /** And so many of its first rejections with each code, since a rare one may change the state. */
  readonly firstRejections: number;
}

const SAMPLED: Interval = { fewestSteps: 64, bytesPerStep: 4, firstCalls: 0, firstRejections: 1 };
const CLOSE: Interval = { fewestSteps: 0, bytesPerStep: 2048, firstCalls: 0, firstRejections: 0 };
const SPACED: Interval = { fewestSteps: 0, bytesPerStep: 512, firstCalls: 4, firstRejections: 4 };
/** Once an operation has used the time zone or locale, this many of its next steps are checked. */
const HOST_CHECKS = 100;

export class Sampler {
  /** The answers of rejected commands, by position. */
  readonly rejections = new Map<number, Answer>();
  /** Whether any step was taken without the reference. */
  hasSkipped = false;
  /** The steps that members have taken, without queries and rejected commands. */
  readonly #accepted: MachineStep[] = [];
  readonly #reference: Reference;
  readonly #checker: Checker;
  readonly #interval: Interval;
  readonly #maySkip: () => boolean;
  /** How many of its `HOST_CHECKS` each operation has left. */
  readonly #hostChecks = new Map<string, number>();
  /** How many calls each operation has had, by its name and the code of a rejection. */
  readonly #firstCalls = new Map<string, number>();
  /**
   * This machine takes every step of the log, and checks the invariants without copying the state.
   * It catches up only when a step is to be skipped.
   */
  #follower: DefinedMachine | null = null;
  readonly #unfollowed: MachineStep[] = [];
  #hasFollowerFailed = false;
  /** The member that has taken the latest step first. */
  #foremost: SampledMachine | null = null;
  #steps = 0;

  constructor(reference: Reference, checker: Checker, { sampling, spacing }: CheckSetting) {
    this.#interval = sampling === undefined ? SPACED : sampling.isClose ? CLOSE : SAMPLED;
    this.#maySkip = () => sampling !== undefined || spacing()?.omitsDigests === true;
    this.#reference = reference;
    this.#checker = checker;
  }

  /**
   * Tells whether the reference is to check the step that a member is about to take. `isFirst` says
   * that no member has taken it before.
   */
  isDue(step: MachineStep, isFirst: boolean, stateBytes: number): boolean {
    const hasInvariants = this.#reference.spec.invariants.size > 0;
    if (hasInvariants && isFirst && step.kind !== 'query') this.#unfollowed.push(step);
    if (this.#hasFollowerFailed || !this.#maySkip() || this.#hasTurn(step, stateBytes)) return true;

    const answer = this.#follow(step);
    return this.#hasFollowerFailed || (isFirst && this.#isAmongFirst(step, answer));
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

  /** Notes the answer of the first member that has taken a command or run timers. */
  taken(member: SampledMachine, position: number, step: MachineStep, answer: Answer | null): void {
    this.#foremost = member;
    if (answer?.[1] === undefined) this.#accepted.push(step);
    else this.rejections.set(position, answer);
  }

  /** Returns a new machine that has taken the accepted steps so far, and nothing else. */
  replayAccepted(): DefinedMachine {
    const machine = new DefinedMachine(this.#reference.spec);
    for (const step of this.#accepted) {
      this.#checker.begin(step);
      this.#checker.guarded(() => takeStep(machine, step));
    }
    return machine;
  }

  /**
   * Called at the end of a run. An invariant that changes its argument, as by sorting a list, has
   * shown the follower other states than the members had. The invariants then run again, on copies.
   * If one fails, this throws a failure that has the run repeated with all checks.
   */
  finish(outcomes: Outcomes): void {
    if (this.#follower === null) return;
    this.#follow(null);
    if (this.#hasFollowerFailed || this.#hasStateOfMembers(this.#follower, outcomes)) return;

    const machine = new DefinedMachine(this.#checker.withStateChecks(this.#reference.spec, 'copy'));
    for (const step of this.#accepted) {
      try {
        this.#take(machine, step);
      } catch (thrown) {
        const finding = { problem: String(thrown), operation: stepText(step) };
        throw new MachineFailure(step.index, 'MACHINE.module-state', finding);
      }
    }
  }

  #hasStateOfMembers(machine: DefinedMachine, outcomes: Outcomes): boolean {
    const digest = this.#foremost!.stateDigest();
    try {
      return isSameDigest(outcomes.of(machine, null).digest, digest);
    } catch {
      // An invariant has left something in the state that cannot be stored.
      return false;
    }
  }

  #take(machine: DefinedMachine, step: MachineStep): Answer | null {
    this.#checker.index = step.index;
    this.#checker.begin(step);
    machine.onTime(step.time);
    return takeStep(machine, step);
  }

  #hasTurn(step: MachineStep, stateBytes: number): boolean {
    this.#steps += 1;
    const { fewestSteps, bytesPerStep } = this.#interval;
    if (this.#steps >= fewestSteps + stateBytes / bytesPerStep) {
      this.#steps = 0;
      return true;
    }
    const left = this.#hostChecks.get(handlerOf(step)) ?? 0;
    if (left > 0) this.#hostChecks.set(handlerOf(step), left - 1);
    return left > 0;
  }

  #isAmongFirst(step: MachineStep, answer: Answer | null): boolean {
    const { firstCalls, firstRejections } = this.#interval;
    const limit = answer?.[1] === undefined ? firstCalls : firstRejections;
    if (limit === 0) return false;
    const key = `${handlerOf(step)} ${answer?.[1]}`;
    const calls = (this.#firstCalls.get(key) ?? 0) + 1;
    this.#firstCalls.set(key, calls);
    return calls <= limit;
  }

  /**
   * Lets the follower catch up, and returns its answer to `wanted`, if it takes that step. Its
   * invariants may have changed its state, so a failure proves nothing. The reference then checks
   * this step and all later ones.
   */
  #follow(wanted: MachineStep | null): Answer | null {
    let answer: Answer | null = null;
    try {
      for (const step of this.#unfollowed.splice(0)) {
        this.#follower ??= new DefinedMachine(
          this.#checker.withStateChecks(this.#reference.spec, 'in place'),
        );
        const given = this.#take(this.#follower, step);
        if (step === wanted) answer = given;
      }
    } catch {
      this.#hasFollowerFailed = true;
    }
    return answer;
  }
}
