/**
 * Finds and loads a config, and describes errors in it with file and position. Workers also use it,
 * on the bundled text.
 */

import { readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ProgramsConfig } from 'seedraft/programs';
import { setTraps, type UserSystem } from 'seedraft/sim';
import { HOSTS, type Host } from '#simulator';
import { type Bundle, bundleConfig } from '#support/bundle';
import { UsageError } from '#support/exit-codes';
import { importDefault } from '#support/import-bundle';
import { setSource } from '../machine/search/literals.ts';
import { type Config, configOf, hasDefinition, systemOf, validateConfig } from './define.ts';
import { ruleWarnings } from './idle-rules.ts';
import { loadOn, loadsDiffer, type Read, warningOf } from './load-reads.ts';
import { ownSource } from './own-source.ts';
import { powerWarnings } from './powers.ts';
import { projectFolders } from './project.ts';

const NAME = 'seedraft.config';
/** In order of preference: a `.js` file beside a `.ts` file is usually compiled from it. */
const EXTENSIONS = ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'];
export const CONFIG_FILE = `${NAME}.${EXTENSIONS[0]}`;

/** The system under test: the user's, or the built-in one without a config. */
export interface ActiveConfig {
  readonly config: Config | null;
  readonly bundle: Bundle | null;
  /** The CLI arguments that select this config, for printed commands. */
  readonly words: readonly string[];
}

export const NO_CONFIG: ActiveConfig = { config: null, bundle: null, words: [] };

const loadWarnings = new WeakMap<Config, readonly string[]>();

/** What looked wrong when the config was loaded from its file. */
export const warningsOf = (config: Config | null | undefined): readonly string[] =>
  (config && loadWarnings.get(config)) ?? [];

/** The name of the tested system for the first line of output. */
export const subjectOf = ({ bundle }: ActiveConfig): string =>
  bundle?.file ?? 'the built-in key-value machine';

/**
 * Loads `--config FILE`, or else the project's config. `false` (`--no-config`) loads none. Throws
 * UsageError.
 */
export async function findConfig(given: string | boolean | undefined): Promise<ActiveConfig> {
  const defaultFile = findDefaultConfig(given === undefined);
  if (given === false)
    return { ...NO_CONFIG, words: defaultFile === undefined ? [] : ['--no-config'] };
  const file = typeof given === 'string' ? given : defaultFile;
  if (file === undefined) return NO_CONFIG;

  const own = await bundleConfig(file);
  const reads: Read[] = [];
  const config = await runBundle(own, '', HOSTS[0], reads);
  const warnings =
    'machine' in config ? await hostWarnings(config, own, reads) : ruleWarnings(config);
  loadWarnings.set(config, warnings);
  let bundle = own;
  if ('programs' in config) {
    const { withPrograms } = await import('../programs/bundle.ts');
    bundle = await withPrograms(own, config, file);
  }

  // Prefer a path that is also valid on other machines.
  const written = file.startsWith('..') ? file : bundle.file;
  return { config, bundle, words: file === defaultFile ? [] : ['--config', written] };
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
  const loaded = await findConfig(file instanceof URL ? fileURLToPath(file) : file);
  loadedFrom.set(loaded.config!, loaded);
  return loaded.config!;
}

/** Holds the file and the bundle of each result of `loadConfig`. */
export const loadedFrom = new WeakMap<Config, ActiveConfig>();

/** The paths at which `findDefaultConfig` would find a config. */
export const defaultConfigPaths = (): string[] =>
  [...projectFolders()].flatMap((folder) =>
    EXTENSIONS.map((one) => path.join(folder, `${NAME}.${one}`)),
  );

/** Searches the working directory and its parents, up to the project's `package.json`. */
export function findDefaultConfig(isWanted: boolean): string | undefined {
  for (const folder of projectFolders()) {
    const found = readdirSync(folder || '.').filter((name) => path.parse(name).name === NAME);
    const [extension] = EXTENSIONS.filter((one) => found.includes(`${NAME}.${one}`));
    if (extension !== undefined) return path.join(folder, `${NAME}.${extension}`);
    if (found.length > 0 && isWanted) {
      const file = path.join(folder, found[0]!);
      throw new UsageError(
        `${file} is not a config: its extension must be one of ${EXTENSIONS.map((one) => `.${one}`).join(', ')}. Rename it, or run the built-in machine with --no-config.`,
      );
    }
  }
  return undefined;
}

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
    await loadOn(host, reads, () => importDefault({ file, module }, instance)),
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
