/** Keeps a bundle in the code cache, while its files and the targets of its imports stay the same. */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import type { Metafile, Plugin } from 'esbuild';
import { cachedCodeLater } from './code-cache.ts';

/** These decide how esbuild resolves and compiles the files below them. */
const SETTINGS = ['package.json', 'tsconfig.json', 'jsconfig.json'];
const PACKAGE_NAME = /^(@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/;

/** `bundle` must give the plugin to each of its builds. `key` stands for their other options. */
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

/** Yields the files of a build, and each place at which a change would select other files. */
function* decidingPaths(inputs: Metafile['inputs'], cwd: string): Generator<string> {
  for (const [input, { imports }] of Object.entries(inputs)) {
    // A plugin or the caller has written such a module.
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
