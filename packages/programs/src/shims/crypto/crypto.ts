/**
 * `node:crypto` and the global `crypto`: Node's own, with random numbers from the run's seed. Work
 * of the thread pool is computed at once, and answers after a drawn time.
 */
import real, {
  type BinaryToTextEncoding,
  type DiffieHellman,
  type ECDH,
  type KeyObject,
} from 'node:crypto';
import { Writable } from 'node:stream';
import { isDeepStrictEqual, promisify } from 'node:util';
import { assertInteger, assertType, invalidType, outOfRange } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import { curveNamed, type KeyOptions, keyGeneratorOf, scalarOf } from './keys.ts';
import { primeOf, type RandomBytes, toBytes, toNumber } from './numbers.ts';
import { publicEncrypt, sign } from './randomised.ts';
import { subtleOf } from './subtle.ts';

type Done = (error: unknown, ...results: unknown[]) => void;
type Call = (...args: never[]) => unknown;
type Binary = ArrayBufferView | ArrayBuffer;

interface PairOptions extends KeyOptions {
  readonly publicKeyEncoding?: never;
  readonly privateKeyEncoding?: never;
}

// Node redefines it on first use, which would be taken for a change by the program.
void real.constants.defaultCipherList;

const MAX_BYTES = 2 ** 31 - 1;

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

function generatePrimeOf(random: RandomBytes) {
  const numberOf = (given: unknown): bigint | undefined =>
    typeof given === 'object' ? toNumber(new Uint8Array(given as ArrayBuffer)) : (given as bigint);
  return (bits: number, options: real.GeneratePrimeOptions = {}): bigint | ArrayBuffer => {
    assertInteger('size', bits, 2, MAX_BYTES);
    const { safe = false, add, rem, bigint } = options;
    const prime = primeOf(random, bits, { safe, add: numberOf(add), rem: numberOf(rem) });
    return bigint === true ? prime : Uint8Array.from(toBytes(prime)).buffer;
  };
}

/** The classes for key exchange, whose `generateKeys` draws from the seed. */
function exchangeOf(random: RandomBytes): object {
  function createECDH(curve: string): ECDH {
    const ecdh = real.createECDH(curve);
    const generateKeys = (encoding: BinaryToTextEncoding, format: never): unknown => {
      ecdh.setPrivateKey(scalarOf(random, curveNamed(curve)));
      return ecdh.getPublicKey(encoding, format);
    };
    return Object.assign(ecdh, { generateKeys });
  }

  function createDiffieHellman(prime: unknown, ...rest: unknown[]): DiffieHellman {
    const safe = { safe: true, add: 24n, rem: 23n };
    const given = typeof prime === 'number' ? toBytes(primeOf(random, prime, safe)) : prime;
    const exchange = Reflect.apply(real.createDiffieHellman, null, [
      given,
      ...rest,
    ]) as DiffieHellman;
    const { generateKeys: derive, setPrivateKey } = exchange;
    let hasKey = false;
    return Object.assign(exchange, {
      setPrivateKey: (...args: unknown[]) => {
        hasKey = true;
        return Reflect.apply(setPrivateKey, exchange, args);
      },
      generateKeys: (...args: unknown[]) => {
        if (!hasKey) exchange.setPrivateKey(random(exchange.getPrime().length - 1));
        return Reflect.apply(derive, exchange, args);
      },
    });
  }

  function getDiffieHellman(name: string): DiffieHellman {
    const group = real.getDiffieHellman(name);
    return createDiffieHellman(group.getPrime(), group.getGenerator());
  }

  createECDH.prototype = real.ECDH.prototype;
  createECDH.convertKey = real.ECDH.convertKey;
  createDiffieHellman.prototype = real.DiffieHellman.prototype;
  return {
    createECDH,
    createDiffieHellman,
    getDiffieHellman,
    ECDH: createECDH,
    DiffieHellman: createDiffieHellman,
    DiffieHellmanGroup: getDiffieHellman,
    createDiffieHellmanGroup: getDiffieHellman,
  };
}

function signingOf(random: RandomBytes): object {
  class Sign extends Writable {
    readonly #algorithm: string;
    readonly #parts: Buffer[] = [];

    constructor(algorithm: string, options?: object) {
      super(options);
      // Node checks the name.
      real.createSign(algorithm);
      this.#algorithm = algorithm;
    }

    override _write(chunk: Buffer, _: unknown, done: () => void): void {
      this.update(chunk);
      done();
    }

    update(data: string | ArrayBufferView, encoding?: BufferEncoding): this {
      const view = typeof data === 'string' ? Buffer.from(data, encoding) : data;
      this.#parts.push(Buffer.from(new Uint8Array(view.buffer, view.byteOffset, view.byteLength)));
      return this;
    }

    sign(key: unknown, encoding?: BufferEncoding | 'buffer'): Buffer | string {
      const signature = sign(random, this.#algorithm, Buffer.concat(this.#parts), key);
      return !encoding || encoding === 'buffer' ? signature : signature.toString(encoding);
    }
  }
  return {
    Sign,
    createSign: (algorithm: string, options?: object) => new Sign(algorithm, options),
    publicEncrypt: (key: unknown, data: Uint8Array) => publicEncrypt(random, key, data),
  };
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
  const generatePrimeSync = generatePrimeOf(randomBytes);
  const generateKeySync = (_type: string, { length }: { length: number }): KeyObject =>
    real.createSecretKey(randomBytes(length >> 3));

  const generateKeyPairSync = (type: string, options: PairOptions = {}) => {
    const secret = generate(type, options);
    const open = real.createPublicKey(secret);
    const { publicKeyEncoding, privateKeyEncoding } = options;
    return {
      publicKey: publicKeyEncoding === undefined ? open : open.export(publicKeyEncoding),
      privateKey: privateKeyEncoding === undefined ? secret : secret.export(privateKeyEncoding),
    };
  };
  const generatePair = inPool('heavy', generateKeyPairSync);
  const generateKeyPair = (...args: unknown[]): void => {
    const done = args.pop() as Done;
    generatePair(...args, (error: unknown, pair?: Record<string, unknown>) =>
      done(error, pair?.publicKey, pair?.privateKey),
    );
  };
  Object.defineProperty(generateKeyPair, promisify.custom, { value: promisify(generatePair) });

  const getRandomValues = (view: ArrayBufferView): unknown => randomFillSync(view);
  const subtle = subtleOf(host, randomBytes, generate);
  const values = Object.entries({ getRandomValues, randomUUID, subtle });
  const webcrypto = Object.create(
    Object.getPrototypeOf(real.webcrypto) as object,
    Object.fromEntries(
      values.map(([name, value]) => [name, { value, writable: true, configurable: true }]),
    ),
  ) as object;

  const own: Record<string, unknown> = {
    ...exchangeOf(randomBytes),
    ...signingOf(randomBytes),
    webcrypto,
    subtle,
    getRandomValues,
    randomUUID,
    randomUUIDv7,
    randomFillSync,
    generateKeySync,
    generateKeyPair,
    generateKeyPairSync,
    generatePrimeSync,
    generateKey: inPool('light', generateKeySync),
    generatePrime: inPool('heavy', generatePrimeSync),
    randomFill: inPool('light', randomFillSync),
    randomInt: inPool('light', randomInt, false),
    sign: inPool('light', sign.bind(null, randomBytes), false),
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
