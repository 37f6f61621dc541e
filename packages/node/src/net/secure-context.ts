/** Validation of certificates, and the TLS settings for listeners and connections. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { certificatesIn, chainOf, endOf, oneLine, validFrom } from './certificate-chain.ts';

/** A certificate, its private key, and the CA whose certificates are trusted, in PEM. */
export interface TlsMaterial {
  readonly cert: string | Uint8Array;
  readonly key: string | Uint8Array;
  readonly ca: string | Uint8Array;
}

/** Why certificates cannot be used. `part` names the faulty file. */
export interface TlsError {
  readonly part: keyof TlsMaterial;
  /** The error message, worded to follow the file's name. */
  readonly sentence: string;
}

export function secureContext({ cert, key, ca }: TlsMaterial): SecureContextOptions {
  return { cert: pem(cert), key: pem(key), ca: pem(ca), minVersion: 'TLSv1.3' };
}

/** Returns why the material cannot be used, or null. Expired certificates pass; see `expiryOf`. */
export function validateTls(material: TlsMaterial): TlsError | null {
  const own = certificatesIn(material.cert);
  if (own === null) return { part: 'cert', sentence: NO_CERTIFICATE };

  let key: KeyObject;
  try {
    key = createPrivateKey(pem(material.key));
  } catch {
    return {
      part: 'key',
      sentence: 'does not hold a complete private key in PEM (without a passphrase)',
    };
  }
  if (!own[0]!.checkPrivateKey(key)) {
    return { part: 'key', sentence: 'does not belong to the certificate' };
  }

  if (certificatesIn(material.ca) === null) return { part: 'ca', sentence: NO_CERTIFICATE };
  try {
    createSecureContext(secureContext(material));
  } catch (error) {
    return { part: 'cert', sentence: `cannot be used: ${(error as Error).message}` };
  }
  return null;
}

export interface Expiry {
  readonly end: Date;
  /** When to warn. */
  readonly soon: Date;
}

const MAX_NOTICE_MS = 14 * 86_400_000;

/** Returns when the certificate expires, and then the same for each issuer, with its subject. */
export function listExpiries(
  material: TlsMaterial,
  now: number,
): readonly (Expiry & { readonly subject: string })[] {
  return chainOf(material, now).map((one) => {
    const end = endOf(one);
    // Short-lived certificates are renewed every few hours, so the notice scales with the lifetime.
    const notice = Math.min(MAX_NOTICE_MS, Math.max(0, end - validFrom(one)) / 5);
    return { end: new Date(end), soon: new Date(end - notice), subject: oneLine(one.subject) };
  });
}

/** Returns the earliest dates among a certificate and its issuers, or null if it cannot be read. */
export function expiryOf(material: TlsMaterial): Expiry | null {
  const all = listExpiries(material, Date.now());
  const first = (key: keyof Expiry): Date => new Date(Math.min(...all.map((one) => +one[key])));
  return all.length === 0 ? null : { end: first('end'), soon: first('soon') };
}

const NO_CERTIFICATE = 'does not hold a complete certificate in PEM';

function pem(text: string | Uint8Array): string | Buffer {
  return typeof text === 'string' ? text : Buffer.from(text);
}
