/**
 * The framing of LevelDB's write-ahead logs and MANIFESTs: blocks of 32 KiB hold fragments (masked
 * CRC32C, length, type), and a record is one FULL fragment, or FIRST, MIDDLE..., LAST. Source:
 * LevelDB's doc/log_format.md.
 */
import { crc32c } from '../../../codec/src/index.ts';

export const LOG_BLOCK_BYTES = 32_768;
export const LOG_HEADER_BYTES = 7;

export const FULL = 1;
export const FIRST = 2;
export const MIDDLE = 3;
export const LAST = 4;

/**
 * LevelDB stores rotated and shifted CRCs, because the CRC of data that contains its own CRC
 * detects nothing.
 */
export function maskChecksum(checksum: number): number {
  return ((((checksum >>> 15) | (checksum << 17)) >>> 0) + 0xa282ead8) >>> 0;
}

/** CRC over the type byte and the fragment's bytes [from, to). */
export function fragmentChecksum(
  type: number,
  bytes: Uint8Array,
  from: number,
  to: number,
): number {
  return maskChecksum(crc32c(bytes, typeChecksums[type], from, to));
}

const typeChecksums = [0, 1, 2, 3, 4].map((type) => crc32c(Uint8Array.of(type)));
