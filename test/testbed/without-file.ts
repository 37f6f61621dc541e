import { configOf } from '../../packages/testbed/src/config/define.ts';
import { loadedFrom, NO_CONFIG } from '../../packages/testbed/src/config/load.ts';

/**
 * Pretends that a config needs no file, so the commands that a failure prints lack `--config`.
 * Otherwise each failing run of `scenarioTests` or `assertFixed` starts a process that looks for the
 * file among all imports of the test, which takes seconds. testing/evidence.system.test.ts tests
 * that lookup.
 */
export function withoutFile<Config>(config: Config): Config {
  loadedFrom.set(configOf(config), NO_CONFIG);
  return config;
}
