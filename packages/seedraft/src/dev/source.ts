/** Bundles the definition whenever one of its files changes. */
import { mkdirSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';
import { bundleModule } from '#support/bundle';

/**
 * The interval is in ms. Unlike `fs.watch`, polling reliably detects an editor's atomic rename, and
 * changes made from outside a container.
 */
const POLL_INTERVAL = 50;
/** A failed build is retried after this many ms, since a missing import has no path to watch. */
const RETRY_INTERVAL = 2000;
/** These libraries are large and stateless, so they are loaded once instead of being bundled. */
const SCHEMA_LIBRARIES = /^(zod|valibot|arktype)(\/|$)/;

export class Source {
  readonly #file: string;
  readonly #folder: string;
  /** For each file of the last build, its stamp from just before the build read it. */
  readonly #stamps = new Map<string, string>();
  #retryAt = Infinity;
  #builds = 0;

  /** The modules go into `folder`. Debuggers read source maps only inside the project. */
  constructor(file: string, folder: string) {
    this.#file = file;
    this.#folder = path.resolve(folder);
  }

  /** Returns the path of a new module, and deletes the previous one. Throws UsageError. */
  async build(): Promise<string> {
    const module = path.join(this.#folder, `${++this.#builds}.mjs`);
    this.#stamps.clear();
    this.watch(this.#file);
    this.#retryAt = performance.now() + RETRY_INTERVAL;
    const text = await bundleModule(this.#file, module, [this.#plugin()]);
    this.#retryAt = Infinity;
    this.removeModules();
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(module, text);
    return module;
  }

  removeModules(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Waits until another build is due. Returns false once the signal is aborted. */
  async changed(signal: AbortSignal): Promise<boolean> {
    const built = [...this.#stamps.values()].join();
    let previous = built;
    while (!signal.aborted && performance.now() < this.#retryAt) {
      await sleep(POLL_INTERVAL);
      const current = [...this.#stamps.keys()].map(readStamp).join();
      // The files must be stable for one poll, since an editor may save in several steps.
      if (current !== built && current === previous) break;
      previous = current;
    }
    return !signal.aborted;
  }

  /** Whether the last build has read this file. */
  includes(file: string): boolean {
    return this.#stamps.has(realpathSync(file));
  }

  /** Adds a file whose change triggers the next build. */
  watch(file: string): void {
    if (!this.#stamps.has(file) && !isInstalled(file)) this.#stamps.set(file, readStamp(file));
  }

  #plugin(): Plugin {
    return {
      name: 'dev',
      setup: (build) => {
        build.onLoad({ filter: /./, namespace: 'file' }, ({ path: file }) => void this.watch(file));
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

const isInstalled = (file: string): boolean => file.includes(`${path.sep}node_modules${path.sep}`);

function readStamp(file: string): string {
  try {
    const { mtimeMs, ctimeMs, size, ino } = statSync(file);
    return `${mtimeMs} ${ctimeMs} ${size} ${ino}`;
  } catch {
    return 'missing';
  }
}
