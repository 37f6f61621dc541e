/** The time that the handlers of a member take in one boot, and the check S33.budget. */
import type { HandlerFault } from '../engine/fault.ts';
import type { HandlerTime } from '../machine/application.ts';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

export class MemberHandlerTime implements HandlerTime {
  readonly #member: SimMember;
  readonly #world: World;
  /** In this period the member has only run handlers, and has had no tick. */
  #busySince: Micros = 0;
  #busyUntil: Micros = 0;
  /** After handlers have taken time, the member may pause them until this time of its clock. */
  #pausedUntil: number | null = null;

  constructor(member: SimMember, world: World) {
    this.#member = member;
    this.#world = world;
  }

  get electionTimeout(): number {
    return this.#member.settings.electionTimeoutMin;
  }

  get faults(): ReadonlySet<HandlerFault> {
    return this.#member.handlerFaults;
  }

  get random(): Stream {
    return this.#world.randomness.stream('handlers', this.#member.id);
  }

  get mayPause(): boolean {
    return this.#pausedUntil !== null;
  }

  now(): number {
    return Math.max(this.#world.now, this.#busyUntil) / 1000;
  }

  spend(milliseconds: number): void {
    const [member, { now }] = [this.#member, this.#world];
    if (now > this.#busyUntil) this.#busySince = now;
    this.#busyUntil = Math.max(now, this.#busyUntil) + Math.ceil(1000 * milliseconds);
    this.#pausedUntil = Infinity;
    member.busyUntil = Math.max(member.busyUntil, this.#busyUntil);
  }

  onTick(): void {
    if (this.#pausedUntil !== null) {
      const at = this.#member.clock();
      const until = Math.min(this.#pausedUntil, at + 2 * this.electionTimeout);
      this.#pausedUntil = at < until ? until : null;
    }
    const busy = (this.#busyUntil - this.#busySince) / 1000;
    this.#busySince = this.#busyUntil;
    if (busy < this.electionTimeout) return;
    throw violated(
      'S33.budget',
      msg`${this.#member} has run handlers for ${busy} ms without checking its timers, although its election timeout is ${this.electionTimeout} ms`,
    );
  }
}
