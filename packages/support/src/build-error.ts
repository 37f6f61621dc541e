/** Errors of esbuild in a user's code, with file, position, cause and remedy. */
import path from 'node:path';
import type { Location, Message } from 'esbuild';
import { UsageError } from './exit-codes.ts';
import { shownPath } from './shell.ts';

/**
 * Converts esbuild's errors for the config `file`, whose folder their positions are relative to.
 */
export function buildError(errors: readonly Message[], file: string): UsageError {
  const folder = path.dirname(path.resolve(file));
  const messages = errors.map((error) => {
    if (error.detail instanceof UsageError) return error.detail.message;
    const location =
      error.location === null ? shownPath(file) : formatLocation(error.location, folder);
    return `${location}: ${error.text}${whyUnresolved(error, folder)}`;
  });
  return new UsageError(messages.join('\n'));
}

/** Formats a location as `file:line:column`, both 1-based. */
function formatLocation({ file, line, column }: Location, folder: string): string {
  return `${shownPath(path.resolve(folder, file))}:${line}:${column + 1}`;
}

const NOT_FOUND =
  '. If it is a package, install it, and build it if its package.json names built files.' +
  ' If it is an alias, add it to "paths" in the nearest tsconfig.json ("references" are not followed).';
const NOT_BUILT =
  ' Build the package, or choose a condition of its "exports" that leads to its source: NODE_OPTIONS=--conditions=NAME';

function whyUnresolved({ text, notes }: Message, folder: string): string {
  if (!/^Could not resolve "[^./]/.test(text)) return '';
  const cause = notes.find(({ location }) => location !== null);
  if (cause === undefined) return NOT_FOUND;
  const remedy = cause.text.includes('not found on the file system') ? NOT_BUILT : '';
  return `. ${cause.text.replace(/:$/, '')} (${formatLocation(cause.location!, folder)}).${remedy}`;
}
