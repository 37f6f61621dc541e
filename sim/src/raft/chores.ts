/**
 * What a member must do without being asked, and the steps of its core do not show. It is checked at its ticks, and only with the state in memory: rows on
 * disk may take any time to be read or saved.
 */
import type { Replica } from 'seedraft/replica';
import type { Submission } from '../clients/connection.ts';
import { Violation } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import type { Order, SimMember } from './member.ts';

/** One for each boot. */
export class Chores {
  readonly #member: SimMember;
  readonly #plan: Plan;
  /** Its newest snapshot, and what it had applied at the first tick with it. A member looks whether the next is due when it applies an entry. */
  #base = { id: '', applied: 0 };

  constructor(member: SimMember, plan: Plan) {
    this.#member = member;
    this.#plan = plan;
  }

  judge(replica: Replica, open: ReadonlyMap<number, Submission | Order>): void {
    if (this.#plan.state !== undefined) return;
    if (open.size > 0) this.#judgeWaiting(replica, open.values());
    this.#judgeSnapshots(replica);
  }

  /** Only a leader brings further entries, and there may never be one. */
  #judgeWaiting({ raft, appliedIndex }: Replica, open: Iterable<Submission | Order>): void {
    if (raft.leader !== 0 || appliedIndex < raft.commitIndex) return;
    for (const asked of open) {
      if (!('client' in asked)) continue;
      const what = `the ${asked.request.type} of client ${asked.client}`;
      throw new Violation('S23', `${this.#member.name} knows no leader, and lets ${what} wait`);
    }
  }

  #judgeSnapshots({ raft, appliedIndex }: Replica): void {
    const member = this.#member;
    const { everyEntries } = this.#plan.snapshot;
    const id = raft.snapshot?.id ?? '';
    if (id !== this.#base.id) this.#base = { id, applied: appliedIndex };
    const entries = appliedIndex - (raft.snapshot?.lastIncludedIndex ?? 0);
    const isDue = entries >= everyEntries && appliedIndex > this.#base.applied;
    // Without a snapshot, a member may wait for its first change of members: only that tells it the configuration for certain.
    const isUnknown =
      raft.configurationIndex > appliedIndex || raft.configuration.members.length === 0;
    const waits = raft.snapshot === null && isUnknown;
    if (!isDue || waits || member.diskFaults !== 'none' || member.store!.awaited > 0) return;
    throw new Violation(
      'S22',
      `${member.name} has applied ${entries} entries since its snapshot and takes none, although one is due after ${everyEntries}`,
    );
  }
}
