/**
 * The environment of a program: globals and Node modules whose time, randomness, network and
 * machine are those of its simulated host. Modules that only compute are Node's own. Anything that
 * would reach the real world throws an error with an explanation.
 */
import { builtinModules, createRequire } from 'node:module';
import { deserialize, serialize } from 'node:v8';
import type { SimulatedFileSystem } from '../kernel/file-system.ts';
import { sharedModules } from '../loader/shared.ts';
import { callerLocation } from '../loader/source-lines.ts';
import { classicLevelOf } from './classic-level.ts';
import { type Chance, cryptoOf } from './crypto.ts';
import { dnsOf } from './dns.ts';
import { addFetch } from './fetch.ts';
import { fsOf } from './fs.ts';
import {
  compressionOf,
  functionOf,
  globalThisOf,
  IdleRegistry,
  mathOf,
  StrongRef,
  webAssembly,
} from './globals.ts';
import { httpOf } from './http.ts';
import { http2Of } from './http2.ts';
import { netOf } from './net.ts';
import { consoleOf, type MachineHost, MEMORY_BYTES, osOf, processOf } from './process.ts';
import { type OwnThread, type Thread, threadsOf } from './threads.ts';
import { abortSignalOf, dateOf, perfHooksOf, promisedTimersOf, timersOf } from './time.ts';
import { tlsOf } from './tls.ts';
import { zlib } from './zlib.ts';

export interface EnvironmentHost extends MachineHost, Chance {
  readonly files: SimulatedFileSystem;
  /** Returns the thread's number. */
  addThread(thread: Thread): number;
  endThread(thread: Thread): void;
}

/** Modules that only compute. */
const PURE: ReadonlySet<string> = new Set([
  'assert',
  'assert/strict',
  'async_hooks',
  'buffer',
  'constants',
  'diagnostics_channel',
  'events',
  'path',
  'path/posix',
  'path/win32',
  'punycode',
  'querystring',
  'readline',
  'readline/promises',
  'stream',
  'stream/consumers',
  'stream/promises',
  'stream/web',
  'string_decoder',
  'sys',
  'url',
  'util',
  'util/types',
]);

/** While an event runs, the simulator replaces this global with a trap. */
const { queueMicrotask: realQueueMicrotask } = globalThis;

const require = createRequire(import.meta.url);

export interface Environment {
  /** The globals by name, which become parameters of the program's function. */
  readonly globals: Readonly<Record<string, unknown>>;
  readonly process: ReturnType<typeof processOf>;
}

/** Creates the environment of one thread of a program. `thread` is null for the main thread. */
export function environmentOf(host: EnvironmentHost, thread: OwnThread | null = null): Environment {
  const load = (specifier: string): unknown => loadModule(host, modules, specifier);
  const promisedTimers = promisedTimersOf(host);
  const shims: SharedShims = {
    load,
    promisedTimers,
    timers: timersOf(host, promisedTimers),
    hostDate: dateOf(host),
    crypto: cryptoOf(host),
    perfHooks: perfHooksOf(host),
    process: processOf(host, load),
  };

  const modules = modulesOf(host, thread, shims);
  return { globals: globalsOf(host, shims), process: shims.process };
}

/** The shims that a program reaches both as globals and as modules. */
interface SharedShims {
  readonly load: (specifier: string) => unknown;
  readonly promisedTimers: ReturnType<typeof promisedTimersOf>;
  readonly timers: ReturnType<typeof timersOf>;
  readonly hostDate: DateConstructor;
  readonly crypto: ReturnType<typeof cryptoOf>;
  readonly perfHooks: ReturnType<typeof perfHooksOf>;
  readonly process: Environment['process'];
}

/** The program's `require`. Packages are bundled, so it only has to find built-in modules. */
function loadModule(
  host: EnvironmentHost,
  simulated: Readonly<Record<string, unknown>>,
  specifier: string,
): unknown {
  const name = specifier.replace(/^node:/, '');
  if (Object.hasOwn(simulated, name)) return simulated[name];
  if (PURE.has(name)) return require(`node:${name}`);
  if (builtinModules.includes(name) || specifier !== name) return unsupportedModule(host, name);
  throw Object.assign(new Error(`Cannot find module '${name}'`), { code: 'MODULE_NOT_FOUND' });
}

/** Returns the modules that are simulated, in whole or in part, by name. */
function modulesOf(
  host: EnvironmentHost,
  thread: OwnThread | null,
  { load, promisedTimers, timers, hostDate, crypto, perfHooks, process }: SharedShims,
): Readonly<Record<string, unknown>> {
  const dns = dnsOf(host, unsupportedModule(host, 'dns'));
  const tls = tlsOf(host, hostDate, host.env);
  const fs = fsOf(host, hostDate, unsupportedModule(host, 'fs'));

  return {
    net: netOf(host),
    dns,
    'dns/promises': dns.promises,
    tls: tls.module,
    http: httpOf(host, hostDate),
    https: httpOf(host, hostDate, tls),
    http2: http2Of(host, hostDate, tls),
    crypto,
    process,
    timers,
    zlib,
    'timers/promises': promisedTimers,
    perf_hooks: perfHooks,
    fs,
    'fs/promises': fs.promises,
    'classic-level': classicLevelOf(host.files),
    os: osOf(host),
    tty: { ...unsupportedModule(host, 'tty'), isatty: () => false },
    v8: {
      ...unsupportedModule(host, 'v8'),
      serialize,
      deserialize,
      getHeapSpaceStatistics: () => [],
      // V8's flags only affect speed, and code takes no time here.
      setFlagsFromString: () => {},
      getHeapStatistics: () => ({ heap_size_limit: MEMORY_BYTES, used_heap_size: 0 }),
    },
    module: { createRequire: () => load, builtinModules, isBuiltin: isBuiltIn },
    worker_threads: {
      ...unsupportedModule(host, 'worker_threads'),
      ...threadsOf(host, thread, environmentOf),
      markAsUncloneable: () => {},
      markAsUntransferable: () => {},
    },
    cluster: {
      ...unsupportedModule(host, 'cluster'),
      isPrimary: true,
      isMaster: true,
      isWorker: false,
    },
  };
}

function globalsOf(
  host: EnvironmentHost,
  { load, timers, hostDate, crypto, perfHooks, process }: SharedShims,
): Environment['globals'] {
  const globals: Record<string, unknown> = {
    ...timers,
    require: load,
    process,
    performance: perfHooks.performance,
    Date: hostDate,
    WebAssembly: webAssembly,
    WeakRef: StrongRef,
    FinalizationRegistry: IdleRegistry,
    crypto: { ...crypto.webcrypto },
    queueMicrotask: realQueueMicrotask,
    Math: mathOf(host),
    console: consoleOf(host, process),
    AbortSignal: abortSignalOf(host),
    CompressionStream: compressionOf(''),
    DecompressionStream: compressionOf('De'),
    MessageChannel: unsupportedFunction(host, 'MessageChannel'),
    BroadcastChannel: unsupportedFunction(host, 'BroadcastChannel'),
  };

  // These are built from the globals above.
  addFetch(globals);
  globals.Function = functionOf(globals);
  globals.globalThis = globalThisOf(globals);
  globals.global = globals.globalThis;
  globals.SHARED = sharedModules;
  return globals;
}

function isBuiltIn(name: string): boolean {
  return builtinModules.includes(name.replace(/^node:/, ''));
}

/**
 * Stubs a module that would reach the real world. Programs may load it, but each of its functions
 * throws an error that says that it is not simulated.
 */
function unsupportedModule(host: EnvironmentHost, name: string): object {
  const real = require(`node:${name}`) as Record<string, unknown>;
  const entries = Object.entries(real).map(([key, value]) => [
    key,
    typeof value === 'function' ? unsupportedFunction(host, `${name}.${key}`) : value,
  ]);
  return Object.fromEntries(entries);
}

function unsupportedFunction(host: EnvironmentHost, name: string) {
  return function refuse() {
    throw new Error(
      `${host.name} calls ${name}${callerLocation()}, which is not simulated. Skip the call if process.env.SEEDRAFT_SIMULATION is set.`,
    );
  };
}
