/** How the simulator recognises a protocol, and frames its messages. */

import { crc32c, decode, encodeAfter, tryEncode } from '../../../packages/codec/src/index.ts';
import type { Wire } from '../engine/wire.ts';
import { shown } from '../values/show.ts';
import type { Protocol } from './protocol.ts';

/** Distinguishes a user's protocol from a user's state machine. */
export function isProtocol(own: object): own is Protocol {
  return 'member' in own;
}

export const CLIENT_TYPES = ['ClientRequest', 'ClientReply'] as const;

const CHECKSUM_BYTES = 4;

/**
 * The frame format of a protocol: encoded values with a checksum, so that damage is always
 * detected.
 */
export function wireOf({ messages }: Pick<Protocol, 'messages'>): Wire {
  const types: readonly string[] = [...CLIENT_TYPES, ...messages];
  const numbers = new Map(types.map((type, number) => [type, number]));
  return {
    types,
    numberOf: (type) => {
      const number = numbers.get(type);
      if (number === undefined) throw new Error(`no link carries ${type}`);
      return number;
    },
    encode: (message) => {
      const bytes = encodeAfter(CHECKSUM_BYTES, message);
      const sum = crc32c(bytes, 0, CHECKSUM_BYTES);
      for (let n = 0; n < CHECKSUM_BYTES; n += 1) bytes[n] = (sum >>> (8 * n)) & 0xff;
      return bytes;
    },
    sizeOf,
    decode: (bytes) => {
      if (bytes.length < CHECKSUM_BYTES) return { ok: false, reason: 'shorter than its checksum' };
      const sum = crc32c(bytes, 0, CHECKSUM_BYTES);
      for (let n = 0; n < CHECKSUM_BYTES; n += 1) {
        if (bytes[n] !== ((sum >>> (8 * n)) & 0xff))
          return { ok: false, reason: 'its checksum differs' };
      }
      const decoded = decode(bytes, CHECKSUM_BYTES);
      return decoded.ok ? { ok: true, message: decoded.value } : decoded;
    },
  };
}

/** A message's size in bytes. It is estimated for clients' values that cannot be encoded. */
export function sizeOf(message: unknown): number {
  const encoded = tryEncode(message);
  return CHECKSUM_BYTES + (encoded.ok ? encoded.bytes : shown(message, Infinity)).length;
}
