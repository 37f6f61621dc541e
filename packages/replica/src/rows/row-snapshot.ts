/**
 * A snapshot of a state on disk, for followers that are far behind. Its bytes are never stored,
 * since writing gigabytes would delay the log. They are generated from a frozen view of the rows
 * whenever a follower needs them, and are the same each time. The first message carries size and
 * checksum, so the view is read once beforehand. That reading also checks the rows, and the
 * checksum extends the result to the later ones.
 */
import type { InstallSnapshot, MemberId } from '../../../core/src/index.ts';
import type { FrozenRows } from './frozen-rows.ts';

/**
 * How many sent bytes are kept, since what a follower has not acknowledged may have to be resent.
 */
const KEPT_BYTES = 16 << 20;

type Send = (message: InstallSnapshot) => void;

export class RowSnapshot {
  /** Begins to read the frozen view. */
  readonly pieces: () => FrozenRows;
  readonly #release: () => void;
  /** Followers need different parts at the same time. */
  readonly #streams = new Map<MemberId, ByteStream>();

  constructor(pieces: () => FrozenRows, release: () => void) {
    this.pieces = pieces;
    this.#release = release;
  }

  /** Fills in the message's bytes and passes it to `send`. Messages keep their order. */
  fill(message: InstallSnapshot, send: Send): void {
    let stream = this.#streams.get(message.to);
    if (stream === undefined || message.offset < stream.from) {
      stream?.end();
      const pieces = this.pieces();
      pieces.check = null;
      stream = new ByteStream(pieces, send);
      this.#streams.set(message.to, stream);
    }
    stream.fill(message);
  }

  release(): void {
    for (const stream of this.#streams.values()) stream.end();
    this.#streams.clear();
    this.#release();
  }
}

/** The snapshot's bytes for one follower, generated from the start. */
class ByteStream {
  readonly #pieces: FrozenRows;
  readonly #send: Send;
  readonly #waiting: InstallSnapshot[] = [];
  /** The last bytes, which begin at offset `from` and end at `#end`. */
  readonly #kept: Uint8Array[] = [];
  from = 0;
  #end = 0;

  constructor(pieces: FrozenRows, send: Send) {
    this.#pieces = pieces;
    this.#send = send;
    pieces.onMore = () => this.#continue();
  }

  fill(message: InstallSnapshot): void {
    this.#waiting.push(message);
    this.#continue();
  }

  end(): void {
    this.#waiting.length = 0;
    this.#pieces.return();
  }

  #continue(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (!this.#reaches(next.offset + next.length)) return;
      this.#waiting.shift();
      this.#send({ ...next, data: this.#copy(next.offset, next.length) });
    }
  }

  /** Generates bytes up to `end`. Returns false if their rows are still being read. */
  #reaches(end: number): boolean {
    while (this.#end < end) {
      const piece = this.#pieces.next().value ?? null;
      if (piece === null) return false;
      this.#kept.push(piece);
      this.#end += piece.length;
      const [oldest] = this.#kept;
      if (this.#end - this.from - oldest!.length < KEPT_BYTES) continue;
      this.#kept.shift();
      this.from += oldest!.length;
    }
    return true;
  }

  #copy(offset: number, length: number): Uint8Array {
    const data = new Uint8Array(length);
    let at = this.from - offset;
    for (const piece of this.#kept) {
      if (at < length && at + piece.length > 0) {
        data.set(piece.subarray(Math.max(0, -at), length - at), Math.max(0, at));
      }
      at += piece.length;
    }
    return data;
  }
}
