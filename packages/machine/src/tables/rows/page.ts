/** A page of the tree, and its bytes: the kind, the number of keys, the words, and the keys. */
import { AFTER } from './keys.ts';

/** The 32-bit words that a page holds for each key. */
export const WORDS = 3;

export interface Page {
  readonly isLeaf: boolean;
  /** In a branch, the lowest key that each child may hold. */
  readonly keys: string[];
  /** In a leaf, the summary of each row. In a branch, the id and the checksum of each child. */
  readonly words: number[];
}

const HEAD_BYTES = 2;

export function encodePage({ isLeaf, keys, words }: Page): Uint8Array {
  const text = keys.join(AFTER);
  const textAt = HEAD_BYTES + 4 * words.length;
  const bytes = Buffer.allocUnsafeSlow(textAt + text.length);
  bytes[0] = Number(isLeaf);
  bytes[1] = keys.length;
  const view = new DataView(bytes.buffer, bytes.byteOffset + HEAD_BYTES);
  for (let at = 0; at < words.length; at += 1) view.setInt32(4 * at, words[at]!);
  bytes.write(text, textAt, 'latin1');
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function decodePage(bytes: Uint8Array): Page {
  const { buffer, byteOffset, length } = bytes;
  const count = WORDS * bytes[1]!;
  const view = new DataView(buffer, byteOffset + HEAD_BYTES);
  const words: number[] = [];
  for (let at = 0; at < count; at += 1) words.push(view.getInt32(4 * at));
  const text = Buffer.from(buffer, byteOffset, length).toString('latin1', HEAD_BYTES + 4 * count);
  return { isLeaf: bytes[0] === 1, keys: count === 0 ? [] : text.split(AFTER), words };
}
