/** Imports a user's bundled code, and describes errors in it with file and position. */

import { existsSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Frame, framesIn } from '../../basics/src/index.ts';
import type { Bundle } from './bundle.ts';
import { UsageError } from './exit-codes.ts';
import { importBundle } from './link-bundle.ts';

/**
 * Without a timeout, a top-level await that never settles hangs a worker, or makes the main thread
 * exit silently.
 */
const LOAD_TIMEOUT_MS = 120_000;

/** Returns the default export of a bundle. Throws UsageError if its code throws or never ends. */
export function importDefault(
  { file, module }: Pick<Bundle, 'file' | 'module'>,
  instance = '',
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const message = `${file} has not finished loading in ${LOAD_TIMEOUT_MS / 1000} s. Look for a top-level await that never finishes, in that file or in one that it imports, and remove it.`;
    const timer = setTimeout(() => reject(new UsageError(message)), LOAD_TIMEOUT_MS);
    loading(file, async () => defaultOf(await importBundle(module, instance)))
      .finally(() => clearTimeout(timer))
      .then(resolve, reject);
  });
}

/**
 * Runs a step of loading `file`. Its error becomes a UsageError with the position in the source.
 */
export async function loading<T>(file: string, step: () => Promise<T>): Promise<T> {
  process.setSourceMapsEnabled(true);
  try {
    return await step();
  } catch (error) {
    throw new UsageError(`${file} cannot be loaded: ${describeWithLocation(error, file)}`);
  }
}

/** In a module compiled to CommonJS, the default export is a property of the exports. */
export function defaultOf({ default: given }: { readonly default?: unknown }): unknown {
  const isCompiled = typeof given === 'object' && given !== null && '__esModule' in given;
  return isCompiled ? (given as { readonly default?: unknown }).default : given;
}

/** The first position of a stack in the user's code, as `machine.ts:3:15`. */
export function userPositionOf({ stack }: Error): string | undefined {
  const frame = framesInFiles(stack).find(isUsers);
  return frame && `${path.basename(frame.file)}:${frame.position}`;
}

/** The user's files in a stack, innermost first. */
export function userFilesOf({ stack }: Error): string[] {
  const frames = framesInFiles(stack).filter(isUsers);
  return [...new Set(frames.map(({ file }) => file))];
}

const isUsers = ({ owner }: Frame): boolean => owner === 'user';

/** Returns the frames that have an absolute path or a file URL, each with its path. */
const framesInFiles = (stack: string | undefined): Frame[] =>
  framesIn(stack)
    .filter(({ file }) => /^(?:file:|[/\\]|[A-Za-z]:[/\\])/.test(file))
    .map((frame) => ({ ...frame, file: pathOf(frame.file) }));

function pathOf(file: string): string {
  try {
    return file.startsWith('file:') ? fileURLToPath(file) : file;
  } catch {
    // The message of an error may have a line that only looks like a frame.
    return file;
  }
}

/** Formats an error with the first position of its stack in the user's code, or else in any. */
export function describeWithLocation(error: unknown, file: string): string {
  if (!(error instanceof Error)) return String(error);
  // Stack traces have real paths.
  const folder = path.dirname(existsSync(file) ? realpathSync(file) : path.resolve(file));
  const frames = framesInFiles(error.stack);
  const frame = frames.find(isUsers) ?? frames[0];
  // A position in seedraft itself would not help the user to find the mistake.
  const isShown = frame !== undefined && frame.owner !== 'seedraft';
  const at = isShown ? ` (${path.relative(folder, frame.file)}:${frame.position})` : '';
  return `${error.name}: ${error.message}${at}`;
}
