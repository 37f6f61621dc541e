/**
 * `node:worker_threads`. A thread has its own globals, modules and timers. Threads take turns
 * between callbacks, so races on shared memory within a callback do not occur.
 */
import { EventEmitter } from 'node:events';
import { posix } from 'node:path';
import { PassThrough } from 'node:stream';
import { fileURLToPath } from 'node:url';
import {
  isMarkedAsUntransferable,
  markAsUncloneable,
  markAsUntransferable,
} from 'node:worker_threads';
import { codedError, invalidType } from '../kernel/errors.ts';
import { notSimulated, refused } from '../loader/refusal.ts';
import { broadcastChannelOf } from './broadcast-channel.ts';
import {
  copyMessage,
  MessageChannel,
  MessagePort,
  RECEIVE,
  type Transfer,
} from './message-port.ts';
import type { ThreadHost } from './thread-host.ts';
import { lockManagerOf } from './web-locks.ts';

interface WorkerOptions {
  readonly workerData?: unknown;
  readonly env?: Readonly<Record<string, unknown>> | symbol | null;
  readonly name?: string;
  readonly eval?: boolean;
  readonly argv?: readonly unknown[];
  readonly execArgv?: readonly string[];
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
  readonly trackUnmanagedFds?: boolean;
  readonly transferList?: readonly unknown[];
}

const SHARE_ENV = Symbol.for('nodejs.worker_threads.SHARE_ENV');
/** Their idle workers block in `Atomics.wait`, unless a variable makes them wait for messages. */
const BLOCKING_POOLS = /\/node_modules\/(piscina|tinypool)\//;

const PROFILING = [
  'cpuUsage',
  'getHeapSnapshot',
  'getHeapStatistics',
  'startCpuProfile',
  'startHeapProfile',
];

function fileOf(host: ThreadHost, given: unknown): string {
  if (given instanceof URL) {
    return given.protocol === 'data:' ? given.href : fileURLToPath(given, { windows: false });
  }
  if (typeof given !== 'string') {
    throw invalidType('filename', 'of type string or an instance of URL', given);
  }
  if (/^\.{0,2}\//.test(given)) return posix.resolve(host.state.cwd, given);
  const message = `The worker script or module filename must be an absolute path or a relative path starting with './' or '../'. Received "${given}"`;
  throw codedError(TypeError, 'ERR_WORKER_PATH', message);
}

function envOf(host: ThreadHost, given: WorkerOptions['env']): Record<string, string> {
  if (given === SHARE_ENV) return host.env;
  const values = given ?? host.env;
  if (typeof values !== 'object') {
    const expected = 'of type object or one of undefined, null, or worker_threads.SHARE_ENV';
    throw invalidType('options.env', expected, given);
  }
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
}

export function threadsOf(
  host: ThreadHost,
  environment: { readonly undici: Readonly<Record<string, unknown>> },
): object {
  const inherited = host.worker?.exports(host) ?? {};
  const { environmentData, ...own } = inherited;
  const data = new Map(environmentData as Map<unknown, unknown> | undefined);

  class Worker extends EventEmitter {
    threadId: number;
    threadName: string | null;
    readonly stdin = null;
    readonly stdout = new PassThrough();
    readonly stderr = new PassThrough();
    readonly resourceLimits = {};
    readonly performance = { eventLoopUtilization: () => ({ idle: 0, active: 0, utilization: 0 }) };
    readonly #thread: ThreadHost;
    readonly #port = new MessagePort(host);
    #code: number | null = null;

    constructor(file: unknown, options: WorkerOptions = {}) {
      super();
      const isText = options.eval === true;
      if (options.stdin) throw notSimulated('starts a thread with the option stdin');
      if (options.argv !== undefined && !Array.isArray(options.argv)) {
        throw invalidType('options.argv', 'an instance of Array', options.argv);
      }

      let exports: Readonly<Record<string, unknown>> = {};
      const path = isText ? String(file) : fileOf(host, file);
      const env = envOf(host, options.env);
      if (!isText && BLOCKING_POOLS.test(path)) env.PISCINA_DISABLE_ATOMICS = '1';
      this.#thread = host.startWorker({
        isText,
        file: path,
        env,
        args: options.argv?.map(String) ?? [],
        closesFiles: options.trackUnmanagedFds ?? true,
        flags: options.execArgv ?? [],
        exports: () => exports,
        output: (fd, text) => {
          const name = fd === 1 ? 'stdout' : 'stderr';
          const isRead = options[name] || this[name].listenerCount('data') > 0;
          if (isRead) host.timers.setImmediate(() => this[name].write(text));
          return Boolean(options[name]);
        },
        onEnd: (code, error) => this.#onEnd(code, error),
      });
      this.threadId = this.#thread.threadId;
      this.threadName = options.name?.trim() ?? 'WorkerThread';

      try {
        exports = {
          threadName: this.threadName,
          workerData: copyMessage(options.workerData, options.transferList, this.#thread),
          parentPort: new MessagePort(this.#thread, this.#port),
          environmentData: copyMessage(data, null, this.#thread),
        };
      } catch (error) {
        this.#thread.exit(1);
        throw error;
      }

      this.ref();
      this.#port.on('message', (message) => this.emit('message', message)).unref();
      host.timers.setImmediate(() => this.emit('online'));
      host.timers.setImmediate(() =>
        (host.builtin('process') as EventEmitter).emit('worker', this),
      );
    }

    #onEnd(code: number, error?: { readonly thrown: unknown }): void {
      this.#code = code;
      this.#port.close();
      if (error !== undefined) host.timers.setImmediate(() => this.emit('error', error.thrown));
      host.timers.setImmediate(() => {
        this.threadId = -1;
        this.threadName = null;
        this.unref();
        this.stdout.end();
        this.stderr.end();
        this.emit('exit', code);
      });
    }

    postMessage(message: unknown, transfer?: Transfer): void {
      this.#port.postMessage(message, transfer);
    }

    ref(): void {
      if (this.#code === null) host.handles.add(this);
    }

    unref(): void {
      host.handles.delete(this);
    }

    terminate(): Promise<number | undefined> {
      if (this.threadId === -1) return Promise.resolve(undefined);
      return new Promise((resolve) => {
        this.once('exit', resolve);
        this.#thread.exit(1);
      });
    }

    async [Symbol.asyncDispose](): Promise<void> {
      await this.terminate();
    }
  }
  for (const name of PROFILING)
    Object.assign(Worker.prototype, { [name]: refused(`worker.${name}`) });

  return {
    Worker,
    BroadcastChannel: broadcastChannelOf(host, () => environment.undici.MessageEvent),
    locks: lockManagerOf(host),
    MessageChannel,
    MessagePort,
    SHARE_ENV,
    isMainThread: host.worker === null,
    isInternalThread: false,
    threadId: host.threadId,
    threadName: '',
    resourceLimits: {},
    parentPort: null,
    workerData: null,
    receiveMessageOnPort: (port: unknown) => {
      if (RECEIVE in Object(port)) return (port as MessagePort)[RECEIVE]();
      const message = 'The "port" argument must be a MessagePort instance';
      throw codedError(TypeError, 'ERR_INVALID_ARG_TYPE', message);
    },
    getEnvironmentData: (key: unknown) => data.get(key),
    setEnvironmentData: (key: unknown, value: unknown) =>
      void (value === undefined ? data.delete(key) : data.set(key, value)),
    markAsUncloneable,
    markAsUntransferable,
    isMarkedAsUntransferable,
    ...own,
  };
}
