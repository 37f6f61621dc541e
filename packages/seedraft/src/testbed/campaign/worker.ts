/**
 * The entry point of worker threads. It runs only as compiled code, since a loader that rewrites
 * names makes tight loops many times slower. The work is in runner.ts.
 */
import { workerData } from 'node:worker_threads';
import { CoverageMeter } from './coverage.ts';
import type { WatchedWork, WorkerData } from './task.ts';
import type { MeasuredResult } from './unit.ts';
import { progressMarker } from './watch.ts';

const { campaign, measures } = workerData as WorkerData;
const meter = measures ? new CoverageMeter() : null;
// The meter counts only in code that is loaded after it.
const { run } = await import('seedraft/sim');
const { ownOf, planOptions } = await import('../config/define.ts');
const { runBundle } = await import('../config/load.ts');
const { UnitRunner } = await import('./runner.ts');

const config = campaign.config === undefined ? null : await runBundle(campaign.config);
const own = ownOf(config);
const runner = new UnitRunner(
  campaign,
  (plan, options) => run(plan, { ...options, ...own }),
  planOptions(config),
  meter,
);

export default function work(task: WatchedWork): MeasuredResult[] {
  const mark = progressMarker(task.pulse, task);
  if (!task.isWithoutFaults) return runner.runAll(task.from, task.to, mark, task.seeds);
  mark(task.from);
  return runner.withoutFaults(task.from, task.seeds[0]!);
}
