/** Bundles seedraft's own programs, such as a member, with everything that they import. */
import { readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import path from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import { portableBundle } from './portable-bundle.ts';
import { sharing } from './shared.ts';

const BUILT_IN: ReadonlySet<string> = new Set([...builtinModules, 'classic-level']);

/**
 * Modules that the host provides become calls of `require`, as a function's body has no imports.
 */
function provided(external: readonly string[]): Plugin {
  const isProvided = (name: string): boolean =>
    external.includes(name) || BUILT_IN.has(name.replace(/^node:/, ''));
  return {
    name: 'provided modules',
    setup: (build) => {
      build.onResolve({ filter: /^[^./]/ }, ({ path: name, namespace }) => {
        if (!isProvided(name)) return undefined;
        return namespace === 'provided'
          ? { path: name, external: true }
          : { path: name, namespace: 'provided' };
      });
      build.onLoad({ filter: /./, namespace: 'provided' }, ({ path: name }) => ({
        contents: `module.exports = require(${JSON.stringify(name)});`,
      }));
    },
  };
}

/** Matches `new Worker(new URL('./file', import.meta.url))`, the form that bundlers recognise. */
const THREAD = /(?<=new Worker\(\s*new URL\()(['"])(\.[^'"]+)\1,\s*import\.meta\.url(?=\))/;

/** Threads are bundled too, and become part of the program that starts them. */
function threads(
  { stdin: _, entryPoints: __, ...options }: BuildOptions,
  starting: readonly string[],
): Plugin {
  return {
    name: 'threads',
    setup: (build) => {
      build.onLoad({ filter: /\.[cm]?[jt]s$/, namespace: 'file' }, async ({ path: file }) => {
        // A thread may start itself again; only the first of them is bundled.
        if (starting.includes(file)) return undefined;
        let contents = readFileSync(file, 'utf8');
        const resolving = { importer: file, resolveDir: path.dirname(file) } as const;
        for (let found = THREAD.exec(contents); found !== null; found = THREAD.exec(contents)) {
          const kind = 'import-statement';
          const { path: thread } = await build.resolve(found[2]!, { kind, ...resolving });
          const text = Buffer.from(
            await bundleProgram(thread, options, [...starting, file]),
          ).toString('base64');
          contents = contents.replace(found[0], `'data:text/javascript;base64,${text}'`);
        }
        return { contents, loader: 'default' };
      });
    },
  };
}

/**
 * Leaves optional dependencies that are not installed out of the bundle. As in Node, loading one
 * fails only at run time.
 */
const OPTIONAL: Plugin = {
  name: 'optional modules',
  setup: (build) => {
    build.onResolve({ filter: /^[^./]/ }, async ({ path: name, pluginData, ...asked }) => {
      if (asked.kind === 'import-statement' || pluginData === OPTIONAL) return undefined;
      // On Windows the filter also matches absolute paths.
      if (path.isAbsolute(name)) return undefined;
      const found = await build.resolve(name, { ...asked, pluginData: OPTIONAL });
      return found.errors.length === 0 ? found : { path: name, external: true };
    });
  },
};

/** Matches the export list at the end of a bundle, before its source map. */
const EXPORTS = /export ?\{[^{}]*\};?(?=\s*(\n\/\/# sourceMappingURL=\S+\s*)?$)/;

interface ProgramBuildOptions extends BuildOptions {
  /**
   * Whether simulated machines also share one copy of `#api`. Its Lua dependency must then
   * be marked as external.
   */
  readonly sharesApi?: boolean;
  /**
   * Selects the installation of seedraft that the program imports, by naming a folder inside it.
   * The default is the running installation.
   */
  readonly sharedFrom?: string;
}

export async function bundleProgram(
  file: string,
  { sharesApi = false, sharedFrom, ...given }: ProgramBuildOptions = {},
  starting: readonly string[] = [],
): Promise<string> {
  const { external = [], plugins = [], ...options } = given;
  const { absWorkingDir: _, ...own } = given;
  const shared = (more: BuildOptions): Promise<string> =>
    bundleProgram(file, { ...own, ...more }, [file]);

  const esbuild = await import('esbuild');
  const { outputFiles } = await esbuild.build({
    entryPoints: [path.resolve(file)],
    bundle: true,
    write: false,
    platform: 'node',
    // Only modules of this format may await at their top level.
    format: 'esm',
    target: 'node26',
    legalComments: 'none',
    logLevel: 'silent',
    sourcemap: 'inline',
    sourcesContent: false,
    // Otherwise a computed name would load a real file.
    supported: { 'dynamic-import': false },
    plugins: [
      ...plugins,
      ...(starting.length === 0 ? [sharing(sharesApi, shared, sharedFrom)] : []),
      provided(external),
      OPTIONAL,
      threads(given, starting),
    ],
    ...options,
    define: { 'import.meta.url': '"file:///program.js"', ...options.define },
  });
  return portableBundle(outputFiles![0]!.text.replace(EXPORTS, ''));
}
