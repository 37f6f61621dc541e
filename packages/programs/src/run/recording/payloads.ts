/** Describes what programs write to connections. */
import { PostgresSession } from '../../servers/sessions/postgres-session.ts';
import { RedisSession } from '../../servers/sessions/redis-session.ts';
import type { Session } from '../../servers/sessions/session.ts';

export interface Payload {
  /** A word such as `GET` or `200`. The report gives each one a colour. */
  readonly type: string;
  /** Searched for the values of operations, and shown in shortened form. */
  readonly detail: string;
}

/**
 * Describes one write, which is never split. It is created for one connection, so it may keep
 * state. Returns null for what tells nothing, such as pings.
 */
export type Decoder = (bytes: Buffer, isFromClient: boolean) => Payload | null;

/** Only the start of a large write is read. */
export const MAX_BYTES = 4096;

const leadingText = (bytes: Buffer): string => bytes.toString('latin1', 0, MAX_BYTES);
const printable = (text: string): string => text.replace(/[^\x20-\x7e]+/g, ' ').trim();

const isText = (text: string): boolean => !/[^\t\n\r\x20-\xff]/.test(text);
const stringsIn = (text: string): string[] => text.match(/[\x20-\x7e]{6,}/g) ?? [];

/** Text as it is, and of other data the size and the longer strings in it. */
export function plainData(bytes: Buffer): Payload {
  const text = leadingText(bytes);
  const detail = isText(text)
    ? printable(text)
    : [`of ${bytes.length} bytes`, ...stringsIn(text)].join(' ');
  return { type: 'data', detail };
}

const REQUEST = /^([A-Z]+) (\S+) HTTP\/1\.[01]\r\n/;
const RESPONSE = /^HTTP\/1\.[01] (\d{3}) ?([^\r]*)\r\n/;
/** The sizes around the chunks of a body. */
const CHUNK_SIZES = /(^|\r\n)[0-9a-f]+\r\n/g;

const ENCODING = /^content-encoding: *(?!identity)([\w-]+)/im;

function bodyText(body: string, encoding: string | undefined): string {
  if (body.trim() === '') return '';
  if (encoding !== undefined) return `(${encoding} data)`;
  return isText(body) ? printable(body) : ['(binary data)', ...stringsIn(body)].join(' ');
}

function httpDecoder(): Decoder {
  let isWebSocket = false;
  /** The encoding of the latest message in each direction, whose body may follow in other writes. */
  const encodings = new Map<boolean, string | undefined>();
  return (bytes, isFromClient) => {
    if (isWebSocket) return webSocketFrame(bytes);
    const text = leadingText(bytes);
    const [, type, rest] = (isFromClient ? REQUEST : RESPONSE).exec(text) ?? [];
    const start = type === undefined ? 0 : text.indexOf('\r\n\r\n') + 4;
    if (type !== undefined) encodings.set(isFromClient, ENCODING.exec(text.slice(0, start))?.[1]);
    const content = start === 3 ? '' : text.slice(start).replace(CHUNK_SIZES, '');
    const body = bodyText(content, encodings.get(isFromClient));
    if (type === undefined) return body === '' ? null : { type: 'data', detail: body };
    isWebSocket = type === '101' && /^upgrade: websocket/im.test(text);
    return { type, detail: `${rest} ${body}`.trim() };
  };
}

const OPCODE = { close: 8, ping: 9, pong: 10 } as const;

function webSocketFrame(bytes: Buffer): Payload | null {
  const [first = 0, second = 0] = bytes;
  const opcode = first & 0x0f;
  if (opcode === OPCODE.ping || opcode === OPCODE.pong) return null;
  if (opcode === OPCODE.close) return { type: 'WebSocket', detail: 'close' };

  const lengthBytes = ({ 126: 2, 127: 8 } as Record<number, number>)[second & 0x7f] ?? 0;
  const mask = bytes.subarray(2 + lengthBytes, 2 + lengthBytes + (second >= 0x80 ? 4 : 0));
  const masked = bytes.subarray(2 + lengthBytes + mask.length, MAX_BYTES);
  const data = Buffer.from(masked.map((byte, at) => byte ^ (mask[at % 4] ?? 0)));
  return { type: 'WebSocket', detail: plainData(data).detail };
}

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const FRAME_HEADER = 9;
/** By number. The others only keep the connection going. */
const FRAMES: Readonly<Record<number, string>> = {
  0: 'DATA',
  1: 'HEADERS',
  3: 'RST_STREAM',
  7: 'GOAWAY',
};

/** Headers stay compressed, so streams are known by their number only. */
function http2Frames(bytes: Buffer): Payload | null {
  const hasPreface = leadingText(bytes).startsWith(PREFACE);
  const frames = hasPreface ? ['preface'] : [];
  let at = hasPreface ? PREFACE.length : 0;
  while (at + FRAME_HEADER <= bytes.length) {
    const end = at + FRAME_HEADER + bytes.readUIntBE(at, 3);
    const name = FRAMES[bytes[at + 3]!];
    const stream = bytes.readUInt32BE(at + 5);
    const data =
      name === 'DATA' ? printable(leadingText(bytes.subarray(at + FRAME_HEADER, end))) : '';
    if (name !== undefined) frames.push(`${name} of stream ${stream} ${data}`.trimEnd());
    at = end;
  }
  return frames.length === 0 ? null : { type: 'HTTP/2', detail: frames.join(', ') };
}

/** Asked for each write of a client, until it has recognised one. */
export function decoderFor(bytes: Buffer): Decoder | null {
  if (leadingText(bytes).startsWith(PREFACE)) return http2Frames;
  return REQUEST.test(leadingText(bytes)) ? httpDecoder() : null;
}

/** Decodes one socket write for display, without the context of earlier writes. */
export function describeWrite(bytes: Buffer, isWebSocket: boolean): Payload | null {
  if (isWebSocket) return webSocketFrame(bytes);
  if (RESPONSE.test(leadingText(bytes))) return httpDecoder()(bytes, false);
  return (decoderFor(bytes) ?? plainData)(bytes, true);
}

/** Recognises the first write of a database's client, whose protocol pairs requests and answers. */
export function sessionFor(bytes: Buffer): Session | null {
  if (/^\*\d+\r\n\$/.test(leadingText(bytes))) return new RedisSession();
  return PostgresSession.recognises(bytes) ? new PostgresSession() : null;
}
