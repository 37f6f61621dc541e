/**
 * Notices the promises that a handler creates. Their callbacks run after the simulation, where a
 * rejection would end the process and name no handler.
 */
import v8 from 'node:v8';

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
  let unhook: ReturnType<typeof v8.promiseHooks.onInit>;
  try {
    unhook = v8.promiseHooks.onInit((promise) => void created?.push(promise));
  } catch {
    // Bun and Deno have no such hooks, and `isHooked` stays set so that this is tried only once.
    return;
  }
  void Promise.resolve().then(() => {
    unhook();
    isHooked = false;
  });
}
