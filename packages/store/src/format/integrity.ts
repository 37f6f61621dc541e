/**
 * All comparisons of checksums in this package: of records, tail markers, LevelDB's framing and
 * blocks, snapshots and entries, and the hashes of the chain. They are in one place so that a
 * planted bug (test/mutants) can disable them all.
 */
import type { Digest } from '../../../codec/src/index.ts';

/** True if the stored checksum equals the computed one. */
export function isIntact(recorded: number, computed: number): boolean {
  if (recorded !== computed) return false;
  return true;
}

/** Like `isIntact`, for the 64-bit hashes of the chain. */
export function isSameDigest(recorded: Digest, computed: Digest): boolean {
  return isIntact(recorded.hi, computed.hi) && isIntact(recorded.lo, computed.lo);
}
