/**
 * The packages of seedraft itself, for programs that import them: evaluated once for all machines,
 * since compiled code is fast only while it meets the same classes. They keep no state between
 * calls, and find the globals and Node modules of the machine whose program is running.
 */
import { fileURLToPath } from 'node:url';
import type { BuildOptions, Plugin } from 'esbuild';
import { GLOBAL_NAMES, Program } from './program.ts';

type Values = Readonly<Record<string, unknown>>;

const PACKAGES = [
  'core',
  'codec',
  'wire',
  'replica',
  'kv',
  'kv/lock',
  'store',
  'store/level',
  'node',
  'node/address',
  'client',
  'client/engine',
];
/** Needs an interpreter that is too large for programs without it. */
const WITH_LUA = ['api', 'api/protocols'];
const LUA = 'wasmoon-lua5.1';

/** The machine whose program is running. */
const here: { globals: Values } = { globals: {} };

export function runsWith(globals: Values): void {
  here.globals = globals;
}

const machineModule = (name: string): Values =>
  (here.globals.require as (name: string) => Values)(name);

/** A module whose functions are at each call those of the running machine. */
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

/** By their bundle. */
const evaluated = new Map<string, Values>();

/** `bundle`: in base64, since a program gets the globals whose names are in its text. */
export function sharedModules(bundle: string): Values {
  const known = evaluated.get(bundle);
  if (known !== undefined) return known;
  const text = Buffer.from(bundle, 'base64').toString();
  const modules: Values = {};
  new Program(text, ['HERE', 'MODULES']).start(
    { require: load, Math },
    { HERE: here, MODULES: modules },
  );
  evaluated.set(bundle, modules);
  return modules;
}

const PLAIN: ReadonlySet<string> = new Set(['Math', 'require', 'module', 'exports']);

/** Globals of the machine, as expressions in the bundle. */
const GLOBALS = Object.fromEntries(
  [...GLOBAL_NAMES.filter((name) => !PLAIN.has(name)), 'Math.random'].map((name) => [
    name,
    `HERE.globals.${name}`,
  ]),
);

/** `bundle`: bundles the packages with the options of the program. */
export function sharing(
  external: readonly string[],
  bundle: (options: BuildOptions) => Promise<string>,
): Plugin {
  const names = [...PACKAGES, ...(external.includes(LUA) ? WITH_LUA : [])].map(
    (name) => `seedraft/${name}`,
  );
  const imports = names.map((name, at) => `import * as module${at} from '${name}';`);
  const listed = names.map((name, at) => `'${name}': module${at}`);
  const stdin = {
    contents: `${imports.join('')} Object.assign(MODULES, { ${listed.join()} });`,
    resolveDir: fileURLToPath(new URL('.', import.meta.url)),
  };
  return {
    name: 'shared modules',
    setup: (build) => {
      build.onResolve({ filter: /^seedraft\// }, ({ path }) =>
        names.includes(path) ? { path, namespace: 'shared' } : undefined,
      );
      build.onLoad({ filter: /^seedraft/, namespace: 'shared' }, ({ path }) => ({
        contents: `module.exports = require('all')['${path}'];`,
      }));
      build.onResolve({ filter: /^all$/, namespace: 'shared' }, ({ path }) => ({
        path,
        namespace: 'shared',
      }));
      build.onLoad({ filter: /^all$/, namespace: 'shared' }, async () => {
        const text = await bundle({ stdin, entryPoints: [], define: GLOBALS });
        const encoded = Buffer.from(text).toString('base64');
        return { contents: `module.exports = SHARED('${encoded}');` };
      });
    },
  };
}
