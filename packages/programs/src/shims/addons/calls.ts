/**
 * Calls into a native addon. The run stands still while the addon works in Node's thread pool, and
 * the program gets the result after a drawn time.
 */
import { AsyncResource, createHook } from 'node:async_hooks';
import { isPromise } from 'node:util/types';
import { computed } from '../../loader/computing.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';

export type Callable = (...args: unknown[]) => unknown;
export type Exports = Readonly<Record<string, Callable>>;
export type Cost = Parameters<ThreadHost['afterWork']>[0];

let hasQueued = false;
const queueWatch = createHook({
  init: (_id, type, _trigger, resource) => {
    hasQueued ||= !/^(PROMISE|TickObject)$/.test(type) && !(resource instanceof AsyncResource);
  },
});

/** Whether an abort comes in time depends on the real threads, so it always comes too late. */
function withoutSignal(arg: unknown): unknown {
  return typeof arg === 'object' && arg !== null && 'onabort' in arg ? undefined : arg;
}

export function timed(native: Callable, cost: Cost): Callable {
  function call(this: unknown, ...given: unknown[]): unknown {
    const host = runningThread();
    if (host === null) return Reflect.apply(native, this, given);
    const args = given.map(withoutSignal);
    const run = (all: unknown[]): unknown => Reflect.apply(native, this, all);
    const hasCallback = typeof args.at(-1) === 'function';
    const result = hasCallback ? withCallback(host, cost, run, args) : run(args);
    if (!isPromise(result)) return result;

    const ended = Promise.allSettled([result]);
    void computed(() => ended);
    return new Promise((resolve) => host.afterWork(cost, () => resolve(result)));
  }
  return Object.defineProperty(call, 'name', { value: native.name });
}

function withCallback(
  host: ThreadHost,
  cost: Cost,
  run: (args: unknown[]) => unknown,
  args: readonly unknown[],
): unknown {
  const callback = args.at(-1) as Callable;
  let wasCalled = false;
  let receive: Callable = (...values) => {
    wasCalled = true;
    return callback(...values);
  };
  hasQueued = false;
  queueWatch.enable();
  let result: unknown;
  try {
    result = run([...args.slice(0, -1), (...values: unknown[]) => receive(...values)]);
  } finally {
    queueWatch.disable();
  }
  if (!hasQueued || wasCalled || isPromise(result)) return result;

  let answer: unknown[] | null = null;
  const answered = new Promise<unknown[]>((resolve) => {
    receive = (...values) => {
      answer = values;
      resolve(values);
    };
  });
  void computed(() => answered);
  host.afterWork(cost, () => {
    // While another thread blocks, timers fire without a turn of the real event loop.
    if (answer === null) void answered.then((values) => callback(...values));
    else callback(...answer);
  });
  return result;
}
