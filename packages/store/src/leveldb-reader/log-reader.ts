/**
 * Reads a write-ahead log or MANIFEST, and reports for each defect whether an intact record follows
 * it. LevelDB's own reader silently skips to the next block. This one searches byte by byte,
 * because the next intact record decides whether a defect is a torn tail or damage.
 *
 * A value may itself contain a log, and the search must not take that for records. Only a fragment
 * that is reached from the start of a block without a search is certainly LevelDB's own.
 */
import { isIntact } from '../format/integrity.ts';
import {
  FIRST,
  FULL,
  fragmentChecksum,
  LAST,
  LOG_BLOCK_BYTES,
  LOG_HEADER_BYTES,
  MIDDLE,
} from './log-format.ts';

export interface LogRecord {
  /** Offset of its first fragment's header. */
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export interface FileDefect {
  readonly offset: number;
  readonly reason: string;
}

export interface LogContents {
  readonly records: readonly LogRecord[];
  /** Defects that an intact record follows. */
  readonly damages: readonly FileDefect[];
  /** A defect with nothing intact after it in this file, or null. */
  readonly tail: FileDefect | null;
}

export function readLog(bytes: Uint8Array): LogContents {
  return new LogReader(bytes).read();
}

class LogReader {
  readonly #bytes: Uint8Array;
  readonly #records: LogRecord[] = [];
  readonly #damages: FileDefect[] = [];
  #bad: FileDefect | null = null;
  #begun: { readonly offset: number; readonly parts: Uint8Array[] } | null = null;
  /** The offset at which the last search began, or -1. */
  #searchedFrom = -1;
  /** True if the last fragment was intact, or a block begins, so that a header must follow. */
  #expectsHeader = true;
  /** The last fragment that had a plausible header, and was cut off or failed its checksum. */
  #broken = { offset: 0, end: 0 };
  /**
   * What was known at a header that never reached the disk. Null if there is none, or a record of
   * LevelDB's own follows it.
   */
  #beforeHole: { readonly records: number; readonly damages: number } | null = null;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  read(): LogContents {
    let position = 0;
    while (position < this.#bytes.length) {
      const left = LOG_BLOCK_BYTES - (position % LOG_BLOCK_BYTES);
      if (left === LOG_BLOCK_BYTES) this.#expectsHeader = true;
      if (left < LOG_HEADER_BYTES) position += left;
      else position += this.#readFragment(position, left);
    }
    if (this.#begun !== null) this.#markBad(this.#begun.offset, 'a record is cut short');
    // A power loss may keep a later sector of the last write without its first. Records that were
    // found there are part of a value, unless they reach the end of the file.
    if (this.#beforeHole !== null && this.#bad !== null) {
      this.#records.splice(this.#beforeHole.records);
      this.#bad = this.#damages.splice(this.#beforeHole.damages)[0] ?? this.#bad;
    }
    return { records: this.#records, damages: this.#damages, tail: this.#bad };
  }

  /** Returns how far to advance: past the fragment, or by one byte if there is none here. */
  #readFragment(at: number, left: number): number {
    const bytes = this.#bytes;
    if (at + LOG_HEADER_BYTES > bytes.length) {
      this.#markBad(at, 'a record ends in the middle of its header');
      return bytes.length - at;
    }

    const length = bytes[at + 4]! | (bytes[at + 5]! << 8);
    const type = bytes[at + 6]!;
    const from = at + LOG_HEADER_BYTES;
    const to = from + length;
    if (type < FULL || type > LAST || LOG_HEADER_BYTES + length > left)
      return this.#search(at, at, 'no record begins here');
    if (to > bytes.length) return this.#search(at, to, 'a record is cut short');
    if (!this.#isIntact(at, to)) return this.#search(at, to, 'a record fails its checksum');
    // Within a broken fragment this is part of a value, unless only its length was damaged.
    if (at < this.#broken.end && !this.#isIntact(this.#broken.offset, at)) return 1;

    this.#broken.end = 0;
    this.#expectsHeader = true;
    this.#take(type, at, bytes.subarray(from, to));
    return LOG_HEADER_BYTES + length;
  }

  /** Whether the fragment at this offset has the right checksum if it ends at `to`. */
  #isIntact(at: number, to: number): boolean {
    const from = at + LOG_HEADER_BYTES;
    const computed = fragmentChecksum(this.#bytes[at + 6]!, this.#bytes, from, Math.max(from, to));
    return isIntact(this.#checksumAt(at), computed);
  }

  #checksumAt(at: number): number {
    const bytes = this.#bytes;
    return (
      (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
    );
  }

  /** No fragment begins here; its header claims the bytes up to `end`. Advances by one byte. */
  #search(at: number, end: number, reason: string): number {
    this.#markBad(at, reason);
    if (!this.#expectsHeader) return 1;
    this.#expectsHeader = false;
    this.#searchedFrom = at;
    this.#broken = { offset: at, end };
    if (this.#bytes[at + 6] === 0 || this.#checksumAt(at) === 0)
      this.#beforeHole ??= { records: this.#records.length, damages: this.#damages.length };
    return 1;
  }

  #take(type: number, offset: number, part: Uint8Array): void {
    if (type === FULL || type === FIRST) {
      if (this.#begun !== null)
        this.#markBad(this.#begun.offset, 'a record lacks its last fragment');
      if (type === FULL) this.#finish(offset, [part]);
      else this.#begun = { offset, parts: [part] };
      return;
    }
    const begun = this.#begun;
    if (begun === null) {
      this.#markBad(offset, 'a record lacks its first fragment');
    } else {
      begun.parts.push(part);
      if (type === MIDDLE) return;
      this.#begun = null;
      this.#finish(begun.offset, begun.parts);
    }
  }

  #finish(offset: number, parts: readonly Uint8Array[]): void {
    if (this.#bad !== null) this.#damages.push(this.#bad);
    this.#bad = null;
    if (this.#searchedFrom < offset - (offset % LOG_BLOCK_BYTES)) this.#beforeHole = null;
    this.#records.push({ offset, bytes: join(parts) });
  }

  /**
   * Records a defect. Only the first one before an intact record counts, and it includes a record
   * that was begun before it.
   */
  #markBad(offset: number, reason: string): void {
    const from = this.#begun?.offset ?? offset;
    this.#begun = null;
    this.#bad ??= { offset: from, reason };
  }
}

function join(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0]!;
  let length = 0;
  for (const part of parts) length += part.length;
  const whole = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
