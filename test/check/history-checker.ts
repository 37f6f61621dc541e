/**
 * The entry of the bundles that have a bug in a history checker: the linearizability checker, and
 * the simulator's rule that calls it.
 */
export * from 'seedraft/check';
// Not from `seedraft/sim`: this file is bundled once for every bug, and needs little of it.
export { assertHistory } from '../../sim/src/properties/history.ts';
