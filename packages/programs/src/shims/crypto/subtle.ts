/** `crypto.subtle`: Node's own, with random numbers from the seed and a drawn duration. */
import real, { constants, KeyObject, type webcrypto } from 'node:crypto';
import { computed } from '../../loader/computing.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import type { KeyOptions } from './keys.ts';
import { type RandomBytes, toNumber } from './numbers.ts';
import { publicEncrypt, sign } from './randomised.ts';

type Callable = (...args: never[]) => unknown;
type CryptoKey = webcrypto.CryptoKey;

interface Algorithm {
  readonly name: string;
  readonly namedCurve?: string;
  readonly length?: number;
  readonly hash?: Named;
  readonly modulusLength?: number;
  readonly publicExponent?: Uint8Array;
  readonly saltLength?: number;
  readonly label?: Uint8Array;
}
type Named = string | Algorithm;

const PUBLIC_KEY_USAGES: ReadonlySet<string> = new Set(['verify', 'encrypt', 'wrapKey']);
/** These methods draw no random numbers. */
const PURE =
  'decrypt deriveBits deriveKey digest exportKey getPublicKey importKey unwrapKey verify';

const algorithmOf = (given: Named): Algorithm =>
  typeof given === 'string' ? { name: given } : given;
const nameOf = (given: Named): string => algorithmOf(given).name.toUpperCase();
const hashOf = ({ hash }: Algorithm): string => nameOf(hash!).replace('SHA-', 'SHA');
const bytesOf = (data: ArrayBuffer | ArrayBufferView): Uint8Array =>
  ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
const bufferOf = (bytes: Uint8Array): ArrayBuffer => Uint8Array.from(bytes).buffer;

export function subtleOf(
  host: ThreadHost,
  random: RandomBytes,
  generate: (type: string, options: KeyOptions) => KeyObject,
): object {
  const { subtle } = real.webcrypto;
  const call = (name: string, ...args: unknown[]): Promise<ArrayBuffer> =>
    Reflect.apply(
      (subtle as unknown as Record<string, Callable>)[name]!,
      subtle,
      args,
    ) as Promise<ArrayBuffer>;

  const generateKey = async (given: Named, canExport: boolean, usages: string[]) => {
    const algorithm = algorithmOf(given);
    const name = nameOf(given);
    if (/^(AES|HMAC)/.test(name)) {
      const { length = /384|512/.test(hashOf(algorithm)) ? 1024 : 512 } = algorithm;
      return await call('importKey', 'raw', random(length >> 3), algorithm, canExport, usages);
    }

    const { namedCurve, modulusLength, publicExponent: exponent } = algorithm;
    const type = /^(EC|RSA)/.exec(name)?.[0] ?? name;
    const publicExponent = exponent && Number(toNumber(exponent));
    const key = generate(type.toLowerCase(), { namedCurve, modulusLength, publicExponent });
    const usagesOf = (isPublic: boolean): string[] =>
      usages.filter((usage) => PUBLIC_KEY_USAGES.has(usage) === isPublic);
    const [secret, open] = [key, real.createPublicKey(key)].map((one) =>
      one.export({ format: 'jwk' }),
    );
    return {
      privateKey: await call('importKey', 'jwk', secret, algorithm, canExport, usagesOf(false)),
      publicKey: await call('importKey', 'jwk', open, algorithm, true, usagesOf(true)),
    };
  };

  const encryptWith = (given: Named, key: CryptoKey, data: Uint8Array): ArrayBuffer => {
    const { label } = algorithmOf(given);
    const oaepHash = hashOf(key.algorithm as Algorithm);
    const options = {
      key: KeyObject.from(key),
      oaepHash,
      ...(label && { oaepLabel: bytesOf(label) }),
    };
    return bufferOf(publicEncrypt(random, options, data));
  };

  // Node's own call comes first in each, and checks the arguments.
  const methods: Record<string, Callable> = {
    generateKey,
    sign: async (given: Named, key: CryptoKey, data: Uint8Array) => {
      const signature = await call('sign', given, key, data);
      const name = nameOf(given);
      if (name !== 'ECDSA' && name !== 'RSA-PSS') return signature;
      const algorithm = algorithmOf(given);
      const hash = hashOf(name === 'ECDSA' ? algorithm : (key.algorithm as Algorithm));
      const options = {
        key: KeyObject.from(key),
        dsaEncoding: 'ieee-p1363',
        ...(name === 'RSA-PSS' && {
          padding: constants.RSA_PKCS1_PSS_PADDING,
          saltLength: algorithm.saltLength,
        }),
      };
      return bufferOf(sign(random, hash, bytesOf(data), options));
    },
    encrypt: async (given: Named, key: CryptoKey, data: Uint8Array) => {
      const encrypted = await call('encrypt', given, key, data);
      return nameOf(given) === 'RSA-OAEP' ? encryptWith(given, key, bytesOf(data)) : encrypted;
    },
    wrapKey: async (format: string, key: CryptoKey, wrapping: CryptoKey, given: Named) => {
      const wrapped = await call('wrapKey', format, key, wrapping, given);
      if (nameOf(given) !== 'RSA-OAEP') return wrapped;
      const exported = await call('exportKey', format, key);
      const bytes = format === 'jwk' ? Buffer.from(JSON.stringify(exported)) : bytesOf(exported);
      return encryptWith(given, wrapping, bytes);
    },
  };

  const prototype = Object.getPrototypeOf(subtle) as object;
  const own = Object.create(prototype) as object;
  for (const name of Object.keys(prototype)) {
    const refuse = (): never => {
      throw notSimulated(`calls crypto.subtle.${name}`);
    };
    const pure = PURE.split(' ').includes(name)
      ? (...args: never[]) => call(name, ...args)
      : refuse;
    const run = methods[name] ?? pure;
    const value = (...args: never[]): Promise<unknown> =>
      new Promise((resolve) => {
        // The program may reuse its buffers before the computation starts.
        const copies = args.map((arg: unknown) =>
          ArrayBuffer.isView(arg) ? bytesOf(arg).slice() : arg,
        );
        const result = computed(async () => await run(...(copies as never[])));
        const cost = /^(derive|generate)/.test(name) ? 'heavy' : 'light';
        host.afterWork(cost, () => resolve(result));
      });
    Object.defineProperty(own, name, { value, writable: true, configurable: true });
  }
  return own;
}
