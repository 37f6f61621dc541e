/**
 * What a member must do without being asked, and the steps of its core do not show. It is checked
 * at its ticks, except while it waits for rows on its disk, which may take any time.
 */

import type { Replica } from 'seedraft/replica';
import type { Submission } from '../clients/connection.ts';
import type { Plan } from '../plan/plan.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Order, SimMember } from './member.ts';

/** One for each boot. */
export class MemberProgressRules {
  readonly #member: SimMember;
  readonly #plan: Plan;
  /**
   * Its newest snapshot, and what it had applied at the first tick with it. A member looks whether
   * the next is due when it applies an entry.
   */
  #base = { id: '', applied: 0 };
  #failedAt = 0;

  constructor(member: SimMember, plan: Plan) {
    this.#member = member;
    this.#plan = plan;
  }

  /** The next attempt follows after the usual number of entries. */
  snapshotFailed({ appliedIndex }: Replica): void {
    this.#failedAt = appliedIndex;
  }

  judge(replica: Replica, open: ReadonlyMap<number, Submission | Order>): void {
    const { rows, diskFaults } = this.#member;
    if (rows?.isBusy || (rows !== null && diskFaults === 'hindered')) return;
    if (open.size > 0) this.#checkWaiting(replica, open.values());
    this.#checkSnapshots(replica);
  }

  /** Only a leader brings further entries, and there may never be one. */
  #checkWaiting({ raft, appliedIndex }: Replica, open: Iterable<Submission | Order>): void {
    if (raft.leader !== 0 || appliedIndex < raft.commitIndex) return;
    for (const asked of open) {
      if (!('client' in asked)) continue;
      const what = `the ${asked.request.type} of client ${asked.client}`;
      throw violated('S23.leaderless', msg`${this.#member} knows no leader, and lets ${what} wait`);
    }
  }

  #checkSnapshots({ raft, appliedIndex }: Replica): void {
    const member = this.#member;
    const { everyEntries } = this.#plan.snapshot;
    const id = raft.snapshot?.id ?? '';
    if (id !== this.#base.id) this.#base = { id, applied: appliedIndex };
    // A snapshot on disk shows the rows that were saved last, which may be older than its time.
    const takenAt = member.rows?.isUsed ? this.#base.applied : 0;
    const since = Math.max(raft.snapshot?.lastIncludedIndex ?? 0, takenAt, this.#failedAt);
    const entries = appliedIndex - since;
    const isDue = entries >= everyEntries && appliedIndex > this.#base.applied;
    // Without a snapshot, a member may wait for its first change of members: only that tells it the
    // configuration for certain.
    const isUnknown =
      raft.configurationIndex > appliedIndex || raft.configuration.members.length === 0;
    const waits = raft.snapshot === null && isUnknown;
    if (!isDue || waits || member.store!.isWritingSnapshot) return;
    throw violated(
      'S22.snapshot-due',
      msg`${member} has applied ${entries} entries since its snapshot and takes none, although one is due after ${everyEntries}`,
    );
  }
}
