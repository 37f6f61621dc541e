/**
 * The value log: an append-only log of the rows' contents. LevelDB compacts its rows repeatedly as
 * it grows, so keeping large contents out of it makes a write cost much less in a large state. A
 * content is durable before the row that points to it.
 *
 * Contents are never overwritten. When the log has too much garbage, all rows are read, page by
 * page between other writes. Those whose contents are among the oldest are written again, and then
 * the oldest part of the log is deleted. A crash leaves at most one batch of unreferenced contents,
 * which the next batch overwrites.
 */
import type { Row } from '../../../replica/src/index.ts';
import type { Put, WriteFailure } from '../format/engine.ts';
import { encodeRecord, openRecord } from '../format/record.ts';
import { RecentSizes } from './recent-sizes.ts';
import type { RowEngine } from './rows.ts';
import {
  CONTENT_HEADER,
  type OpenedRow,
  openContent,
  openRows,
  type Place,
  sealRow,
  sealWithContent,
  writeContent,
} from './sealed-row.ts';

export interface ValueLogPolicy {
  /** Contents shorter than this stay inline in their rows. */
  readonly shortest: number;
  /** Garbage is collected when the log exceeds twice its live bytes plus this many. */
  readonly spare: number;
  /** Rows that one step of garbage collection reads. */
  readonly rows: number;
  /** Bytes of contents that one step of garbage collection moves. */
  readonly movedBytes: number;
  /** Bytes of the contents on one page of rows. */
  readonly pageBytes: number;
}

export const DEFAULTS: ValueLogPolicy = {
  shortest: 128,
  spare: 64 << 20,
  rows: 4096,
  movedBytes: 4 << 20,
  pageBytes: 256 << 10,
};

/** The names of the state machine's rows sort between these. */
const MACHINE_ROWS = 'm';
const AFTER_MACHINE_ROWS = 'n';

export const SPACE_KEY = 'contents';

export interface Space {
  /** No row points to a content before this offset. */
  readonly first: number;
  readonly next: number;
  /** Estimate of the live bytes, corrected by each garbage collection. */
  readonly used: number;
}

/** Reads the extent of the value log. Returns null if its record is damaged. */
export function spaceIn(found: Pick<RowEngine, 'get'>): Space | null {
  const record = found.get(SPACE_KEY);
  if (record === null) return { first: 0, next: 0, used: 0 };
  const opened = openRecord(SPACE_KEY, record);
  if (opened.status !== 'intact') return null;
  const [first, next, used] = opened.body as [number, number, number];
  return { first, next, used };
}

/** One pass of garbage collection over all rows. */
interface Pass {
  /** Contents before this offset are moved to the end. */
  readonly limit: number;
  readonly from: string;
  readonly used: number;
}

type Done = (failure: WriteFailure | null) => void;

export class ValueLog {
  readonly #engine: RowEngine;
  readonly #policy: ValueLogPolicy;
  #space: Space;
  #pass: Pass | null = null;
  readonly #sizes = new RecentSizes();
  /** True after a collection failed. Collection pauses until a batch succeeds. */
  #isStuck = false;
  /** The first offset that each reader may need. */
  readonly #readers = new Map<unknown, number>();

  constructor(engine: RowEngine, policy: ValueLogPolicy) {
    this.#engine = engine;
    this.#policy = policy;
    this.#space = spaceIn(engine)!;
  }

  /** Resets the log after the database was emptied. */
  clear(): void {
    this.#space = spaceIn(this.#engine)!;
    this.#pass = null;
    this.#sizes.clear();
  }

  /** Remembers the size of a row that was read, since it may be replaced soon. */
  noteRead({ key, pointer }: OpenedRow): void {
    if (pointer !== undefined) this.#sizes.set(key, sizeOf(pointer));
  }

  /** Writes rows and their contents. `others` are records that are already encoded. */
  write(
    deletes: readonly string[],
    puts: readonly Row[],
    others: readonly Put[],
    done: Done,
  ): void {
    let { used } = this.#space;
    for (const name of deletes) used -= this.#sizes.get(name);
    for (const { key, content } of puts) {
      if (content !== undefined) used += this.#sizeInLog(content) - this.#sizes.get(key);
    }

    const space = { ...this.#space, used: Math.max(0, used) };
    this.#write(space, deletes, puts, others, (failure) => {
      if (failure === null) {
        this.#isStuck = false;
        for (const name of deletes) this.#sizes.set(name, 0);
        for (const { key, content } of puts) {
          if (content !== undefined) this.#sizes.set(key, this.#sizeInLog(content));
        }
      }
      done(failure);
    });
  }

  #write(
    space: Space,
    deletes: readonly string[],
    puts: readonly Row[],
    others: readonly Put[],
    done: Done,
  ): void {
    const from = space.next;
    const length = puts.reduce((sum, { content }) => sum + this.#sizeInLog(content), 0);
    const contents = new Uint8Array(length);
    let place = from;
    const sealed = puts.map(({ key, value, content }) => {
      if (content === undefined) return { key, value: sealRow(key, value) };
      const size = this.#sizeInLog(content);
      if (size === 0) return { key, value: sealWithContent(key, value, content) };
      writeContent(contents, from, place, content);
      place += size;
      const pointer = { place: place - size, length: content.length };
      return { key, value: sealWithContent(key, value, pointer) };
    });

    const { first, used } = space;
    const record = { key: SPACE_KEY, value: encodeRecord(SPACE_KEY, [first, place, used]) };
    const writeRows = (): void =>
      this.#engine.write({ deletes, puts: [...sealed, ...others, record] }, (failure) => {
        if (failure === null) this.#space = { first, next: place, used };
        done(failure);
      });
    if (length === 0) writeRows();
    else this.#engine.append(from, contents, (failure) => (failure ? done(failure) : writeRows()));
  }

  /** The bytes that a content takes in the log, or 0 if it stays inline. */
  #sizeInLog(content: Uint8Array | undefined): number {
    const length = content?.length ?? 0;
    return length < this.#policy.shortest ? 0 : CONTENT_HEADER + length;
  }

  /**
   * Whether a row points to a content that had been collected when `reader` began, or by now. It
   * was deleted before then, and the database has brought it back.
   */
  isStray({ pointer }: OpenedRow, reader?: unknown): boolean {
    return (
      pointer !== undefined && pointer.place < (this.#readers.get(reader) ?? this.#space.first)
    );
  }

  /** Reads the content of a row. Returns null if it is damaged. */
  contentOf({ content, pointer }: OpenedRow): Uint8Array | undefined | null {
    if (pointer === undefined) return content;
    const stored = this.#engine.contentAt({ place: pointer.place, length: sizeOf(pointer) });
    return stored && openContent(pointer.place, stored);
  }

  /** Reads the contents of rows. Passes null if any is damaged. */
  read(rows: readonly OpenedRow[], done: (rows: Row[] | null) => void): void {
    const pointer = rows.map((row) => row.pointer).filter((one) => one !== undefined);
    const take = (found: readonly (Uint8Array | null)[]): void => {
      const contents = found.map((stored, i) => stored && openContent(pointer[i]!.place, stored));
      if (contents.includes(null)) {
        done(null);
        return;
      }
      const next = contents.values();
      done(
        rows.map(({ key, value, content, pointer }) => ({
          key,
          value,
          content: pointer === undefined ? content : next.next().value!,
        })),
      );
    };

    if (pointer.length === 0) take([]);
    else {
      const places = pointer.map((one) => ({ place: one.place, length: sizeOf(one) }));
      this.#engine.contentsAt(places, take);
    }
  }

  // --- garbage collection

  /** Protects the contents that rows point to, now or in a frozen view, until `release`. */
  hold(reader: unknown, view = 0): void {
    this.#readers.set(reader, this.#readers.get(view) ?? this.#space.first);
  }

  release(reader: unknown): void {
    this.#readers.delete(reader);
    this.#drop();
  }

  #drop(): void {
    this.#engine.drop(Math.min(this.#space.first, ...this.#readers.values()));
  }

  get needsCollection(): boolean {
    const { first, next, used } = this.#space;
    const hasTooMuchGarbage = next - first > 2 * used + this.#policy.spare;
    return !this.#isStuck && (this.#pass !== null || hasTooMuchGarbage);
  }

  /** Runs one step of garbage collection. Nothing else may be written until `end` is called. */
  collect(end: () => void): void {
    const { first, next } = this.#space;
    const limit = first + Math.ceil((next - first) / 4);
    this.#pass ??= { limit, from: MACHINE_ROWS, used: 0 };
    const pass = this.#pass;

    const stop = (): void => {
      this.#pass = null;
      this.#isStuck = true;
      end();
    };
    this.#engine.read(0, pass.from, AFTER_MACHINE_ROWS, this.#policy.rows, (page) => {
      const found = page && openRows(page.rows);
      if (found === null) {
        stop();
        return;
      }

      const isOld = ({ pointer }: OpenedRow): boolean =>
        (pointer?.place ?? pass.limit) < pass.limit;
      const rows = takeWithinBytes(found, this.#policy.movedBytes, isOld);
      const isLast = page!.isLast && rows.length === found.length;
      const used = rows.reduce((sum, { pointer }) => sum + sizeOf(pointer), pass.used);
      const strays = rows.filter((row) => this.isStray(row)).map(({ key }) => key);
      const moved = rows.filter((row) => isOld(row) && !this.isStray(row));
      this.read(moved, (old) => {
        if (old === null) {
          stop();
          return;
        }
        const space = isLast ? { ...this.#space, first: pass.limit, used } : this.#space;
        this.#write(space, strays, old, [], (failure) => {
          if (failure !== null) {
            stop();
            return;
          }
          this.#pass = isLast ? null : { ...pass, from: `${rows.at(-1)!.key}\0`, used };
          this.#drop();
          end();
        });
      });
    });
  }
}

const sizeOf = (pointer: Place | undefined): number =>
  pointer ? CONTENT_HEADER + pointer.length : 0;

/** The first rows, at least one, whose contents take at most `maxBytes` together. */
export function takeWithinBytes(
  rows: readonly OpenedRow[],
  maxBytes: number,
  isRead: (row: OpenedRow) => boolean = () => true,
): readonly OpenedRow[] {
  let bytes = 0;
  const end = rows.findIndex((row) => {
    bytes += isRead(row) ? sizeOf(row.pointer) : 0;
    return bytes > maxBytes;
  });
  return end === -1 ? rows : rows.slice(0, Math.max(1, end));
}
