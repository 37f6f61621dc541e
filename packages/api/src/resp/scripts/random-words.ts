/**
 * The random numbers of a script. They follow from a seed, so that each rerun uses the same keys.
 */
import { createHash } from 'node:crypto';

/** Returns a function that gives the next 32 bits. */
export function randomWords(seed: string): () => number {
  let block: Buffer | null = null;
  let at = 0;
  return () => {
    if (block === null || at === block.length) {
      block = createHash('sha256')
        .update(block ?? seed)
        .digest();
      at = 0;
    }
    at += 4;
    return block.readInt32LE(at - 4);
  };
}
