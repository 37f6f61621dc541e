/**
 * `cjson.decode` of Redis. `JSON.parse` would reorder keys, and refuse what cjson takes: a line
 * break in a string, and every number that C can read.
 */
import type { Stack } from '../stack.ts';
import { MAX_JSON_DEPTH } from './json-encode.ts';

/** The names of tokens are those in cjson's errors. */
const PUNCTUATION = new Map([
  ['{', 'T_OBJ_BEGIN'],
  ['}', 'T_OBJ_END'],
  ['[', 'T_ARR_BEGIN'],
  [']', 'T_ARR_END'],
  [':', 'T_COLON'],
  [',', 'T_COMMA'],
]);
const ESCAPES = new Map(Array.from('"\\/btnfr', (one, at) => [one, '"\\/\b\t\n\f\r'[at]!]));
const UNESCAPED = /[^"\\\0]*/y;
const UNICODE =
  /\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|\\u(?![dD][89a-fA-F])[\da-fA-F]{4}/y;
const WORD = /true|false|null/y;
const BEGINS_NUMBER = /[-+\d]|inf|nan/iy;
const DECIMAL = /(?![-+]?0x\.?[\da-f])[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?/iy;
const OTHER_NUMBER =
  /[-+]?(?:0x(?:[\da-f]+\.?[\da-f]*|\.[\da-f]+)(?:p[-+]?\d+)?|inf(?:inity)?|nan(?:\(\w*\))?)/iy;

export function decodeJson(stack: Stack): number {
  if (stack.top() !== 1) stack.failArgument(1, 'expected 1 argument');
  const json = stack.text(1);
  stack.steps.scan(json.length);
  if (json.length >= 2 && json.slice(0, 2).includes('\0'))
    stack.fail('JSON parser does not support UTF-16 or UTF-32');
  new Decoder(stack, json).pushAll();
  return 1;
}

/** Reading a token pushes its value, unless it is punctuation. */
class Decoder {
  readonly #stack: Stack;
  readonly #json: string;
  #at = 0;
  /** Where the latest token begins, or where it is invalid. */
  #tokenAt = 0;

  constructor(stack: Stack, json: string) {
    this.#stack = stack;
    this.#json = json;
  }

  pushAll(): void {
    this.#value(this.#token(), 1);
    this.#expect(this.#token(), 'T_END', 'the end');
  }

  #expect(token: string, wanted: string, expected: string): void {
    if (token === wanted) return;
    this.#stack.fail(`Expected ${expected} but found ${token} at character ${this.#tokenAt + 1}`);
  }

  #value(token: string, depth: number): void {
    if (token === 'T_STRING' || token === 'T_NUMBER' || token === 'T_BOOLEAN') return;
    if (token !== 'T_OBJ_BEGIN' && token !== 'T_ARR_BEGIN') {
      this.#expect(token, 'T_NULL', 'value');
      return;
    }
    const stack = this.#stack;
    if (depth > MAX_JSON_DEPTH || !stack.reserve(5))
      stack.fail(`Found too many nested data structures (${depth}) at character ${this.#at}`);
    // The order of `pairs` depends on how a table has grown, so it starts empty as in cjson.
    stack.module._lua_createtable(stack.state, 0, 0);
    if (token === 'T_OBJ_BEGIN') this.#object(depth);
    else this.#array(depth);
  }

  #object(depth: number): void {
    const { module, state } = this.#stack;
    let token = this.#token();
    if (token === 'T_OBJ_END') return;
    for (; ; token = this.#token()) {
      this.#expect(token, 'T_STRING', 'object key string');
      this.#expect(this.#token(), 'T_COLON', 'colon');
      this.#value(this.#token(), depth + 1);
      module._lua_rawset(state, -3);
      token = this.#token();
      if (token === 'T_OBJ_END') return;
      this.#expect(token, 'T_COMMA', 'comma or object end');
    }
  }

  #array(depth: number): void {
    const { module, state } = this.#stack;
    let token = this.#token();
    if (token === 'T_ARR_END') return;
    for (let position = 1; ; position += 1, token = this.#token()) {
      this.#value(token, depth + 1);
      module._lua_rawseti(state, -2, position);
      token = this.#token();
      if (token === 'T_ARR_END') return;
      this.#expect(token, 'T_COMMA', 'comma or array end');
    }
  }

  #take(expression: RegExp): string | null {
    const from = this.#at;
    expression.lastIndex = from;
    if (!expression.test(this.#json)) return null;
    this.#at = expression.lastIndex;
    return this.#json.slice(from, this.#at);
  }

  /** Returns the name of the next token, or says what is wrong with it. */
  #token(): string {
    const json = this.#json;
    while (' \t\n\r'.includes(json[this.#at] ?? '\0')) this.#at += 1;
    this.#tokenAt = this.#at;
    const first = json[this.#at] ?? '\0';
    if (first === '\0') return 'T_END';
    if (first === '"') return this.#string();
    const punctuation = PUNCTUATION.get(first);
    if (punctuation !== undefined) {
      this.#at += 1;
      return punctuation;
    }

    const word = this.#take(WORD);
    if (word === null) return this.#number();
    const { module, state } = this.#stack;
    if (word === 'null') module._lua_pushlightuserdata(state, 0);
    else module._lua_pushboolean(state, Number(word === 'true'));
    return word === 'null' ? 'T_NULL' : 'T_BOOLEAN';
  }

  #number(): string {
    const stack = this.#stack;
    if (this.#take(BEGINS_NUMBER) === null) return 'invalid token';
    this.#at = this.#tokenAt;
    const decimal = this.#take(DECIMAL);
    if (decimal !== null) stack.pushNumber(Number(decimal));
    else {
      const other = this.#take(OTHER_NUMBER);
      if (other === null) return 'invalid number';
      if (/nan/i.test(other)) stack.pushNaN(other);
      else {
        stack.pushText(other);
        stack.setNumber(stack.top(), stack.number(stack.top()));
      }
    }
    return 'T_NUMBER';
  }

  #string(): string {
    const json = this.#json;
    this.#at += 1;
    let text = this.#take(UNESCAPED)!;
    while (json[this.#at] !== '"') {
      const escaped = json[this.#at] === '\\' ? this.#escape() : null;
      if (escaped === null) {
        this.#tokenAt = this.#at;
        if (json[this.#at] !== '\\') return 'unexpected end of string';
        return json[this.#at + 1] === 'u' ? 'invalid unicode escape code' : 'invalid escape code';
      }
      text += escaped + this.#take(UNESCAPED)!;
    }
    this.#at += 1;
    this.#stack.pushText(text);
    return 'T_STRING';
  }

  #escape(): string | null {
    const simple = ESCAPES.get(this.#json[this.#at + 1]!);
    if (simple !== undefined) {
      this.#at += 2;
      return simple;
    }
    const unicode = this.#take(UNICODE);
    return unicode && Buffer.from(JSON.parse(`"${unicode}"`) as string).toString('latin1');
  }
}
