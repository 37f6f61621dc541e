/** `table()`: what a definition declares in its state, and what its handlers get. */
import { hash64 } from '../../../codec/src/index.ts';
import { INSPECT, type InspectArguments, inspectRows } from './inspect.ts';
import { decodeKey, encodeKey, isKey, type Key } from './rows/keys.ts';
import type { Cell } from './transactions/cells.ts';
import type { IndexDeclaration } from './transactions/declarations.ts';
import { assertKey, type Range } from './transactions/range.ts';
import type { TableRows } from './transactions/table-rows.ts';

/** Has the iterator helpers, such as `filter`, if the project's `lib` declares them. */
// biome-ignore lint/suspicious/noExplicitAny: `next().value` needs no cast, as with IterableIterator.
type TableIterator<T> = IteratorObject<T, any>;

/** Rows in the order of the keys `Order`. */
abstract class Ordered<Order extends Key, K extends Key, Row> implements Iterable<[K, Row]> {
  /** @internal The table in the running transaction. */
  protected abstract rows(): TableRows;
  /** @internal */
  protected abstract cells(range: Range | undefined): Iterable<Cell>;

  /** The primary keys of the rows, even when called on an index. */
  keys(range?: Range<Order>): TableIterator<K> {
    return mapped(this.cells(range as Range), ({ id }) => decodeKey(id) as K);
  }

  values(range?: Range<Order>): TableIterator<Row> {
    const rows = this.rows();
    return mapped(this.cells(range as Range), (cell) => rows.valueOf(cell) as Row);
  }

  entries(range?: Range<Order>): TableIterator<[K, Row]> {
    const rows = this.rows();
    return mapped(this.cells(range as Range), (cell) => [
      decodeKey(cell.id) as K,
      rows.valueOf(cell) as Row,
    ]);
  }

  /** The first row of a range. With `reverse`, that is the last one. */
  first(range?: Range<Order>): Row | undefined {
    return this.values(range).next().value as Row | undefined;
  }

  [Symbol.iterator](): TableIterator<[K, Row]> {
    return this.entries();
  }
}

function* mapped<T>(cells: Iterable<Cell>, map: (cell: Cell) => T): Generator<T, undefined> {
  for (const cell of cells) yield map(cell);
}

/** The rows of a table in another order. Rows with equal keys are in the order of the table. */
export class Index<Order extends Key, K extends Key, Row> extends Ordered<Order, K, Row> {
  readonly #rows: () => TableRows;
  readonly #declaration: IndexDeclaration;

  /** @internal */
  constructor(rows: () => TableRows, declaration: IndexDeclaration) {
    super();
    this.#rows = rows;
    this.#declaration = declaration;
  }

  /** @internal */
  protected rows(): TableRows {
    return this.#rows();
  }

  /** @internal */
  protected cells(range: Range | undefined): Iterable<Cell> {
    return this.#rows().scanIndex(this.#declaration, range);
  }

  /** The first row with this key in the index. */
  get(key: Order): Row | undefined {
    return this.first(only(key));
  }

  /** The primary key of the row that `get` returns. */
  getKey(key: Order): K | undefined {
    return this.keys(only(key)).next().value as K | undefined;
  }

  /** All rows with this key in the index. */
  getAll(key: Order): Row[] {
    return [...this.values(only(key))];
  }

  has(key: Order): boolean {
    return this.keys(only(key)).next().done !== true;
  }

  /** The number of rows with this key in the index. It reads none of them. */
  count(key: Order): number;
  /** The number of rows in this range, or in the whole index. It reads none of them. */
  count(range?: Range<Order>): number;
  // The overloads reject a possibly undefined key, which would count the whole index.
  count(keyOrRange?: Order | Range<Order>): number {
    const isRange = keyOrRange === undefined || isPlainObject(keyOrRange);
    const range = isRange ? keyOrRange : only(keyOrRange as Order);
    return this.#rows().count(this.#declaration, range as Range | undefined);
  }

  /** The distinct keys of the index. */
  indexKeys(range?: Range<Order>): TableIterator<Order> {
    return this.#rows().indexKeys(this.#declaration, range as Range) as TableIterator<Order>;
  }

  /** @internal */
  [INSPECT](...given: InspectArguments): string {
    return inspectRows(this.#rows, this.#declaration, given);
  }
}

const isPlainObject = (value: unknown): boolean =>
  Object.prototype.toString.call(value) === '[object Object]';

/** Returns the range of exactly one key. An invalid key such as undefined must match no row. */
function only<Order extends Key>(key: Order): Range<Order> {
  if (!isKey(key)) return { limit: 0 };
  // `[...key, -Infinity]` is the smallest tuple that extends the key.
  const end: Range = typeof key === 'object' ? { before: [...key, -Infinity] } : { to: key };
  return { from: key, ...end } as Range<Order>;
}

/** Indentation is left out, since it depends on where a bundler puts the function. */
const hashOfSource = (code: unknown): number =>
  hash64(String(code).replace(/\r?\n\s*/g, '\n')).lo >>> 0;

type KeyOf<K, Row, Order> = (row: Row, key: K) => Order | undefined | null;

/**
 * A table works like a Map that is sorted by key. A command can mutate the rows that it gets from
 * the table, and those changes are stored. A row object is valid only until that command returns.
 */
export class Table<K extends Key = Key, Row = unknown, Indexes = unknown> extends Ordered<
  K,
  K,
  Row
> {
  /** The indexes, by name. */
  readonly by: { readonly [Name in keyof Indexes]: Index<Extract<Indexes[Name], Key>, K, Row> };
  /** @internal */
  readonly indexes: IndexDeclaration[];
  /** @internal The rows that `state()` has set. */
  readonly initialRows: [Key, unknown][] = [];
  /** This is null in the table that `state()` returns, which is only a declaration. */
  readonly #rows: (() => TableRows) | null;

  /** @internal */
  constructor(rows: (() => TableRows) | null = null, indexes: readonly IndexDeclaration[] = []) {
    super();
    this.#rows = rows;
    this.indexes = [...indexes];
    const by = indexes.map((index) => [index.property, new Index(() => this.rows(), index)]);
    this.by = Object.freeze(Object.fromEntries(by));
  }

  /**
   * Declares an index, which handlers read as `by[name]`. `keyOf` must depend on its arguments
   * alone. A row for which it returns undefined or null is left out.
   */
  index<const Name extends string, const Order extends Key>(
    name: Name,
    keyOf: KeyOf<K, Row, Order>,
  ): Table<K, Row, Indexes & Record<Name, Order>> {
    return this.#declare(name, keyOf, 'plain');
  }

  /** Like `index`. A command that gives two rows one key is rejected with `DUPLICATE_KEY`. */
  unique<const Name extends string, const Order extends Key>(
    name: Name,
    keyOf: KeyOf<K, Row, Order>,
  ): Table<K, Row, Indexes & Record<Name, Order>> {
    return this.#declare(name, keyOf, 'unique');
  }

  /**
   * Like `index`, with any number of keys for a row, such as its tags. A range has the row once for
   * each of its distinct keys in that range.
   */
  multiIndex<const Name extends string, const Order extends Key>(
    name: Name,
    keysOf: KeyOf<K, Row, readonly (Order | undefined | null)[] | ReadonlySet<Order>>,
  ): Table<K, Row, Indexes & Record<Name, Order>> {
    return this.#declare(name, keysOf, 'multi');
  }

  #declare(property: unknown, keyOf: unknown, kind: 'plain' | 'unique' | 'multi'): never {
    if (this.#rows !== null)
      throw new TypeError('indexes are declared in state(), not in handlers');
    if (typeof property !== 'string' || typeof keyOf !== 'function') {
      throw new TypeError("an index needs a name and a function: .index('end', (row) => row.end)");
    }
    const name = kind === 'multi' ? `${property}[]` : property;
    if (this.indexes.some((index) => index.property === property || index.name === name)) {
      throw new TypeError(`a table has two indexes named ${property}: rename one of them`);
    }
    const prefix = encodeKey(name);
    this.indexes.push({
      property,
      name,
      prefix,
      keyOf: keyOf as IndexDeclaration['keyOf'],
      sourceHash: hashOfSource(keyOf),
      isUnique: kind === 'unique',
      isMulti: kind === 'multi',
    });
    return this as never;
  }

  /** @internal */
  protected rows(): TableRows {
    if (this.#rows !== null) return this.#rows();
    throw new TypeError(
      'table() only declares a table, and its result has no rows: make the table a field of what state() returns, and take it from the first argument of a handler',
    );
  }

  /** @internal */
  protected cells(range: Range | undefined): Iterable<Cell> {
    return this.rows().scan(range);
  }

  get size(): number {
    return this.rows().size;
  }

  /** The number of rows in a range. It reads none of them. */
  count(range?: Range<K>): number {
    return this.rows().count(null, range as Range | undefined);
  }

  /** @internal */
  [INSPECT](...given: InspectArguments): string {
    return inspectRows(() => this.rows(), null, given);
  }

  get(key: K): Row | undefined {
    const rows = this.rows();
    const cell = rows.find(key);
    return cell && (rows.valueOf(cell) as Row);
  }

  has(key: K): boolean {
    return this.rows().find(key) !== undefined;
  }

  /** In `state()`, this gives the table an initial row. */
  set(key: K, row: Row): this {
    if (this.#rows !== null) this.#rows().set(key, row);
    else this.initialRows.push([assertKey(key, 'the key of a row'), row]);
    return this;
  }

  /** Returns the row with this key. If there is none, it sets `row` first. */
  getOrInsert(key: K, row: Row): Row {
    return this.getOrInsertComputed(key, () => row);
  }

  /** Returns the row with this key. If there is none, it sets the result of `compute` first. */
  getOrInsertComputed(key: K, compute: (key: K) => Row): Row {
    if (typeof compute !== 'function')
      throw new TypeError('getOrInsertComputed needs a function. For a row, call getOrInsert');
    const rows = this.rows();
    const cell = rows.find(key);
    if (cell !== undefined) return rows.valueOf(cell) as Row;
    const row = compute(key);
    rows.set(key, row);
    return row;
  }

  delete(key: K): boolean {
    const rows = this.rows();
    const cell = rows.find(key);
    if (cell !== undefined) rows.delete(cell);
    return cell !== undefined;
  }

  clear(): void {
    const rows = this.rows();
    for (const cell of rows.scan()) rows.delete(cell);
  }

  forEach(visit: (row: Row, key: K, table: this) => void): void {
    for (const [key, row] of this) visit(row, key, this);
  }
}

/**
 * Declares a table, as a field of what `state()` returns. A definition with a table is
 * transactional: only the leader runs its commands, and the log holds the rows that they changed.
 *
 * @example
 * ```ts
 * state: () => ({ holds: table<string, Hold>().index('end', (hold) => hold.end) })
 * ```
 */
export function table<K extends Key = Key, Row = unknown>(...none: never[]): Table<K, Row> {
  if (none.length === 0) return new Table();
  throw new TypeError(
    "table() takes no argument. An index is table().index('end', (row) => row.end)",
  );
}
