/** Caches a bundle until one of its files changes, or an import would resolve to another file. */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import type { Metafile, Plugin } from 'esbuild';
import { cachedCodeLater } from './code-cache.ts';

/** These files affect how esbuild resolves and compiles the sources in their folder and below. */
const SETTINGS = ['package.json', 'tsconfig.json', 'jsconfig.json'];
const PACKAGE_NAME = /^(@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/;

/**
 * Returns the cached bundle, or calls `bundle`, which must pass the given plugin to each esbuild
 * build. `key` must identify all other build options.
 */
export function cachedBundle(
  key: readonly string[],
  bundle: (watching: Plugin) => Promise<string>,
): Promise<string> {
  const cwd = process.cwd();
  return cachedCodeLater(key, async () => {
    const paths = new Set<string>();
    const code = await bundle({
      name: 'inputs of the bundle',
      setup(build) {
        Object.assign(build.initialOptions, { metafile: true, absWorkingDir: cwd });
        build.onEnd(({ metafile }) => {
          for (const one of decidingPaths(metafile?.inputs ?? {}, cwd)) paths.add(one);
        });
      },
    });
    const [files, missing]: [string[], string[]] = [[], []];
    for (const one of paths) (existsSync(one) ? files : missing).push(one);
    return { code, files, missing };
  });
}

/** Yields a build's input files, and every path where a change could alter import resolution. */
function* decidingPaths(inputs: Metafile['inputs'], cwd: string): Generator<string> {
  for (const [input, { imports }] of Object.entries(inputs)) {
    // Skip virtual modules, which come from a plugin or from stdin.
    if (/^(<stdin>|\w{2,}:)/.test(input)) continue;
    const file = path.resolve(cwd, input);
    yield* [file, path.dirname(file)];

    const packages = imports
      .flatMap((one) => PACKAGE_NAME.exec(one.original ?? one.path)?.[0] ?? [])
      .filter((name) => !isBuiltin(name))
      .map((name) => `node_modules/${name}`);
    for (let below = file; path.dirname(below) !== below; below = path.dirname(below))
      for (const name of [...SETTINGS, ...packages]) yield path.join(below, '..', name);
  }
}
