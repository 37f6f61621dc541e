/** Bundles a definition or config, and watches the files that the build reads. */
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';
import { bundleModule } from '../../../support/src/index.ts';
import { watchBuildSettings } from './build-settings.ts';
import { isInstalled, type Watcher } from './watcher.ts';

/** These libraries are large and stateless, so they are loaded once instead of being bundled. */
const SCHEMA_LIBRARIES = /^(zod|valibot|arktype)(\/|$)/;

export class Source {
  readonly #file: string;
  readonly #folder: string;
  readonly #watcher: Watcher;
  /** The files of the last build. */
  readonly #inputs = new Set<string>();
  #builds = 0;

  /** The modules go into `folder`. Debuggers read source maps only inside the project. */
  constructor(file: string, folder: string, watcher: Watcher) {
    this.#watcher = watcher;
    this.#file = file;
    this.#folder = path.resolve(folder);
  }

  /** Returns the path of a new module, and deletes the previous one. Throws UsageError. */
  async build(): Promise<string> {
    const module = path.join(this.#folder, `${++this.#builds}.mjs`);
    this.#inputs.clear();
    this.#watcher.add(this.#file);
    const text = await this.#bundle(module).catch((error: unknown) => {
      this.#watcher.retry(() =>
        this.#bundle(module).then(
          () => true,
          (again) => String(again) !== String(error),
        ),
      );
      throw error;
    });
    this.removeModules();
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(module, text);
    return module;
  }

  removeModules(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Whether the last build has read this file. */
  includes(file: string): boolean {
    return this.#inputs.has(realpathSync(file));
  }

  #bundle(module: string): Promise<string> {
    return bundleModule(this.#file, module, [this.#plugin()]);
  }

  #noteInput(file: string): undefined {
    this.#inputs.add(file);
    this.#watcher.add(file);
    if (!isInstalled(file)) watchBuildSettings(this.#watcher, file);
  }

  #plugin(): Plugin {
    return {
      name: 'dev',
      setup: (build) => {
        build.onLoad({ filter: /./, namespace: 'file' }, ({ path: file }) => this.#noteInput(file));
        build.onResolve(
          { filter: SCHEMA_LIBRARIES },
          async ({ path: name, kind, resolveDir, pluginData }) => {
            if (kind !== 'import-statement' || pluginData) return null;
            const found = await build.resolve(name, { kind, resolveDir, pluginData: true });
            const isLoadable = isInstalled(found.path) && /\.m?js$/.test(found.path);
            return isLoadable ? { path: pathToFileURL(found.path).href, external: true } : null;
          },
        );
      },
    };
  }
}
