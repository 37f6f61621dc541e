/** Generates keys from the seed. */
import real, { type KeyObject } from 'node:crypto';
import { notSimulated } from '../../loader/refusal.ts';
import { inverse, primeOf, type RandomBytes, toBytes } from './numbers.ts';

/** The DER prefix of each type of private key, and the number of random bytes that follow it. */
const RANDOM_KEYS: Readonly<Record<string, readonly [der: string, size: number]>> = {
  ed25519: ['302e020100300506032b657004220420', 32],
  x25519: ['302e020100300506032b656e04220420', 32],
  ed448: ['3047020100300506032b6571043b0439', 57],
  x448: ['3046020100300506032b656f043a0438', 56],
};

export interface Curve {
  readonly name: string;
  readonly jwk: string;
  /** The bytes of a private key. */
  readonly size: number;
  readonly order: bigint;
}

const CURVES: readonly Curve[] = [
  {
    name: 'prime256v1',
    jwk: 'P-256',
    size: 32,
    order: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  },
  {
    name: 'secp256k1',
    jwk: 'secp256k1',
    size: 32,
    order: 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n,
  },
  {
    name: 'secp384r1',
    jwk: 'P-384',
    size: 48,
    order: 2n ** 384n - 2n ** 192n + 0xc7634d81f4372ddf581a0db248b0a77aecec196accc52973n,
  },
  {
    name: 'secp521r1',
    jwk: 'P-521',
    size: 66,
    order:
      2n ** 521n -
      2n ** 260n +
      0xa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409n,
  },
];

const OTHER_KEY = 'Use RSA, Ed25519, or one of the curves P-256, P-384, P-521 and secp256k1.';

export function curveNamed(name: unknown): Curve {
  const curve = CURVES.find((one) => one.name === name || one.jwk === name);
  if (curve === undefined)
    throw notSimulated(`draws a key of the curve ${String(name)}`, OTHER_KEY);
  return curve;
}

/** Returns a private key: below the order of each of the curves, and not zero. */
export function scalarOf(random: RandomBytes, { size }: Curve): Buffer {
  const secret = random(size);
  secret[0] = 0;
  secret[size - 1]! |= 1;
  return secret;
}

export function pointOf({ name, size }: Curve, scalar: Buffer): readonly [x: Buffer, y: Buffer] {
  const ecdh = real.createECDH(name);
  ecdh.setPrivateKey(scalar);
  const point = ecdh.getPublicKey();
  return [point.subarray(1, 1 + size), point.subarray(1 + size)];
}

export interface KeyOptions {
  readonly namedCurve?: string | undefined;
  readonly modulusLength?: number | undefined;
  readonly publicExponent?: number | undefined;
}

const rsaKeys = new Map<string, KeyObject>();
/** RSA keys are slow to find, so the seed picks one of so many. */
const RSA_KEYS = 16;

/** The same label gives the same key. */
export function rsaKeyOf(label: string, bits: number, e: bigint): KeyObject {
  let draws = 0;
  const random: RandomBytes = (outputLength) => {
    draws += 1;
    return real.createHash('shake256', { outputLength }).update(`${label} ${draws}`).digest();
  };
  for (;;) {
    const [p, q] = [primeOf(random, Math.ceil(bits / 2)), primeOf(random, bits >> 1)];
    const d = inverse(e, (p - 1n) * (q - 1n));
    if (d === 0n) continue;
    const parts = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) };
    const texts = Object.entries(parts).map(([name, one]) => [
      name,
      toBytes(one).toString('base64url'),
    ]);
    return real.createPrivateKey({
      key: { kty: 'RSA', ...Object.fromEntries(texts) },
      format: 'jwk',
    });
  }
}

/** Returns a function that generates the private keys of one thread. */
export function keyGeneratorOf(
  random: RandomBytes,
): (type: string, options: KeyOptions) => KeyObject {
  let rsaNumber: number | null = null;

  return (type, { namedCurve, modulusLength = 0, publicExponent = 0x10001 }) => {
    const [prefix, size] = RANDOM_KEYS[type] ?? [];
    if (prefix !== undefined) {
      const key = Buffer.concat([Buffer.from(prefix, 'hex'), random(size!)]);
      return real.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    }

    if (type === 'rsa') {
      if (!(modulusLength >= 512 && publicExponent % 2 === 1)) {
        throw new RangeError('an RSA key needs a modulusLength from 512 and an odd publicExponent');
      }
      // The keys of one thread all differ.
      rsaNumber = (rsaNumber ?? random(1)[0]! % RSA_KEYS) + 1;
      const label = `${modulusLength} ${publicExponent} ${rsaNumber}`;
      const key = rsaKeys.get(label) ?? rsaKeyOf(label, modulusLength, BigInt(publicExponent));
      rsaKeys.set(label, key);
      return key;
    }

    if (type !== 'ec') throw notSimulated(`generates a key of the type ${type}`, OTHER_KEY);
    const curve = curveNamed(namedCurve);
    const scalar = scalarOf(random, curve);
    const [d, x, y] = [scalar, ...pointOf(curve, scalar)].map((one) => one.toString('base64url'));
    return real.createPrivateKey({
      key: { kty: 'EC', crv: curve.jwk, d: d!, x: x!, y: y! },
      format: 'jwk',
    });
  };
}
