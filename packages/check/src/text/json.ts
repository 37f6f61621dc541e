/**
 * Parses JSON (RFC 8259) with line and column, which JSON.parse does not report. Several values may
 * follow one another, so that a JSON document and NDJSON are read alike.
 */
import { catchParseError, type Node, type ParseError } from './node.ts';
import { characters, Scanner } from './scanner.ts';

const SPACE = characters(' \t\r\n');
const WORD_ENDS = characters(' \t\r\n,:]}[{"');
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/;
/** The last three are not JSON, but Python writes them. */
const WORDS: Readonly<Record<string, null | boolean | number>> = {
  null: null,
  true: true,
  false: false,
  NaN: Number.NaN,
  Infinity,
  '-Infinity': -Infinity,
};

/** Passes each top-level value to `visit`, or its elements if it is an array. */
export function visitJson(text: string, visit: (node: Node) => void): ParseError | null {
  const scanner = new Scanner(text);
  return catchParseError(scanner, () => {
    for (scanner.skip(SPACE); scanner.peek() !== ''; scanner.skip(SPACE)) {
      if (scanner.peek() === '[') {
        scanner.nested(() =>
          sequence(scanner, ']', 'to end the array', () => visit(value(scanner))),
        );
      } else {
        visit(value(scanner));
      }
    }
  });
}

function value(scanner: Scanner): Node {
  scanner.skip(SPACE);
  const place = scanner.place;
  switch (scanner.peek()) {
    case '':
      throw scanner.fault('expected a value, but the text ends');
    case '{':
      return scanner.nested(() => ({ kind: 'map', entries: members(scanner), place }));
    case '[':
      return scanner.nested(() => ({ kind: 'vector', items: elements(scanner), place }));
    case '"':
      return { kind: 'literal', value: scanner.string(), place };
    default: {
      const integer = scanner.smallInteger(WORD_ENDS);
      if (integer !== null) return { kind: 'literal', value: integer, place };
      const word = scanner.takeUntil(WORD_ENDS);
      if (Object.hasOwn(WORDS, word)) return { kind: 'literal', value: WORDS[word]!, place };
      if (!NUMBER.test(word)) {
        const found = word === '' ? scanner.peek() : word;
        if (/^(\/\/|\/\*|#)/.test(found)) throw scanner.fault('JSON has no comments', place);
        throw scanner.fault(`expected a value, but there is ${JSON.stringify(found)}`, place);
      }
      return scanner.number(word, place);
    }
  }
}

function elements(scanner: Scanner): Node[] {
  return sequence(scanner, ']', 'to end the array', () => value(scanner));
}

function members(scanner: Scanner): (readonly [Node, Node])[] {
  return sequence(scanner, '}', 'to end the object', () => {
    scanner.skip(SPACE);
    if (scanner.peek() !== '"') throw scanner.fault('expected a name in double quotes');
    const key = value(scanner);
    scanner.skip(SPACE);
    scanner.expect(':', 'after the name');
    return [key, value(scanner)] as const;
  });
}

/** Reads comma-separated items, from the opening character at the cursor to the closing one. */
function sequence<T>(scanner: Scanner, close: string, inside: string, read: () => T): T[] {
  const items: T[] = [];
  scanner.take();
  scanner.skip(SPACE);
  if (scanner.peek() !== close) {
    for (;;) {
      items.push(read());
      scanner.skip(SPACE);
      if (scanner.peek() !== ',') break;
      const comma = scanner.place;
      scanner.take();
      scanner.skip(SPACE);
      if (scanner.peek() === close)
        throw scanner.fault(`JSON does not allow a trailing comma before ${close}`, comma);
    }
  }
  scanner.expect(close, inside);
  return items;
}
