/** The rows of one table that a transaction has read or set. */
import type { Key } from '../rows/keys.ts';
import type { DecodedRow } from './decoded-row.ts';

export interface Cell {
  /** The encoded key. */
  readonly id: string;
  /** The key is decoded only when an index needs it. */
  key: Key | null;
  readonly stored: DecodedRow | undefined;
  isThere: boolean;
  /** Whether `value` holds the row. Until then the handler cannot have changed it. */
  isDecoded: boolean;
  value: unknown;
  /**
   * The row is unchanged if it encodes to these bytes. It is undefined until an old row migrates.
   */
  original: Uint8Array | undefined;
  /** The row's index entries as `seek` sees them, and the keys from which they were encoded. */
  entries: readonly string[];
  indexKeys: readonly unknown[] | null;
}

export class Cells {
  /** In the order of their first use. */
  readonly all: Cell[] = [];
  /** It is filled only by `get`, since a scan alone looks no cell up. */
  readonly #byId = new Map<string, Cell>();

  get(id: string): Cell | undefined {
    const { all } = this;
    for (let at = this.#byId.size; at < all.length; at += 1) this.#byId.set(all[at]!.id, all[at]!);
    return this.#byId.get(id);
  }

  /** There must be no cell with its id. */
  add(cell: Cell): Cell {
    this.all.push(cell);
    return cell;
  }
}
