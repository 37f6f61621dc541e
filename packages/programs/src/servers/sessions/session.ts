/**
 * Follows the conversation on one connection to a server, to tell faults where a commit is, and
 * people what happened. It only reads: the server alone answers.
 */

/** An SQL statement or a Redis command. */
export interface Statement {
  /** With its parameters in place. */
  readonly text: string;
  /** Whether its success can make changes permanent, as far as the request tells. */
  readonly commits: boolean;
  /** The number of its transaction block on this connection, from 1; 0 outside of one. */
  readonly block: number;
}

export interface Answer {
  /** Null for what nobody has asked for: a notification, or the reason for closing. */
  readonly statement: Statement | null;
  readonly text: string;
  readonly isError: boolean;
}

/** Each method takes the next bytes of its direction, and returns what they complete. */
export interface Session {
  request(bytes: Uint8Array): readonly Statement[];
  reply(bytes: Uint8Array): readonly Answer[];
  /** Whether the replies since the last call have confirmed a commit. */
  takeCommit(): boolean;
  /** Called when the server's process for this connection has written to its log. */
  wroteLog?(): void;
}

const MAX_VALUE = 60;

export function shortened(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

/** A value as text, or in hexadecimal if it is binary and has no words. */
export function shownValue(bytes: Buffer): string {
  const head = bytes.subarray(0, 4 * MAX_VALUE);
  const text = String(head).replaceAll(/\s+/g, ' ');
  const readable = text.replaceAll(/[\p{Cc}\ufffd]+/gu, '·');
  const isBinary = readable !== text && !/\w{4}/.test(text);
  return shortened(isBinary ? `\\x${head.toString('hex')}` : readable, MAX_VALUE);
}

/** Received bytes that are not decoded yet. Chunks are joined only when a reader needs them. */
export class Unread {
  #bytes: Buffer = Buffer.alloc(0);
  readonly #later: Uint8Array[] = [];
  length = 0;

  add(bytes: Uint8Array): void {
    this.#later.push(bytes);
    this.length += bytes.length;
  }

  /** Returns at least the first `length` bytes, or null if fewer have arrived. */
  peek(length: number): Buffer | null {
    if (this.length < length) return null;
    if (this.#bytes.length < length) {
      this.#bytes = Buffer.concat([this.#bytes, ...this.#later.splice(0)]);
    }
    return this.#bytes;
  }

  take(length: number): Buffer | null {
    const bytes = this.peek(length);
    if (bytes === null) return null;
    this.#bytes = bytes.subarray(length);
    this.length -= length;
    return bytes.subarray(0, length);
  }

  /** Takes the bytes up to a line feed, and returns them without the line's end. */
  takeLine(): string | null {
    let end = this.#bytes.indexOf('\n');
    if (end < 0) end = this.peek(this.length)!.indexOf('\n');
    return end < 0 ? null : String(this.take(end + 1)).trimEnd();
  }
}
