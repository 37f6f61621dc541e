/**
 * Converts between a program's keys and values, and those of the simulated LevelDB. There a key is
 * a string with one character for each byte, so that strings compare as LevelDB's keys do.
 */
import { Buffer } from 'node:buffer';
import type { KeyCoding } from '../../../../../sim/src/index.ts';

/** A key or a value, as abstract-level has encoded it. */
export type Encoded = string | Uint8Array;

const viewOf = (bytes: Uint8Array, length = bytes.length): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, length);

export const BINARY_KEYS = {
  encode: (key: string): Buffer => Buffer.from(key, 'latin1'),
  decode: (bytes: Uint8Array, length?: number): string => viewOf(bytes, length).toString('latin1'),
} satisfies KeyCoding;

const isAscii = (text: string): boolean => Buffer.byteLength(text) === text.length;

/** Copies a key or value to bytes. Like the real addon, treats any other type as empty. */
export function bytesOf(given: Encoded): Uint8Array {
  if (typeof given === 'string') return Buffer.from(given);
  return ArrayBuffer.isView(given) ? new Uint8Array(given) : new Uint8Array(0);
}

export function keyOf(given: Encoded): string {
  return typeof given === 'string' && isAscii(given) ? given : BINARY_KEYS.decode(bytesOf(given));
}

/** Converts bytes to a string, or to a Buffer that is a copy. */
export function encoded(bytes: Uint8Array, isText: boolean): Encoded {
  return isText ? viewOf(bytes).toString() : viewOf(new Uint8Array(bytes));
}

export function encodedKey(key: string, isText: boolean): Encoded {
  return isText && isAscii(key) ? key : encoded(BINARY_KEYS.encode(key), isText);
}
