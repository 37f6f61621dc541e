/** V8 flags of a process that simulates. Members have others: server/serve/v8-flags.ts. */
import { setFlagsFromString } from 'node:v8';

/**
 * The simulator has thousands of lukewarm functions, and with V8's defaults the optimising compiler
 * takes a third of a short campaign. Flags only change when and how much it optimises.
 */
const NODE_20 = [
  // Skips the interpreter, in which the first runs would spend a tenth of their time.
  '--always-sparkplug',
  // Optimises later, but does not make large functions wait longer than small ones.
  '--interrupt-budget=400000',
  '--ticks-before-optimization=1',
  '--bytecode-size-allowance-per-tick=100000',
  // Compiles smaller graphs.
  '--max-inlined-bytecode-size=120',
  '--max-inlined-bytecode-size-cumulative=200',
  '--no-turbo-loop-peeling',
  // Hidden classes die in a full collection if this run does not use them, and the next one must
  // learn them again. Applies to threads that start later.
  '--initial-old-space-size=128',
  // The other cores are busy with other runs.
  '--no-parallel-scavenge',
];

/** V8 prints an error for unknown flags, so other versions of Node get none. */
export function setSimulatorFlags(): void {
  if (!process.versions.node.startsWith('20.')) return;
  for (const flag of NODE_20) setFlagsFromString(flag);
}
