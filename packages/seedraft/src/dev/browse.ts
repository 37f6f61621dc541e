/** Reads a page of rows as the running code sees them, and lays them out in columns. */
import {
  errorOf,
  type Key,
  type Range,
  type Table,
  type TableMachine,
} from '../../../machine/src/index.ts';
import type { RowsPage, RowsRequest } from '../../../viewer/src/index.ts';
import { FilterError, rangeOf } from './key-filters.ts';
import { showValue } from './show-value.ts';

const PAGE_SIZE = 50;
/** Rows with more properties than this are treated as maps, and shown in a single column. */
const MAX_COLUMNS = 20;

type Entry = readonly [key: string, row: unknown];
type State = Readonly<Record<string, Table<Key, unknown, Record<string, Key>>>>;

export function browse(
  { executor, rows: view, evaluation }: TableMachine,
  request: RowsRequest,
): RowsPage {
  const { table } = request;
  const { fields, tables } = executor.declarations;
  const declared = tables.find(({ name }) => name === table);
  if (table !== null && declared === undefined) throw new Error(`There is no table ${table}.`);
  const run = (state: object): Entry[] =>
    table === null
      ? fields.map((name) => [name, (state as State)[name]])
      : readPage((state as State)[declared!.property]!, request);
  const { returned, failure } = executor.run(
    { kind: 'dry run', name: table ?? '', time: view.head.date, mode: 'read', run },
    { view, maxBytes: Infinity, changedIndexes: new Set(evaluation.indexes.check()?.edited) },
  );
  if (failure?.thrown instanceof FilterError) throw failure.thrown;
  if (failure !== null) throw new Error(errorOf(failure.thrown).message);
  const entries = returned as Entry[];
  const shown = table === null ? entries : entries.slice(0, PAGE_SIZE);
  return { hasMore: shown.length < entries.length, ...inColumns(shown) };
}

/** Pagination uses offsets, since a key bound cannot separate rows with equal index keys. */
function readPage(table: State[string], { index, bounds, reverse, page }: RowsRequest): Entry[] {
  const ordered = index === '' ? table : table.by[index];
  if (ordered === undefined) throw new Error(`There is no index ${index}.`);
  const hasKeys = (range: Range): boolean => [...ordered.keys({ ...range, limit: 1 })].length > 0;
  const range = { ...rangeOf(bounds, hasKeys), reverse, limit: (page + 1) * PAGE_SIZE + 1 };
  const keys = [...ordered.keys(range)].slice(page * PAGE_SIZE);
  return keys.map((key) => [JSON.stringify(key), table.get(key)]);
}

function inColumns(entries: readonly Entry[]): Omit<RowsPage, 'hasMore'> {
  const areRecords = entries.every(
    ([, row]) => row != null && Object.getPrototypeOf(row) === Object.prototype,
  );
  const names = areRecords
    ? [...new Set(entries.flatMap(([, row]) => Object.keys(row as object)))]
    : [];
  if (names.length === 0 || names.length > MAX_COLUMNS)
    return { head: ['key', 'value'], rows: entries.map(([key, row]) => [key, showValue(row)]) };
  const cells = (row: object): string[] =>
    names.map((name) => (Object.hasOwn(row, name) ? showValue(Reflect.get(row, name)) : ''));
  return {
    head: ['key', ...names],
    rows: entries.map(([key, row]) => [key, ...cells(row as object)]),
  };
}
