/**
 * The environment of one thread of a program: Node's modules and globals, with the time,
 * randomness, network and files of its machine. Each is created on first use.
 */
import { isBuiltin } from 'node:module';
import { ALIASES, GLOBALS, namesIn } from '../../../../sim/src/index.ts';
import * as definitions from '../define.ts';
import { refused } from '../loader/refusal.ts';
import { asyncHooksOf, diagnosticsChannelOf } from './async-context.ts';
import { completeModule } from './builtins.ts';
import { consoleOf } from './console.ts';
import { cryptoOf } from './crypto/crypto.ts';
import { fsOf } from './fs/fs.ts';
import { ownClassicLevel } from './level/own-copy.ts';
import { lua } from './lua.ts';
import { clone, MessageChannel, MessagePort } from './message-port.ts';
import { dgramOf } from './net/dgram.ts';
import { dnsOf } from './net/dns.ts';
import { FETCH_NAMES, undiciOf } from './net/fetch.ts';
import { httpOf, httpsOf } from './net/http.ts';
import { http2Of } from './net/http2.ts';
import { netOf } from './net/net.ts';
import { tlsOf } from './net/tls.ts';
import { resolveObjectUrl } from './object-urls.ts';
import { navigatorClassOf, osOf } from './os.ts';
import { PERFORMANCE_CLASSES, perfHooksOf } from './perf-hooks.ts';
import { processOf } from './process.ts';
import { atomics } from './realm/atomics.ts';
import { SimulatedDate } from './realm/date.ts';
import { globalThisOf } from './realm/global-object.ts';
import {
  compressionOf,
  IdleRegistry,
  SimulatedFile,
  SimulatedFunction,
  StrongRef,
  webAssembly,
} from './realm/language.ts';
import { temporalOf } from './realm/temporal.ts';
import { SMALL_SHIMS } from './small-shims.ts';
import type { ThreadHost } from './thread-host.ts';
import { threadsOf } from './threads.ts';
import { promisedTimersOf, timersOf } from './timers.ts';
import { webStorageOf } from './web-storage.ts';
import { zlibOf } from './zlib.ts';

type Values = Readonly<Record<string, unknown>>;
type Shim = (host: ThreadHost, environment: Environment) => object;

/** While an event runs, the simulator replaces this global with a trap. */
const { queueMicrotask: realQueueMicrotask } = globalThis;

export const SHIMS: Readonly<Record<string, Shim>> = {
  ...SMALL_SHIMS,
  _http_agent: (_, environment) => {
    const { Agent, globalAgent } = environment.module('http');
    return { Agent, globalAgent };
  },
  _http_client: (_, environment) => ({ ClientRequest: environment.module('http').ClientRequest }),
  async_hooks: asyncHooksOf,
  buffer: (host) => ({
    File: SimulatedFile,
    resolveObjectURL: (url: unknown) => resolveObjectUrl(host, url),
  }),
  console: consoleOf,
  crypto: cryptoOf,
  dgram: dgramOf,
  diagnostics_channel: diagnosticsChannelOf,
  dns: dnsOf,
  'dns/promises': (_, environment) => environment.module('dns').promises as object,
  fs: fsOf,
  'fs/promises': (_, environment) => environment.module('fs').promises as object,
  http: httpOf,
  http2: http2Of,
  https: httpsOf,
  net: netOf,
  os: osOf,
  perf_hooks: perfHooksOf,
  process: processOf,
  'stream/web': () => ({
    CompressionStream: compressionOf(''),
    DecompressionStream: compressionOf('De'),
  }),
  test: () => refused('node:test'),
  timers: timersOf,
  'timers/promises': promisedTimersOf,
  tls: tlsOf,
  worker_threads: threadsOf,
  zlib: zlibOf,
};

type Global = (environment: Environment, host: ThreadHost) => unknown;

const fromModule = (module: string, list: readonly string[]): Record<string, Global> =>
  Object.fromEntries(list.map((name) => [name, (own: Environment) => own.module(module)[name]]));

const SIMULATED_GLOBALS: Readonly<Record<string, Global>> = {
  ...fromModule(
    'timers',
    namesIn('setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate'),
  ),
  ...fromModule('perf_hooks', ['performance', ...PERFORMANCE_CLASSES]),
  ...fromModule('worker_threads', ['BroadcastChannel']),
  ...fromModule('stream/web', ['CompressionStream', 'DecompressionStream']),
  ...Object.fromEntries(
    FETCH_NAMES.map((name) => [name, ({ undici }: Environment) => undici[name]]),
  ),
  // As in Node without the flag that names its file.
  localStorage: () => undefined,
  sessionStorage: ({ webStorage }) => webStorage.sessionStorage,
  Storage: ({ webStorage }) => webStorage.Storage,
  Atomics: () => atomics,
  console: (own) => own.module('console'),
  crypto: (own) => own.module('crypto').webcrypto,
  Date: () => SimulatedDate,
  File: () => SimulatedFile,
  FinalizationRegistry: () => IdleRegistry,
  Function: () => SimulatedFunction,
  global: ({ globalObject }) => globalObject,
  globalThis: ({ globalObject }) => globalObject,
  MessageChannel: () => MessageChannel,
  MessagePort: () => MessagePort,
  Navigator: (_, host) => navigatorClassOf(host),
  navigator: ({ globals }) => Object.create((globals.Navigator as () => void).prototype),
  process: (own) => own.module('process'),
  queueMicrotask: () => realQueueMicrotask,
  structuredClone: () => clone,
  Temporal: (_, host) => temporalOf(host),
  WeakRef: () => StrongRef,
  WebAssembly: () => webAssembly,
};

const PURE_GLOBALS: ReadonlySet<string> = new Set(namesIn(GLOBALS.pure));

/**
 * The globals of this version of Node that programs do not get as they are. Names that begin with
 * an underscore belong to the test runner.
 */
export const REPLACED_GLOBALS: readonly string[] = Object.entries(
  Object.getOwnPropertyDescriptors(globalThis),
)
  .filter(
    ([name, { configurable }]) => configurable && /^[a-z]/i.test(name) && !PURE_GLOBALS.has(name),
  )
  .map(([name]) => name);

/** The prototype of each thread's globals, which creates them on first use. */
let lazyGlobals: object | null = null;
const ENVIRONMENT = Symbol('environment');

function createLazyGlobals(): object {
  const lazy = Object.create(null) as object;
  for (const name of REPLACED_GLOBALS) {
    const create = SIMULATED_GLOBALS[name] ?? (() => refused(name));
    const { enumerable = false } = Object.getOwnPropertyDescriptor(globalThis, name) ?? {};
    function set(this: object, value: unknown): void {
      Object.defineProperty(this, name, { value, enumerable, writable: true, configurable: true });
    }
    function get(this: { readonly [ENVIRONMENT]: Environment }): unknown {
      const environment = this[ENVIRONMENT];
      const value = create(environment, environment.host);
      set.call(this, value);
      return value;
    }
    Object.defineProperty(lazy, name, { get, set });
  }
  return lazy;
}

export class Environment {
  readonly host: ThreadHost;
  readonly globals: Record<PropertyKey, unknown>;
  /** What the program sees as `globalThis`. */
  readonly globalObject: object;
  /** `operation` and `expose` of this machine. */
  readonly #functions: Values;
  readonly #modules = new Map<string, object>();
  #undici: Values | null = null;
  #webStorage: Values | null = null;

  constructor(host: ThreadHost, functions: Values) {
    this.host = host;
    this.#functions = functions;
    lazyGlobals ??= createLazyGlobals();
    this.globals = Object.create(lazyGlobals, {
      [ENVIRONMENT]: { value: this, configurable: true },
    });
    this.globalObject = globalThisOf(this.globals, ENVIRONMENT);
  }

  get undici(): Values {
    this.#undici ??= undiciOf(this.host);
    return this.#undici;
  }

  get webStorage(): Values {
    this.#webStorage ??= webStorageOf();
    return this.#webStorage;
  }

  /** Returns a module of Node, named without `node:`. */
  module(name: string): Values {
    const known = this.#modules.get(name);
    if (known !== undefined) return known as Values;
    const module = completeModule(name, SHIMS[name]?.(this.host, this));
    this.#modules.set(name, module);
    // These modules are also properties of another, where they must be complete too.
    if (name === 'fs' || name === 'dns') this.module(`${name}/promises`);
    return module as Values;
  }

  /** Returns a module of Node or a replaced package, and undefined for other names. */
  builtin(specifier: string): unknown {
    const name = specifier.replace(/^node:/, '');
    if (isBuiltin(specifier)) return this.module(ALIASES[name] ?? name);

    if (!this.#modules.has(specifier)) {
      const replaced = this.#replacedPackage(specifier);
      if (replaced === null) return undefined;
      this.#modules.set(specifier, replaced);
    }
    return this.#modules.get(specifier);
  }

  #replacedPackage(name: string): object | null {
    if (name === 'classic-level') return ownClassicLevel(this.host);
    if (name === 'wasmoon-lua5.1') return lua;
    if (name !== 'seedraft/programs') return null;
    const { operation = definitions.operation, expose = definitions.expose } = this.#functions;
    return { ...definitions, operation, expose };
  }
}
