/** `node:perf_hooks`. Code takes no time, so the event loop has no delay. */
import { createHistogram } from 'node:perf_hooks';
import { notSimulated, refused } from '../loader/refusal.ts';
import type { ThreadHost } from './thread-host.ts';

/** The classes that are globals too. */
export const PERFORMANCE_CLASSES = [
  'Performance',
  'PerformanceEntry',
  'PerformanceMark',
  'PerformanceMeasure',
  'PerformanceObserver',
  'PerformanceObserverEntryList',
  'PerformanceResourceTiming',
];

interface Measuring {
  readonly start?: string | number;
  readonly end?: string | number;
  readonly startTime?: number;
  readonly duration?: number;
  readonly detail?: unknown;
}

class PerformanceEntry {
  declare readonly name: string;
  declare readonly entryType: string;
  declare readonly startTime: number;
  declare readonly duration: number;
  declare readonly detail: unknown;

  constructor(fields: Omit<PerformanceEntry, 'toJSON'>) {
    Object.assign(this, fields);
  }

  toJSON(): object {
    return { ...this };
  }
}
class PerformanceMark extends PerformanceEntry {}
class PerformanceMeasure extends PerformanceEntry {}
class PerformanceResourceTiming extends PerformanceEntry {}

class PerformanceObserverEntryList {
  entries: PerformanceEntry[] = [];

  getEntries(): PerformanceEntry[] {
    return [...this.entries];
  }
  getEntriesByName(name: string, type?: string): PerformanceEntry[] {
    return this.entries.filter(
      (one) => one.name === name && one.entryType === (type ?? one.entryType),
    );
  }
  getEntriesByType(type: string): PerformanceEntry[] {
    return this.entries.filter(({ entryType }) => entryType === type);
  }
}

function monitorEventLoopDelay(): object {
  let isEnabled = false;
  const switchTo = (wanted: boolean) => (): boolean => {
    const isChange = isEnabled !== wanted;
    isEnabled = wanted;
    return isChange;
  };
  const [enable, disable] = [switchTo(true), switchTo(false)];
  return Object.assign(createHistogram(), { enable, disable, [Symbol.dispose]: disable });
}

export function perfHooksOf(host: ThreadHost): object {
  const { started } = host.state;
  const now = (): number => (host.readClock() - started) / 1000;
  const timeline = new PerformanceObserverEntryList();
  const observers = new Set<PerformanceObserver>();

  /** Sees marks and measures. There are no garbage collections, and requests are not timed. */
  class PerformanceObserver {
    static readonly supportedEntryTypes: readonly string[] = ['mark', 'measure'];
    readonly #callback: (list: PerformanceObserverEntryList, observer: PerformanceObserver) => void;
    readonly #types = new Set<string | undefined>();
    #waiting: PerformanceEntry[] = [];

    constructor(
      callback: (list: PerformanceObserverEntryList, observer: PerformanceObserver) => void,
    ) {
      this.#callback = callback;
    }

    observe(options: { entryTypes?: string[]; type?: string; buffered?: boolean }): void {
      for (const type of options.entryTypes ?? [options.type]) {
        if (/^(dns|http2?|net)$/.test(type ?? '')) throw notSimulated(`observes ${type} entries`);
        this.#types.add(type);
      }
      observers.add(this);
      if (options.buffered === true) for (const entry of timeline.entries) this.add(entry);
    }

    add(entry: PerformanceEntry): void {
      if (!this.#types.has(entry.entryType) || this.#waiting.push(entry) > 1) return;
      host.timers.setImmediate(() => {
        const entries = this.takeRecords();
        const list = Object.assign(new PerformanceObserverEntryList(), { entries });
        if (entries.length > 0) this.#callback(list, this);
      });
    }

    disconnect(): void {
      observers.delete(this);
      this.#types.clear();
      this.#waiting = [];
    }

    takeRecords(): PerformanceEntry[] {
      return this.#waiting.splice(0);
    }
  }

  const add = (entry: PerformanceEntry): PerformanceEntry => {
    timeline.entries.push(entry);
    for (const observer of observers) observer.add(entry);
    return entry;
  };
  const timeOf = (mark: string | number | undefined): number | undefined => {
    if (typeof mark !== 'string') return mark;
    const found = timeline.getEntriesByName(mark, 'mark').at(-1);
    if (found !== undefined) return found.startTime;
    throw new DOMException(`The "${mark}" performance mark has not been set`, 'SyntaxError');
  };
  const clear = (type: string) => (cleared?: string) => {
    timeline.entries = timeline.entries.filter(
      ({ name, entryType }) => entryType !== type || name !== (cleared ?? name),
    );
  };

  const measure = (name: string, from?: string | Measuring, to?: string): PerformanceEntry => {
    const options: Measuring = typeof from === 'object' ? from : {};
    const start = timeOf(typeof from === 'object' ? from.start : from);
    const end = timeOf(options.end ?? to);
    const { duration: given, detail = null } = options;
    const startTime = start ?? (end !== undefined && given !== undefined ? end - given : 0);
    const duration = given ?? (end ?? now()) - startTime;
    return add(new PerformanceMeasure({ name, entryType: 'measure', startTime, duration, detail }));
  };

  const eventLoopUtilization = (): object => ({ idle: 0, active: 0, utilization: 0 });
  const timerify = refused('performance.timerify');
  const ignore = (): void => {};
  const timeOrigin = host.wallMillis() - (host.micros() - started) / 1000;
  const milestones = {
    name: 'node',
    entryType: 'node',
    startTime: 0,
    nodeStart: 0,
    v8Start: 0,
    environment: 0,
    bootstrapComplete: 0,
    loopStart: 0,
    loopExit: -1,
    idleTime: 0,
  };
  const nodeTiming = {
    ...milestones,
    uvMetricsInfo: { loopCount: 0, events: 0, eventsWaiting: 0 },
    uvMetricsInfoBigInt: { loopCount: 0n, events: 0n, eventsWaiting: 0n },
    get duration() {
      return now();
    },
    toJSON: () => ({ ...milestones, duration: now() }),
  };
  class Performance extends EventTarget {}
  const performance = Object.assign(new Performance(), {
    now,
    measure,
    timeOrigin,
    timerify,
    eventLoopUtilization,
    nodeTiming,
    onresourcetimingbufferfull: null,
    mark: (name: string, { startTime = now(), detail = null }: Measuring = {}) =>
      add(new PerformanceMark({ name, entryType: 'mark', startTime, duration: 0, detail })),
    clearMarks: clear('mark'),
    clearMeasures: clear('measure'),
    getEntries: () => timeline.getEntries(),
    getEntriesByName: (name: string, type?: string) => timeline.getEntriesByName(name, type),
    getEntriesByType: (type: string) => timeline.getEntriesByType(type),
    markResourceTiming: ignore,
    clearResourceTimings: ignore,
    setResourceTimingBufferSize: ignore,
    toJSON: () => ({ nodeTiming, timeOrigin, eventLoopUtilization: eventLoopUtilization() }),
  });

  return {
    performance,
    eventLoopUtilization,
    Performance,
    PerformanceEntry,
    PerformanceMark,
    PerformanceMeasure,
    PerformanceObserver,
    PerformanceObserverEntryList,
    PerformanceResourceTiming,
    monitorEventLoopDelay,
  };
}
