/**
 * A rolling upgrade of a user's machine. Members start on its earlier version, and an operator
 * restarts one after another on the current one, whatever other faults are under way. With tables
 * the operator then rolls some or all of them back, and upgrades them again.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import type { MemberStopped, StateMachine } from '../../../packages/replica/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { isRunning, restartIfDown } from '../faults/crash.ts';
import { NEWER_MACHINE } from '../machine/system.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import type { SimMember } from './member.ts';

/** How a rollout differs between a definition with tables and a replayed one. */
interface RolloutKind {
  /** The run's duration is divided into this many phases. A change of version takes one. */
  readonly phases: number;
  readonly rollsBack: boolean;
  /** Whether the earlier version may stop at a snapshot of the current one. */
  readonly stopsAtNewerSnapshot: boolean;
  /** Whether the other members notice a restart without waiting for a timeout. */
  readonly announcesRestarts: boolean;
  /** The longest downtime, as a share of the interval between two restarts. */
  readonly downtimeShare: number;
}

/** The rollback triples the number of restarts, so each must cost the cluster less time. */
export const TABLES_ROLLOUT: RolloutKind = {
  phases: 7,
  rollsBack: true,
  stopsAtNewerSnapshot: false,
  announcesRestarts: true,
  downtimeShare: 0.5,
};

export const REPLAYED_ROLLOUT: RolloutKind = {
  phases: 3,
  rollsBack: false,
  stopsAtNewerSnapshot: true,
  announcesRestarts: false,
  downtimeShare: 1,
};

export class Rollout {
  readonly #before: () => StateMachine;
  /** The members on which the earlier version is installed. */
  readonly #earlier = new Map<MemberId, SimMember>();
  readonly #members: SimMember[] = [];
  readonly #kind: RolloutKind;
  #hasBegun = false;

  constructor(before: () => StateMachine, kind: RolloutKind) {
    this.#before = before;
    this.#kind = kind;
  }

  /** Whether no member has the earlier version. Only with tables can that change again. */
  get isComplete(): boolean {
    return this.#hasBegun && this.#remaining().length === 0;
  }

  /** Creates the machine of a member that boots, or returns null if it has the current version. */
  earlierMachine(member: SimMember): StateMachine | null {
    if (member.boots === 0) this.#members.push(member);
    if (!this.#hasBegun && member.boots === 0) this.#earlier.set(member.id, member);
    return this.#earlier.has(member.id) ? this.#before() : null;
  }

  /** Installs the current version for the next boot. Returns false if the member had it already. */
  install({ id }: SimMember): boolean {
    return this.#earlier.delete(id);
  }

  /** A member that stops at a snapshot of the current version is upgraded out of turn. */
  excuses(member: SimMember, { code }: MemberStopped): boolean {
    return code === NEWER_MACHINE && this.#kind.stopsAtNewerSnapshot && this.install(member);
  }

  /** The earlier version, each change of version and the current one get about equal times. */
  schedule(world: RaftFaultWorld, draw: Draw): void {
    const { duration, members } = world.plan;
    const phase = Math.ceil(duration / this.#kind.phases);
    const interval = Math.ceil(phase / members.length);
    world.after(draw.between('begin', Math.ceil(phase / 3), phase), () => {
      this.#hasBegun = true;
      this.#upgradeNext(world, draw, interval);
      if (!this.#kind.rollsBack) return;
      const count = Math.min(members.length, draw.between('rolled back', 1, 2 * members.length));
      for (let n = 0; n < count; n += 1) {
        world.after(Math.ceil(2.5 * phase) + n * interval, () =>
          this.#rollBack(world, draw, interval),
        );
      }
      world.after(4 * phase, () => this.#upgradeNext(world, draw, interval));
    });
  }

  #rollBack(world: RaftFaultWorld, draw: Draw, interval: Micros): void {
    const upgraded = this.#members.filter(
      (one) => !one.gone && !one.hasAmnesia && !this.#earlier.has(one.id),
    );
    if (upgraded.length === 0) return;
    const member = draw.pick('member', upgraded);
    this.#earlier.set(member.id, member);
    this.#restart(world, member, draw, interval);
    world.report('rollback', msg`${member} gets the earlier version of the machine`, ['rollback']);
  }

  #upgradeNext(world: RaftFaultWorld, draw: Draw, interval: Micros): void {
    const remaining = this.#remaining();
    if (remaining.length === 0) return;
    world.after(interval, () => this.#upgradeNext(world, draw, interval));

    const member = draw.pick('member', remaining);
    // It is about to be replaced.
    if (member.hasAmnesia) return;
    this.install(member);
    this.#restart(world, member, draw, interval);
    world.report('upgrade', msg`${member} gets the current version of the machine`, ['upgrade']);
  }

  #remaining(): SimMember[] {
    return [...this.#earlier.values()].filter(({ gone }) => !gone);
  }

  #restart(world: RaftFaultWorld, member: SimMember, draw: Draw, interval: Micros): void {
    if (!isRunning(member)) return;
    world.crash(member.id, 'kept');
    if (this.#kind.announcesRestarts)
      for (const { id } of world.current.filter(isRunning)) world.hears(id, member.id);
    const longest = Math.min(Math.ceil(interval * this.#kind.downtimeShare), 500_000);
    world.after(draw.between('downtime', 1, longest), () => restartIfDown(world, member));
  }
}
