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

/** Collects replies until they are sent. */
export class ReplyWriter {
  #pieces: Uint8Array[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  take(): Buffer {
    const all = Buffer.concat(this.#pieces, this.#length);
    this.#pieces = [];
    this.#length = 0;
    return all;
  }

  write(reply: Reply, version: RespVersion): void {
    if (typeof reply === 'string') this.#bulk('$', Buffer.from(reply));
    else if (reply instanceof Uint8Array) this.#bulk('$', reply);
    else if (typeof reply === 'number' || typeof reply === 'bigint') this.#line(`:${reply}`);
    else if (typeof reply === 'boolean') this.#boolean(reply, version);
    else if (reply === null) this.#line(version === 3 ? '_' : '$-1');
    else if (reply === NULL_ARRAY) this.#line(version === 3 ? '_' : '*-1');
    else if (reply instanceof Line)
      this.#push(Buffer.from(`+${onOneLine(reply.text)}\r\n`, 'latin1'));
    else if (reply instanceof Failure)
      this.#push(Buffer.from(`-${onOneLine(reply.message)}\r\n`, 'latin1'));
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

  #line(text: string): void {
    this.#push(Buffer.from(`${text}\r\n`));
  }

  #bulk(mark: string, bytes: Uint8Array): void {
    this.#push(Buffer.from(`${mark}${bytes.length}\r\n`));
    this.#push(bytes);
    this.#push(END);
  }

  #push(bytes: Uint8Array): void {
    this.#pieces.push(bytes);
    this.#length += bytes.length;
  }
}

const END = Buffer.from('\r\n');

/** Replaces line breaks with spaces, since they would end the frame early. */
function onOneLine(text: string): string {
  return text.replace(/[\r\n]/g, ' ');
}
