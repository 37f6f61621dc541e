/**
 * With loop unrolling, the V8 of Node 26 optimises some endless loops so that they check for no
 * interrupt, such as `for (;;) last = new Array(1000).fill({})`. Neither a time limit, the inspector
 * nor a worker's heap limit can then end them.
 */
import { setFlagsFromString } from 'node:v8';

/** Applies to the code that the process optimises from now on. */
export function keepLoopsInterruptible(): void {
  // Other versions may not know the flag, and V8 would print an error.
  if (process.versions.node.startsWith('26.')) setFlagsFromString('--no-turboshaft-loop-unrolling');
}
