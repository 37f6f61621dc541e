/** V8 flags of a process that simulates. Members have others: server/serve/v8-flags.ts. */

/** Commands that spend their time in the simulator or the checker. */
export const SIMULATING = [
  'fuzz',
  'races',
  'explain',
  'run',
  'replay',
  'shrink',
  'report',
  'explore',
  'check',
];

/** Otherwise some endless loops cannot be ended: see node/src/runtime/interruptible-loops.ts. */
export const INTERRUPTIBLE_LOOPS = '--no-turboshaft-loop-unrolling';

/**
 * The simulator has thousands of moderately hot functions. With V8's defaults, optimising them
 * takes a third of a short campaign's time. These flags affect only optimisation and garbage
 * collection.
 */
export const SIMULATOR_FLAGS: readonly string[] = [
  // Skips the interpreter, in which the first runs would spend a tenth of their time.
  '--always-sparkplug',
  // Inlines less, so that the optimiser has less code to compile. Do not lower
  // --max-inlined-bytecode-size too: V8 aborts the process if that limit falls while another thread
  // compiles.
  '--max-inlined-bytecode-size-cumulative=200',
  '--no-turbo-loop-peeling',
  INTERRUPTIBLE_LOOPS,
  // With pretenuring, V8 may allocate some of a run's objects directly in the old generation. After
  // the run, everything that those objects refer to stays in memory until a full collection.
  '--no-allocation-site-pretenuring',
  // The other cores are busy with other runs.
  '--no-parallel-scavenge',
];
