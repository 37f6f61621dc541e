/**
 * Runs the two hottest loops, CRC32C and the 64-bit hash, in WebAssembly (wasm.wat). It loads whole
 * words where JavaScript loads single bytes with a bounds check, and is about four times as fast on
 * inputs of a few kilobytes. That matters because a cluster checksums each written byte many times.
 *
 * crc32c.ts and hash64.ts define the algorithms. They handle short inputs, trailing bytes and
 * platforms without WebAssembly, with the same results.
 */
import { copyInto } from './bytes.ts';
import { tables } from './crc-tables.ts';
import { WASM_HEX } from './wasm-bytes.ts';

/** Declared here because the language's `lib` does not contain it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  crc(at: number, end: number, crc: number): number;
  fold(at: number, end: number, hi: number, lo: number): number;
}

/** Bytes per iteration of the CRC, one for each table. More tables would overflow the L1 cache. */
export const STEP = tables.length;
/** Inputs shorter than this are faster in JavaScript, because of the cost of the call. */
export const MIN_WASM_BYTES = 64;

const TABLE_BYTES = 1024;
/** Offset and maximum size of the input in memory. Both are multiples of STEP. */
const INPUT = STEP * TABLE_BYTES;
const INPUT_BYTES = 65_536 - INPUT;

class WasmLoops {
  readonly #exports: Exports;
  readonly #memory: Uint8Array;
  /** A DataView, since the words must be little-endian on every machine. */
  readonly #words: DataView;

  constructor(exports: Exports) {
    this.#exports = exports;
    this.#memory = new Uint8Array(exports.memory.buffer);
    this.#words = new DataView(exports.memory.buffer);
    for (const [n, table] of tables.entries()) {
      for (const [i, word] of table.entries())
        this.#words.setUint32(n * TABLE_BYTES + 4 * i, word, true);
    }
  }

  /**
   * Continues the CRC remainder (without the complements at both ends) over bytes[from, to), whose
   * length is a multiple of STEP.
   */
  crc(bytes: Uint8Array, from: number, to: number, crc: number): number {
    let result = crc;
    for (let at = from; at < to; at += INPUT_BYTES) {
      const end = this.#load(bytes, at, to);
      result = this.#exports.crc(INPUT, end, result);
    }
    return result;
  }

  /**
   * Continues both lanes over bytes[from, to), whose length is a multiple of 4. Returns the upper
   * lane; `lower` holds the other one.
   */
  fold(bytes: Uint8Array, from: number, to: number, hi: number, lo: number): number {
    let upper = hi;
    this.#words.setInt32(INPUT, lo, true);
    for (let at = from; at < to; at += INPUT_BYTES) {
      const lower = this.lower;
      upper = this.#exports.fold(INPUT, this.#load(bytes, at, to), upper, lower);
    }
    return upper;
  }

  get lower(): number {
    return this.#words.getInt32(INPUT, true);
  }

  /** Copies the next chunk of input into memory and returns its end offset. */
  #load(bytes: Uint8Array, from: number, to: number): number {
    // Copying a whole array needs no view. The view would cost more than copying a few bytes too
    // many.
    if (from === 0 && bytes.length <= INPUT_BYTES) {
      this.#memory.set(bytes, INPUT);
      return INPUT + to;
    }
    const end = Math.min(to, from + INPUT_BYTES);
    copyInto(this.#memory, INPUT, bytes, from, end);
    return INPUT + end - from;
  }
}

/** The loaded module, or null if WebAssembly is missing or forbidden. */
export const wasm = load();

function load(): WasmLoops | null {
  const bytes = Uint8Array.from(WASM_HEX.match(/../g)!, (pair) => Number.parseInt(pair, 16));
  try {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes));
    return new WasmLoops(exports as Exports);
  } catch {
    return null;
  }
}
