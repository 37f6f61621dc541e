/** The V8 flag of a process that simulates. Members have others: server/serve/v8-flags.ts. */
import { setFlagsFromString } from 'node:v8';

/**
 * The simulator has thousands of lukewarm functions, and each run takes other branches. Optimising
 * them four times later saves a quarter of the CPU time of a command that runs for seconds. Later
 * versions of V8 lack the flag.
 */
export function setSimulatorFlags(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString('--interrupt-budget=500000');
}
