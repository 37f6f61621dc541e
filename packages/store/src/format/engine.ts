/**
 * The port to the storage engine: the simulated LevelDB, classic-level, or memory. Calls return at
 * once; the driver reports their end through a method of MemberStore with the same token. Engines
 * do not interpret the bytes.
 */
import type { Slot } from './tail-marker.ts';

export interface Put {
  readonly key: string;
  readonly value: Uint8Array;
}

/** Atomic: first the deletions, then the puts. */
export interface Batch {
  readonly deletes: readonly string[];
  readonly puts: readonly Put[];
}

/**
 * NO_SPACE guarantees that nothing of the batch was written; an engine that cannot guarantee this
 * reports EIO. After any other code, the result is unknown until the next recovery. A write is
 * never repeated after FSYNC_FAILED: the kernel has dropped the pages, and would report success.
 */
export type WriteFailure = 'NO_SPACE' | 'EIO' | 'FSYNC_FAILED';

export interface Engine {
  /**
   * Writes durably; one call at a time. Ends with `store.written(token)` or
   * `store.writeFailed(token, code)`.
   */
  write(token: number, batch: Batch): void;
  /**
   * Writes the tail marker: replaces both copies of one slot in place, with an fsync if `sync`.
   * Ends with `store.tailMarkerWritten(token)` or `store.tailMarkerFailed(token, code)`.
   * This method and `Scan.witness` are named after the marker's file. They cannot be renamed,
   * since an engine that was written for a release supplies them.
   */
  writeWitness(token: number, slot: Slot, bytes: Uint8Array, sync: boolean): void;
  /**
   * Reads the current value of a key from the disk. Ends with `store.valueRead(token, value)`, with
   * null for an absent key, or `store.readFailed(token, code)`.
   */
  read(token: number, key: string): void;
  /**
   * Hint that everything between two keys was deleted durably, so that its space can be freed.
   * Never reports back. Meant for engines that only mark deletions, and free the space at some
   * later time.
   */
  reclaim?(first: string, last: string): void;
}

/** A position in a file, for messages. */
export interface Place {
  readonly file: string;
  readonly offset: number;
}

/** `value` may be read from the file at each access, so that large values need no memory. */
export interface FoundRecord extends Put, Place {}

/** Bytes that are missing or differ from those that were written. */
export interface Defect extends Place {
  /** The rest of a message that begins like "WITNESS, offset 0: ". */
  readonly reason: string;
  /**
   * A `torn` defect is at the end of the last written bytes, with nothing intact after it. A crash
   * causes this, and so does damage to the last record; only the tail marker tells them apart.
   * `damage` cannot be caused by a crash.
   */
  readonly kind: 'torn' | 'damage';
}

export type SlotCopies = readonly Uint8Array[];

/** The contents of a directory, read and verified before a database may open it. */
export interface Scan {
  /** Live records in order of their keys. */
  readonly records: readonly FoundRecord[];
  readonly defects: readonly Defect[];
  /** The copies in each slot of the tail marker, or null if its file (WITNESS) is missing. */
  readonly witness: readonly [SlotCopies, SlotCopies] | null;
  /** True if neither a tail marker nor a database exists. */
  readonly empty: boolean;
  /**
   * True if the engine must not open these files, even if nothing is missing (a damaged MANIFEST):
   * they must be written again.
   */
  readonly rewrite: boolean;
  /** Start of a torn tail, at which the file must be truncated before the engine opens it. */
  readonly cut: Place | null;
}

export function describeDefect(defect: Defect): string {
  return `${defect.file}, offset ${defect.offset}: ${defect.reason}`;
}
