/** Reads a user's text file line by line, so that it may be larger than the memory. */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { UsageError } from './exit-codes.ts';
import { fileProblem } from './read-input.ts';

const MAX_LINE_MEBIBYTES = 32;

export interface Line {
  /** From 1. */
  readonly number: number;
  readonly text: string;
}

/**
 * Yields the lines of a file, a pipe or standard input (`-`), which must be UTF-8. Throws
 * UsageError, which begins with `name`. Node's readline would not do: it takes any bytes and lines
 * of any length, and in some versions it ends a line at U+2028, which JSON allows in a string.
 */
export async function* readLines(file: string, name: string): AsyncGenerator<Line, undefined> {
  let number = 0;
  const lineOf = (latin1: string): Line => {
    const bytes = Buffer.from(latin1, 'latin1');
    number += 1;
    // Files that were joined have further marks.
    if (isUtf8(bytes) && !bytes.includes(0))
      return { number, text: bytes.toString().replace(/^\uFEFF/, '') };
    throw new UsageError(`${name}:${number}: this line is not UTF-8 text. Save the file as UTF-8.`);
  };

  let rest = '';
  let endsInReturn = false;
  for await (const bytes of bytesOf(file, name)) {
    // In Latin-1 each byte is a character, so a part may end anywhere.
    const part: string = bytes.toString('latin1', endsInReturn && bytes[0] === 0x0a ? 1 : 0);
    endsInReturn = part.endsWith('\r');
    const [first, ...others] = part.split(/\r\n|\r|\n/);
    rest += first;
    for (const next of others) {
      yield lineOf(rest);
      rest = next;
    }
    if (rest.length > MAX_LINE_MEBIBYTES << 20)
      throw new UsageError(
        `${name}:${number + 1}: this line is longer than ${MAX_LINE_MEBIBYTES} MiB.`,
      );
  }
  if (rest !== '') yield lineOf(rest);
}

async function* bytesOf(file: string, name: string): AsyncGenerator<Buffer, undefined> {
  try {
    yield* (file === '-' ? process.stdin : createReadStream(file)) as AsyncIterable<Buffer>;
  } catch (error) {
    throw new UsageError(`${name} ${fileProblem(error)}.`);
  }
}
