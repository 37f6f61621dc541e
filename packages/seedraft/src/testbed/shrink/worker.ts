/**
 * The entry point of the thread that shrinks; runs only as compiled code. The work is in
 * shrink-run.ts.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import { shrinkRun } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

const { plan, raw, origin, runs, stop, config } = workerData as ShrinkWork;
const post = (message: ShrinkMessage): void => parentPort?.postMessage(message);

const shrunk = shrinkRun(plan, raw, {
  own: systemOf(config === null ? null : await runBundle(config)),
  origin,
  budget: { runs, stop: () => Atomics.load(stop, 0) === 1 },
  onProgress: (progress) => post({ progress }),
});
if (shrunk === null) throw new Error('a run that does not fail by a rule cannot be shrunk');
post({ shrunk });
