/**
 * The entry of bundles that contain the simulator, the shrinker and a mutant. Tests find and shrink
 * a failure in such a bundle, and check that it passes without the mutant.
 */

export { shrinkRun } from 'seedraft';
export * from '../../sim/src/index.ts';
