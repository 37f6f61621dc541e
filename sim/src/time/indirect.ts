/** Functions that read the clock or randomness only for some arguments, or inside the engine. */
import { type Bag, builtinModule, type HostFunction, objectAt } from '../seal/host-objects.ts';
import { access, isWatched, numberFrom, runningLibrary } from './access.ts';
import { current } from './host.ts';

/** `trapped` is the function with the usual trap, which always throws or takes a substitute. */
export type Wrap = (original: HostFunction, called: string, trapped: HostFunction) => HostFunction;

/** Keeps the static members, and `new`. */
function calling(
  original: HostFunction,
  choose: (self: unknown, given: unknown[]) => readonly [HostFunction, unknown[]],
): HostFunction {
  function trap(this: unknown, ...given: unknown[]): unknown {
    const [chosen, passed] = isWatched() ? choose(this, given) : [original, given];
    if (new.target === undefined) return Reflect.apply(chosen, this, passed);
    return Reflect.construct(chosen, passed, new.target === trap ? chosen : new.target);
  }
  trap.prototype = original.prototype;
  return Object.setPrototypeOf(trap, original) as HostFunction;
}

/** For a function that reads a clock if an argument is missing. `fill` adds that argument. */
const filling =
  (clock: string, fill: (given: unknown[], now: () => number | undefined) => unknown[]): Wrap =>
  (original, called) =>
    calling(original, (_, given) => [original, fill(given, () => numberFrom(clock, called))]);

/**
 * Luxon formats the current date only to check a zone. So where a run has no clock, a library gets
 * a date that differs by years between hosts, and members differ if the text matters.
 */
function dateForLibrary(): number | undefined {
  const { host, listener } = current;
  if (host === null || !access.isRunning || access.substitutes?.('Date.now')) return undefined;
  if (runningLibrary() === null) return undefined;
  listener?.({ kind: 'time zone', called: 'the current date of Intl', trap: dateForLibrary });
  return 1e12 + 1001 * host.offset;
}

const withDate = filling('Date.now', ([date], now) => [
  date === undefined ? (dateForLibrary() ?? now()) : date,
]);

const asDate = (time: number): unknown => Reflect.construct(objectAt('Date') as never, [time]);

const withOption = (clock: string, at: number, key: string, convert?: typeof asDate): Wrap =>
  filling(clock, (given, now) => {
    const options = given[at] as Bag | undefined;
    if (given.length < at || options?.[key] !== undefined) return given;
    const time = now();
    if (time === undefined) return given;
    return given.toSpliced(at, 1, { ...options, [key]: convert?.(time) ?? time });
  });

const withEnd = filling('performance.now', ([name, first, end], now) => {
  const options = (typeof first === 'object' ? first : { start: first, end }) as Bag | null;
  const isComplete =
    options?.end !== undefined || (options?.start !== undefined && options.duration !== undefined);
  return isComplete ? [name, first, end] : [name, { ...options, end: now() }];
});

const trappedIf =
  (isRandom: (self: unknown, given: unknown[]) => boolean): Wrap =>
  (original, _, trapped) =>
    calling(original, (self, given) => [isRandom(self, given) ? trapped : original, given]);

/** For a function that only creates an object, whose methods then draw random values. */
const seededIfPossible: Wrap = (original, called) =>
  calling(original, (_, given) => [
    (access.substitutes?.(called) as HostFunction | undefined) ?? original,
    given,
  ]);

const RSA_NO_PADDING = 3;
const RSA_PSS_PADDING = 6;

/** Ed25519, Ed448 and plain RSA always give the same signature. */
function signsAtRandom(given: unknown): boolean {
  const { key = given, padding } = Object(given) as Bag;
  const { createPrivateKey, KeyObject } = builtinModule('node:crypto') as {
    createPrivateKey(key: unknown): Bag;
    KeyObject: { from(key: unknown): Bag };
  };
  try {
    const { asymmetricKeyType, algorithm } = Object(key) as Bag;
    const type =
      asymmetricKeyType ??
      (algorithm ? KeyObject.from(key) : createPrivateKey(given)).asymmetricKeyType;
    return type === 'rsa' ? padding === RSA_PSS_PADDING : type !== 'ed25519' && type !== 'ed448';
  } catch {
    // Node's function reports what is wrong with the key.
    return false;
  }
}

function lacksKey(exchange: unknown): boolean {
  try {
    return !(exchange as { getPrivateKey(): unknown }).getPrivateKey();
  } catch {
    return true;
  }
}

type Indirect = readonly [owner: string, names: string, wrap: Wrap];

/** Each context of `node:vm` has its own copy of these. */
export const INDIRECT_IN_LANGUAGE: readonly Indirect[] = [
  ['Intl.DateTimeFormat.prototype', 'formatToParts', withDate],
  [
    'Intl.DateTimeFormat.prototype',
    'format',
    (getter, called, trapped) =>
      function (this: unknown) {
        return withDate(getter.call(this) as HostFunction, called, trapped);
      },
  ],
];

export const INDIRECT: readonly Indirect[] = [
  ...INDIRECT_IN_LANGUAGE,
  ['', 'File', withOption('Date.now', 2, 'lastModified')],
  ['node:buffer', 'File', withOption('Date.now', 2, 'lastModified')],
  ['node:zlib.ZipEntry', 'createSymlink createSync', withOption('Date.now', 2, 'modified', asDate)],
  ['', 'PerformanceMark', withOption('performance.now', 1, 'startTime')],
  ['performance', 'mark', withOption('performance.now', 1, 'startTime')],
  ['performance', 'measure', withEnd],
  [
    'Event.prototype',
    'timeStamp',
    (getter, called) =>
      function (this: unknown) {
        return numberFrom('performance.now', called) ?? getter.call(this);
      },
  ],
  // With a callback, the signature comes after the run.
  ['node:crypto', 'sign', trappedIf((_, [, , key, done]) => !done && signsAtRandom(key))],
  ['node:crypto.Sign.prototype', 'sign', trappedIf((_, [key]) => signsAtRandom(key))],
  ['node:crypto', 'publicEncrypt', trappedIf((_, [key]) => Object(key).padding !== RSA_NO_PADDING)],
  ['node:crypto.ECDH.prototype', 'generateKeys', trappedIf(() => true)],
  ['node:crypto.DiffieHellman.prototype', 'generateKeys', trappedIf(lacksKey)],
  ['node:crypto.DiffieHellmanGroup.prototype', 'generateKeys', trappedIf(lacksKey)],
  ['node:crypto', 'createDiffieHellman createECDH createSign getDiffieHellman', seededIfPossible],
];
