/**
 * The entry point of the thread that shrinks; runs only as compiled code. The work is in
 * shrink-run.ts.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { ShrinkProgress } from 'seedraft/sim';
import { systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import { findSmallest, samplesFor } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

const { plan, failure, runs, config, shrunk } = workerData as ShrinkWork;
const post = (message: ShrinkMessage): void => parentPort?.postMessage(message);

const options = {
  own: systemOf(config === null ? null : await runBundle(config)),
  budget: { runs },
  onProgress: (progress: ShrinkProgress) => post({ progress, smallest: { runs: progress.runs } }),
};
if (shrunk === undefined) {
  const smallest = findSmallest(plan, failure, options, (smaller) => post({ smallest: smaller }));
  post({ smallest: { timed: undefined, ...smallest }, isLast: true });
} else {
  for (const sample of samplesFor(shrunk, plan, failure, options.own))
    post({ smallest: { sample } });
  post({ smallest: {}, isLast: true });
}
