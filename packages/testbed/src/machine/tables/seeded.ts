/** The clock and the random values of one run of a handler. The same seed gives the same ones. */
import { hash64 } from '#codec';
import { type ClockReading, FIRST_DATE, Randomness, type Root, type Substitutes } from '#simulator';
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

interface Source {
  clocks(): ClockReading;
  word(): number;
}

const fraction = ({ word }: Source): number =>
  ((word() >>> 5) * 2 ** 26 + (word() >>> 6)) / 2 ** 53;
const uptime = ({ clocks }: Source): number => clocks().uptime;

function filled<View extends ArrayBufferView | ArrayBuffer>(
  { word }: Source,
  view: View,
  offset = 0,
  size = Infinity,
): View {
  const bytes = ArrayBuffer.isView(view)
    ? new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
    : new Uint8Array(view);
  for (let at = offset; at < Math.min(bytes.length, offset + size); at += 1) bytes[at] = word();
  return view;
}

function uuid(source: Source): string {
  const bytes = filled(source, Buffer.alloc(16));
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function randomInt(source: Source, first: number, second?: number): number {
  const [min, max] = second === undefined ? [0, first] : [first, second];
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || max <= min) {
    throw new RangeError(`randomInt needs two integers, the lower first, not ${min} and ${max}`);
  }
  return min + Math.floor(fraction(source) * (max - min));
}

function hrtime(source: Source, [seconds, nanoseconds] = [0, 0]): [number, number] {
  const since = uptime(source) - seconds * 1000 - nanoseconds / 1e6;
  const whole = Math.floor(since / 1000);
  return [whole, (since - whole * 1000) * 1e6];
}

/** The replacement for each intercepted function. Time stands still while a handler runs. */
const SUBSTITUTES = new Map<string, (source: Source, ...given: never[]) => unknown>([
  ['Date', ({ clocks }) => clocks().date],
  ['Date.now', ({ clocks }) => clocks().date],
  ['performance.now', uptime],
  ['process.uptime', (source) => uptime(source) / 1000],
  ['process.hrtime', hrtime],
  ['process.hrtime.bigint', (source) => BigInt(uptime(source)) * 1_000_000n],
  ['Math.random', fraction],
  ['crypto.randomUUID', uuid],
  ['crypto.getRandomValues', filled],
  ['crypto.randomFillSync', filled],
  ['crypto.randomBytes', (source, size: number) => filled(source, Buffer.alloc(size))],
  ['crypto.randomInt', randomInt],
]);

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
  return (name) => {
    onUse?.();
    const substitute = SUBSTITUTES.get(name);
    if (substitute === undefined) return undefined;
    return (...given) => {
      noteCall(name);
      return substitute({ clocks, word }, ...given);
    };
  };
}
