/**
 * Passes frames through the production decoder, as a stream of bytes that may arrive in pieces. In
 * runs with bytes, members and clients receive only its output. Checks S22.frame: a frame arrives
 * as it was sent, and an invalid one is refused.
 */

import {
  allocate,
  copyBytes,
  decodeOrThrow,
  encodeAfter,
} from '../../../packages/codec/src/index.ts';
import {
  type Frame,
  FrameDecoder,
  type FrameError,
  HEADER_BYTES,
  sealFrame,
} from '../../../packages/wire/src/index.ts';
import { isSame } from '../values/equality.ts';
import type { Text } from '../violations/text.ts';
import { msg } from '../violations/text.ts';
import type { Violation } from '../violations/violation.ts';
import { violated } from '../violations/violation.ts';

/** Every frame arrives in pieces, and one in this many then also as a whole. */
const WHOLE_ONE_IN = 8;
/** Frames up to this size are sent in pieces twice. Checksums of larger ones take too long. */
const SMALL = 256;
const CHECKSUM_AT = 8;
/** Added to a frame kind, this gives a kind that does not exist. */
const UNKNOWN = 64;

/** Decodes a frame from a stream, with a size limit that it just meets. */
export function fromStream(bytes: Uint8Array): Frame | FrameError {
  const decoder = new FrameDecoder(Math.max(0, bytes.length - HEADER_BYTES));
  const pieces = piecesOf(bytes);
  const copies = pieces.length - 1;
  let count = 0;
  let last: Frame | undefined;
  for (let n = 0; n < pieces.length; n += 1) {
    const { frames, error } = decoder.push(pieces[n]!);
    if (error !== null) return error;
    count += frames.length;
    if (frames.length > 0) last = frames[frames.length - 1];
  }

  if (last !== undefined && count === copies) return last;
  return { ok: false, code: 'TRUNCATED', reason: `${count} frames came` };
}

/**
 * Cuts a frame at a random point. A small one is then sent twice, so that one piece has the end
 * of the first and the start of the second. Each piece but the first completes one copy.
 */
function piecesOf(frame: Uint8Array): readonly Uint8Array[] {
  const word = randomWordOf(frame);
  const cut = (word >>> 3) % Math.max(1, frame.length);
  const beginning = copyBytes(frame, 0, cut);
  const end = copyBytes(frame, cut);
  const pieces = frame.length > SMALL ? [beginning, end] : [beginning, joined(end, beginning), end];
  if (word % WHOLE_ONE_IN === 1) pieces.push(frame);
  return pieces;
}

/** A frame's checksum, which serves as a random number here. */
function randomWordOf(frame: Uint8Array): number {
  let word = 0;
  for (let at = CHECKSUM_AT; at < CHECKSUM_AT + 4; at += 1) word = word * 256 + (frame[at] ?? 1);
  return word;
}

function joined(one: Uint8Array, other: Uint8Array): Uint8Array {
  const both = allocate(one.length + other.length);
  both.set(one);
  both.set(other, one.length);
  return both;
}

/** What a receiver reads from a frame. */
export type Read<M> = { readonly ok: true; readonly message: M } | FrameError;

/**
 * Returns a message as its receiver decodes it. Checks that it is unchanged, and sometimes that an
 * invalid variant is refused. For `free` see `malformedFrame`.
 */
export function roundTrip<M>(
  sent: M,
  bytes: Uint8Array,
  read: (frame: Frame) => Read<M>,
  free = -1,
): M {
  const received = readWith(bytes, read);
  if (!received.ok) throw broken(sent, `was refused: ${received.reason}`);
  if (!isSame(sent, received.message))
    throw broken(sent, 'was decoded as a different message than was sent');
  const word = randomWordOf(bytes);
  if (word % 4 === 0 && readWith(malformedFrame(bytes, word >>> 2, free), read).ok) {
    throw broken(sent, 'was accepted although one of its fields was invalid');
  }
  return received.message;
}

function readWith<M>(bytes: Uint8Array, read: (frame: Frame) => Read<M>): Read<M> {
  const frame = fromStream(bytes);
  return frame.ok ? read(frame) : frame;
}

function broken(sent: unknown, what: string): Violation {
  return frameViolation(msg`a frame ${what}: ${JSON.stringify(sent)}`);
}

/** The violation for a frame that was decoded wrongly, here or on a link of the network. */
export function frameViolation(message: Text): Violation {
  return violated('S22.frame', message);
}

/**
 * Returns a frame with a valid checksum that no correct program sends: it has an unknown kind, one
 * field too many, or an impossible value. `free` is the position of a field that accepts any value,
 * or -1.
 */
export function malformedFrame(frame: Uint8Array, word: number, free = -1): Uint8Array {
  const message = [...fieldsOf(frame)];
  if (word % 16 === 0) return framed(frame[2]! + UNKNOWN, message);
  const at = (word >>> 4) % (message.length + 1);
  if (at === message.length || at === free) message.push(null);
  else if (typeof message[at] === 'number' && word % 2 === 0) message[at] = -1;
  else message[at] = illTyped(message[at], word >>> 8);
  return framed(frame[2]!, message);
}

export const fieldsOf = (frame: Uint8Array) =>
  decodeOrThrow(frame.subarray(HEADER_BYTES)) as readonly unknown[];

export const framed = (kind: number, fields: readonly unknown[]): Uint8Array =>
  sealFrame(kind, encodeAfter(HEADER_BYTES, fields));

/**
 * Returns a value of another type. In a list it changes one element, since each has its own type.
 */
function illTyped(value: unknown, word: number): unknown {
  if (Array.isArray(value) && value.length > 0 && word % 4 > 0) {
    const at = (word >>> 2) % value.length;
    return value.with(at, illTyped(value[at], word >>> 4));
  }
  if (typeof value === 'number') return [0.5, `${value}`][word % 2];
  return typeof value === 'string' ? 0.5 : `${word}`;
}
