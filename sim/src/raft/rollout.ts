/**
 * A rolling upgrade of a user's machine. Members start on its earlier version, and an operator
 * restarts one after another on the current one, whatever other faults are under way.
 */

import type { MemberId } from 'seedraft/core';
import type { MemberStopped, StateMachine } from 'seedraft/replica';
import type { FaultWorld } from '../engine/fault.ts';
import { isRunning, restartIfDown } from '../faults/crash.ts';
import { NEWER_MACHINE } from '../machine/system.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import type { SimMember } from './member.ts';

export class Rollout {
  readonly #before: () => StateMachine;
  /** The members on which the earlier version is installed. */
  readonly #earlier = new Map<MemberId, SimMember>();
  #hasBegun = false;

  constructor(before: () => StateMachine) {
    this.#before = before;
  }

  /** Whether no member will ever run the earlier version again. */
  get isComplete(): boolean {
    return this.#hasBegun && this.#remaining().length === 0;
  }

  /** Creates the machine of a member that boots, or returns null if it has the current version. */
  earlierMachine(member: SimMember): StateMachine | null {
    if (!this.#hasBegun && member.boots === 0) this.#earlier.set(member.id, member);
    return this.#earlier.has(member.id) ? this.#before() : null;
  }

  /** Installs the current version for the next boot. Returns false if the member had it already. */
  install({ id }: SimMember): boolean {
    return this.#earlier.delete(id);
  }

  /** A member that stops at a snapshot of the current version is upgraded out of turn. */
  excuses(member: SimMember, { code }: MemberStopped): boolean {
    return code === NEWER_MACHINE && this.install(member);
  }

  /** Leaves about a third of the run to each: the earlier version, both, and the current one. */
  schedule(world: FaultWorld, draw: Draw): void {
    const { duration, members } = world.plan;
    const third = Math.ceil(duration / 3);
    world.after(draw.between('begin', Math.ceil(third / 3), third), () => {
      this.#hasBegun = true;
      this.#upgradeNext(world, draw, Math.ceil(third / members.length));
    });
  }

  #upgradeNext(world: FaultWorld, draw: Draw, interval: Micros): void {
    const remaining = this.#remaining();
    if (remaining.length === 0) return;
    world.after(interval, () => this.#upgradeNext(world, draw, interval));

    const member = draw.pick('member', remaining);
    // It is about to be replaced.
    if (member.hasAmnesia) return;
    this.install(member);
    if (isRunning(member)) {
      world.crash(member.id, 'kept');
      const downtime = draw.between('downtime', 1, Math.min(interval, 500_000));
      world.after(downtime, () => restartIfDown(world, member));
    }
    world.report('upgrade', msg`${member} gets the current version of the machine`, ['upgrade']);
  }

  #remaining(): SimMember[] {
    return [...this.#earlier.values()].filter(({ gone }) => !gone);
  }
}
