/** The library `bit` of Redis, which computes with 32 bits. */
import type { LuaFunction, Stack } from '../stack.ts';

/** Adding this rounds a number to even, and leaves the integer in the low bits of the double. */
const ROUNDER = 2 ** 52 + 2 ** 51;
const double = new DataView(new ArrayBuffer(8));

function bitsArgument(stack: Stack, index: number): number {
  double.setFloat64(0, stack.number(index) + ROUNDER);
  return double.getInt32(4);
}

const unary =
  (work: (bits: number) => number): LuaFunction =>
  (stack) =>
    stack.pushNumber(work(bitsArgument(stack, 1)));

const shift =
  (work: (bits: number, by: number) => number): LuaFunction =>
  (stack) =>
    stack.pushNumber(work(bitsArgument(stack, 1), bitsArgument(stack, 2)));

const fold =
  (work: (one: number, other: number) => number): LuaFunction =>
  (stack) => {
    let bits = bitsArgument(stack, 1);
    for (let index = stack.top(); index > 1; index -= 1)
      bits = work(bits, bitsArgument(stack, index));
    return stack.pushNumber(bits);
  };

export const BIT: Readonly<Record<string, LuaFunction>> = {
  'bit.tobit': unary((bits) => bits),
  'bit.bnot': unary((bits) => ~bits),
  'bit.bswap': unary(
    (bits) => (bits << 24) | ((bits & 0xff00) << 8) | ((bits >>> 8) & 0xff00) | (bits >>> 24),
  ),
  'bit.band': fold((one, other) => one & other),
  'bit.bor': fold((one, other) => one | other),
  'bit.bxor': fold((one, other) => one ^ other),
  'bit.lshift': shift((bits, by) => bits << by),
  'bit.rshift': shift((bits, by) => (bits >>> by) | 0),
  'bit.arshift': shift((bits, by) => bits >> by),
  'bit.rol': shift((bits, by) => (bits << by) | (bits >>> -by)),
  'bit.ror': shift((bits, by) => (bits >>> by) | (bits << -by)),
  'bit.tohex'(stack) {
    const digits = (bitsArgument(stack, 1) >>> 0).toString(16).padStart(8, '0');
    const count = stack.top() < 2 ? 8 : bitsArgument(stack, 2);
    const text = digits.slice(Math.max(0, 8 - Math.abs(count)));
    return stack.pushText(count < 0 ? text.toUpperCase() : text);
  },
};
