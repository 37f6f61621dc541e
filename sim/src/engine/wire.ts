/**
 * The message types of a run, and their frames if messages are encoded. Raft uses the production
 * codec; each user's protocol has its own (protocol/).
 */
import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import { PeerEncoder, readPeerFrame } from '../../../packages/wire/src/index.ts';
import { isSame } from '../values/equality.ts';
import { contradictory } from './contradictions.ts';
import { fieldsOf, framed, fromStream, malformedFrame } from './frames.ts';
import { LINK_TYPES, typeNumber } from './link.ts';

export type Decoded =
  | { readonly ok: true; readonly message: unknown }
  | { readonly ok: false; readonly reason: string };

export interface Wire {
  /**
   * The order defines the numbers of the types, which are part of the keys of random draws.
   * Includes ClientRequest and ClientReply.
   */
  readonly types: readonly string[];
  /** Position of a type in `types`; throws for an unknown one. */
  numberOf(type: string): number;
  encode(message: unknown): Uint8Array;
  /** The bytes of a message on a link with limited bandwidth. Default: those of its frame. */
  sizeOf?(message: unknown): number;
  /** Whether the sender blocks when the queue is full, so that this message is never dropped. */
  hasFlowControl?(message: unknown): boolean;
  /** Whether this message is exempt from being dropped when the link is over capacity. */
  isSpared?(message: unknown, capacity: number): boolean;
  /** Must refuse every frame that was changed. */
  decode(bytes: Uint8Array): Decoded;
  /**
   * Returns an invalid frame with a valid checksum; `word` is random. Without it, frames are only
   * damaged.
   */
  misspoken?(frame: Uint8Array, word: number): Uint8Array;
  /** Whether a message arrived as it was sent. Absent if the receiver checks that itself. */
  isSame?(sent: unknown, received: unknown): boolean;
}

/** Creates the wire for one run. It cannot be shared, since its encoder caches the last message. */
export function raftWire(): Wire {
  const encoder = new PeerEncoder();
  return {
    types: LINK_TYPES,
    numberOf: typeNumber,
    encode: (message) => encoder.encode(message as MemberMessage),
    decode: (bytes) => {
      const frame = fromStream(bytes);
      return frame.ok ? readPeerFrame(frame) : frame;
    },
    misspoken: (frame, word) => {
      const fields = word % 2 === 0 ? contradictory(fieldsOf(frame), word >>> 1) : null;
      return fields === null ? malformedFrame(frame, word >>> 1) : framed(frame[2]!, fields);
    },
    isSame,
  };
}
