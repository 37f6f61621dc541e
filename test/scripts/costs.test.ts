/** Proves that runs leave their costs for the record, and name the files that grew on any host. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CostReporter } from '../../.config/vitest.costs.ts';
import { grownFiles, isCheap, MEASURED, RECORDED, readCosts } from '../../scripts/costs.mjs';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

/** A checkout with the test files a and b. A run's host takes the seconds of `units` in turn. */
function checkout() {
  const root = temporaryFolder();
  for (const name of ['a', 'b']) writeFileSync(path.join(root, name), '');
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());

  async function run(relativeModuleId, cpuSeconds, { units = [1], testNamePattern } = {}) {
    const reporter = new CostReporter(async () => units.shift() ?? Promise.reject(new Error()));
    const diagnostic = () => ({ collectDuration: 0, duration: 0 });
    reporter.onInit({ config: { root, testNamePattern } });
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    reporter.onTestRunStart();
    vi.advanceTimersByTime(600_000);
    const ended = reporter.onTestRunEnd([
      { relativeModuleId, meta: () => ({ cpuSeconds }), diagnostic },
    ]);
    vi.useRealTimers();
    await ended;
  }
  const script = path.join(import.meta.dirname, '../../scripts/record-costs.mjs');
  return { root, log, run, record: () => runProgram(process.execPath, [script], { cwd: root }) };
}

test('a file has grown if it is both much and markedly costlier', () => {
  const recorded = { same: 10, large: 100, tiny: 0.1, doubled: 20, notRun: 50 };
  const costs = { same: 10, large: 130, tiny: 1, doubled: 40, added: 30, cheap: 1 };
  expect(grownFiles(recorded, costs).map((one) => one.test)).toEqual(['added', 'doubled']);
});

test('a file is cheap up to 3 units, and if it has no cost', () => {
  const cheap = ['a', 'b', 'new'].filter((name) => isCheap({ a: 3, b: 3.1 }, name));
  expect(cheap).toEqual(['a', 'new']);
});

test("a cost is relative to the host's speed over the whole run", async () => {
  const { root, log, run } = checkout();
  await run('a', 30, { units: [1, 3, 5] });
  expect(log).toHaveBeenLastCalledWith('\nIn all: 30.0 CPU seconds, or 10.0 units of 3.00 s.');
  await run('b', 30, { units: [] });
  expect(readCosts(root, MEASURED)).toEqual({ a: 10 });
});

test('the record gets the whole files of several runs, and a later run is compared with it', async () => {
  const { root, log, run, record } = checkout();
  expect((await record()).code).toBe(1);
  await run('a', 10.04);
  await run('b', 2);
  await run('deleted', 3);
  await run('a', 1, { testNamePattern: /one test/ });
  expect((await record()).code).toBe(0);
  expect(readCosts(root, RECORDED)).toEqual({ a: 10, b: 2 });

  await run('b', 18, { units: [9] });
  expect(log).toHaveBeenLastCalledWith('test/costs.json has 2.0 units for the same files.');
  await run('b', 9);
  expect(log).toHaveBeenLastCalledWith('     9.0     2.0  b');
});
