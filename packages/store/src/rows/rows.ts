/**
 * The rows of a state on disk. The record `head` says what they hold; without it, they hold nothing
 * that can be used.
 */
import { decodeOrThrow, encode } from '../../../codec/src/index.ts';
import {
  MemberStopped,
  type RecoveredMember,
  type Row,
  type RowBatch,
  type RowStore,
} from '../../../replica/src/index.ts';
import { field, shape } from '../../../wire/src/index.ts';
import type { Batch, Put, WriteFailure } from '../format/engine.ts';
import { encodeRecord, FORMAT_VERSION, openRecord } from '../format/record.ts';
import type { StoreEvents } from '../format/store-events.ts';
import { PrefetchedRows } from './prefetched-rows.ts';
import { type OpenedRow, openRow, openRows, type Place, sealRow } from './sealed-row.ts';
import {
  DEFAULTS,
  SPACE_KEY,
  spaceIn,
  takeWithinBytes,
  ValueLog,
  type ValueLogPolicy,
} from './value-log.ts';

export const STATE_DAMAGED = 'STATE_DAMAGED';
export const STATE_REMEDY =
  'At its next start this member fetches the state from another member; if there is one, `serve` restarts it automatically. A cluster of one member must be restored from a backup: ' +
  '`npx seedraft restore --help`';

/** The key of the head record. Without that record, the rows are not used. */
export const HEAD_KEY = 'head';
/** The key of an empty row, which says that the state machine would stop at one of the others. */
export const UNUSABLE_KEY = 'unusable';

const UNUSABLE_REMEDY =
  'This member keeps its rows. Start the member again, as `serve` does by itself if there are other members. The member then replaces its rows with those of a member that passes its check, or reports STATE_CORRUPT.';

/**
 * The port to the database of the rows, and to their contents. Calls run in order, and
 * `done` is called on a later turn.
 */
export interface RowEngine {
  /** Reads a row synchronously. Returns null if it does not exist. */
  get(key: string): Uint8Array | null;
  /** Like `get` for each key, without blocking. The list is empty if they cannot be read. */
  getMany(keys: readonly string[], done: (values: readonly (Uint8Array | null)[]) => void): void;
  /** Writes atomically and durably. `failure` is null on success. */
  write(batch: Batch, done: (failure: WriteFailure | null) => void): void;
  clear(done: (failure: WriteFailure | null) => void): void;
  /**
   * Reads up to `limit` rows from `from` (included) to `before` (excluded). `page` is null if they
   * cannot be read.
   */
  read(
    view: number,
    from: string,
    before: string,
    limit: number,
    done: (page: Page | null) => void,
  ): void;
  freeze(): number;
  release(view: number): void;
  /**
   * Writes contents durably at an offset of the value log, which must not be beyond its end. The
   * log ends with them afterwards.
   */
  append(place: number, contents: Uint8Array, done: (failure: WriteFailure | null) => void): void;
  /** Reads one content. Returns null if it cannot be read. */
  contentAt(place: Place): Uint8Array | null;
  contentsAt(
    places: readonly Place[],
    done: (contents: readonly (Uint8Array | null)[]) => void,
  ): void;
  /** Frees the space of all contents before this offset. */
  drop(before: number): void;
  /** Takes the size of the durable state, by which the engine knows when to free space. */
  noteSize?(stateBytes: number): void;
}

export interface Page {
  readonly rows: readonly Put[];
  readonly isLast: boolean;
}

export type RowEvents = Pick<StoreEvents, 'rowsRead' | 'rowsWritten' | 'rowsFailed'>;

export class MemberRows implements RowStore {
  readonly #engine: RowEngine;
  readonly #events: RowEvents;
  readonly #incarnation: string;
  readonly #policy: ValueLogPolicy;
  readonly #valueLog: ValueLog;
  readonly #prefetched: PrefetchedRows;
  /** Queue of the calls that change the rows, which run one at a time. */
  readonly #waiting: ((end: () => void) => void)[] = [];
  #isBusy = false;

  constructor(
    engine: RowEngine,
    events: RowEvents,
    incarnation: string,
    policy: Partial<ValueLogPolicy> = {},
  ) {
    this.#engine = engine;
    this.#events = events;
    this.#incarnation = incarnation;
    this.#policy = { ...DEFAULTS, ...policy };
    this.#prefetched = new PrefetchedRows(engine);
    this.#valueLog = new ValueLog(engine, this.#policy);
    this.#next();
  }

  get(name: string): Uint8Array | undefined {
    const row = this.#open(name, this.#prefetched.take(name));
    // The content of a prefetched row may have moved since.
    const isDoubtful = row !== undefined && this.#valueLog.isStray(row);
    return (isDoubtful ? this.#current(name) : row)?.value;
  }

  prefetch(names: readonly string[]): void {
    this.#prefetched.read(names);
  }

  content(name: string): Uint8Array | undefined {
    const row = this.#current(name);
    const content = row === undefined ? undefined : this.#valueLog.contentOf(row);
    if (content === null) throw this.#failedChecksum(name);
    return content;
  }

  /**
   * @internal Returns what `get` and `content` would, and changes no cache. The result is null for
   * a damaged row.
   */
  peek(name: string): Row | undefined | null {
    const [early, current] = [this.#prefetched.peek(name), this.#engine.get(name)];
    if (early === null) return undefined;
    const opened = openRow(name, early);
    const row = current === early ? opened : current && openRow(name, current);
    const content = row && this.#valueLog.contentOf(row);
    return opened === null || content === null ? null : { key: name, value: opened.value, content };
  }

  #current(name: string): OpenedRow | undefined {
    const row = this.#open(name, this.#engine.get(name));
    return row && this.#valueLog.isStray(row) ? undefined : row;
  }

  #open(name: string, stored: Uint8Array | null): OpenedRow | undefined {
    if (stored === null) return undefined;
    const row = openRow(name, stored);
    if (row === null) throw this.#failedChecksum(name);
    this.#valueLog.noteRead(row);
    return row;
  }

  write(token: number, { deletes, puts, saved, stateBytes }: RowBatch): void {
    const head =
      saved === null ? [] : [{ key: HEAD_KEY, value: encodeSaved(this.#incarnation, saved) }];
    this.#enqueue((end) => {
      this.#valueLog.write(deletes, puts, head, (failure) => {
        for (const name of deletes) this.#prefetched.forget(name);
        for (const { key } of puts) this.#prefetched.forget(key);
        if (failure === null && stateBytes !== undefined) this.#engine.noteSize?.(stateBytes);
        end();
        this.#answer(token, failure);
      });
    });
  }

  clear(token: number): void {
    this.#enqueue((end) => {
      this.#engine.clear((failure) => {
        this.#valueLog.clear();
        this.#prefetched.clear();
        end();
        this.#answer(token, failure);
      });
    });
  }

  #enqueue(work: (end: () => void) => void): void {
    this.#waiting.push(work);
    if (!this.#isBusy) this.#next();
  }

  #next(): void {
    const next = () => this.#next();
    const work = this.#waiting.shift();
    this.#isBusy = work !== undefined || this.#valueLog.needsCollection;
    if (work !== undefined) work(next);
    else if (this.#isBusy) this.#valueLog.collect(next);
  }

  read(
    token: number,
    view: number,
    from: string,
    before: string,
    limit: number,
    withContents = true,
  ): void {
    const reader = {};
    this.#valueLog.hold(reader, view);
    const end = (rows: readonly Row[] | string, isLast = true): void => {
      this.#valueLog.release(reader);
      if (typeof rows === 'string') this.#events.rowsFailed?.(token, rows);
      else this.#events.rowsRead?.(token, rows, isLast);
    };
    const take = (page: Page | null): void => {
      const all = page && openRows(page.rows);
      const rows = all?.filter((row) => !this.#valueLog.isStray(row, reader));
      if (rows === undefined) end(page === null ? 'EIO' : this.#failedChecksum(from).code);
      else if (rows.length === 0 && !page!.isLast) {
        this.#engine.read(view, `${all!.at(-1)!.key}\0`, before, limit, take);
      } else if (!withContents) {
        for (const row of rows) this.#valueLog.noteRead(row);
        end(rows, page!.isLast);
      } else {
        const whole = takeWithinBytes(rows, this.#policy.pageBytes);
        const isLast = page!.isLast && whole.length === rows.length;
        this.#valueLog.read(whole, (found) =>
          end(found ?? this.#failedChecksum(from).code, isLast),
        );
      }
    };
    this.#engine.read(view, from, before, limit, take);
  }

  freeze(): number {
    const view = this.#engine.freeze();
    this.#valueLog.hold(view);
    return view;
  }

  release(view: number): void {
    this.#engine.release(view);
    this.#valueLog.release(view);
  }

  #answer(token: number, failure: WriteFailure | null): void {
    if (failure === null) this.#events.rowsWritten?.(token);
    else this.#events.rowsFailed?.(token, failure);
  }

  /** Marks the rows as unusable, and returns the error that stops this member. */
  damaged(name: string): MemberStopped {
    const mark = { key: UNUSABLE_KEY, value: sealRow(UNUSABLE_KEY, new Uint8Array(0)) };
    this.#engine.write({ deletes: [], puts: [mark] }, () => {});
    const what = `the state on the disk is damaged (row ${JSON.stringify(name)} contradicts the others)`;
    return new MemberStopped(STATE_DAMAGED, `${what}. ${UNUSABLE_REMEDY}`);
  }

  /**
   * Deletes the head record, so that the next start fetches the state from another member, and
   * returns the error that stops this one.
   */
  #failedChecksum(name: string): MemberStopped {
    this.#engine.write({ deletes: [HEAD_KEY], puts: [] }, () => {});
    const what = `the state on the disk is damaged (row ${JSON.stringify(name)} fails its checksum)`;
    return new MemberStopped(STATE_DAMAGED, `${what}. ${STATE_REMEDY}`);
  }
}

/** Whether a record in the database of the rows is intact, whatever its kind. */
export function isRowWhole({ key, value }: Put): boolean {
  const isRecord = key === HEAD_KEY || key === SPACE_KEY;
  return isRecord ? openRecord(key, value).status === 'intact' : openRow(key, value) !== null;
}

type SavedRows = NonNullable<RecoveredMember['rows']>;

/** No name of a row begins with this byte. */
const CLUSTER_MARK = 0;

function encodeSaved(incarnation: string, saved: SavedRows['saved']): Uint8Array {
  const { snapshot, clusterTime, level, cluster, digest, dropped } = saved;
  const body = [
    incarnation,
    shape.snapshotTuple(snapshot),
    clusterTime,
    level,
    digest.hi >>> 0,
    digest.lo >>> 0,
    // The cluster's state is stored in this list, since the record must keep its seven fields. A
    // release below level 5 would take an eighth field for damage, instead of refusing the level.
    [
      ...dropped.map(bytesOf),
      ...(cluster ? [Uint8Array.of(CLUSTER_MARK, ...encode(cluster))] : []),
    ],
  ];
  return encodeRecord(HEAD_KEY, body, FORMAT_VERSION);
}

const bytesOf = (name: string): Uint8Array => Uint8Array.from(name, (unit) => unit.charCodeAt(0));
const nameOf = (bytes: Uint8Array): string => String.fromCharCode(...bytes);

/** The records that a start reads from the database of the rows. */
export interface FoundRows {
  get(key: string): Uint8Array | null;
  /** All rows from `from` to `before`. */
  between(from: string, before: string): readonly Put[];
}

/** Reads the state in the rows of a data directory. Returns null if there is no usable one. */
export function recoverRows(found: FoundRows, incarnation: string): SavedRows | null {
  const record = found.get(HEAD_KEY);
  const opened = record === null ? null : openRecord(HEAD_KEY, record);
  if (opened?.status !== 'intact') return null;

  const read = field.readOrNull(() => {
    const [owner, snapshot, clusterTime, level, hi, lo, list] = field.tuple(opened.body, 7);
    const dropped = field.list(list).map((name) => field.bytes(name));
    const cluster = dropped.at(-1)?.[0] === CLUSTER_MARK ? dropped.pop()?.subarray(1) : undefined;
    return {
      owner: field.text(owner),
      saved: {
        snapshot: shape.readSnapshot(snapshot),
        clusterTime: field.natural(clusterTime),
        level: field.natural(level),
        digest: { hi: field.natural(hi), lo: field.natural(lo) },
        dropped: dropped.map(nameOf),
        ...(cluster && { cluster: decodeOrThrow(cluster) as SavedRows['saved']['cluster'] }),
      },
    };
  });

  if (read?.owner !== incarnation) return null;
  if (spaceIn(found) === null) return null;
  const sessions = openRows(found.between('s', 't'));
  const isUnusable = found.get(UNUSABLE_KEY) !== null;
  return sessions && { saved: read.saved, sessions, ...(isUnusable && { isUnusable }) };
}
