/** `fs.watch`, with events like those of Linux, and `fs.watchFile`, which polls. */
import { EventEmitter, on } from 'node:events';
import { posix } from 'node:path';
import { Context } from '../../kernel/context.ts';
import { assertInteger, assertType } from '../../kernel/errors.ts';
import type { Timer } from '../../kernel/timers.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import {
  booleanOf,
  encoded,
  MAX_UINT32,
  type Options,
  optionsOf,
  pathOf,
  throwIfAborted,
} from './arguments.ts';
import { type Stats, statsOf } from './stats.ts';

type Listener = (...args: unknown[]) => void;

const POLL_MS = 5007;
const POLLED = 'ino mode uid gid size mtimeMs ctimeMs'.split(' ');

export class FSWatcher extends EventEmitter {
  readonly #host: ThreadHost;
  readonly #context: Context;
  #unwatch: (() => void) | null;
  /** The newest event that the program has not got yet. Linux merges equal ones. */
  #unread: string | null = null;

  constructor(host: ThreadHost, path: string, options: Options) {
    super();
    if (options.ignore !== undefined) throw notSimulated('calls fs.watch with ignore');
    const isRecursive = booleanOf({ recursive: options.recursive ?? false }, 'recursive');
    const isPersistent = booleanOf({ persistent: options.persistent ?? true }, 'persistent');
    this.#host = host;
    this.#context = new Context('FSEVENTWRAP', host);

    const notify = (event: string, name: string | null): void =>
      this.#deliver(event, encoded(name ?? posix.basename(path), options));
    try {
      this.#unwatch = host.files.paths.watch(path, { isRecursive, notify });
    } catch (error) {
      throw Object.assign(error as Error, { filename: path });
    }
    if (isPersistent) this.ref();

    const signal = options.signal as AbortSignal | undefined;
    const close = (): void => this.close();
    if (signal?.aborted) process.nextTick(close);
    signal?.addEventListener('abort', close);
    if (signal) this.once('close', () => signal.removeEventListener('abort', close));
  }

  #deliver(event: string, name: string | Buffer): void {
    const key = `${event} ${name}`;
    if (this.#unread === key) return;
    this.#unread = key;
    const emit = (): void => {
      if (this.#unread === key) this.#unread = null;
      if (this.#unwatch !== null) this.emit('change', event, name);
    };
    this.#host.timers.setImmediate(() => this.#context.run(emit)).unref();
  }

  /** Does nothing in Node either. */
  start(): void {}

  close(): void {
    if (this.#unwatch === null) return;
    this.#unwatch();
    this.#unwatch = null;
    this.unref();
    process.nextTick(() => this.emit('close'));
  }

  ref(): this {
    if (this.#unwatch !== null) this.#host.handles.add(this);
    return this;
  }

  unref(): this {
    this.#host.handles.delete(this);
    return this;
  }
}

export class StatWatcher extends EventEmitter {
  readonly #timer: Timer;
  #isStopped = false;

  constructor(host: ThreadHost, path: string, options: Options) {
    super();
    const { interval = POLL_MS, persistent = true } = options;
    assertInteger('interval', interval, 0, MAX_UINT32);
    const look = (): Stats => statsOf(host.files.paths.find(path), options);

    let last = look();
    /** When a file comes back, Node compares it with what it was before it vanished. */
    let previous = last;
    const poll = (): void => {
      const now = look();
      if (POLLED.every((field) => now[field] === last[field])) return;
      const before = previous;
      last = now;
      if (now.ino) previous = now;
      this.emit('change', now, before);
    };
    this.#timer = host.timers.set(poll, interval, true);
    if (!persistent) this.unref();

    if (previous.ino) return;
    const missing = previous;
    host.timers.setImmediate(() => this.#isStopped || this.emit('change', missing, missing));
  }

  /** Does nothing in Node either. */
  start(): void {}

  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#timer.close();
    process.nextTick(() => this.emit('stop'));
  }

  ref(): this {
    this.#timer.ref();
    return this;
  }

  unref(): this {
    this.#timer.unref();
    return this;
  }
}

export function watchersOf(host: ThreadHost): object {
  const polled = new Map<string, StatWatcher>();
  const absolute = (file: unknown): string => posix.resolve(host.state.cwd, pathOf(file));

  return {
    watch: (file: unknown, given?: unknown, last?: unknown): FSWatcher => {
      const watcher = new FSWatcher(host, pathOf(file, 'filename'), optionsOf(given));
      const listener = typeof given === 'function' ? given : last;
      return listener ? watcher.on('change', listener as Listener) : watcher;
    },

    watchFile: (file: unknown, given?: unknown, last?: unknown): StatWatcher => {
      const path = absolute(file);
      const hasOptions = typeof given === 'object' && given !== null;
      const listener = hasOptions ? last : given;
      assertType('listener', listener, 'function');
      const watcher =
        polled.get(path) ?? new StatWatcher(host, path, hasOptions ? (given as Options) : {});
      polled.set(path, watcher);
      return watcher.on('change', listener as Listener);
    },

    unwatchFile: (file: unknown, listener?: unknown): void => {
      const path = absolute(file);
      const watcher = polled.get(path);
      if (typeof listener === 'function') watcher?.off('change', listener as Listener);
      else watcher?.removeAllListeners('change');
      if (watcher?.listenerCount('change') !== 0) return;
      watcher.stop();
      polled.delete(path);
    },
  };
}

/** `fs.promises.watch`. */
export async function* changesOf(
  host: ThreadHost,
  file: unknown,
  given: unknown = {},
): AsyncGenerator<object> {
  const path = pathOf(file);
  assertType('options', given, 'object');
  const options = optionsOf(given);
  throwIfAborted(options);

  const watcher = new FSWatcher(host, path, options);
  try {
    const events = on(watcher, 'change', { signal: options.signal as AbortSignal | undefined });
    for await (const [eventType, filename] of events) yield { eventType, filename };
  } finally {
    watcher.close();
  }
}
