/**
 * The entries that one member must upload if the archive lacks them: those that it has applied, and
 * has lost neither to an overflow nor with its log.
 */
import { type Entry, entrySize, type Index } from '../../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../../packages/replica/src/index.ts';
import type { MemberView } from '../../plan/observer.ts';
import type { Ledger } from '../../properties/ledger.ts';

/** A member holds at least these shares of `maxLogBytes`, in memory and across a restart. */
const IN_MEMORY = 3 / 8;
const IN_LOG = 1 / 8;

export class HeldEntries {
  readonly #member: MemberView;
  readonly #ledger: Ledger;
  readonly #indexes = new Set<Index>();
  /** The newest entries, as many as surely fit into memory. */
  #newest: Entry[] = [];
  #bytes = 0;
  /** The log may rightly have lost the entries up to this one. */
  #lostIndex: Index = 0;
  #hasApplied = false;

  constructor(member: MemberView, ledger: Ledger) {
    this.#member = member;
    this.#ledger = ledger;
  }

  has(index: Index): boolean {
    return this.#indexes.has(index);
  }

  onApply(entry: Entry): void {
    const { replica } = this.#member;
    // The member has not counted this entry yet.
    const pending = 1 + (replica?.archiveStatus(0)?.pendingEntries ?? 0);
    this.#add(entry, this.#hasApplied ? pending : Infinity);
    this.#hasApplied = true;
  }

  /** An overflow excuses only entries that were still pending, and none that were skipped. */
  #add(entry: Entry, pending: number): void {
    const { maxLogBytes } = this.#ledger.config;
    this.#indexes.add(entry.index);
    this.#newest.push(entry);
    this.#bytes += entrySize(entry);
    if (this.#bytes > maxLogBytes * IN_LOG) this.#lostIndex = Infinity;
    while (this.#bytes > maxLogBytes * IN_MEMORY) {
      const oldest = this.#newest.shift()!;
      this.#bytes -= entrySize(oldest);
      if (pending > this.#newest.length) this.#indexes.delete(oldest.index);
    }
  }

  /** A received snapshot or a fault of the disk has taken the log up to `index`. */
  onLogLost(index: Index): void {
    this.#lostIndex = Math.max(this.#lostIndex, index);
    if (!this.#hasApplied) this.#clear();
  }

  /** Entries after the recovered state count again once they are applied. */
  onBoot({ core: { entries, snapshot } }: RecoveredMember): void {
    const base = snapshot?.lastIncludedIndex ?? 0;
    const applied = Math.max(base, this.#member.replica!.appliedIndex);
    const first = Math.min(base + 1, entries[0]?.index ?? Infinity);
    const compacted = this.#newest.filter(({ index }) => index > this.#lostIndex && index < first);
    this.#clear();
    this.#hasApplied = false;
    // Only the snapshot's term lets a member know that the entries before it are committed.
    const last = entries.findLast(({ index }) => index <= base);
    if (last !== undefined && last.term !== snapshot?.lastIncludedTerm) return;
    for (const entry of [...compacted, ...entries]) {
      const isCommitted = this.#ledger.canonical[entry.index]?.entry.term === entry.term;
      if (entry.index <= applied && isCommitted) this.#add(entry, Infinity);
    }
  }

  #clear(): void {
    this.#indexes.clear();
    this.#newest = [];
    this.#bytes = 0;
  }
}
