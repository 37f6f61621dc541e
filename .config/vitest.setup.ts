/**
 * Fixes the seed of fast-check, so that property tests get the same inputs on every machine.
 * SEEDRAFT_PROPERTIES sets another seed; `npm run soak -- tests` draws a fresh one.
 */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.SEEDRAFT_PROPERTIES ?? 1) });
