/**
 * The entry point of worker threads. It runs only as compiled code, since a loader that rewrites
 * names makes tight loops many times slower. The work is in runner.ts.
 */
import { workerData } from 'node:worker_threads';
import { preload } from '#support/preload';
import type { CampaignTask, WorkerData } from './task.ts';
import type { MeasuredResult } from './unit.ts';

const { campaign, measures, running } = workerData as WorkerData;
// The meter counts only in code that is loaded after it.
const meter = measures ? new (await import('./coverage.ts')).CoverageMeter() : null;
preload(new URL('./runner.js', import.meta.url));
const { run } = await import('seedraft/sim');
const { current, notingSharedState } = await import('#simulator');
const { UnitRunner } = await import('./runner.ts');

async function loadSystem(bundle: NonNullable<typeof campaign.config>) {
  (await import('../endless/probe.ts')).installProbe();
  (await import('../endless/published-handler.ts')).publishHandler(current, running);
  const { systemOf, planOptions } = await import('../config/define.ts');
  const config = await (await import('../config/load.ts')).runBundle(bundle);
  return { own: systemOf(config), planned: planOptions(config) };
}

const { own, planned } = campaign.config ? await loadSystem(campaign.config) : {};
const runner = new UnitRunner(
  campaign,
  (plan, options) => notingSharedState(own, (own) => run(plan, { ...options, own })),
  planned,
  meter,
);
// Do not credit the first run with the coverage of loading code.
meter?.reset();

/** Answers null with null, which shows that the code has been loaded. */
export default function work(task: CampaignTask | null): MeasuredResult | null {
  return task && runner.complete(runner.stepsOf(task));
}
