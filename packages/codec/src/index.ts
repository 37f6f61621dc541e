export { allocate, allocateOffHeap, copyBytes, copyInto, offHeap } from './bytes.ts';
export { crc32c, crc32cChange } from './crc32c.ts';
export { type Decoded, decode, decodeOrThrow, decodeShared } from './decode.ts';
export {
  compareKeys,
  encode,
  encodeAfter,
  encodeBy,
  MAX_DEPTH,
  putBytes,
  putFlag,
  putList,
  putNull,
  putNumber,
  putText,
  putValue,
  tryEncode,
} from './encode.ts';
export { type CodecCode, CodecError, type Refused } from './error.ts';
export { type Digest, Hash64, hash64, hexOf } from './hash64.ts';
export { Heap } from './heap.ts';
export { PackedMap } from './packed-map.ts';
export { Recent, SizedMap } from './recent.ts';
export { firstFrom } from './sorted.ts';
export { asciiDecode, isWellFormed, utf8Decode, utf8Encode, utf8Length } from './text.ts';
export { MICROS, microsOf, TIME_FORM } from './time.ts';
