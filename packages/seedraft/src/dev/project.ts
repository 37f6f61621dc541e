/** The user's files: the definition, the config that tests it, and whatever those two read. */
import path from 'node:path';
import type { Logger } from '../../../server/src/index.ts';
import { EnvFiles } from './env-files.ts';
import type { FileReads } from './file-reads.ts';
import type { SavedCode, SavedConfig } from './fuzzer.ts';
import { Source } from './source.ts';
import { Watcher } from './watcher.ts';

interface Folders {
  readonly modules: string;
  readonly data: string;
}

export class Project {
  readonly watcher = new Watcher();
  readonly source: Source;
  readonly #file: string;
  readonly #folders: Folders;
  readonly #env: EnvFiles;
  /** Whether a file has changed during this load, and during the previous one. */
  #hasChanged = { now: false, before: false };

  constructor(file: string, folders: Folders, logger: Logger) {
    this.source = new Source(file, folders.modules, this.watcher);
    this.#file = file;
    this.#folders = folders;
    this.#env = new EnvFiles(file, logger);
  }

  /** Begins a new list of watched files. Throws UsageError. */
  async buildDefinition(): Promise<SavedCode> {
    this.watcher.clear();
    this.#hasChanged = { now: false, before: this.#hasChanged.now };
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
    const source = new Source(file, path.join(this.#folders.modules, 'config'), this.watcher);
    const module = await source.build();
    return source.includes(this.#file) ? { file, module } : null;
  }

  readonly watchReads = (reads: FileReads): void => {
    // The member reads its own files while the saved code loads.
    const data = path.resolve(this.#folders.data, 'current') + path.sep;
    for (const [file, stamp] of reads) {
      if ((file + path.sep).startsWith(data)) continue;
      if (stamp !== null) {
        this.watcher.add(file, stamp);
        continue;
      }
      this.#hasChanged.now = true;
      this.watcher.delete(file);
      // The second time, the code itself must have written the file, and reloads would never end.
      if (!this.#hasChanged.before) this.watcher.add(file, 'outdated');
    }
  };
}
