/** Splits an upload into parts, keeping at most two of them in memory. */
import { commandLine } from '../../../support/src/index.ts';
import { S3Failure } from './failure.ts';

const MIB = 2 ** 20;
const MIN_PART_BYTES = 8 * MIB;
export const MAX_PART_BYTES = 128 * MIB;
/** This is a limit of S3. */
const MAX_PARTS = 10_000;
/** Parts after this number get the maximum size, since the size estimate was evidently too low. */
const EQUAL_PARTS = 9000;
const MAX_EXPECTED_BYTES = 2 ** 40;

/** The size of a part by its number, from 1. Throws S3Failure if there can be no such part. */
export type PartSizes = (number: number) => number;

/**
 * Chooses a part size with which the upload can grow to twice `expectedBytes`. The margin is needed
 * because Cloudflare R2 requires all parts but the last to be equal, so there the size cannot be
 * raised later. Throws S3Failure if the estimate is too large.
 */
export function partSizes(expectedBytes: number): PartSizes {
  if (expectedBytes > MAX_EXPECTED_BYTES) throw tooLarge('about', expectedBytes);
  const wanted = Math.ceil((2 * expectedBytes) / EQUAL_PARTS / MIB) * MIB;
  const equal = Math.min(Math.max(wanted || 0, MIN_PART_BYTES), MAX_PART_BYTES);
  return (number) => {
    if (number <= EQUAL_PARTS) return equal;
    if (number <= MAX_PARTS) return MAX_PART_BYTES;
    throw tooLarge('more than', EQUAL_PARTS * equal + (MAX_PARTS - EQUAL_PARTS) * MAX_PART_BYTES);
  };
}

function tooLarge(bound: string, bytes: number): S3Failure {
  const size = `${bound} ${Math.floor(bytes / 2 ** 30)} GiB`;
  const remedy = `write it to a file with ${commandLine('backup', 'FILE')}`;
  return new S3Failure(
    'S3_FAILED',
    `a backup of ${size} does not fit into one S3 object: ${remedy}`,
  );
}

/**
 * Cuts `bytes` into parts. There is always a first part, possibly empty, and only the last one may
 * be short. Two buffers are used in turn, so the caller must be done with part N before it asks for
 * part N + 2.
 */
export async function* inParts(
  bytes: AsyncIterable<Uint8Array>,
  sizeOf: PartSizes,
): AsyncGenerator<Uint8Array, void> {
  const buffers: Uint8Array[] = [];
  let number = 1;
  let filled = 0;
  for await (const piece of bytes) {
    for (let from = 0; from < piece.length;) {
      const size = sizeOf(number);
      if (buffers[number % 2]?.length !== size) buffers[number % 2] = new Uint8Array(size);
      const part = buffers[number % 2]!;
      const count = Math.min(piece.length - from, size - filled);
      part.set(piece.subarray(from, from + count), filled);
      filled += count;
      from += count;
      if (filled < size) continue;
      yield part;
      number += 1;
      filled = 0;
    }
  }
  if (filled > 0 || number === 1)
    yield (buffers[number % 2] ?? new Uint8Array(0)).subarray(0, filled);
}
