/**
 * The entry point of the thread that shrinks; runs only as compiled code. The work is in
 * shrink-run.ts.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { ShrinkProgress } from '../../../../sim/src/index.ts';
import { loadsOtherModules } from '../../../support/src/index.ts';
import { systemOf } from '../config/define.ts';
import { globalState } from '../config/global-state.ts';
import { runBundle } from '../config/load.ts';
import { inOwnTask } from '../machine/checks/promises.ts';
import { findSmallest, samplesFor } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

const { plan, failure, runs, config, shrunk, wanted } = workerData as ShrinkWork;
const post = (message: ShrinkMessage): void => parentPort?.postMessage(message);

const pristine = globalState();
/** The number of runs started. The original failed run counts as the first. */
let begun = 1;
const options = {
  own: systemOf(config === null ? null : await runBundle(config), wanted),
  budget: { runs, onRun: () => post({ smallest: { runs: ++begun } }) },
  onProgress: (progress: ShrinkProgress) => post({ progress, smallest: {} }),
};

function sampleSeeds(smallest: NonNullable<typeof shrunk>, own: typeof options.own): Promise<void> {
  post({ smallest: {}, beginsSampling: true });
  return inOwnTask(() => {
    for (const sample of samplesFor(smallest, plan, failure, own)) post({ smallest: { sample } });
  });
}

/**
 * Tries other seeds, to see how often the regression test would hit the failure. Reloads the user's
 * code first, because the test will not see the state that shrinking left behind. If this thread
 * cannot reset that state, a new thread tries the seeds instead.
 */
async function sampleAfresh(smallest: NonNullable<typeof shrunk>): Promise<void> {
  if (globalState() !== pristine) return;
  if (config === null || plan.workload.kind === 'programs')
    await sampleSeeds(smallest, options.own);
  else if (!loadsOtherModules(config)) {
    const fresh = await runBundle(config, 'seeds').catch(() => null);
    if (fresh !== null) await sampleSeeds(smallest, systemOf(fresh, wanted));
  }
}

if (shrunk === undefined) {
  const smallest = await inOwnTask(() =>
    findSmallest(plan, failure, options, (smaller) => post({ smallest: smaller })),
  );
  post({ smallest: { timed: undefined, ...smallest } });
  if (smallest.plan.calls === undefined) await sampleAfresh(smallest);
} else await sampleSeeds(shrunk, options.own);
post({ smallest: {}, isLast: true });
