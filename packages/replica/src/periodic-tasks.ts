/**
 * Periodic tasks of a member besides Raft itself. It repeats writes that a full disk refused; as a
 * leader it also advances cluster time, binds incarnations and raises the feature level.
 */

import type { Member } from './member.ts';
import type { Bootstrap } from './membership/bootstrap.ts';
import { Incarnations } from './membership/incarnations.ts';
import type { IndexJump } from './membership/index-jump.ts';
import type { RaiseLevel } from './membership/raise-level.ts';
import { TickEntries } from './sessions/tick-entries.ts';
import type { Snapshots } from './snapshots/snapshots.ts';
import { Writes } from './writes.ts';

export class PeriodicTasks {
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly writes: Writes;
  readonly incarnations: Incarnations;
  readonly raiseLevel: RaiseLevel;
  readonly tickEntries: TickEntries;
  readonly #jump: IndexJump;

  /**
   * Each task runs at most once per heartbeat interval, so that none can flood the log or the disk.
   */
  constructor(
    member: Member,
    snapshots: Snapshots,
    bootstrap: Bootstrap,
    incarnation: string,
    raiseLevel: RaiseLevel,
    jump: IndexJump,
  ) {
    const { id, config, store, state } = member;
    this.#member = member;
    this.#snapshots = snapshots;
    this.raiseLevel = raiseLevel;
    this.#jump = jump;
    this.writes = new Writes(store, config.heartbeatInterval);
    this.incarnations = new Incarnations(id, incarnation, config.heartbeatInterval, (other) =>
      bootstrap.recordedIncarnation(other),
    );
    this.tickEntries = new TickEntries(state.time, config.heartbeatInterval);
  }

  /** When the next task is due, on the local clock in ms; Infinity if there is none. */
  get dueAt(): number {
    const rows = this.#member.state.disk?.dueAt ?? Infinity;
    const dueAt = Math.min(this.writes.dueAt, this.#snapshots.dueAt, rows);
    if (!this.#member.isLeader) return dueAt;
    if (this.#jump.isPending) return Math.min(dueAt, this.#jump.dueAt);
    if (this.#member.state.isWrong) return Math.min(dueAt, this.incarnations.dueAt);
    return Math.min(dueAt, this.tickEntries.dueAt, this.incarnations.dueAt, this.raiseLevel.dueAt);
  }

  runDue(at: number): void {
    if (this.writes.dueAt <= at) this.writes.retry();
    if (this.#snapshots.dueAt <= at) this.#snapshots.runDue(at);

    const member = this.#member;
    if (!member.isLeader) return;
    if (this.#jump.isPending) {
      if (this.#jump.dueAt <= at) member.put(this.#jump.propose(at, member.nextId()));
      return;
    }
    // An entry with a time would run timers on a wrong state.
    const { isWrong } = member.state;
    if (!isWrong && this.tickEntries.dueAt <= at) {
      member.put(this.tickEntries.propose(at, member.nextId()));
    }
    if (this.incarnations.dueAt <= at) {
      const change = this.incarnations.bind(at, member.nextId(), member.raft.configuration);
      if (change !== null) member.put(change);
    }
    if (!isWrong && this.raiseLevel.dueAt <= at)
      member.put(this.raiseLevel.propose(at, member.nextId()));
  }

  /** Updates the deadlines after entries were applied. */
  onStateChanged(): void {
    const { state, now } = this.#member;
    this.tickEntries.expect(state.sessions.nextDeadline, state.machineDeadline);
    if (state.isComplete) state.disk?.changed(now);
  }

  /**
   * Ends a proposal and returns whether it came from one of these tasks. A failed one is proposed
   * again when due.
   */
  ended(id: number): boolean {
    if (this.#jump.ended(id)) return true;
    return this.tickEntries.ended(id) || this.incarnations.ended(id) || this.raiseLevel.ended(id);
  }
}
