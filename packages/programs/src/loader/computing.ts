/**
 * Runs functions of Node that only compute, but return their result from another thread. The run
 * waits for them one at a time, so that neither their duration nor their order affects it.
 */
let waiting = 0;
let last: Promise<unknown> = Promise.resolve();

export function computed<T>(compute: () => Promise<T>): Promise<T> {
  waiting += 1;
  const result = last.then(compute);
  const onEnd = (): void => {
    waiting -= 1;
  };
  last = result.then(onEnd, onEnd);
  return result;
}

export function isComputing(): boolean {
  return waiting > 0;
}
