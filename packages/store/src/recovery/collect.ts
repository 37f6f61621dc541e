/**
 * Opens all records that a scan found, and sorts them into groups, bases and chunks. Records that
 * fail their checks are listed as defects.
 */
import type { Digest } from '../../../codec/src/index.ts';
import type { Configuration, SnapshotMetadata } from '../../../core/src/index.ts';
import { type Base, decodeBase } from '../format/base.ts';
import { ChunkIndex, openChunk } from '../format/chunk.ts';
import {
  type Defect,
  describeDefect,
  type FoundRecord,
  type Scan,
  type SlotCopies,
} from '../format/engine.ts';
import { decodeGroup, findCorruptEntry, type Group, hashOfGroup } from '../format/group.ts';
import { assertStore } from '../format/invariant.ts';
import { parseKey } from '../format/keys.ts';
import { FORMAT_VERSION, openRecord } from '../format/record.ts';
import {
  openTailMarker,
  SLOT_OFFSETS,
  type Slot,
  TAIL_MARKER_FILE,
  type TailMarker,
} from '../format/tail-marker.ts';
import { isInRows, isWithoutBytes, rowsInForce } from '../format/without-bytes.ts';

export interface FoundGroup {
  readonly group: Group;
  readonly hash: Digest;
}

/**
 * A leader may have a gigabyte of log for a follower that catches up. Beyond this size, groups
 * whose entries are in the state on disk do not stay in memory.
 */
const MAX_KEPT_BYTES = 32 << 20;

/** A group that is not kept in memory, and is decoded again on each use. */
class AppliedGroup implements FoundGroup {
  readonly hash: Digest;
  readonly #record: FoundRecord;

  constructor(record: FoundRecord, hash: Digest) {
    this.#record = record;
    this.hash = hash;
  }

  get group(): Group {
    const opened = openRecord(this.#record.key, this.#record.value);
    const group = opened.status === 'intact' ? decodeGroup(opened.body) : null;
    assertStore(group !== null, 'a verified group can be read again');
    return group;
  }
}

/** Consecutive chunks of a snapshot. Their bytes are added to the checksum, but not kept. */
export interface FoundSnapshot {
  readonly index: ChunkIndex;
  readonly records: FoundRecord[];
}

export interface FoundTailMarker {
  readonly marker: TailMarker;
  readonly slot: Slot;
}

export class Collection {
  readonly groups = new Map<number, FoundGroup>();
  /** Newest first. */
  readonly bases: Base[] = [];
  /** Chunks by snapshot id, including those of unfinished snapshots. */
  readonly snapshots = new Map<string, FoundSnapshot>();
  /**
   * Snapshots that were sealed or installed. Each is a committed state if its bytes are complete.
   */
  readonly sealed: SnapshotMetadata[] = [];
  /** Keys of the groups and bases that name a snapshot without bytes. */
  readonly withoutBytes: string[] = [];
  readonly defects: Defect[];
  /** Readable slots of the tail marker, newest first. */
  readonly tailMarkers: FoundTailMarker[] = [];
  /** Describes a record that was written by a newer version; null if there is none. */
  newer: string | null = null;
  /** The highest sequence number of an intact group, or 0. */
  newestSeq = 0;
  /**
   * The snapshot that the rows hold: null if they hold none, undefined if they were not examined.
   */
  readonly rows: SnapshotMetadata | null | undefined;
  readonly #applied: number;
  #bytes = 0;

  constructor(scan: Scan, rows?: SnapshotMetadata | null) {
    this.#applied = rows?.lastIncludedIndex ?? 0;
    this.defects = [...scan.defects];
    for (const record of scan.records) this.#take(record);
    this.rows = rowsInForce(rows, this.sealed);
    if (this.rows) this.sealed.push(this.rows);
    this.bases.sort((a, b) => b.firstSeq - a.firstSeq);
    if (scan.witness !== null) {
      for (const slot of [0, 1] as const) this.#takeSlot(slot, scan.witness[slot]);
      this.tailMarkers.sort((a, b) => b.marker.seq - a.marker.seq);
    }
  }

  #take(record: FoundRecord): void {
    const key = parseKey(record.key);
    if (key === null) {
      this.#damaged(record, `the key ${record.key} is not one that seedraft writes`);
      return;
    }
    if (key.kind === 'chunk') {
      this.#takeChunk(key.id, key.offset, record);
      return;
    }

    const { value } = record;
    this.#bytes += value.length;
    const opened = openRecord(record.key, value);
    if (opened.status === 'newer') this.#newer(record, opened.version);
    else if (opened.status === 'damaged') this.#damaged(record, `${record.key} ${opened.reason}`);
    else if (key.kind === 'group')
      this.#takeGroup(key.seq, opened.body, record, hashOfGroup(value));
    else this.#takeBase(key.seq, opened.body, record);
  }

  #takeGroup(seq: number, body: unknown, record: FoundRecord, hash: Digest): void {
    const group = decodeGroup(body);
    if (group === null || group.seq !== seq) {
      this.#damaged(record, `${record.key} does not have the shape of a group`);
      return;
    }

    const corrupt = findCorruptEntry(group.steps);
    if (corrupt !== null) {
      const name = `${corrupt.index}@${corrupt.term}`;
      this.#damaged(record, `entry ${name} in ${record.key} fails its proposer's checksum`);
      return;
    }

    const isKept = this.#bytes <= MAX_KEPT_BYTES || group.lastIndex >= this.#applied;
    this.groups.set(seq, isKept ? { group, hash } : new AppliedGroup(record, hash));
    for (const step of group.steps)
      if (step.kind !== 'append') this.#noteSealed(step.snapshot, record);
    this.newestSeq = Math.max(this.newestSeq, seq);
  }

  #takeBase(firstSeq: number, body: unknown, record: FoundRecord): void {
    const base = decodeBase(body);
    if (base === null || base.firstSeq !== firstSeq) {
      this.#damaged(record, `${record.key} does not have the shape of a base`);
      return;
    }
    this.bases.push(base);
    if (base.snapshot !== null) this.#noteSealed(base.snapshot, record);
  }

  #noteSealed(snapshot: SnapshotMetadata, { key }: FoundRecord): void {
    this.sealed.push(snapshot);
    if (isWithoutBytes(snapshot)) this.withoutBytes.push(key);
  }

  /** The newest configuration in any intact record, committed or not, or null. */
  latestConfiguration(): Configuration | null {
    const newest = this.sealed.reduce<SnapshotMetadata | null>(
      (best, one) =>
        best !== null && best.configurationIndex > one.configurationIndex ? best : one,
      null,
    );
    let latest = newest?.configuration ?? this.bases[0]?.configuration ?? null;
    let index = newest?.configurationIndex ?? 0;
    for (const { group } of this.groups.values()) {
      for (const step of group.steps) {
        if (step.kind !== 'append') continue;
        for (const entry of step.entries) {
          if (entry.configuration === null || entry.index < index) continue;
          latest = entry.configuration;
          index = entry.index;
        }
      }
    }
    return latest;
  }

  /** The newest snapshot whose bytes are complete; null if there is none. */
  newestWholeSnapshot(): SnapshotMetadata | null {
    let newest: SnapshotMetadata | null = null;
    for (const one of this.sealed) {
      if (newest !== null && one.lastIncludedIndex <= newest.lastIncludedIndex) continue;
      if (this.isWhole(one)) newest = one;
    }
    return newest;
  }

  /** Whether all bytes of the snapshot are there, or its state is in the rows. */
  isWhole(snapshot: SnapshotMetadata): boolean {
    if (isWithoutBytes(snapshot)) return isInRows(snapshot, this.rows);
    return this.snapshots.get(snapshot.id)?.index.isWhole(snapshot) === true;
  }

  #takeChunk(id: string, offset: number, record: FoundRecord): void {
    const opened = openChunk(id, offset, record.value);
    if (opened.status === 'newer') {
      this.#newer(record, opened.version);
    } else if (opened.status === 'damaged') {
      this.#damaged(record, `${record.key} ${opened.reason}`);
    } else {
      this.#addChunk(id, offset, opened.bytes, record);
    }
  }

  /**
   * Chunks arrive in order of offset. Overlapping ones remain from an earlier transfer, and are
   * skipped.
   */
  #addChunk(id: string, offset: number, bytes: Uint8Array, record: FoundRecord): void {
    const found = this.snapshots.get(id) ?? { index: new ChunkIndex(), records: [] };
    this.snapshots.set(id, found);
    if (offset !== found.index.size) return;
    found.index.append(bytes);
    found.records.push(record);
  }

  /**
   * The newest intact copy counts for its slot; an older one remains from a write that did not
   * reach it.
   */
  #takeSlot(slot: Slot, copies: SlotCopies): void {
    let newest: TailMarker | null = null;
    for (const [i, bytes] of copies.entries()) {
      const place = { file: TAIL_MARKER_FILE, offset: SLOT_OFFSETS[slot][i] ?? 0 };
      const opened = openTailMarker(bytes);
      if (opened.status === 'newer') this.#newer(place, opened.version);
      if (opened.status !== 'intact') continue;
      if (newest === null || newest.seq < opened.tailMarker.seq) newest = opened.tailMarker;
    }
    if (newest !== null) this.tailMarkers.push({ marker: newest, slot });
  }

  #damaged(place: { readonly file: string; readonly offset: number }, reason: string): void {
    this.defects.push({ file: place.file, offset: place.offset, reason, kind: 'damage' });
  }

  #newer(place: { readonly file: string; readonly offset: number }, version: number): void {
    const reason = `written in format ${version}; this version reads formats up to ${FORMAT_VERSION}`;
    this.newer ??= describeDefect({ ...place, reason, kind: 'damage' });
  }
}
