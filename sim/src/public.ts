/**
 * The types of scenarios and of the workload of a class.
 *
 * @module seedraft/sim
 */
export type { ScenarioInput, UserClient, UserDraw, UserOperation } from './index.ts';
