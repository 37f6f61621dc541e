/** `cjson.encode` of Redis. It works on bytes, so bytes that are not UTF-8 are kept. */
import { LimitExceeded, MAX_MEMORY, TOO_LARGE } from '../limits.ts';
import { type Stack, TYPE } from '../stack.ts';

export const MAX_JSON_DEPTH = 1000;
/** An array longer than ten may be at most this many times as long as it has elements. */
const MAX_SPARSE_RATIO = 2;
/** A value's size in Lua. Counting it bounds the work for a table that is referred to often. */
const BYTES_OF_VALUE = 16;

export function encodeJson(stack: Stack): number {
  if (stack.top() !== 1) stack.failArgument(1, 'expected 1 argument');
  return stack.pushText(new Encoder(stack).take(0));
}

class Encoder {
  readonly #stack: Stack;
  #bytes = 0;

  constructor(stack: Stack) {
    this.#stack = stack;
  }

  /** Takes the value off the top of the stack, and returns its JSON. */
  take(depth: number): string {
    const stack = this.#stack;
    const top = stack.top();
    const json = stack.type(top) === TYPE.table ? this.#table(top, depth + 1) : this.#scalar(top);
    stack.pop();
    return json;
  }

  #counted(json: string): string {
    this.#bytes += Math.max(BYTES_OF_VALUE, json.length);
    if (this.#bytes > MAX_MEMORY) throw new LimitExceeded(TOO_LARGE);
    this.#stack.steps.scan(Math.max(BYTES_OF_VALUE, json.length));
    return json;
  }

  #refuse(index: number, reason: string): never {
    return this.#stack.fail(`Cannot serialise ${this.#stack.typeName(index)}: ${reason}`);
  }

  #scalar(index: number): string {
    const stack = this.#stack;
    switch (stack.type(index)) {
      case TYPE.string:
        return this.#counted(quoted(stack.text(index)));
      case TYPE.number:
        return this.#counted(this.#number(index));
      case TYPE.boolean:
        return this.#counted(String(stack.isTrue(index)));
      case TYPE.nil:
      case TYPE.lightUserdata:
        return this.#counted('null');
      default:
        return this.#refuse(index, 'type not supported');
    }
  }

  /** Lua's own `%.14g` is also that of cjson. It converts a copy, since a key must not change. */
  #number(index: number): string {
    const stack = this.#stack;
    const value = stack.number(index);
    if (!Number.isFinite(value)) this.#refuse(index, 'must not be NaN or Inf');
    if (Number.isInteger(value) && Math.abs(value) < 1e14 && !Object.is(value, -0))
      return String(value);
    stack.pushNumber(value);
    const text = stack.text(stack.top());
    stack.pop();
    return text;
  }

  #table(index: number, depth: number): string {
    const stack = this.#stack;
    const { module, state } = stack;
    if (depth > MAX_JSON_DEPTH || !stack.reserve(5))
      stack.fail(`Cannot serialise, excessive nesting (${depth})`);

    const parts: string[] = [];
    const length = this.#arrayLength(index);
    for (let at = 1; at <= length; at += 1) {
      module._lua_rawgeti(state, index, at);
      parts.push(this.take(depth));
    }
    if (length > 0) return `${this.#counted('[')}${parts.join()}]`;

    for (stack.pushNil(); module._lua_next(state, index) !== 0;) {
      const key = index + 1;
      if (!stack.hasText(key)) this.#refuse(key, 'table key must be a number or string');
      const name = stack.type(key) === TYPE.number ? `"${this.#scalar(key)}"` : this.#scalar(key);
      parts.push(`${name}:${this.take(depth)}`);
    }
    return `${this.#counted('{')}${parts.join()}}`;
  }

  /** The length of a table that is an array, or 0 for any other table. */
  #arrayLength(index: number): number {
    const stack = this.#stack;
    let [length, count] = [0, 0];
    for (stack.pushNil(); stack.module._lua_next(stack.state, index) !== 0; count += 1) {
      stack.pop();
      const key = stack.type(index + 1) === TYPE.number ? stack.number(index + 1) : 0;
      if (key < 1 || Math.floor(key) !== key) {
        stack.pop();
        return 0;
      }
      // The length is an `int` in cjson, so a table with a larger key mostly counts as an object.
      if (key > length) length = key < 2 ** 31 ? key : -(2 ** 31);
    }
    if (length > 10 && length > MAX_SPARSE_RATIO * count)
      this.#refuse(index, 'excessively sparse array');
    return Math.max(0, length);
  }
}

function quoted(text: string): string {
  return JSON.stringify(text).replaceAll('/', '\\/').replaceAll('\x7f', '\\u007f');
}
