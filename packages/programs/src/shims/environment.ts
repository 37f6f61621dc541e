/**
 * The environment of a program: globals and Node modules whose time, randomness, network and
 * machine are those of its simulated host. Modules that only compute are Node's own. Anything that
 * would reach the real world throws an error with an explanation.
 */
import { builtinModules, createRequire } from 'node:module';
import { deserialize, serialize } from 'node:v8';
import type { SimulatedFileSystem } from '../kernel/file-system.ts';
import { sharedModules } from '../loader/shared.ts';
import { placeOfCaller } from '../loader/source-lines.ts';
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
  /** By name, as parameters of the program's function. */
  readonly globals: Readonly<Record<string, unknown>>;
  readonly process: ReturnType<typeof processOf>;
}

/** `thread`: null for the first thread of the program. */
export function environmentOf(host: EnvironmentHost, thread: OwnThread | null = null): Environment {
  const promises = promisedTimersOf(host);
  const timers = timersOf(host, promises);
  const hostDate = dateOf(host);
  const crypto = cryptoOf(host);
  const perfHooks = perfHooksOf(host);
  const load = (asked: string): unknown => {
    const name = asked.replace(/^node:/, '');
    if (Object.hasOwn(modules, name)) return modules[name];
    if (PURE.has(name)) return require(`node:${name}`);
    if (builtinModules.includes(name) || asked !== name) return refused(host, name);
    throw Object.assign(new Error(`Cannot find module '${name}'`), { code: 'MODULE_NOT_FOUND' });
  };
  const process = processOf(host, load);
  const dns = dnsOf(host, refused(host, 'dns'));
  const tls = tlsOf(host, hostDate, host.env);
  const fs = fsOf(host, hostDate, refused(host, 'fs'));
  const modules: Record<string, unknown> = {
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
    'timers/promises': promises,
    perf_hooks: perfHooks,
    fs,
    'fs/promises': fs.promises,
    'classic-level': classicLevelOf(host.files),
    os: osOf(host),
    tty: { ...refused(host, 'tty'), isatty: () => false },
    v8: {
      ...refused(host, 'v8'),
      serialize,
      deserialize,
      getHeapSpaceStatistics: () => [],
      // They change how fast code runs, and here it takes no time.
      setFlagsFromString: () => {},
      getHeapStatistics: () => ({ heap_size_limit: MEMORY_BYTES, used_heap_size: 0 }),
    },
    module: { createRequire: () => load, builtinModules, isBuiltin: isBuiltIn },
    worker_threads: {
      ...refused(host, 'worker_threads'),
      ...threadsOf(host, thread, environmentOf),
      markAsUncloneable: () => {},
      markAsUntransferable: () => {},
    },
    cluster: { ...refused(host, 'cluster'), isPrimary: true, isMaster: true, isWorker: false },
  };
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
    MessageChannel: refusal(host, 'MessageChannel'),
    BroadcastChannel: refusal(host, 'BroadcastChannel'),
  };
  addFetch(globals);
  globals.Function = functionOf(globals);
  globals.globalThis = globalThisOf(globals);
  globals.global = globals.globalThis;
  globals.SHARED = sharedModules;
  return { globals, process };
}

function isBuiltIn(name: string): boolean {
  return builtinModules.includes(name.replace(/^node:/, ''));
}

/**
 * A module that reaches the real world: programs may load it, but using it throws an error that
 * says that it is not simulated.
 */
function refused(host: EnvironmentHost, name: string): object {
  const real = require(`node:${name}`) as Record<string, unknown>;
  const entries = Object.entries(real).map(([key, value]) => [
    key,
    typeof value === 'function' ? refusal(host, `${name}.${key}`) : value,
  ]);
  return Object.fromEntries(entries);
}

function refusal(host: EnvironmentHost, name: string) {
  return function refuse() {
    throw new Error(
      `${host.name} calls ${name}${placeOfCaller()}, which is not simulated. Skip the call if process.env.SEEDRAFT_SIMULATION is set.`,
    );
  };
}
