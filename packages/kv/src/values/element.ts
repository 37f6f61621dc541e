/**
 * Hashes elements for sketches. The hash has 64 bits and must stay the same on every member and in
 * every version, since snapshots contain what follows from it.
 */
import { type Digest, hash64, utf8Encode } from '../../../codec/src/index.ts';
import type { KvElement } from '../contract/command.ts';

/** A text is hashed as UTF-8, so that clients of all protocols mean the same element. */
export function hashOf(element: KvElement): Digest {
  return hash64(typeof element === 'string' ? utf8Encode(element) : element);
}
