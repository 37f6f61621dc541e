/**
 * Signatures and RSA encryption, for which OpenSSL would draw real random numbers. These draw them
 * from the seed, as RFC 8017 and FIPS 186 describe, and OpenSSL verifies and decrypts the results.
 */
import real, { constants, KeyObject } from 'node:crypto';
import { types } from 'node:util';
import { notSimulated } from '../../loader/refusal.ts';
import { curveNamed, pointOf, scalarOf } from './keys.ts';
import { bitsOf, inverse, type RandomBytes, toBytes, toNumber } from './numbers.ts';

interface KeyWithOptions {
  readonly key?: unknown;
  readonly padding?: number;
  readonly saltLength?: number;
  readonly dsaEncoding?: string;
  readonly oaepHash?: string;
  readonly mgf1Hash?: string;
  readonly oaepLabel?: Uint8Array | string;
  /** Of the key, the label and the data, if they are texts. */
  readonly encoding?: BufferEncoding;
}

function keyOf(given: unknown, type: 'private' | 'public'): KeyObject {
  const inner = (given as KeyWithOptions).key ?? given;
  const known = types.isCryptoKey(inner)
    ? KeyObject.from(inner as real.webcrypto.CryptoKey)
    : inner;
  if (known instanceof KeyObject) return known;
  return type === 'private'
    ? real.createPrivateKey(given as string)
    : real.createPublicKey(given as string);
}

const digest = (hash: string, ...parts: readonly Uint8Array[]): Buffer =>
  real.createHash(hash).update(Buffer.concat(parts)).digest();

/** Applies the mask generation function MGF1. */
function masked(hash: string, bytes: Buffer, seed: Buffer): Buffer {
  const blocks: Buffer[] = [];
  for (let size = 0; size < bytes.length; size += blocks.at(-1)!.length) {
    blocks.push(digest(hash, seed, toBytes(BigInt(blocks.length), 4)));
  }
  const mask = Buffer.concat(blocks);
  return Buffer.from(bytes.map((byte, at) => byte ^ mask[at]!));
}

function der(tag: number, content: Buffer): Buffer {
  const length = content.length < 128 ? [content.length] : [0x81, content.length];
  return Buffer.concat([Buffer.of(tag, ...length), content]);
}

function ecdsa(random: RandomBytes, key: KeyObject, hashed: Buffer, encoding: unknown): Buffer {
  const curve = curveNamed(key.asymmetricKeyDetails!.namedCurve);
  const { order, size } = curve;
  const secret = toNumber(Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url'));
  const z = toNumber(hashed) >> BigInt(Math.max(0, 8 * hashed.length - bitsOf(order)));
  const k = scalarOf(random, curve);
  const r = toNumber(pointOf(curve, k)[0]) % order;
  const s = (inverse(toNumber(k), order) * (z + r * secret)) % order;

  if (encoding === 'ieee-p1363') return Buffer.concat([toBytes(r, size), toBytes(s, size)]);
  const integers = [r, s].map((one) => der(0x02, toBytes(one, (bitsOf(one) >> 3) + 1)));
  return der(0x30, Buffer.concat(integers));
}

function pss(
  random: RandomBytes,
  key: KeyObject,
  hash: string,
  hashed: Buffer,
  saltLength: number,
): Buffer {
  const bits = key.asymmetricKeyDetails!.modulusLength!;
  const size = Math.ceil((bits - 1) / 8);
  const room = size - hashed.length - 2;
  const salt = random(
    saltLength === constants.RSA_PSS_SALTLEN_DIGEST
      ? hashed.length
      : saltLength < 0
        ? room
        : saltLength,
  );
  const seed = digest(hash, Buffer.alloc(8), hashed, salt);
  const block = masked(
    hash,
    Buffer.concat([Buffer.alloc(room - salt.length), Buffer.of(1), salt]),
    seed,
  );
  block[0]! &= 0xff >> (8 * size - (bits - 1));
  const padded = Buffer.concat([
    Buffer.alloc(Math.ceil(bits / 8) - size),
    block,
    seed,
    Buffer.of(0xbc),
  ]);
  return real.privateEncrypt({ key, padding: constants.RSA_NO_PADDING }, padded);
}

/** Like `crypto.sign`. */
export function sign(
  random: RandomBytes,
  algorithm: string | null | undefined,
  data: Uint8Array,
  given: unknown,
): Buffer {
  // This also checks the arguments.
  const signature = real.sign(algorithm, data, given as KeyObject);
  const key = keyOf(given, 'private');
  const { padding, saltLength = -2, dsaEncoding } = given as KeyWithOptions;
  const hash = algorithm ?? 'sha256';
  const hashed = (): Buffer => real.createHash(hash).update(data).digest();

  const type = key.asymmetricKeyType;
  if (type === 'ec') return ecdsa(random, key, hashed(), dsaEncoding);
  if (type === 'rsa' && padding === constants.RSA_PKCS1_PSS_PADDING) {
    return pss(random, key, hash, hashed(), saltLength);
  }
  if (type === 'rsa' || type === 'ed25519' || type === 'ed448') return signature;
  throw notSimulated(`signs with a key of the type ${type}`, 'Use an RSA, EC or Ed25519 key.');
}

function bytesOf(data: string | ArrayBufferView | ArrayBuffer, encoding?: BufferEncoding): Buffer {
  if (typeof data === 'string') return Buffer.from(data, encoding);
  if (!ArrayBuffer.isView(data)) return Buffer.from(data);
  return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

/** Like `crypto.publicEncrypt`. */
export function publicEncrypt(random: RandomBytes, given: unknown, data: Uint8Array): Buffer {
  // This also checks the arguments.
  const encrypted = real.publicEncrypt(given as KeyObject, data);
  const options = given as KeyWithOptions;
  const { padding, oaepHash = 'sha1', mgf1Hash = oaepHash, oaepLabel = '', encoding } = options;
  if (padding === constants.RSA_NO_PADDING) return encrypted;

  const message = bytesOf(data, encoding);
  const size = encrypted.length;
  let parts: Uint8Array[];
  if (padding === constants.RSA_PKCS1_PADDING) {
    const filler = random(size - message.length - 3).map((byte) => byte || 1);
    parts = [Buffer.of(0, 2), filler, Buffer.of(0), message];
  } else {
    const label = digest(oaepHash, bytesOf(oaepLabel, encoding));
    const filler = Buffer.alloc(size - message.length - 2 * label.length - 2);
    const seed = random(label.length);
    const block = masked(mgf1Hash, Buffer.concat([label, filler, Buffer.of(1), message]), seed);
    parts = [Buffer.of(0), masked(mgf1Hash, seed, block), block];
  }
  const key = keyOf(given, 'public');
  return real.publicEncrypt({ key, padding: constants.RSA_NO_PADDING }, Buffer.concat(parts));
}
