/**
 * Transfer of snapshots between members (Figure 13). The core decides which chunk goes to which
 * member. This code reads the bytes of outgoing chunks, stores incoming ones, and reads a complete
 * snapshot back to replace the state. A received snapshot is complete only if its total checksum is
 * right, since its chunks may come from different leaders.
 */
import { crc32c } from '../../../codec/src/index.ts';
import {
  type AppendEntries,
  type Entry,
  entrySize,
  type Index,
  type InstallSnapshot,
  type Message,
  type RaftConfig,
  type SnapshotChunk,
  type SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { Store } from '../contract/ports.ts';
import { MemberStopped } from '../contract/stopped.ts';
import { receivedRows } from '../state/state.ts';
import type { ArrivingState } from './arriving-state.ts';

/**
 * Outgoing chunks that wait for their bytes. They leave in the order in which they were asked for,
 * since followers take them only in order.
 */
export class OutgoingSnapshots {
  readonly #store: Store;
  #waiting: InstallSnapshot[] = [];

  constructor(store: Store) {
    this.#store = store;
  }

  fetch(message: InstallSnapshot): void {
    this.#waiting.push(message);
    this.#store.readSnapshot(message.snapshot.id, message.offset, message.length);
  }

  /**
   * Completes the message that waited for these bytes. Returns the messages that can be sent now.
   */
  fill(id: string, offset: number, bytes: Uint8Array): readonly InstallSnapshot[] {
    const at = this.#waiting.findIndex(
      (one) => one.data === null && one.snapshot.id === id && one.offset === offset,
    );
    if (at < 0) return [];
    const message = this.#waiting[at]!;
    const data = bytes.length > message.length ? bytes.subarray(0, message.length) : bytes;
    const { type, from, to, term, snapshot, round } = message;
    const filled = { type, from, to, term, snapshot, offset, length: data.length, data, round };
    this.#waiting[at] = withRepairOf(message, filled);

    const chunks = this.#waiting.filter((one) => one.snapshot.id === id);
    const missing = chunks.findIndex((one) => one.data === null);
    const ready = missing < 0 ? chunks : chunks.slice(0, missing);
    this.#waiting = this.#waiting.filter((one) => !ready.includes(one));
    return ready;
  }

  /** Drops the messages that wait for a snapshot that cannot be read. True if there were any. */
  abandon(id: string): boolean {
    const before = this.#waiting.length;
    this.#waiting = this.#waiting.filter((message) => message.snapshot.id !== id);
    return this.#waiting.length < before;
  }
}

/** Outgoing messages whose entries are read from the disk first. */
export class OutgoingEntries {
  readonly #store: Store;
  readonly #limits: RaftConfig;
  readonly #waiting = new Set<AppendEntries>();

  constructor(store: Store, limits: RaftConfig) {
    this.#store = store;
    this.#limits = limits;
  }

  fetch(message: AppendEntries): void {
    const { maxAppendEntries, maxAppendBytes } = this.#limits;
    this.#waiting.add(message);
    // The entry before the first gives prevLogTerm.
    this.#store.readEntries(message.prevLogIndex, maxAppendEntries + 1, maxAppendBytes);
  }

  /**
   * Completes the messages that waited for these entries. Returns null if the entries cannot be
   * read.
   */
  fill(from: Index, [previous, ...entries]: readonly Entry[]): AppendEntries[] | null {
    const waiting = [...this.#waiting].filter(({ prevLogIndex }) => prevLogIndex === from);
    for (const message of waiting) this.#waiting.delete(message);
    if (previous === undefined || entries.length === 0) return null;
    const within = this.#withinLimits(entries);
    return waiting.map((message) => {
      const { type, from, to, term, prevLogIndex, leaderCommit, round } = message;
      return withRepairOf(message, {
        type,
        from,
        to,
        term,
        prevLogIndex,
        prevLogTerm: previous.term,
        entries: within,
        leaderCommit,
        round,
      });
    });
  }

  #withinLimits(entries: readonly Entry[]): readonly Entry[] {
    const { maxAppendEntries, maxAppendBytes } = this.#limits;
    let bytes = 0;
    const end = entries.findIndex((entry, position) => {
      bytes += entrySize(entry);
      return position > 0 && (bytes > maxAppendBytes || position === maxAppendEntries);
    });
    return end === -1 ? entries : entries.slice(0, end);
  }
}

/** The snapshot being received; there is at most one. */
export class IncomingSnapshot {
  readonly #store: Store;
  readonly #state: ArrivingState;
  #metadata: SnapshotMetadata | null = null;
  /** True if its bytes are loaded straight into the state instead of being stored. */
  #isState = false;
  /** Number of bytes given to the store, and their CRC32C. */
  #storedBytes = 0;
  #checksum = 0;
  /** The end offsets of the chunks being written. */
  #ends: number[] = [];

  constructor(store: Store, state: ArrivingState) {
    this.#store = store;
    this.#state = state;
  }

  /** The id of the snapshot being received, or null. */
  get id(): string | null {
    return this.#metadata?.id ?? null;
  }

  /** Whether the snapshot being received holds nothing after this index. */
  endsBy(index: Index): boolean {
    return this.#metadata !== null && this.#metadata.lastIncludedIndex <= index;
  }

  /**
   * Stores a chunk. Returns false if it does not continue the stored bytes; the transfer must then
   * restart.
   */
  store(chunk: SnapshotChunk): boolean {
    const { snapshot, offset, data } = chunk;
    if (offset === 0) this.#begin(snapshot);
    if (this.#metadata?.id !== snapshot.id || offset !== this.#storedBytes) return false;
    this.#storedBytes += data.length;
    this.#ends.push(this.#storedBytes);
    this.#checksum = crc32c(data, this.#checksum);
    if (this.#isState) this.#state.write(chunk);
    else this.#store.writeSnapshot(snapshot.id, offset, data);
    return true;
  }

  /**
   * Called when everything before `offset` is stored. Returns the message for the core, or null if
   * the transfer was abandoned.
   */
  written(at: number, id: string, offset: number): Message | null {
    const metadata = this.#metadata;
    if (metadata?.id !== id || offset !== this.#ends[0]) return null;
    this.#ends.shift();
    const complete = offset === metadata.size;
    if (complete && this.#checksum !== metadata.checksum) {
      this.abandon();
      return { type: 'SnapshotUnavailable', at, snapshotId: id };
    }
    const stored = this.#isState && { stored: receivedRows(metadata) };
    return { type: 'SnapshotStored', at, snapshotId: id, offset, complete, ...stored };
  }

  /** Called when the core has taken over the snapshot. */
  installed(): void {
    this.#metadata = null;
    this.#isState = false;
  }

  abandon(): void {
    if (this.#isState) this.#state.abandon();
    else if (this.#metadata !== null) this.#store.dropSnapshot(this.#metadata.id);
    this.installed();
  }

  #begin(snapshot: SnapshotMetadata): void {
    if (this.#metadata?.id !== snapshot.id) this.abandon();
    this.#metadata = snapshot;
    this.#isState = this.#state.isPossible;
    this.#storedBytes = 0;
    this.#ends = [];
    this.#checksum = 0;
  }
}

/** Takes the bytes of a durable snapshot, to replace the state. */
export interface SnapshotSink {
  take(bytes: Uint8Array): void;
  /** Called after the last bytes, once their checksum is verified. */
  end(): void;
}

/** Reads a durable snapshot. */
export class SnapshotReading {
  readonly metadata: SnapshotMetadata;
  readonly #store: Store;
  readonly #chunkBytes: number;
  readonly #sink: SnapshotSink;
  #offset = 0;
  /**
   * Checksum of the bytes so far. Computing it over all bytes at the end would block the member for
   * a second or more.
   */
  #checksum = 0;
  #isReading = false;

  constructor(metadata: SnapshotMetadata, store: Store, chunkBytes: number, sink: SnapshotSink) {
    this.metadata = metadata;
    this.#store = store;
    this.#chunkBytes = chunkBytes;
    this.#sink = sink;
  }

  get offset(): number {
    return this.#offset;
  }

  awaits(id: string, offset: number): boolean {
    return id === this.metadata.id && offset === this.#offset;
  }

  /**
   * Takes the next bytes. Returns true if they completed the snapshot and replaced the state.
   * Otherwise calls `readOn` before using them, so that the next read overlaps with the work.
   */
  add(bytes: Uint8Array, readOn: () => void): boolean {
    const remaining = this.metadata.size - this.#offset;
    if (bytes.length === 0 || bytes.length > remaining)
      throw unreadable(this.metadata, 'its size is not the recorded one');

    this.#isReading = false;
    this.#checksum = crc32c(bytes, this.#checksum);
    const isWhole = bytes.length === remaining;
    if (isWhole && this.#checksum !== this.metadata.checksum) {
      throw unreadable(this.metadata, 'its checksum is not the recorded one');
    }

    this.#offset += bytes.length;
    if (!isWhole) readOn();
    this.#sink.take(bytes);
    if (isWhole) this.#sink.end();
    return isWhole;
  }

  readNext(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const length = Math.min(this.#chunkBytes, this.metadata.size - this.#offset);
    this.#store.readSnapshot(this.metadata.id, this.#offset, length);
  }
}

/**
 * The error for an unreadable base snapshot. The log before it is gone, so the member cannot start.
 */
export function unreadable(snapshot: SnapshotMetadata, cause: string): MemberStopped {
  return new MemberStopped(
    'SNAPSHOT_UNREADABLE',
    `snapshot ${snapshot.id}, which covers entries 1..${snapshot.lastIncludedIndex}, cannot be read back: ${cause}. ` +
      `Repair the disk, or start this member with an empty directory and --join, so that it rejoins under a new id`,
  );
}

/**
 * Copies are written out, since a spread gives a message another shape, which slows its readers.
 */
function withRepairOf<M extends AppendEntries | InstallSnapshot>({ repairUntil }: M, copy: M): M {
  return repairUntil === undefined ? copy : Object.assign(copy, { repairUntil });
}
