/**
 * A new cluster starts at the newest feature level, but one that an earlier release has founded may
 * still be at any lower level. Tests found such a cluster with members that never raise the level.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { temporaryFolder } from '../tools/members.ts';

export const RAISE_LEVEL = 'packages/replica/dist/membership/raise-level.js';

/** Returns a program like the command `seedraft` of this build of 0.10.0, which raises only on request. */
export function programThatKeepsLevel(build: string): string {
  const urlOf = (file: string) => JSON.stringify(pathToFileURL(path.join(build, file)));
  const program = path.join(temporaryFolder(), 'seedraft.mjs');
  writeFileSync(
    program,
    `import { RaiseLevel } from ${urlOf(RAISE_LEVEL)};
     Object.defineProperty(RaiseLevel.prototype, 'dueAt', { get: () => Infinity });
     await import(${urlOf('packages/seedraft/bin/seedraft.js')});`,
  );
  return program;
}
