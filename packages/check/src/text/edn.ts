/**
 * Reads and prints the part of EDN that Jepsen writes: nil, booleans, strings, characters, numbers,
 * keywords, symbols, lists, vectors, sets, maps, comments and discards. The tag of a collection is
 * skipped, so `#jepsen.history.Op{...}` reads as the map.
 */
import { ElementSet } from '../canonical.ts';
import { catchParseError, type Node, type ParseError, type ReadResult } from './node.ts';
import { characters, Scanner } from './scanner.ts';

const SPACE = characters(' \t\r\n\f,');
const DELIMITERS = characters(' \t\r\n\f,()[]{}";');
const LINE_END = characters('\n');
const CLOSING: Readonly<Record<string, string>> = { '[': ']', '(': ')' };
const CHARACTERS: Readonly<Record<string, string>> = {
  newline: '\n',
  return: '\r',
  space: ' ',
  tab: '\t',
};
const SYMBOLIC: Readonly<Record<string, number>> = {
  NaN: Number.NaN,
  Inf: Infinity,
  '-Inf': -Infinity,
};

export function readEdn(text: string): ReadResult {
  const nodes: Node[] = [];
  const scanner = new Scanner(text);
  const error = catchParseError(scanner, () => {
    for (skip(scanner); scanner.peek() !== ''; skip(scanner)) nodes.push(form(scanner));
  });
  if (error === null) return { ok: true, nodes };
  return { ok: false, sentence: error.message, place: error.place };
}

/** Passes each top-level form to `visit`, or its elements if it is a vector or list. */
export function visitEdn(text: string, visit: (node: Node) => void): ParseError | null {
  const scanner = new Scanner(text);
  return catchParseError(scanner, () => {
    for (skip(scanner); scanner.peek() !== ''; skip(scanner)) {
      const close = CLOSING[scanner.peek()];
      if (close === undefined) visit(form(scanner));
      else forms(scanner, close, () => visit(form(scanner)));
    }
  });
}

/** Skips whitespace, comments and discarded forms. */
function skip(scanner: Scanner): void {
  for (;;) {
    scanner.skip(SPACE);
    if (scanner.peek() === ';') {
      scanner.takeUntil(LINE_END);
    } else if (scanner.peek() === '#' && scanner.peek(1) === '_') {
      scanner.take();
      scanner.take();
      scanner.nested(() => form(scanner));
    } else {
      return;
    }
  }
}

function form(scanner: Scanner): Node {
  skip(scanner);
  const place = scanner.place;
  switch (scanner.peek()) {
    case '':
      throw scanner.fault('expected a form, but the text ends');
    case '{':
      return { kind: 'map', entries: entries(scanner), place };
    case '[':
      return { kind: 'vector', items: forms(scanner, ']'), place };
    case '(':
      return { kind: 'list', items: forms(scanner, ')'), place };
    case '"':
      return { kind: 'literal', value: scanner.string(), place };
    case '#':
      return dispatch(scanner);
    case '\\':
      return character(scanner);
    case ':':
      scanner.take();
      return { kind: 'keyword', name: word(scanner, 'a keyword'), place };
    default:
      return atom(scanner);
  }
}

function forms<T = Node>(
  scanner: Scanner,
  close: string,
  read: () => T = () => form(scanner) as T,
): T[] {
  return scanner.nested(() => {
    const items: T[] = [];
    scanner.take();
    for (skip(scanner); scanner.peek() !== close; skip(scanner)) {
      if (scanner.peek() === '') scanner.expect(close, 'to end the collection');
      items.push(read());
    }
    scanner.take();
    return items;
  });
}

function entries(scanner: Scanner): (readonly [Node, Node])[] {
  const place = scanner.place;
  const items = forms(scanner, '}');
  if (items.length % 2 === 1) throw scanner.fault('this map has a key without a value', place);
  const pairs: (readonly [Node, Node])[] = [];
  for (let at = 0; at < items.length; at += 2) pairs.push([items[at]!, items[at + 1]!]);
  return pairs;
}

function dispatch(scanner: Scanner): Node {
  const place = scanner.place;
  scanner.take();
  if (scanner.peek() === '{') return { kind: 'set', items: forms(scanner, '}'), place };
  if (scanner.peek() === '#') {
    scanner.take();
    const name = word(scanner, 'a symbolic value');
    const value = SYMBOLIC[name];
    if (value === undefined)
      throw scanner.fault(
        `##${name} is not a symbolic value of EDN, such as ##Inf or ##NaN`,
        place,
      );
    return { kind: 'literal', value, place };
  }
  const tag = word(scanner, 'a tag');
  const tagged = scanner.nested(() => form(scanner));
  const isText = tagged.kind === 'literal' && typeof tagged.value === 'string';
  return isText ? { kind: 'tagged', tag, text: tagged.value as string, place } : tagged;
}

function character(scanner: Scanner): Node {
  const place = scanner.place;
  scanner.take();
  const name = scanner.take() + scanner.takeUntil(DELIMITERS);
  const value = CHARACTERS[name] ?? (/^u[0-9a-fA-F]{4}$/.test(name) ? unicode(name) : name);
  if (value.length !== 1) throw scanner.fault(`\\${name} is not a character`, place);
  return { kind: 'character', text: value, place };
}

function unicode(name: string): string {
  return String.fromCharCode(Number.parseInt(name.slice(1), 16));
}

function atom(scanner: Scanner): Node {
  const place = scanner.place;
  const integer = scanner.smallInteger(DELIMITERS);
  if (integer !== null) return { kind: 'literal', value: integer, place };
  const text = word(scanner, 'a form');
  if (text === 'nil') return { kind: 'literal', value: null, place };
  if (text === 'true' || text === 'false')
    return { kind: 'literal', value: text === 'true', place };
  if (!/^[-+]?\d/.test(text)) return { kind: 'symbol', name: text, place };
  // Clojure writes ratios in lowest terms.
  if (/^[-+]?\d+\/\d+$/.test(text)) return { kind: 'number', text, place };
  const digits = /^([-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?)[NM]?$/.exec(text)?.[1];
  if (digits === undefined) throw scanner.fault(`${text} is not a number`, place);
  return scanner.number(digits, place);
}

function word(scanner: Scanner, what: string): string {
  const text = scanner.takeUntil(DELIMITERS);
  if (text !== '') return text;
  const found = scanner.peek() === '' ? 'the text ends' : `there is ${scanner.peek()}`;
  throw scanner.fault(`expected ${what}, but ${found}`);
}

/**
 * Prints a name as a keyword, or as a string if it is not a valid keyword. Both read back as the
 * name.
 */
export function printKeyword(name: string): string {
  return /^[A-Za-z*!?_<>=$&][\w*!?<>=$&.+-]*$/.test(name) ? `:${name}` : JSON.stringify(name);
}

/**
 * Prints a plain value as EDN: objects as maps with keyword keys, arrays as vectors. Throws a
 * TypeError for a value that is not plain.
 */
export function printEdn(value: unknown): string {
  if (value === null || value === undefined) return 'nil';
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'number') return printNumber(value);
  if (value instanceof ElementSet) return `#{${value.map(printEdn).join(' ')}}`;
  if (Array.isArray(value)) return `[${value.map(printEdn).join(' ')}]`;
  if (typeof value !== 'object') throw new TypeError(`a ${typeof value} cannot be written as EDN`);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${printKeyword(name)} ${printEdn(member)}`).join(', ')}}`;
}

function printNumber(value: number): string {
  if (Number.isNaN(value)) return '##NaN';
  if (Number.isFinite(value)) return String(value);
  return value > 0 ? '##Inf' : '##-Inf';
}
