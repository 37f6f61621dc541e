/**
 * Bundled with a mutant, a laboratory that also records: what is drawn from it must be gone
 * outside.
 */

export { shrinkRun } from 'seedraft';
export * from 'seedraft/sim';
export { recordRun } from '../../packages/seedraft/src/testbed/report/record-run.ts';
