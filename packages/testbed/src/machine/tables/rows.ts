/**
 * A multi-version store of the committed rows of a run. It deliberately shares no code with a
 * member's tree and overlay. A position is the number of transactions that have written so far.
 */

import { asTable } from '../../../../../sim/src/index.ts';
import { firstFrom } from '../../../../basics/src/index.ts';
import {
  decodeKey,
  decodeStored,
  decodeWritten,
  FIELDS,
  layoutOf,
  ownerOf,
  tableOfRow,
  type Write,
} from '../../../../machine/src/index.ts';
import { PickableRows } from '../inputs/known.ts';
import { idOfEntry, type ListedRows, SortedRows, scanEntries } from './sorted-rows.ts';

interface Value {
  readonly since: number;
  readonly bytes: Uint8Array | undefined;
}

type Tables = readonly (readonly [name: string, property: string])[];

export class CommittedRows {
  position = 0;
  readonly #values = new Map<string, Value[]>();
  /** Includes the names of deleted rows. */
  readonly #names: string[] = [];
  /** Most reads are of the latest position, and need not pass what was deleted. */
  readonly #latest = new SortedRows({ rows: 0, bytes: 0 });
  /** The latest index entries, by the encoded table and key of their row. */
  readonly #entries = new Map<string, Set<string>>();

  write(writes: readonly Write[]): void {
    if (writes.length > 0) this.position += 1;
    for (const [name, bytes] of writes) {
      if (!this.#values.has(name)) {
        this.#values.set(name, []);
        this.#names.splice(this.#firstFrom(name), 0, name);
      }
      this.#values.get(name)!.push({ since: this.position, bytes: bytes ?? undefined });
      this.#latest.put([name, bytes]);
      if (ownerOf(name) === '' || tableOfRow(name) !== null) continue;
      const entries = this.#entries.getOrInsert(ownerOf(name) + idOfEntry(name), new Set());
      if (bytes === null) entries.delete(name);
      else entries.add(name);
    }
  }

  /** Like `stateOf` for the latest rows, but decodes only those that are picked before the next write. */
  pickableState(tables: Tables): object {
    const byName = tables.map(([name, property]) => {
      const { size, at } = this.#latest.range(layoutOf(name).rows);
      return [property, new PickableRows(size, (position) => decodedRow(...at(position)))];
    });
    return { ...Object.fromEntries(byName), ...stateOf([], this.#latest.list(FIELDS)) };
  }

  at(position = this.position): ListedRows {
    const isLatest = (): boolean => position === this.position;
    const rows: ListedRows = {
      list: (prefix) => (isLatest() ? this.#latest.list(prefix) : this.#list(prefix, position)),
      entriesOf: (entries, id) =>
        isLatest()
          ? [...(this.#entries.get(ownerOf(entries) + id) ?? [])].sort()
          : scanEntries(rows, entries, id),
      get: (name) => this.#get(name, position),
      seek: (from, before, isReverse) => {
        if (isLatest()) return this.#latest.seek(from, before, isReverse);
        const [first, end] = [this.#firstFrom(from), this.#firstFrom(before)];
        for (let passed = 0; passed < end - first; passed += 1) {
          const name = this.#names[isReverse ? end - 1 - passed : first + passed]!;
          if (this.#get(name, position) !== undefined) return name;
        }
        return undefined;
      },
    };
    return rows;
  }

  #list(prefix: string, position: number): [string, Uint8Array][] {
    const found: [string, Uint8Array][] = [];
    for (let at = this.#firstFrom(prefix); this.#names[at]?.startsWith(prefix); at += 1) {
      const bytes = this.#get(this.#names[at]!, position);
      if (bytes !== undefined) found.push([this.#names[at]!, bytes]);
    }
    return found;
  }

  #get(name: string, position: number): Uint8Array | undefined {
    return this.#values.get(name)?.findLast(({ since }) => since <= position)?.bytes;
  }

  #firstFrom(name: string): number {
    return firstFrom(this.#names.length, (at) => this.#names[at]! < name);
  }
}

const decoded = new WeakMap<Uint8Array, readonly [key: unknown, row: unknown]>();

function decodedRow(name: string, bytes: Uint8Array): readonly [key: unknown, row: unknown] {
  return decoded.getOrInsertComputed(bytes, () => [
    tableOfRow(name) === null ? name : decodeKey(name, name.indexOf('\0') + 1),
    decodeWritten(decodeStored(bytes).value),
  ]);
}

/** Decodes stored rows into a plain state with a Map for each table, for display and for inputs. */
export function stateOf(tables: Tables, rows: Iterable<Write>): object {
  const maps = new Map(
    tables.map(([name]) => [layoutOf(name).rows, asTable(new Map<unknown, unknown>())]),
  );
  let fields = {};
  for (const [name, bytes] of rows) {
    const prefix = name.slice(0, name.indexOf('\0') + 1);
    if (bytes === null || (name !== FIELDS && !maps.has(prefix))) continue;
    const [key, row] = decodedRow(name, bytes);
    if (name === FIELDS) fields = row as object;
    else maps.get(prefix)!.set(key, row);
  }
  const byName = tables.map(([name, property]) => [property, maps.get(layoutOf(name).rows)]);
  return { ...Object.fromEntries(byName), ...fields };
}
