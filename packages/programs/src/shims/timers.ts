/** `node:timers` and `node:timers/promises`, on the monotonic clock of the machine. */
import { promisify } from 'node:util';
import { abortError, assertSignal, assertType, invalidType } from '../kernel/errors.ts';
import { MAX_DELAY_MS, type Timer } from '../kernel/timers.ts';
import type { ThreadHost } from './thread-host.ts';

type Callback = (this: Timer, ...args: unknown[]) => void;

interface Waiting {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

/** Converts a delay as Node does, with its warning. */
function delayOf(host: ThreadHost, given: unknown): number {
  const ms = (given as number) * 1;
  if (ms > MAX_DELAY_MS) {
    (host.builtin('process') as NodeJS.Process).emitWarning(
      `${ms} does not fit into a 32-bit signed integer.\nTimeout duration was set to 1.`,
      'TimeoutOverflowWarning',
    );
  }
  return ms;
}

function checked(options: Waiting): Waiting {
  assertType('options', options, 'object');
  assertSignal('options.signal', options.signal);
  if (options.ref !== undefined) assertType('options.ref', options.ref, 'boolean');
  if (options.signal?.aborted) throw abortError(options.signal);
  return options;
}

export function promisedTimersOf(host: ThreadHost): object {
  const { timers } = host;
  const wait = <T>(set: (wake: () => void) => Timer, value: T, options: Waiting = {}) =>
    new Promise<T>((resolve, reject) => {
      const { signal, ref } = checked(options);
      const timer = set(() => {
        signal?.removeEventListener('abort', onAbort);
        resolve(value);
      });
      if (ref === false) timer.unref();
      const onAbort = (): void => {
        timer.close();
        reject(abortError(signal!));
      };
      signal?.addEventListener('abort', onAbort, { once: true });
    });

  const setTimeout = <T>(ms?: unknown, value?: T, options?: Waiting) =>
    wait((wake) => timers.set(wake, delayOf(host, ms)), value, options);
  const setImmediate = <T>(value?: T, options?: Waiting) =>
    wait((wake) => timers.setImmediate(wake), value, options);

  async function* setInterval<T>(ms?: unknown, value?: T, options: Waiting = {}) {
    const { signal, ref } = checked(options);
    let ticks = 0;
    let wake = (): void => {};
    const onTick = (): void => {
      ticks += 1;
      wake();
    };
    const timer = timers.set(onTick, delayOf(host, ms), true);
    if (ref === false) timer.unref();
    const onAbort = (): void => {
      timer.close();
      wake();
    };
    signal?.addEventListener('abort', onAbort, { once: true });

    try {
      for (;;) {
        for (; ticks > 0; ticks -= 1) yield value;
        if (signal?.aborted) throw abortError(signal);
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    } finally {
      timer.close();
      signal?.removeEventListener('abort', onAbort);
    }
  }

  const scheduler = {
    wait: (ms: unknown, options?: Waiting) => setTimeout(ms, undefined, options),
    yield: () => setImmediate(),
  };
  return { setTimeout, setImmediate, setInterval, scheduler };
}

export function timersOf(host: ThreadHost): object {
  const { timers } = host;
  const actionOf = (callback: Callback, args: unknown[]): (() => void) => {
    if (typeof callback !== 'function') throw invalidType('callback', 'of type function', callback);
    if (args.length === 0) return callback as () => void;
    return function (this: Timer): void {
      Reflect.apply(callback, this, args);
    };
  };

  const setTimeout = (callback: Callback, ms?: unknown, ...args: unknown[]) =>
    timers.set(actionOf(callback, args), delayOf(host, ms));
  const setInterval = (callback: Callback, ms?: unknown, ...args: unknown[]) =>
    timers.set(actionOf(callback, args), delayOf(host, ms), true);
  const setImmediate = (callback: Callback, ...args: unknown[]) =>
    timers.setImmediate(actionOf(callback, args));

  const clearTimeout = (given: unknown): void => {
    const timer = timers.find(given);
    if (timer !== undefined && timer.delay > 0) timer.close();
  };
  const clearImmediate = (given: unknown): void => {
    const timer = timers.find(given);
    if (timer?.delay === 0) timer.close();
  };

  const promises = (): Record<string, unknown> =>
    host.builtin('timers/promises') as Record<string, unknown>;
  for (const [name, set] of Object.entries({ setTimeout, setImmediate })) {
    Object.defineProperty(set, promisify.custom, { get: () => promises()[name] });
  }
  return {
    setTimeout,
    setInterval,
    setImmediate,
    clearTimeout,
    clearImmediate,
    clearInterval: clearTimeout,
    get promises() {
      return promises();
    },
  };
}
