/** Reads a user's text file. */
import { UsageError } from './exit-codes.ts';
import { readInput } from './read-input.ts';

/** About the most that one string can hold. */
const MAX_MEBIBYTES = 500;

interface ReadOptions {
  /** The file's name in messages. By default, its path. */
  readonly name?: string;
  readonly maxMebibytes?: number;
  /** If true, bytes that are not UTF-8 become U+FFFD instead of an error. */
  readonly isLenient?: boolean;
  /** Returns the encoding of the file's bytes, or null for UTF-8. */
  readonly encodingOf?: (bytes: Uint8Array) => string | null;
}

/**
 * Reads the text of a file, a pipe or standard input (`-`), without its byte-order mark. Throws
 * UsageError.
 */
export function readText(file: string, options: ReadOptions = {}): string {
  const { name = file, maxMebibytes = MAX_MEBIBYTES, isLenient = false, encodingOf } = options;
  const bytes = readInput(file, maxMebibytes, name);
  const decoder = new TextDecoder(encodingOf?.(bytes) ?? 'utf-8', { fatal: !isLenient });
  try {
    const text = decoder.decode(bytes);
    // Otherwise a comment in a file with only CR line ends would hide all that follows.
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch {
    throw new UsageError(
      `${name} is not ${decoder.encoding.toUpperCase()} text. Save it as UTF-8.`,
    );
  }
}
