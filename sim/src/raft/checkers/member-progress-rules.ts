/**
 * Checks what a member must do unprompted, which the steps of its core do not show. It runs at the
 * member's ticks, except while that waits for rows on its disk. A faulty disk may take any time, and
 * L10 bounds the wait on a healthy one.
 */

import type { Replica } from '../../../../packages/replica/src/index.ts';
import type { Submission } from '../../clients/connection.ts';
import type { Plan } from '../../plan/plan.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { Order, SimMember } from '../member.ts';

/** Checks one member in one boot. */
export class MemberProgressRules {
  readonly #member: SimMember;
  readonly #everyEntries: number;
  /**
   * Its newest snapshot, and its applied index when a check first saw that. A member decides on the
   * next snapshot only when it applies an entry.
   */
  #base = { id: '', applied: 0 };
  #failedAt = 0;

  constructor(member: SimMember, plan: Plan) {
    this.#member = member;
    this.#everyEntries = plan.snapshot.everyEntries;
  }

  /** Restarts the count: the next attempt is due after the usual number of entries. */
  snapshotFailed({ appliedIndex }: Replica): void {
    this.#failedAt = appliedIndex;
  }

  check(replica: Replica, open: ReadonlyMap<number, Submission | Order>): void {
    const { rows, diskFaults } = this.#member;
    if (rows?.isBusy || (rows !== null && diskFaults === 'hindered')) return;
    if (open.size > 0) this.#checkWaiting(replica, open.values());
    this.#checkSnapshots(replica);
  }

  /** No request may wait without a leader, since only a leader brings further entries. */
  #checkWaiting({ raft, appliedIndex }: Replica, open: Iterable<Submission | Order>): void {
    if (raft.leader !== 0 || appliedIndex < raft.commitIndex) return;
    for (const asked of open) {
      if (!('client' in asked) || this.#member.checks.readWork.mayDefer(asked)) continue;
      const what = `the ${asked.request.type} of client ${asked.client}`;
      throw violated(
        'S23.leaderless',
        msg`${this.#member} knows no leader, but lets ${what} wait instead of refusing it`,
      );
    }
  }

  #checkSnapshots(replica: Replica): void {
    const member = this.#member;
    if (!this.isSnapshotDue(replica) || member.store!.isWritingSnapshot) return;
    throw violated(
      'S22.snapshot-due',
      msg`${member} has applied ${this.#entriesSinceSnapshot(replica)} entries since its last snapshot and takes no new snapshot, although one is due after ${this.#everyEntries} entries`,
    );
  }

  #entriesSinceSnapshot({ raft, appliedIndex }: Replica): number {
    const id = raft.snapshot?.id ?? '';
    if (id !== this.#base.id) this.#base = { id, applied: appliedIndex };

    // A snapshot of a state on disk holds the rows that were saved last, so its index may lag.
    const takenAt = this.#member.rows?.isUsed ? this.#base.applied : 0;
    const since = Math.max(raft.snapshot?.lastIncludedIndex ?? 0, takenAt, this.#failedAt);
    return appliedIndex - since;
  }

  isSnapshotDue(replica: Replica): boolean {
    const entries = this.#entriesSinceSnapshot(replica);
    const isDue = entries >= this.#everyEntries && replica.appliedIndex > this.#base.applied;
    return isDue && !this.lacksConfiguration(replica);
  }

  /**
   * Without a snapshot, a member may wait for its first membership change, since only that gives it
   * the configuration for certain. A log under repair may have lost such a change.
   */
  lacksConfiguration({ raft, appliedIndex }: Replica): boolean {
    const isUnknown =
      raft.configurationIndex > appliedIndex ||
      raft.configuration.members.length === 0 ||
      (raft.repairUntil > 0 && raft.configurationIndex === 0);
    return raft.snapshot === null && isUnknown;
  }
}
