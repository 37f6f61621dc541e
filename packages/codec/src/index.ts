export { allocate, allocateOffHeap, copyBytes, copyInto, offHeap, sameBytes } from './bytes.ts';
export { crc32c, crc32cChange } from './crc32c.ts';
export { type Decoded, decode, decodeOrThrow, decodeShared } from './decode.ts';
export {
  compareKeys,
  encode,
  encodeAfter,
  encodeBy,
  encodedLength,
  MAX_DEPTH,
  putBytes,
  putFlag,
  putList,
  putNumber,
  putText,
  putValue,
  sortKeys,
  tryEncode,
} from './encode.ts';
export { CodecError } from './error.ts';
export { type Digest, Hash64, hash64, hexOf } from './hash64.ts';
export { cutText, isFields, isObject, messageOf } from './helpers.ts';
export {
  isBytes,
  isDate,
  isError,
  isMap,
  isPromise,
  isRecord,
  isSet,
  prototypeOf,
  temporalClassOf,
} from './realm.ts';
export {
  type InvalidInput,
  invalidInput,
  isSchemaException,
  type ParsedInput,
  parseInput,
  type Schema,
} from './schema.ts';
export { asciiDecode, isWellFormed, unitAt, utf8Decode, utf8Encode, utf8Length } from './text.ts';
