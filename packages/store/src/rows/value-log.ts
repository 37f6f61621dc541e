/**
 * The contents of rows. LevelDB merges rows again and again while it grows, so contents lie apart,
 * in the order in which they are written: thus a write costs the same however many there are. A
 * content is durable before the row that names it.
 *
 * Contents are never replaced. When they have too much space, all rows are read, page by page
 * between other writes. Those whose contents are among the oldest are written again, and then the
 * oldest contents are deleted. A crash leaves at most contents of one batch that no row names, and
 * the next ones take their place.
 */
import type { Row } from 'seedraft/replica';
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

export interface ContentsPolicy {
  /** Shorter contents lie in their rows. */
  readonly shortest: number;
  /** Contents have at most twice the space of those in use, and this much. */
  readonly spare: number;
  /**
   * While space is freed, rows that are read at once, and bytes of contents that are written again
   * at once.
   */
  readonly rows: number;
  readonly movedBytes: number;
  /** Bytes of the contents on one page of rows. */
  readonly pageBytes: number;
}

export const DEFAULTS: ContentsPolicy = {
  shortest: 128,
  spare: 64 << 20,
  rows: 4096,
  movedBytes: 4 << 20,
  pageBytes: 256 << 10,
};

/** The names of the state machine's rows lie between these. */
const MACHINE_ROWS = 'm';
const AFTER_MACHINE_ROWS = 'n';

export const SPACE_KEY = 'contents';

export interface Space {
  /** No row names a content before this place. */
  readonly first: number;
  readonly next: number;
  /** Bytes of the contents that rows name, roughly: corrected whenever all rows are read. */
  readonly used: number;
}

/** Null: the record is damaged. */
export function spaceIn(found: Pick<RowEngine, 'get'>): Space | null {
  const record = found.get(SPACE_KEY);
  if (record === null) return { first: 0, next: 0, used: 0 };
  const opened = openRecord(SPACE_KEY, record);
  if (opened.status !== 'intact') return null;
  const [first, next, used] = opened.body as [number, number, number];
  return { first, next, used };
}

/** One reading of all rows. */
interface Pass {
  /** Contents before this place are written again. */
  readonly limit: number;
  readonly from: string;
  readonly used: number;
}

type Done = (failure: WriteFailure | null) => void;

export class Contents {
  readonly #engine: RowEngine;
  readonly #policy: ContentsPolicy;
  #space: Space;
  #pass: Pass | null = null;
  readonly #sizes = new RecentSizes();
  /** The disk is full, or fails: the next batch will tell. */
  #isStuck = false;
  /** The first place that each reader may need. */
  readonly #readers = new Map<unknown, number>();

  constructor(engine: RowEngine, policy: ContentsPolicy) {
    this.#engine = engine;
    this.#policy = policy;
    this.#space = spaceIn(engine)!;
  }

  /** The database was emptied. */
  clear(): void {
    this.#space = spaceIn(this.#engine)!;
    this.#pass = null;
    this.#sizes.clear();
  }

  /** A row was read, and may be replaced soon. */
  saw({ key, apart }: OpenedRow): void {
    if (apart !== undefined) this.#sizes.set(key, sizeOf(apart));
  }

  /** Writes rows and their contents. `others` are sealed. */
  write(
    deletes: readonly string[],
    puts: readonly Row[],
    others: readonly Put[],
    done: Done,
  ): void {
    let { used } = this.#space;
    for (const name of deletes) used -= this.#sizes.get(name);
    for (const { key, content } of puts) {
      if (content !== undefined) used += this.#sizeApart(content) - this.#sizes.get(key);
    }
    const space = { ...this.#space, used: Math.max(0, used) };
    this.#write(space, deletes, puts, others, (failure) => {
      if (failure === null) {
        this.#isStuck = false;
        for (const name of deletes) this.#sizes.set(name, 0);
        for (const { key, content } of puts) {
          if (content !== undefined) this.#sizes.set(key, this.#sizeApart(content));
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
    const length = puts.reduce((sum, { content }) => sum + this.#sizeApart(content), 0);
    const contents = new Uint8Array(length);
    let place = from;
    const sealed = puts.map(({ key, value, content }) => {
      if (content === undefined) return { key, value: sealRow(key, value) };
      const size = this.#sizeApart(content);
      if (size === 0) return { key, value: sealWithContent(key, value, content) };
      writeContent(contents, from, place, content);
      place += size;
      const apart = { place: place - size, length: content.length };
      return { key, value: sealWithContent(key, value, apart) };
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

  /** 0: it lies in its row. */
  #sizeApart(content: Uint8Array | undefined): number {
    const length = content?.length ?? 0;
    return length < this.#policy.shortest ? 0 : CONTENT_HEADER + length;
  }

  /** The content of a row; null: it is damaged. */
  contentOf({ content, apart }: OpenedRow): Uint8Array | undefined | null {
    if (apart === undefined) return content;
    const stored = this.#engine.contentAt({ place: apart.place, length: sizeOf(apart) });
    return stored && openContent(apart.place, stored);
  }

  /** Reads the contents of rows; null: one is damaged. */
  read(rows: readonly OpenedRow[], done: (rows: Row[] | null) => void): void {
    const apart = rows.map((row) => row.apart).filter((one) => one !== undefined);
    const take = (found: readonly (Uint8Array | null)[]): void => {
      const contents = found.map((stored, i) => stored && openContent(apart[i]!.place, stored));
      if (contents.includes(null)) {
        done(null);
        return;
      }
      const next = contents.values();
      done(
        rows.map(({ key, value, content, apart }) => ({
          key,
          value,
          content: apart === undefined ? content : next.next().value!,
        })),
      );
    };
    if (apart.length === 0) take([]);
    else {
      const places = apart.map((one) => ({ place: one.place, length: sizeOf(one) }));
      this.#engine.contentsAt(places, take);
    }
  }

  // --- space

  /** Keeps the contents that rows name now, or in a view that is held. */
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

  get areTooMany(): boolean {
    const { first, next, used } = this.#space;
    const areMany = next - first > 2 * used + this.#policy.spare;
    return !this.#isStuck && (this.#pass !== null || areMany);
  }

  /** Continues to free space. Nothing else may be written until `end` is called. */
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
      const isOld = ({ apart }: OpenedRow): boolean => (apart?.place ?? pass.limit) < pass.limit;
      const rows = fitting(found, this.#policy.movedBytes, isOld);
      const isLast = page!.isLast && rows.length === found.length;
      const used = rows.reduce((sum, { apart }) => sum + sizeOf(apart), pass.used);
      this.read(rows.filter(isOld), (old) => {
        if (old === null) {
          stop();
          return;
        }
        const space = isLast ? { ...this.#space, first: pass.limit, used } : this.#space;
        this.#write(space, [], old, [], (failure) => {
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

const sizeOf = (apart: Place | undefined): number => (apart ? CONTENT_HEADER + apart.length : 0);

/** The first rows, at least one, whose contents have at most so many bytes together. */
export function fitting(
  rows: readonly OpenedRow[],
  most: number,
  isRead: (row: OpenedRow) => boolean = () => true,
): readonly OpenedRow[] {
  let bytes = 0;
  const end = rows.findIndex((row) => {
    bytes += isRead(row) ? sizeOf(row.apart) : 0;
    return bytes > most;
  });
  return end === -1 ? rows : rows.slice(0, Math.max(1, end));
}
