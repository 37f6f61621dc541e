/** Proves that runs leave their costs for the record, and name the files that grew on any host. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CostReporter } from '../../.config/vitest.costs.ts';
import { compareCosts, RECORDED, readCosts } from '../../scripts/costs.mjs';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

test.each([0.5, 1, 3])(
  'on a host that takes %s times as long, the same files have grown',
  (host) => {
    const recorded = { a: 10, b: 20, c: 30, large: 100, tiny: 0.1, doubled: 20, notRun: 50 };
    const costs = { a: 10, b: 20, c: 30, large: 130, tiny: 1, doubled: 40, added: 30, cheap: 1 };
    const measured = Object.entries(costs).map(([name, cost]) => [name, host * cost]);
    const { scale, grown } = compareCosts(recorded, Object.fromEntries(measured));
    expect(scale).toBe(host);
    expect(grown.map((one) => one.test)).toEqual(['added', 'doubled']);
  },
);

test('the record gets the whole files of several runs, and a later run is compared with it', async () => {
  const root = temporaryFolder();
  for (const name of ['a', 'b']) writeFileSync(path.join(root, name), '');
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const run = (relativeModuleId, cpuSeconds, testNamePattern) => {
    const reporter = new CostReporter({ keepsCosts: true });
    const diagnostic = () => ({ collectDuration: 0, duration: 0 });
    reporter.onInit({ config: { root, testNamePattern } });
    reporter.onTestRunEnd([{ relativeModuleId, meta: () => ({ cpuSeconds }), diagnostic }]);
  };
  const record = () =>
    runProgram(
      process.execPath,
      [path.join(import.meta.dirname, '../../scripts/record-costs.mjs')],
      {
        cwd: root,
      },
    );

  expect((await record()).code).toBe(1);
  run('a', 10.04);
  run('b', 2);
  run('deleted', 3);
  run('a', 1, /one test/);
  expect((await record()).code).toBe(0);
  expect(readCosts(root, RECORDED)).toEqual({ a: 10, b: 2 });
  run('b', 9);
  expect(log).toHaveBeenLastCalledWith('     9.0     2.0  b');
});
