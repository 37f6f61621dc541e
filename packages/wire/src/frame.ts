/**
 * Frames separate the messages in a stream of bytes, and detect damage. The peer protocol and the
 * client protocol both use them.
 *
 * | bytes | content |
 * | --- | --- |
 * | 0 | magic, 0x5D |
 * | 1 | version |
 * | 2 | kind |
 * | 3 | reserved, 0 |
 * | 4-7 | length of the payload |
 * | 8-11 | CRC32C of bytes 0-7 and the payload |
 * | from 12 | payload |
 *
 * All integers are big-endian. The length is checked against the limit before memory is allocated,
 * and the payload is used only after its checksum was verified. No input makes this code throw.
 */
import { allocate, copyBytes, copyInto, crc32c } from '../../codec/src/index.ts';
import { foreignProtocol } from './foreign.ts';
import { type FrameError, frameError } from './validation.ts';

export const MAGIC = 0x5d;
/** The version of frames and of every payload in them. */
export const WIRE_VERSION = 1;
export const HEADER_BYTES = 12;
/** The default limit for a payload. */
export const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024;

/** Kinds of payloads. Below 16: between members; from 16 on: between a client and a member. */
export const FRAME_KIND = {
  handshake: 1,
  peer: 2,
  proof: 3,
  refusal: 4,
  addressUpdate: 5,
  hello: 16,
  welcome: 17,
  request: 18,
  reply: 19,
  credit: 20,
  goodbye: 21,
  event: 22,
  cancel: 23,
  cluster: 24,
  receipt: 25,
  part: 26,
  /** Between the members and clients of a user's protocol. */
  packet: 32,
} as const;

export interface Frame {
  readonly ok: true;
  /** Not checked against FRAME_KIND: the reader of the payload reports WRONG_KIND. */
  readonly kind: number;
  /** Belongs to the receiver, and is never written to again. */
  readonly payload: Uint8Array;
}

/**
 * Writes the header into `frame`, whose first HEADER_BYTES are free and whose rest is the payload.
 * Returns `frame`.
 */
export function sealFrame(kind: number, frame: Uint8Array): Uint8Array {
  return sealHead(kind, frame, frame.length);
}

/**
 * Like `sealFrame`, for the first part of a frame of `length` bytes. The checksum covers only that
 * part.
 */
export function sealHead(kind: number, frame: Uint8Array, length: number): Uint8Array {
  frame[0] = MAGIC;
  frame[1] = WIRE_VERSION;
  frame[2] = kind;
  frame[3] = 0;
  writeUint32(frame, 4, length - HEADER_BYTES);
  writeUint32(frame, 8, checksum(frame, 0, frame.length));
  return frame;
}

export const readChecksum = (frame: Uint8Array): number => readUint32(frame, 8);
export const writeChecksum = (frame: Uint8Array, sum: number): void => writeUint32(frame, 8, sum);

/** Creates a frame with a copy of `payload`. */
export function encodeFrame(kind: number, payload: Uint8Array): Uint8Array {
  const frame = allocate(HEADER_BYTES + payload.length);
  frame.set(payload, HEADER_BYTES);
  return sealFrame(kind, frame);
}

/** Decodes exactly one frame: for datagrams, files and the simulator. Streams use FrameDecoder. */
export function decodeFrame(bytes: Uint8Array, maxPayload = MAX_PAYLOAD_BYTES): Frame | FrameError {
  return validateFrame(bytes, maxPayload) ?? openFrame(bytes, 0, bytes.length);
}

/**
 * Checks that `bytes` are exactly one intact frame, without copying, and returns the error or null.
 * A valid frame has the kind `kindOf(bytes)`, and its payload begins at HEADER_BYTES.
 */
export function validateFrame(
  bytes: Uint8Array,
  maxPayload = MAX_PAYLOAD_BYTES,
): FrameError | null {
  const bad = validateHeader(bytes, 0, bytes.length, maxPayload);
  if (bad !== null) return bad;
  const end = HEADER_BYTES + readUint32(bytes, 4);
  if (bytes.length < end) return frameError('TRUNCATED', `${end - bytes.length} bytes are missing`);
  if (bytes.length > end)
    return frameError('TRAILING', `${bytes.length - end} bytes follow the frame`);
  return verifyChecksum(bytes, 0, end);
}

export const kindOf = (frame: Uint8Array): number => frame[2]!;

interface Pushed {
  readonly frames: readonly Frame[];
  readonly error: FrameError | null;
}

/**
 * Splits a stream into frames, however the network divided it. After an error all further input is
 * refused, because the start of the next frame is unknown.
 */
export class FrameDecoder {
  #maxPayload: number;
  /**
   * Bytes [0, #length) of an unfinished frame. The buffer grows with the bytes received, not with
   * the length in a header.
   */
  #buffer: Uint8Array = EMPTY;
  #length = 0;
  #error: FrameError | null = null;

  constructor(maxPayload = MAX_PAYLOAD_BYTES) {
    this.#maxPayload = maxPayload;
  }

  /** How many bytes of an unfinished frame have arrived. */
  get pendingBytes(): number {
    return this.#length;
  }

  /** Changes the limit for payloads from the next `push` on. */
  limit(maxPayload: number): void {
    this.#maxPayload = maxPayload;
  }

  /**
   * Returns the frames that `chunk` completed, in order, and the error that ended the stream, if
   * any. `chunk` may be reused afterwards.
   */
  push(chunk: Uint8Array): Pushed {
    const frames: Frame[] = [];
    if (this.#error !== null) return { frames, error: this.#error };

    const length = this.#length + chunk.length;
    const bytes = this.#length > 0 ? this.#append(chunk) : chunk;
    let from = 0;
    while (from < length) {
      const error = validateHeader(bytes, from, length, this.#maxPayload);
      if (error !== null) {
        if (error.code !== 'TRUNCATED') this.#error = error;
        break;
      }
      const end = from + HEADER_BYTES + readUint32(bytes, from + 4);
      if (end > length) break;
      this.#error = verifyChecksum(bytes, from, end);
      if (this.#error !== null) break;
      frames.push(openFrame(bytes, from, end));
      from = end;
    }

    this.#keep(bytes, from, length);
    return { frames, error: this.#error };
  }

  #append(chunk: Uint8Array): Uint8Array {
    const length = this.#length + chunk.length;
    if (length > this.#buffer.length) {
      // Doubles the size, so that a large frame in many chunks is not copied once per chunk.
      const larger = allocate(Math.max(length, 2 * this.#buffer.length));
      copyInto(larger, 0, this.#buffer, 0, this.#length);
      this.#buffer = larger;
    }
    copyInto(this.#buffer, this.#length, chunk, 0, chunk.length);
    this.#length = length;
    return this.#buffer;
  }

  #keep(bytes: Uint8Array, from: number, end: number): void {
    if (this.#error !== null || from === end) {
      this.#buffer = EMPTY;
      this.#length = 0;
    } else if (from > 0 || this.#length === 0) {
      this.#buffer = copyBytes(bytes, from, end);
      this.#length = this.#buffer.length;
    }
  }
}

const EMPTY = new Uint8Array(0);

/**
 * Validates as much of the header at `from` as has arrived. Returns TRUNCATED if it is valid but
 * incomplete.
 */
function validateHeader(
  bytes: Uint8Array,
  from: number,
  to: number,
  maxPayload: number,
): FrameError | null {
  const available = to - from;
  if (available >= 1 && bytes[from] !== MAGIC) {
    const found = frameError(
      'BAD_MAGIC',
      `a frame must begin with the byte ${MAGIC}, not with ${bytes[from]}`,
    );
    const protocol = foreignProtocol(bytes, from);
    if (protocol === '') return found;
    return { ...found, reason: `the other side speaks ${protocol}`, protocol };
  }
  if (available >= 2 && bytes[from + 1] !== WIRE_VERSION) {
    const version = bytes[from + 1];
    return frameError(
      'BAD_VERSION',
      `the sender speaks version ${version} of the wire protocol, but the receiver speaks version ${WIRE_VERSION}`,
    );
  }
  if (available >= 4 && bytes[from + 3] !== 0) {
    return frameError('BAD_HEADER', 'the reserved byte of the header is set');
  }
  if (available >= 8 && readUint32(bytes, from + 4) > maxPayload) {
    const length = readUint32(bytes, from + 4);
    return frameError(
      'TOO_LARGE',
      `a payload of ${length} bytes exceeds the limit of ${maxPayload}`,
    );
  }
  if (available < HEADER_BYTES) return frameError('TRUNCATED', 'the bytes end inside a header');
  return null;
}

/** The only check for damage in transit: every frame of both protocols passes through it. */
function verifyChecksum(bytes: Uint8Array, from: number, to: number): FrameError | null {
  if (readUint32(bytes, from + 8) !== checksum(bytes, from, to)) {
    return frameError('BAD_CHECKSUM', 'the frame was damaged on the way');
  }
  return null;
}

function openFrame(bytes: Uint8Array, from: number, to: number): Frame {
  return { ok: true, kind: bytes[from + 2]!, payload: copyBytes(bytes, from + HEADER_BYTES, to) };
}

/** Covers everything in the frame but the checksum itself. */
function checksum(bytes: Uint8Array, from: number, to: number): number {
  return crc32c(bytes, crc32c(bytes, 0, from, from + 8), from + HEADER_BYTES, to);
}

function readUint32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0
  );
}

function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}
