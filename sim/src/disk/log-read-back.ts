/**
 * Reads entries and snapshots back through the running store, and compares them with what it was
 * given (S22.read-back). Members seldom read their logs, so a wrong index would go unnoticed.
 *
 * The store's reads of its engine are answered here, from undamaged copies and at once. So they
 * take no time, draw no random number and use up no fault.
 */

import type {
  Entry,
  Index,
  Persist,
  Recovered,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { Batch, MemberStore, Put, StoreEvents } from '../../../packages/store/src/index.ts';
import { hasSameBytes, isSame } from '../values/equality.ts';
import { forwardedTo } from './forwarded-events.ts';
import { type Audited, storeViolation } from './store-violation.ts';

/** A log that only grows is read back after this many batches. */
const BATCHES_PER_AUDIT = 32;
const ENTRIES_PER_READ = 4;

/** Audits one boot. */
export class LogReadBack {
  readonly #member: Audited;
  readonly #records = new Map<string, Uint8Array>();
  /** The durable entries that the member has not released. */
  #entries: Entry[];
  #snapshot: SnapshotMetadata | null = null;
  /** The writes that are not durable yet, by seq. */
  readonly #writes = new Map<number, Persist>();
  #durableSeq = 0;
  readonly #chunks = new Map<string, Uint8Array[]>();
  /** The index of the last truncation. */
  #cut: Index = 0;
  /** The number of coming batches after each of which the log is read. */
  #urgent = 0;
  #batches = 0;
  /** The store's reads of its engine. It is null unless an audit is reading. */
  #asked: (readonly [token: number, key: string])[] | null = null;
  #answer: readonly Entry[] | Uint8Array | null = null;

  constructor(member: Audited, records: readonly Put[], { entries }: Recovered) {
    this.#member = member;
    for (const { key, value } of records) this.#records.set(key, value.slice());
    this.#entries = [...entries];
  }

  /** Returns the events for the store. The answers to an audit do not reach `host`. */
  eventsFor(host: StoreEvents): StoreEvents {
    const takes = (answer: readonly Entry[] | Uint8Array | null): boolean => {
      this.#answer = answer;
      return this.#asked !== null;
    };
    return {
      ...forwardedTo(host),
      durable: (seq) => {
        this.#onDurable(seq);
        host.durable(seq);
      },
      entriesRead: (from, entries) => takes(entries) || host.entriesRead?.(from, entries),
      snapshotRead: (id, offset, bytes) => takes(bytes) || host.snapshotRead(id, offset, bytes),
      snapshotFailed: (id, code) => takes(null) || host.snapshotFailed(id, code),
    };
  }

  /** Returns true if this read of the engine belongs to an audit. */
  takesRead(token: number, key: string): boolean {
    this.#asked?.push([token, key]);
    return this.#asked !== null;
  }

  onPersist(write: Persist): void {
    // After a full disk, a member repeats all unconfirmed writes. Like the store, ignore those that
    // are already durable.
    if (write.seq > this.#durableSeq) this.#writes.set(write.seq, write);
  }

  onSnapshotWrite(id: string, offset: number, bytes: Uint8Array): void {
    if (offset === 0) this.#chunks.set(id, []);
    this.#chunks.get(id)?.push(bytes.slice());
  }

  onDrop(id: string): void {
    this.#chunks.delete(id);
  }

  onRelease(upTo: Index): void {
    this.#entries = this.#entries.filter(({ index }) => index > upTo);
  }

  #onDurable(upTo: number): void {
    this.#durableSeq = upTo;
    for (const { seq, snapshot, truncateFrom, entries } of this.#writes.values()) {
      if (seq > upTo) return;
      this.#writes.delete(seq);
      if (snapshot !== null || truncateFrom !== 0) {
        this.#cut = snapshot === null ? truncateFrom : 0;
        this.#entries = this.#entries.filter(({ index }) => index < this.#cut);
        // What a truncation leaves behind may show only beside the next entries.
        this.#urgent = 2;
      }
      for (const entry of entries) this.#entries.push(entry);
    }
  }

  /** Call this after the store was notified. `snapshot` is the one in force. */
  onWritten({ deletes, puts }: Batch, store: MemberStore, snapshot: SnapshotMetadata | null): void {
    for (const key of deletes) this.#records.delete(key);
    for (const { key, value } of puts) this.#records.set(key, value);
    this.#batches += 1;
    const isDue = this.#urgent > 0 || this.#batches % BATCHES_PER_AUDIT === 0;
    if (!isDue && !this.#member.auditsAll) return;
    this.#urgent = Math.max(0, this.#urgent - 1);
    this.checkEntries(store);
    if (snapshot !== null && snapshot !== this.#snapshot) this.#checkSnapshot(store, snapshot);
    this.#snapshot = snapshot;
  }

  /** Reads around the last truncation, at both ends of the log, and at a place that moves. */
  checkEntries(store: MemberStore): void {
    const entries = this.#entries;
    if (entries.length === 0) return;
    const { length } = entries;
    const first = entries[0]!.index;
    const cut = this.#cut - first;
    const moving = (7 * this.#batches) % length;
    for (const at of new Set([cut, cut - 1, cut + 1, length, length - 1, moving, 0])) {
      if (at < 0 || at > length) continue;
      const read = (): void => store.readEntries(first + at, ENTRIES_PER_READ, Infinity);
      const found = (this.#read(store, read) ?? []) as readonly Entry[];
      const expected = entries.slice(at, at + Math.max(2, found.length));
      if (isSame(found, expected)) continue;
      throw storeViolation(
        this.#member,
        'S22.read-back',
        `would return ${listed(found)} if its log were read from index ${first + at}, but was given ${listed(expected)}`,
      );
    }
  }

  /** Reads it in two parts, whose border mostly lies within a record. */
  #checkSnapshot(store: MemberStore, { id, size }: SnapshotMetadata): void {
    const chunks = this.#chunks.get(id) ?? [];
    if (size === 0 || chunks.reduce((sum, { length }) => sum + length, 0) !== size) return;
    const whole = new Uint8Array(size);
    let filled = 0;
    for (const chunk of chunks) {
      whole.set(chunk, filled);
      filled += chunk.length;
    }
    const half = Math.ceil(size / 2);
    for (const offset of [half, 0]) {
      const found = this.#read(store, () => store.readSnapshot(id, offset, half));
      if (found && hasSameBytes(found as Uint8Array, whole.subarray(offset, offset + half)))
        continue;
      throw storeViolation(
        this.#member,
        'S22.read-back',
        `would not return the written bytes if the snapshot ${id} were read from offset ${offset}`,
      );
    }
  }

  #read(store: MemberStore, ask: () => void): readonly Entry[] | Uint8Array | null {
    this.#asked = [];
    this.#answer = null;
    ask();
    for (const [token, key] of this.#asked) store.valueRead(token, this.#records.get(key) ?? null);
    this.#asked = null;
    return this.#answer;
  }
}

const listed = (entries: readonly Entry[]): string =>
  entries.map(({ index, term }) => `${index}@${term}`).join(', ') || 'nothing';
