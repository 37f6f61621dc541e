import { setFlagsFromString } from 'node:v8';

/** V8 prints an error for an unknown flag and cannot be queried, so other versions get no flags. */
const TESTED_NODE = '26.';

/** Sets the flags for this process; works at any time. */
export function setV8Flags(flags: readonly string[]): void {
  if (!process.versions.node.startsWith(TESTED_NODE)) return;
  for (const flag of flags) setFlagsFromString(flag);
}
