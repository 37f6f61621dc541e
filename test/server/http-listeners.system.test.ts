/**
 * Proves that no request line crashes a member: odd paths are sent to all of its HTTP ports. The
 * listeners run in this process, so an uncaught exception fails the run. Each answers in HTTP, and
 * the metrics port serves only its own paths.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Credentials, formatAddress, type RunningNode } from '../../packages/node/src/index.ts';
import { type Apis, openApis } from '../../packages/server/src/serve/apis.ts';
import { type HttpListener, openHttpListener } from '../../packages/server/src/serve/http.ts';
import { MonitoredMember } from '../../packages/server/src/serve/monitored-member.ts';
import { freeAddress, NodeCluster, startMember } from '../tools/members.ts';

const HTTP_PROTOCOLS = ['distraft', 'uring', 'raftify'] as const;
const LOOPBACK = { host: '127.0.0.1', port: 0 };
let cluster: NodeCluster;
let apis: Apis;
let listener: HttpListener;

beforeAll(async () => {
  cluster = await NodeCluster.start(1);
  const node: RunningNode = await cluster.leader();
  const settings = HTTP_PROTOCOLS.map((protocol) => ({ protocol, listen: LOOPBACK }));
  const credentials = new Credentials();
  const flags = { isTlsOnly: false, origins: [], hasTesting: false };
  apis = await openApis(node, { apis: settings, credentials, ...flags });
  const watched = new MonitoredMember();
  watched.begin(node);
  listener = await openHttpListener(LOOPBACK, watched);
});
afterAll(async () => {
  await listener.close();
  await apis.stop();
  await cluster.stop();
});

/** Returns the status of the answer, or 0 if the connection closed without one. */
async function ask(address: string, line: string): Promise<number> {
  const [host, port] = address.split(':');
  const socket = connect({ host: host!, port: Number(port) });
  socket.on('error', () => {});
  let answer = '';
  socket.on('data', (piece) => {
    answer += piece.toString('latin1');
  });
  socket.write(Buffer.from(`${line}\r\nHost: localhost\r\nConnection: close\r\n\r\n`, 'latin1'));
  await once(socket, 'close');
  return Number(/^HTTP\/1\.1 (\d{3})/.exec(answer)?.[1] ?? 0);
}

const piece = fc.constantFrom(
  '/',
  '//',
  '\\',
  '.',
  '..',
  ':',
  '@',
  '?',
  '#',
  '%',
  '%2',
  '%ff',
  '%00',
  '[',
  ']',
  '*',
  'a',
  'metrics',
  'status',
  'http://',
  'http://a:b',
  '[::1',
  'é',
  '\t',
  ' ',
  'x'.repeat(9000),
);
const target = fc.array(piece, { minLength: 1, maxLength: 6 }).map((pieces) => pieces.join(''));
const method = fc.constantFrom('GET', 'GET', 'HEAD', 'POST', 'OPTIONS', 'CONNECT', 'BREW');

test('every listener answers every request line in HTTP', async () => {
  const listeners = [listener.address, ...Object.values(apis.addresses)];
  expect(listeners).toHaveLength(1 + HTTP_PROTOCOLS.length);
  const property = fc.property(method, target, async (command, path) => {
    const answers = await Promise.all(
      listeners.map((at) => ask(at, `${command} ${path} HTTP/1.1`)),
    );
    // CONNECT is closed without an answer.
    if (command !== 'CONNECT')
      for (const status of answers) expect(status).toBeGreaterThanOrEqual(100);
  });
  await fc.assert(property, { numRuns: 60 });
  expect(await ask(listener.address, 'GET /healthz HTTP/1.1')).toBe(200);
});

test.each(['//', '/\\', '//a:b', '/%', '/%ff%', '/metrics/', '//metrics', `/${'x'.repeat(8000)}`])(
  'the metrics port does not serve %j',
  async (path) => {
    expect(await ask(listener.address, `GET ${path} HTTP/1.1`)).toBe(404);
  },
);

test('the query and the absolute form of a proxy change nothing', async () => {
  for (const path of ['/healthz?', '/healthz?a=//', `http://${formatAddress(LOOPBACK)}/healthz`]) {
    expect(await ask(listener.address, `GET ${path} HTTP/1.1`), path).toBe(200);
  }
});

test('a member reports a crash of the thread of its metrics port, and can still stop', async () => {
  const started = once(process, 'worker');
  const warnings = [];
  const member = new MonitoredMember();
  member.warn = (message) => warnings.push(message);
  const second = await openHttpListener(LOOPBACK, member);
  const [thread] = await started;
  // The thread throws, since it expects an object.
  thread.postMessage(null);
  await new Promise((resolve) => thread.once('exit', resolve));
  expect(warnings).toEqual([expect.stringContaining(`port ${second.address} is closed`)]);
  await expect(second.close()).resolves.toBeUndefined();
});

test('that crash is an ApiWarning in the log of a member', async () => {
  const httpAddress = await freeAddress();
  const started = once(process, 'worker');
  const events = [];
  await startMember({ id: 1, httpAddress, log: (event) => events.push(event) });
  const [thread] = await started;
  thread.postMessage(null);
  await new Promise((resolve) => thread.once('exit', resolve));
  expect(events.filter(({ type }) => type === 'ApiWarning')).toMatchObject([
    { level: 'warn', sentence: expect.stringContaining(`port ${httpAddress} is closed`) },
  ]);
});
