/**
 * 64-bit integers, as Redis clients know them, on top of values that have only doubles: which
 * values count as integers, and in which form a sum is stored. A number stays a number while it is
 * exact, a text stays a text, and bytes stay bytes.
 */
import { asciiDecode } from '../../../codec/src/index.ts';
import type { KvValue } from '../contract/command.ts';

const INT64_MIN = -0x8000_0000_0000_0000n;
const INT64_MAX = 0x7fff_ffff_ffff_ffffn;
/** Plain decimal: no plus sign, leading zeros or minus zero. */
const DECIMAL = /^(?:0|-?[1-9][0-9]{0,18})$/;

/** The integer that a value represents, or null. */
export function integerOf(value: KvValue): bigint | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : null;
  if (typeof value === 'string') return parsed(value);
  if (value instanceof Uint8Array && value.length <= 20) {
    const text = asciiDecode(value, 0, value.length);
    return text === null ? null : parsed(text);
  }
  return null;
}

export function isInteger64(value: unknown): boolean {
  return (typeof value === 'number' || typeof value === 'string') && integerOf(value) !== null;
}

/** The sum; null if it does not fit into 64 bits. */
export function sumOf(left: bigint, right: bigint): bigint | null {
  const sum = left + right;
  return sum < INT64_MIN || sum > INT64_MAX ? null : sum;
}

/**
 * Converts the sum to the type of `like` (null for an absent key). A number that a double cannot
 * hold exactly becomes a text.
 */
export function storedAs(like: KvValue, sum: bigint): KvValue {
  const text = String(sum);
  if (like instanceof Uint8Array) return Uint8Array.from(text, (digit) => digit.charCodeAt(0));
  if (typeof like === 'string') return text;
  const number = Number(sum);
  return Number.isSafeInteger(number) ? number : text;
}

function parsed(text: string): bigint | null {
  if (!DECIMAL.test(text)) return null;
  const integer = BigInt(text);
  return integer < INT64_MIN || integer > INT64_MAX ? null : integer;
}
