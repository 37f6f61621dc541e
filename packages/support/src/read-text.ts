/** Reads a user's text file: UTF-8, or UTF-16 with a byte-order mark. */
import { isUtf8 } from 'node:buffer';
import { UsageError } from './exit-codes.ts';
import { readInput } from './read-input.ts';

/** About the most that one string can hold. */
const MAX_MEBIBYTES = 500;

/** A Markdown code fence, with which none of our input formats begins. */
const FENCE = /^\s*```/;

interface ReadOptions {
  /** The file's name in messages. By default, its path. */
  readonly name?: string;
  readonly maxMebibytes?: number;
  /** If true, bytes that are not UTF-8 become U+FFFD instead of an error. */
  readonly isLenient?: boolean;
}

/**
 * Reads the text of a file, a pipe or standard input (`-`), without its byte-order mark. Throws
 * UsageError, with the position of the first byte that is not UTF-8.
 */
export function readText(file: string, options: ReadOptions = {}): string {
  const { name = file, maxMebibytes = MAX_MEBIBYTES, isLenient = false } = options;
  const bytes = readInput(file, maxMebibytes, name);
  const encoding = markedEncoding(bytes);
  if (encoding === 'utf-8' && !isLenient) refuseOtherBytes(name, bytes);

  const text = new TextDecoder(encoding).decode(bytes);
  if (FENCE.test(text)) {
    throw new UsageError(
      `${name}: This begins with \`\`\`, from a chat or a page; remove the lines with \`\`\`.`,
    );
  }

  // Converts classic Mac line endings, with which a parser would see only one line.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** The encoding that the byte-order mark indicates. Without one, UTF-8. */
export function markedEncoding([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}

function refuseOtherBytes(name: string, bytes: Buffer): void {
  if (bytes[0] === 0 || bytes[1] === 0) {
    throw new UsageError(`${name} is probably UTF-16 without a byte-order mark. Save it as UTF-8.`);
  }
  if (isUtf8(bytes)) return;
  if (bytes.includes(0)) throw new UsageError(`${name} is not a text file.`);

  const asUtf8 = Buffer.from(bytes.toString('utf8'));
  const at = bytes.findIndex((byte, index) => byte !== asUtf8[index]);
  const lines = bytes.toString('utf8', 0, at).split(/\r\n|\r|\n/);
  const byte = bytes.subarray(at, at + 1);
  throw new UsageError(
    `${name}:${lines.length}:${lines.at(-1)!.length + 1}: byte 0x${byte.toString('hex')} is not UTF-8. ` +
      `The file is probably Windows-1252 (Latin-1), where it is "${new TextDecoder('windows-1252').decode(byte)}". Save it as UTF-8.`,
  );
}
