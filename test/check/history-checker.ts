/**
 * The entry point of the bundles with a planted bug in the linearizability checker or in the
 * simulator's rule that calls it.
 */
export * from 'seedraft/check';
export { assertHistory } from '../../sim/src/properties/history.ts';
