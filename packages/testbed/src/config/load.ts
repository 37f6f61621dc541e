/**
 * Loads a config, and describes errors in it with file and position. Workers also use this module,
 * to load a config that is already bundled.
 */

import { fileURLToPath } from 'node:url';
import {
  HOSTS,
  type Host,
  type SimulatedPrograms,
  setTraps,
  type UserSystem,
} from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import { importDefault, UsageError } from '../../../support/src/index.ts';
import { setSource } from '../machine/search/literals.ts';
import { type Config, configOf, hasDefinition, systemOf, validateConfig } from './define.ts';
import { ruleWarnings } from './idle-rules.ts';
import { loadOn, loadsDiffer, type Read, warningOf } from './load-reads.ts';
import { type BundledConfig, locateConfig } from './locate.ts';
import { keepingSockets, settlingSockets } from './open-sockets.ts';
import { ownSource } from './own-source.ts';
import { powerWarnings } from './powers.ts';
import { notingSecrets } from './secret-reads.ts';

/** The system under test: the user's, or the built-in one without a config. */
export interface ActiveConfig extends BundledConfig {
  readonly config: Config | null;
}

export const NO_CONFIG: ActiveConfig = { config: null, bundle: null, words: [] };

const loadWarnings = new WeakMap<Config, readonly string[]>();

/** What looked wrong when the config was loaded from its file. */
export const warningsOf = (config: Config | null | undefined): readonly string[] =>
  (config && loadWarnings.get(config)) ?? [];

/** Loads the config that `locateConfig` finds. Throws UsageError. */
export async function findConfig(given: string | boolean | undefined): Promise<ActiveConfig> {
  return await activate(await locateConfig(given));
}

/**
 * Runs and checks a bundled config. If the config has programs (Node services that run on simulated
 * hosts), adds them to the bundle. Throws UsageError.
 */
export async function activate(
  { bundle: own, words }: BundledConfig,
  mayHavePrograms = true,
): Promise<ActiveConfig> {
  if (own === null) return { ...NO_CONFIG, words };
  const reads: Read[] = [];
  const config = await runBundle(own, '', HOSTS[0], reads);
  const warnings =
    'machine' in config ? await hostWarnings(config, own, reads) : ruleWarnings(config);
  loadWarnings.set(config, warnings);
  if (!('programs' in config)) return { config, bundle: own, words };
  if (!mayHavePrograms) throw new Error('a config with programs must be loaded in the main thread');
  const { withPrograms } = await import('../programs/bundle.ts');
  return { config, bundle: await withPrograms(own, config, own.file), words };
}

/** Runs a config that `activate` has already checked, perhaps in another thread. */
export async function reload({ bundle, words }: BundledConfig): Promise<ActiveConfig> {
  const config = bundle && (await runBundle(bundle));
  const system = bundle?.attachments as SimulatedPrograms | undefined;
  return { config: system ? ({ ...config, system } as Config) : config, bundle, words };
}

/**
 * Returns warnings about what the config reads from its host. Throws UsageError if the machine
 * depends on when or where its file was loaded.
 */
async function hostWarnings(
  config: Config,
  bundle: Bundle,
  reads: readonly Read[],
): Promise<string[]> {
  // Only the leader runs its commands.
  if ((systemOf(config) as UserSystem).hasTables) return [];
  const problem = await loadsDiffer(
    reads,
    async (instance, host) => systemOf(await runBundle(bundle, instance, host)) as UserSystem,
  );
  if (problem !== null) throw new UsageError(`${bundle.file}: ${problem}.`);
  return [...reads.map(warningOf), ...(await powerWarnings(bundle.module))];
}

/**
 * Loads a `seedraft.config.ts` for `simulate` and tests. A config with programs needs this, since
 * its paths are relative to the file; others can also be imported. Throws UsageError.
 *
 * @example
 * ```ts
 * const config = await loadConfig('seedraft.config.ts');
 * testScenario('swarm', { config, seeds: 20 });
 * ```
 */
export async function loadConfig(file: string | URL): Promise<Config> {
  const loaded = await keepingSockets(() =>
    findConfig(file instanceof URL ? fileURLToPath(file) : file),
  );
  loadedFrom.set(loaded.config!, loaded);
  return loaded.config!;
}

/** Holds the file and the bundle of each result of `loadConfig`. */
export const loadedFrom = new WeakMap<Config, ActiveConfig>();

/**
 * Imports a bundle. Throws UsageError if that fails, or if it does not export a config. Each name
 * in `instance` gets its own copy of the module, with its own variables. `reads` gets what the
 * module took from its host.
 */
export async function runBundle(
  { file, module }: Pick<Bundle, 'file' | 'module'>,
  instance = '',
  host: Host = HOSTS[0],
  reads: Read[] = [],
): Promise<Config> {
  // The traps must be in place before dependencies capture functions such as `randomUUID`.
  setTraps();

  const config = configOf(
    await notingSecrets({ file, module }, () =>
      settlingSockets(() => loadOn(host, reads, () => importDefault({ file, module }, instance))),
    ),
  );
  const problem = await validateConfig(config);
  if (problem !== null) throw new UsageError(`${file}: ${problem}.`);
  const valid = config as Config;
  if (hasDefinition(valid)) setSource(valid.machine.spec, () => ownSource(module));
  if ('programs' in valid) {
    const programs = config as ProgramsConfig;
    const { RemotePrograms } = await import('../programs/remote.ts');
    return { ...programs, system: new RemotePrograms(programs, { file, module }) } as Config;
  }
  return config as Config;
}
