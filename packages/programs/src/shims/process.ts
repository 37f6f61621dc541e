/** `process`, for one thread of a program. */
import { EventEmitter } from 'node:events';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import real from 'node:process';
import { Readable } from 'node:stream';
import { parseEnv } from 'node:util';
import { OS_CONSTANTS } from '../kernel/constants.ts';
import { Exit } from '../kernel/context.ts';
import {
  assertInteger,
  assertType,
  codedError,
  invalidType,
  invalidValue,
} from '../kernel/errors.ts';
import { EXEC_PATH } from '../kernel/file-system.ts';
import { notSimulated, refused } from '../loader/refusal.ts';
import { outputOf } from './console.ts';
import { MEMORY_BYTES } from './os.ts';
import type { ThreadHost } from './thread-host.ts';

const PID = 1;

export const CATCH = Symbol('catch');

/** What the simulator uses of a program's `process`. */
export interface SimulatedProcess extends EventEmitter {
  exitCode: number | undefined;
  _exiting: boolean;
  exit(code?: unknown): never;
  /** Passes an uncaught error to the program's handlers. Returns false if it has none. */
  [CATCH](
    event: 'unhandledRejection' | 'uncaughtException',
    thrown: unknown,
    promise?: unknown,
  ): boolean;
}

const environments = new WeakSet<object>();

/** Whether it is a `process.env`, which Node can clone although V8 clones no proxy. */
export const isEnv = (value: object): boolean => environments.has(value);

/** Like Node's, it converts every value to text. */
function envOf(values: Record<string, string>): Record<string, string> {
  const set = (_: unknown, key: string | symbol, value: unknown): boolean => {
    if (key !== '') values[`${key as string}`] = `${value as string}`;
    return true;
  };
  const env = new Proxy(values, {
    set,
    defineProperty: (_, key, descriptor) => {
      const { value, writable, enumerable, configurable } = descriptor;
      if (writable && enumerable && configurable) return set(_, key, value);
      const message =
        'get' in descriptor || 'set' in descriptor
          ? "'process.env' does not accept an accessor(getter/setter) descriptor"
          : "'process.env' only accepts a configurable, writable, and enumerable data descriptor";
      throw codedError(TypeError, 'ERR_INVALID_OBJECT_DEFINE_PROPERTY', message);
    },
  }) as Record<string, string>;
  environments.add(env);
  return env;
}

function clocksOf(host: ThreadHost): object {
  const hrtime = (since?: readonly [number, number]): [number, number] => {
    if (since !== undefined && !Array.isArray(since)) {
      throw invalidType('time', 'an instance of Array', since);
    }
    if (since !== undefined && since.length !== 2) {
      const message = `The value of "time" is out of range. It must be 2. Received ${since.length}`;
      throw codedError(RangeError, 'ERR_OUT_OF_RANGE', message);
    }
    const nanos = host.readClock() * 1000 - (since === undefined ? 0 : since[0] * 1e9 + since[1]);
    const seconds = Math.floor(nanos / 1e9);
    return [seconds, nanos - seconds * 1e9];
  };
  hrtime.bigint = (): bigint => BigInt(host.readClock()) * 1000n;
  return { hrtime, uptime: () => (host.readClock() - host.state.started) / 1e6 };
}

const USAGE = `userCPUTime systemCPUTime maxRSS sharedMemorySize unsharedDataSize unsharedStackSize
  minorPageFault majorPageFault swappedOut fsRead fsWrite ipcSent ipcReceived signalsCount
  voluntaryContextSwitches involuntaryContextSwitches`.split(/\s+/);

/** Code takes no time, and its memory is not counted. */
function resourcesOf(host: ThreadHost): object {
  const memory = (): object => ({
    rss: 0,
    heapTotal: 0,
    heapUsed: 0,
    external: 0,
    arrayBuffers: 0,
  });
  const cpuUsage = (since?: Readonly<Record<string, number>>): object => {
    if (since) assertType('prevValue', since, 'object');
    const usedSince = (name: string): number => {
      const before = since ? since[name]! : 0;
      assertType(`prevValue.${name}`, before, 'number');
      if (before >= 0 && before <= Number.MAX_SAFE_INTEGER) return 0;
      const { message } = invalidValue(`prevValue.${name}`, before);
      throw codedError(RangeError, 'ERR_INVALID_ARG_VALUE', message);
    };
    return { user: usedSince('user'), system: usedSince('system') };
  };
  const timers = (): string[] => {
    const { holding, holdingImmediates } = host.timers;
    const typeOf = (_: unknown, at: number): string =>
      at < holding - holdingImmediates ? 'Timeout' : 'Immediate';
    return Array.from({ length: holding }, typeOf);
  };
  const sockets = (): object[] => [...host.handles].filter((handle) => 'address' in handle);
  const kindOf = (handle: object): string =>
    'listen' in handle ? 'TCPServerWrap' : 'TCPSocketWrap';
  return {
    cpuUsage,
    threadCpuUsage: cpuUsage,
    memoryUsage: Object.assign(memory, { rss: () => 0 }),
    constrainedMemory: () => MEMORY_BYTES,
    availableMemory: () => MEMORY_BYTES,
    resourceUsage: () => Object.fromEntries(USAGE.map((name) => [name, 0])),
    getActiveResourcesInfo: () => [...sockets().map(kindOf), ...timers()],
    _getActiveHandles: sockets,
    _getActiveRequests: () => [],
  };
}

function unsupportedInWorker(call: string): Error {
  const message = `${call} is not supported in workers`;
  return codedError(TypeError, 'ERR_WORKER_UNSUPPORTED_OPERATION', message);
}

function filesOf(host: ThreadHost): object {
  const { state } = host;
  const fs = (): typeof import('node:fs') => host.builtin('fs') as typeof import('node:fs');
  return {
    cwd: () => state.cwd,

    chdir: (folder: string): void => {
      if (host.worker !== null) throw unsupportedInWorker('process.chdir()');
      assertType('directory', folder, 'string');
      const path = posix.resolve(state.cwd, folder);
      const stats = fs().statSync(path, { throwIfNoEntry: false });
      if (stats?.isDirectory() === true) {
        state.cwd = fs().realpathSync(path);
        return;
      }
      const [code, reason] =
        stats === undefined
          ? ['ENOENT', 'no such file or directory']
          : ['ENOTDIR', 'not a directory'];
      const error = new Error(`${code}: ${reason}, chdir '${state.cwd}' -> '${folder}'`);
      const errno = -OS_CONSTANTS.errno[code as 'ENOENT'];
      throw Object.assign(error, { errno, code, syscall: 'chdir', path: state.cwd, dest: folder });
    },

    umask: (mask?: unknown): number => {
      const { umask } = state;
      if (mask === undefined) return umask;
      if (host.worker !== null) throw unsupportedInWorker('Setting process.umask()');
      if (typeof mask === 'string' && !/^[0-7]+$/.test(mask)) {
        throw invalidValue('mask', mask, 'must be a 32-bit unsigned integer or an octal string');
      }
      const bits = typeof mask === 'string' ? Number.parseInt(mask, 8) : mask;
      assertInteger('mask', bits, 0, 2 ** 32 - 1);
      state.umask = bits & 0o777;
      return umask;
    },

    loadEnvFile: (file: string | URL = '.env'): void => {
      const values = parseEnv(fs().readFileSync(file, 'utf8')) as Record<string, string>;
      for (const [name, value] of Object.entries(values)) host.env[name] ??= value;
    },
  };
}

function warningOf(warning: unknown, ...args: unknown[]): Error {
  if (warning instanceof Error) return warning;
  if (typeof warning !== 'string') {
    throw invalidType('warning', 'of type string or an instance of Error', warning);
  }
  const [first, second] = args.map((arg) => (typeof arg === 'function' ? undefined : arg));
  const isOptions = typeof first === 'object' && first !== null && !Array.isArray(first);
  const {
    type = 'Warning',
    code,
    detail,
  } = (isOptions ? first : { type: first, code: second }) as Record<string, unknown>;
  assertType('type', type, 'string');
  if (code !== undefined) assertType('code', code, 'string');

  const error = Object.assign(new Error(warning), { name: String(type || 'Warning') });
  if (code !== undefined) Object.assign(error, { code });
  return typeof detail === 'string' ? Object.assign(error, { detail }) : error;
}

function warningsOf(host: ThreadHost, own: EventEmitter & Record<string, unknown>): object {
  own.on('warning', (warning: unknown) => {
    if (!(warning instanceof Error) || host.env.NODE_NO_WARNINGS === '1') return;
    const { code } = warning as NodeJS.ErrnoException;
    host.write(2, `(node:${PID}) ${code ? `[${code}] ` : ''}${warning.name}: ${warning.message}\n`);
  });
  return {
    emitWarning: (given: unknown, ...args: unknown[]): void => {
      const warning = warningOf(given, ...args);
      const isDeprecation = warning.name === 'DeprecationWarning';
      if (isDeprecation && own.noDeprecation) return;
      real.nextTick(() => {
        if (isDeprecation && own.throwDeprecation) throw warning;
        own.emit('warning', warning);
      });
    },
  };
}

/** Node wraps the reason of a rejection that is no error. */
function rejectionError(reason: unknown): unknown {
  if (typeof reason === 'object' && reason !== null && Object.hasOwn(reason, 'stack'))
    return reason;
  const text = Object(reason) === reason ? `#<${reason!.constructor?.name}>` : String(reason);
  const message = `This error originated either by throwing inside of an async function without a catch block, or by rejecting a promise which was not handled with .catch(). The promise rejected with the reason "${text}".`;
  const fields = { code: 'ERR_UNHANDLED_REJECTION', name: 'UnhandledPromiseRejection' };
  return Object.assign(new Error(message), fields);
}

/** No object is ever collected, so each callback runs unless it is unregistered. */
function finalizationOf(own: EventEmitter): object {
  const cancels = new Map<() => void, object>();
  const registering =
    (event: string) => (object: object, callback: (object: object, event: string) => void) => {
      if (typeof object !== 'function') assertType('obj', object, 'object');
      const listener = (): void => callback(object, event);
      const cancel = (): void => {
        own.off(event, listener);
        cancels.delete(cancel);
      };
      own.once(event, listener);
      cancels.set(cancel, object);
      return cancel;
    };
  return {
    register: registering('exit'),
    registerBeforeExit: registering('beforeExit'),
    unregister: (object: object): void => {
      for (const [cancel, registered] of cancels) if (registered === object) cancel();
    },
  };
}

/** Adds what concerns the end of the program. */
function addExit(host: ThreadHost, own: SimulatedProcess): void {
  let exitCode: number | undefined;
  Object.defineProperty(own, 'exitCode', {
    enumerable: true,
    get: () => exitCode,
    set: (code: unknown) => {
      const isNumeric = typeof code === 'string' && code !== '' && !Number.isNaN(Number(code));
      const value = isNumeric ? Number(code) : (code ?? undefined);
      if (value !== undefined) assertInteger('code', value);
      exitCode = value;
    },
  });

  const end = (code: number): never => {
    host.exit(code);
    throw new Exit('the program has ended');
  };
  let capture: ((thrown: unknown) => void) | null = null;
  const addedCaptures: ((thrown: unknown) => unknown)[] = [];

  Object.assign(own, {
    _exiting: false,
    finalization: finalizationOf(own),
    reallyExit: (code = 0) => end(code),
    abort: () => end(128 + OS_CONSTANTS.signals.SIGABRT),

    exit: (code?: unknown): never => {
      if (code !== undefined) own.exitCode = code as number;
      if (!own._exiting) {
        own._exiting = true;
        own.emit('exit', exitCode ?? 0);
      }
      return end((exitCode ?? 0) & 0xff);
    },

    kill: (pid: number, signal: string | number = 'SIGTERM'): true => {
      if (Number(pid) !== (pid | 0) || pid === null)
        throw invalidType('pid', 'of type number', pid);
      const signals = Object.entries(OS_CONSTANTS.signals);
      const [name] = signals.find((one) => one.includes(signal)) ?? [];
      if (name === undefined && signal !== 0) {
        throw codedError(TypeError, 'ERR_UNKNOWN_SIGNAL', `Unknown signal: ${signal}`);
      }
      if (![PID, 0].includes(Number(pid))) {
        throw Object.assign(new Error('kill ESRCH'), { errno: -3, code: 'ESRCH', syscall: 'kill' });
      }
      if (name === 'SIGKILL') end(128 + OS_CONSTANTS.signals.SIGKILL);
      if (name !== undefined) host.signal(name as NodeJS.Signals);
      return true;
    },

    addUncaughtExceptionCaptureCallback: (callback: (thrown: unknown) => unknown): void => {
      assertType('fn', callback, 'function');
      addedCaptures.unshift(callback);
    },
    hasUncaughtExceptionCaptureCallback: () => capture !== null,
    setUncaughtExceptionCaptureCallback: (callback: typeof capture): void => {
      if (callback !== null && typeof callback !== 'function') {
        throw invalidType('fn', 'of type function or null', callback);
      }
      if (callback !== null && capture !== null) {
        const message =
          '`process.setupUncaughtExceptionCapture()` was called while a capture callback was already active';
        throw codedError(Error, 'ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET', message);
      }
      capture = callback;
    },
  });

  own[CATCH] = (event, reason, promise) => {
    if (event === 'unhandledRejection' && own.emit(event, reason, promise)) return true;
    const thrown = event === 'unhandledRejection' ? rejectionError(reason) : reason;
    own.emit('uncaughtExceptionMonitor', thrown, event);
    if (capture === null) {
      const isCaptured = addedCaptures.some((callback) => callback(thrown) === true);
      return isCaptured || own.emit('uncaughtException', thrown, event);
    }
    capture(thrown);
    return true;
  };
}

/** Defines a property that is computed on first use. */
function addLazy(own: object, name: string, create: () => unknown): void {
  let value: unknown;
  const get = (): unknown => {
    value ??= create();
    return value;
  };
  Object.defineProperty(own, name, { get, enumerable: true, configurable: true });
}

class Process extends EventEmitter {
  readonly [Symbol.toStringTag] = 'process';
}

const refer =
  (method: 'ref' | 'unref') => (object: Record<PropertyKey, (() => void) | undefined>) =>
    (object?.[Symbol.for(`nodejs.${method}`)] ?? object?.[method])?.call(object);

export function processOf(host: ThreadHost): object {
  const own = new Process() as unknown as SimulatedProcess & Record<string, unknown>;
  const root = (): number => 0;
  Object.assign(own, clocksOf(host), resourcesOf(host), filesOf(host), warningsOf(host, own), {
    argv: host.argv,
    argv0: 'node',
    execArgv: [],
    execPath: EXEC_PATH,
    env: envOf(host.env),
    pid: PID,
    ppid: 0,
    title: host.name,
    platform: 'linux',
    arch: 'x64',
    version: real.version,
    debugPort: 9229,
    domain: null,
    moduleLoadList: [],
    _preload_modules: [],
    getuid: root,
    geteuid: root,
    getgid: root,
    getegid: root,
    getgroups: () => [0],
    nextTick: real.nextTick,
    ref: refer('ref'),
    unref: refer('unref'),
    openStdin: () => own.stdin,
    _rawDebug: (...data: unknown[]) => host.write(2, `${data.join(' ')}\n`),
    // Stack traces are always mapped.
    sourceMapsEnabled: false,
    setSourceMapsEnabled: (isOn: unknown) => assertType('val', isOn, 'boolean'),
    report: {
      compact: false,
      directory: '',
      excludeEnv: false,
      excludeNetwork: false,
      filename: '',
      reportOnFatalError: false,
      reportOnSignal: false,
      reportOnUncaughtException: false,
      signal: 'SIGUSR2',
      writeReport: refused('process.report.writeReport'),
      // Libraries read the version of glibc here.
      getReport: () => ({ header: { glibcVersionRuntime: '2.36' }, libuv: [], sharedObjects: [] }),
    },
    getBuiltinModule: (name: string): unknown => {
      assertType('id', name, 'string');
      return isBuiltin(name) ? host.builtin(name) : undefined;
    },
    dlopen: (module: { exports: unknown }, file: string): void => {
      module.exports = host.loader.addon(posix.resolve(host.state.cwd, file), []);
    },
    binding: (name: string): unknown => {
      if (name === 'constants')
        return { os: OS_CONSTANTS, fs: (host.builtin('fs') as { constants: object }).constants };
      throw notSimulated(`calls process.binding('${name}')`);
    },
  });

  addExit(host, own);
  addLazy(own, 'stdout', () => outputOf(host, 1));
  addLazy(own, 'stderr', () => outputOf(host, 2));
  addLazy(own, 'stdin', () => Object.assign(Readable.from([], { objectMode: false }), { fd: 0 }));
  const mainModule = (): unknown => host.loader.main;
  return Object.defineProperty(own, 'mainModule', { get: mainModule, configurable: true });
}
