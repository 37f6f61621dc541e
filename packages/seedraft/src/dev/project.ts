/** The user's files: the definition, the config that tests it, and whatever those two read. */
import path from 'node:path';
import type { Logger } from '../../../server/src/index.ts';
import { shownPath } from '../../../support/src/index.ts';
import { EnvFiles } from './env-files.ts';
import type { SavedCode, SavedConfig } from './fuzzer.ts';
import { Source } from './source.ts';
import { MAX_CHANGING_LOADS, Watcher } from './watcher.ts';

export class Project {
  readonly watcher = new Watcher();
  readonly source: Source;
  readonly #file: string;
  readonly #modules: string;
  readonly #logger: Logger;
  readonly #env: EnvFiles;

  /** The bundles go into the folder `modules`. */
  constructor(file: string, modules: string, logger: Logger) {
    this.source = new Source(file, modules, this.watcher);
    this.#file = file;
    this.#modules = modules;
    this.#logger = logger;
    this.#env = new EnvFiles(file, logger);
  }

  /** Begins a new list of watched files. Throws UsageError. */
  async buildDefinition(): Promise<SavedCode> {
    this.watcher.beginLoad();
    for (const file of this.#env.files) this.watcher.add(file);
    return { file: this.#file, variables: this.#env.load(), module: await this.source.build() };
  }

  /** Returns null unless the project has a config that imports the definition. */
  async buildConfig(): Promise<SavedConfig | null> {
    // Imported lazily, because only fuzzing needs this module.
    const { defaultConfigPaths, findDefaultConfig } = await import(
      '../../../testbed/src/config/locate.ts'
    );
    for (const one of defaultConfigPaths()) this.watcher.add(one);
    const file = findDefaultConfig(false);
    if (file === undefined || path.resolve(file) === path.resolve(this.#file)) return null;
    const source = new Source(file, path.join(this.#modules, 'config'), this.watcher);
    const module = await source.build();
    return source.includes(this.#file) ? { file, module } : null;
  }

  /** Call this once the definition and the config have loaded, or failed to. */
  endLoad(): void {
    for (const file of this.watcher.endLoad()) {
      this.#logger.warn(
        `${shownPath(file)} has changed during each of the last ${MAX_CHANGING_LOADS} loads, so this change causes no reload. If you have edited it, save it again.`,
      );
    }
  }
}
