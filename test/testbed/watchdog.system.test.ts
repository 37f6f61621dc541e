/** Proves that the watchdog of `run` and `dev` never interrupts a thread whose handlers return. */
import { expect, test, vi } from 'vitest';
import { withWatchdog } from '../../packages/testbed/src/endless/main-thread.ts';
import { current } from '../../sim/src/index.ts';

test('handlers that return are not probed', async () => {
  const probe = vi.fn();
  await withWatchdog(() => {
    globalThis[Symbol.for('seedraft.probe')] = probe;
    // Together these calls take longer than an endless one may.
    for (let call = 0; call < 350; call += 1) {
      current.handler = 'the command add';
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
      current.handler = null;
    }
  });
  expect(probe).not.toHaveBeenCalled();
});
