/**
 * TLS for clients covers the ports of --api. Proves for each protocol: plain text is refused by
 * default, and served with one warning if the user allows it; a renewed certificate is shown there
 * too; tokens count on either; and redis-cli connects with --tls where it is there.
 */
import { readFileSync } from 'node:fs';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { PROTOCOLS, type ProtocolName } from '../../packages/api/src/protocols.ts';
import { Credentials, type TlsMaterial } from '../../packages/node/src/index.ts';
import { type Apis, openApis } from '../../packages/server/src/serve/apis.ts';
import { freeAddress, NodeCluster, serve, startMember, temporaryFolder } from '../tools/members.ts';
import { isMissing, run } from './redis-programs.ts';

const file = (name: string): string =>
  fileURLToPath(new URL(`../node/certificates/${name}`, import.meta.url));
const pem = (name: string): string => readFileSync(file(name), 'utf8');
const certificate = (name: string): TlsMaterial => ({
  cert: pem(`${name}.pem`),
  key: pem(`${name}.key`),
  ca: pem('ca.pem'),
});

const protocols = Object.keys(PROTOCOLS) as ProtocolName[];
const credentials = new Credentials({
  clients: { tls: certificate('member'), tokens: [{ token: 'let-me-in', role: 'write' }] },
});
const warnings: string[] = [];
let cluster: NodeCluster;
let apis: Apis;
let strict: Apis;

beforeAll(async () => {
  cluster = await NodeCluster.start(1, { credentials });
  const node = await cluster.leader();
  const settings = protocols.map((protocol) => ({
    protocol,
    listen: { host: '127.0.0.1', port: 0 },
  }));
  const ports = { apis: settings, credentials, origins: [], hasTesting: false };
  apis = await openApis(node, { ...ports, isTlsOnly: false }, (output) => warnings.push(output));
  strict = await openApis(node, ports);
});
afterAll(async () => {
  await Promise.all([apis?.stop(), strict?.stop()]);
  await cluster?.stop();
});

/**
 * Returns, for each protocol, a write without a token, a write with one, and the expected part of
 * the answer to the latter.
 */
const WRITES: Readonly<Record<ProtocolName, readonly [open: string, known: string, done: RegExp]>> =
  {
    redis: ['SET a 1\r\n', 'AUTH let-me-in\r\nSET a 1\r\n', /\+OK\r\n\+OK/],
    raftnode: [
      '{"type":"put","key":"a","value":"1"}',
      '{"type":"put","key":"a","value":"1","token":"let-me-in"}',
      /"success":true/,
    ],
    distraft: [
      http('POST', '/a', 'value=1', false),
      http('POST', '/a', 'value=1', true),
      /^HTTP\S+ 200/,
    ],
    uring: [
      http('POST', '/kv/a', '{"value":1}', false),
      http('POST', '/kv/a', '{"value":1}', true),
      /^HTTP\S+ 201/,
    ],
    raftify: [
      http('PUT', '/store/a/1', '', false),
      http('PUT', '/store/a/1', '', true),
      /^HTTP\S+ 200/,
    ],
  };

function http(method: string, path: string, body: string, isKnown: boolean): string {
  const type = body.startsWith('{') ? 'application/json' : 'application/x-www-form-urlencoded';
  return [
    `${method} ${path} HTTP/1.1`,
    'host: localhost',
    'connection: close',
    `content-type: ${type}`,
    `content-length: ${body.length}`,
    ...(isKnown ? ['authorization: Bearer let-me-in'] : []),
    '',
    body,
  ].join('\r\n');
}

function dial(address: string, isTls: boolean): Socket | TLSSocket {
  const [host, port] = address.split(':') as [string, string];
  const to = { host, port: Number(port) };
  return isTls ? connectTls({ ...to, ca: pem('ca.pem') }) : connectTcp(to);
}

/** Returns the bytes received until `enough` matches or the connection ends. */
function answer(socket: Socket, request: string, enough: RegExp): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const end = (): void => {
      resolve(text);
      socket.destroy();
    };
    socket.on('data', (bytes: Buffer) => {
      text += bytes.toString('latin1');
      if (enough.test(text)) end();
    });
    socket.on('close', end).on('error', end).write(request);
  });
}

test.each(protocols)(
  '%s serves TLS and plain text on one port, and requires a token on both',
  async (protocol) => {
    const [open, known, done] = WRITES[protocol];
    for (const isTls of [true, false]) {
      const address = apis.addresses[protocol]!;
      expect(await answer(dial(address, isTls), known, done)).toMatch(done);
      const refused = await answer(dial(address, isTls), open, /\n$|\}$/);
      expect(refused).not.toBe('');
      expect(refused).not.toMatch(done);
    }
    expect(await answer(dial(strict.addresses[protocol]!, true), known, done)).toMatch(done);
    const turnedAway = await answer(dial(strict.addresses[protocol]!, false), known, done);
    expect(turnedAway).toMatch(/port speaks TLS.*--api-tls-only=false/s);
    expect(turnedAway).not.toMatch(done);
    expect(warnings.filter((message) => message.startsWith(`${protocol}:`))).toEqual([
      `${protocol}: 127.0.0.1 connects without TLS, and is accepted; --api-tls-only would refuse this client`,
    ]);
  },
);

/** Returns the answers of a Redis port to a PING over TLS, and to one in plain text. */
const pings = (address: string): Promise<string[]> =>
  Promise.all([true, false].map((isTls) => answer(dial(address, isTls), 'PING\r\n', /\n/)));
const ONLY_TLS = ['+PONG\r\n', expect.stringMatching(/--api-tls-only=false .*apiTlsOnly: false/)];
const BOTH = ['+PONG\r\n', '+PONG\r\n'];

test.each([
  [{}, ONLY_TLS],
  [{ apiTlsOnly: false }, BOTH],
])('createNode with a certificate and %j', async (options, answers) => {
  const security = { clients: { tls: certificate('member') } };
  const node = await startMember({ security, apis: { redis: '127.0.0.1:0' }, ...options });
  expect(await pings(node.apis.redis)).toEqual(answers);
});

test('createNode refuses apiTlsOnly without a certificate', async () => {
  await expect(startMember({ apis: { redis: '127.0.0.1:0' }, apiTlsOnly: true })).rejects.toThrow(
    'apiTlsOnly needs a certificate. Give security.clients.tls',
  );
});

test('serve with a certificate refuses plain text', async () => {
  const flags = `--bootstrap --cluster c --peer-listen ${await freeAddress()} --client-listen off --http-listen off --api redis=127.0.0.1:0`;
  const member = serve(flags.split(' '), temporaryFolder(), {
    SEEDRAFT_CLIENT_CERT: file('member.pem'),
    SEEDRAFT_CLIENT_KEY: file('member.key'),
    SEEDRAFT_CLIENT_CA: file('ca.pem'),
  });
  onTestFinished(async () => void (await member.end('SIGKILL')));
  expect(await pings(await member.said(/(?<=serves redis at )\S+(?=\s)/))).toEqual(ONLY_TLS);
});

test('a renewed certificate is shown at these ports too', async () => {
  const shown = (protocol: string): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = dial(apis.addresses[protocol]!, true) as TLSSocket;
      socket.on('error', reject).on('secureConnect', () => {
        resolve(String(socket.getPeerCertificate().subject.CN));
        socket.destroy();
      });
    });
  expect(await shown('redis')).toBe('seedraft test member');
  credentials.replace({ clients: certificate('renewed') });
  for (const protocol of protocols) expect(await shown(protocol)).toBe('seedraft test renewed');
});

test('ioredis and node-redis connect through sentinels, with TLS and a token', async () => {
  const [host, port] = strict.addresses.redis!.split(':') as [string, string];
  const [members, name, password] = [[{ host, port: Number(port) }], 'mymaster', 'let-me-in'];
  const tls = { ca: pem('ca.pem') };
  const redis = new Redis({
    sentinels: members,
    name,
    password,
    sentinelPassword: password,
    tls,
    sentinelTLS: tls,
    enableTLSForSentinelMode: true,
  });
  expect(await redis.set('by', 'ioredis')).toBe('OK');
  redis.disconnect();
  const options = { password, socket: { tls: true, ...tls } } as const;
  const client = createSentinel({
    name,
    sentinelRootNodes: members,
    nodeClientOptions: options,
    sentinelClientOptions: options,
  });
  await client.on('error', () => {}).connect();
  expect(await client.get('by')).toBe('ioredis');
  await client.destroy();
});

test.skipIf(isMissing('redis-cli'))('redis-cli connects with --tls', async () => {
  const port = apis.addresses.redis!.split(':')[1]!;
  const flags = ['-p', port, '--tls', '--cacert', file('ca.pem'), '--no-auth-warning'];
  expect(await run('redis-cli', [...flags, '-a', 'let-me-in', 'INCR', 'over-tls'])).toBe('1\n');
});
