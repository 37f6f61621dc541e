/**
 * A stored row, ready to give each transaction its own copy of the value. It stays with a listed
 * row while that is cached.
 */
import { decodeWritten } from '../../values/cbor.ts';
import { copyFlat, copyPlainTree, isFlat, isPlainTree } from '../../values/plain-tree.ts';
import { decodeStored, type StoredRow } from './stored-row.ts';

/** The cache counts a row by its stored bytes, so one of many tiny objects is not kept decoded. */
const FEW_OBJECTS = 4;
const BYTES_PER_OBJECT = 8;

export class DecodedRow implements StoredRow {
  /** The encoded key. */
  readonly id: string;
  /** The length of the stored bytes. */
  readonly length: number;
  readonly version: number;
  readonly value: Uint8Array;
  readonly entries: readonly string[];
  #decodings = 0;
  /** The value, once it is known to be a plain tree. No handler gets this object. */
  #original: unknown;
  #isFlat = false;

  constructor(id: string, bytes: Uint8Array) {
    const { version, value, entries } = decodeStored(bytes);
    this.id = id;
    this.length = bytes.length;
    this.version = version;
    this.value = value;
    this.entries = entries;
  }

  /** Returns a value that shares no object with any other. */
  newValue(): unknown {
    if (this.#isFlat) return copyFlat(this.#original);
    if (this.#original !== undefined) return copyPlainTree(this.#original);
    const value = decodeWritten(this.value);
    // Most rows are read only once, so the first reader keeps nothing.
    this.#decodings += 1;
    if (this.#decodings !== 2) return value;
    const objects = new Set<object>();
    if (
      isPlainTree(value, objects) &&
      objects.size <= FEW_OBJECTS + this.length / BYTES_PER_OBJECT
    ) {
      this.#original = copyPlainTree(value);
      this.#isFlat = isFlat(value);
    }
    return value;
  }
}
