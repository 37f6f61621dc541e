/**
 * Encodes the values of users' machines with cbor-x. The bytes are opaque to the rest of seedraft,
 * and not canonical: equal values may differ in them.
 */
import { Decoder, Encoder } from 'cbor-x/index-no-eval';
import { copyBytes } from 'seedraft/codec';
import { isSafeCbor } from './scan.ts';
import { assertStorable } from './storable.ts';

const OPTIONS = {
  useRecords: false,
  mapsAsObjects: true,
  variableMapSize: true,
  tagUint8Array: false,
  copyBuffers: true,
} as const;

/** The decoder makes a DataView for each new source, which costs more than a small value. */
const scratch = new Uint8Array(1024);

/** cbor-x takes the end of the input, though its types do not say so. */
interface BoundedDecoder {
  decode(source: Uint8Array, end: number): unknown;
}

class Codec {
  readonly #compact: Encoder;
  /** Keeps -0, which the compact encoder writes as 0. */
  readonly #floats: Encoder;
  readonly #decoder: Decoder;

  constructor(keepsReferences: boolean) {
    const options = { ...OPTIONS, structuredClone: keepsReferences };
    this.#compact = new Encoder(options);
    this.#floats = new Encoder({ ...options, alwaysUseFloat: true });
    this.#decoder = new Decoder(options);
  }

  encode(value: unknown, root: string): Uint8Array {
    const { hasNegativeZero } = assertStorable(value, root);
    // A copy, since the encoder returns a view of its own buffer.
    return copyBytes((hasNegativeZero ? this.#floats : this.#compact).encode(value));
  }

  decode(bytes: Uint8Array): unknown {
    if (bytes.length <= scratch.length) {
      scratch.set(bytes);
      return (this.#decoder as BoundedDecoder).decode(scratch, bytes.length);
    }
    // A fresh view, since the decoder adds a property to it, and makes Buffers from a Buffer.
    return this.#decoder.decode(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  }
}

const values = new Codec(false);
const states = new Codec(true);

/** Encodes an input or a result. Throws UnstorableError, whose path begins with `root`. */
export function encodeValue(value: unknown, root: string): Uint8Array {
  return values.encode(value, root);
}

/** Decodes bytes from any source. Throws unless they hold a storable value. */
export function decodeValue(bytes: Uint8Array, root: string): unknown {
  if (!isSafeCbor(bytes)) throw new TypeError(`${root} is not the CBOR of a storable value`);
  const value = values.decode(bytes);
  assertStorable(value, root);
  return value;
}

/** Encodes a state. An object that it holds in two places comes back as one object. */
export function encodeState(state: unknown): Uint8Array {
  return states.encode(state, 'state');
}

/** Decodes what `encodeState` wrote; snapshots have checksums, so the bytes are trusted. */
export function decodeState(bytes: Uint8Array): unknown {
  return states.decode(bytes);
}
