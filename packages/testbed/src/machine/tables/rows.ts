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
  type RowView,
  tableOfRow,
  type Write,
} from '../../../../machine/src/index.ts';

interface Value {
  readonly since: number;
  readonly bytes: Uint8Array | undefined;
}

export interface ListedRows extends RowView {
  /** The rows whose names begin with `prefix`. */
  list(prefix: string): [string, Uint8Array][];
}

export class CommittedRows {
  position = 0;
  readonly #values = new Map<string, Value[]>();
  readonly #names: string[] = [];

  write(writes: readonly Write[]): void {
    if (writes.length > 0) this.position += 1;
    for (const [name, bytes] of writes) {
      if (!this.#values.has(name)) {
        this.#values.set(name, []);
        this.#names.splice(this.#firstFrom(name), 0, name);
      }
      this.#values.get(name)!.push({ since: this.position, bytes: bytes ?? undefined });
    }
  }

  at(position = this.position): ListedRows {
    return {
      list: (prefix) => this.#list(prefix, position),
      get: (name) => this.#get(name, position),
      seek: (from, before, isReverse) => {
        const [first, end] = [this.#firstFrom(from), this.#firstFrom(before)];
        for (let passed = 0; passed < end - first; passed += 1) {
          const name = this.#names[isReverse ? end - 1 - passed : first + passed]!;
          if (this.#get(name, position) !== undefined) return name;
        }
        return undefined;
      },
    };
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

const decoded = new WeakMap<Uint8Array, { key: unknown; row: unknown }>();

/** Decodes stored rows into a plain state with a Map for each table, for display and for inputs. */
export function stateOf(
  tables: readonly (readonly [name: string, property: string])[],
  rows: Iterable<Write>,
): object {
  const maps = new Map(
    tables.map(([name]) => [layoutOf(name).rows, asTable(new Map<unknown, unknown>())]),
  );
  let fields = {};
  for (const [name, bytes] of rows) {
    const prefix = name.slice(0, name.indexOf('\0') + 1);
    if (bytes === null || (name !== FIELDS && !maps.has(prefix))) continue;
    if (!decoded.has(bytes)) {
      const key = tableOfRow(name) === null ? name : decodeKey(name, prefix.length);
      decoded.set(bytes, { key, row: decodeWritten(decodeStored(bytes).value) });
    }
    const { key, row } = decoded.get(bytes)!;
    if (name === FIELDS) fields = row as object;
    else maps.get(prefix)!.set(key, row);
  }
  const byName = tables.map(([name, property]) => [property, maps.get(layoutOf(name).rows)]);
  return { ...Object.fromEntries(byName), ...fields };
}
