/** Proves that a member warns of a certificate before and after it expires. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { expiringCertificate } from '../../packages/node/src/health/certificate-expiry.ts';
import { expiryOf } from '../../packages/node/src/index.ts';
import { listExpiries } from '../../packages/node/src/net/secure-context.ts';

const pem = (name: string): string =>
  readFileSync(new URL(`./certificates/${name}`, import.meta.url), 'utf8');
const tls = { cert: pem('member.pem'), key: pem('member.key'), ca: pem('ca.pem') };

test('the warning begins before the certificate expires, and continues afterwards', () => {
  // The CA of these files ends a second before the member's certificate.
  const { soon, end } = listExpiries(tls, Date.now())[0]!;
  const reported = (now: number) => expiringCertificate({ peerTls: tls, clientTls: null }, now);
  expect(reported(expiryOf(tls)!.soon.getTime() - 1)).toBe(null);
  expect(reported(soon.getTime())).toMatch(
    /^the certificate for members expires on \d{4}-.*: renew it/,
  );
  expect(reported(end.getTime())).toMatch(/^the certificate for members expired on/);
  expect(expiringCertificate({ peerTls: null, clientTls: null })).toBe(null);
});
