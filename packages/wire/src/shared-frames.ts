/**
 * Frames that share the bytes of an event's value. Each watcher needs a frame of its own, with its
 * request id and checksum, but a large value is not copied for each watcher.
 */
import {
  allocate,
  copyInto,
  crc32c,
  crc32cChange,
  encode,
  encodeAfter,
} from '../../codec/src/index.ts';
import type { Lane } from './client.ts';
import { bytePort, type FlowPort } from './client-flow.ts';
import {
  FRAME_KIND,
  HEADER_BYTES,
  MAX_PAYLOAD_BYTES,
  readChecksum,
  sealFrame,
  sealHead,
  writeChecksum,
} from './frame.ts';

interface SplitFrame {
  readonly head: Uint8Array;
  readonly tail: Uint8Array;
  readonly length: number;
}

export type OutgoingFrame = Uint8Array | SplitFrame;

/** A value of up to this many bytes is cheaper to copy than to write separately. */
const COPY_BYTES = 4096;
/** The maximum encoded size of an event's array header, request id and index. */
const MAX_EVENT_HEAD = 19;
/** In CBOR, setting this bit turns the integer n into the header of a string of n bytes. */
const BYTE_STRING = 0x40;

/** Throws a CodecError for a value that an event cannot hold. Returns null if it is too large. */
export function encodeEventValue(value: unknown): Uint8Array | null {
  // Wrap the value in an array as the event will, since that counts towards the nesting limit.
  const bytes = encode([value]);
  return bytes.length + MAX_EVENT_HEAD > MAX_PAYLOAD_BYTES ? null : bytes;
}

const checksums = new WeakMap<Uint8Array, number>();

/** Builds the frame for one event. `value` must be the result of `encodeEventValue`. */
export function eventFrame(requestId: number, index: number, value: Uint8Array): OutgoingFrame {
  const head = encodeAfter(HEADER_BYTES, [requestId, index, null]);
  // Replace the encoded null by the value, without the value's one-byte array header.
  if (value.length <= COPY_BYTES) {
    const frame = allocate(head.length + value.length - 2);
    frame.set(value, head.length - 2);
    copyInto(frame, 0, head, 0, head.length - 1);
    return sealFrame(FRAME_KIND.event, frame);
  }
  const checksum = checksums.get(value) ?? crc32c(value, 0, 1);
  checksums.set(value, checksum);
  return splitFrame(FRAME_KIND.event, head.subarray(0, -1), value.subarray(1), checksum);
}

/** Like `bytePort`, but `write` may get a frame in two pieces, `head` and `tail`. */
export function sharingPort(
  now: () => number,
  write: (head: Uint8Array, tail?: Uint8Array) => void,
): FlowPort<OutgoingFrame> {
  const whole = bytePort(now, write);
  return {
    now,
    write: (frame) => (ArrayBuffer.isView(frame) ? write(frame) : write(frame.head, frame.tail)),
    writePart(frame, lane, from, to) {
      if (ArrayBuffer.isView(frame)) return whole.writePart(frame, lane, from, to);
      const part = partOf(frame, lane, from, to);
      write(part.head, part.tail);
      return part.length;
    },
    writeReceipt: whole.writeReceipt,
  };
}

function partOf({ head, tail }: SplitFrame, lane: Lane, from: number, to: number): SplitFrame {
  const start = encodeAfter(HEADER_BYTES, [lane, to - from]);
  start[HEADER_BYTES + 2]! |= BYTE_STRING;
  const shared = tail.subarray(Math.max(0, from - head.length), Math.max(0, to - head.length));
  const own = joined(start, head.subarray(from, to));
  return splitFrame(FRAME_KIND.part, own, shared, crc32c(shared));
}

function splitFrame(kind: number, head: Uint8Array, tail: Uint8Array, ofTail: number): SplitFrame {
  const length = head.length + tail.length;
  const ofHead = readChecksum(sealHead(kind, head, length));
  // Starting a CRC from an earlier checksum has the same effect as XORing that checksum into the
  // first four bytes of the data. So the checksums of head and tail can be combined without reading
  // the tail again.
  let sum = ofTail;
  if (tail.length < 4) sum = crc32c(tail, ofHead);
  else for (let n = 0; n < 4; n += 1) sum ^= crc32cChange(ofHead >>> (8 * n), tail.length - 1 - n);
  writeChecksum(head, sum >>> 0);
  return { head, tail, length };
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = allocate(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}
