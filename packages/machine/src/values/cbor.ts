/**
 * Encodes the values of users' machines with cbor-x. The bytes are opaque to the rest of seedraft,
 * and not canonical: equal values may differ in them.
 */
import { copyBytes } from '../../../codec/src/index.ts';
import { formatBytes } from '../format-limit.ts';
import { readCbor, writeCbor } from './cbor-x.ts';
import { isSafeCbor } from './scan.ts';
import { assertStorable, type Traits, UnstorableError } from './storable.ts';
import { overlapping, withTags } from './tags.ts';
import { unwrapReferences } from './wrapped-references.ts';

/**
 * The decoder makes a DataView for each new source, which costs more than a small value. So small
 * values are copied here, and decoded from one lasting view for each length.
 */
const scratch = new Uint8Array(1024);
const scratchViews = Array.from<Uint8Array | undefined>({ length: scratch.length + 1 });

/**
 * More than a reply may have. It bounds the work for a small value that refers to its parts very
 * often.
 */
const MAX_VALUE_LENGTH = 64 * 1024 * 1024;
/** cbor-x writes at most 2 GiB, and CBOR's lengths of 32 bits would wrap at twice that. */
const MAX_STATE_LENGTH = 2 ** 31;

function encode(value: unknown, { hasNegativeZero }: Traits): Uint8Array {
  // A copy, since the encoder returns a view of its own buffer.
  return copyBytes(writeCbor(value, hasNegativeZero));
}

/** Decodes bytes that this module has encoded. */
export function decodeWritten(bytes: Uint8Array): unknown {
  const length = bytes.byteLength;
  if (length <= scratch.length) {
    scratchViews[length] ??= scratch.subarray(0, length);
    const view = scratchViews[length];
    view.set(bytes);
    return readCbor(view);
  }
  // A fresh view, since the decoder adds a property to it, and makes Buffers from a Buffer.
  return readCbor(new Uint8Array(bytes.buffer, bytes.byteOffset, length));
}

/** Encodes an input or a result. Throws UnstorableError, whose path begins with `root`. */
export function encodeValue(value: unknown, root: string): Uint8Array {
  const traits = assertStorable(value, root);
  if (traits.expandedLength > MAX_VALUE_LENGTH) {
    throw new UnstorableError(
      root,
      `it is larger than ${formatBytes(MAX_VALUE_LENGTH)}. Split it into parts`,
    );
  }
  return encode(traits.needsEscapes || traits.needsCopy ? withTags(value) : value, traits);
}

/** Returns the input, or a copy of it if it holds objects of another realm. */
export function inThisRealm(input: unknown): unknown {
  try {
    if (!assertStorable(input, 'input').needsCopy) return input;
    return decodeWritten(encodeValue(input, 'input'));
  } catch (thrown) {
    if (thrown instanceof UnstorableError) return input;
    throw thrown;
  }
}

/**
 * Decodes bytes from any source. Throws unless they hold a storable value. `mayEscape` is false for
 * entries that 0.3.0 may apply too, which knows no escapes.
 */
export function decodeValue(bytes: Uint8Array, root: string, mayEscape = true): unknown {
  if (!isSafeCbor(bytes)) throw new TypeError(`${root} is not the CBOR of a storable value`);
  const value = decodeWritten(bytes);
  if (!assertStorable(value, root).needsEscapes || mayEscape) return value;
  throw new TypeError(
    `${root} holds half of a surrogate pair, a leading byte order mark or the key __proto__. These need feature level 3: \`npx seedraft level raise\``,
  );
}

/** Encodes a state. An object that it holds in two places comes back as one object. */
export function encodeState(state: unknown): Uint8Array {
  return encodeStateWithFormat(state, true).bytes;
}

/**
 * The format is the lowest that can hold the state, so that 0.3.0 opens all that it could write.
 */
export function encodeStateWithFormat(
  state: unknown,
  keepsOverlaps: boolean,
): { bytes: Uint8Array; format: 1 | 2 } {
  const traits = assertStorable(state, 'state');
  if (traits.length >= MAX_STATE_LENGTH) {
    throw new UnstorableError(
      'state',
      `it is larger than ${MAX_STATE_LENGTH / 2 ** 30} GiB. Delete data`,
    );
  }
  return encodeChecked(state, traits, keepsOverlaps);
}

function encodeChecked(
  state: unknown,
  traits: Traits,
  keepsOverlaps: boolean,
): { bytes: Uint8Array; format: 1 | 2 } {
  const views = overlapping(keepsOverlaps ? traits.typedArrays : []);
  const format = traits.needsEscapes || views.size > 0 ? 2 : 1;
  const isPlain = format === 1 && traits.shared.size === 0 && !traits.needsCopy;
  return { bytes: encode(isPlain ? state : withTags(state, traits.shared, views), traits), format };
}

/**
 * Encodes a row of a table like a state; `decodeWritten` reads it. Returns null, without the work,
 * if it would have more than `maxBytes`. Throws UnstorableError, whose path begins with `root()`.
 */
export function encodeRow(row: unknown, maxBytes: number, root: () => string): Uint8Array | null {
  const traits = assertStorable(row, 'state', root);
  return traits.length > maxBytes ? null : encodeChecked(row, traits, true).bytes;
}

/**
 * Decodes what `encodeState` wrote; snapshots have checksums, so the bytes are trusted. Throws
 * AmbiguousReferences.
 */
export function decodeState(bytes: Uint8Array): unknown {
  return decodeWritten(unwrapReferences(bytes));
}
