/**
 * Notices the promises that a handler creates. Their callbacks run after the simulation, where a
 * rejection would end the process and name no handler.
 */
import { promiseHooks } from 'node:v8';

let created: Promise<unknown>[] | null = null;
let isHooked = false;

/** Calls `onPromise` afterwards if `run` has created any. Their rejections are ignored. */
export function noticingPromises<T>(run: () => T, onPromise?: () => void): T {
  if (!isHooked) hookUntilIdle();
  const outer = created;
  const own: Promise<unknown>[] = [];
  created = own;
  try {
    return run();
  } finally {
    created = null;
    for (const promise of own) promise.catch(() => {});
    created = outer;
    if (own.length > 0) onPromise?.();
  }
}

/** The hook stays until the next microtask, since installing it costs more than most handlers. */
function hookUntilIdle(): void {
  isHooked = true;
  const unhook = promiseHooks.onInit((promise) => void created?.push(promise));
  void Promise.resolve().then(() => {
    unhook();
    isHooked = false;
  });
}
