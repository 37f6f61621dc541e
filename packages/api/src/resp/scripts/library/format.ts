/** `string.format` with integers of 64 bits. Lua's own function formats everything else. */
import type { Stack } from '../stack.ts';
import { toLong } from './integers.ts';
import { callOriginal } from './original.ts';

const DIRECTIVE = /%(?:%|([-+ #0]{0,5})([1-9]\d?)?(?:\.(\d{0,2}))?(.))/gs;
const RADIX: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };
/** Takes an argument and prints nothing, so that later arguments keep their numbers. */
const SKIP = '%.0s';
/** The steps that a directive costs if some integer is wide. */
const READING_DIRECTIVE = 10;

interface Directive {
  readonly flags: string;
  readonly width: number;
  readonly precision: number | null;
  readonly letter: string;
}

export function format(stack: Stack): number {
  const { module, state } = stack;
  const isWide = (index: number): boolean => {
    const value = stack.hasText(index) ? module._lua_tonumber(state, index) : 0;
    return !(value >= 0 && value < 2 ** 31);
  };
  let index = stack.top();
  while (index > 1 && !isWide(index)) index -= 1;
  if (index <= 1) return callOriginal(stack);

  index = 1;
  const replace = (whole: string, ...parts: (string | undefined)[]): string => {
    stack.steps.spend(READING_DIRECTIVE);
    const [flags = '', width, digits, letter] = parts;
    if (letter === undefined) return whole;
    index += 1;
    if (!isWide(index)) return whole;
    // x86-64 turns a number beyond an `int` into -2^31, whose low byte is 0.
    if (letter === 'c' && stack.number(index) >= 2 ** 31) stack.setNumber(index, 0);
    if (RADIX[letter] === undefined) return whole;
    const precision = digits === undefined ? null : Number(digits);
    const directive = { flags, width: Number(width ?? 0), precision, letter };
    return formatInteger(stack.number(index), directive) + SKIP;
  };
  const template = stack.text(1);
  stack.steps.scan(template.length);
  stack.pushText(template.replace(DIRECTIVE, replace));
  module._lua_replace(state, 1);
  return callOriginal(stack);
}

function formatInteger(value: number, { flags, width, precision, letter }: Directive): string {
  const isSigned = letter === 'd' || letter === 'i';
  const integer = isSigned ? BigInt(toLong(value)) : toUnsignedLong(value);
  const magnitude = integer < 0n ? -integer : integer;
  let digits = precision === 0 && integer === 0n ? '' : magnitude.toString(RADIX[letter]);
  digits = digits.padStart(precision ?? 0, '0');

  let prefix = '';
  if (isSigned) prefix = integer < 0n ? '-' : (['+', ' '].find((one) => flags.includes(one)) ?? '');
  else if (flags.includes('#') && letter === 'o') prefix = digits.startsWith('0') ? '' : '0';
  else if (flags.includes('#') && letter !== 'u' && integer !== 0n) prefix = '0x';

  if (flags.includes('0') && !flags.includes('-') && precision === null)
    digits = digits.padStart(width - prefix.length, '0');
  const text = letter === 'X' ? (prefix + digits).toUpperCase() : prefix + digits;
  return flags.includes('-') ? text.padEnd(width) : text.padStart(width);
}

/** As x86-64 converts, also where C leaves the result open. */
function toUnsignedLong(value: number): bigint {
  if (value >= 2 ** 64) return 0n;
  return value >= 2 ** 63 ? BigInt(value) : BigInt.asUintN(64, BigInt(toLong(value)));
}
