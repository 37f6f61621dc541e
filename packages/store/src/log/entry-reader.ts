/**
 * Reads entries of the log that are no longer in memory, for a follower that is far behind. Their
 * groups are verified like those of a recovery.
 */
import type { Entry, Index } from '../../../core/src/index.ts';
import { decodeGroup } from '../format/group.ts';
import { groupKey } from '../format/keys.ts';
import { openRecord } from '../format/record.ts';
import type { StoreEvents } from '../format/store-events.ts';
import type { Chain, Span } from './chain.ts';
import type { PendingReads } from './pending-reads.ts';
import { floorBefore, ReplayedLog } from './replayed-log.ts';

export class EntryReader {
  readonly #reads: PendingReads;
  readonly #chain: Chain;
  readonly #events: StoreEvents;

  constructor(reads: PendingReads, chain: Chain, events: StoreEvents) {
    this.#reads = reads;
    this.#chain = chain;
    this.#events = events;
  }

  /** Reads all groups at once, because a busy member may need a turn for each answer. */
  read(from: Index, maxEntries: number, maxBytes: number): void {
    const spans = this.#chain.spansFrom(from, maxEntries, maxBytes);
    const parts: (readonly Entry[])[] = [];
    let left = spans.length;
    const end = (): void => {
      const found = parts.flat();
      // After a part that cannot be read, the later ones do not follow.
      const isGapless = (entry: Entry, i: number): boolean => entry.index === from + i;
      this.#events.entriesRead?.(from, found.slice(0, maxEntries).filter(isGapless));
    };
    if (left === 0) end();
    for (const [i, span] of spans.entries()) {
      this.#reads.read(groupKey(span.seq), (value) => {
        parts[i] = value === null ? [] : entriesIn(value, span, from);
        left -= 1;
        if (left === 0) end();
      });
    }
  }
}

/** The entries of the span from `first` on; none if the record is damaged. */
function entriesIn(record: Uint8Array, { seq, from, to }: Span, first: Index): readonly Entry[] {
  const opened = openRecord(groupKey(seq), record);
  const group = opened.status === 'intact' ? decodeGroup(opened.body) : null;
  if (group === null) return [];
  const log = new ReplayedLog({ floor: floorBefore(group), snapshot: null });
  log.apply(group.steps);
  return log.entries.slice(Math.max(from, first) - log.floor - 1, to - log.floor);
}
