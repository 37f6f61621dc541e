/** Checks whether run folders can be written, before the work that would fill them. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { UsageError, writeProblem } from '../../../support/src/index.ts';

/**
 * Checks before a long campaign whether folders can be created below `--out`. Creates nothing.
 * Throws UsageError.
 */
export function assertWritable(parent: string): void {
  const problem = unwritable(parent);
  if (problem !== null) throw new UsageError(`--out ${parent}: ${problem}.`);
}

/** Explains why no folder can be created below `parent`, which need not exist. Null if one can. */
export function unwritable(parent: string): string | null {
  let nearest = path.resolve(parent);
  while (!existsSync(nearest) && nearest !== path.dirname(nearest)) nearest = path.dirname(nearest);
  if (!statSync(nearest).isDirectory()) return `${nearest} is not a folder`;
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK);
    return null;
  } catch (error) {
    return `${nearest} ${writeProblem(error)}`;
  }
}
