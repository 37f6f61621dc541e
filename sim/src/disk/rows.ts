/**
 * The rows of a state on disk on a simulated disk: the production code over a table that stores
 * objects, or over a simulated LevelDB. This file decides when things happen.
 */

import type { RecoveredMember, Row, RowStore } from '../../../packages/replica/src/index.ts';
import {
  type Batch,
  type FoundRows,
  HEAD_KEY,
  isTableWhole,
  type Page,
  type Place,
  type Put,
  type RowEngine,
  recoverRows,
  SPACE_KEY,
  spaceIn,
  tablesOf,
  type WriteFailure,
} from '../../../packages/store/src/index.ts';
import type { RowStep, StorePart } from '../plan/observer.ts';
import { ContentTable } from './contents.ts';
import type { DiskHost, DiskOptions } from './disk.ts';
import type { TransientFault } from './disk-faults.ts';
import { SimulatedFiles } from './files.ts';
import { repairManifest, SimulatedLevel } from './leveldb.ts';
import { RowsAudit } from './rows-audit.ts';
import { ReadBackRows } from './rows-read-back.ts';
import { storeViolation } from './store-violation.ts';

type Done = (failure: WriteFailure | null) => void;

/** The stored rows. */
interface Table extends Pick<FoundRows, 'get'> {
  /** Returns the keys from `first` to `last` in order. */
  keys(first?: string, last?: string): Iterable<string>;
  /** Starts a write. The returned function makes it durable. */
  write(batch: Batch): () => void;
  clear(): void;
  crash(fate: 'kept' | 'dropped' | 'torn'): void;
  /** Returns a function that rolls the table back to now. Absent on a disk without bytes. */
  copy?(): () => void;
  /** Opens the table. Returns false if it is damaged. */
  open(): boolean;
  /** Does one step of background work. Returns false if there is none. */
  work(): boolean;
}

/** A table of objects, in which a batch is written completely or not at all. */
class ObjectTable implements Table {
  #rows = new Map<string, Uint8Array>();
  #flight: (() => void) | null = null;

  get(key: string): Uint8Array | null {
    return this.#rows.get(key) ?? null;
  }

  keys(first = '', last = '\uffff'): Iterable<string> {
    return [...this.#rows.keys()].filter((key) => key >= first && key <= last).sort();
  }

  write({ deletes, puts }: Batch): () => void {
    // A write in progress must not bring back rows that `clear` has deleted.
    const rows = this.#rows;
    const settle = (): void => {
      this.#flight = null;
      for (const key of deletes) rows.delete(key);
      for (const { key, value } of puts) rows.set(key, value);
    };
    this.#flight = settle;
    return settle;
  }

  clear(): void {
    this.#rows = new Map();
  }

  crash(fate: 'kept' | 'dropped' | 'torn'): void {
    if (fate === 'kept') this.#flight?.();
    this.#flight = null;
  }

  open(): boolean {
    return true;
  }

  work(): boolean {
    return false;
  }
}

class LevelTable implements Table {
  readonly files: SimulatedFiles;
  readonly #writeBuffer: number;
  #level: SimulatedLevel;

  constructor(host: DiskHost, writeBuffer: number) {
    this.files = new SimulatedFiles((purpose) => host.draw(`rows/${purpose}`));
    this.#writeBuffer = writeBuffer;
    this.#level = SimulatedLevel.create(this.files, writeBuffer, []);
  }

  get(key: string): Uint8Array | null {
    const value = this.#level.read(key);
    return value === 'EIO' ? new Uint8Array(0) : value;
  }

  keys(first?: string, last?: string): Iterable<string> {
    return this.#level.keys(first, last);
  }

  write(batch: Batch): () => void {
    this.#level.append(batch);
    return () => {
      this.#level.syncLog();
      // The log file may be new.
      this.files.syncNames();
    };
  }

  /** Replaces the database durably, as the production code does by switching folders. */
  clear(): void {
    this.files.clear();
    this.#level = SimulatedLevel.create(this.files, this.#writeBuffer, []);
    this.files.syncNames();
  }

  crash(fate: 'kept' | 'dropped' | 'torn'): void {
    if (fate === 'torn') this.#level.interruptWork();
    this.files.crash(() => fate);
  }

  copy(): () => void {
    return this.files.copy();
  }

  open(): boolean {
    const tables = tablesOf(this.files);
    if (!tables?.every((name) => isTableWhole(this.files, name))) return false;
    repairManifest(this.files);
    this.#level = SimulatedLevel.open(this.files, this.#writeBuffer);
    return true;
  }

  work(): boolean {
    if (!this.#level.hasWork) return false;
    this.#level.work();
    return true;
  }
}

/** Small limits, so that short runs store values outside their rows, and free their space. */
const CONTENTS = { shortest: 12, spare: 500, rows: 20, movedBytes: 300, pageBytes: 1000 };

export class SimulatedRows implements RowEngine {
  readonly #host: DiskHost;
  readonly #faults: TransientFault;
  readonly #incarnation: string;
  readonly #table: Table;
  #contents = new ContentTable();
  readonly #views = new Map<number, ReadonlyMap<string, Uint8Array>>();
  #lastView = 0;
  #store: ReadBackRows | null = null;
  readonly #audit: RowsAudit;
  /** The number of operations in progress. */
  #operations = 0;
  /**
   * Whether the state was saved since the start and since the last failure. Only a save resumes the
   * cleanup.
   */
  #hasSaved = false;
  #isWorking = false;
  /** True if the next row that is read has a flipped bit. */
  #isDamaged = false;
  /** With tables: the value that each row had before its last write. */
  readonly #earlier = new Map<string, Uint8Array>();
  /** The rows that are read with that value, since the key of the later one has a flipped bit. */
  readonly #hidden = new Set<string>();
  step: RowStep | null = null;

  /**
   * `writeBuffer` is the size of LevelDB's write buffer, or null for a disk that stores objects.
   */
  constructor(
    { host, incarnation }: DiskOptions,
    faults: TransientFault,
    writeBuffer: number | null,
  ) {
    this.#host = host;
    this.#faults = faults;
    this.#incarnation = incarnation;
    this.#table = writeBuffer === null ? new ObjectTable() : new LevelTable(host, writeBuffer);
    this.#audit = new RowsAudit(host, this.#table, incarnation);
  }

  get isBusy(): boolean {
    return this.#operations > 0;
  }

  get isIntact(): boolean {
    return !this.#isDamaged && this.#hidden.size === 0 && this.#contents.areIntact;
  }

  get stored(): ReadonlyMap<string, Row> | null {
    return this.#store?.stored ?? null;
  }

  /** Checks an idle store. Without `isUsed`, the member has a snapshot of its state in memory. */
  audit(isUsed: boolean): void {
    if (!isUsed) this.#audit.checkEmpty();
    else if (this.#hasSaved)
      this.#audit.checkAtRest(this.#contents, CONTENTS.spare, this.#views.size > 0);
  }

  /** Opens the store. Call it once per boot, since a store starts freeing space at once. */
  open(): RowStore {
    this.#audit.reset();
    const names = this.#table.keys('m', 'n');
    this.#store = new ReadBackRows(this, this.#host, this.#incarnation, CONTENTS, names);
    return this.#store;
  }

  crash(fate: 'kept' | 'dropped' | 'torn'): void {
    this.#table.crash(fate);
    this.#contents.crash(fate);
    this.#views.clear();
    this.#operations = 0;
    this.#hasSaved = false;
    this.step = null;
    this.#isWorking = false;
  }

  copy(): () => void {
    const table = this.#table.copy?.();
    const contents = this.#contents;
    const rollBack = contents.copy();
    return () => {
      table?.();
      rollBack();
      this.#contents = contents;
    };
  }

  /**
   * Copies a part of the state, or returns null if there is no state on disk. The returned function
   * restores the copy. It returns false if the rows were cleared since, because new rows live in
   * another folder.
   */
  copyPart(part: StorePart): (() => boolean) | null {
    if (this.#table.get(HEAD_KEY) === null) return null;
    const contents = this.#contents;
    const rollBack =
      part === 'state' ? this.copy() : part === 'rows' ? this.#table.copy!() : contents.copy();
    return () => {
      if (part !== 'state' && contents !== this.#contents) return false;
      rollBack();
      return true;
    };
  }

  /** Deletes a part of the state. Returns false if there is no state on disk. */
  lose(part: StorePart): boolean {
    if (this.#table.get(HEAD_KEY) === null) return false;
    if (part !== 'contents') this.#table.clear();
    if (part !== 'rows') this.#contents = new ContentTable();
    return true;
  }

  /** Recovers the rows, or returns null if they hold no usable state. `attachTo` must follow. */
  recover(): RecoveredMember['rows'] | null {
    // A start verifies all tables and contents.
    const isWhole = this.isIntact && this.#table.open();
    const space = isWhole ? spaceIn(this.#table) : null;
    const isThere = space !== null && this.#contents.covers(space);
    // The production engine also drops these when it opens its files.
    if (isThere) this.#contents.drop(space.first);
    return isThere ? recoverRows(this.#found(), this.#incarnation) : null;
  }

  /** Attaches the rows to a member that boots from them, and clears them otherwise. */
  attachTo(member: RecoveredMember, rows: RecoveredMember['rows'] | null): RecoveredMember {
    if (rows && member.core.snapshot === rows.saved.snapshot) return { ...member, rows };
    this.#empty();
    return member;
  }

  rot(): void {
    this.#isDamaged = true;
  }

  /** Damages a row or a content. Returns false if there is no state on disk. */
  rotRowOrContent(): boolean {
    if (this.#table.get(HEAD_KEY) === null) return false;
    const draw = (purpose: string): number => this.#host.draw(`rows/${purpose}`);
    for (const key of this.#earlier.size > 0 && draw('keys') % 4 > 0 ? this.#earlier.keys() : []) {
      if (draw('key') % 2 === 0) this.#hidden.add(key);
    }
    if (this.#hidden.size > 0) return true;
    if (draw('rot') % 2 === 0 || !this.#contents.rot(draw('part'), draw('bit'))) this.rot();
    return true;
  }

  #empty(): void {
    this.#isDamaged = false;
    this.#earlier.clear();
    this.#hidden.clear();
    this.#table.clear();
    this.#views.clear();
    this.#audit.reset();
    this.#hasSaved = false;
    this.#contents = new ContentTable();
  }

  #found(): FoundRows {
    return {
      get: (key) => this.#table.get(key),
      between: (from, before) => this.#page(this.#all(from, before), from, before, Infinity).rows,
    };
  }

  // --- calls of the store

  get(key: string): Uint8Array | null {
    const value = this.#hidden.has(key) ? this.#earlier.get(key)! : this.#table.get(key);
    if (value === null || !this.#isDamaged) return value;
    return value.with(value.length - 1, value.at(-1)! ^ 1);
  }

  /** Reads the values at the time of the call, so later writes may complete first. */
  getMany(keys: readonly string[], done: (values: readonly (Uint8Array | null)[]) => void): void {
    const values = keys.map((key) => this.get(key));
    this.#later(this.#faults.readDelay(), () => done(values));
  }

  write(batch: Batch, done: Done): void {
    const failure = this.#faults.takeWriteFailure();
    if (failure !== null) {
      this.#hasSaved = false;
      this.#later(this.#faults.writeDelay(), () => done(failure));
      return;
    }

    this.step = this.#stepOf(batch);
    const isCollecting =
      this.step === 'contents-moving' && batch.puts.some(({ key }) => key === SPACE_KEY);
    if (isCollecting && this.#contents.end <= CONTENTS.spare) {
      throw storeViolation(
        this.#host,
        'S25.collect',
        `moves stored values to free space, although they take only ${this.#contents.end} bytes`,
      );
    }

    if (this.#host.hasTables) this.#keepEarlier(batch);
    const isSaving = this.step === 'rows-pending';
    const settle = this.#table.write(batch);
    this.#later(this.#faults.writeDelay() + this.#faults.fsyncDelay(), () => {
      settle();
      if (isSaving) this.#audit.onSaved();
      this.#hasSaved ||= isSaving;
      this.#finish(done);
      this.#work();
    });
  }

  /** Only tables have the checksums that notice an old row before the next verification. */
  #keepEarlier({ puts }: Batch): void {
    for (const { key } of puts) {
      const value = key === HEAD_KEY || this.#hidden.has(key) ? null : this.#table.get(key);
      if (value !== null) this.#earlier.set(key, value);
    }
  }

  append(place: number, contents: Uint8Array, done: Done): void {
    const failure = this.#faults.takeWriteFailure();
    if (failure !== null) {
      this.#hasSaved = false;
      this.#later(this.#faults.writeDelay(), () => done(failure));
      return;
    }
    this.step = 'contents-pending';
    const settle = this.#contents.append(place, contents);
    this.#later(this.#faults.writeDelay() + this.#faults.fsyncDelay(), () => {
      settle();
      this.#finish(done);
    });
  }

  contentAt(place: Place): Uint8Array | null {
    return this.#contents.at(place);
  }

  contentsAt(
    places: readonly Place[],
    done: (contents: readonly (Uint8Array | null)[]) => void,
  ): void {
    const bytes = places.reduce((sum, { length }) => sum + length, 0);
    if (places.length > 1 && bytes > CONTENTS.pageBytes) {
      throw storeViolation(
        this.#host,
        'S22.page',
        `reads ${bytes} bytes of stored values at once, although the limit is ${CONTENTS.pageBytes} bytes`,
      );
    }
    this.#later(this.#faults.readDelay(), () =>
      done(places.map((place) => this.#contents.at(place))),
    );
  }

  drop(before: number): void {
    this.#contents.drop(before);
  }

  clear(done: Done): void {
    this.#empty();
    this.step = 'rows-clearing';
    this.#later(this.#faults.fsyncDelay(), () => this.#finish(done));
  }

  #stepOf({ puts }: Batch): RowStep {
    if (puts.some(({ key }) => key === HEAD_KEY)) return 'rows-pending';
    return this.#table.get(HEAD_KEY) === null ? 'rows-filling' : 'contents-moving';
  }

  #finish(done: Done): void {
    this.step = null;
    done(null);
  }

  read(
    view: number,
    from: string,
    before: string,
    limit: number,
    done: (page: Page | null) => void,
  ): void {
    this.#later(this.#faults.readDelay(), () => {
      const rows = view === 0 ? this.#all(from, before) : this.#views.get(view);
      done(rows === undefined ? null : this.#page(rows, from, before, limit));
    });
  }

  freeze(): number {
    this.#lastView += 1;
    this.#views.set(this.#lastView, new Map(this.#all()));
    return this.#lastView;
  }

  release(view: number): void {
    this.#views.delete(view);
  }

  /** Yields rows lazily, so that only those that are used are read. */
  *#all(from?: string, before?: string): Iterable<readonly [string, Uint8Array]> {
    for (const key of this.#table.keys(from, before)) yield [key, this.get(key)!];
  }

  #page(
    all: Iterable<readonly [string, Uint8Array]>,
    from: string,
    before: string,
    limit: number,
  ): Page & { readonly rows: readonly Put[] } {
    const rows: Put[] = [];
    for (const [key, value] of all) {
      if (key < from || key >= before) continue;
      if (rows.length === limit) return { rows, isLast: false };
      rows.push({ key, value });
    }
    return { rows, isLast: true };
  }

  #work(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#later(this.#faults.writeDelay() + this.#faults.fsyncDelay(), () => {
      this.#isWorking = false;
      if (!this.#faults.isFull && this.#table.work()) this.#work();
    });
  }

  #later(delay: number, action: () => void): void {
    this.#operations += 1;
    const act = (): void => {
      if (this.#faults.holds(act)) return;
      this.#operations -= 1;
      action();
      if (!this.isBusy && this.#store?.isWriting)
        throw storeViolation(
          this.#host,
          'S23.wake-up',
          'leaves a write of rows waiting, although its disk is idle',
        );
    };
    this.#host.after(delay, act);
  }
}
