/**
 * A test of a property. @fast-check/vitest would serve, but its import builds every chain of
 * Vitest's modifiers, which takes each worker seconds and 300 MB.
 */
import * as fc from 'fast-check';
import { test } from 'vitest';

export const property = (arbitraries, parameters?) => (name, holds) =>
  test(name, () => fc.assert(fc.property(...arbitraries, holds), parameters));
