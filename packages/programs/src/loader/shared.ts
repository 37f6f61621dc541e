/**
 * Shares seedraft's own packages between all machines. They are evaluated once, since optimised
 * code stays fast only while it sees the same classes. They keep no state between calls, and use
 * the globals and Node modules of whichever machine is running.
 */
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BuildOptions, Plugin } from 'esbuild';
import { running } from '../kernel/context.ts';
import { cachedCode } from './code-cache.ts';
import { esbuild } from './compiler.ts';
import { portableBundle } from './portable-bundle.ts';
import { Program } from './program.ts';

type Values = Readonly<Record<string, unknown>>;

const LUA = 'wasmoon-lua5.1';

const HERE = fileURLToPath(new URL('.', import.meta.url));

const machineModule = (name: string): Values => running.scope!.builtin(name) as Values;

/** Returns a proxy for a module that forwards each call to the running machine's version of it. */
function load(name: string): unknown {
  const module = machineModule(name);
  if (typeof module === 'function') return module;
  const properties = Object.entries(module).map(([key, value]) => {
    const isFunction = typeof value === 'function' && /^[a-z]/.test(key);
    const call = (...given: unknown[]): unknown =>
      (machineModule(name)[key] as (...given: unknown[]) => unknown)(...given);
    const get = (): unknown => (isFunction ? call : machineModule(name)[key]);
    return [key, { get, enumerable: true }];
  });
  return Object.defineProperties({}, Object.fromEntries(properties) as PropertyDescriptorMap);
}

/** Evaluated modules, keyed by their bundle. */
const evaluated = new Map<string, Values>();

/** Evaluates a bundle, given in base64, once. */
export function sharedModules(bundle: string): Values {
  const known = evaluated.get(bundle);
  if (known !== undefined) return known;
  const text = Buffer.from(bundle, 'base64').toString();
  const modules: Values = {};
  new Program(text, ['MODULES']).start({ require: load, MODULES: modules });
  evaluated.set(bundle, modules);
  return modules;
}

/** Returns an entry point that puts the packages into `MODULES`. */
function entryOf(names: readonly string[], resolveDir = HERE): NonNullable<BuildOptions['stdin']> {
  const imports = names.map((name, at) => `import * as module${at} from '${name}';`);
  const listed = names.map((name, at) => `'${name}': module${at}`);
  const contents = `${imports.join('')} Object.assign(MODULES, { ${listed.join()} });`;
  return { contents, resolveDir };
}

/**
 * Returns the names by which the build imports its shared modules: those in `imports` of
 * package.json that have no conditions. The modules of `api` need the Lua interpreter, which is too
 * large to load for programs that do not use it.
 */
function sharedNames(withApi: boolean): string[] {
  const { imports } = createRequire(import.meta.url)('seedraft/package.json');
  return Object.keys(imports).filter(
    (name) => typeof imports[name] === 'string' && (withApi || !name.startsWith('#api')),
  );
}

const SHARED_NAMES = sharedNames(false);
/** Where seedraft's own modules see themselves. By this name they know that they work here. */
export const OWN_FOLDER = '/seedraft/support/dist/';
let sharedBundle: string | null = null;
/** seedraft's other modules, which each start evaluates again. */
const unshared = new Map<string, Program>();

export function isOwnModule(specifier: string): boolean {
  return /^seedraft(\/(?!package\.json$)|$)/.test(specifier);
}

function bundleOwn(stdin: NonNullable<BuildOptions['stdin']>, external: readonly string[]): string {
  return cachedCode(['bundle', HERE, String(stdin.contents), ...external], () => {
    const { outputFiles, metafile } = esbuild().buildSync({
      metafile: true,
      stdin,
      absWorkingDir: HERE,
      bundle: true,
      write: false,
      platform: 'node',
      format: 'cjs',
      target: 'node26',
      external: ['classic-level', LUA, '@aws-sdk/client-s3', ...external],
      define: { 'import.meta.url': JSON.stringify(`file://${OWN_FOLDER}bundled.js`) },
      supported: { 'dynamic-import': false },
      legalComments: 'none',
      logLevel: 'silent',
      sourcemap: 'inline',
      sourcesContent: false,
    });
    const inputs = Object.keys(metafile.inputs).filter((input) => input !== '<stdin>');
    return {
      code: portableBundle(outputFiles[0]!.text),
      files: inputs.map((input) => resolve(HERE, input)),
    };
  });
}

/** Returns one of the shared modules, or undefined if `name` is not among them. */
export function sharedModule(name: string): unknown {
  if (!SHARED_NAMES.includes(name)) return undefined;
  sharedBundle ??= Buffer.from(bundleOwn(entryOf(SHARED_NAMES), [])).toString('base64');
  return sharedModules(sharedBundle)[name];
}

/**
 * Loads a module of the running seedraft, from `file`, for a project's program. The module gets the
 * shared modules from `require`.
 */
export function loadOwnModule(file: string, require: (name: string) => unknown): unknown {
  const stdin = {
    contents: `module.exports = require(${JSON.stringify(file)});`,
    resolveDir: HERE,
  };
  const program = unshared.get(file) ?? new Program(bundleOwn(stdin, SHARED_NAMES));
  unshared.set(file, program);
  return program.start({ require }).exports;
}

/**
 * Returns an esbuild plugin that makes all simulated machines import the same instances of
 * seedraft's modules. `bundle` applies the program's options. To take the modules from another
 * installation of seedraft, pass a `folder` inside that installation.
 */
export function sharing(
  withApi: boolean,
  bundle: (options: BuildOptions) => Promise<string>,
  folder?: string,
): Plugin {
  const names = sharedNames(withApi);

  return {
    name: 'shared modules',
    setup: (build) => {
      build.onResolve({ filter: /^#/ }, ({ path }) =>
        names.includes(path) ? { path, namespace: 'shared' } : undefined,
      );
      build.onLoad({ filter: /^#/, namespace: 'shared' }, ({ path }) => ({
        contents: `module.exports = require('all')['${path}'];`,
      }));
      build.onResolve({ filter: /^all$/, namespace: 'shared' }, ({ path }) => ({
        path,
        namespace: 'shared',
      }));
      build.onLoad({ filter: /^all$/, namespace: 'shared' }, async () => {
        const text = await bundle({ stdin: entryOf(names, folder), entryPoints: [] });
        const encoded = Buffer.from(text).toString('base64');
        return { contents: `module.exports = SHARED('${encoded}');` };
      });
    },
  };
}
