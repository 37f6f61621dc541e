/** The entry of the build with the former bugs. Machines must come from the same build. */
export { parseScenario } from 'seedraft';
export { defineScenario } from 'seedraft/sim';
export { systemOf } from '../../../packages/testbed/src/config/define.ts';
export { default as boxOffice } from '../../machine/box-office.ts';
export { default as shop } from '../../machine/shop.ts';
export { play } from '../../sim/proofs/kinds.ts';
