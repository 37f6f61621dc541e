/** The entry point of the build with reintroduced bugs. Its machines must be built in too. */
export { parseScenario } from 'seedraft';
export { defineScenario } from 'seedraft/sim';
export { systemOf } from '../../../packages/testbed/src/config/define.ts';
export { default as boxOffice } from '../../machine/box-office.ts';
export { default as shop } from '../../machine/shop.ts';
export { play } from '../../sim/proofs/kinds.ts';
