/** Warns about certificates that expire soon or have expired, before other members refuse them. */

import { type Expiry, expiryOf, type TlsMaterial } from '../net/secure-context.ts';
import type { Credentials } from '../settings/credentials.ts';

/** Returns the warning, or null if there are no certificates or they are valid for long enough. */
export function expiringCertificate(
  { peerTls, clientTls }: Pick<Credentials, 'peerTls' | 'clientTls'>,
  now = Date.now(),
): string | null {
  const messages = [
    describeExpiry('members', peerTls, now),
    describeExpiry('clients', clientTls, now),
  ];
  const warnings = messages.filter((one) => one !== null);
  return warnings.length === 0 ? null : `${warnings.join('; ')}: renew it, then send SIGHUP`;
}

/** A cache, since health checks run every second and walking a certificate chain takes some ms. */
const expiries = new WeakMap<TlsMaterial, Expiry | null>();

function describeExpiry(
  audience: string,
  material: TlsMaterial | null,
  now: number,
): string | null {
  if (material === null) return null;
  const expiry = expiries.get(material) ?? expiryOf(material);
  expiries.set(material, expiry);
  if (expiry === null || now < expiry.soon.getTime()) return null;
  const day = expiry.end.toISOString().slice(0, 10);
  const hasExpired = now >= expiry.end.getTime();
  return `the certificate for ${audience} ${hasExpired ? 'expired' : 'expires'} on ${day}`;
}
