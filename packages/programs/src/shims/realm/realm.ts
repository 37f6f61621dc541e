/** Prepares the JavaScript realm for programs, and cleans it after each run. */
import { EventEmitter } from 'node:events';
import { createHistogram } from 'node:perf_hooks';
import process from 'node:process';
import { getDefaultHighWaterMark, setDefaultHighWaterMark } from 'node:stream';
import { GLOBALS, namesIn, setTraps } from '../../../../../sim/src/index.ts';
import { assertInteger } from '../../kernel/errors.ts';
import { installStackTraces } from '../../loader/stack-traces.ts';
import { REPLACED_GLOBALS } from '../environment.ts';
import { installHttpDate } from '../net/http-date.ts';
import { dropIdleParsers } from '../net/http-server.ts';
import { createObjectUrl, revokeObjectUrl } from '../object-urls.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';
import { installDate, SimulatedDate } from './date.ts';
import { installEmitterTraces } from './emitters.ts';
import { forgetAddedGlobals, redirectGlobal, watchAssignments } from './global-object.ts';
import { SimulatedFunction } from './language.ts';
import { installLocale } from './locale.ts';
import { replaceInPrograms } from './methods.ts';
import {
  type SharedChanges,
  undoSharedChanges,
  watchGlobalObject,
  watchShared,
} from './shared-objects.ts';

/** Settings in built-in objects, of which each thread has its own. */
export class Settings {
  #stackTraceLimit = 10;
  #maxListeners = 10;
  #random: () => number;
  #now: () => number = NOW;

  constructor(host: ThreadHost) {
    this.#random = () => host.chance() / 2 ** 32;
  }

  /** Exchanges these settings with the current ones. */
  swap(): void {
    const { stackTraceLimit } = Error;
    const { defaultMaxListeners } = EventEmitter;
    const { random } = Math;
    const { now } = SimulatedDate;

    Math.random = this.#random;
    if (stackTraceLimit !== this.#stackTraceLimit) Error.stackTraceLimit = this.#stackTraceLimit;
    if (defaultMaxListeners !== this.#maxListeners)
      EventEmitter.defaultMaxListeners = this.#maxListeners;
    if (now !== this.#now) SimulatedDate.now = this.#now;

    this.#stackTraceLimit = stackTraceLimit;
    this.#maxListeners = defaultMaxListeners;
    this.#random = random;
    this.#now = now;
  }
}

const { now: NOW } = SimulatedDate;

function installWebApis(): void {
  replaceInPrograms(AbortSignal, 'timeout', ({ timers }, _, [ms]) => {
    assertInteger('delay', ms, 0, 2 ** 32 - 1);
    const controller = new AbortController();
    const abort = (): void =>
      controller.abort(
        new DOMException('The operation was aborted due to timeout', 'TimeoutError'),
      );
    timers.set(abort, ms).unref();
    return controller.signal;
  });
  replaceInPrograms(URL, 'createObjectURL', (host, _, [blob]) => createObjectUrl(host, blob));
  replaceInPrograms(URL, 'revokeObjectURL', (host, _, [url]) => revokeObjectUrl(host, url));

  // An event gets its time when that is first read, since Node's constructor has no hook.
  const times = new WeakMap<object, number>();
  const realTime = Object.getOwnPropertyDescriptor(Event.prototype, 'timeStamp')!.get!;
  Object.defineProperty(Event.prototype, 'timeStamp', {
    get(this: object) {
      const host = runningThread();
      if (host === null) return realTime.call(this);
      if (!times.has(this)) times.set(this, (host.micros() - host.state.started) / 1000);
      return times.get(this);
    },
  });

  const deltaStarts = new WeakMap<object, number>();
  replaceInPrograms<{ record(nanos: number): void }>(
    createHistogram(),
    'recordDelta',
    (host, histogram) => {
      const [start, now] = [deltaStarts.get(histogram), host.readClock()];
      deltaStarts.set(histogram, now);
      if (start !== undefined) histogram.record(Math.max(1, (now - start) * 1000));
    },
  );

  // Node prints most of its own warnings once per real process, so a run cannot depend on them.
  replaceInPrograms(process, 'emitWarning', (host, _, args) => {
    const [warning, type] = args as [Error, string?];
    const isRepeatable =
      warning.name === 'MaxListenersExceededWarning' || type === 'TimeoutOverflowWarning';
    if (isRepeatable) (host.builtin('process') as NodeJS.Process).emitWarning(warning, type);
  });
}

let isInstalled = false;

/** Outside of programs, everything that this replaces behaves as before. */
function install(): void {
  // Only Windows has a lower default.
  if (process.platform === 'win32') setDefaultHighWaterMark(false, 64 * 1024);
  isInstalled = true;
  // The traps would otherwise be set and removed around each step, over the accessors.
  setTraps();
  installLocale();
  installDate();
  installHttpDate();
  installWebApis();
  Object.defineProperty(Function.prototype, 'constructor', { value: SimulatedFunction });
  installStackTraces();
  installEmitterTraces();

  const real = globalThis as unknown as Record<string, unknown>;
  for (const name of namesIn(GLOBALS.pure)) watchShared(name, real[name]);
  watchShared('Date', SimulatedDate);
  watchShared('Temporal', Temporal);
  watchShared('EventEmitter', EventEmitter);

  for (const name of REPLACED_GLOBALS) redirectGlobal(name);
}

/** Call before a run. Returns the function to call after it. */
export function prepareRealm(): () => SharedChanges {
  if (!isInstalled) install();
  watchAssignments(namesIn(GLOBALS.pure));
  watchGlobalObject();
  const marks = [getDefaultHighWaterMark(false), getDefaultHighWaterMark(true)] as const;
  const { captureRejections } = EventEmitter;

  return () => {
    forgetAddedGlobals();
    dropIdleParsers();
    setDefaultHighWaterMark(false, marks[0]);
    setDefaultHighWaterMark(true, marks[1]);
    EventEmitter.captureRejections = captureRejections;
    return undoSharedChanges();
  };
}
