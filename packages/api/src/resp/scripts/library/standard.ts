/** The functions of Lua's own library that would answer otherwise, mostly beyond 32 bits. */
import { type LuaFunction, type Stack, TYPE } from '../stack.ts';
import { intArgument, positionArgument } from './integers.ts';
import { callOriginal } from './original.ts';

/** Lua's limit for the stack of a C function. */
const MAX_RESULTS = 8000;
/** The steps that a digit costs in a base other than 10. */
const READING_DIGIT = 10;
const MAX_ULONG = 2n ** 64n - 1n;
/** Our Lua's C library reads this as 0. */
const HEX_PREFIX = /^\s*[-+]?0x\s*(?:\0|$)/i;

export const STANDARD: Readonly<Record<string, LuaFunction>> = {
  'math.acos': callWithPlainNaN,
  'math.asin': callWithPlainNaN,
  'math.log10': callWithPlainNaN,
  'math.ldexp': (stack) => callWithInts(stack, 2, 2),
  'string.char': (stack) => callWithInts(stack, 1, stack.top()),
  'table.concat': (stack) => callWithInts(stack, 3, 4),
  'table.remove': (stack) => callWithInts(stack, 2, 2),

  // Our Lua's C library leaves the exponent of an infinity or a NaN unset.
  'math.frexp'(stack) {
    const count = callOriginal(stack);
    if (!Number.isFinite(stack.number(1))) stack.setNumber(2, 0);
    return count;
  },

  'string.sub'(stack) {
    const text = stack.string(1);
    const length = stack.length(text);
    const first = Math.max(1, positionArgument(stack, 2, length));
    const last = Math.min(length, positionArgument(stack, 3, length, -1));
    return first > last ? stack.pushText('') : stack.pushPart(text + first - 1, text + last);
  },

  'string.byte'(stack) {
    const text = stack.string(1);
    const length = stack.length(text);
    const given = positionArgument(stack, 2, length, 1);
    const first = Math.max(1, given);
    const last = Math.min(length, positionArgument(stack, 3, length, given));
    const count = Math.max(0, last - first + 1);
    if (count > 1 && !stack.reserve(count)) stack.fail('stack overflow (string slice too long)');
    for (let at = first; at <= last; at += 1) stack.pushNumber(stack.heap.bytes()[text + at - 1]!);
    return count;
  },

  // Repeating nothing needs no memory, so no limit would end it.
  'string.rep'(stack) {
    const isEmpty = stack.length(stack.string(1)) === 0;
    const times = intArgument(stack, 2);
    stack.setNumber(2, isEmpty ? 0 : times);
    return callOriginal(stack);
  },

  'table.insert'(stack) {
    const { module, state } = stack;
    const count = stack.type(1) === TYPE.table ? stack.top() : 0;
    if (count === 2) {
      module._lua_rawseti(state, 1, module._lua_objlen(state, 1) + 1);
      return 0;
    }
    // Lua would move up to 2^31 absent elements, within one step.
    if (count === 3 && intArgument(stack, 2) < 1)
      stack.failArgument(2, 'this server takes positions from 1 to 2147483647');
    return count === 3 ? callWithInts(stack, 2, 2) : callOriginal(stack);
  },

  // Lua's own count of the results can overflow.
  unpack(stack) {
    if (stack.type(1) !== TYPE.table || stack.top() === 1) return callOriginal(stack);
    const first = intArgument(stack, 2, 1);
    const last = intArgument(stack, 3, stack.module._lua_objlen(stack.state, 1));
    if (last - first >= MAX_RESULTS) stack.fail('too many results to unpack');
    return callWithInts(stack, 2, 3);
  },

  tonumber(stack) {
    const base = intArgument(stack, 2, 10);
    const isString = stack.type(1) === TYPE.string;
    if (base === 10) {
      if (isString) stack.steps.scan(stack.length(stack.string(1)));
      // Zero also stands for "not a number".
      const value = stack.module._lua_tonumber(stack.state, 1);
      if (Math.abs(value) > 0) return stack.pushNumber(value);
      if (isString && Number.isNaN(value)) return stack.pushNaN(stack.text(1));
      const isPrefix = isString && HEX_PREFIX.test(stack.text(1));
      return isPrefix ? stack.pushNil() : callWithInts(stack, 2, 2);
    }
    const text = stack.text(1);
    if (base < 2 || base > 36) stack.failArgument(2, 'base out of range');
    stack.steps.spend(READING_DIGIT * text.length);
    const value = parseUnsignedLong(text, base);
    return value === null ? stack.pushNil() : stack.pushNumber(Number(value));
  },
};

/** Arguments that are no numbers are left for the original to refuse. */
function callWithInts(stack: Stack, first: number, last: number): number {
  for (let index = first; index <= last; index += 1) {
    if (stack.hasText(index) && stack.module._lua_isnumber(stack.state, index) !== 0)
      stack.setNumber(index, intArgument(stack, index));
  }
  return callOriginal(stack);
}

/** Outside of their domain these give `nan` in Redis, and `-nan` in our Lua's C library. */
function callWithPlainNaN(stack: Stack): number {
  callOriginal(stack);
  return Number.isNaN(stack.number(1)) ? stack.pushNumber(Number.NaN) : 1;
}

/** C's `strtoul` with 64 bits. Returns null unless only white space follows the number. */
function parseUnsignedLong(text: string, base: number): bigint | null {
  const [, sign, word] = /^[ \t-\r]*([+-]?)([0-9a-z]+)[ \t-\r]*(?:\0|$)/i.exec(text) ?? [];
  if (word === undefined) return null;
  let value = 0n;
  for (const character of base === 16 ? word.replace(/^0x(?=.)/i, '') : word) {
    const digit = Number.parseInt(character, base);
    if (Number.isNaN(digit)) return null;
    if (value <= MAX_ULONG) value = value * BigInt(base) + BigInt(digit);
  }
  if (value > MAX_ULONG) return MAX_ULONG;
  return sign === '-' ? BigInt.asUintN(64, -value) : value;
}
