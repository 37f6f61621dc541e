/**
 * `node:crypto` and the global `crypto` for one program: Node's own, with random bytes from the
 * run's seed, and results within the same turn. Signatures that contain random numbers (ECDSA,
 * RSA-PSS, DSA) and RSA encryption are the exception: their bytes differ from run to run, but their
 * length and meaning do not.
 */
import realCrypto, { type JsonWebKey, type KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import { computed } from '../loader/computing.ts';

export interface Chance {
  readonly name: string;
  /** Uniform in [0, 2^32). */
  chance(): number;
}

type Done = (error: unknown, ...results: unknown[]) => void;
type Call = (...args: never[]) => unknown;

/** The DER prefix of each type of private key, and the number of random bytes that follow it. */
const RANDOM_KEYS: Readonly<Record<string, readonly [der: string, size: number]>> = {
  ed25519: ['302e020100300506032b657004220420', 32],
  x25519: ['302e020100300506032b656e04220420', 32],
  ed448: ['3047020100300506032b6571043b0439', 57],
  x448: ['3046020100300506032b656f043a0438', 56],
};
const CURVES: Readonly<Record<string, readonly [name: string, jwk: string, size: number]>> = {
  'P-256': ['prime256v1', 'P-256', 32],
  prime256v1: ['prime256v1', 'P-256', 32],
  secp256k1: ['secp256k1', 'secp256k1', 32],
  'P-384': ['secp384r1', 'P-384', 48],
  secp384r1: ['secp384r1', 'P-384', 48],
  'P-521': ['secp521r1', 'P-521', 66],
  secp521r1: ['secp521r1', 'P-521', 66],
};
const PUBLIC_KEY_USAGES: ReadonlySet<string> = new Set(['verify', 'encrypt', 'wrapKey']);

interface KeyOptions {
  readonly namedCurve?: string;
  readonly publicKeyEncoding?: never;
  readonly privateKeyEncoding?: never;
}

/** Wraps a synchronous function so that it also accepts a callback. */
function withCallback(sync: Call): (...args: unknown[]) => unknown {
  return (...args) => {
    if (typeof args.at(-1) !== 'function') return Reflect.apply(sync, null, args);
    const done = args.pop() as Done;
    try {
      const result = Reflect.apply(sync, null, args);
      process.nextTick(done, null, result);
    } catch (error) {
      process.nextTick(done, error);
    }
    return undefined;
  };
}

export function cryptoOf(host: Chance) {
  const fill = <T extends Uint8Array>(bytes: T): T => {
    for (let at = 0; at < bytes.length; at += 1) bytes[at] = host.chance() >>> 24;
    return bytes;
  };
  const randomBytes = (size: number): Buffer => fill(Buffer.alloc(size));
  const randomFill = <T extends ArrayBufferView>(view: T, offset = 0, size?: number): T => {
    fill(
      new Uint8Array(view.buffer, view.byteOffset, view.byteLength).subarray(
        offset,
        size && offset + size,
      ),
    );
    return view;
  };
  const randomUUID = (): string => {
    const bytes = randomBytes(16);
    bytes[6] = (bytes[6]! & 0x0f) | 0x40;
    bytes[8] = (bytes[8]! & 0x3f) | 0x80;
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  };
  const randomInt = (low: number, high?: number): number => {
    const [from, to] = high === undefined ? [0, low] : [low, high];
    return from + Math.floor((host.chance() / 2 ** 32) * (to - from));
  };

  const privateKey = (type: string, curve = ''): KeyObject => {
    const random = RANDOM_KEYS[type];
    if (random !== undefined) {
      const key = Buffer.concat([Buffer.from(random[0], 'hex'), randomBytes(random[1])]);
      return realCrypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    }

    const known = type === 'ec' ? CURVES[curve] : undefined;
    if (known === undefined) {
      const what = `${host.name} generates a key (${type} ${curve}`.trimEnd();
      throw new Error(`${what}), which draws real random numbers. Load one from a file instead.`);
    }

    const [name, crv, size] = known;
    const ecdh = realCrypto.createECDH(name);
    const secret = randomBytes(size);
    // Below the order of each of these curves, and not zero.
    secret[0] = 0;
    secret[size - 1]! |= 1;
    ecdh.setPrivateKey(secret);

    const point = ecdh.getPublicKey();
    const text = (bytes: Buffer): string => bytes.toString('base64url');
    const [x, y] = [text(point.subarray(1, 1 + size)), text(point.subarray(1 + size))];
    const key = { kty: 'EC', crv, d: text(secret), x, y };
    return realCrypto.createPrivateKey({ key, format: 'jwk' });
  };

  const generateKeyPairSync = (type: string, options: KeyOptions = {}) => {
    const secret = privateKey(type, options.namedCurve);
    const open = realCrypto.createPublicKey(secret);
    const { publicKeyEncoding, privateKeyEncoding } = options;
    return {
      publicKey: publicKeyEncoding === undefined ? open : open.export(publicKeyEncoding),
      privateKey: privateKeyEncoding === undefined ? secret : secret.export(privateKeyEncoding),
    };
  };
  const generateKeySync = (_type: string, { length }: { length: number }): KeyObject =>
    realCrypto.createSecretKey(randomBytes(length >> 3));

  const own: Record<string, unknown> = { ...realCrypto };
  for (const name of ['scrypt', 'pbkdf2', 'hkdf', 'checkPrime'] as const) {
    own[name] = withCallback(realCrypto[`${name}Sync`] as Call);
  }
  for (const name of ['sign', 'verify'] as const)
    own[name] = withCallback(realCrypto[name] as Call);

  const generateKeyPair = (...args: unknown[]): void => {
    const done = args.pop() as Done;
    const onPair: Done = (error, pair) => {
      const { publicKey, privateKey: secret } = (pair ?? {}) as Record<string, unknown>;
      done(error, publicKey, secret);
    };
    withCallback(generateKeyPairSync as Call)(...args, onPair);
  };
  const promised = async (type: string, options?: KeyOptions) => generateKeyPairSync(type, options);
  Object.defineProperty(generateKeyPair, promisify.custom, { value: promised });

  const webcrypto = { getRandomValues: randomFill, randomUUID, subtle: subtleOf() };

  function subtleOf(): object {
    const { subtle } = realCrypto.webcrypto;
    type Import = (format: string, key: unknown, ...options: unknown[]) => Promise<object>;
    const importKey = subtle.importKey.bind(subtle) as unknown as Import;
    type Algorithm = {
      readonly name: string;
      readonly namedCurve?: string;
      readonly length?: number;
    };
    const generateKey = async (algorithm: Algorithm, canExport: boolean, usages: string[]) => {
      const { name, namedCurve, length = 512 } = algorithm;
      if (/^(AES|HMAC)/i.test(name)) {
        const bytes = randomBytes(length >> 3);
        return importKey('raw', bytes, algorithm, canExport, usages);
      }
      const type = /^EC/i.test(name) ? 'ec' : name.toLowerCase();
      const jwk = privateKey(type, namedCurve).export({ format: 'jwk' }) as JsonWebKey;
      const { d: _, ...open } = jwk;
      const of = (isPublic: boolean) =>
        usages.filter((usage) => PUBLIC_KEY_USAGES.has(usage) === isPublic);
      return {
        privateKey: await importKey('jwk', jwk, algorithm, canExport, of(false)),
        publicKey: await importKey('jwk', open, algorithm, true, of(true)),
      };
    };

    return new Proxy(subtle, {
      get: (_, name: keyof typeof subtle) => {
        const run = name === 'generateKey' ? generateKey : subtle[name];
        if (typeof run !== 'function') return run;
        return (...args: never[]) => computed(async () => Reflect.apply(run, subtle, args));
      },
    });
  }

  return {
    ...own,
    randomUUID,
    webcrypto,
    subtle: webcrypto.subtle,
    getRandomValues: randomFill,
    randomFillSync: randomFill,
    generateKeyPairSync,
    generateKeyPair,
    generateKeySync,
    randomBytes: withCallback(randomBytes),
    randomInt: withCallback(randomInt),
    randomFill: withCallback(randomFill as Call),
    generateKey: withCallback(generateKeySync as Call),
  };
}
