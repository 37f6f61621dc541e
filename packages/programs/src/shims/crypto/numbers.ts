/** Arithmetic for keys and signatures whose random numbers come from the seed. */
import { checkPrimeSync } from 'node:crypto';

export type RandomBytes = (size: number) => Buffer;

export const MAX_BYTES = 2 ** 31 - 1;

export const toNumber = (bytes: Uint8Array): bigint =>
  BigInt(`0x0${Buffer.from(bytes).toString('hex')}`);

export const bitsOf = (value: bigint): number => value.toString(2).length;

export function toBytes(value: bigint, size = Math.ceil(bitsOf(value) / 8)): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * size, '0'), 'hex');
}

/** Returns 0 if there is no inverse. */
export function inverse(value: bigint, modulus: bigint): bigint {
  let [a, b, x, y] = [value % modulus, modulus, 1n, 0n];
  while (b !== 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
  return a === 1n ? ((x % modulus) + modulus) % modulus : 0n;
}

export interface PrimeOptions {
  readonly safe?: boolean;
  /** The prime leaves `rem` when divided by `add`. */
  readonly add?: bigint | undefined;
  readonly rem?: bigint | undefined;
}

const SMALL_PRIMES = Array.from({ length: 2000 }, (_, at) => at + 2)
  .filter((one, _, all) => all.every((other) => other * other > one || one % other !== 0))
  .map(BigInt);

const mayBePrime = (value: bigint): boolean =>
  SMALL_PRIMES.every((small) => value === small || value % small !== 0n);

/** Its two highest bits are set where they can be, so a product of two has twice the bits. */
export function primeOf(random: RandomBytes, bits: number, options: PrimeOptions = {}): bigint {
  const { safe = false, add = 2n, rem = safe && add > 2n ? 3n : 1n } = options;
  const top = bits > 16 ? 3n << BigInt(bits - 2) : 1n << BigInt(bits - 1);
  for (let tries = 0; tries < 1000 * bits ** 2; tries += 1) {
    const drawn = BigInt.asUintN(bits, toNumber(random(Math.ceil(bits / 8)))) | top;
    const value = drawn - (drawn % add) + rem;
    const all = safe ? [value, value >> 1n] : [value];
    if (bitsOf(value) !== bits || !all.every(mayBePrime)) continue;
    if (all.every((one) => checkPrimeSync(one))) return value;
  }
  throw new RangeError(`there is no such prime of ${bits} bits`);
}
