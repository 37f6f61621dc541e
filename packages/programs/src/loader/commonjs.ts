/**
 * `node:module` for one thread. `require` goes through the same undocumented functions as in Node,
 * such as `Module._load`, since tracing libraries and frameworks replace them.
 */
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { assertType, codedError, invalidValue } from '../kernel/errors.ts';
import type { Compiled } from './compiler.ts';
import { folderOf } from './paths.ts';

export interface CommonModule {
  id: string;
  path: string;
  filename: string | null;
  exports: unknown;
  loaded: boolean;
  parent: CommonModule | null | undefined;
  children: CommonModule[];
  paths: string[];
  require(specifier: string): unknown;
  load(file: string): void;
  _compile(source: string, file: string): unknown;
}

interface ResolveOptions {
  readonly paths?: readonly string[];
}

export interface ModuleClass {
  new (id?: string, parent?: CommonModule | null): CommonModule;
  _cache: Record<string, CommonModule | undefined>;
  _extensions: Record<string, (module: CommonModule, file: string) => void>;
  _load(specifier: string, parent?: CommonModule | null, isMain?: boolean): unknown;
  _resolveFilename(
    specifier: string,
    parent?: CommonModule | null,
    isMain?: boolean,
    options?: ResolveOptions,
  ): string;
  createRequire(file: string | URL): (specifier: string) => unknown;
}

/** What CommonJS needs of the loader. */
export interface CommonHost {
  main: CommonModule | undefined;
  cwd(): string;
  /** Whether the simulator provides this module. */
  isProvided(specifier: string): boolean;
  provided(specifier: string): unknown;
  /** Returns the file or provided module that the config puts in place of a package, or null. */
  replaced(specifier: string, importer: string, kind: 'require'): string | null;
  resolve(specifier: string, folder: string): string | null;
  /** Returns the exports of a native addon. `loaders` are the files that led to it, last first. */
  addon(file: string, loaders: readonly string[]): unknown;
  /**
   * If `file` only loads a native addon that is simulated, returns the simulated exports. Otherwise
   * returns undefined.
   */
  simulatedAddon(file: string): unknown;
  modulePaths(folder: string): string[];
  text(file: string): string;
  compile(file: string, source: string): Compiled;
  /** Evaluates an ES module, and returns what `require` gives for it. */
  requireModule(file: string): unknown;
  /** Returns the function behind `import()`. */
  importer(file: string): unknown;
  /** Runs the top level of a module. */
  loading<T>(run: () => T, file: string): T;
}

export function moduleClassOf(host: CommonHost): ModuleClass {
  function construct(this: CommonModule, id = '', parent?: CommonModule | null): void {
    this.id = id;
    this.path = folderOf(id);
    this.exports = {};
    this.filename = null;
    this.loaded = false;
    this.children = [];
    this.paths = [];
    Object.defineProperty(this, 'parent', { value: parent, writable: true, configurable: true });
    parent?.children?.push(this);
  }
  const Module = Object.defineProperty(construct, 'name', {
    value: 'Module',
  }) as unknown as ModuleClass;

  Object.assign(construct.prototype as CommonModule, {
    isPreloading: false,

    require(this: CommonModule, specifier: string): unknown {
      assertType('id', specifier, 'string');
      if (specifier === '') throw invalidValue('id', specifier, 'must be a non-empty string');
      return Module._load(specifier, this, false);
    },

    load(this: CommonModule, file: string): void {
      this.filename = file;
      this.paths = host.modulePaths(folderOf(file));
      const { [posix.extname(file)]: own, '.js': asScript } = Module._extensions;
      host.loading(() => (own ?? asScript!)(this, file), file);
      this.loaded = true;
    },

    _compile(this: CommonModule, source: string, file: string): unknown {
      const code = host.compile(file, source);
      if (code.format === 'module') {
        this.exports = host.requireModule(file);
        return undefined;
      }
      const { exports } = this;
      const require = requireOf(Module, host, this);
      const folder = folderOf(file);
      return code.run.call(exports, exports, require, this, file, folder, host.importer(file));
    },
  });

  return Object.assign(Module, {
    Module,
    _cache: Object.create(null),
    _pathCache: Object.create(null),
    _extensions: extensionsOf(host),
    globalPaths: [],
    _load: (specifier: string, parent?: CommonModule | null, isMain = false) =>
      load(Module, host, specifier, parent, isMain),
    _resolveFilename: (
      specifier: string,
      parent?: CommonModule | null,
      _isMain?: boolean,
      options?: ResolveOptions,
    ) => resolveFilename(host, specifier, parent, options),
    _nodeModulePaths: (folder: string) => host.modulePaths(posix.resolve(host.cwd(), folder)),
    _findPath: (specifier: string, paths: readonly string[] = []) =>
      firstIn(host, specifier, paths) ?? false,
    createRequire: (given: string | URL) => {
      const isUrl = given instanceof URL || String(given).startsWith('file:');
      const path = isUrl ? fileURLToPath(given, { windows: false }) : given;
      if (typeof path !== 'string' || !path.startsWith('/')) {
        const reason = 'must be a file URL object, file URL string, or absolute path string';
        throw invalidValue('filename', given, reason);
      }
      const module = new Module(path.endsWith('/') ? `${path}noop.js` : path);
      module.filename = module.id;
      module.paths = host.modulePaths(module.path);
      return requireOf(Module, host, module);
    },
  });
}

function extensionsOf(host: CommonHost): ModuleClass['_extensions'] {
  return Object.assign(Object.create(null) as ModuleClass['_extensions'], {
    '.js': (module: CommonModule, file: string) => {
      const simulated = host.simulatedAddon(file);
      if (simulated !== undefined) module.exports = simulated;
      else if (file.endsWith('.txt')) module.exports = host.text(file);
      else module._compile(host.text(file), file);
    },
    '.json': (module: CommonModule, file: string) => {
      const text = host.text(file);
      try {
        module.exports = JSON.parse(text);
      } catch (error) {
        throw new SyntaxError(`${file}: ${(error as Error).message}`);
      }
    },
    '.node': (module: CommonModule, file: string) => {
      module.exports = host.addon(file, requireStackOf(module.parent));
    },
  });
}

function requireStackOf(module: CommonModule | null | undefined): string[] {
  const files: string[] = [];
  for (let at = module; at; at = at.parent) files.push(at.filename ?? at.id);
  return files;
}

function load(
  Module: ModuleClass,
  host: CommonHost,
  specifier: string,
  parent: CommonModule | null | undefined,
  isMain: boolean,
): unknown {
  if (specifier.startsWith('node:') && !host.isProvided(specifier)) {
    throw codedError(Error, 'ERR_UNKNOWN_BUILTIN_MODULE', `No such built-in module: ${specifier}`);
  }
  const file = Module._resolveFilename(specifier, parent, isMain);
  const known = Module._cache[file];
  if (known !== undefined) return known.exports;
  if (host.isProvided(file)) return host.provided(file);

  const module = new Module(file, parent);
  if (isMain) {
    module.id = '.';
    host.main = module;
  }
  Module._cache[file] = module;
  try {
    module.load(file);
  } catch (error) {
    delete Module._cache[file];
    throw error;
  }
  return module.exports;
}

/** Looks in folders that hold packages, as those of `module.paths` do. */
function firstIn(host: CommonHost, specifier: string, folders: readonly string[]): string | null {
  const relative = specifier.startsWith('/') ? specifier : `./${specifier}`;
  for (const folder of folders) {
    const file = host.resolve(relative, folder);
    if (file !== null) return file;
  }
  return null;
}

function resolveFilename(
  host: CommonHost,
  specifier: string,
  parent: CommonModule | null | undefined,
  options?: ResolveOptions,
): string {
  const replacement = host.replaced(specifier, parent?.filename ?? host.cwd(), 'require');
  if (replacement !== null) return replacement;
  if (host.isProvided(specifier)) return specifier;
  const own = parent?.filename ? folderOf(parent.filename) : host.cwd();
  for (const folder of options?.paths?.map((one) => posix.resolve(host.cwd(), one)) ?? [own]) {
    const file = host.resolve(specifier, folder);
    if (file !== null) return file;
  }

  // Programs add folders to `module.paths`.
  const added = (parent?.paths ?? []).filter((folder) => !folder.endsWith('/node_modules'));
  const file = specifier.startsWith('.') ? null : firstIn(host, specifier, added);
  if (file !== null) return file;

  const requireStack = requireStackOf(parent);
  const stack = requireStack.length === 0 ? '' : `\nRequire stack:\n- ${requireStack.join('\n- ')}`;
  const error = new Error(`Cannot find module '${specifier}'${stack}`);
  throw Object.assign(error, { code: 'MODULE_NOT_FOUND', requireStack });
}

function requireOf(Module: ModuleClass, host: CommonHost, module: CommonModule) {
  const resolve = (specifier: string, options?: ResolveOptions): string => {
    assertType('request', specifier, 'string');
    return Module._resolveFilename(specifier, module, false, options);
  };
  resolve.paths = (specifier: string): string[] | null => {
    if (host.isProvided(specifier)) return null;
    return specifier.startsWith('.') ? [module.path] : [...module.paths];
  };

  function require(specifier: string): unknown {
    return module.require(specifier);
  }
  require.resolve = resolve;
  require.main = host.main;
  require.cache = Module._cache;
  require.extensions = Module._extensions;
  return require;
}

export function asyncModuleError(file: string): Error {
  const message = `require() cannot be used on an ESM graph with top-level await. Use import() instead: ${file}`;
  return codedError(Error, 'ERR_REQUIRE_ASYNC_MODULE', message);
}
