/** The clock and the random values of one run of a handler. The same seed gives the same ones. */

import {
  type ClockReading,
  FIRST_DATE,
  Randomness,
  type Root,
  SUBSTITUTES,
  type Substitutes,
  withAmbient,
} from '../../../../../sim/src/index.ts';
import { hash64 } from '../../../../codec/src/index.ts';
import { seededCryptoOf } from '../../../../programs/src/index.ts';
import { noteCall } from './library-state.ts';

/**
 * A handler's random seed, plus any clock values that it read, so that reruns see the same values.
 */
export type Seed = readonly [hi: number, lo: number, reading?: ClockReading];

export const withReading = (seed: Seed, reading: ClockReading | undefined): Seed =>
  reading === undefined ? seed : [seed[0], seed[1], reading];

/** Returns the clock values at `date` for a member that booted at the start of the run. */
export const clocksAt = (date: number): ClockReading => ({
  date,
  uptime: Math.max(0, date - FIRST_DATE),
});

/**
 * A seed depends only on the operation and on how often it has run before. So the seed stays the
 * same when shrinking removes other operations.
 */
export class Seeds {
  readonly #root: Root;
  readonly #counts = new Map<string, number>();

  constructor(root: Root) {
    this.#root = root;
  }

  next(what: string): Seed {
    const count = (this.#counts.get(what) ?? 0) + 1;
    this.#counts.set(what, count);
    return this.at(what, count);
  }

  at(what: string, number: number): Seed {
    const { hi, lo } = hash64(`${this.#root.join()} ${number} ${what}`);
    return [hi >>> 0, lo >>> 0];
  }
}

/** `read` supplies the clock values if the seed does not include them. */
export function seeded(
  [hi, lo, reading]: Seed,
  read: () => ClockReading,
  onUse?: () => void,
): Substitutes {
  const clocks = (): ClockReading => reading ?? read();
  let stream: { uint32(): number } | undefined;
  const word = (): number => {
    stream ??= new Randomness([hi, lo, hi, lo]).own('handler', hi, lo);
    return stream.uint32();
  };
  let crypto: Readonly<Record<string, unknown>> | undefined;
  const ofCrypto = (name: string): ReturnType<Substitutes> => {
    crypto ??= seededCryptoOf((size) => Buffer.from(Uint8Array.from({ length: size }, word)));
    const found = crypto[name] as ReturnType<Substitutes>;
    // These call Node's own functions, to check their arguments.
    return found && ((...given) => withAmbient(() => found(...given)));
  };
  return (name) => {
    onUse?.();
    const substitute = SUBSTITUTES.get(name);
    if (substitute === undefined)
      return name.startsWith('crypto.') ? ofCrypto(name.slice('crypto.'.length)) : undefined;
    return (...given) => {
      noteCall(name);
      return substitute({ clocks, word }, ...given);
    };
  };
}
