/**
 * A cursor over text for both parsers. It tracks the position, and reads the syntax that JSON and
 * EDN share: strings with escapes, and numbers.
 */

import { type Node, ParseError, type Place } from './node.ts';
import { exactNumber } from './number.ts';

/** Deeper nesting is refused, before it can exhaust the stack. */
const MAX_DEPTH = 200;
const NEWLINE = 10;
const ZERO = 48;
/** So many digits always fit a double. */
const MAX_EXACT_DIGITS = 15;
/** The slots for recent words, a power of two, and the length of the longest word that is kept. */
const WORD_SLOTS = 256;
const MAX_KEPT_LENGTH = 16;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

/** ASCII characters, as a table by code. */
export type Characters = Uint8Array;

export function characters(all: string): Characters {
  const table = new Uint8Array(128);
  for (const one of all) table[one.charCodeAt(0)] = 1;
  return table;
}

const STRING_ENDS = characters('"\\');

export class Scanner {
  private text: string;
  private at = 0;
  private line = 1;
  private lineStart = 0;
  private depth = 0;
  /**
   * Recent words by their hash. Names such as `process` and `invoke` come in every event. One string
   * for each saves memory, and V8 looks up a string faster if it has seen that string before.
   */
  private readonly words = new Array<string>(WORD_SLOTS).fill('');

  constructor(text: string) {
    // A byte order mark is not part of the text.
    this.text = text.startsWith('\uFEFF') ? text.slice(1) : text;
  }

  get place(): Place {
    return { line: this.line, column: this.at - this.lineStart + 1 };
  }

  /** The character here, or '' at the end. */
  peek(offset = 0): string {
    return this.text.charAt(this.at + offset);
  }

  take(): string {
    const character = this.text.charAt(this.at);
    this.at += 1;
    if (character === '\n') this.newLine(this.at);
    return character;
  }

  skip(set: Characters): void {
    const { text } = this;
    let { at } = this;
    for (let code = text.charCodeAt(at); set[code] === 1; code = text.charCodeAt(at)) {
      at += 1;
      if (code === NEWLINE) this.newLine(at);
    }
    this.at = at;
  }

  /** Takes characters up to one of the set, or to the end. */
  takeUntil(set: Characters): string {
    const { text, at: begin } = this;
    let at = begin;
    let hash = 0;
    for (; at < text.length; at += 1) {
      const code = text.charCodeAt(at);
      if (set[code] === 1) break;
      if (code === NEWLINE) this.newLine(at + 1);
      hash = (hash * 31 + code) & (WORD_SLOTS - 1);
    }
    this.at = at;
    if (at - begin > MAX_KEPT_LENGTH) return text.slice(begin, at);
    const recent = this.words[hash]!;
    if (recent.length === at - begin && text.startsWith(recent, begin)) return recent;
    const word = text.slice(begin, at);
    this.words[hash] = word;
    return word;
  }

  /**
   * Takes the commonest kind of number: a few digits without a leading zero, which one of `ends`
   * follows. Returns null, and takes nothing, for anything else.
   */
  smallInteger(ends: Characters): number | null {
    const { text, at: begin } = this;
    let at = begin;
    let value = 0;
    for (; at < text.length; at += 1) {
      const digit = text.charCodeAt(at) - ZERO;
      if (digit < 0 || digit > 9) break;
      value = 10 * value + digit;
    }
    const digits = at - begin;
    if (digits === 0 || digits > MAX_EXACT_DIGITS || ends[text.charCodeAt(at)] !== 1) return null;
    if (digits > 1 && text.charCodeAt(begin) === ZERO) return null;
    this.at = at;
    return value;
  }

  expect(character: string, inside: string): void {
    if (this.peek() !== character) {
      const found =
        this.peek() === '' ? 'the text ends' : `there is ${JSON.stringify(this.peek())}`;
      throw this.fault(`expected ${JSON.stringify(character)} ${inside}, but ${found}`);
    }
    this.take();
  }

  fault(message: string, place: Place = this.place): ParseError {
    return new ParseError(message, place);
  }

  /** Runs `read` one level deeper. */
  nested<T>(read: () => T): T {
    if (++this.depth > MAX_DEPTH)
      throw this.fault(`this value is nested more than ${MAX_DEPTH} levels deep`);
    const result = read();
    this.depth -= 1;
    return result;
  }

  /** Reads a string in double quotes. The cursor must be on the opening quote. */
  string(): string {
    const place = this.place;
    this.take();
    let value = '';
    for (;;) {
      value += this.takeUntil(STRING_ENDS);
      const character = this.take();
      if (character === '"') return value;
      if (character === '') throw this.fault('this string is not terminated', place);
      value += this.escape();
    }
  }

  /** A decimal number from its text. */
  number(text: string, place: Place): Node {
    const value = exactNumber(text);
    if (typeof value === 'number') return { kind: 'literal', value, place };
    return { kind: 'number', text: value, place };
  }

  /** Drops the reference to the text, so that it can be freed. */
  release(): void {
    this.text = '';
  }

  private newLine(begin: number): void {
    this.line += 1;
    this.lineStart = begin;
  }

  private escape(): string {
    const place = this.place;
    const character = this.take();
    if (character === 'u') {
      const digits = this.text.slice(this.at, this.at + 4);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) throw this.fault('\\u needs four hex digits', place);
      this.at += 4;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const value = ESCAPES[character];
    if (value === undefined) throw this.fault(`\\${character} is not a valid escape`, place);
    return value;
  }
}
