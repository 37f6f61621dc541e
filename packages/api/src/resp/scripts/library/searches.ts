/** `string.find`, `match`, `gmatch` and `gsub`. */
import {
  LimitExceeded,
  MAX_MEMORY,
  MAX_SEARCH_STEPS,
  SEARCH_TOO_LONG,
  Steps,
  TOO_LARGE,
} from '../limits.ts';
import type { Pointer } from '../lua-module.ts';
import { type Stack, TYPE, UPVALUE } from '../stack.ts';
import { intArgument, positionArgument } from './integers.ts';
import { commonLength, Matcher } from './matcher.ts';
import { compilePattern, type Pattern } from './pattern.ts';

/** The total length of the patterns that are kept compiled. */
const MAX_CACHED_BYTES = 16 * 1024;
/** These costs are in steps of a search. */
const COMPILING_BYTE = 100;
const REPLACING = 4;
const CALLING_LUA = 12;
const SPECIAL = /^[^\0]*?[$%(*+\-.?[^]/;
const PERCENT = 0x25;
const ZERO = 0x30;

export class Searches {
  readonly #steps = new Steps(MAX_SEARCH_STEPS, SEARCH_TOO_LONG);
  readonly #patterns = new Map<string, Pattern>();
  #cachedBytes = 0;

  /** Begins a script. */
  reset(): void {
    this.#steps.used = 0;
  }

  find(stack: Stack): number {
    const [text, source] = [stack.string(1), stack.text(2)];
    const start = startOfSearch(stack, text);
    this.#steps.scan(source.length);
    if (stack.isTrue(4) || !SPECIAL.test(source)) return this.#findPlain(stack, text, start);

    const matcher = this.#matcher(stack, text, source, true);
    if (!matcher.search(start)) return stack.pushNil();
    stack.pushNumber(matcher.from - text + 1);
    stack.pushNumber(matcher.to - text);
    return 2 + pushCaptures(stack, matcher, 0);
  }

  #findPlain(stack: Stack, text: Pointer, start: Pointer): number {
    const word = stack.string(2);
    const length = stack.length(word);
    const last = text + stack.length(text) - length;
    const bytes = stack.heap.bytes();
    const leading = bytes[word];
    for (let from = start; from <= last; from += 1) {
      const skipped = from;
      while (length > 0 && from < last && bytes[from] !== leading) from += 1;
      const same = commonLength(bytes, word, from, length);
      this.#steps.scan(from - skipped + same + 4);
      if (same === length)
        return stack.pushNumber(from - text + 1) + stack.pushNumber(from - text + length);
    }
    return stack.pushNil();
  }

  match(stack: Stack): number {
    const matcher = this.#matcher(stack, stack.string(1), stack.text(2), true);
    const isFound = matcher.search(startOfSearch(stack, matcher.first));
    return isFound ? pushCaptures(stack, matcher, 1) : stack.pushNil();
  }

  /** `iterator` is the C function that calls `next`. */
  gmatch(stack: Stack, iterator: Pointer): number {
    stack.string(1);
    stack.string(2);
    stack.module._lua_settop(stack.state, 2);
    stack.pushNumber(0);
    stack.module._lua_pushcclosure(stack.state, iterator, 3);
    return 1;
  }

  /** The upvalues are the text, the pattern, and the offset at which the search continues. */
  next(stack: Stack): number {
    const text = stack.string(UPVALUE);
    const matcher = this.#matcher(stack, text, stack.text(UPVALUE - 1), false);
    if (!matcher.search(text + stack.number(UPVALUE - 2))) return 0;
    stack.setNumber(UPVALUE - 2, Math.max(matcher.to, matcher.from + 1) - text);
    return pushCaptures(stack, matcher, 1);
  }

  gsub(stack: Stack): number {
    const matcher = this.#matcher(stack, stack.string(1), stack.text(2), true);
    const { first, end, pattern } = matcher;
    const most = intArgument(stack, 4, end - first + 1);
    const isText = stack.hasText(3);
    if (!isText && stack.type(3) !== TYPE.table && stack.type(3) !== TYPE.function)
      stack.failArgument(3, 'string/function/table expected');

    const output = new Output(stack, this.#steps);
    let [copied, start, count] = [first, first, 0];
    while (count < most && start <= end && matcher.search(start)) {
      output.add(copied, matcher.from);
      if (isText) addExpanded(stack, matcher, output);
      else {
        this.#steps.spend(CALLING_LUA);
        addComputed(stack, matcher, output);
      }
      count += 1;
      copied = matcher.to;
      start = Math.max(matcher.to, matcher.from + 1);
      if (pattern.isAnchored) break;
    }
    output.add(copied, end);
    return stack.pushText(output.bytes()) + stack.pushNumber(count);
  }

  #matcher(stack: Stack, text: Pointer, source: string, mayAnchor: boolean): Matcher {
    // In `gmatch`, a leading `^` means what `%^` means elsewhere.
    const key = !mayAnchor && source.startsWith('^') ? `%${source}` : source;
    this.#steps.scan(key.length);
    let pattern = this.#patterns.get(key);
    if (pattern === undefined) {
      this.#steps.spend(COMPILING_BYTE * key.length);
      pattern = compilePattern(key);
      this.#patterns.set(key, pattern);
      this.#cachedBytes += key.length;
      if (this.#cachedBytes > MAX_CACHED_BYTES) {
        this.#patterns.clear();
        this.#cachedBytes = 0;
      }
    }
    return new Matcher(stack, text, pattern, this.#steps);
  }
}

function startOfSearch(stack: Stack, text: Pointer): Pointer {
  const length = stack.length(text);
  return text + Math.min(length, Math.max(0, positionArgument(stack, 3, length, 1) - 1));
}

/** If `least` is 1, a pattern without captures gives its whole match. */
function pushCaptures(stack: Stack, matcher: Matcher, least: 0 | 1): number {
  const count = Math.max(least, matcher.pattern.captures.length);
  if (count > 8 && !stack.reserve(count)) stack.fail('stack overflow (too many captures)');
  for (let capture = 0; capture < count; capture += 1) pushCapture(stack, matcher, capture);
  return count;
}

function pushCapture(stack: Stack, matcher: Matcher, capture: number): void {
  const { pattern, starts, ends } = matcher;
  const kind = pattern.captures[capture];
  if (kind === 'text') stack.pushPart(starts[capture]!, ends[capture]!);
  else if (kind === 'position') stack.pushNumber(starts[capture]! - matcher.first + 1);
  else if (kind === 'unfinished') stack.fail('unfinished capture');
  else if (capture === 0) stack.pushPart(matcher.from, matcher.to);
  else stack.fail('invalid capture index');
}

/** Adds the third argument, with `%0` to `%9` replaced. A final `%` gives the terminating zero. */
function addExpanded(stack: Stack, matcher: Matcher, output: Output): void {
  let copied = stack.string(3);
  const end = copied + stack.length(copied);
  for (let at = copied; at < end; at += 1) {
    if (stack.heap.bytes()[at] !== PERCENT) continue;
    output.add(copied, at);
    at += 1;
    copied = at + 1;
    const digit = stack.heap.bytes()[at]! - ZERO;
    if (digit < 0 || digit > 9) output.add(at, at + 1);
    else if (digit === 0) output.add(matcher.from, matcher.to);
    else if (matcher.pattern.captures[digit - 1] === 'text')
      output.add(matcher.starts[digit - 1]!, matcher.ends[digit - 1]!);
    else {
      pushCapture(stack, matcher, digit - 1);
      output.addTop();
    }
  }
  if (copied < end) output.add(copied, end);
}

/** Adds what the function or table in the third argument gives for the match. */
function addComputed(stack: Stack, matcher: Matcher, output: Output): void {
  const { module, state } = stack;
  if (stack.type(3) === TYPE.function) {
    module._lua_pushvalue(state, 3);
    module._lua_call(state, pushCaptures(stack, matcher, 1), 1);
  } else {
    pushCapture(stack, matcher, 0);
    module._lua_gettable(state, 3);
  }
  const top = stack.top();
  if (stack.hasText(top)) output.addTop();
  else if (stack.isTrue(top)) stack.fail(`invalid replacement value (a ${stack.typeName(top)})`);
  else {
    stack.pop();
    output.add(matcher.from, matcher.to);
  }
}

/** The result of `gsub`. It grows outside of Lua's memory, so it checks that limit itself. */
class Output {
  readonly #stack: Stack;
  readonly #steps: Steps;
  #bytes: Buffer = Buffer.allocUnsafe(64);
  #length = 0;

  constructor(stack: Stack, steps: Steps) {
    this.#stack = stack;
    this.#steps = steps;
  }

  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  add(from: Pointer, to: Pointer): void {
    const length = this.#length + to - from;
    if (length > MAX_MEMORY) throw new LimitExceeded(TOO_LARGE);
    this.#steps.spend(REPLACING + ((to - from) >> 2));
    if (length > this.#bytes.length) this.#bytes = Buffer.concat([this.bytes()], 2 * length);
    const [source, target] = [this.#stack.heap.bytes(), this.#bytes];
    if (to - from > 32) source.copy(target, this.#length, from, to);
    else for (let at = from; at < to; at += 1) target[this.#length + at - from] = source[at]!;
    this.#length = length;
  }

  /** Takes a string or number off the stack. */
  addTop(): void {
    const stack = this.#stack;
    const from = stack.string(stack.top());
    this.#steps.spend(CALLING_LUA);
    this.add(from, from + stack.length(from));
    stack.pop();
  }
}
