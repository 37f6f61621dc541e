/** Proves that a member's status gives the cause for as long as a peer is unreachable. */

import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { TlsMaterial } from '../../packages/node/src/index.ts';
import { describeFailure } from '../../packages/node/src/net/dial-failure.ts';
import { NodeCluster, type Overrides } from '../tools/members.ts';
import { freePort } from './free-ports.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

const pem = (name: string) => readFileSync(new URL(`./certificates/${name}`, import.meta.url));
const tls = (name: string, ca: string): Overrides => {
  const material: TlsMaterial = { cert: pem(`${name}.pem`), key: pem(`${name}.key`), ca: pem(ca) };
  return { security: { peers: { kind: 'tls', ...material } } };
};

/** Sets up two initial members, and starts member 1. */
async function startFirst(address: string, overrides: Overrides = {}): Promise<void> {
  cluster = await NodeCluster.start(0);
  for (const id of [1, 2]) {
    const peerAddress = id === 2 ? address : `127.0.0.1:${await freePort()}`;
    cluster.first.push({ id, name: `n${id}`, peerAddress, clientAddress: '' });
  }
  await cluster.boot(1, { ...overrides, clientListen: null });
}

const problem = (of = 1) =>
  cluster.until('a problem with a peer', () =>
    cluster
      .node(of)
      .status()
      .problems?.find(({ code }) => code === 'PEER_UNREACHABLE'),
  );

test('a closed port is reported until the member starts', async () => {
  await startFirst(`127.0.0.1:${await freePort()}`);
  const { subject, sentence } = await problem();
  expect(subject).toBe('2');
  expect(sentence).toMatch(
    /^member 2 cannot be reached at 127\.0\.0\.1:\d+: nothing listens there/,
  );
  await cluster.boot(2, { clientListen: null });
  await cluster.put('a', '1');
  await cluster.until('it is over', () => cluster.node(1).status().problems?.length === 0);
});

test('a host name that does not resolve is reported', async () => {
  const { lookup } = dns;
  const notFound = Object.assign(new Error('getaddrinfo ENOTFOUND'), { code: 'ENOTFOUND' });
  const resolver = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((name, ...rest) =>
      name === 'nowhere.invalid' ? process.nextTick(rest.at(-1), notFound) : lookup(name, ...rest),
    );
  onTestFinished(() => resolver.mockRestore());
  await startFirst('nowhere.invalid:7400');
  expect((await problem()).sentence).toContain('the host name nowhere.invalid was not found');
});

test('certificates of different authorities are reported by both sides', async () => {
  await startFirst(`127.0.0.1:${await freePort()}`, tls('member', 'ca.pem'));
  await cluster.boot(2, { ...tls('stranger', 'other-ca.pem'), clientListen: null });
  for (const id of [1, 2]) {
    await cluster.until('its certificate', async () =>
      (await problem(id)).sentence.includes('certificate'),
    );
  }
});

describe('each cause has its own message', () => {
  test.each([
    ['EHOSTUNREACH', 'no answer'],
    ['CERT_HAS_EXPIRED', 'has expired'],
    ['ERR_TLS_CERT_ALTNAME_INVALID', 'is not for n2'],
    ['ERR_SSL_SSL/TLS_ALERT_CERTIFICATE_EXPIRED', 'does not accept'],
    ['ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', 'does not accept'],
    ['EPIPE', 'EPIPE'],
  ])('%s', (code, words) => {
    expect(describeFailure(code, 'n2')).toContain(words);
  });
});
