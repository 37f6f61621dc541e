/** `math.random` of Redis, which is `lrand48` of POSIX. So a seed gives the same numbers in both. */
import type { Stack } from '../stack.ts';
import { intArgument } from './integers.ts';

const MAX_INT = 2 ** 31 - 1;

export class Random {
  #state: bigint | null = null;
  #nextWord: () => number = () => 0;

  /** Begins a script. Unless it sets a seed, `nextWord` gives one. */
  reset(nextWord: () => number): void {
    this.#state = null;
    this.#nextWord = nextWord;
  }

  seed(stack: Stack): number {
    this.#state = (BigInt(intArgument(stack, 1)) << 16n) | 0x330en;
    return 0;
  }

  draw(stack: Stack): number {
    this.#state ??= (BigInt(this.#nextWord()) << 32n) + BigInt(this.#nextWord());
    this.#state = BigInt.asUintN(48, this.#state * 0x5deece66dn + 11n);
    const fraction = (Number(this.#state >> 17n) % MAX_INT) / MAX_INT;

    const count = stack.top();
    if (count === 0) return stack.pushNumber(fraction);
    if (count > 2) stack.fail('wrong number of arguments');
    const low = count === 1 ? 1 : intArgument(stack, 1);
    const high = intArgument(stack, count);
    if (low > high) stack.failArgument(count, 'interval is empty');
    return stack.pushNumber(Math.floor(fraction * ((high - low + 1) | 0)) + low);
  }
}
