/** A minimal gRPC and protobuf client for etcd, whose JSON API would send more bytes. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import type { Socket } from 'node:net';

/** Node's default HTTP/2 window of 64 KiB would throttle downloads at high latency. */
const WINDOW_BYTES = 16 << 20;
const PREFIX_BYTES = 5;

/** A list is a repeated field. Decoding gives only numbers and bytes, and the last of a list. */
type Field = bigint | Uint8Array | string | Message | readonly Message[];
export interface Message {
  readonly [number: number]: Field | undefined;
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  for (; value >= 128n; value >>= 7n) bytes.push(Number(value & 127n) | 128);
  return Buffer.from([...bytes, Number(value)]);
}

function encode(message: Message): Buffer {
  const fields = Object.entries(message) as [string, Field][];
  return Buffer.concat(fields.flatMap(([number, value]) => encodeField(BigInt(number), value)));
}

function encodeField(number: bigint, value: Field): Uint8Array[] {
  if (typeof value === 'bigint') return [varint(number << 3n), varint(value)];
  if (typeof value === 'string') return encodeField(number, Buffer.from(value));
  if (Array.isArray(value)) return value.flatMap((one: Message) => encodeField(number, one));
  const bytes = value instanceof Uint8Array ? value : encode(value);
  return [varint((number << 3n) | 2n), varint(BigInt(bytes.length)), bytes];
}

function framed(message: Message): Buffer {
  const body = encode(message);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
}

/** A `method` without a package is one of etcd's main services. */
function begin(session: ClientHttp2Session, method: string): ClientHttp2Stream {
  return session.request({
    ':method': 'POST',
    ':path': method.includes('.') ? `/${method}` : `/etcdserverpb.${method}`,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
}

/** Sends one request, and passes on each message of the answer until the session ends. */
export function openStream(
  session: ClientHttp2Session,
  method: string,
  request: Message,
  onMessage: (message: Message) => void,
): void {
  let unread = Buffer.alloc(0);
  const stream = begin(session, method).on('error', () => {});
  stream.on('data', (part: Buffer) => {
    unread = Buffer.concat([unread, part]);
    while (unread.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + unread.readUInt32BE(1);
      if (unread.length < end) return;
      onMessage(decode(unread.subarray(PREFIX_BYTES, end)));
      unread = unread.subarray(end);
    }
  });
  stream.write(framed(request));
}

export function decode(bytes: Uint8Array): Message {
  const message: Record<number, Field> = {};
  let at = 0;
  const read = (): bigint => {
    let value = 0n;
    for (let shift = 0n, byte = 128; byte >= 128; shift += 7n) {
      byte = bytes[at++]!;
      value |= BigInt(byte & 127) << shift;
    }
    return value;
  };
  while (at < bytes.length) {
    const key = Number(read());
    const value = read();
    const length = key % 8 === 2 ? Number(value) : null;
    message[key >> 3] = length === null ? value : bytes.subarray(at, at + length);
    at += length ?? 0;
  }
  return message;
}

export function openSession(socket: Socket): ClientHttp2Session {
  const session = connect('http://127.0.0.1', {
    createConnection: () => socket.setNoDelay(true),
    settings: { initialWindowSize: WINDOW_BYTES },
    maxSessionMemory: 1000,
  });
  return session
    .on('error', () => {})
    .on('connect', () => session.setLocalWindowSize(WINDOW_BYTES));
}

/** Resolves with the first message of the answer, once the last one has arrived. */
export function call(
  session: ClientHttp2Session,
  method: string,
  request: Message,
  timeout?: number,
): Promise<Message> {
  return new Promise((resolve, reject) => {
    const stream = begin(session, method);
    if (timeout !== undefined) {
      const timer = setTimeout(() => {
        reject(new Error(`no answer within ${timeout} ms`));
        stream.close(constants.NGHTTP2_CANCEL);
      }, timeout);
      stream.on('close', () => clearTimeout(timer));
    }
    const parts: Buffer[] = [];
    const outcome: Record<string, unknown> = {};
    const note = (headers: object): unknown => Object.assign(outcome, headers);
    stream.on('response', note).on('trailers', note).on('error', reject);
    stream.on('data', (part: Buffer) => parts.push(part));
    stream.on('close', () => {
      const answer = Buffer.concat(parts);
      if (outcome['grpc-status'] === '0')
        resolve(decode(answer.subarray(PREFIX_BYTES, PREFIX_BYTES + answer.readUInt32BE(1))));
      else reject(new Error(String(outcome['grpc-message'] ?? 'the connection was closed')));
    });

    stream.end(framed(request));
  });
}
