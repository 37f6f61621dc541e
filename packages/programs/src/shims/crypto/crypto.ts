/**
 * `node:crypto` and the global `crypto`: Node's own, with random numbers from the run's seed. Work
 * of the thread pool is computed at once, and answers after a drawn time.
 */
import real from 'node:crypto';
import { isDeepStrictEqual, promisify, types } from 'node:util';
import { assertInteger, assertType, invalidType, outOfRange } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import { keyGeneratorOf } from './keys.ts';
import { MAX_BYTES, toBytes, toNumber } from './numbers.ts';
import { seededCryptoOf } from './seeded.ts';
import { subtleOf } from './subtle.ts';

type Done = (error: unknown, ...results: unknown[]) => void;
type Call = (...args: never[]) => unknown;
type Binary = ArrayBufferView | ArrayBuffer;

declare const QuotaExceededError: new (message: string) => Error;

// Node redefines it on first use, which would be taken for a change by the program.
void real.constants.defaultCipherList;

function randomOf(host: ThreadHost) {
  const fill = <T extends Uint8Array>(bytes: T): T => {
    for (let at = 0; at < bytes.length; at += 1) bytes[at] = host.chance() >>> 24;
    return bytes;
  };
  const randomBytes = (size: number): Buffer => {
    assertType('size', size, 'number');
    assertInteger('size', Math.floor(size), 0, MAX_BYTES);
    return fill(Buffer.alloc(size));
  };

  const randomFillSync = <T extends Binary>(target: T, offset = 0, size?: number): T => {
    const isView = ArrayBuffer.isView(target);
    if (!isView && typeof (target as ArrayBuffer | null)?.byteLength !== 'number') {
      throw invalidType('buf', 'an instance of ArrayBuffer or ArrayBufferView', target);
    }
    const { BYTES_PER_ELEMENT: width = 1, byteOffset = 0 } = target as Partial<Uint8Array>;
    const elements = target.byteLength / width;
    assertInteger('offset', offset, 0, elements);
    const count = size ?? elements - offset;
    assertInteger('size', count, 0, elements - offset);
    const buffer = isView ? target.buffer : (target as ArrayBuffer);
    fill(new Uint8Array(buffer, byteOffset + offset * width, count * width));
    return target;
  };

  const uuidOf = (version: number, bytes: Buffer): string => {
    bytes[6] = (bytes[6]! & 0x0f) | (version << 4);
    bytes[8] = (bytes[8]! & 0x3f) | 0x80;
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  };
  const randomUUIDv7 = (): string =>
    uuidOf(7, Buffer.concat([toBytes(BigInt(host.wallMillis()), 6), randomBytes(10)]));

  const randomInt = (first: number, second?: number): number => {
    const [min, max] = second === undefined ? [0, first] : [first, second];
    for (const [name, value] of Object.entries({ min, max })) {
      if (!Number.isSafeInteger(value)) throw invalidType(name, 'a safe integer', value);
    }
    if (max <= min) throw outOfRange('max', `greater than the value of "min" (${min})`, max);
    return min + Number(toNumber(randomBytes(8)) % BigInt(max - min));
  };

  const randomUUID = (): string => uuidOf(4, randomBytes(16));
  return { randomBytes, randomFillSync, randomInt, randomUUID, randomUUIDv7 };
}

const REMEMBERED = 8;

/** A login derives the same key as the sign-up before it, which takes most of a run's CPU time. */
function remembering(derive: Call): Call {
  const latest: { readonly args: unknown[]; readonly key: Buffer }[] = [];
  return (...given: unknown[]) => {
    const isPlain = (one: unknown): boolean => typeof one !== 'object' || Buffer.isBuffer(one);
    if (!given.slice(0, 2).every(isPlain)) return Reflect.apply(derive, null, given) as unknown;
    // The program may change them later.
    const args = given.map((one) =>
      Buffer.isBuffer(one) ? Buffer.from(one) : typeof one === 'object' ? { ...one } : one,
    );
    let known = latest.find((one) => isDeepStrictEqual(one.args, args));
    if (known === undefined) {
      known = { args, key: Reflect.apply(derive, null, given) as Buffer };
      if (latest.push(known) > REMEMBERED) latest.shift();
    }
    return Buffer.alloc(known.key.length, known.key);
  };
}

export function cryptoOf(host: ThreadHost): object {
  /** Lets a synchronous function take a callback. Errors in the arguments are still thrown. */
  const inPool =
    (cost: 'light' | 'heavy', sync: Call, needsCallback = true) =>
    (...args: unknown[]): unknown => {
      if (typeof args.at(-1) !== 'function' && !needsCallback)
        return Reflect.apply(sync, null, args);
      const done = args.pop() as Done;
      assertType('callback', done, 'function');
      try {
        const result: unknown = Reflect.apply(sync, null, args);
        host.afterWork(cost, () => done(null, result));
      } catch (error) {
        if (error instanceof TypeError || error instanceof RangeError) throw error;
        host.afterWork(cost, () => done(error));
      }
      return undefined;
    };

  const { randomBytes, randomFillSync, randomInt, randomUUID, randomUUIDv7 } = randomOf(host);
  const generate = keyGeneratorOf(randomBytes);
  const seeded = seededCryptoOf(randomBytes, generate);
  const { generateKeySync, generateKeyPairSync, generatePrimeSync } = seeded;
  const generatePair = inPool('heavy', generateKeyPairSync);
  const generateKeyPair = (...args: unknown[]): void => {
    const done = args.pop() as Done;
    generatePair(...args, (error: unknown, pair?: Record<string, unknown>) =>
      done(error, pair?.publicKey, pair?.privateKey),
    );
  };
  Object.defineProperty(generateKeyPair, promisify.custom, { value: promisify(generatePair) });

  const getRandomValues = (view: ArrayBufferView): unknown => {
    if (!types.isTypedArray(view) || view[Symbol.toStringTag].startsWith('Float')) {
      const message = 'The data argument must be an integer-type TypedArray';
      throw new DOMException(message, 'TypeMismatchError');
    }
    if (view.byteLength <= 65_536) return randomFillSync(view);
    throw new QuotaExceededError('The requested length exceeds 65,536 bytes');
  };
  const subtle = subtleOf(host, randomBytes, generate);
  const values = Object.entries({ getRandomValues, randomUUID, subtle });
  const webcrypto = Object.create(
    Object.getPrototypeOf(real.webcrypto) as object,
    Object.fromEntries(
      values.map(([name, value]) => [name, { value, writable: true, configurable: true }]),
    ),
  ) as object;

  const own: Record<string, unknown> = {
    ...seeded,
    webcrypto,
    subtle,
    getRandomValues,
    randomUUID,
    randomUUIDv7,
    randomFillSync,
    generateKeyPair,
    generateKey: inPool('light', generateKeySync),
    generatePrime: inPool('heavy', generatePrimeSync),
    randomFill: inPool('light', randomFillSync),
    randomInt: inPool('light', randomInt, false),
    sign: inPool('light', seeded.sign, false),
    verify: inPool('light', real.verify, false),
    diffieHellman: inPool('light', real.diffieHellman, false),
  };
  for (const name of ['randomBytes', 'pseudoRandomBytes', 'prng', 'rng']) {
    own[name] = inPool('light', randomBytes, false);
  }
  const all = real as unknown as Readonly<Record<string, Call | undefined>>;
  for (const name of ['hkdf', 'checkPrime', 'argon2']) {
    own[name] = inPool(name === 'hkdf' ? 'light' : 'heavy', all[`${name}Sync`]!);
  }
  for (const name of ['scrypt', 'pbkdf2'])
    own[name] = inPool('heavy', remembering(all[`${name}Sync`]!));
  return own;
}
