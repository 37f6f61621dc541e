/** Finds and bundles a config without loading the simulator. load.ts runs the config. */

import { readdirSync } from 'node:fs';
import path from 'node:path';
import { type Bundle, bundleConfig, learnAround, UsageError } from '../../../support/src/index.ts';
import { hookedIdLibraries } from './id-libraries/in-bundles.ts';
import { projectFolders } from './project.ts';

const NAME = 'seedraft.config';
/** In order of preference: a `.js` file beside a `.ts` file is usually compiled from it. */
const EXTENSIONS = ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'];
export const CONFIG_FILE = `${NAME}.${EXTENSIONS[0]}`;

export interface BundledConfig {
  /** Null if there is no config, in which case the built-in key-value store is tested. */
  readonly bundle: Bundle | null;
  /** The CLI arguments that select this config, for printed commands. */
  readonly words: readonly string[];
}

/** The name of the tested system for the first line of output. */
export const testedName = ({ bundle }: BundledConfig): string =>
  bundle?.file ?? 'the built-in key-value machine';

/**
 * Bundles the file given with `--config`, or else the project's config. If `given` is false
 * (`--no-config`), no config is used. Throws UsageError.
 */
export async function locateConfig(given: string | boolean | undefined): Promise<BundledConfig> {
  const defaultFile = findDefaultConfig(given === undefined);
  if (given === false)
    return { bundle: null, words: defaultFile === undefined ? [] : ['--no-config'] };
  const file = typeof given === 'string' ? given : defaultFile;
  if (file === undefined) return { bundle: null, words: [] };

  // Other threads may load the config and run the programs, while this one prints the results.
  learnAround(path.dirname(file));
  const bundle = await bundleConfig(file, [hookedIdLibraries]);
  // Prefer a path that is also valid on other machines.
  const written = file.startsWith('..') ? file : bundle.file;
  return { bundle, words: file === defaultFile ? [] : ['--config', written] };
}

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
