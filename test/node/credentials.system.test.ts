/**
 * Proves that certificates and tokens can be replaced while members run: unusable ones change
 * nothing; valid ones apply to all ports and dials at once; TLS 1.2 is always refused; rejected
 * peers learn why; and new tokens apply to open connections.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import {
  Credentials,
  expiryOf,
  type RunningNode,
  type TlsMaterial,
  validateTls,
} from '../../packages/node/src/index.ts';
import { dial } from '../../packages/node/src/net/frame-socket.ts';
import { encodeClient, WIRE_VERSION } from '../../packages/wire/src/index.ts';
import { NodeCluster } from '../tools/members.ts';
import { Raw, RawClient } from './raw.ts';

let cluster: NodeCluster;
afterEach(() => cluster?.stop());

const pem = (name: string): string =>
  readFileSync(new URL(`./certificates/${name}`, import.meta.url), 'utf8');
const certificate = (name: string, ca = 'ca'): TlsMaterial => ({
  cert: pem(`${name}.pem`),
  key: pem(`${name}.key`),
  ca: pem(`${ca}.pem`),
});
const secured = {
  security: {
    peers: { kind: 'tls', ...certificate('member') },
    clients: { tls: certificate('member') },
  },
} as const;

/** The subject of the certificate that is shown there, or the code of the error. */
function shownAt(address: string, options: object = {}): Promise<string> {
  const [host, port] = address.split(':') as [string, string];
  const own = certificate('member');
  return new Promise((resolve) => {
    const socket: TLSSocket = connectTls({ host, port: Number(port), ...own, ...options }, () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
  });
}

const shown = (node: RunningNode): Promise<string[]> =>
  Promise.all([node.peerAddress, node.clientAddress].map((address) => shownAt(address)));

test('an unusable certificate changes nothing, even for ports whose own certificate is valid', async () => {
  cluster = await NodeCluster.start(3, secured);
  await cluster.put('a', '1');
  const half = { ...certificate('renewed'), cert: pem('renewed.pem').slice(0, 300) };
  for (const node of cluster.running()) {
    const renewal = { peers: certificate('renewed'), clients: half };
    expect(() => node.reloadTls(renewal)).toThrow(
      'clients.cert does not hold a complete certificate',
    );
    expect(await shown(node)).toEqual(['seedraft test member', 'seedraft test member']);
  }
  // Every member reconnects to it.
  const leader = await cluster.leader();
  const { id } = cluster.running().find((node) => node.id !== leader.id)!;
  await cluster.node(id).stop();
  await cluster.boot(id, secured);
  await cluster.put('b', '2');
  await cluster.converged();
  const [node] = cluster.running();
  node!.reloadTls({ peers: certificate('renewed'), clients: certificate('renewed') });
  expect(await shown(node!)).toEqual(['seedraft test renewed', 'seedraft test renewed']);
});

test('TLS 1.2 is refused at both ports, before and after a renewal', async () => {
  cluster = await NodeCluster.start(1, secured);
  const node = await cluster.leader();
  const old = { maxVersion: 'TLSv1.2' } as const;
  for (const _ of ['before', 'after']) {
    for (const address of [node.peerAddress, node.clientAddress]) {
      expect(await shownAt(address, old)).toMatch(/PROTOCOL_VERSION/);
    }
    node.reloadTls({ peers: certificate('renewed'), clients: certificate('renewed') });
  }
});

test('a member is dialled with its host name as SNI, and an IP address is not sent as one', async () => {
  const names: unknown[] = [];
  const server = createTlsServer(certificate('member'), ({ servername }) => names.push(servername));
  server.on('tlsClientError', () => {}).listen(0, 'localhost');
  await once(server, 'listening');
  const { address, port } = server.address() as AddressInfo;
  for (const host of ['localhost', address]) {
    const socket = dial({ host, port }, certificate('member'), () => {}).on('error', () => {});
    await once(server, 'secureConnection');
    socket.destroy();
  }
  expect(names).toEqual(['localhost', false]);
  server.close();
});

test('a peer without TLS, or with an untrusted certificate, gets the reason for its rejection', async () => {
  cluster = await NodeCluster.start(1, secured);
  const node = await cluster.leader();
  const hello = encodeClient({
    type: 'hello',
    version: WIRE_VERSION,
    clusterId: '',
    client: 'plain',
    token: '',
  });
  const client = new RawClient(node.clientAddress);
  client.socket.write(hello);
  expect(await client.message()).toMatchObject({ type: 'goodbye', code: 'TLS_REQUIRED' });
  const raw = new Raw(node.peerAddress);
  raw.send(hello);
  const frame = await raw.next();
  expect(Buffer.from(frame!.payload).toString('latin1')).toContain('speaks TLS');
  const [host, port] = node.peerAddress.split(':') as [string, string];
  const foreign = { ...certificate('stranger'), ca: pem('ca.pem') };
  const stranger = connectTls({ host, port: Number(port), ...foreign });
  const reported = await new Promise<Buffer>((resolve) => stranger.once('data', resolve));
  stranger.destroy();
  expect(reported.toString('latin1')).toMatch(/its certificate is not accepted: \w+/);
  await cluster.event('ConnectionRefused', ({ reason }) => /not accepted: \w+/.test(reason));
});

test('each part of the TLS material is checked, and its expiry is reported', () => {
  const whole = certificate('member');
  expect(validateTls(whole)).toBeNull();
  expect(validateTls({ ...whole, key: pem('renewed.key') })).toMatchObject({ part: 'key' });
  for (const part of ['cert', 'key', 'ca'] as const) {
    const text = String(whole[part]);
    for (const broken of ['', 'garbage', text.slice(0, text.length / 2), text.slice(40)]) {
      expect(validateTls({ ...whole, [part]: broken }), `${part}: ${broken}`).toMatchObject({
        part,
      });
    }
  }
  const { end, soon } = expiryOf(whole)!;
  expect(end.toISOString()).toMatch(/^2126-10-28/);
  expect(end.getTime() - soon.getTime()).toBe(14 * 86_400_000);
});

test('replaced tokens apply to open connections', async () => {
  const credentials = new Credentials({
    clients: {
      tokens: [
        { token: 'a', role: 'read' },
        { token: 'b', role: 'read' },
      ],
    },
  });
  cluster = await NodeCluster.start(1, { credentials });
  const { clientAddress } = await cluster.leader();
  const [a, b] = [new RawClient(clientAddress), new RawClient(clientAddress)];
  expect(await a.hello('a')).toMatchObject({ type: 'welcome' });
  expect(await b.hello('b')).toMatchObject({ type: 'welcome' });
  const write = { type: 'OpenSession', timeout: 60_000 } as const;
  a.ask(1, write);
  expect(await a.message()).toMatchObject({ reply: { code: 'UNAUTHORIZED' } });
  credentials.replaceTokens([{ token: 'a', role: 'write' }]);
  expect(await b.message()).toMatchObject({ type: 'goodbye', code: 'UNAUTHORIZED' });
  a.ask(2, write);
  expect(await a.message()).toMatchObject({ reply: { type: 'Ok' } });
  expect(await new RawClient(clientAddress).hello('b')).toMatchObject({ type: 'goodbye' });
});

test('a refused replacement is remembered until one is applied', () => {
  const credentials = new Credentials({});
  credentials.noteRefusal(new Error('the file is missing'), () => {});
  expect(credentials.refusal).toContain('the file is missing');
  credentials.replace({});
  expect(credentials.refusal).toBeNull();
});
