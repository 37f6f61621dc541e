/**
 * True under `npm run soak -- tests`, which runs the tests and seeds that CI has no time for.
 */
export const isSoak = process.env.SOAK_TESTS === '1';
