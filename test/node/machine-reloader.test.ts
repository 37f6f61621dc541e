/** Proves that calls wait for a reload only for a while, and that a failed one is a problem. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MachineReloader } from '../../packages/node/src/driver/machine-reloader.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { Problems } from '../../packages/node/src/runtime/problems.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(reloadMachine) {
  const [clock, log, replaceCode] = [new HostClock(() => {}), vi.fn(), vi.fn()];
  const problems = new Problems(clock, () => {});
  const context = { options: { reloadMachine }, clock, problems, log };
  const reloader = new MachineReloader({ replaceCode }, context);
  const problem = () =>
    problems
      .list()
      .map(({ code, sentence }) => `${code} ${sentence}`)
      .join();
  reloader.begin();
  return { reloader, problem, log, replaceCode };
}

test('without a bundle, a restart is needed and nothing waits', () => {
  const { reloader, problem } = start(undefined);
  expect(reloader.pending).toBeNull();
  expect(problem()).toMatch(/^RESTART_NEEDED .* only `serve` and `dev`/);
});

test('only the log has the error of a load, and the next stop tries again', async () => {
  const reload = vi.fn().mockRejectedValueOnce(new Error('secret')).mockResolvedValue('fresh');
  const { reloader, problem, log, replaceCode } = start(reload);
  await vi.advanceTimersByTimeAsync(100);
  expect(reloader.pending).toBeNull();
  expect(problem()).toMatch(/^RESTART_NEEDED (?!.*secret).*has failed/);
  expect(log.mock.lastCall[0].sentence).toBe('Reloading the state machine has failed: secret');

  reloader.begin();
  await vi.advanceTimersByTimeAsync(100);
  expect([problem(), replaceCode.mock.calls]).toEqual(['', [['fresh']]]);
});

test('calls wait once for a slow load, whose result is still used', async () => {
  const reload = vi.fn(() => new Promise((resolve) => setTimeout(resolve, 9000, 'late')));
  const { reloader, problem, replaceCode } = start(reload);
  await vi.advanceTimersByTimeAsync(4900);
  expect([problem(), reloader.pending]).toEqual(['', expect.any(Promise)]);
  await vi.advanceTimersByTimeAsync(200);
  reloader.begin();
  expect([problem(), reloader.pending]).toEqual([expect.stringContaining('than 5 s'), null]);
  await vi.advanceTimersByTimeAsync(20_000);
  expect([problem(), replaceCode.mock.calls]).toEqual(['', [['late']]]);
});
