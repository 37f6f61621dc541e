/**
 * The entry point for exploring with a planted bug. It bypasses the simulator's index, because it
 * is bundled once per bug and needs little of it.
 */
export { type Bounds, DEFAULT_BOUNDS } from '../../../sim/src/explore/bounds.ts';
export { explainCounterexample } from '../../../sim/src/explore/counterexample.ts';
export { Exploration } from '../../../sim/src/explore/exploration.ts';
export { formatStep } from '../../../sim/src/schedule/step.ts';
