/**
 * True under `npm run soak -- tests`, which runs some tests with more seeds than CI has time for.
 */
export const isSoak = process.env.SOAK_TESTS === '1';
