/** Reads text that a user hands over: UTF-8, or UTF-16 with a byte-order mark. */
import { isUtf8 } from 'node:buffer';
import { UsageError } from './exit-codes.ts';
import { readInput } from './read-input.ts';

/** What one string can hold. */
const LARGEST_MEBIBYTES = 500;

/** No format that users hand over begins like this. */
const FENCE = /^\s*```/;

interface Reading {
  /** What messages call the file, if not by its path. */
  readonly name?: string;
  readonly mostMebibytes?: number;
  /** Bytes that are not UTF-8 carry no meaning here, and become U+FFFD. */
  readonly isLenient?: boolean;
}

/**
 * The text of a file, pipe or standard input (`-`), without its byte-order mark. Throws UsageError,
 * with the place of a byte that is not UTF-8.
 */
export function readText(file: string, reading: Reading = {}): string {
  const { name = file, mostMebibytes = LARGEST_MEBIBYTES, isLenient = false } = reading;
  const bytes = readInput(file, mostMebibytes, name);
  const encoding = markedEncoding(bytes);
  if (encoding === 'utf-8' && !isLenient) refuseOtherBytes(name, bytes);
  const text = new TextDecoder(encoding).decode(bytes);
  if (FENCE.test(text)) {
    throw new UsageError(
      `${name}: This begins with \`\`\`, from a chat or a page; remove the lines with \`\`\`.`,
    );
  }
  // Line ends of old Mac programs: a parser would take the whole file for one line.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** By the byte-order mark. */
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
  const at = bytes.findIndex((byte, place) => byte !== asUtf8[place]);
  const lines = bytes.toString('utf8', 0, at).split(/\r\n|\r|\n/);
  const byte = bytes.subarray(at, at + 1);
  throw new UsageError(
    `${name}:${lines.length}:${lines.at(-1)!.length + 1}: byte 0x${byte.toString('hex')} is not UTF-8. ` +
      `The file is probably Windows-1252 (Latin-1), where it is "${new TextDecoder('windows-1252').decode(byte)}". Save it as UTF-8.`,
  );
}
