/**
 * A cursor over text for both parsers. It tracks the position, and reads the syntax that JSON and
 * EDN share: strings with escapes, and numbers.
 */

import { type Node, ParseError, type Place } from './node.ts';
import { exactNumber } from './number.ts';

/** Deeper nesting is refused, before it can exhaust the stack. */
const MAX_DEPTH = 200;
const NEWLINE = 10;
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
    for (; at < text.length; at += 1) {
      const code = text.charCodeAt(at);
      if (set[code] === 1) break;
      if (code === NEWLINE) this.newLine(at + 1);
    }
    this.at = at;
    return text.slice(begin, at);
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
    if (++this.depth > MAX_DEPTH) throw this.fault(`nested more than ${MAX_DEPTH} deep`);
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
