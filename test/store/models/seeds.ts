/** Runs a property once for each of a few seeds, or of as many as `npm run soak -- stores` asks. */
import * as fc from 'fast-check';
import { test } from 'vitest';

const COUNT = Number(process.env.STORE_SEEDS ?? 3);

/** A failure is not shrunk, since it depends on the timing of LevelDB's own thread. */
export function testSeeds(name: string, property: fc.Property<unknown[]>): void {
  const first = fc.readConfigureGlobal().seed!;
  const seeds = Array.from({ length: COUNT }, (_, at) => first + at);
  test.each(seeds)(`${name}, seed %i`, (seed) =>
    fc.assert(property, { seed, numRuns: 1, plugins: [fc.unbiased()], endOnFailure: true }),
  );
}

/** Lists of exactly `length` operations. Each entry has a weight, and the arbitraries of its fields. */
export function operations(length: number, kinds: Record<string, [number, object?]>) {
  const weighted = Object.entries(kinds).map(([kind, [weight, fields]]) => ({
    weight,
    arbitrary: fc.record({ kind: fc.constant(kind), ...fields }),
  }));
  return fc.array(fc.oneof(...weighted), { minLength: length, maxLength: length });
}
