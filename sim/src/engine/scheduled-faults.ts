/**
 * Counts the faults in a run whose scenario lists every event as a step in `schedule`. The counts
 * use the same fault names as ordinary runs do: for example, the step `wipe` counts as `amnesia`. A
 * single lost or delayed message does not count as a fault.
 */

export const DISK_STEPS = [
  'bit-rot',
  'record-rot',
  'state-rot',
  'memory-rot',
  'misdirected-write',
  'stale-read',
  'short-read',
  'read-error',
  'write-error',
  'fsync-failure',
] as const;

/**
 * Maps the name of a step in a `schedule` to the fault that it counts as. If a name occurs twice
 * below, the later entry wins.
 */
const FAULT_OF_STEP: ReadonlyMap<string, string> = new Map([
  ...['crash', ...DISK_STEPS].map((name) => [name, name] as const),
  ['tear', 'crash'],
  ['wipe', 'amnesia'],
  ['drift', 'clock-drift'],
  ['jump', 'clock-step'],
  ['begin', 'own'],
  ['read-error', 'disk-error'],
  ['write-error', 'disk-error'],
]);

export function countIfFault(counts: Record<string, number>, step: string): void {
  const name = FAULT_OF_STEP.get(step);
  if (name !== undefined) counts[name] = (counts[name] ?? 0) + 1;
}
