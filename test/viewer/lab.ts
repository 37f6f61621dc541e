/**
 * The entry point that is bundled with a mutant. It also records runs, so that pages can be made
 * from them outside the bundle.
 */

export { shrinkRun } from 'seedraft';
export { recordRun } from '../../packages/testbed/src/report/record-run.ts';
export * from '../../sim/src/index.ts';
