/** Stand-ins for private keys in PEM. The public half of each is replaced too. */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  X509Certificate,
} from 'node:crypto';
import { rsaKeyOf, seededCryptoOf } from '../../../programs/src/index.ts';

/** In JSON and in a `.env`, the line breaks may be escaped. */
const PEM =
  /-----BEGIN ((?:RSA |EC )?(?:PRIVATE|PUBLIC) KEY|CERTIFICATE)-----((?:\s|\\[rn])+)([\w\s+/=\\]+?)((?:\s|\\[rn])+)-----END \1-----/g;

/** A whole file in PEM, as a `.env` holds it on one line. */
const PEM_IN_BASE64 = /LS0tLS1CRUdJTi[\w+/]+=*/g;
const decoded = (text: string): string => Buffer.from(text, 'base64').toString('latin1');

const pemOf = (label: string, body: string): string =>
  `-----BEGIN ${label}-----\n${body.replace(/\\[rn]|\s+/g, '\n').replace(/\n+/g, '\n')}\n-----END ${label}-----\n`;

/** Returns null for a block that Node cannot read. */
function publicKeyOf(label: string, body: string): KeyObject | null {
  try {
    const pem = pemOf(label, body);
    if (label === 'CERTIFICATE') return new X509Certificate(pem).publicKey;
    return createPublicKey(label.includes('PRIVATE') ? createPrivateKey(pem) : pem);
  } catch {
    return null;
  }
}

const idOf = (key: KeyObject): string =>
  key.export({ type: 'spki', format: 'der' }).toString('hex');

/** Returns null for a kind of key that the simulator cannot generate. */
function generated(like: KeyObject): KeyObject | null {
  const label = `stand-in ${idOf(like)}`;
  const random = (outputLength: number): Buffer =>
    createHash('shake256', { outputLength }).update(label).digest();
  const { modulusLength, publicExponent, namedCurve } = like.asymmetricKeyDetails!;
  if (like.asymmetricKeyType === 'rsa') return rsaKeyOf(label, modulusLength!, publicExponent!);
  try {
    const { generateKeyPairSync } = seededCryptoOf(random);
    const { privateKey } = generateKeyPairSync(like.asymmetricKeyType!, { namedCurve });
    return privateKey as KeyObject;
  } catch {
    return null;
  }
}

interface Replaced {
  /** The numbers of the public key, as a JWK has them. */
  readonly numbers: readonly (readonly [field: 'n' | 'x' | 'y', text: string])[];
  /** It is made at its first use, since an RSA key takes long. */
  standIn(): KeyObject | null;
}

export class KeyStandIns {
  readonly #byId = new Map<string, Replaced>();

  /** A key with a certificate stays, since only the certificate's issuer could sign another. */
  constructor(texts: readonly string[]) {
    const blocks = texts.flatMap((text) =>
      Array.from(text.replace(PEM_IN_BASE64, decoded).matchAll(PEM)).flatMap(
        ([, label, , body]) => {
          const key = publicKeyOf(label!, body!);
          return key === null ? [] : { label: label!, key, id: idOf(key) };
        },
      ),
    );
    for (const { label, key, id } of blocks) {
      const isCertified = blocks.some((one) => one.label === 'CERTIFICATE' && one.id === id);
      if (!label.includes('PRIVATE') || isCertified || this.#byId.has(id)) continue;
      if (!/^(rsa|ec|ed25519|ed448)$/.test(key.asymmetricKeyType!)) continue;
      let made: KeyObject | null | undefined;
      const standIn = (): KeyObject | null => {
        made ??= generated(key);
        return made;
      };
      this.#byId.set(id, { numbers: numbersOf(key), standIn });
    }
  }

  get size(): number {
    return this.#byId.size;
  }

  apply(given: string): string {
    if (this.size === 0) return given;
    let text = given.replace(PEM, (whole, label: string, before, body: string, after) => {
      const key = label === 'CERTIFICATE' ? null : publicKeyOf(label, body);
      const standIn = key && this.#byId.get(idOf(key))?.standIn();
      if (!standIn) return whole;
      const lines = bodyOf(standIn, label).match(/.{1,64}/g)!;
      return `-----BEGIN ${label}-----${before}${lines.join(before)}${after}-----END ${label}-----`;
    });
    text = text.replace(PEM_IN_BASE64, (whole) => {
      const replaced = this.apply(decoded(whole));
      return replaced === decoded(whole) ? whole : btoa(replaced);
    });
    for (const { numbers, standIn } of this.#byId.values()) {
      for (const [field, real] of numbers) {
        const other = text.includes(real) && standIn()?.export({ format: 'jwk' })[field];
        if (other) text = text.replaceAll(real, other);
      }
    }
    return text;
  }
}

function numbersOf(key: KeyObject): Replaced['numbers'] {
  try {
    const jwk = key.export({ format: 'jwk' });
    return (['n', 'x', 'y'] as const).flatMap((one) =>
      jwk[one] ? [[one, jwk[one]] as const] : [],
    );
  } catch {
    // Some curves have no JWK.
    return [];
  }
}

function bodyOf(key: KeyObject, label: string): string {
  const isRsa = label.startsWith('RSA');
  const der = label.includes('PUBLIC')
    ? createPublicKey(key).export({ format: 'der', type: isRsa ? 'pkcs1' : 'spki' })
    : key.export({
        format: 'der',
        type: isRsa ? 'pkcs1' : label.startsWith('EC') ? 'sec1' : 'pkcs8',
      });
  return der.toString('base64');
}
