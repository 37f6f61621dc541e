/**
 * The fault atlas decides which disks may be damaged or lost now, so that recovery stays possible
 * and no committed entry can be destroyed.
 *
 * A member is *impaired* from the moment when its disk is damaged or lost until it is intact again:
 * recovery found no damage, or its repair is complete and it votes again. In every configuration
 * that any member has in force (in both halves while joint), fewer than half of the voters may be
 * impaired. The others are then a quorum that holds every committed entry in intact copies, elects
 * a leader, and repairs or replaces the rest. A (term, votedFor) is lost only together with a disk
 * whose id never votes again.
 */
import type { Configuration, Index, MemberId } from '../../../packages/core/src/index.ts';
import type { WorldView } from '../plan/observer.ts';

export class Atlas {
  readonly #world: WorldView;
  /** Ids whose disk was damaged or lost, in order of the damage. */
  readonly #impaired = new Set<MemberId>();
  /** The last configuration of each member; that of a stopped member still counts. */
  readonly #known = new Map<MemberId, Configuration>();
  /** Members that must repair entries up to this index. */
  readonly #repairing = new Map<MemberId, number>();

  constructor(world: WorldView) {
    this.#world = world;
  }

  /** Ids that must not be relied on now. */
  get impaired(): readonly MemberId[] {
    this.#refresh();
    return [...this.#impaired];
  }

  /** Whether this member's disk may be damaged or lost now. */
  permits(id: MemberId): boolean {
    this.#refresh();
    if (this.#impaired.has(id)) return true;
    for (const configuration of this.#known.values()) {
      const incoming: MemberId[] = [];
      for (const member of configuration.members) {
        if (member.role === 'voter') incoming.push(member.id);
      }
      if (!this.#toleratesLossOf(incoming, id)) return false;
      if (configuration.outgoing !== null && !this.#toleratesLossOf(configuration.outgoing, id))
        return false;
    }
    return true;
  }

  /** Call it when a disk is damaged or wiped, or a member boots with amnesia. */
  impair(id: MemberId): void {
    this.#refresh();
    this.#impaired.add(id);
    this.#repairing.delete(id);
  }

  /**
   * Call it after each boot from the id's own disk. `repairUntil` is the last index that the member
   * must repair, or 0 if its disk is intact.
   */
  recovered(id: MemberId, repairUntil: Index): void {
    if (repairUntil === 0) this.#impaired.delete(id);
    else this.#repairing.set(id, repairUntil);
  }

  /** Whether the voters would still have a majority of intact members if `id` were impaired too. */
  #toleratesLossOf(voters: readonly MemberId[], id: MemberId): boolean {
    if (!voters.includes(id)) return true;
    let impaired = 1;
    for (const voter of voters) if (voter !== id && this.#impaired.has(voter)) impaired += 1;
    return impaired <= Math.floor((voters.length - 1) / 2);
  }

  #refresh(): void {
    for (const member of this.#world.members) {
      if (member.status === 'gone') this.#known.delete(member.id);
      else if (member.raft !== null) this.#known.set(member.id, member.raft.configuration);
    }
    for (const id of this.#impaired) {
      if (this.#isRepaired(id)) this.#impaired.delete(id);
    }
  }

  #isRepaired(id: MemberId): boolean {
    const raft = this.#world.member(id).raft;
    const until = this.#repairing.get(id);
    if (raft === null || until === undefined) return false;
    // The member does not vote until it also has the entries that its leader had committed. Until
    // then, a wiped disk elsewhere could cost the quorum.
    return !(raft.repairUntil > 0 || raft.commitIndex < until);
  }
}
