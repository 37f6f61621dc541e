/** A minimal gRPC and protobuf client for etcd, whose JSON API would send more bytes. */
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import type { Socket } from 'node:net';

/** Node's default HTTP/2 window of 64 KiB would throttle downloads at high latency. */
const WINDOW_BYTES = 16 << 20;
const PREFIX_BYTES = 5;

type Field = bigint | Uint8Array;
export type Message = Readonly<Record<number, Field | undefined>>;

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  for (; value >= 128n; value >>= 7n) bytes.push(Number(value & 127n) | 128);
  return Buffer.from([...bytes, Number(value)]);
}

function encode(message: Message): Buffer {
  const parts = Object.entries(message).flatMap(([number, value]) =>
    typeof value === 'bigint'
      ? [varint(BigInt(number) << 3n), varint(value)]
      : [varint((BigInt(number) << 3n) | 2n), varint(BigInt(value!.length)), value!],
  );
  return Buffer.concat(parts);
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
    const stream = session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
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

    const body = encode(request);
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(body.length, 1);
    stream.end(Buffer.concat([prefix, body]));
  });
}
