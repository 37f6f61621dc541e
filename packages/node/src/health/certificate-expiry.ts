/** Warns about certificates that expire soon or have expired, before other members refuse them. */

import { listExpiries, type TlsMaterial } from '../net/secure-context.ts';
import type { Credentials } from '../settings/credentials.ts';

/** Returns the warning, or null if there are no certificates or they are valid for long enough. */
export function expiringCertificate(
  { peerTls, clientTls }: Pick<Credentials, 'peerTls' | 'clientTls'>,
  now = Date.now(),
): string | null {
  const warnings = [
    ...describeExpiries('members', peerTls, now),
    ...describeExpiries('clients', clientTls, now),
  ];
  return warnings.length === 0 ? null : `${warnings.join('; ')}, then send SIGHUP`;
}

const RENEW_ISSUER =
  "renew that CA's own certificate, or see 'Change the CA' in docs/operating/security.md";

function describeExpiries(audience: string, material: TlsMaterial | null, now: number): string[] {
  if (material === null) return [];
  return listExpiries(material, now).flatMap(({ soon, end, subject }, at) => {
    if (now < soon.getTime()) return [];
    const ends = `${now >= end.getTime() ? 'expired' : 'expires'} on ${end.toISOString().slice(0, 10)}`;
    return at === 0
      ? `the certificate for ${audience} ${ends}: renew it`
      : `the CA ${subject}, an issuer of the certificate for ${audience}, ${ends}: ${RENEW_ISSUER}`;
  });
}
