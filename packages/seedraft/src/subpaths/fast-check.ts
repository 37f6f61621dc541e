/**
 * Arbitraries for fast-check: random scenarios, and random commands for a state machine.
 *
 * @module seedraft/fast-check
 */
export { type ScenarioConstraints, scenarios } from '#testbed/testing/arbitraries';
export {
  type CommandConstraints,
  type MachineCommand,
  machineCommands,
  runCommands,
} from '#testbed/testing/machine-commands';
