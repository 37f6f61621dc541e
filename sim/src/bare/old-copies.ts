/**
 * Rolls a bare core's disk back to an older copy, under the conditions of raft/old-copies.ts: the
 * member hears only a leader that remembers the lost entries, until it has recorded their loss.
 * Nobody can replace a member here, so it gets its own log back if that leader is lost first.
 */

import type { Index, MemberId, Term } from '../../../packages/core/src/index.ts';
import { once } from '../engine/network.ts';
import { together } from '../faults/define.ts';
import { type Memory, memoryOf } from '../raft/old-copies.ts';
import type { Micros } from '../time/clock.ts';
import { msg } from '../violations/text.ts';
import type { Contents } from './disk.ts';
import type { BareMember } from './member.ts';
import type { BareNemesis } from './nemesis.ts';
import type { BareWorld } from './world.ts';

/** Time limit for finding a leader that remembers, and then for its message to arrive. */
const TIMEOUT: Micros = 1_000_000;
/** The number of writes that a leader gets while it is cut off. */
const TAIL = 40;

/** Whether the disk has the entry, by log matching. */
function holds({ entries, snapshot }: Contents, index: Index, term: Term): boolean {
  const last = entries.at(-1);
  const lastIndex = last?.index ?? snapshot?.lastIncludedIndex ?? 0;
  return lastIndex >= index && (last?.term ?? snapshot?.lastIncludedTerm ?? 0) >= term;
}

export class BareOldCopies {
  readonly #world: BareWorld;
  readonly #faults: BareNemesis;
  /** Ends the rollback that is under way. There is at most one. */
  #end: (() => void) | null = null;
  readonly #givenBack = new Set<BareMember>();

  constructor(world: BareWorld, faults: BareNemesis) {
    this.#world = world;
    this.#faults = faults;
  }

  /**
   * A leader is first cut off and given writes. So its copy has a tail that is never committed, and
   * may be longer than the log that it loses.
   */
  setBack(member: BareMember, age: Micros): void {
    const faults = this.#faults;
    const stopLater = (): void => {
      const copy = member.disk.copy();
      faults.after(age, () => {
        if (this.#end === null && member.isRunning) this.#stop(member, copy);
      });
    };
    if (member.raft?.role !== 'leader') {
      stopLater();
      return;
    }
    const reconnect = this.#cutOff(member.id, 0);
    for (let n = 0; n < TAIL; n += 1) this.#world.load.submit(member, 'write');
    faults.after(member.settings.electionTimeoutMax * 1_500, () => {
      reconnect();
      stopLater();
    });
  }

  /** A leader that has noticed the loss may begin a repair even after the log was given back. */
  get stillRepairing(): readonly MemberId[] {
    return [...this.#givenBack].flatMap(({ id, raft }) => (raft?.repairUntil ? [id] : []));
  }

  giveUp(): void {
    this.#end?.();
  }

  #stop(member: BareMember, copy: Contents): void {
    const [faults, { id }] = [this.#faults, member];
    const { currentTerm } = member.raft!;
    faults.crash(id, 'dropped');
    const reconnect = this.#cutOff(id, 0);
    const end = once(() => {
      this.#end = null;
      reconnect();
    });
    this.#end = end;

    const remembered = (): Memory | null => {
      const memory = memoryOf(faults, id, currentTerm);
      return memory && !holds(copy, memory.until, memory.term) ? memory : null;
    };
    const start = (): void => {
      const memory = member.isRunning || !faults.permits(id) ? null : remembered();
      end();
      if (memory === null) faults.restart(id);
      else this.#rollBack(member, copy, memory);
    };
    faults.when(() => member.isRunning || remembered() !== null, TIMEOUT, start, start);
  }

  #rollBack(member: BareMember, copy: Contents, { leader, term, until }: Memory): void {
    const [world, faults, { id, disk }] = [this.#world, this.#faults, member];
    const own = disk.copy();
    const count = world.members.length;
    const reconnect = this.#cutOff(id, leader);
    disk.replace(copy);
    world.atlas.impair(id);
    member.forgotten = until;
    for (const observer of world.observers.diskFault)
      observer.onDiskFault(member, { kind: 'old-copy', until, term });
    faults.restart(id);
    faults.report('old-copy', msg`${member} restarts from an old copy of its disk`, ['old-copy']);

    const isAware = (): boolean =>
      disk.contents.repairUntil >= until || holds(disk.contents, until, term);
    const isForgotten = (): boolean => {
      const { raft } = world.member(leader);
      return raft?.role !== 'leader' || raft.currentTerm !== term || world.members.length > count;
    };
    const end = once(() => {
      this.#end = null;
      member.forgotten = 0;
      reconnect();
      if (isAware()) return;
      this.#givenBack.add(member);
      faults.crash(id, 'dropped');
      const { hardState } = disk.contents;
      disk.replace(hardState.term > own.hardState.term ? { ...own, hardState } : own);
      faults.restart(id);
    });
    this.#end = end;
    faults.when(() => isAware() || isForgotten(), TIMEOUT, end, end);
  }

  /** Blocks the links between a member and all others but one, until this is undone. */
  #cutOff(id: MemberId, except: MemberId): () => void {
    const others = this.#world.members.filter((one) => one.id !== id && one.id !== except);
    return together(
      others.flatMap((one) => [this.#faults.block(id, one.id), this.#faults.block(one.id, id)]),
    );
  }
}
