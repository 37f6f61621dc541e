/**
 * The rows as a state machine on disk sees them: first the writes that are not durable yet, then a
 * bounded cache, then the disk. Single rows are read synchronously. A range is loaded before the
 * call that needs it, since LevelDB has no synchronous range reads.
 *
 * Invariant: a written row is dropped from memory only once a read of the disk would return it.
 */
import { PackedMap, Recent } from '../../../basics/src/index.ts';
import { sameBytes } from '../../../codec/src/index.ts';
import type { RowBatch, RowStore } from '../contract/ports.ts';
import type { Row, RowRange, Rows } from '../contract/rows.ts';
import type { MemberStopped } from '../contract/stopped.ts';
import { loadArea } from './load-area.ts';
import type { RowArea } from './row-area.ts';
import { MACHINE_ROWS } from './row-names.ts';
import type { RowReads } from './row-reads.ts';
import { RowWrites } from './row-writes.ts';

/** Each row costs memory and time besides its bytes. */
const ROW_OVERHEAD = 100;

const byKey = (one: Row, other: Row): number => (one.key < other.key ? -1 : 1);

export class RowTable implements Rows {
  readonly cacheBytes: number;
  readonly #store: RowStore;
  readonly #reads: RowReads;
  readonly #newCache: () => Recent<Uint8Array>;
  #cache: Recent<Uint8Array>;
  /** The last row found missing. Creating a row usually looks it up several times. */
  #missing: string | null = null;
  #misses = 0;
  #unwritten = new RowWrites();
  /** The writes of the batch that is on its way to the disk. */
  #inFlight = new RowWrites();
  /** Size of the unwritten rows. */
  bytes = 0;
  /** Name prefixes whose rows count as deleted. */
  #dropped: readonly string[] = [];
  /** The ranges for the next call of the state machine. */
  #areas: RowArea[] | null = null;
  #isLoading = false;
  /** The pages that were read for the latest call. */
  #pages = 0;

  constructor(
    store: RowStore,
    reads: RowReads,
    cacheBytes: number,
    dropped: readonly string[],
    machineShare = 1 / 4,
  ) {
    this.#store = store;
    this.#reads = reads;
    this.cacheBytes = machineShare * cacheBytes;
    this.#newCache = () => new Recent(() => new PackedMap((cacheBytes - this.cacheBytes) / 2));
    this.#cache = this.#newCache();
    this.#dropped = dropped;
  }

  // --- for the machine

  get(key: string): Uint8Array | undefined {
    const name = MACHINE_ROWS + key;
    if (this.#isDropped(name)) return undefined;
    const pending = this.#pending(name);
    if (pending !== undefined) return pending?.value;
    const cached = this.#cache.get(name);
    if (cached !== undefined) return cached;
    if (name === this.#missing) return undefined;
    this.#misses += 1;
    const value = this.#store.get(name);
    if (value === undefined) this.#missing = name;
    else this.#cache.add(name, value);
    return value;
  }

  content(key: string): Uint8Array | undefined {
    const name = MACHINE_ROWS + key;
    if (this.#isDropped(name)) return undefined;
    const pending = this.#pending(name);
    return pending === undefined ? this.#store.content(name) : pending?.content;
  }

  put(key: string, value: Uint8Array, content?: Uint8Array): void {
    const name = MACHINE_ROWS + key;
    this.write(name, value, content);
    // The value beside a content is its metadata, which the next write of the row reads.
    if (content === undefined) this.#cache.replace(name, value);
    else this.#cache.offer(name, value);
    if (this.#areas === null) return;
    for (const area of this.#areas) area.write(key, { key, value, content });
  }

  delete(key: string): void {
    const name = MACHINE_ROWS + key;
    this.write(name, null);
    if (this.#areas !== null) for (const area of this.#areas) area.write(key, undefined);
  }

  drop(prefix: string): void {
    const name = MACHINE_ROWS + prefix;
    // The sweep removes only the rows that it finds on the disk from the cache.
    for (const unwritten of this.#unwritten.drop(name)) this.#cache.delete(unwritten);
    this.#dropped = [...this.#dropped, name];
  }

  range(range: RowRange): readonly Row[] {
    if (range.from >= range.before) return [];
    for (const area of this.#areas ?? []) {
      if (range.from < area.from || range.from > area.reached) continue;
      const found = area.range(range);
      if (found !== null) return found;
    }
    throw new Error(
      `the rows from ${JSON.stringify(range.from)} were not loaded: ranges() must name all that the call reads`,
    );
  }

  damaged(key: string): MemberStopped | undefined {
    return this.#store.damaged(MACHINE_ROWS + key);
  }

  clearCache(): void {
    this.#cache = this.#newCache();
  }

  // --- for the driver

  write(name: string, value: Uint8Array | null, content?: Uint8Array): void {
    if (name === this.#missing) this.#missing = null;
    if (value === null) this.#cache.delete(name);
    this.#unwritten.set(name, value && { key: name, value, content });
    this.bytes += ROW_OVERHEAD + name.length + (value?.length ?? 0) + (content?.length ?? 0);
  }

  /** The number of single rows that were not in memory, since the last call. */
  takeMisses(): number {
    const misses = this.#misses;
    this.#misses = 0;
    return misses;
  }

  prefetch(keys: readonly string[]): void {
    const names = keys.map((key) => MACHINE_ROWS + key).filter((name) => !this.#cache.has(name));
    if (names.length > 0) this.#store.prefetch(names.sort());
  }

  get dropped(): readonly string[] {
    return this.#dropped;
  }

  /** Forgets a dropped prefix, whose rows the writes so far have all deleted. */
  swept(prefix: string): void {
    this.#dropped = this.#dropped.filter((one) => one !== prefix);
  }

  /** Whether the ranges for the next call are being loaded or are waiting for that call. */
  get isHeld(): boolean {
    return this.#isLoading || this.#areas !== null;
  }

  /** Grows while a long scan is read. It stays 0 for short ones, however many follow each other. */
  get scanProgress(): number {
    return this.#pages >> 6;
  }

  get isLoading(): boolean {
    return this.#isLoading;
  }

  /**
   * Whether the ranges are loaded. If not, call `load`, and ask again once `isLoading` is false.
   */
  hasLoaded(): boolean {
    return this.#areas !== null;
  }

  /** Reads the ranges for the next call. Nothing may be written until then. */
  load(ranges: readonly RowRange[]): void {
    this.#isLoading = true;
    this.#pages = 0;
    this.#loadNext(ranges, []);
  }

  /** Releases the ranges after the call that needed them. */
  unload(): void {
    this.#areas = null;
  }

  #loadNext(ranges: readonly RowRange[], areas: RowArea[]): void {
    const range = ranges[areas.length];
    if (range === undefined) {
      this.#areas = areas;
      this.#isLoading = false;
      return;
    }
    loadArea(range, {
      reads: this.#reads,
      writes: [this.#unwritten, this.#inFlight],
      isDropped: (name) => this.#isDropped(name),
      onPage: () => {
        this.#pages += 1;
      },
      onLoaded: (area) => this.#loadNext(ranges, [...areas, area]),
    });
  }

  /** Returns a row that the database does not have yet, or null if its deletion is pending. */
  #pending(name: string): Row | null | undefined {
    const newest = this.#unwritten.get(name);
    return newest === undefined ? this.#inFlight.get(name) : newest;
  }

  #isDropped(name: string): boolean {
    return this.#dropped.some((prefix) => name.startsWith(prefix));
  }

  /** Takes the unwritten rows for the next batch. The previous batch must be durable. */
  take(): Pick<RowBatch, 'deletes' | 'puts'> {
    this.#inFlight = this.#unwritten;
    this.#unwritten = new RowWrites();
    this.bytes = 0;
    const deletes: string[] = [];
    const puts: Row[] = [];
    for (const [key, row] of this.#inFlight) {
      if (row === null) deletes.push(key);
      else puts.push(row);
    }
    // Databases write and recover sorted rows faster.
    return { deletes, puts: puts.sort(byKey) };
  }

  /** Returns all changes that the database does not have yet, by name. A deleted row is null. */
  unsaved(): ReadonlyMap<string, Row | null> {
    return new Map([...this.#inFlight, ...this.#unwritten]);
  }

  /** Returns the machine's rows by key, given those that the database has. */
  over(stored: ReadonlyMap<string, Row>): Map<string, Row> {
    const rows = new Map<string, Row>();
    for (const layer of [stored, this.#inFlight, this.#unwritten]) {
      for (const [name, row] of layer) {
        if (!name.startsWith(MACHINE_ROWS) || this.#isDropped(name)) continue;
        if (row === null) rows.delete(name.slice(MACHINE_ROWS.length));
        else rows.set(name.slice(MACHINE_ROWS.length), row);
      }
    }
    return rows;
  }

  /** See `StateMachine.auditCaches`. */
  audit(rows: ReadonlyMap<string, Row>): string | null {
    const stored = (name: string) => rows.get(name.slice(MACHINE_ROWS.length))?.value;
    if (this.#missing !== null && stored(this.#missing)) return 'the note of a missing row';
    for (const name of this.#cache.keys()) {
      const [cached, value] = [this.#cache.peek(name)!, stored(name)];
      if (this.#isDropped(name) || (value && sameBytes(value, cached))) continue;
      return `the cached row ${JSON.stringify(name)}`;
    }
    return this.#unwritten.audit() ?? this.#inFlight.audit();
  }

  /** Called when the last batch is durable. */
  written(): void {
    this.#inFlight = new RowWrites();
  }

  /** Discards everything, because the row store is being cleared. */
  clear(): void {
    this.#unwritten = new RowWrites();
    this.#inFlight = new RowWrites();
    this.bytes = 0;
    this.#dropped = [];
    this.#areas = null;
    this.#isLoading = false;
    this.#cache.clear();
  }
}
