/**
 * The entry point of worker threads. It runs only as compiled code, since a loader that rewrites
 * names makes tight loops many times slower. The work is in runner.ts.
 */
import { setImmediate } from 'node:timers/promises';
import { workerData } from 'node:worker_threads';
import type { UserSystem } from '../../../../sim/src/index.ts';
import { loadsOtherModules, preload, UsageError } from '../../../support/src/index.ts';
import { globalState } from '../config/global-state.ts';
import type { Errand, Reply } from '../errands/errands.ts';
import type { UnitRunner } from './runner.ts';
import type { CampaignTask, ParsedWork, WorkerData } from './task.ts';
import type { MeasuredResult } from './unit.ts';

const { measures, running, isTTY } = workerData as WorkerData;
// This thread may format the report, and colours.ts looks for a terminal when it is loaded.
process.stdout.isTTY = isTTY;
// The meter counts only in code that is loaded after it.
const meter = measures ? new (await import('./coverage.ts')).CoverageMeter() : null;
preload(new URL('./runner.js', import.meta.url));
const { runnerOf } = await import('./runner.ts');
const { inOwnTask } = await import('../machine/checks/promises.ts');
(await import('../endless/probe.ts')).installProbe();

const pristine = globalState();
let sharesModules = false;
let campaign: ParsedWork | undefined;
let runner: UnitRunner | undefined;

async function loadSystem(bundle: NonNullable<ParsedWork['config']>, instance = '') {
  const { systemOf } = await import('../config/define.ts');
  return systemOf(await (await import('../config/load.ts')).runBundle(bundle, instance));
}

export async function load(given: ParsedWork): Promise<void> {
  campaign = given;
  if (campaign.config) {
    sharesModules = loadsOtherModules(campaign.config);
    const { current } = await import('../../../../sim/src/index.ts');
    (await import('../endless/published-handler.ts')).publishHandler(current, running);
  }
  runner = runnerOf(campaign, campaign.config && (await loadSystem(campaign.config)), meter);
  // Do not credit the first run with the coverage of loading code.
  meter?.reset();
}

export default async function work(task: CampaignTask): Promise<MeasuredResult | null> {
  if (!task.isAlone) return await inOwnTask(() => runner!.complete(runner!.stepsOf(task)));
  const { trySoloSeed } = await import('./solo.ts');
  // A saved run can be replayed only if no earlier run has changed the config's variables. So the
  // search has its own copy, unless the config refuses to be loaded twice.
  const config = campaign!.config!;
  const user = await loadSystem(config, 'solo').catch(() => loadSystem(config));
  const result = await inOwnTask(() => trySoloSeed(campaign!, user as UserSystem, task));
  meter?.reset();
  return result;
}

export async function answer(errand: Errand): Promise<Reply | null> {
  if (sharesModules || globalState() !== pristine) return null;
  preload(new URL('../errands/errands.js', import.meta.url));
  const { runErrand } = await import('../errands/errands.ts');
  try {
    const output = await runErrand(errand);
    // Wait one turn of the event loop, so that Node reports any unhandled rejection of the config.
    await setImmediate();
    return { output };
  } catch (error) {
    // Report a config error only from `survey`, the job that loads the config first. Later jobs
    // evaluate the config a second time, which may fail here but succeed in another thread.
    if (error instanceof UsageError && errand.name === 'survey') return { usage: error.message };
    throw error;
  }
}
