/**
 * The entry point of the thread that shrinks; runs only as compiled code. The work is in
 * shrink-run.ts.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { ShrinkProgress } from 'seedraft/sim';
import { systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import { findSmallest } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

const { plan, failure, runs, config } = workerData as ShrinkWork;
const post = (message: ShrinkMessage): void => parentPort?.postMessage(message);

const options = {
  own: systemOf(config === null ? null : await runBundle(config)),
  budget: { runs },
  onProgress: (progress: ShrinkProgress) => post({ progress, smallest: { runs: progress.runs } }),
};
const smallest = findSmallest(plan, failure, options, (smaller) => post({ smallest: smaller }));
post({ smallest, isLast: true });
