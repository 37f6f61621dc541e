/** Finds the rows that an invariant read last, which are probably why it returned false. */
import { propertyStep } from '../../values/kinds.ts';
import { decodeKey, isKey, type Key } from '../rows/keys.ts';
import { stateFor } from '../state.ts';
import type { Cell } from '../transactions/cells.ts';
import type { TableDeclaration } from '../transactions/declarations.ts';
import type { TableRows } from '../transactions/table-rows.ts';
import type { Transaction } from '../transactions/transaction.ts';

export interface ReadRow {
  /** The table as a property access, such as `.accounts`. */
  readonly table: string;
  readonly key: Key;
  readonly isThere: boolean;
  readonly row: unknown;
}

const MAX_ROWS = 3;

/** Returns the last scanned row and the last looked-up row of each table, in order of reading. */
export function rowsReadLast(
  invariant: (state: object) => unknown,
  transaction: Transaction,
): ReadRow[] {
  const last = new Map<string, { table: TableDeclaration; key: Key }>();
  const watch = (table: TableDeclaration): TableRows =>
    watched(transaction.table(table), (how, key) => {
      last.delete(`${how} ${table.name}`);
      if (key !== null) last.set(`${how} ${table.name}`, { table, key });
    });
  const running = { table: watch, fields: () => transaction.fields() } as unknown as Transaction;
  invariant(stateFor(transaction.context.declarations, () => running));

  const found = [...last.values()].map(({ table, key }): [string, ReadRow] => {
    const rows = transaction.table(table);
    const cell = rows.find(key);
    const row = cell && rows.valueOf(cell);
    const read = { table: propertyStep(table.property), key, isThere: cell !== undefined, row };
    return [JSON.stringify([table.name, key]), read];
  });
  return [...new Map(found).values()].slice(-MAX_ROWS);
}

type How = 'scan' | 'lookup';

/**
 * Reports each read to `note`. An invariant often copies a table into an array before it checks the
 * rows. So a finished scan clears its last row, and reading a row's property counts as reading the
 * row.
 */
function watched(rows: TableRows, note: (how: How, key: Key | null) => void): TableRows {
  let how: How = 'lookup';
  function* noted(cells: Iterable<Cell>): Generator<Cell, undefined> {
    for (const cell of cells) {
      how = 'scan';
      note(how, decodeKey(cell.id));
      yield cell;
    }
    note('scan', null);
  }
  const own: Partial<TableRows> = {
    scan: (range) => noted(rows.scan(range)),
    scanIndex: (index, range) => noted(rows.scanIndex(index, range)),
    find(key) {
      how = 'lookup';
      if (isKey(key)) note(how, key);
      return rows.find(key);
    },
    valueOf(cell) {
      const [row, origin] = [rows.valueOf(cell), how];
      // The methods of a Date or a Map do not work through a proxy.
      if (!isPlain(row)) return row;
      const get = (target: object, property: PropertyKey): unknown => {
        note(origin, decodeKey(cell.id));
        return Reflect.get(target, property);
      };
      if (!proxies.has(row)) proxies.set(row, new Proxy(row, { get }));
      return proxies.get(row);
    },
  };
  return new Proxy(rows, {
    get(_, name) {
      const member: unknown = Reflect.get(Object.hasOwn(own, name) ? own : rows, name);
      return typeof member === 'function' ? member.bind(rows) : member;
    },
  });
}

/** Each row has a single proxy, so that an invariant can compare rows with ===. */
const proxies = new WeakMap<object, object>();

const isPlain = (row: unknown): row is object =>
  Array.isArray(row) ||
  (typeof row === 'object' && row !== null && Object.getPrototypeOf(row) === Object.prototype);

/** Returns text such as `state.users.get(1) is { age: -1 }; state.teams has no "a"`. */
export function describeRows(rows: readonly ReadRow[], show: (value: unknown) => string): string {
  const describe = ({ table, key, isThere, row }: ReadRow): string =>
    isThere
      ? `state${table}.get(${show(key)}) is ${show(row)}`
      : `state${table} has no ${show(key)}`;
  return rows.map(describe).join('; ');
}
