import { setFlagsFromString } from 'node:v8';

/**
 * Flags with the major versions of Node that support them. V8 prints an error for unknown flags and
 * cannot be queried, so untested versions get none.
 */
export type V8Flags = readonly (readonly [flag: string, majors: readonly number[]])[];

export function flagsFor(flags: V8Flags, node: string): readonly string[] {
  const major = Number.parseInt(node, 10);
  return flags.filter(([, majors]) => majors.includes(major)).map(([flag]) => flag);
}

/** Sets the flags for this process; works at any time. */
export function setV8Flags(flags: V8Flags): void {
  for (const flag of flagsFor(flags, process.versions.node)) setFlagsFromString(flag);
}
