/**
 * Ends a test whose handler never returns. A test runner cannot interrupt synchronous code, and the
 * watchdog of main-thread.ts would end the process with all its other tests.
 */
import { performance } from 'node:perf_hooks';
import { current } from '../../../../sim/src/index.ts';
import { within } from '../testing/within.ts';
import { describeEndless, ENDLESS_MS } from './endless-call.ts';

export interface TestLimit {
  /** The config under test. */
  readonly subject: object;
  /** The time limit in ms, after which the action fails even if no handler is to blame. */
  readonly timeout?: number | undefined;
  /** Without a `timeout`: the time in ms at which to look for an endless handler. */
  readonly lookAfter: number;
}

export type Limited<T> = { readonly value: T } | { readonly problem: string };

/**
 * When to check a second time, since a slow run may reach its endless loop after the first check.
 */
const SECOND_LOOK_MS = 300_000;
/**
 * Shorter limits, in ms, once a handler is known to hang, so that further seeds and fast-check's
 * shrinking fail quickly.
 */
const LIMITS_OF_KNOWN = [250, 2_000];
/** When a test times out, a handler call that has run for this long is reported as the cause. */
const SUSPECT_MS = 1_000;

/** For each config in which a handler has hung: that handler and the error message. */
const known = new WeakMap<object, { readonly handler: string; readonly problem: string }>();

/**
 * The real clock. Determinism checks and fake timers may already have replaced `performance.now`.
 * Bun keeps that method on the object itself.
 */
const now = (
  (Object.getPrototypeOf(performance) as Partial<typeof performance>).now ?? performance.now
).bind(performance);

/**
 * Returns the value of `action`, or says why it did not end. The action is interrupted at intervals
 * to check for a hanging handler, and restarted if there is none.
 */
export function withTestLimit<T>(
  { subject, timeout: given, lookAfter }: TestLimit,
  action: () => T,
): Limited<T> {
  const earlier = known.get(subject);
  // For vitest, a timeout of 0 means none.
  const timeout = given !== undefined && given > 0 ? given : Infinity;
  const looks = [
    ...(earlier ? LIMITS_OF_KNOWN : []),
    ...(given === undefined ? [lookAfter, SECOND_LOOK_MS] : []),
  ];
  for (const limit of [...looks.filter((one) => one < timeout), timeout]) {
    const ended = attempt(limit, action);
    if ('value' in ended) return ended;

    const { handler, lasted } = ended;
    if (handler === earlier?.handler && lasted >= limit / 2) return earlier;
    const enough = limit === timeout ? Math.min(SUSPECT_MS, limit / 2) : ENDLESS_MS;
    if (handler === null || lasted < enough) continue;
    const problem = describeEndless(handler, undefined, limit);
    known.set(subject, { handler, problem });
    return { problem };
  }
  return {
    problem: `the run has not ended after ${timeout / 1000} s. Shorten it or raise its timeout, or look for an endless loop in the workload or the model`,
  };
}

/** The handler that was running when an action was stopped, and for how many ms it had run. */
interface Stopped {
  readonly handler: string | null;
  readonly lasted: number;
}

function attempt<T>(limit: number, action: () => T): { readonly value: T } | Stopped {
  const plain = Object.getOwnPropertyDescriptor(current, 'handler')!;
  let { handler } = current;
  let since = now();
  let stopped: Stopped | undefined;
  Object.defineProperty(current, 'handler', {
    get: () => handler,
    set(name: string | null) {
      handler = name;
      since = now();
    },
  });
  const onStop = (): void => {
    stopped = { handler, lasted: now() - since };
  };
  try {
    return within(limit, () => ({ value: action() }), onStop) ?? stopped!;
  } finally {
    Object.defineProperty(current, 'handler', plain);
  }
}
