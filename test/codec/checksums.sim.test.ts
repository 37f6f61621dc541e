/**
 * Proves: every input bit of hash64 affects every output bit, and structured inputs do not collide.
 */

import { describe, expect, test } from 'vitest';
import { Hash64, hash64 } from '../../packages/codec/src/index.ts';
import { show } from './show.ts';

describe('hash64', () => {
  test('avalanche: each flipped input bit flips each output bit about half of the time', () => {
    const trials = 400;
    for (const length of [1, 4, 7, 16]) {
      for (let bit = 0; bit < length * 8; bit += 1) {
        const flips = new Array<number>(64).fill(0);
        for (let t = 0; t < trials; t += 1) {
          const bytes = Uint8Array.from(
            { length },
            (_, i) => Math.imul(t * 31 + i, 2654435761) >>> 24,
          );
          const a = hash64(bytes);
          bytes[bit >> 3] = bytes[bit >> 3]! ^ (1 << (bit & 7));
          const b = hash64(bytes);
          for (let o = 0; o < 32; o += 1) {
            flips[o]! += ((a.hi ^ b.hi) >>> o) & 1;
            flips[o + 32]! += ((a.lo ^ b.lo) >>> o) & 1;
          }
        }
        // In 400 fair coin flips, the share of heads is outside [0.3, 0.7] with probability 1e-15.
        // About 14,000 pairs of an input bit and an output bit are checked. For length 1 the trials
        // are not independent, since there are only 256 inputs.
        for (const n of flips) {
          const rate = n / trials;
          if (rate < 0.3 || rate > 0.7) expect.fail(`length ${length} bit ${bit}: ${rate}`);
        }
      }
    }
  });

  test('structured inputs do not collide, not even in one lane beyond chance', () => {
    const seen = new Set<string>();
    const high = new Set<number>();
    const low = new Set<number>();
    let inputs = 0;
    const take = (h: { hi: number; lo: number }) => {
      seen.add(show(h));
      high.add(h.hi);
      low.add(h.lo);
      inputs += 1;
    };

    for (let i = 0; i < 40_000; i += 1) take(hash64(`key${i}`));
    for (let i = 0; i < 20_000; i += 1)
      take(
        new Hash64()
          .number(i)
          .number(i + 1)
          .digest(),
      );
    for (let i = 0; i < 200; i += 1)
      for (let j = 0; j < 200; j += 1) take(hash64(`${'\0'.repeat(i)}|${'\0'.repeat(j)}`));

    expect(seen.size).toBe(inputs);
    // With n = 100,000 inputs, each 32-bit half of a random hash would have about n^2 / 2^33 = 1.2
    // collisions.
    expect(inputs - high.size).toBeLessThan(12);
    expect(inputs - low.size).toBeLessThan(12);
  });
});
