/**
 * Shares seedraft's own packages between all machines. They are evaluated once, since optimised
 * code stays fast only while it sees the same classes. They keep no state between calls, and use
 * the globals and Node modules of whichever machine is running.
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
/** These need the Lua interpreter, which is too large to load for programs that do not use it. */
const WITH_LUA = ['api', 'api/protocols'];
const LUA = 'wasmoon-lua5.1';

/** The machine whose program is running. */
const here: { globals: Values } = { globals: {} };

export function runsWith(globals: Values): void {
  here.globals = globals;
}

const machineModule = (name: string): Values =>
  (here.globals.require as (name: string) => Values)(name);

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

/**
 * Evaluates a bundle once. It is in base64, since a program gets every global that its text names.
 */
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

/** Resolves imports of seedraft to the shared modules. `bundle` applies the program's options. */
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
