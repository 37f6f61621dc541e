/**
 * The chain of groups, without the entries themselves: which group holds which entries, what the
 * next group must link to, and how far the base can move. Recovery builds it with the same `append`
 * as the running store, so both accept the same groups. Invariants: every live entry above the
 * base's floor is in exactly one live group; the newest group is never deleted.
 */
import type { Digest } from '../../../codec/src/index.ts';
import type { Entry, HardState, Index, SnapshotMetadata } from '../../../core/src/index.ts';
import type { Base } from '../format/base.ts';
import type { Group, LogChange } from '../format/group.ts';
import { isSameDigest } from '../format/integrity.ts';
import { assertStore } from '../format/invariant.ts';
import { baseKey, groupKey } from '../format/keys.ts';
import type { TailMarker } from '../format/tail-marker.ts';

interface LiveGroup {
  readonly seq: number;
  readonly hash: Digest;
  /** Last index of the log after this group. */
  readonly lastIndex: Index;
}

/** The live entries [from, to] are in group `seq`. */
export interface Span {
  readonly seq: number;
  readonly from: Index;
  to: Index;
  /** Size of all entries that were appended with these. */
  readonly bytes: number;
}

export class Chain {
  #base: Base;
  #groups: LiveGroup[] = [];
  #spans: Span[] = [];
  #nextSeq: number;
  #previous: Digest;
  #lastIndex: Index;
  #hardState: HardState = { term: 0, votedFor: 0 };
  #snapshot: SnapshotMetadata | null;
  #repairUntil: Index = 0;

  constructor(base: Base) {
    this.#base = base;
    this.#nextSeq = base.firstSeq;
    this.#previous = base.previous;
    this.#lastIndex = base.floor;
    this.#snapshot = base.snapshot;
  }

  get base(): Base {
    return this.#base;
  }
  get nextSeq(): number {
    return this.#nextSeq;
  }
  /** Hash of the newest group, to which the next one links. */
  get previous(): Digest {
    return this.#previous;
  }
  get lastIndex(): Index {
    return this.#lastIndex;
  }
  get hardState(): HardState {
    return this.#hardState;
  }
  get snapshot(): SnapshotMetadata | null {
    return this.#snapshot;
  }
  get repairUntil(): Index {
    return this.#repairUntil;
  }

  /** Returns why `group` cannot come next, as the end of a message about it, or null if it can. */
  refusal(group: Group): string | null {
    if (group.seq !== this.#nextSeq) return `is not group ${this.#nextSeq}`;
    if (group.incarnation !== this.#base.incarnation) return 'has another incarnation';
    if (!isSameDigest(group.previous, this.#previous)) return 'does not continue the one before';
    if (lastIndexAfter(this.#lastIndex, group.steps) !== group.lastIndex) {
      return `does not lead to its lastIndex ${group.lastIndex}`;
    }
    return null;
  }

  /** `hash` is the hash of the group's record. Call `refusal` first. */
  append(group: Group, hash: Digest): void {
    assertStore(group.seq === this.#nextSeq, 'groups are chained in order of seq');
    for (const step of group.steps) this.#apply(step, group.seq);
    assertStore(this.#lastIndex === group.lastIndex, 'a group leads to its lastIndex');
    this.#groups.push({ seq: group.seq, hash, lastIndex: group.lastIndex });
    this.#nextSeq = group.seq + 1;
    this.#previous = hash;
    this.#hardState = group.hardState;
    this.#repairUntil = group.repairUntil;
  }

  /**
   * A new base that skips the groups holding only entries up to `compactTo`. Returns null if there
   * are no such groups.
   */
  baseFor(compactTo: Index): Base | null {
    const newest = this.#groups.at(-1);
    if (newest === undefined) return null;
    const needed = this.#spans.find((span) => span.to > compactTo);
    const firstSeq = needed?.seq ?? newest.seq;
    if (firstSeq <= this.#base.firstSeq) return null;

    const before = this.#groups[firstSeq - 1 - this.#groups[0]!.seq]!;
    assertStore(before.seq === firstSeq - 1, 'live groups are contiguous');
    const { incarnation, configuration } = this.#base;
    const snapshot = this.#snapshot;
    const { hash: previous, lastIndex: floor } = before;
    return { firstSeq, previous, incarnation, floor, snapshot, configuration };
  }

  /**
   * The spans that hold entry `from` and the next one, and more while they are within the limits.
   * Empty if `from` is no longer stored.
   */
  spansFrom(from: Index, maxEntries: number, maxBytes: number): readonly Span[] {
    const first = this.#spans.findIndex((span) => span.to >= from);
    if (first === -1 || this.#spans[first]!.from > from) return [];

    let end = first;
    for (let bytes = 0; end < this.#spans.length; end += 1) {
      const hasTwo = end > first && this.#spans[end - 1]!.to > from;
      const { to, bytes: more } = this.#spans[end]!;
      bytes += more;
      if (hasTwo && (bytes > maxBytes || to - from >= maxEntries)) break;
    }
    return this.#spans.slice(first, end);
  }

  /** Adopts a base that is durable, and returns the keys of the records that it makes obsolete. */
  moveBase(base: Base): string[] {
    // A base with the same first group overwrites the old one.
    if (base.firstSeq === this.#base.firstSeq) {
      this.#base = base;
      return [];
    }

    const count = base.firstSeq - this.#groups[0]!.seq;
    const keys = this.#groups.splice(0, count).map((group) => groupKey(group.seq));
    keys.push(baseKey(this.#base.firstSeq));
    this.#base = base;
    this.#spans = this.#spans.filter((span) => span.seq >= base.firstSeq);
    return keys;
  }

  #apply(step: LogChange, seq: number): void {
    if (step.kind === 'append') {
      if (step.truncateFrom !== 0) this.#truncate(step.truncateFrom);
      if (step.entries.length === 0) return;
      const from = this.#lastIndex + 1;
      this.#lastIndex += step.entries.length;
      let bytes = 0;
      for (const { data } of step.entries) bytes += data.length;
      this.#spans.push({ seq, from, to: this.#lastIndex, bytes });
    } else {
      this.#snapshot = step.snapshot;
      if (step.kind === 'seal') return;
      this.#spans = [];
      this.#lastIndex = step.snapshot.lastIncludedIndex;
    }
  }

  #truncate(from: Index): void {
    const spans = this.#spans;
    while (spans.length > 0 && spans.at(-1)!.from >= from) spans.pop();
    const last = spans.at(-1);
    if (last !== undefined && last.to >= from) last.to = from - 1;
    this.#lastIndex = Math.min(this.#lastIndex, from - 1);
  }
}

/** The tail marker for the current end of this chain. */
export function tailMarkerOf(chain: Chain): TailMarker {
  return {
    incarnation: chain.base.incarnation,
    seq: chain.nextSeq - 1,
    hash: chain.previous,
    hardState: chain.hardState,
    lastIndex: Math.max(chain.lastIndex, chain.repairUntil),
  };
}

/** Last index of a log that ended at `lastIndex`, after these steps; -1 if they do not fit. */
export function lastIndexAfter(lastIndex: Index, steps: readonly LogChange[]): Index {
  let last = lastIndex;
  for (const step of steps) {
    if (step.kind === 'install') last = step.snapshot.lastIncludedIndex;
    if (step.kind !== 'append') continue;
    last = lastIndexAfterAppend(last, step.truncateFrom, step.entries);
    if (last === -1) return -1;
  }
  return last;
}

/** Like `lastIndexAfter`, for one append. */
export function lastIndexAfterAppend(
  lastIndex: Index,
  truncateFrom: Index,
  entries: readonly Entry[],
): Index {
  let last = truncateFrom === 0 ? lastIndex : Math.min(lastIndex, truncateFrom - 1);
  for (let i = 0; i < entries.length; i += 1) {
    if (entries[i]!.index !== last + 1) return -1;
    last += 1;
  }
  return last;
}
