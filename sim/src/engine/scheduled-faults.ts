/**
 * Counts the steps of a schedule that are faults, under the names that timed runs give them. A lost
 * or late message is no fault of its own there either.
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

/** A later entry replaces an earlier one for the same step. */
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
