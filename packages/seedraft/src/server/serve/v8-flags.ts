/**
 * V8 flags of a member, which shares its machine with others, and whose heap holds mostly
 * long-lived data.
 */
import { setFlagsFromString } from 'node:v8';

/**
 * Flags with the major versions of Node that support them. V8 prints an error for unknown flags and
 * cannot be queried, so untested versions get none.
 */
const FLAGS: readonly (readonly [flag: string, majors: readonly number[]])[] = [
  // Limits the growth of the heap between full collections to 2.5 times. By default V8 decides by
  // the speed of program and collector, which left 30 MB and more of garbage on a busy machine.
  // With a lower limit, full collections took a ninth of all CPU time.
  ['--heap-growing-percent=150', [20, 22, 24]],
  // A young generation of a few megabytes is not worth waking other threads, which cost a tenth of
  // the state machine's time for a put.
  ['--no-parallel-scavenge', [20, 22, 24]],
  // Compiles code that runs once per turn three times earlier. Otherwise, with a few hundred turns
  // per second, a member needed most of a minute to reach its full speed.
  ['--interrupt-budget=20000', [20]],
];

export function v8Flags(node: string): readonly string[] {
  const major = Number.parseInt(node, 10);
  return FLAGS.filter(([, majors]) => majors.includes(major)).map(([flag]) => flag);
}

/** Sets the flags for this process; works at any time. */
export function setV8Flags(): void {
  for (const flag of v8Flags(process.versions.node)) setFlagsFromString(flag);
}
