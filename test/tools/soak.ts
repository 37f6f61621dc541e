/** Tests that take too long for CI are skipped there; `npm run soak -- tests` runs them too. */
import { test } from 'vitest';

export const isSoak = process.env.SOAK_TESTS === '1';
export const soakTest = test.runIf(isSoak);
