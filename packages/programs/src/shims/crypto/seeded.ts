/**
 * The synchronous functions of `node:crypto` for which OpenSSL would draw real random numbers.
 * Simulated services get these, and so do the handlers of a definition with tables.
 */
import real, {
  type BinaryToTextEncoding,
  type DiffieHellman,
  type ECDH,
  type KeyObject,
} from 'node:crypto';
import { Writable } from 'node:stream';
import { assertInteger } from '../../kernel/errors.ts';
import { curveNamed, type KeyOptions, keyGeneratorOf, scalarOf } from './keys.ts';
import { MAX_BYTES, primeOf, type RandomBytes, toBytes, toNumber } from './numbers.ts';
import { publicEncrypt, sign } from './randomised.ts';

interface PairOptions extends KeyOptions {
  readonly publicKeyEncoding?: never;
  readonly privateKeyEncoding?: never;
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
  getDiffieHellman.prototype = real.DiffieHellman.prototype;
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

export function seededCryptoOf(random: RandomBytes, generate = keyGeneratorOf(random)) {
  const generatePrimeSync = generatePrimeOf(random);
  const generateKeySync = (_type: string, { length }: { length: number }): KeyObject =>
    real.createSecretKey(random(length >> 3));

  const generateKeyPairSync = (type: string, options: PairOptions = {}) => {
    const secret = generate(type, options);
    const open = real.createPublicKey(secret);
    const { publicKeyEncoding, privateKeyEncoding } = options;
    return {
      publicKey: publicKeyEncoding === undefined ? open : open.export(publicKeyEncoding),
      privateKey: privateKeyEncoding === undefined ? secret : secret.export(privateKeyEncoding),
    };
  };

  return {
    ...exchangeOf(random),
    ...signingOf(random),
    generateKeySync,
    generateKeyPairSync,
    generatePrimeSync,
    sign: sign.bind(null, random),
  };
}
