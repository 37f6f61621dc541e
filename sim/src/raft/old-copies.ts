/**
 * Members whose disk is rolled back to an older copy, as when a virtual machine is restored.
 * Nothing on the disk shows it, so Raft survives it only if a leader remembers what the member
 * acknowledged, and reaches it before any candidate does. So the member is cut off from all others
 * until that leader's information is durable. If the leader is lost first, the disk counts as lost,
 * and a new member replaces it.
 */

import type { Index, MemberId, Term } from '../../../packages/core/src/index.ts';
import type { Micros } from '../time/clock.ts';
import { msg } from '../violations/text.ts';
import type { CoreWorld } from './liveness-core.ts';
import type { SimMember } from './member.ts';
import type { Nemesis } from './nemesis.ts';
import type { World } from './world.ts';

/** Time limit for finding a leader that remembers, and then for its message to arrive. */
const TIMEOUT: Micros = 5_000_000;
const REJOIN: Micros = 500_000;

/** The leader of `term`, to which the member acknowledged entries up to `until`. */
export interface Memory {
  readonly leader: MemberId;
  readonly term: Term;
  readonly until: Index;
}

export class OldCopies {
  readonly #world: World;
  readonly #faults: Nemesis;
  /** Running members that may not know yet which entries they lack. */
  readonly #unaware = new Set<SimMember>();

  constructor(world: World, faults: Nemesis) {
    this.#world = world;
    this.#faults = faults;
  }

  /**
   * Copies the disk now, and rolls it back to that copy after `age`. Returns false on a disk
   * without bytes.
   */
  setBack(member: SimMember, age: Micros): boolean {
    const { disk, replica } = member;
    const copy = disk?.copy?.();
    if (copy === undefined || replica === null) return false;
    const { durableIndex, log } = replica.raft;
    const copied = { index: durableIndex, term: log.lastTerm };
    this.#faults.after(age, () => {
      if (member.disk !== disk || member.replica === null || member.hasAmnesia) return;
      if (this.#unaware.has(member) || !this.#faults.permits(member.id)) return;
      this.#stop(member, copy, copied);
    });
    return true;
  }

  /**
   * Declares all members lost that still wait for their leader. Called when the liveness phase
   * begins.
   */
  giveUp(): void {
    for (const member of this.#unaware) this.#faults.lose(member);
    this.#unaware.clear();
  }

  /**
   * Keeps the machine off until all its messages have arrived or are lost, then rolls it back.
   * Without a leader that remembers, it restarts from its own disk.
   */
  #stop(member: SimMember, copy: () => void, copied: { index: Index; term: Term }): void {
    const term = member.replica!.raft.currentTerm;
    this.#faults.crash(member.id, 'dropped');
    const links = this.#cutOff(member.id);
    const reconnect = (): void => {
      for (const undo of links.values()) undo();
    };

    let memory: Memory | null = null;
    const isDue = (): boolean => {
      if (member.status !== 'down') return true;
      memory = memoryOf(this.#faults, member.id, term);
      return memory !== null && (memory.until > copied.index || memory.term > copied.term);
    };

    const start = (): void => {
      if (memory === null || member.status !== 'down') {
        reconnect();
        this.#faults.restart(member.id);
        return;
      }

      this.#world.roster.setBack(member, copy, memory.until, memory.term);
      links.get(memory.leader)!();
      this.#faults.restart(member.id);
      this.#faults.report('old-copy', msg`${member} restarts from an old copy of its disk`, [
        'old-copy',
      ]);
      this.#awaitLeader(member, memory, reconnect);
    };
    this.#faults.when(isDue, TIMEOUT, start, start);
  }

  #awaitLeader(member: SimMember, { leader, term, until }: Memory, reconnect: () => void): void {
    this.#unaware.add(member);
    const isAware = (): boolean => {
      const { raft, disk } = member;
      if (raft === null || disk === null || disk.pending) return false;
      return raft.repairUntil >= until || (raft.durableIndex >= until && raft.log.lastTerm >= term);
    };

    const isForgotten = (): boolean => {
      const { raft } = this.#world.member(leader);
      return raft?.role !== 'leader' || raft.currentTerm !== term || member.gone;
    };

    const end = (): void => {
      this.#unaware.delete(member);
      if (!isAware()) this.#faults.wipe(member.id, REJOIN);
      reconnect();
    };
    this.#faults.when(() => isAware() || isForgotten(), TIMEOUT, end, end);
  }

  /**
   * Blocks all links of a member. Returns functions that restore them, by the member at the other
   * end.
   */
  #cutOff(id: MemberId): ReadonlyMap<MemberId, () => void> {
    const links = new Map<MemberId, () => void>();
    for (const other of this.#world.members) {
      if (other.id === id) continue;
      const undoings = [this.#faults.block(id, other.id), this.#faults.block(other.id, id)];
      links.set(other.id, () => {
        for (const undo of undoings) undo();
      });
    }
    return links;
  }
}

/**
 * Returns what the leader remembers, or null if that is not enough. The acknowledged entries
 * include all that the member helped to commit only if the last has the leader's own term.
 */
export function memoryOf(world: CoreWorld, id: MemberId, term: Term): Memory | null {
  const leader = world.leader();
  const raft = leader?.raft;
  if (leader?.status !== 'up' || raft == null || raft.currentTerm < term) return null;
  // A late vote or acknowledgement would count, although the member no longer remembers it.
  for (const { from, to } of world.messagesUnderWay()) {
    if (from === id || to === id) return null;
  }
  const until = raft.status().followers.find((follower) => follower.id === id)?.matchIndex ?? 0;
  if (raft.log.termAt(until) !== raft.currentTerm) return null;
  return { leader: leader.id, term: raft.currentTerm, until };
}
