/**
 * Converts the state of a definition without tables into rows. Both forms are held in memory, which
 * is acceptable because members have always held the old state in memory.
 */

import { isMap, isRecord, isSet } from '../../../../codec/src/index.ts';
import { readWritten } from '../../replayed/snapshot.ts';
import { SnapshotError, writerOf } from '../../snapshot.ts';
import type { MigrationContext } from '../../types.ts';
import { decodeWritten, encodeRow } from '../../values/cbor.ts';
import { toJson } from '../../values/json.ts';
import { propertyStep } from '../../values/kinds.ts';
import { assertStorable } from '../../values/storable.ts';
import { describeThrown } from '../evaluation/answers.ts';
import { capacityOf } from '../evaluation/draft.ts';
import type { Task } from '../evaluation/executor.ts';
import { catalogTask } from '../evaluation/tasks.ts';
import type { TableMachine } from '../machine.ts';
import { encodeKey, type Key } from '../rows/keys.ts';
import type { TableDeclaration } from '../transactions/declarations.ts';
import { assertKey } from '../transactions/range.ts';
import { mapInTime, type TimeLimit } from './in-time.ts';

export interface ConversionOptions {
  /** The index of the snapshot. */
  readonly index: number;
  /** The date, in ms since 1970, at which the cluster time was 0. */
  readonly origin: number;
  /** The size limit of a log entry. It also limits rows, as no command could write a larger one. */
  readonly maxBytes: number;
  readonly limit: TimeLimit;
}

export interface ConvertedField {
  readonly name: string;
  /** The field's previous type, such as `a Map`, or null if the field is new. */
  readonly from: string | null;
  /** The number of rows, or null if the field has not become a table. */
  readonly rows: number | null;
  readonly isMigrated: boolean;
}

export interface Conversion {
  readonly fields: readonly ConvertedField[];
  /** The number of objects that the old state referenced from several places. */
  readonly sharedObjects: number;
  /** Whether a migration has called `dateOf`. */
  readonly hasDates: boolean;
}

/** Fills a new machine from the chunks of a snapshot. Throws SnapshotError. */
export function convertToTables(
  machine: TableMachine,
  [head, ...parts]: Iterable<unknown>,
  options: ConversionOptions,
): Conversion {
  const { version } = writerOf(head)!;
  const state = readWritten(parts);
  const converter = new Converter(machine, version, options);
  const fields = converter.convert(fieldsOf(state));
  const sharedObjects = assertStorable(state, 'state').shared.size;
  return { fields, sharedObjects, hasDates: converter.hasDates };
}

function fieldsOf(state: unknown): ReadonlyMap<string, unknown> {
  if (isRecord(state)) return new Map(Object.entries(state));
  throw new SnapshotError(
    'the state in the backup is not a plain object, so it has no fields that could become tables. First deploy a new version without tables whose migrate returns an object, and then take another backup',
  );
}

type Entry = readonly [key: unknown, row: unknown];

/** Returns null if the value is not a collection. */
function rowsOf(value: unknown): readonly [kind: string, rows: Iterable<Entry>] | null {
  if (isMap(value)) return ['a Map', value];
  if (isSet(value)) return ['a Set', Array.from(value, (key) => [key, true] as const)];
  if (Array.isArray(value)) return ['an array', value.entries()];
  return isRecord(value) ? ['an object', Object.entries(value)] : null;
}

const pathOf = (name: string): string => `state${propertyStep(name)}`;

class Converter {
  hasDates = false;
  readonly #machine: TableMachine;
  readonly #version: number;
  readonly #options: ConversionOptions;

  /** `version` is that of the snapshot. */
  constructor(machine: TableMachine, version: number, options: ConversionOptions) {
    this.#machine = machine;
    this.#version = version;
    this.#options = options;
  }

  convert(earlier: ReadonlyMap<string, unknown>): ConvertedField[] {
    const { tables, fields, version, migrations } = this.#machine.executor.declarations;
    const names = [...tables.map(({ name }) => name), ...fields];
    const lost = [...earlier.keys()].filter((name) => !names.includes(name));
    if (lost.length > 0) {
      throw new SnapshotError(
        `${lost.map(pathOf).join(', ')} would be lost. For the conversion, state() must declare every field of the backup. If you no longer need a field, empty it in migrate, and remove it in a later deployment`,
      );
    }

    this.#run('the initial state', catalogTask(0).run);
    this.#machine.rows.head = { version, index: this.#options.index, date: 0 };
    return names.map((name, at) => {
      const table = tables[at];
      if (!earlier.has(name)) {
        return { name, from: null, rows: table?.initialRows.length ?? null, isMigrated: false };
      }
      const value = earlier.get(name);
      const converted = table ? this.#fillTable(table, value) : this.#setField(name, value);
      return { name, isMigrated: migrations.has(name), ...converted };
    });
  }

  #setField(name: string, value: unknown): Pick<ConvertedField, 'from' | 'rows'> {
    const set = (): void =>
      this.#run(pathOf(name), (_, transaction) => {
        transaction.fields()[name] = this.#migrated(name, name, value);
      });
    mapInTime(this.#options.limit, [name], set, pathOf);
    return { from: 'a field', rows: null };
  }

  #fillTable(table: TableDeclaration, value: unknown): Pick<ConvertedField, 'from' | 'rows'> {
    const { name } = table;
    const found = rowsOf(value);
    if (found === null) {
      throw new SnapshotError(
        `${pathOf(name)} is not a Map, Set, array or object, so it cannot become a table. Keep it as a field, and give the table another name`,
      );
    }
    // The initial rows are removed, since the old state already has those that still exist.
    this.#run(pathOf(name), (_, transaction) => {
      const rows = transaction.table(table);
      for (const cell of rows.scan()) rows.delete(cell);
    });

    const [from, entries] = found;
    const path = ([given]: Entry): string =>
      `${pathOf(name)}, the row ${JSON.stringify(toJson(given))}`;
    const set = ([given, row]: Entry): void =>
      this.#run(
        () => path([given, row]),
        (_, transaction) => {
          const key = assertKey(given, 'its key');
          const rows = transaction.table(table);
          if (rows.cellAt(encodeKey(key)).isThere) throw new Error('another row has an equal key');
          rows.set(key, this.#migrated(name, key, row));
        },
      );
    return { from, rows: mapInTime(this.#options.limit, [...entries], set, path).length };
  }

  #migrated(name: string, key: Key, value: unknown): unknown {
    const migrate = this.#machine.executor.declarations.migrations.get(name);
    if (migrate === undefined) return value;
    const dateOf: MigrationContext['dateOf'] = (time) => {
      if (typeof time !== 'number')
        throw new TypeError(`dateOf needs a number, not ${typeof time}`);
      this.hasDates = true;
      return this.#options.origin + time;
    };
    // The migration gets a copy, since it may mutate objects that other rows share.
    const copy = decodeWritten(encodeRow(value, Infinity, () => pathOf(name))!);
    const migrated = migrate(copy, this.#version, { key, dateOf });
    if (migrated !== undefined || value === undefined) return migrated;
    throw new TypeError(`migrate.${name} must return a value`);
  }

  #run(what: string | (() => string), run: Task['run']): void {
    const { executor, rows } = this.#machine;
    const { failure, writes } = executor.run(
      { kind: 'migration', name: '', time: 0, mode: 'write', run },
      { view: rows, maxBytes: capacityOf(this.#options.maxBytes, 1), changedIndexes: new Set() },
    );
    if (failure !== null) {
      const subject = typeof what === 'string' ? what : what();
      throw new SnapshotError(`${subject}: ${describeThrown(failure.thrown)}`);
    }
    for (const write of writes) rows.put(write);
  }
}
