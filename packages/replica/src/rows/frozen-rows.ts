/**
 * Reads a frozen view of the rows page by page, and yields it as the pieces of a snapshot. The
 * pieces are the same as for a state in memory.
 */
import { decodeOrThrow } from '../../../codec/src/index.ts';
import { snapshotHeader } from '../contract/cluster-state.ts';
import type { RowStore, SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import {
  encodePiece,
  HEADER,
  MACHINE,
  type PieceKind,
  SESSIONS,
  SESSIONS_PER_PIECE,
} from '../contract/snapshot-stream.ts';
import { type FrozenSession, isUnexpired } from '../sessions/sessions.ts';
import type { RowCheck } from './row-check.ts';
import { AFTER_MACHINE_ROWS, AFTER_SESSION_ROWS, MACHINE_ROWS, SESSION_ROWS } from './row-names.ts';
import type { RowReads } from './row-reads.ts';

const NO_BYTES = new Uint8Array(0);

export class FrozenRows implements Iterator<Uint8Array | null, undefined> {
  readonly #store: RowStore;
  readonly #reads: Pick<RowReads, 'read' | 'forget'>;
  readonly #view: number;
  readonly #ownsView: boolean;
  readonly #machine: MachineOnDisk;
  readonly #encode: ReturnType<MachineOnDisk['encoder']>;
  readonly #dropped: readonly string[];
  readonly #clusterTime: number;
  readonly #onReleased: (frozen: FrozenRows) => void;
  readonly #pieces: Uint8Array[] = [];
  #isReading = false;
  /** Token of the last read. */
  #reading = 0;
  /** Null until the first page has arrived. */
  #readNext: (() => void) | null = null;
  #isRead = false;
  #isReleased = false;
  #isReplaced = false;
  /** Called when there is another piece, or the end, after `next` returned null. */
  onMore: () => void = () => {};
  /** Called with each chunk of the state machine before it is encoded. */
  onChunk: (chunk: unknown) => void = () => {};
  /** It sees the rows as they are read, and has ended before the last piece is returned. */
  check: RowCheck | null = null;
  /** False if the rows are read only for `check`. Each page then yields one empty piece. */
  hasBytes = true;
  /** Replaces the first chunk of the state machine. */
  firstChunk: unknown;

  /** `view` is a view that the caller has frozen and will release, or 0 to freeze a new one. */
  constructor(
    store: RowStore,
    reads: Pick<RowReads, 'read' | 'forget'>,
    machine: MachineOnDisk,
    saved: SavedState,
    onReleased: (frozen: FrozenRows) => void = () => {},
    view = 0,
  ) {
    this.#store = store;
    this.#onReleased = onReleased;
    this.#reads = reads;
    this.#ownsView = view === 0;
    this.#view = view || store.freeze();
    this.#machine = machine;
    this.#encode = machine.encoder();
    this.#dropped = saved.dropped;
    this.#clusterTime = saved.clusterTime;
    this.#pieces.push(
      encodePiece(HEADER, snapshotHeader(saved.level, saved.clusterTime, saved.cluster)),
    );
    this.#readSessions(SESSION_ROWS);
  }

  /**
   * Returns the next piece, or null while it is being read. Throws if another state has replaced
   * this one meanwhile.
   */
  next(): IteratorResult<Uint8Array | null, undefined> {
    if (this.#isReplaced) throw new Error('the state was replaced while it was being read');
    const piece = this.#pieces.shift();
    if (piece !== undefined) return { done: false, value: piece };
    if (this.#isRead || this.#isReleased) return { done: true, value: undefined };
    if (!this.#isReading) this.#readNext?.();
    return { done: false, value: null };
  }

  return(): IteratorResult<Uint8Array | null, undefined> {
    this.#release();
    return { done: true, value: undefined };
  }

  /** Ends the reading, because the rows are about to be deleted. */
  replace(): void {
    if (this.#isReleased) return;
    this.#isReplaced = true;
    this.#release();
    this.onMore();
  }

  #readSessions(from: string): void {
    this.#read(from, AFTER_SESSION_ROWS, SESSIONS_PER_PIECE, (page, isLast) => {
      const sessions = page
        .map(({ value }) => decodeOrThrow(value) as FrozenSession)
        .filter((session) => isUnexpired(session, this.#clusterTime));
      if (sessions.length > 0) this.#add(SESSIONS, sessions);
      const last = page.at(-1)?.key;
      this.#readNext = () =>
        isLast ? this.#readRows(MACHINE_ROWS) : this.#readSessions(`${last}\0`);
    });
  }

  #readRows(from: string): void {
    this.#read(from, AFTER_MACHINE_ROWS, undefined, (page, isLast) => {
      const last = page.at(-1)?.key.slice(MACHINE_ROWS.length);
      const next = isLast ? '' : this.#keyAfter(last!);
      this.#readNext = () => this.#readRows(MACHINE_ROWS + next);
      // The disk reads the next page while this one is encoded and used.
      if (!isLast && this.#pieces.length === 0) this.#readNext();

      const rows = page.filter(
        ({ key }) => !this.#dropped.some((prefix) => key.startsWith(prefix)),
      );
      const own = rows.map(({ key, value, content }) => ({
        key: key.slice(MACHINE_ROWS.length),
        value,
        content,
      }));
      this.check?.takeRows(own);
      for (const chunk of this.#encode(own)) {
        this.onChunk(chunk);
        this.#add(MACHINE, this.firstChunk ?? chunk);
        this.firstChunk = undefined;
      }
      if (!this.hasBytes) this.#pieces.push(NO_BYTES);

      if (!isLast) return;
      this.#isRead = true;
      this.#release();
      this.check?.end();
    });
  }

  #keyAfter(key: string): string {
    const needed = this.check?.indexes ? undefined : this.#machine.encodedAfter?.(key);
    return needed ?? `${key}\0`;
  }

  #add(kind: PieceKind, value: unknown): void {
    this.check?.take({ kind, value });
    if (this.hasBytes) this.#pieces.push(encodePiece(kind, value));
  }

  #read(
    from: string,
    before: string,
    most: number | undefined,
    take: (page: readonly Row[], isLast: boolean) => void,
  ): void {
    this.#isReading = true;
    const arrived = (page: readonly Row[], isLast: boolean): void => {
      this.#isReading = false;
      take(page, isLast);
      this.onMore();
    };
    this.#reading = this.#reads.read(this.#view, from, before, arrived, most);
  }

  #release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    // A read fails when its view is released.
    this.#reads.forget(this.#reading);
    if (this.#ownsView) this.#store.release(this.#view);
    this.#onReleased(this);
  }
}
