/** Modules in which only a few names depend on the machine. */
import { EventEmitter } from 'node:events';
import path from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import url, { pathToFileURL } from 'node:url';
import util from 'node:util';
import v8 from 'node:v8';
import vm from 'node:vm';
import { FS_CONSTANTS, OS_CONSTANTS } from '../kernel/constants.ts';
import { assertType } from '../kernel/errors.ts';
import { notSimulated, refused } from '../loader/refusal.ts';
import { programFrames } from '../loader/stack-traces.ts';
import { MEMORY_BYTES } from './os.ts';
import type { ThreadHost } from './thread-host.ts';

type Values = Record<string, unknown>;
type Callable = (...args: unknown[]) => unknown;

const processOf = (host: ThreadHost): NodeJS.Process => host.builtin('process') as NodeJS.Process;

function pathOf(host: ThreadHost, real: typeof path): object {
  const resolve = (...parts: string[]): string => real.resolve(processOf(host).cwd(), ...parts);
  return {
    resolve,
    relative: (from: string, to: string): string => {
      assertType('from', from, 'string');
      assertType('to', to, 'string');
      return real.relative(resolve(from), resolve(to));
    },
    sep: real.sep,
    delimiter: real.delimiter,
    get posix() {
      return host.builtin('path');
    },
    get win32() {
      return host.builtin('path/win32');
    },
  };
}

function wrapped(
  module: object,
  names: readonly string[],
  wrap: (real: Callable) => unknown,
): Values {
  return Object.fromEntries(names.map((name) => [name, wrap(Reflect.get(module, name))]));
}

function urlOf(host: ThreadHost): object {
  return {
    ...wrapped(
      url,
      ['fileURLToPath', 'fileURLToPathBuffer'],
      (real) => (given: unknown, options?: { windows?: boolean }) =>
        real(given, { windows: options?.windows ?? false }),
    ),
    pathToFileURL: (file: string): URL => {
      assertType('path', file, 'string');
      const absolute = path.posix.resolve(host.state.cwd, file);
      return pathToFileURL(file.endsWith('/') ? `${absolute}/` : absolute, { windows: false });
    },
  };
}

/** Returns libuv's number on this platform for an error that has `errno` on Linux. */
function hostErrno(errno: unknown): unknown {
  const isSame = (name: string): boolean => -OS_CONSTANTS.errno[name as 'EIO'] === errno;
  return [...util.getSystemErrorMap()].find(([, [name]]) => isSame(name))?.[0] ?? errno;
}

function utilOf(host: ThreadHost): object {
  const debuglog = (section: string, onFirst?: (log: Callable) => void): Callable => {
    const patterns = (host.env.NODE_DEBUG ?? '').toUpperCase().split(',');
    const name = section.toUpperCase();
    const enabled = patterns.some((one) =>
      one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : one === name,
    );
    const write = (...args: unknown[]): void => {
      if (enabled) host.write(2, `${name} 1: ${util.format(...args)}\n`);
    };
    let first = onFirst;
    const log = (...args: unknown[]): void => {
      first?.(Object.assign(write, { enabled }));
      first = undefined;
      write(...args);
    };
    return Object.assign(log, { enabled });
  };

  const warned = new Set<unknown>();
  const deprecate = (original: Callable, message: string, code?: string): Callable => {
    function deprecated(this: unknown, ...args: unknown[]): unknown {
      if (!warned.has(code ?? deprecated)) {
        warned.add(code ?? deprecated);
        processOf(host).emitWarning(message, 'DeprecationWarning', code);
      }
      if (new.target !== undefined) return Reflect.construct(original, args, new.target);
      return Reflect.apply(original, this, args);
    }
    if (original.prototype) deprecated.prototype = original.prototype;
    return Object.setPrototypeOf(deprecated, original) as Callable;
  };

  const getCallSites = (count?: unknown): object[] =>
    programFrames(typeof count === 'number' ? count : undefined);

  return {
    getCallSites,
    ...wrapped(
      util,
      ['getSystemErrorName', 'getSystemErrorMessage'],
      (real) => (errno: unknown) => real(hostErrno(errno)),
    ),
    debuglog,
    deprecate,
    debug: debuglog,
    parseArgs: (config: util.ParseArgsConfig = {}) =>
      util.parseArgs({ ...config, args: config.args ?? processOf(host).argv.slice(2) }),
    // No stream of a machine is a terminal.
    styleText: (format: never, text: string, options?: { validateStream?: boolean }): string => {
      const styled = (util.styleText as Callable)(format, text, { validateStream: false });
      return options?.validateStream === false ? (styled as string) : text;
    },
  };
}

/** Gives each new context the machine's clock and random numbers. */
function vmOf(): object {
  const createContext = (object: object = {}, options?: vm.CreateContextOptions): vm.Context => {
    if (typeof object === 'object' && vm.isContext(object)) return object;
    const context = vm.createContext(object, options);
    const prepare = vm.runInContext(
      `(random, globals) => {
        Math.random = random;
        for (const [name, value] of Object.entries(globals)) {
          Object.defineProperty(globalThis, name, { value, writable: true, configurable: true });
        }
      }`,
      context,
    ) as Callable;
    const names = ['Date', 'Temporal', 'Intl', 'WeakRef', 'FinalizationRegistry'].filter(
      (name) => !(name in context),
    );
    prepare(
      Math.random,
      Object.fromEntries(names.map((name) => [name, Reflect.get(globalThis, name)])),
    );
    return context;
  };

  class Script extends vm.Script {
    override runInNewContext(object?: object, options?: vm.RunningScriptOptions): unknown {
      return this.runInContext(createContext(object), options);
    }
  }
  return {
    Script,
    createContext,
    createScript: (code: string, options?: vm.ScriptOptions) => new Script(code, options),
    runInNewContext: (code: string, object?: object, options?: vm.RunningScriptOptions) =>
      vm.runInContext(code, createContext(object), options),
  };
}

function v8Of(): object {
  const heap = `total_heap_size total_heap_size_executable total_physical_size used_heap_size
    malloced_memory peak_malloced_memory does_zap_garbage number_of_native_contexts
    number_of_detached_contexts total_global_handles_size used_global_handles_size external_memory
    total_allocated_bytes`;
  const zeros = (names: string): Values =>
    Object.fromEntries(names.split(/\s+/).map((name) => [name, 0]));
  const ignore = (): void => {};
  return {
    getHeapStatistics: () => ({
      ...zeros(heap),
      total_available_size: MEMORY_BYTES,
      heap_size_limit: MEMORY_BYTES,
    }),
    getHeapSpaceStatistics: () => [],
    getHeapCodeStatistics: () =>
      zeros(`code_and_metadata_size bytecode_and_metadata_size external_script_source_size
        cpu_profiler_metadata_size`),
    // V8's flags only affect speed, and code takes no time here.
    setFlagsFromString: ignore,
    promiseHooks: Object.fromEntries(
      ['createHook', 'onAfter', 'onBefore', 'onInit', 'onSettled'].map((name) => [
        name,
        refused(`v8.promiseHooks.${name}`),
      ]),
    ),
    // Its other functions throw unless a snapshot is being built.
    startupSnapshot: { ...v8.startupSnapshot },
  };
}

function moduleOf(host: ThreadHost): object {
  const wrapper = ['(function (exports, require, module, __filename, __dirname) { ', '\n});'];
  const ignore = (): void => {};
  return Object.assign(host.loader.Module, {
    wrapper,
    wrap: (script: string): string => wrapper.join(script),
    // Stack traces are mapped already, and compiled code is always kept.
    findSourceMap: ignore,
    getSourceMapsSupport: () => ({ enabled: false, nodeModules: false, generatedCode: false }),
    setSourceMapsSupport: ignore,
    enableCompileCache: () => ({ status: 3 }),
    flushCompileCache: ignore,
    getCompileCacheDir: ignore,
    // An import of a built-in module always reads its current exports.
    syncBuiltinESMExports: ignore,
  });
}

/** A machine has no other programs. With a callback, that is reported as when one is missing. */
function childProcessOf(host: ThreadHost): object {
  const failing = (name: string): Callable => {
    return (...args: unknown[]): unknown => {
      const error = notSimulated(`calls child_process.${name}`);
      const done = args.at(-1);
      if (typeof done !== 'function') throw error;
      host.timers.setImmediate(() => done(error, '', ''));
      const streams = {
        stdin: new PassThrough(),
        stdout: Readable.from([]),
        stderr: Readable.from([]),
      };
      return Object.assign(new EventEmitter(), streams, { kill: () => false, unref: () => {} });
    };
  };
  return { exec: failing('exec'), execFile: failing('execFile') };
}

const inspectorOf = (): object => ({ url: () => undefined });

export const SMALL_SHIMS: Readonly<Record<string, (host: ThreadHost) => object>> = {
  child_process: childProcessOf,
  cluster: () =>
    Object.assign(new EventEmitter(), {
      isPrimary: true,
      isMaster: true,
      isWorker: false,
      workers: {},
      settings: {},
      SCHED_NONE: 1,
      SCHED_RR: 2,
      schedulingPolicy: 2,
    }),
  constants: () => ({
    ...OS_CONSTANTS.dlopen,
    ...OS_CONSTANTS.errno,
    ...OS_CONSTANTS.signals,
    ...FS_CONSTANTS,
  }),
  domain: () => ({ active: null, _stack: [] }),
  ffi: () => ({ suffix: 'so' }),
  inspector: inspectorOf,
  'inspector/promises': inspectorOf,
  module: moduleOf,
  path: (host) => pathOf(host, path.posix),
  'path/posix': (host) => host.builtin('path') as object,
  'path/win32': (host) => pathOf(host, path.win32),
  sea: () => ({ isSea: () => false }),
  trace_events: () => ({ getEnabledCategories: () => undefined }),
  tty: () => ({ isatty: () => false }),
  url: urlOf,
  util: utilOf,
  v8: v8Of,
  vm: vmOf,
};
