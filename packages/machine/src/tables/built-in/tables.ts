/** The tables that every definition has besides its own. Handlers cannot reach them. */

import type { AppliedRows } from '../rows/applied-rows.ts';
import { encodeKey, type Key } from '../rows/keys.ts';
import { layoutOf, type RowView } from '../rows/layout.ts';
import { TUNING } from '../rows/tuning.ts';
import { Table } from '../table.ts';
import { decodeCatalog } from '../transactions/catalog.ts';
import type { Declarations, TableDeclaration } from '../transactions/declarations.ts';
import { Transaction } from '../transactions/transaction.ts';

const NAMES = ['$effects', '$keys', '$counters'] as const;

export const isBuiltInName = (name: string): boolean => NAMES.some((one) => one === name);

/** Returns a function that opens the table in a transaction. */
export function builtIn<K extends Key, Row, Indexes>(
  name: (typeof NAMES)[number],
  { indexes }: Table<K, Row, Indexes>,
): (transaction: Transaction) => Table<K, Row, Indexes> {
  const layout = layoutOf(name);
  const declaration: TableDeclaration = {
    property: name,
    name,
    layout,
    indexes,
    initialRows: [],
    isBuiltIn: true,
  };
  return (transaction) => new Table(() => transaction.table(declaration), indexes);
}

export const bytesOfBuiltIn = (applied: AppliedRows, name: (typeof NAMES)[number]): number =>
  applied.bytesOf(encodeKey(name));

/** The rows are numbers, except for the `Backlog` objects of effects.ts. */
export const countersIn = builtIn('$counters', new Table<Key, unknown>());

export const countOf = (transaction: Transaction, name: Key): number =>
  (countersIn(transaction).get(name) as number | undefined) ?? 0;

export function addToCount(transaction: Transaction, name: Key, amount: number): void {
  if (amount !== 0) setCount(transaction, name, countOf(transaction, name) + amount);
}

export function setCount(transaction: Transaction, name: Key, count: number): void {
  if (count <= 0) countersIn(transaction).delete(name);
  else countersIn(transaction).set(name, count);
}

export const rowOfCount = (name: Key): string => layoutOf('$counters').rows + encodeKey(name);

const NO_DECLARATIONS: Declarations = {
  version: 0,
  tables: [],
  fields: [],
  renamed: new Map(),
  removed: [],
  initialFields: new Uint8Array(0),
  migrations: new Map(),
};
const NO_INDEXES: ReadonlySet<string> = new Set();

/** A transaction that reads the built-in tables, and runs none of the user's code. */
export const reading = (view: RowView): Transaction =>
  new Transaction({
    declarations: NO_DECLARATIONS,
    view,
    catalog: decodeCatalog(undefined),
    tuning: TUNING,
    mode: 'inspect',
    maxBytes: Infinity,
    changedIndexes: NO_INDEXES,
  });
