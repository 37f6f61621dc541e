/** Proves what a refused reload leaves behind, and which certificate the warning of expiry names. */

import { afterEach, expect, test, vi } from 'vitest';
import { expiringCertificate } from '../../packages/node/src/health/certificate-expiry.ts';
import { watchCertificates } from '../../packages/node/src/health/unusable-certificates.ts';
import { Credentials } from '../../packages/node/src/index.ts';
import { DAY, files, issue } from '../tools/certificates.ts';
import { until } from '../tools/until.ts';

afterEach(() => void vi.useRealTimers());

const root = issue('root', { isCa: true });
const leaf = (profile = {}) => files([issue('member', { by: root, ...profile })], [root]);
const using = (material) => new Credentials({ peers: { kind: 'tls', ...material } });

function refusedAsEarly() {
  vi.useFakeTimers();
  const credentials = using(leaf());
  const early = { peers: leaf({ from: 60_000 }) };
  expect(() => credentials.replace(early)).toThrow('is not valid before');
  expect(credentials.refusal).toMatch(/old certificates stay.* is tried again at/);
  return credentials;
}

test('a certificate that is not valid yet is loaded once it is', () => {
  const credentials = refusedAsEarly();
  const old = credentials.peerTls;
  vi.advanceTimersByTime(58_000);
  expect(credentials.peerTls).toBe(old);
  vi.advanceTimersByTime(2000);
  expect([credentials.peerTls === old, credentials.refusal]).toEqual([false, null]);
});

test("a certificate that has just become valid is taken, although OpenSSL's clock lags", async () => {
  const credentials = using(leaf());
  const peers = leaf({ from: 1000 });
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 1000 });
  await credentials.replaceVerified({ peers });
  expect(credentials.peerTls.cert).toBe(peers.cert);
});

test('a later reload ends that wait, whether it succeeds or not', () => {
  const [applied, refused] = [refusedAsEarly(), refusedAsEarly()];
  applied.replace({});
  const old = [applied.peerTls, refused.peerTls];
  expect(() => refused.replace({ peers: leaf({ from: -9 * DAY, to: -DAY }) })).toThrow('expired');
  vi.advanceTimersByTime(DAY);
  expect([applied.peerTls, refused.peerTls]).toEqual(old);
  expect([applied.refusal, refused.refusal]).toEqual([null, expect.not.stringContaining('again')]);
});

test('a flaw that only a handshake shows is loaded, and is a problem until it is corrected', async () => {
  const credentials = using(leaf());
  const check = watchCertificates(credentials, () => ({ peerAddress: '127.0.0.1:1' }));
  credentials.replace({ peers: files([issue('root', { by: root, hasKeyIds: false })], [root]) });
  expect(await until('the problem', check)).toContain('same subject as its CA');
  credentials.replace({ peers: leaf() });
  await until('its end', () => check() === null);
});

test('any other flaw that only a handshake shows has the general remedy', async () => {
  const peers = leaf({ unknownExtension: 'critical' });
  await expect(using(leaf()).replaceVerified({ peers })).rejects.toThrow('openssl verify');
});

test('the problem of a certificate that is not valid yet ends when it is', async () => {
  const check = watchCertificates(using(leaf({ from: 2000 })), () => undefined);
  const validAt = Date.now() + 2000;
  await until('the problem', () => check() !== null || Date.now() > validAt);
  await until('its end', () => check() === null);
});

test("the handshake also checks a member's certificate as that of a client", async () => {
  const peers = leaf({ purposes: ['server'] });
  await expect(using(leaf()).replaceVerified({ peers })).rejects.toThrow('lacks clientAuth');
});

test('a doubtful name does not excuse a certificate that nobody trusts', async () => {
  const credentials = using(leaf({ hosts: ['a.example'] }));
  credentials.ownAddresses = () => ({ peerAddress: 'b.example:1' });
  await credentials.replaceVerified({ peers: leaf({ hosts: ['c.example'] }) });
  const peers = leaf({ hosts: ['c.example'], purposes: ['server'] });
  await expect(credentials.replaceVerified({ peers })).rejects.toThrow('lacks clientAuth');
});

test('each certificate of a chain gets notice by its own lifetime', () => {
  const ending = issue('old root', { isCa: true, from: -3000 * DAY, to: 10 * DAY });
  const daily = issue('member', { by: ending, from: 0, to: DAY });
  const warning = (cas, later) =>
    expiringCertificate({ peerTls: files([daily], cas), clientTls: null }, Date.now() + later);
  expect(warning([ending], 0)).toMatch(/^the CA CN=old root, an issuer of .* expires on/);
  expect(warning([ending], 0.9 * DAY)).toMatch(/^the certificate for members expires.*; the CA/);
  const renewed = issue('old root', { isCa: true, keys: ending.keys });
  expect(warning([ending, renewed], 0)).toBeNull();
});
