/**
 * A row of a table as it is stored: `[version, value, ...entries]`. It lists its own index entries,
 * so they can be removed after the function that computed them has changed.
 */
import { decodeOrThrow, encode } from '../../../../codec/src/index.ts';

export interface StoredRow {
  /** The version of the definition that wrote it. */
  readonly version: number;
  readonly value: Uint8Array;
  /** Each is the encoded name of an index, followed by the encoded key in it. */
  readonly entries: readonly string[];
}

export function encodeStored({ version, value, entries }: StoredRow): Uint8Array {
  return encode([version, value, ...entries]);
}

export function decodeStored(bytes: Uint8Array): StoredRow {
  const [version, value, ...entries] = decodeOrThrow(bytes) as [number, Uint8Array, ...string[]];
  return { version, value, entries };
}

export const isSameBytes = (one: Uint8Array | undefined, other: Uint8Array | undefined): boolean =>
  one === other || (one !== undefined && other !== undefined && Buffer.compare(one, other) === 0);
