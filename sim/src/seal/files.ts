/** The uses of real files that stay allowed in a run. */
import type { SealedRun } from './context.ts';
import type { Call } from './guard.ts';
import { objectAt } from './host-objects.ts';

/** These match both the functions of `node:fs` and those of Node's binding below them. */
const READS = /^(access|close|exists|[fl]?stat|internalModuleStat|read|realpath)/;
const TWO_PATHS = /^(copyFile|cp|link|rename|symlink)/;

function absolute(file: unknown): string {
  const { fileURLToPath } = objectAt('node:url') as { fileURLToPath(url: string): string };
  const { resolve } = objectAt('node:path') as { resolve(path: string): string };
  const text = String(file);
  return resolve(text.startsWith('file:///') ? fileURLToPath(text) : text);
}

export function isInOwnDirectory({ directories }: SealedRun, file: unknown): boolean {
  const { sep } = objectAt('node:path') as { sep: string };
  const path = absolute(file) + sep;
  return [...directories].flat().some((directory) => path.startsWith(absolute(directory) + sep));
}

export const isOutput = (descriptor: unknown): boolean => descriptor === 1 || descriptor === 2;

/**
 * Code may print, a class may use its own directory, and a package may read its own files, as those
 * do that load an addon or WebAssembly at their first call.
 */
export function isAllowedFileCall({ run, name, given }: Call): boolean {
  const [file, flags = 'r'] = given;
  if (isOutput(file)) return true;
  const isRead = READS.test(name) || (name.startsWith('open') && (flags === 'r' || flags === 0));
  if (typeof file === 'number') return file > 0 && (isRead || run.directories.size > 0);
  if (isRead && /[\\/]node_modules[\\/]/.test(absolute(file))) return true;
  return given.slice(0, TWO_PATHS.test(name) ? 2 : 1).every((one) => isInOwnDirectory(run, one));
}
