/**
 * Parses Redis commands: arrays of bulk strings, or inline lines. Every length is compared with the
 * limits before memory is allocated. The result does not depend on how the network divided the
 * bytes, and no byte is read twice. A command that is too large is skipped without being stored.
 * After invalid input nothing more is returned, since the start of the next command is unknown.
 *
 * The parsers of Redis client libraries would not do: they read replies, and check no length before
 * they wait for data.
 */
import { ByteQueue } from '../../byte-queue.ts';
import { wordsOf } from './inline-command.ts';

/** The name of a command and its arguments. Never empty. */
export type Arguments = readonly Buffer[];

export type Parsed =
  | { readonly at: 'command'; readonly command: Arguments }
  | { readonly at: 'more' }
  /** A command was too large and was skipped; the following ones are valid. */
  | { readonly at: 'refused'; readonly message: string }
  | { readonly at: 'invalid'; readonly message: string };

export interface RequestLimits {
  /** Maximum size of one command, including its framing. */
  readonly maxRequestBytes: number;
  readonly maxArguments: number;
}

/** Limit for a line that contains only a number. */
const MAX_NUMBER_LINE = 32;
export const MAX_INLINE_BYTES = 64 * 1024;
/** The largest value in Redis. Anything longer is not a command. */
const MAX_SKIPPED_BYTES = 512 * 1024 * 1024;
const ASTERISK = 0x2a;
const DOLLAR = 0x24;
const MINUS = 0x2d;
const ZERO = 0x30;
const MAX_DIGITS = 10;
const CR = 0x0d;
const LF = 0x0a;
const MORE: Parsed = { at: 'more' };

export class RequestParser {
  readonly #limits: RequestLimits;
  readonly #buffer = new ByteQueue();
  /** Position up to which the stored bytes, beginning with the current command, were parsed. */
  #at = 0;
  /** Number of arguments still missing, or 0 between commands. */
  #missing = 0;
  /** Length of the current argument, or -1 if it is not known yet. */
  #argumentLength = -1;
  /** Start and end of each complete argument. */
  #spans: number[] = [];
  /** The current command is too large, and is skipped. */
  #isTooLarge = false;
  /** Bytes to skip before the next length. */
  #skipped = 0;
  #error: Parsed | null = null;

  constructor(limits: RequestLimits) {
    this.#limits = limits;
  }

  /** Number of stored bytes, including those of an incomplete command. */
  get length(): number {
    return this.#buffer.length;
  }

  append(bytes: Uint8Array): void {
    if (this.#error === null) this.#buffer.append(bytes);
  }

  next(): Parsed {
    if (this.#error !== null) return this.#error;
    for (;;) {
      const view = this.#buffer.view;
      if (view.length === 0) return MORE;
      if (this.#skipped > 0) {
        this.#skip();
        if (this.#skipped > 0) return MORE;
        if (this.#missing === 0) return this.#tooLarge();
      } else if (this.#missing === 0) {
        const parsed = view[0] === ASTERISK ? this.#header(view) : this.#inline(view);
        if (parsed !== null) return parsed;
      } else {
        const parsed = this.#argument(view);
        if (parsed !== null) return parsed;
      }
    }
  }

  /** Parses the array header. Like the other steps, it returns null if parsing can continue. */
  #header(view: Buffer): Parsed | null {
    const count = this.#number(view, 1, 'mbulk count string', 'invalid multibulk length');
    if (typeof count !== 'number') return count;
    if (count > this.#limits.maxArguments) return this.#fail('invalid multibulk length');
    if (count <= 0) this.#reset();
    else this.#missing = count;
    return null;
  }

  #argument(view: Buffer): Parsed | null {
    if (this.#argumentLength < 0) {
      const mark = view[this.#at];
      if (mark === undefined) return MORE;
      if (mark !== DOLLAR) {
        const shown = mark >= 0x20 && mark < 0x7f ? String.fromCharCode(mark) : '?';
        return this.#fail(`expected '$', got '${shown}'`);
      }

      const { maxRequestBytes } = this.#limits;
      const length = this.#number(view, this.#at + 1, 'bulk count string', 'invalid bulk length');
      if (typeof length !== 'number') return length;
      if (length < 0 || length > MAX_SKIPPED_BYTES) return this.#fail('invalid bulk length');
      if (this.#isTooLarge || this.#at + length + 2 > maxRequestBytes) {
        this.#isTooLarge = true;
        this.#buffer.drop(this.#at);
        this.#at = 0;
        this.#skipped = length + 2;
        this.#missing -= 1;
        return null;
      }
      this.#argumentLength = length;
    }

    const end = this.#at + this.#argumentLength;
    if (view.length < end + 2) return MORE;
    if (view[end] !== CR || view[end + 1] !== LF) {
      return this.#fail('expected CRLF behind a bulk string');
    }
    this.#spans.push(this.#at, end);
    this.#at = end + 2;
    this.#argumentLength = -1;
    this.#missing -= 1;
    return this.#missing === 0 ? this.#command(view) : null;
  }

  #skip(): void {
    const here = Math.min(this.#skipped, this.#buffer.length);
    this.#buffer.drop(here);
    this.#skipped -= here;
  }

  #tooLarge(): Parsed {
    this.#isTooLarge = false;
    this.#reset();
    const { maxRequestBytes } = this.#limits;
    return {
      at: 'refused',
      message: `a request has at most ${maxRequestBytes} bytes, and this one was larger: nothing was executed. Send smaller requests.`,
    };
  }

  #command(view: Buffer): Parsed {
    // Copied, because the buffer moves when more bytes arrive.
    const copy = Buffer.allocUnsafe(this.#at);
    view.copy(copy, 0, 0, this.#at);
    const command: Buffer[] = [];
    for (let i = 0; i < this.#spans.length; i += 2) {
      command.push(copy.subarray(this.#spans[i]!, this.#spans[i + 1]!));
    }
    this.#reset();
    return { at: 'command', command };
  }

  #inline(view: Buffer): Parsed | null {
    const end = view.indexOf(LF, this.#at);
    const length = end < 0 ? view.length : end;
    if (length > MAX_INLINE_BYTES) return this.#fail('too big inline request');
    if (end < 0) {
      this.#at = view.length;
      return MORE;
    }

    const command = wordsOf(view.subarray(0, view[end - 1] === CR ? end - 1 : end));
    if (command === null) return this.#fail('unbalanced quotes in request');
    this.#at = end + 1;
    this.#reset();
    return command.length === 0 ? null : { at: 'command', command };
  }

  /** Parses the number of a line that begins at `from`, and moves past the line. */
  #number(view: Buffer, from: number, what: string, error: string): number | Parsed {
    const last = Math.min(view.length, from + MAX_NUMBER_LINE);
    let end = from;
    while (end < last && view[end] !== CR) end += 1;
    if (end === last) return last - from < MAX_NUMBER_LINE ? MORE : this.#fail(`too big ${what}`);
    if (end + 1 >= view.length) return MORE;
    const number = view[end + 1] === LF ? integerIn(view, from, end) : null;
    if (number === null) return this.#fail(error);
    this.#at = end + 2;
    return number;
  }

  #reset(): void {
    this.#buffer.drop(this.#at);
    this.#at = 0;
    this.#missing = 0;
    this.#spans = [];
  }

  #fail(message: string): Parsed {
    this.#error = { at: 'invalid', message: `Protocol error: ${message}` };
    this.#buffer.drop(this.#buffer.length);
    return this.#error;
  }
}

/** The decimal integer in bytes[from, to), or null. */
function integerIn(bytes: Buffer, from: number, to: number): number | null {
  const first = bytes[from] === MINUS ? from + 1 : from;
  if (to <= first || to - first > MAX_DIGITS) return null;
  let integer = 0;
  for (let at = first; at < to; at += 1) {
    const digit = bytes[at]! - ZERO;
    if (digit < 0 || digit > 9) return null;
    integer = 10 * integer + digit;
  }
  return first === from ? integer : -integer;
}
