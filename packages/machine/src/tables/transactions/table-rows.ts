/**
 * One table as one transaction sees it: the rows that it has read or set, and their index entries.
 */
import { decodeOrThrow, encode, isSet } from '../../../../codec/src/index.ts';
import { Rejection } from '../../rejection.ts';
import { propertyStep } from '../../values/kinds.ts';
import { Cursor } from '../rows/cursor.ts';
import {
  AFTER,
  decodeKey,
  encodeKey,
  endOfKey,
  isKey,
  type Key,
  type KeyPart,
  lengthOfKey,
} from '../rows/keys.ts';
import { EMPTY, type ListedRow } from '../rows/layout.ts';
import { recordOf, type TableRecord } from './catalog.ts';
import { type Cell, Cells } from './cells.ts';
import {
  type IndexDeclaration,
  lackedUniqueIndex,
  migrated,
  nameOfIndex,
  type TableDeclaration,
} from './declarations.ts';
import { DecodedRow } from './decoded-row.ts';
import { copyKey, isSameKey, without } from './index-keys.ts';
import {
  keyTooLong,
  MAX_ENTRY_BYTES_OF_ROW,
  MAX_KEY_LENGTH,
  MAX_KEYS_OF_ROW,
  tooManyKeys,
} from './limits.ts';
import {
  assertKey,
  assertNoLongerKeys,
  assertNotRepeated,
  isNextPage,
  type Range,
  type Scan,
  scanOf,
} from './range.ts';
import { encodeStored, isSameBytes, type StoredRow } from './stored-row.ts';
import type { Transaction } from './transaction.ts';

/**
 * The transaction needs an index that is not built yet, or initial rows that are not written yet.
 */
export class IndexNotBuilt extends Error {}

/** The row to which an index entry refers: its encoded key, and its name. */
interface Indexed {
  readonly id: string;
  readonly name: string;
}

export class TableRows {
  readonly #transaction: Transaction;
  readonly #table: TableDeclaration;
  /** The table's record in the catalog. It is undefined until a leader has declared the table. */
  readonly #record: TableRecord | undefined;
  readonly #cells = new Cells();
  /** Rows of a version below this one need a migration. */
  readonly #currentVersion: number;
  /** The rows whose index keys may have changed since an index was last read. */
  readonly #movable = new Set<Cell>();
  /** The row that the background migration has reached. */
  #rewritten: Cell | null = null;
  #added = 0;

  constructor(transaction: Transaction, table: TableDeclaration) {
    this.#transaction = transaction;
    this.#table = table;
    this.#record = recordOf(transaction.context.catalog, table.name);
    this.#currentVersion = this.#versionOfCurrentRows();
    if (
      this.#record === undefined &&
      table.initialRows.length > 0 &&
      transaction.context.mode === 'read'
    ) {
      transaction.fail(new IndexNotBuilt(`the leader has not created ${table.name} yet`));
    }
  }

  get objects(): unknown[] {
    return this.#cells.all.map(({ value }) => value);
  }

  get size(): number {
    const count = this.#transaction.read(this.#table.layout.count);
    return (count === undefined ? 0 : (decodeOrThrow(count) as number)) + this.#added;
  }

  /** Returns undefined if there is no such row. */
  find(key: unknown): Cell | undefined {
    if (!isKey(key) || lengthOfKey(key) > MAX_KEY_LENGTH) return undefined;
    const cell = this.cellAt(encodeKey(key));
    return cell.isThere ? cell : undefined;
  }

  set(key: unknown, value: unknown): void {
    this.#assertWritable();
    const cell = this.cellAt(this.#encodeKey(key, this.#table.property));
    cell.value = value;
    this.#setThere(cell, true);
  }

  delete(cell: Cell): void {
    this.#assertWritable();
    cell.value = undefined;
    this.#setThere(cell, false);
  }

  #assertWritable(): void {
    if (this.#transaction.context.mode === 'write') return;
    throw new TypeError(
      `only commands and the run() of a timer can change ${this.#table.property}`,
    );
  }

  #setThere(cell: Cell, isThere: boolean): void {
    if (cell.isThere !== isThere) {
      this.#added += isThere ? 1 : -1;
      this.#transaction.setVisible(this.#table.layout.rows + cell.id, isThere);
    }
    cell.isThere = isThere;
    cell.isDecoded = true;
    if (this.#table.indexes.length > 0) this.#movable.add(cell);
  }

  cellAt(id: string): Cell {
    const known = this.#cells.get(id);
    if (known !== undefined) return known;
    const bytes = this.#transaction.read(this.#table.layout.rows + id);
    return this.#cells.add(this.#newCell(id, bytes && new DecodedRow(id, bytes)));
  }

  /** Like `cellAt`, for a row that a cursor has found. `isNew` says that it has no cell. */
  #cellOf(row: ListedRow, isNew: boolean): Cell {
    let stored = row.decoded as DecodedRow | null;
    const id = stored?.id ?? row.name.slice(this.#table.layout.rows.length);
    const known = isNew ? undefined : this.#cells.get(id);
    if (known !== undefined) return known;
    if (stored === null) {
      const bytes = row.value ?? this.#transaction.peek(row.name);
      if (bytes === undefined) return this.cellAt(id);
      stored = new DecodedRow(id, bytes);
      row.decoded = stored;
    }
    this.#transaction.countRead(stored.length);
    return this.#cells.add(this.#newCell(id, stored));
  }

  /** Like `cellAt`, for the row of an index entry whose key begins at `start`. */
  #cellOfEntry(entry: ListedRow, start: number): Cell {
    const known = entry.decoded as Indexed | null;
    if (known !== null) {
      const cell = this.#cells.get(known.id);
      if (cell !== undefined) return cell;
      const row = this.#transaction.peekListed(known.name);
      return row === undefined ? this.cellAt(known.id) : this.#cellOf(row, true);
    }
    // The row enters the cache only if a later scan finds this entry there.
    const id = entry.name.slice(endOfKey(entry.name, start));
    entry.decoded = { id, name: this.#table.layout.rows + id } satisfies Indexed;
    return this.cellAt(id);
  }

  #newCell(id: string, stored: DecodedRow | undefined): Cell {
    return {
      id,
      key: null,
      stored,
      isThere: stored !== undefined,
      isDecoded: false,
      value: undefined,
      original: stored && !this.#isEarlier(stored) ? stored.value : undefined,
      entries: stored?.entries ?? [],
      indexKeys: null,
    };
  }

  valueOf(cell: Cell): unknown {
    if (cell.isDecoded) return cell.value;
    const isWritable = this.#transaction.context.mode === 'write';
    cell.value = this.#decode(cell);
    // A row that was migrated only to be read counts as unchanged. Otherwise a scan would exceed
    // the limit on changed rows.
    if (isWritable && cell !== this.#rewritten) cell.original ??= this.encodeValue(cell);
    cell.isDecoded = true;
    if (isWritable && this.#table.indexes.length > 0) this.#movable.add(cell);
    return cell.value;
  }

  #isEarlier({ version }: StoredRow): boolean {
    return version < this.#currentVersion;
  }

  #versionOfCurrentRows(): number {
    if (this.#table.isBuiltIn) return 0;
    const { declarations, catalog } = this.#transaction.context;
    // If this version does not migrate the table, an earlier migration may still be unfinished.
    const { version } = declarations.migrations.has(this.#table.name) ? declarations : catalog;
    return (this.#record?.version ?? 0) < version ? version : 0;
  }

  #decode({ id, stored }: Cell): unknown {
    const value = stored!.newValue();
    if (!this.#isEarlier(stored!)) return value;
    const { name, property } = this.#table;
    const version = Math.max(stored!.version, this.#record!.version);
    const migrate = this.#transaction.context.declarations.migrations.get(name);
    if (migrate === undefined) {
      throw new Error(`${property} still has rows of version ${version}: keep migrate.${property}`);
    }
    return migrated(property, migrate, value, version, decodeKey(id));
  }

  encodeValue(cell: Cell): Uint8Array {
    return this.#transaction.encode(cell.value, () => this.pathOf(cell.id));
  }

  /** Names a row for an error message, such as `state.accounts.get("ada")`. */
  pathOf(id: string): string {
    return `state${propertyStep(this.#table.property)}.get(${JSON.stringify(decodeKey(id))})`;
  }

  #encodeKey(key: unknown, owner: string): string {
    const valid = assertKey(key, `a key of ${owner}`);
    if (lengthOfKey(valid) > MAX_KEY_LENGTH) this.#transaction.fail(keyTooLong(owner));
    return encodeKey(valid);
  }

  // --- ranges

  /** Like the iterator of a Map, a scan sees rows that are set or deleted while it runs. */
  scan(range?: Range): Generator<Cell, undefined> {
    const { rows } = this.#table.layout;
    let found = 0;
    // A scan finds no row twice. So if all cells are those that it has found, the next one is new.
    const cellOf = (row: ListedRow): Cell => this.#cellOf(row, found++ === this.#cells.all.length);
    return this.#cellsIn(this.#scanOf(rows, range), cellOf);
  }

  /**
   * Visits a row only under the keys that it had at its first visit, so the scan ends even if the
   * handler moves rows further along the index.
   */
  scanIndex(index: IndexDeclaration, range?: Range): Generator<Cell, undefined> {
    const start = this.#table.layout.entries.length;
    const visited = new Map<Cell, readonly string[]>();
    const hasMoved = (cell: Cell, name: string): boolean => {
      const entries = visited.get(cell);
      if (entries === undefined) visited.set(cell, cell.entries);
      return entries?.includes(name.slice(start, -cell.id.length)) === false;
    };
    const cellOf = (entry: ListedRow): Cell =>
      this.#cellOfEntry(entry, start + index.prefix.length);
    const scan = this.#openIndex(index, range);
    if (isNextPage(range))
      assertNotRepeated(this.#table.layout.entries + index.prefix, range.after, this.#transaction);
    const isWritable = this.#transaction.context.mode === 'write';
    return this.#cellsIn(scan, cellOf, isWritable ? hasMoved : undefined);
  }

  /** The distinct keys of an index. Each costs one read, however many rows have it. */
  indexKeys(index: IndexDeclaration, range?: Range): Generator<Key, undefined> {
    const start = this.#table.layout.entries.length + index.prefix.length;
    return this.#keysIn(this.#openIndex(index, range), start);
  }

  /** Counts the entries of an index, or the rows if `index` is null, without reading any row. */
  count(index: IndexDeclaration | null, range?: Range): number {
    if (index === null && range === undefined) return this.size;
    const scan = index
      ? this.#openIndex(index, range, false)
      : this.#scanOf(this.#table.layout.rows, range, false);
    return this.#transaction.count(scan);
  }

  /**
   * Returns the first rows, for `console.log`. The transaction neither caches nor counts them, so
   * that logging does not change its outcome. Returns null for an index that is not built.
   */
  peek(index: IndexDeclaration | null, limit: number): [Key, unknown][] | null {
    if (index !== null && !this.#isBuilt(index)) return null;
    const { rows } = this.#table.layout;
    const { from, before } = index ? this.#openIndex(index) : scanOf(rows);
    const found: [Key, unknown][] = [];
    const cursor = new Cursor(from, before, false);
    while (found.length < limit) {
      const name = this.#transaction.next(cursor, 1)?.name;
      if (name === undefined) break;
      const id = name.slice(index ? endOfKey(name, from.length) : from.length);
      const cell =
        this.#cells.get(id) ??
        this.#newCell(id, new DecodedRow(id, this.#transaction.peek(rows + id)!));
      found.push([decodeKey(name, from.length), cell.isDecoded ? cell.value : this.#decode(cell)]);
    }
    return found;
  }

  #openIndex(index: IndexDeclaration, range?: Range, mayBePage = true): Scan {
    if (!this.#isBuilt(index)) this.#waitFor(index);
    this.#moveEntries();
    return this.#scanOf(this.#table.layout.entries + index.prefix, range, mayBePage);
  }

  #scanOf(space: string, range: Range | undefined, mayBePage = true): Scan {
    const scan = scanOf(space, range);
    const isPage = mayBePage && isNextPage(range);
    if (typeof range?.after === 'object')
      assertNoLongerKeys(space, range.after as readonly KeyPart[], isPage, this.#transaction);
    return scan;
  }

  *#keysIn({ from, before, isReverse, limit }: Scan, start: number): Generator<Key, undefined> {
    let [low, high] = [from, before];
    for (let left = limit; left >= 1; left -= 1) {
      const name = this.#transaction.seek(low, high, isReverse);
      if (name === undefined) return;
      this.#transaction.read(name);
      const shared = name.slice(0, endOfKey(name, start));
      if (isReverse) high = shared;
      else low = shared + AFTER;
      yield decodeKey(name, start);
    }
  }

  *#cellsIn(
    { from, before, isReverse, limit }: Scan,
    cellOf: (row: ListedRow) => Cell,
    isSkipped?: (cell: Cell, name: string) => boolean,
  ): Generator<Cell, undefined> {
    const cursor = new Cursor(from, before, isReverse);
    for (let left = limit; left >= 1;) {
      const row = this.#transaction.next(cursor, left);
      if (row === undefined) return;
      const cell = cellOf(row);
      if (!cell.isThere || isSkipped?.(cell, row.name)) continue;
      left -= 1;
      yield cell;
    }
  }

  // --- indexes

  #isBuilt(index: IndexDeclaration): boolean {
    if (this.#record === undefined) return true;
    const { changedIndexes, uncheckedIndexes } = this.#transaction.context;
    const record = this.#record.indexes.find(({ name }) => name === index.name);
    const name = nameOfIndex(this.#table, index);
    return record?.isBuilt === true && !changedIndexes.has(name) && !uncheckedIndexes?.has(name);
  }

  #waitFor(index: IndexDeclaration): never {
    const { migration } = this.#record!;
    const progress = migration
      ? `${migration.done} of ${this.size} rows are done`
      : 'that begins once the leader has it too';
    const name = nameOfIndex(this.#table, index);
    const message = this.#transaction.context.uncheckedIndexes?.has(name)
      ? `the index ${name} is being checked against ${this.size} rows, since the source of its function has changed`
      : `the index ${name} is being built: ${progress}`;
    return this.#transaction.fail(new IndexNotBuilt(message));
  }

  /**
   * Recomputes the index keys of the decoded rows, since a mutation in place cannot be observed.
   */
  #moveEntries(): void {
    const { layout } = this.#table;
    for (const cell of this.#movable) {
      if (typeof cell.value !== 'object') this.#movable.delete(cell);
      const { indexKeys: known } = cell;
      const keys = cell.isThere ? this.#indexKeysOf(cell, cell.value) : [];
      if (isSameKey(keys, known)) continue;

      const entries = this.#entriesOf(cell, keys);
      const setVisible = (entry: string, isVisible: boolean): void =>
        this.#transaction.setVisible(layout.entries + entry + cell.id, isVisible);
      for (const entry of without(cell.entries, entries)) setVisible(entry, false);
      for (const entry of without(entries, cell.entries)) setVisible(entry, true);
      cell.entries = entries;
      cell.indexKeys = keys.map(copyKey);
    }
  }

  #indexKeysOf(cell: Cell, value: unknown, only?: IndexDeclaration): unknown[] {
    cell.key ??= decodeKey(cell.id);
    return this.#table.indexes.map(({ name, keyOf, isMulti }) => {
      if (only !== undefined && only.name !== name) return undefined;
      const returned = keyOf(value, cell.key!);
      return isMulti && isSet(returned) ? [...returned] : returned;
    });
  }

  #entriesOf({ id }: Cell, keys: readonly unknown[]): string[] {
    const entries: string[] = [];
    for (const [at, key] of keys.entries()) {
      if (key === undefined || key === null) continue;
      const index = this.#table.indexes[at]!;
      const owner = `the index ${nameOfIndex(this.#table, index)}`;
      if (index.isMulti) entries.push(...this.#encodeEntries(index, owner, id, key));
      else entries.push(this.#encodeEntry(index, owner, id, key));
    }
    return entries;
  }

  #encodeEntry(
    { prefix, timer }: IndexDeclaration,
    owner: string,
    id: string,
    key: unknown,
  ): string {
    if (!isKey(key)) assertKey(key, `the key of ${this.pathOf(id)} in ${owner}`);
    // Other keys sort after all numbers, where the timer would not see them.
    if (timer !== undefined && typeof key !== 'number') {
      throw new TypeError(
        `the function of ${owner} has returned no number for ${this.pathOf(id)}. Its result is a deadline of the timer ${timer}, so it must be milliseconds, or undefined for no deadline`,
      );
    }
    return prefix + this.#encodeKey(key, owner);
  }

  #encodeEntries(index: IndexDeclaration, owner: string, id: string, keys: unknown): string[] {
    if (!Array.isArray(keys))
      throw new TypeError(`the keys of ${this.pathOf(id)} in ${owner} must be an array or a Set`);
    const entries = new Set<string>();
    let bytes = 0;
    for (const key of keys) {
      if (key === undefined || key === null) continue;
      const entry = this.#encodeEntry(index, owner, id, key);
      if (!entries.has(entry)) bytes += entry.length + id.length;
      if (entries.add(entry).size > MAX_KEYS_OF_ROW || bytes > MAX_ENTRY_BYTES_OF_ROW)
        this.#transaction.fail(tooManyKeys(owner));
    }
    return [...entries].sort();
  }

  /** Computes the index entries for the row's current value, in all indexes or `only` in one. */
  entriesOf(cell: Cell, only?: IndexDeclaration): readonly string[] {
    if (!cell.isThere || this.#table.indexes.length === 0) return [];
    return this.#entriesOf(cell, this.#indexKeysOf(cell, this.valueOf(cell), only));
  }

  // --- the commit

  /** Makes the commit store the row in the current version, with up-to-date index entries. */
  rewrite(cell: Cell): void {
    this.#rewritten = cell;
    this.valueOf(cell);
  }

  commit(): void {
    const claimed = new Map<string, Cell>();
    // The loop runs over a copy, since checking a unique index adds further cells.
    for (const cell of [...this.#cells.all]) if (cell.isDecoded) this.#commit(cell, claimed);
    if (this.#added === 0) return;
    const { count } = this.#table.layout;
    this.#transaction.write(count, encode(this.size), this.#transaction.read(count)?.length);
  }

  #commit(cell: Cell, claimed: Map<string, Cell>): void {
    const transaction = this.#transaction;
    const { id, stored, isThere } = cell;
    const value = isThere ? this.encodeValue(cell) : undefined;
    const isRewritten = cell === this.#rewritten;
    if (isThere ? !isRewritten && isSameBytes(value, cell.original) : stored === undefined) return;
    if (isThere) this.#assertIndexesKnown();

    const [before, entries] = [stored?.entries ?? [], this.entriesOf(cell)];
    for (const entry of entries) this.#assertUnique(cell, entry, claimed);
    const added = without(entries, before);
    const removed = without(before, entries);
    if (isRewritten && isSameBytes(value, stored!.value) && added.length + removed.length === 0)
      return;

    const { layout } = this.#table;
    const { version } = transaction.context.declarations;
    // Only the handler's rows and effects count towards the limit; internal counters do not.
    if (this.#table.name !== '$counters') transaction.countChangedRow();
    const row = value === undefined ? null : encodeStored({ version, value, entries });
    transaction.write(layout.rows + id, row, stored?.length);
    for (const entry of removed) transaction.write(layout.entries + entry + id, null, 0);
    for (const entry of added) transaction.write(layout.entries + entry + id, EMPTY);
  }

  /** A leader leaves such an index in the catalog while a voter may still declare it. */
  #assertIndexesKnown(): void {
    const { declarations, catalog } = this.#transaction.context;
    const lacked = lackedUniqueIndex(declarations, catalog, this.#table);
    if (lacked === undefined) return;
    const message = `the leader's code lacks the unique index ${nameOfIndex(this.#table, lacked)}, and a voter that may declare it is down or cannot lead. Restart that member, with or without the index, or remove it from the cluster`;
    this.#transaction.fail(new IndexNotBuilt(message));
  }

  /** Uniqueness is checked only at the commit, so that a command can swap the keys of two rows. */
  #assertUnique(cell: Cell, entry: string, claimed: Map<string, Cell>): void {
    const index = this.#table.indexes.find(({ prefix }) => entry.startsWith(prefix))!;
    if (!index.isUnique) return;
    if (cell !== this.#rewritten) {
      if (!this.#isBuilt(index)) {
        // A row that has not been indexed yet could have the same key.
        if (!this.#hadEntry(cell, entry)) this.#waitFor(index);
      } else if (cell.stored?.entries.includes(entry)) return;
    }

    const other = claimed.get(entry) ?? this.#otherWith(entry, cell);
    if (other !== undefined) this.#transaction.fail(this.duplicate(entry));
    claimed.set(entry, cell);
  }

  #hadEntry(cell: Cell, entry: string): boolean {
    if (cell.stored === undefined) return false;
    return this.#entriesOf(cell, this.#indexKeysOf(cell, this.#decode(cell))).includes(entry);
  }

  /**
   * Finds another row with this index entry. Each candidate's entries are recomputed, since this
   * transaction or a pending migration may have made the stored ones stale.
   */
  #otherWith(entry: string, own: Cell): Cell | undefined {
    const space = this.#table.layout.entries + entry;
    const next = (from: string): string | undefined =>
      this.#transaction.seekStored(from, space + AFTER);
    for (let name = next(space); name !== undefined; name = next(`${name}\0`)) {
      const cell = this.cellAt(name.slice(space.length));
      if (cell !== own && this.entriesOf(cell).includes(entry)) return cell;
    }
    return undefined;
  }

  /**
   * The rejection names the key but not the other row, which the caller may not be allowed to see.
   */
  duplicate(entry: string): Rejection {
    const [table, index] = [this.#table.property, decodeKey(entry) as string];
    const key = JSON.stringify(decodeKey(entry, endOfKey(entry, 0)));
    const message = `the unique index ${table}.${index} already has the key ${key}`;
    return new Rejection('DUPLICATE_KEY', message, { table, index });
  }
}
