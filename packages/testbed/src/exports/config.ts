/** Loads configs and scenarios. */

export {
  type Config,
  configOf,
  defineConfig,
  type MachineConfig,
  machineSystemOf,
  type ProtocolConfig,
  planOptions,
  systemOf,
  validateConfig,
} from '../config/define.ts';
export {
  type ActiveConfig,
  activate,
  findConfig,
  loadConfig,
  NO_CONFIG,
  reload,
  runBundle,
  warningsOf,
} from '../config/load.ts';
export { CONFIG_FILE, findDefaultConfig, locateConfig, subjectOf } from '../config/locate.ts';
export type { DefinitionConfig } from '../machine/config.ts';
export { type FileProblem, parseScenario, type ScenarioFile } from '../scenario-file.ts';
export { findScenarios, loadScenario, RACES } from '../scenarios.ts';
