/**
 * CBOR, checksums and hashes, for a state on disk and for a driver of the core.
 *
 * @module seedraft/codec
 */
export { crc32c, type Digest, decodeOrThrow, encode, hash64 } from './index.ts';
