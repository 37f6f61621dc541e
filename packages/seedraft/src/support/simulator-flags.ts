/** V8 flags of a process that simulates. Members have others: server/serve/v8-flags.ts. */
import { setFlagsFromString } from 'node:v8';

/** Together they save a fifth of the CPU time. They were measured on Node 20 only. */
export function setSimulatorFlags(): void {
  if (!process.versions.node.startsWith('20.')) return;
  // Optimises four times later: the simulator has thousands of lukewarm functions.
  setFlagsFromString('--interrupt-budget=500000');
  // The other cores are busy with other runs.
  setFlagsFromString('--no-parallel-scavenge');
}
