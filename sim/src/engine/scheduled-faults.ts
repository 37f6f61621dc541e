/**
 * Counts the steps of a schedule that are faults, under the names that timed runs give them. A lost
 * or late message is no fault of its own there either.
 */

const FAULT_OF_STEP: ReadonlyMap<string, string> = new Map([
  ['tear', 'crash'],
  ['wipe', 'amnesia'],
  ['drift', 'clock-drift'],
  ['jump', 'clock-step'],
  ['begin', 'own'],
  ['read-error', 'disk-error'],
  ['write-error', 'disk-error'],
  ...[
    'crash',
    'bit-rot',
    'record-rot',
    'state-rot',
    'memory-rot',
    'misdirected-write',
    'stale-read',
    'short-read',
    'fsync-failure',
  ].map((name) => [name, name] as const),
]);

export function countIfFault(counts: Record<string, number>, step: string): void {
  const name = FAULT_OF_STEP.get(step);
  if (name !== undefined) counts[name] = (counts[name] ?? 0) + 1;
}
