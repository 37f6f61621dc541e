/**
 * The conversation with a server's driver (native/driver). A request is a sequence of frames that
 * ends with `run`, `execute` or `save`; the reply is a sequence of frames too. A frame is three
 * 32-bit numbers (type, id, length) and that many bytes.
 */

const LETTERS = {
  /** Kills the server, and restores its files from the template. */
  reset: 'R',
  /** A path with a terminating zero. */
  folder: 'M',
  /** A path with a terminating zero, and the file's contents. */
  file: 'W',
  /** The id is the seed. The bytes are the machine's address, and further arguments. */
  start: 'S',
  /** Runs the command to its end, without turns. */
  execute: 'X',
  signal: 'I',
  kill: 'K',
  /** The id is the share of the unflushed log that survives, in ppm. */
  powerLoss: 'P',
  /** A connection from or to the address in the bytes. */
  open: 'O',
  data: 'D',
  end: 'E',
  close: 'C',
  /** Allows the server to send more bytes on a connection. */
  credit: 'A',
  /** From the server: a flush begins. To the server: it is complete. */
  flush: 'F',
  /** Sets the monotonic and the wall clock, and lets the server run until it waits. */
  run: 'G',
  /** Asks for the server's files, as `folder` and `file` frames. */
  save: 'V',
  output: 'L',
  /** The process of this connection was signalled by that of the connection in the bytes. */
  woken: 'U',
  /** The process of this connection has written to the server's log. */
  wroteLog: 'N',
  exited: 'Q',
  /** When the server must run again, by its monotonic clock. */
  deadline: 'T',
  failed: '!',
} as const;

export type FrameType = keyof typeof LETTERS;

const TYPES = new Map(
  Object.entries(LETTERS).map(([type, letter]) => [letter.charCodeAt(0), type as FrameType]),
);

export interface Frame {
  readonly type: FrameType;
  readonly id: number;
  readonly bytes: Buffer;
}

/** Answers requests: a driver, or the recording of one. */
export interface ServerLink {
  exchange(request: Buffer): Buffer;
}

/** The server cannot be used. The message names the remedy. */
export class ServerError extends Error {
  override readonly name = 'ServerError';
}

const HEADER_BYTES = 12;
const NOTHING = new Uint8Array(0);

export function frame(type: FrameType, id = 0, bytes: Uint8Array = NOTHING): Buffer {
  const encoded = Buffer.allocUnsafe(HEADER_BYTES + bytes.length);
  encoded.writeUInt32LE(LETTERS[type].charCodeAt(0), 0);
  encoded.writeUInt32LE(id, 4);
  encoded.writeUInt32LE(bytes.length, 8);
  encoded.set(bytes, HEADER_BYTES);
  return encoded;
}

export function framesOf(bytes: Buffer): Frame[] {
  const frames: Frame[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + HEADER_BYTES + bytes.readUInt32LE(at + 8);
    frames.push({
      type: TYPES.get(bytes.readUInt32LE(at))!,
      id: bytes.readUInt32LE(at + 4),
      bytes: bytes.subarray(at + HEADER_BYTES, end),
    });
    at = end;
  }
  return frames;
}

export interface Address {
  /** An IPv4 address. */
  readonly host: string;
  readonly port: number;
}

export function encodeAddress({ host, port }: Address): Buffer {
  return Buffer.from([...host.split('.').map(Number), port >> 8, port & 0xff]);
}

export function decodeAddress(bytes: Buffer): Address {
  return { host: bytes.subarray(0, 4).join('.'), port: bytes.readUInt16BE(4) };
}

export function encodeWords(words: readonly string[]): Buffer {
  return Buffer.from(words.map((word) => `${word}\0`).join(''));
}

export function startFrame(seed: number, address: Address, words: readonly string[]): Buffer {
  return frame('start', seed, Buffer.concat([encodeAddress(address), encodeWords(words)]));
}

export function fileFrame(path: string, contents: Uint8Array = NOTHING): Buffer {
  return frame('file', 0, Buffer.concat([encodeWords([path]), contents]));
}

export function folderFrame(path: string): Buffer {
  return frame('folder', 0, encodeWords([path]));
}

export function creditFrame(connection: number, bytes: number): Buffer {
  return frame('credit', connection, new Uint8Array(Uint32Array.of(bytes).buffer));
}

/** Both times are in microseconds. */
export function runFrame(monotonic: number, wallClock: number): Buffer {
  return frame('run', 0, new Uint8Array(Float64Array.of(monotonic, wallClock).buffer));
}
