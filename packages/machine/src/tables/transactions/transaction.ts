/**
 * One run of a handler. It decodes each row that it reads once, and keeps the object. `commit`
 * encodes those objects again and returns the ones that differ, so rows are changed in place
 * without proxies, and a transaction is undone by not committing it.
 */

import { decodeWritten, encodeRow } from '../../values/cbor.ts';
import type { Cursor } from '../rows/cursor.ts';
import {
  CATALOG,
  countStep,
  EMPTY,
  FIELDS,
  type ListedRow,
  listRow,
  type RowView,
  type Write,
} from '../rows/layout.ts';
import { Overlay } from '../rows/overlay.ts';
import type { Tuning } from '../rows/tuning.ts';
import { type Catalog, encodeCatalog } from './catalog.ts';
import { type Declarations, migrated, type TableDeclaration } from './declarations.ts';
import { type Fields, renameFields, storedNamesOf } from './fields.ts';
import * as limits from './limits.ts';
import type { Scan } from './range.ts';
import { decodeStored, encodeStored, isSameBytes } from './stored-row.ts';
import { TableRows } from './table-rows.ts';

export interface TransactionContext {
  readonly declarations: Declarations;
  readonly view: RowView;
  readonly catalog: Catalog;
  readonly tuning: Tuning;
  /** Only `write` may change rows. `inspect` is like `read`, but has no limits. */
  readonly mode: 'write' | 'read' | 'inspect';
  /** The maximum number of bytes that the transaction may write. */
  readonly maxBytes: number;
  /** The indexes whose stored entries differ from those that this code computes. */
  readonly changedIndexes: ReadonlySet<string>;
  /** The indexes whose functions have another source now, until all their rows are checked. */
  readonly uncheckedIndexes?: ReadonlySet<string> | undefined;
  /** Whether the transaction's deadline has passed. Every use of the state then throws. */
  readonly isLate?: (() => boolean) | undefined;
}

export interface Change {
  readonly writes: readonly Write[];
  /** The size of the writes in an entry of the log. */
  readonly bytes: number;
  /** The bytes that the writes add to the state. */
  readonly growth: number;
}

/** What CBOR adds to the name and the value of a write, at most. */
const WRITE_OVERHEAD = 8;

export class Transaction {
  /** The simulator sets this to learn of such a use even if the user's code catches its error. */
  static onLateUse: ((error: Error) => void) | null = null;

  /** Refuses a use of the state after its handler has returned. */
  static refuseLateUse(message: string): never {
    const error = new Error(message);
    Transaction.onLateUse?.(error);
    throw error;
  }

  readonly context: TransactionContext;
  /**
   * The first error that a table threw. It fails the transaction even if the handler catches it.
   */
  failure: { readonly thrown: unknown } | null = null;
  rowsRead = 0;
  bytesRead = 0;
  #rowsChanged = 0;
  #isOpen = true;
  #scratch: Overlay | null = null;
  /** Counts the changes of `#scratch`. */
  #version = 0;
  readonly #tables = new Map<TableDeclaration, TableRows>();
  #fields: { readonly value: Fields; readonly before: Uint8Array | undefined } | null = null;
  readonly #change = { writes: [] as Write[], bytes: 0, growth: 0 };

  constructor(context: TransactionContext) {
    this.context = context;
  }

  table(declaration: TableDeclaration): TableRows {
    this.assertOpen();
    this.#assertInTime();
    let rows = this.#tables.get(declaration);
    if (rows === undefined) {
      rows = new TableRows(this, declaration);
      this.#tables.set(declaration, rows);
    }
    return rows;
  }

  /**
   * Returns the fields, which are the state apart from its tables. A field that is not stored yet
   * has its initial value.
   */
  fields(): Fields {
    this.assertOpen();
    this.#assertInTime();
    if (this.#fields !== null) return this.#fields.value;
    const { version, migrations, fields, renamed, initialFields } = this.context.declarations;
    const bytes = this.read(FIELDS);
    const stored = bytes && decodeStored(bytes);
    let value = (stored ? decodeWritten(stored.value) : {}) as Fields;
    if (renamed.size > 0) value = renameFields(value, (name) => renamed.get(name));

    const isEarlier = stored !== undefined && stored.version < version;
    let initial: Fields | undefined;
    for (const name of fields) {
      const migrate = isEarlier ? migrations.get(name) : undefined;
      if (!Object.hasOwn(value, name)) {
        initial ??= decodeWritten(initialFields) as Fields;
        value[name] = initial[name];
      } else if (migrate) value[name] = migrated(name, migrate, value[name], stored!.version, name);
    }
    this.#fields = { value, before: bytes };
    return value;
  }

  /** Reads a row as it was before this transaction. */
  read(name: string): Uint8Array | undefined {
    const value = this.peek(name);
    this.countRead(value?.length ?? 0);
    return value;
  }

  /** Counts a row of this length towards the limits. */
  countRead(length: number): void {
    this.rowsRead += 1;
    this.bytesRead += length;
    if (this.context.mode === 'inspect') return;
    if (this.rowsRead > limits.MAX_ROWS_READ) this.fail(limits.READS_TOO_MANY);
    if (this.bytesRead > limits.MAX_BYTES_READ) this.fail(limits.READS_TOO_MUCH);
  }

  /** Like `read`, but it does not count towards the limits. */
  peek(name: string): Uint8Array | undefined {
    return this.#guarded(() => this.context.view.get(name));
  }

  /** Like `peek`. See the function `listRow`. */
  peekListed(name: string): ListedRow | undefined {
    return this.#guarded(() => listRow(this.context.view, name));
  }

  /**
   * Counts the names in a range. The charge against the read limit depends only on the count, and
   * not on the leaves visited, since those differ between members.
   */
  count({ from, before, limit }: Scan): number {
    const view = this.#scratch ?? this.context.view;
    const { rowsRead } = this;
    const wanted = Math.floor(limit);
    let total = 0;
    for (let low = from; low < before && total < wanted;) {
      this.#assertInTime();
      const { count, next } = this.#guarded(() => countStep(view, low, before, wanted - total));
      total = Math.min(total + count, wanted);
      low = next;
      this.rowsRead = rowsRead + Math.max(1, Math.ceil(total / limits.COUNTED_PER_READ));
      if (this.rowsRead > limits.MAX_ROWS_READ && this.context.mode !== 'inspect')
        this.fail(limits.COUNTS_TOO_MANY);
    }
    return total;
  }

  /** Shows a name to `seek` and to cursors, or hides it. */
  setVisible(name: string, isVisible: boolean): void {
    this.#scratch ??= new Overlay(this.context.view, this.context.tuning);
    this.#scratch.put([name, isVisible ? EMPTY : null]);
    this.#version += 1;
  }

  /** See `Cursor.next`. */
  next(cursor: Cursor, wanted: number): ListedRow | undefined {
    this.assertOpen();
    this.#assertInTime();
    try {
      return cursor.next(this.#scratch ?? this.context.view, this.#version, wanted);
    } catch (thrown) {
      return this.fail(thrown);
    }
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    this.assertOpen();
    this.#assertInTime();
    return this.#guarded(() => (this.#scratch ?? this.context.view).seek(from, before, isReverse));
  }

  /** The first name in a range as it was before this transaction. */
  seekStored(from: string, before: string): string | undefined {
    return this.#guarded(() => this.context.view.seek(from, before, false));
  }

  #assertInTime(): void {
    if (this.context.isLate?.()) this.fail(limits.TIME_IS_OVER);
  }

  #guarded<T>(read: () => T): T {
    try {
      return read();
    } catch (thrown) {
      return this.fail(thrown);
    }
  }

  fail(thrown: unknown): never {
    this.failure ??= { thrown };
    throw thrown;
  }

  assertOpen(): void {
    if (this.failure !== null) throw this.failure.thrown;
    if (!this.#isOpen)
      Transaction.refuseLateUse('this iterator belongs to a handler that has returned');
  }

  /** The rows and fields that the handler has got, and could still change. */
  get objects(): unknown[] {
    return [this.#fields?.value, ...this.#tables.values().map((rows) => rows.objects)];
  }

  close(): void {
    this.#isOpen = false;
  }

  /** Encodes a value that is to be stored. `path` names it in an error. */
  encode(value: unknown, path: () => string): Uint8Array {
    const { maxBytes } = this.context;
    return encodeRow(value, maxBytes, path) ?? this.fail(limits.changesTooMuch(maxBytes));
  }

  /**
   * Adds a write to the change. `replaced` is the length of the previous value, if there was one.
   */
  write(name: string, value: Uint8Array | null, replaced?: number): void {
    const change = this.#change;
    change.writes.push([name, value]);
    change.bytes += WRITE_OVERHEAD + name.length + (value?.length ?? 0);
    if (value !== null) change.growth += name.length + value.length;
    if (replaced !== undefined) change.growth -= name.length + replaced;
    const { maxBytes } = this.context;
    if (change.bytes > maxBytes) this.fail(limits.changesTooMuch(maxBytes));
  }

  countChangedRow(): void {
    this.#rowsChanged += 1;
    if (this.#rowsChanged > limits.MAX_ROWS_CHANGED) this.fail(limits.CHANGES_TOO_MANY);
  }

  writeCatalog(catalog: Catalog): void {
    this.write(CATALOG, encodeCatalog(catalog), this.read(CATALOG)?.length);
  }

  #underStoredNames(fields: Fields): Fields {
    const { declarations, catalog } = this.context;
    if (declarations.renamed.size === 0 || declarations.version > catalog.version) return fields;
    return renameFields(fields, (name) => storedNamesOf(declarations, catalog, name)[0]);
  }

  commit(): Change {
    this.assertOpen();
    for (const rows of this.#tables.values()) rows.commit();
    if (this.#fields !== null) {
      const { value: fields, before } = this.#fields;
      const { version } = this.context.declarations;
      const bytes = encodeStored({
        version,
        value: this.encode(this.#underStoredNames(fields), () => 'state'),
        entries: [],
      });
      if (!isSameBytes(bytes, before)) this.write(FIELDS, bytes, before?.length);
    }
    return this.#change;
  }
}
