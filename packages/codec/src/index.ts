export { crc32c } from './crc32c.ts';
export { type Decoded, decode, decodeOrThrow } from './decode.ts';
export { encode, MAX_DEPTH, tryEncode } from './encode.ts';
export { type CodecCode, CodecError, type Refused } from './error.ts';
export { type Digest, Hash64, hash64 } from './hash64.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { allocate, allocateOffHeap, copyBytes, copyInto, offHeap, sameBytes } from './bytes.ts';
/** @internal */
export { Heap } from './collections/heap.ts';
/** @internal */
export { PackedMap } from './collections/packed-map.ts';
/** @internal */
export { firstFrom } from './collections/sorted.ts';
/** @internal */
export { Recent, SizedMap } from './collections/two-generation-cache.ts';
/** @internal */
export { crc32cChange } from './crc32c.ts';
/** @internal */
export { decodeShared } from './decode.ts';
/** @internal */
export {
  compareKeys,
  encodeAfter,
  encodeBy,
  encodedLength,
  putBytes,
  putFlag,
  putList,
  putNull,
  putNumber,
  putText,
  putValue,
  sortKeys,
} from './encode.ts';
/** @internal */
export { hexOf } from './hash64.ts';
/** @internal */
export {
  isBytes,
  isDate,
  isError,
  isMap,
  isPromise,
  isRecord,
  isSet,
  prototypeOf,
} from './realm.ts';
/** @internal */
export { asciiDecode, isWellFormed, unitAt, utf8Decode, utf8Encode, utf8Length } from './text.ts';
/** @internal */
export { MICROS, microsOf, TIME_FORM, timerDelay } from './time.ts';
