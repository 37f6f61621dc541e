/**
 * Counts the steps of a schedule that are faults. Each is counted under the name that the same
 * fault has in runs with simulated time. As in those runs, a single lost or delayed message does
 * not count as a fault.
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

/** Maps a step's name to its fault's name. If a step is listed twice, the later entry wins. */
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
