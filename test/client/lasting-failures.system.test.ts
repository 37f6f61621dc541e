/**
 * Proves that a client does not retry permanent failures: mismatched TLS settings, another
 * protocol's port, or an unknown token while a member is down. Each fails at once, with a code and
 * a message that names the cause and a remedy.
 */
import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type Server } from 'node:net';
import { connect, openBackup, SeedraftError } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import { encodeClient, encodeRefusal } from '../../packages/wire/src/index.ts';
import { TestServer } from './server.ts';

const open: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of open.splice(0)) await close();
});

const pem = (name: string): string =>
  readFileSync(new URL(`../node/certificates/${name}`, import.meta.url), 'utf8');

async function member(isTls = false): Promise<TestServer> {
  const tls = isTls ? { cert: pem('member.pem'), key: pem('member.key') } : null;
  const server = await TestServer.start(tls);
  open.push(() => server.stop());
  return server;
}

async function listening(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  open.push(() => server.close());
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

/** Answers the first data on each connection with these bytes, then closes it. */
const answering = (bytes: Uint8Array | string): Promise<string> =>
  listening(createServer((socket) => void socket.once('data', () => socket.end(bytes))));

/** No timeout can cause the failure, since the client may wait for ever. */
async function refusals(endpoints: readonly string[], options: object = {}) {
  const timeouts = { connect: Infinity, dial: 1e9 };
  const asked = [
    connect({ endpoints, timeouts, ...options }),
    openBackup({ endpoints, timeout: Infinity, ...options }),
  ];
  const settled = await Promise.allSettled(asked);
  return settled.map((one) => {
    if (one.status === 'fulfilled') throw new Error('it was let in');
    expect(one.reason).toBeInstanceOf(SeedraftError);
    return one.reason as SeedraftError;
  });
}

async function expectBoth(
  endpoint: string,
  options: object,
  code: string,
  sentence: RegExp,
): Promise<void> {
  for (const error of await refusals([endpoint], options)) {
    expect(error).toMatchObject({ code, outcome: 'not applied' });
    expect(error.message).toMatch(sentence);
    expect(error.message).toContain(endpoint);
  }
}

test('a client without TLS learns that the member requires it', async () => {
  const goodbye = {
    type: 'goodbye',
    code: 'TLS_REQUIRED',
    reason: 'this port speaks TLS',
  } as const;
  const address = await answering(encodeClient(goodbye));
  await expectBoth(address, {}, 'TLS_REQUIRED', /speaks TLS; .*--tls-ca/);
});

test('a member without TLS, an untrusted CA and a wrong host name are reported', async () => {
  const ca = pem('ca.pem');
  const plain = await answering(encodeClient({ type: 'goodbye', code: 'BAD_FRAME', reason: '' }));
  await expectBoth(plain, { tls: { ca } }, 'TLS_UNSUPPORTED', /does not speak TLS/);
  const secure = (await member(true)).address;
  const other = { tls: { ca: pem('other-ca.pem') } };
  await expectBoth(secure, other, 'CERTIFICATE_REFUSED', /not signed by the CA/);
  const named = { tls: { ca, servername: 'db.example.org' } };
  await expectBoth(secure, named, 'CERTIFICATE_REFUSED', /another name.*db\.example\.org/);
});

test('the port of another protocol is named', async () => {
  const http = await listening(createHttpServer());
  await expectBoth(http, {}, 'WRONG_PORT', /a port for HTTP; .*--client-listen/);
  const redis = await answering('-ERR unknown command\r\n');
  await expectBoth(redis, {}, 'WRONG_PORT', /a port for Redis/);
  const peers = await answering(encodeRefusal({ code: 'WRONG_MEMBER', sentence: 'for members' }));
  await expectBoth(peers, {}, 'WRONG_PORT', /the port for members/);
});

test('an unknown token fails at once though another member is down', async () => {
  const gone = await member();
  await gone.stop();
  const there = await member();
  const [error] = await refusals([gone.address, there.address], { token: 'unknown' });
  expect(error).toMatchObject({ code: 'UNAUTHORIZED' });
});
