/** The log with all its entries, as the groups define it. Recovery passes it to the core. */

import type { Entry, Index, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Base } from '../format/base.ts';
import type { Group, LogChange } from '../format/group.ts';

export class ReplayedLog {
  /** The index before entries[0]. */
  floor: Index;
  snapshot: SnapshotMetadata | null;
  readonly entries: Entry[] = [];
  /** Entries up to here are unnecessary while the snapshot is complete. */
  #compactTo: Index = 0;

  constructor(base: Pick<Base, 'floor' | 'snapshot'>) {
    this.floor = base.floor;
    this.snapshot = base.snapshot;
  }

  /** The steps must fit (`Chain.refusal`). */
  apply(steps: readonly LogChange[]): void {
    for (const step of steps) {
      if (step.kind === 'append') this.#append(step.truncateFrom, step.entries);
      else if (step.kind === 'install') this.#install(step.snapshot);
      else this.#seal(step.snapshot, step.compactTo);
    }
  }

  /**
   * Drops the entries that a sealed snapshot covers. Use the log afterwards only if that snapshot
   * is intact: otherwise those entries may be all that is left.
   */
  compact(): void {
    const drop = Math.min(this.#compactTo - this.floor, this.entries.length);
    if (drop <= 0) return;
    this.entries.splice(0, drop);
    this.floor += drop;
  }

  #append(truncateFrom: Index, entries: readonly Entry[]): void {
    if (truncateFrom !== 0) {
      // A later group rewrites entries before the base, which knows only where they ended.
      if (truncateFrom <= this.floor) this.floor = truncateFrom - 1;
      this.entries.length = Math.min(this.entries.length, truncateFrom - this.floor - 1);
    }
    for (const entry of entries) this.entries.push(entry);
  }

  #install(snapshot: SnapshotMetadata): void {
    this.snapshot = snapshot;
    this.entries.length = 0;
    this.floor = snapshot.lastIncludedIndex;
  }

  #seal(snapshot: SnapshotMetadata, compactTo: Index): void {
    this.snapshot = snapshot;
    this.#compactTo = Math.max(this.#compactTo, compactTo);
  }
}

/** Last index before this group, or the index at which the group truncated the log. */
export function floorBefore({ steps, lastIndex }: Group): Index {
  for (const step of steps) {
    if (step.kind === 'install') return step.snapshot.lastIncludedIndex;
    if (step.kind !== 'append') continue;
    const [first] = step.entries;
    if (first !== undefined) return first.index - 1;
    if (step.truncateFrom !== 0) return step.truncateFrom - 1;
  }
  return lastIndex;
}
