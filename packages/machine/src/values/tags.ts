/**
 * CBOR tags for what cbor-x would not bring back equal. Its own references have ids of 16 bits, so
 * they are written here too.
 */

import { addExtension, Tag } from 'cbor-x/index-no-eval';
import { isDate, isMap, isSet, prototypeOf } from '../../../codec/src/index.ts';
import { TYPED_ARRAYS } from './kinds.ts';
import { needsEscape, needsEscapeAsKey } from './storable.ts';

/** Value sharing (cbor.schmorp.de/value-sharing): ids count the shared values from 0. */
export const SHARED_TAG = 28;
export const REFERENCE_TAG = 29;
/** The UTF-16 code units of a string, little-endian. */
export const TEXT_TAG = 0x5eed0;
/** The keys and values of an object, in turn. */
export const RECORD_TAG = 0x5eed1;
/** `[type, bytes, byteOffset, length]`: a typed array that shares its bytes with another. */
const VIEW_TAG = 0x5eed2;

/** The largest element of a typed array. Offsets into shared bytes keep their alignment. */
const ALIGNMENT = 8;

/** For each typed array that overlaps another, the bytes that hold all of those. */
type Views = ReadonlyMap<ArrayBufferView, Uint8Array>;

type TypedArrayName = keyof typeof TYPED_ARRAYS;

function viewOf(
  type: TypedArrayName,
  buffer: ArrayBufferLike,
  offset: number,
  length: number,
): ArrayBufferView {
  return new (TYPED_ARRAYS[type] as Uint8ArrayConstructor)(buffer, offset, length);
}

export function overlapping(arrays: readonly ArrayBufferView[]): Views {
  const byBuffer = new Map<ArrayBufferLike, ArrayBufferView[]>();
  for (const array of arrays) {
    if (array.byteLength === 0) continue;
    const others = byBuffer.get(array.buffer);
    if (others === undefined) byBuffer.set(array.buffer, [array]);
    else others.push(array);
  }

  const views = new Map<ArrayBufferView, Uint8Array>();
  for (const [buffer, all] of byBuffer) {
    all.sort((one, other) => one.byteOffset - other.byteOffset);
    for (let first = 0, next = 0; first < all.length; first = next) {
      const { byteOffset } = all[first]!;
      let end = byteOffset + 1;
      for (; next < all.length && all[next]!.byteOffset < end; next += 1) {
        end = Math.max(end, all[next]!.byteOffset + all[next]!.byteLength);
      }
      if (next - first === 1) continue;
      const from = byteOffset - (byteOffset % ALIGNMENT);
      const bytes = new Uint8Array(buffer, from, end - from);
      for (const array of all.slice(first, next)) views.set(array, bytes);
    }
  }
  return views;
}

/**
 * Returns the value with CBOR tags added. Only the parts that need a tag, or that come from another
 * realm, are copied.
 */
export function withTags(
  root: unknown,
  shared: ReadonlySet<object> = new Set(),
  views: Views = new Map(),
): unknown {
  const ids = new Map<object, number>();

  function tagged(value: unknown): unknown {
    if (typeof value === 'string') {
      return needsEscape(value) ? new Tag(Buffer.from(value, 'utf16le'), TEXT_TAG) : value;
    }
    if (typeof value !== 'object' || value === null) return value;
    return shared.has(value) ? once(value) : content(value);
  }

  function once(value: object): Tag {
    const id = ids.get(value);
    if (id !== undefined) return new Tag(id, REFERENCE_TAG);
    ids.set(value, ids.size);
    return new Tag(content(value), SHARED_TAG);
  }

  function all(values: readonly unknown[]): readonly unknown[] {
    let copy: unknown[] | null = null;
    for (let at = 0; at < values.length; at += 1) {
      const one = tagged(values[at]);
      if (Object.is(one, values[at])) continue;
      copy ??= values.slice();
      copy[at] = one;
    }
    return copy ?? values;
  }

  function content(value: object): unknown {
    const isForeign = prototypeOf(value) !== Object.getPrototypeOf(value);
    if (Array.isArray(value)) return all(isForeign ? [...value] : value);
    if (isDate(value)) return isForeign ? new Date(value.getTime()) : value;
    if (ArrayBuffer.isView(value)) {
      const bytes = views.get(value);
      if (bytes === undefined && !isForeign) return value;
      const { buffer, byteOffset, length } = value as Uint8Array;
      const type = value.constructor.name as TypedArrayName;
      if (bytes === undefined) return viewOf(type, buffer, byteOffset, length);
      return new Tag([type, once(bytes), byteOffset - bytes.byteOffset, length], VIEW_TAG);
    }

    const hasFields = !(isSet(value) || isMap(value));
    const parts = isSet(value) ? [...value] : keysAndValues(value);
    const changed = all(parts);
    if (hasFields && Object.keys(value).some(needsEscapeAsKey)) return new Tag(changed, RECORD_TAG);
    if (changed === parts && !isForeign) return value;
    if (isSet(value)) return new Set(changed);
    return hasFields ? Object.fromEntries(pairsOf(changed)) : new Map(pairsOf(changed));
  }

  return tagged(root);
}

function keysAndValues(value: object): unknown[] {
  const parts: unknown[] = [];
  for (const [key, one] of isMap(value) ? value : Object.entries(value)) {
    parts.push(key, one);
  }
  return parts;
}

function* pairsOf(parts: readonly unknown[]): Generator<[PropertyKey, unknown]> {
  for (let at = 0; at < parts.length; at += 2) yield [parts[at] as PropertyKey, parts[at + 1]];
}

/** A tag that is not needed is refused, since 0.3.0 refuses it too. */
function needless(): never {
  throw new TypeError('input is not the CBOR of a storable value');
}

const DECODERS: readonly (readonly [tag: number, decode: (content: never) => unknown])[] = [
  [
    TEXT_TAG,
    (bytes: Uint8Array) => {
      const text = Buffer.from(bytes).toString('utf16le');
      return needsEscape(text) ? text : needless();
    },
  ],
  [
    RECORD_TAG,
    (parts: unknown[]) => {
      const pairs = [...pairsOf(parts)];
      const keys = pairs.map(([key]) => (typeof key === 'string' ? key : needless()));
      return keys.some(needsEscapeAsKey) ? Object.fromEntries(pairs) : needless();
    },
  ],
  [
    VIEW_TAG,
    ([type, bytes, offset, length]: [TypedArrayName, Uint8Array, number, number]) =>
      viewOf(type, bytes.buffer, offset, length),
  ],
];

// The types of cbor-x ask for a class and an encoder, which a decoder does not need.
for (const [tag, decode] of DECODERS) addExtension({ tag, decode } as never);
