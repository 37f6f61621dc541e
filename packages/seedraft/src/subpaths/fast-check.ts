/**
 * Arbitraries for fast-check: random scenarios, and random commands for a state machine.
 *
 * @module seedraft/fast-check
 */
export {
  type CommandConstraints,
  type MachineCommand,
  machineCommands,
  runCommands,
  type ScenarioConstraints,
  scenarios,
} from '../../../testbed/src/index.ts';
