/**
 * The entry point of the bundle in which fixed bugs are brought back. The tests' state machines
 * must be part of that bundle, so that they use the same copy of seedraft.
 */
export { parseScenario } from 'seedraft';
export { systemOf } from '../../../packages/testbed/src/config/define.ts';
export { defineScenario } from '../../../sim/src/index.ts';
export { default as alarms } from '../../machine/alarms.ts';
export { default as boxOffice } from '../../machine/box-office.ts';
export { default as shop } from '../../machine/shop.ts';
export { play } from '../../sim/proofs/kinds.ts';
