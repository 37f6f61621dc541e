/**
 * Globals and modules of Node that tell the time or wait, for one program: all by the clock of its
 * host.
 */
import { constants, createHistogram } from 'node:perf_hooks';
import { promisify } from 'node:util';
import type { Timer } from '../kernel/timers.ts';
import type { NetHost } from './net-host.ts';

/** The start of virtual time: 1 January 2027, UTC. */
export const EPOCH_MS = Date.UTC(2027, 0, 1);

/** While an event runs, the simulator replaces this global with a trap. */
const { Date: RealDate } = globalThis;

type Callback = (...args: unknown[]) => void;
interface Waiting {
  readonly signal?: AbortSignal;
}

export function dateOf(host: NetHost): DateConstructor {
  const now = (): number => EPOCH_MS + Math.floor(host.micros() / 1000);
  function HostDate(...args: unknown[]): unknown {
    if (new.target === undefined) return new RealDate(now()).toString();
    return Reflect.construct(RealDate, args.length === 0 ? [now()] : args, new.target);
  }
  Object.setPrototypeOf(HostDate, RealDate);
  const prototype = Object.create(RealDate.prototype, { constructor: { value: HostDate } });
  // Dates that Node's own modules create are of the real class.
  const isDate = (value: unknown): boolean => value instanceof RealDate;
  return Object.defineProperties(HostDate, {
    name: { value: 'Date' },
    prototype: { value: prototype },
    [Symbol.hasInstance]: { value: isDate },
    now: { value: now, configurable: true, writable: true },
  }) as unknown as DateConstructor;
}

interface Measured {
  readonly name: string;
  readonly entryType: 'mark' | 'measure';
  readonly startTime: number;
  readonly duration: number;
  readonly detail: unknown;
}
interface Measuring {
  readonly start?: string | number;
  readonly end?: string | number;
  readonly startTime?: number;
  readonly duration?: number;
  readonly detail?: unknown;
}

/** `node:perf_hooks`. Events take no time, so the event loop has no delay. */
export function perfHooksOf(host: NetHost) {
  let entries: Measured[] = [];
  const now = (): number => host.micros() / 1000;
  const add = (entry: Measured): Measured => {
    entries.push(entry);
    return entry;
  };
  const timeOf = (mark: string | number | undefined, otherwise: number): number => {
    if (typeof mark !== 'string') return mark ?? otherwise;
    const found = entries.findLast(({ name, entryType }) => entryType === 'mark' && name === mark);
    if (found !== undefined) return found.startTime;
    throw new DOMException(`The "${mark}" performance mark has not been set`, 'SyntaxError');
  };
  const clear = (type: Measured['entryType']) => (cleared?: string) => {
    entries = entries.filter(
      ({ name, entryType }) => entryType !== type || (cleared !== undefined && name !== cleared),
    );
  };

  const performance = {
    now,
    timeOrigin: EPOCH_MS,
    markResourceTiming: () => {},
    mark: (name: string, { startTime = now(), detail = null }: Measuring = {}) =>
      add({ name, entryType: 'mark', startTime, duration: 0, detail }),
    measure: (name: string, from?: string | Measuring, to?: string) => {
      const {
        start,
        end,
        duration,
        detail = null,
      } = typeof from === 'object' ? from : { start: from, end: to };
      const startTime = timeOf(start, 0);
      const ends = duration === undefined ? timeOf(end, now()) : startTime + duration;
      return add({ name, entryType: 'measure', startTime, duration: ends - startTime, detail });
    },
    clearMarks: clear('mark'),
    clearMeasures: clear('measure'),
    getEntries: () => [...entries],
    getEntriesByName: (name: string) => entries.filter((entry) => entry.name === name),
    getEntriesByType: (type: string) => entries.filter((entry) => entry.entryType === type),
    eventLoopUtilization: () => ({ idle: 0, active: 0, utilization: 0 }),
    toJSON: () => ({ timeOrigin: EPOCH_MS }),
  };

  const monitorEventLoopDelay = () =>
    Object.assign(createHistogram(), { enable: () => true, disable: () => true });
  /** Observes nothing, since Node's own would report real HTTP requests and garbage collections. */
  class PerformanceObserver {
    static readonly supportedEntryTypes: readonly string[] = [];
    observe(): void {}
    disconnect(): void {}
    takeRecords(): [] {
      return [];
    }
  }
  return { performance, PerformanceObserver, monitorEventLoopDelay, createHistogram, constants };
}

function abortError({ reason }: AbortSignal): Error {
  const error = new Error('The operation was aborted', { cause: reason });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

/** `node:timers/promises` */
export function promisedTimersOf({ timers }: NetHost) {
  const wait = <T>(set: (wake: () => void) => Timer, value: T, { signal }: Waiting = {}) =>
    new Promise<T>((resolve, reject) => {
      if (signal?.aborted) {
        reject(abortError(signal));
        return;
      }
      const timer = set(() => {
        signal?.removeEventListener('abort', onAbort);
        resolve(value);
      });
      const onAbort = (): void => {
        timer.close();
        reject(abortError(signal!));
      };
      signal?.addEventListener('abort', onAbort, { once: true });
    });

  const after = <T>(ms?: unknown, value?: T, options?: Waiting) =>
    wait((wake) => timers.set(wake, ms), value, options);
  const immediately = <T>(value?: T, options?: Waiting) =>
    wait((wake) => timers.setImmediate(wake), value, options);

  async function* every<T>(ms?: unknown, value?: T, { signal }: Waiting = {}) {
    let ticks = 0;
    let wake: Callback = () => {};
    const onTick = (): void => {
      ticks += 1;
      wake();
    };
    const onAbort = (): void => wake();
    const timer = timers.set(onTick, ms, true);
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      while (!signal?.aborted) {
        for (; ticks > 0; ticks -= 1) yield value;
        await new Promise((resolve) => {
          wake = resolve;
        });
      }
      throw abortError(signal);
    } finally {
      timer.close();
      signal?.removeEventListener('abort', onAbort);
    }
  }

  const scheduler = {
    wait: (ms: unknown, options?: Waiting) => after(ms, undefined, options),
    yield: () => immediately(),
  };
  return { setTimeout: after, setImmediate: immediately, setInterval: every, scheduler };
}

/** `node:timers`, whose functions are globals too. */
export function timersOf({ timers }: NetHost, promises: ReturnType<typeof promisedTimersOf>) {
  const clear = (timer: unknown): void => timers.clear(timer);
  const setTimeout = (run: Callback, ms?: unknown, ...args: unknown[]) =>
    timers.set(() => run(...args), ms);
  const setInterval = (run: Callback, ms?: unknown, ...args: unknown[]) =>
    timers.set(() => run(...args), ms, true);
  const setImmediate = (run: Callback, ...args: unknown[]) =>
    timers.setImmediate(() => run(...args));
  Object.defineProperty(setTimeout, promisify.custom, { value: promises.setTimeout });
  Object.defineProperty(setImmediate, promisify.custom, { value: promises.setImmediate });
  return {
    setTimeout,
    setInterval,
    setImmediate,
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
}

/** Node's AbortSignal, except that `timeout` waits by the host's clock. */
export function abortSignalOf({ timers }: NetHost): object {
  const timeout = (ms: number): AbortSignal => {
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    timers.set(() => controller.abort(reason), ms);
    return controller.signal;
  };
  return new Proxy(AbortSignal, {
    get: (real, key) => (key === 'timeout' ? timeout : Reflect.get(real, key)),
  });
}
