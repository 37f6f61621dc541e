/**
 * Replies, and their encoding in RESP2 and RESP3. Types that RESP2 lacks (maps, booleans, several
 * kinds of null) are encoded there as Redis does.
 */

/** A simple string in RESP, such as OK. Each character is a byte. */
export class Line {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/**
 * An error reply: a code in capitals, then a message. Each character is a byte, since client input
 * may be quoted. Commands throw it, and it always becomes a reply.
 */
export class Failure extends Error {
  override readonly name = 'Failure';
}

/** Returns a Failure that was thrown. Any other error is a bug, and passes. */
export function asFailure(thrown: unknown): Failure {
  if (thrown instanceof Failure) return thrown;
  throw thrown;
}

/** Human-readable text: a verbatim string of format `txt` in RESP3. */
export class Verbatim {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** Pushed messages, of which a command may cause several. */
export class Pushes {
  readonly messages: readonly (readonly Reply[])[];
  constructor(messages: readonly (readonly Reply[])[]) {
    this.messages = messages;
  }
}

/** The null array, which EXEC returns if a watched key has changed. */
export const NULL_ARRAY: unique symbol = Symbol('no list');

export type Reply =
  | Line
  | Failure
  | Verbatim
  | Pushes
  | Uint8Array
  | string
  | number
  | bigint
  | boolean
  | null
  | typeof NULL_ARRAY
  | readonly Reply[]
  | ReadonlyMap<string, Reply>;

export type RespVersion = 2 | 3;

export const OK = new Line('OK');

/** Approximate size in memory; a short reply takes more than its characters. */
export function bytesOfReply(reply: Reply): number {
  if (typeof reply === 'string' || reply instanceof Uint8Array) return reply.length + PER_REPLY;
  if (reply instanceof Line || reply instanceof Verbatim) return reply.text.length + PER_REPLY;
  if (reply instanceof Failure) return reply.message.length + PER_REPLY;
  if (reply instanceof Pushes) return sumOf(reply.messages);
  if (reply instanceof Map) return sumOf([...reply.keys(), ...reply.values()]);
  return Array.isArray(reply) ? sumOf(reply) : PER_REPLY;
}

const PER_REPLY = 16;

function sumOf(replies: readonly Reply[]): number {
  return replies.reduce((sum: number, reply) => sum + bytesOfReply(reply), PER_REPLY);
}

const EMPTY = Buffer.alloc(0);
const MIN_BUFFER_BYTES = 256;
/** A value of this size is sent as it is, since a copy would cost more than a part of its own. */
const MIN_UNCOPIED_BYTES = 16 * 1024;
const CR = 0x0d;
const LF = 0x0a;

/** Collects replies until they are sent. */
export class ReplyWriter {
  /** The finished parts, and their total length. The buffer follows them. */
  #parts: Uint8Array[] = [];
  #lengthOfParts = 0;
  #buffer: Buffer = EMPTY;
  #length = 0;

  get length(): number {
    return this.#lengthOfParts + this.#length;
  }

  /** Returns the bytes of all replies since the last call, in one or more parts. */
  take(): Uint8Array[] {
    const parts = this.#parts;
    parts.push(this.#takeBuffer());
    this.#parts = [];
    this.#lengthOfParts = 0;
    return parts;
  }

  #takeBuffer(): Buffer {
    const filled = this.#buffer.subarray(0, this.#length);
    this.#buffer = EMPTY;
    this.#length = 0;
    return filled;
  }

  write(reply: Reply, version: RespVersion): void {
    if (typeof reply === 'string') this.#bulk('$', Buffer.from(reply));
    else if (reply instanceof Uint8Array) this.#bulk('$', reply);
    else if (typeof reply === 'number' || typeof reply === 'bigint') this.#line(`:${reply}`);
    else if (typeof reply === 'boolean') this.#boolean(reply, version);
    else if (reply === null) this.#line(version === 3 ? '_' : '$-1');
    else if (reply === NULL_ARRAY) this.#line(version === 3 ? '_' : '*-1');
    else if (reply instanceof Line) this.#line(`+${onOneLine(reply.text)}`);
    else if (reply instanceof Failure) this.#line(`-${onOneLine(reply.message)}`);
    else if (reply instanceof Verbatim) this.#verbatim(reply.text, version);
    else if (reply instanceof Pushes) {
      for (const message of reply.messages) this.#list(message, version, version === 3 ? '>' : '*');
    } else if (reply instanceof Map) this.#map(reply, version);
    else this.#list(reply as readonly Reply[], version);
  }

  #boolean(value: boolean, version: RespVersion): void {
    this.#line(version === 3 ? `#${value ? 't' : 'f'}` : `:${Number(value)}`);
  }

  #verbatim(text: string, version: RespVersion): void {
    if (version === 3) this.#bulk('=', Buffer.from(`txt:${text}`));
    else this.#bulk('$', Buffer.from(text));
  }

  #list(replies: readonly Reply[], version: RespVersion, mark = '*'): void {
    this.#line(`${mark}${replies.length}`);
    for (const reply of replies) this.write(reply, version);
  }

  #map(map: ReadonlyMap<string, Reply>, version: RespVersion): void {
    this.#line(version === 3 ? `%${map.size}` : `*${2 * map.size}`);
    for (const [name, reply] of map) {
      this.write(name, version);
      this.write(reply, version);
    }
  }

  /** Each character is a byte. */
  #line(text: string): void {
    const buffer = this.#reserve(text.length + 2);
    let end = this.#length;
    for (let at = 0; at < text.length; at += 1) buffer[end++] = text.charCodeAt(at);
    buffer[end] = CR;
    buffer[end + 1] = LF;
    this.#length = end + 2;
  }

  #bulk(mark: string, bytes: Uint8Array): void {
    this.#line(`${mark}${bytes.length}`);
    if (bytes.length >= MIN_UNCOPIED_BYTES) {
      this.#lengthOfParts += this.#length + bytes.length;
      this.#parts.push(this.#takeBuffer(), bytes);
    } else {
      this.#reserve(bytes.length + 2).set(bytes, this.#length);
      this.#length += bytes.length;
    }
    this.#line('');
  }

  /** Returns the buffer, with room for this many more bytes. */
  #reserve(bytes: number): Buffer {
    const needed = this.#length + bytes;
    if (needed <= this.#buffer.length) return this.#buffer;
    const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#length, MIN_BUFFER_BYTES));
    if (this.#length > 0) larger.set(this.#buffer);
    this.#buffer = larger;
    return larger;
  }
}

/** Replaces line breaks with spaces, since they would end the frame early. */
function onOneLine(text: string): string {
  return text.replace(/[\r\n]/g, ' ');
}
