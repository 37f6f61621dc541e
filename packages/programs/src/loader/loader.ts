/** Loads the modules of one thread of a program. Each start has its own, with fresh modules. */
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import querystring from 'node:querystring';
import { fileURLToPath } from 'node:url';
import { codedError } from '../kernel/errors.ts';
import {
  asyncModuleError,
  type CommonHost,
  type CommonModule,
  type ModuleClass,
  moduleClassOf,
} from './commonjs.ts';
import { type Compiled, compileModule, compileScript, mayBeModule, urlOf } from './compiler.ts';
import {
  type CompiledModule,
  CompileError,
  EsRecord,
  ForeignRecord,
  type ModuleHost,
  type ModuleRecord,
} from './es-modules.ts';
import { type Addons, LEFT_OUT, Packages, standInFor } from './packages.ts';
import { folderOf, resolvePath } from './paths.ts';
import { notSimulated } from './refusal.ts';
import type { ImportKind } from './resolver.ts';
import { isOwnModule, loadOwnModule, OWN_FOLDER, sharedModule } from './shared.ts';
import type { Sources } from './sources.ts';
import { compileWasm, wrapperOf } from './wasm.ts';

export interface LoaderHost {
  readonly addons: Addons;
  cwd(): string;
  /** Returns a module of Node, or another that the machine replaces. Undefined for other names. */
  builtin(name: string): unknown;
  /** Returns what stands in for the native addon of this version of classic-level. */
  levelBinding(version: string): unknown;
  /** Returns what the program gets as `seedraft/core`. */
  core(module: unknown): unknown;
}

/** The module that the simulator replaces. */
const REPLACED = 'seedraft/programs';
/** The specifier of seedraft's own classic-level, used if the project has not installed one. */
const OWN_LEVEL = 'own:classic-level';
const NOT_CODE = /\.(json|node|txt)$/;
const DATA_URL = /^data:(?:text|application)\/javascript(?:;[^,]*?)??(;base64)?,(.*)$/s;

/** Whether a module is missing or does not compile. */
export function isLoadError(thrown: unknown): thrown is Error {
  if (!(thrown instanceof Error)) return false;
  const { code = '' } = thrown as NodeJS.ErrnoException;
  return (
    thrown instanceof CompileError ||
    /^(ERR_)?MODULE_NOT_FOUND$|^ERR_(INVALID_)?PACKAGE_/.test(code)
  );
}

export class Loader implements CommonHost {
  readonly Module: ModuleClass;
  main: CommonModule | undefined;
  readonly #host: LoaderHost;
  /** Null for a bundled program, which contains its modules. */
  readonly #sources: Sources | null;
  readonly #packages: Packages | null;
  /** By URL, or by the name of a provided module. */
  readonly #records = new Map<string, ModuleRecord>();
  /** Compiled WebAssembly, by file. */
  readonly #wasm = new Map<string, object>();
  readonly #own = new Map<string, unknown>();
  /** A member's copy of `seedraft/server`. */
  #server: object | null = null;
  #mainUrl = '';
  #depth = 0;

  constructor(host: LoaderHost, sources: Sources | null) {
    this.#host = host;
    this.#sources = sources;
    this.#packages = sources && new Packages(sources, host.addons);
    this.Module = moduleClassOf(this);
  }

  /** Whether the top level of a module is running, where libraries probe for features. */
  get isLoading(): boolean {
    return this.#depth > 0;
  }

  /** Runs a file as `node FILE` does, and resolves with its exports once it has finished. */
  async runMain(file: string): Promise<unknown> {
    // A thread of seedraft's own modules.
    if (file.startsWith(OWN_FOLDER)) return this.provided(`seedraft/${posix.basename(file)}`);
    const found = this.#resolveImport(urlOf(file), '/');
    if (this.#moduleOf(found) !== null) {
      this.#mainUrl = urlOf(found);
      const record = this.#recordOf(this.#mainUrl, '/');
      record.load();
      // Node evaluates an entry at once, unless one of its modules awaits at its top level.
      if (record.awaits(new Set())) await undefined;
      await this.#evaluate(record);
      return record.namespace;
    }
    return this.Module._load(found, null, true);
  }

  /** Runs text in the working directory: as a script, or else as an ES module. */
  async runText(name: string, source: string): Promise<void> {
    const file = posix.join(this.cwd(), name);
    let run: (...values: unknown[]) => unknown;
    try {
      // The text may declare names such as `module` again.
      ({ run } = compileScript(file, `(() => {${source.replace(/^#!/, '//')}\n})()`, null));
    } catch (error) {
      if (!mayBeModule(source)) throw error;
      return await this.#evaluate(
        this.#esRecord(file, urlOf(file), compileModule(file, source, null)),
      );
    }
    const module = new this.Module(file);
    const values = [module.exports, this.Module.createRequire(file), module, name, '.'];
    run.call(globalThis, ...values, this.importer(file));
  }

  async import(specifier: unknown, parent: string): Promise<unknown> {
    const text = String(specifier);
    // Node evaluates a module in a promise job, so its promises settle before `process.nextTick`.
    await undefined;
    const record = this.#recordOf(text, parent);
    await this.#evaluate(record);
    return record.namespace;
  }

  /**
   * Imports a member's state machine, from a path relative to the config. The file gets `server`
   * when it imports seedraft, since a member recognises a definition by its class.
   */
  importMachine(file: string, server: object): Promise<unknown> {
    // The file may export a config, of which a member reads only the machine.
    this.#server = { ...server, defineConfig: (config: unknown) => config };
    const { configFolder } = this.#sources!.project.packages;
    return this.import(urlOf(resolvePath(configFolder, file)), `${configFolder}/`);
  }

  #evaluate(record: ModuleRecord): Promise<void> | undefined {
    record.load();
    record.link();
    return this.loading(() => record.evaluate());
  }

  /** Compiles a file or a `data:` URL. Returns null unless it is an ES module. */
  #moduleOf(file: string): CompiledModule | null {
    const [, isBase64, data] = DATA_URL.exec(file) ?? [];
    if (data !== undefined) {
      const text = Buffer.from(querystring.unescape(data), isBase64 ? 'base64' : 'utf8');
      return compileModule(file, text.toString(), null);
    }
    if (file.endsWith('.wasm'))
      return compileModule(file, wrapperOf(file, this.#wasmOf(file)), null);
    const code = NOT_CODE.test(file) ? null : this.#sources!.compile(file);
    return code?.format === 'module' ? code : null;
  }

  #wasmOf(file: string): object {
    return this.#wasm.getOrInsertComputed(file, () => compileWasm(this.#sources!.bytes(file)));
  }

  /** Returns what `import source` gives. */
  #sourceOf(specifier: string, parent: string): object {
    const file = this.isProvided(specifier) ? specifier : this.#resolveImport(specifier, parent);
    if (file.endsWith('.wasm')) return this.#wasmOf(file);
    const message = `Source phase import object is not defined for module '${urlOf(file)}'`;
    throw codedError(SyntaxError, 'ERR_SOURCE_PHASE_NOT_DEFINED', message);
  }

  #recordOf(given: string, parent: string): ModuleRecord {
    const specifier = this.replaced(given, parent, 'import') ?? given;
    const isProvided = this.isProvided(specifier);
    // A query makes another instance of a module.
    const [, name = '', query = ''] = /^(data:.*|.[^?#]*)(.*)$/s.exec(specifier) ?? [];
    const file = isProvided ? specifier : this.#resolveImport(name, parent);
    const key = isProvided ? specifier.replace(/^node:/, '') : urlOf(file) + query;

    const known = this.#records.get(key);
    if (known !== undefined) return known;
    const code = isProvided ? null : this.#moduleOf(file);
    const record = code ? this.#esRecord(file, key, code) : this.#foreignRecord(file, isProvided);
    this.#records.set(key, record);
    return record;
  }

  #esRecord(file: string, url: string, code: CompiledModule): ModuleRecord {
    const host: ModuleHost = {
      file,
      find: (wanted) => this.#recordOf(wanted, file),
      source: (wanted) => this.#sourceOf(wanted, file),
      loading: (run) => this.loading(run, file),
      importer: () => Object.assign(this.importer(file), { meta: this.#metaOf(file, url) }),
    };
    return new EsRecord(host, code);
  }

  #foreignRecord(file: string, isProvided: boolean): ModuleRecord {
    const code = isProvided || NOT_CODE.test(file) ? null : this.#sources!.compile(file);
    const isTranspiled = code?.format === 'commonjs' && code.isTranspiled;
    return new ForeignRecord(() => {
      const named = isProvided ? this.provided(file) : this.Module._load(file, undefined);
      const { __esModule, default: own } = Object(named) as Record<string, unknown>;
      return { named, default: isTranspiled && __esModule ? own : named };
    });
  }

  #resolveImport(specifier: string, parent: string): string {
    if (DATA_URL.test(specifier)) return specifier;
    if (/^(?!file:)[a-z][a-z0-9+.-]+:/.test(specifier)) {
      if (specifier.startsWith('data:'))
        throw notSimulated('imports a data: URL that is not JavaScript');
      const code = specifier.startsWith('node:')
        ? 'ERR_UNKNOWN_BUILTIN_MODULE'
        : 'ERR_UNSUPPORTED_ESM_URL_SCHEME';
      throw codedError(Error, code, `Cannot import '${specifier}' from ${parent}`);
    }

    const isUrl = specifier.startsWith('file:');
    const name = isUrl
      ? fileURLToPath(specifier, { windows: false })
      : querystring.unescape(specifier);
    const file = this.#sources?.resolve(name, folderOf(parent), 'import') ?? null;
    if (file !== null) return file;
    const what = /^[./]/.test(name) ? 'module' : 'package';
    const message = `Cannot find ${what} '${name}' imported from ${parent}`;
    throw codedError(Error, 'ERR_MODULE_NOT_FOUND', message);
  }

  #metaOf(file: string, url: string): object {
    const resolve = (specifier: string): string => {
      if (isBuiltin(specifier)) return `node:${specifier.replace(/^node:/, '')}`;
      if (/^(\.|\/|[a-z]+:)/.test(specifier)) return new URL(specifier, url).href;
      return urlOf(this.#resolveImport(specifier, file));
    };
    const meta = { dirname: posix.dirname(file), filename: file, resolve, url };
    return Object.assign(Object.create(null) as object, meta, { main: url === this.#mainUrl });
  }

  // --- for CommonJS

  cwd(): string {
    return this.#host.cwd();
  }

  isProvided(specifier: string): boolean {
    if (specifier[0] === '.' || specifier[0] === '/') return false;
    const isOwn = isOwnModule(specifier) || specifier.startsWith(LEFT_OUT);
    return isOwn || isBuiltin(specifier) || specifier === OWN_LEVEL;
  }

  provided(specifier: string): unknown {
    if (isBuiltin(specifier) || specifier === REPLACED) return this.#host.builtin(specifier);
    if (specifier === OWN_LEVEL) return this.#host.builtin('classic-level');
    if (specifier.startsWith(LEFT_OUT)) {
      return standInFor(specifier.slice(LEFT_OUT.length), () => this.isLoading);
    }
    if (this.#server !== null && /^seedraft(\/server)?$/.test(specifier)) return this.#server;
    // Two names may lead to one file, whose classes must then exist only once.
    const entry = this.#sources?.project.ownModules[specifier] ?? specifier;
    if (!this.#own.has(entry)) {
      const require = (name: string): unknown =>
        specifier === 'seedraft/core' && name === '#core'
          ? this.#host.core(sharedModule(name))
          : (sharedModule(name) ?? this.#host.builtin(name) ?? this.Module._load(name, null));
      const module = this.loading(() => loadOwnModule(entry, require));
      this.#own.set(entry, module);
    }
    return this.#own.get(entry);
  }

  replaced(specifier: string, importer: string, kind: ImportKind): string | null {
    const target = this.#packages?.replacementOf(specifier, importer) ?? null;
    if (target === null && specifier === 'classic-level') {
      const file = this.#sources?.project.resolver.resolve(specifier, folderOf(importer), kind);
      return file ? null : OWN_LEVEL;
    }
    if (target === null || this.isProvided(target)) return target;
    const { configFolder } = this.#sources!.project.packages;
    const file =
      kind === 'require'
        ? this.resolve(target, configFolder)
        : this.#sources!.resolve(target, configFolder, kind);
    if (file !== null) return file;
    const message = `Cannot find '${target}', which replaces '${specifier}' in ${importer}`;
    throw codedError(Error, 'ERR_MODULE_NOT_FOUND', message);
  }

  simulatedAddon(file: string): unknown {
    if (!file.endsWith('/binding.js')) return undefined;
    const found = this.#sources?.project.resolver.packageOf(folderOf(file));
    if (found?.manifest.name !== 'classic-level') return undefined;
    return this.#host.levelBinding(String(found.manifest.version));
  }

  addon(file: string, loaders: readonly string[]): unknown {
    if (this.#packages === null) throw notSimulated(`loads ${file} in a bundled program`);
    return this.#packages.addon(file, loaders);
  }

  resolve(specifier: string, folder: string): string | null {
    const sources = this.#sources;
    try {
      return sources?.resolve(specifier, folder, 'require') ?? null;
    } catch (error) {
      // The project's TypeScript is compiled to `require`, and may name a package of ES modules.
      if (folder.includes('/node_modules/')) throw error;
      return sources!.resolve(specifier, folder, 'import');
    }
  }

  modulePaths(folder: string): string[] {
    return this.#sources?.project.resolver.modulePaths(folder).slice() ?? [];
  }

  text(file: string): string {
    return this.#sources!.text(file);
  }

  compile(file: string, source: string): Compiled {
    if (this.#sources === null) throw notSimulated(`compiles ${file} in a bundled program`);
    return this.#sources.compile(file, source);
  }

  requireModule(file: string): unknown {
    const record = this.#recordOf(urlOf(file), file);
    if (this.#evaluate(record) !== undefined) throw asyncModuleError(file);
    const { namespace } = record;
    if ('module.exports' in namespace) return namespace['module.exports'];
    if (!('default' in namespace) || '__esModule' in namespace) return namespace;

    // Code that was compiled to CommonJS takes `default` only from a module with this mark.
    const marked = Object.create(null, { __esModule: { value: true } }) as object;
    for (const name of Object.keys(namespace)) {
      Object.defineProperty(marked, name, { get: () => namespace[name], enumerable: true });
    }
    return marked;
  }

  importer(file: string): (specifier: unknown) => Promise<unknown> {
    const source = async (specifier: unknown) => this.#sourceOf(String(specifier), file);
    return Object.assign((specifier: unknown) => this.import(specifier, file), { source });
  }

  loading<T>(run: () => T, file?: string): T {
    this.#depth += 1;
    try {
      return run();
    } catch (thrown) {
      throw file === undefined ? thrown : (this.#packages?.causeOf(file, thrown) ?? thrown);
    } finally {
      this.#depth -= 1;
    }
  }
}
