/** Proves that the campaigns' check for growth passes a sawtooth, and fails a leak below it. */
import { expect, test } from 'vitest';
import { isGrowing, measureGrowth, NOISE_BYTES } from './growth.ts';

const sawtooth = (leak) =>
  measureGrowth(Array.from({ length: 600 }, (_, n) => 100e6 + (n % 50) * 2e6 + n * leak));

test('a measure that rises and falls has levelled off', () => {
  expect(isGrowing(sawtooth(0), NOISE_BYTES)).toBe(false);
});

test('a leak is found, although it is smaller than the teeth', () => {
  expect(isGrowing(sawtooth(0.1e6), NOISE_BYTES)).toBe(true);
});
