/**
 * Derives the declarations from the result of `state()`, and builds the state that handlers get.
 */
import type { Spec } from '../spec.ts';
import { encodeRow } from '../values/cbor.ts';
import { propertyStep } from '../values/kinds.ts';
import { isBuiltInName } from './built-in/tables.ts';
import { INSPECT } from './inspect.ts';
import { layoutOf } from './rows/layout.ts';
import { Table } from './table.ts';
import type { Declarations, TableDeclaration } from './transactions/declarations.ts';
import type { Transaction } from './transactions/transaction.ts';

export function hasTables(state: unknown): state is object {
  if (typeof state !== 'object' || state === null) return false;
  // Reading descriptors avoids running a getter, which a later check rejects.
  const properties = Object.values(Object.getOwnPropertyDescriptors(state));
  return properties.some(({ value }) => value instanceof Table);
}

/** Collects what the state declares. Throws TypeError if it or its migrations are invalid. */
export function declarationsOf(
  { version, migrate, migrations, renamed, removed, timers }: Spec,
  state: object,
): Declarations {
  if (migrate !== undefined) {
    throw new TypeError(
      'in a definition with tables, migrate must be an object with a function for each table or field that changes: migrate: { accounts: (row, version) => ... }',
    );
  }
  const unknown = [...migrations.keys()].find((name) => !Object.hasOwn(state, name));
  if (unknown !== undefined) {
    throw new TypeError(
      `migrate.${unknown} names no table or field of the state; use one of ${Object.keys(state).join(', ')}`,
    );
  }

  const reserved = Object.keys(state).find(isBuiltInName);
  if (reserved !== undefined)
    throw new TypeError(
      `state.${reserved} has the name of a built-in table of seedraft: choose another name`,
    );

  const all = Object.entries(state);
  const fields = all.filter(([, value]) => !(value instanceof Table));
  const tables = all.flatMap(([property, value]) =>
    value instanceof Table ? declare(property, storedNameOf(property, renamed), value) : [],
  );
  markIndexesOfTimers(timers, tables);
  const initialFields = encodeRow(Object.fromEntries(fields), Infinity, () => 'state')!;
  const names = fields.map(([name]) => name);
  for (const [earlier, current] of renamed) {
    if (!Object.hasOwn(state, current))
      throw new TypeError(
        `renamed.${earlier} must name a field or table of the state, as in renamed: { earlierName: 'currentName' }. After a second rename, map the first name of a table, or each earlier name of a field, to the current one`,
      );
    if (isBuiltInName(earlier))
      throw new TypeError(
        `renamed.${earlier} names a built-in table of seedraft: take it out of renamed`,
      );
  }
  const kept = [...renamed.keys(), ...removed].find((name) => Object.hasOwn(state, name));
  if (kept !== undefined)
    throw new TypeError(`${kept} is still in the state, so it cannot be in renamed or removed`);
  const nameOf = (property: string): string =>
    tables.find((table) => table.property === property)?.name ?? property;
  return {
    version,
    tables,
    fields: names,
    renamed: new Map([...renamed].filter(([, current]) => names.includes(current))),
    removed,
    initialFields,
    migrations: new Map(Array.from(migrations, ([property, one]) => [nameOf(property), one])),
  };
}

/** The rows of a renamed table never move, so members with either name share them. */
function storedNameOf(table: string, renamed: Spec['renamed']): string {
  const earlier = [...renamed.keys()].filter((name) => renamed.get(name) === table);
  if (earlier.length <= 1) return earlier[0] ?? table;
  throw new TypeError(
    `renamed gives the table ${table} several earlier names: ${earlier.join(' and ')}. A table stays stored under its first name, so keep only that name in renamed`,
  );
}

function declare(
  property: string,
  name: string,
  { indexes, initialRows }: Table,
): TableDeclaration {
  const encoded = initialRows.map(([key, row]) => {
    const path = (): string => `state${propertyStep(property)}.get(${JSON.stringify(key)})`;
    return [key, encodeRow(row, Infinity, path)!] as const;
  });
  return {
    property,
    name,
    layout: layoutOf(name),
    indexes: indexes.map((index) => ({ ...index })),
    initialRows: encoded,
  };
}

/** All transactions share this object. It is not extensible, since added fields would be lost. */
export function stateFor({ tables, fields }: Declarations, running: () => Transaction): object {
  const state = {};
  for (const table of tables) {
    const value = new Table(() => running().table(table), table.indexes);
    Object.defineProperty(state, table.property, { enumerable: true, value });
  }
  for (const name of fields) {
    Object.defineProperty(state, name, {
      enumerable: true,
      get: () => running().fields()[name],
      set: (value: unknown) => {
        running().fields()[name] = value;
      },
    });
  }
  // Without this, `console.log` would show the fields as getters.
  const withValues = (): object => {
    try {
      return { ...state };
    } catch {
      return state;
    }
  };
  Object.defineProperty(state, INSPECT, { value: withValues });
  return Object.preventExtensions(state);
}

/** Throws TypeError if a timer names a table or an index that the state lacks. */
function markIndexesOfTimers(timers: Spec['timers'], tables: readonly TableDeclaration[]): void {
  const namesOf = (all: readonly { readonly property: string }[]): string =>
    all.map(({ property }) => property).join(', ');
  for (const [name, { rows }] of timers) {
    if (rows === undefined) continue;
    const table = tables.find(({ property }) => property === rows.table);
    if (table === undefined)
      throw new TypeError(
        `timers.${name}.table must name a table of the state: ${namesOf(tables)}`,
      );
    const index = table.indexes.find(({ property }) => property === rows.index);
    if (index !== undefined) {
      index.timer = name;
      continue;
    }
    const others = table.indexes.length > 0 ? `, or use one of ${namesOf(table.indexes)}` : '';
    throw new TypeError(
      `timers.${name}.index names an index that ${rows.table} lacks. Declare it with .index('${rows.index}', (row) => row.${rows.index})${others}`,
    );
  }
}
