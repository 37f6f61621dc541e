/** Chooses the test runner for which a printed test is written. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { foldersUp } from '../../../support/src/index.ts';

/** The test files that `seedraft init` writes. They imply vitest even before it is installed. */
const VITEST_USERS = ['seedraft.test.ts', 'seedraft.test.mts'];

/** Returns the module that exports `test`: that of the project's runner, or else Node's own. */
export function frameworkOfProject(): string {
  for (const folder of foldersUp()) {
    const manifest = textOf(path.join(folder, 'package.json'));
    if (VITEST_USERS.some((file) => /['"/]vitest['"]/.test(textOf(path.join(folder, file)))))
      return 'vitest';
    // Prefer a runner that is a dependency, and otherwise one that a script starts.
    const [, name] =
      /"(vitest|jest)"\s*:/.exec(manifest) ?? /[" ](vitest|jest)[" ]/.exec(manifest) ?? [];
    if (name !== undefined) return name === 'jest' ? '@jest/globals' : name;
  }
  return 'node:test';
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
