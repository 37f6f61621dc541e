/**
 * Proves the origin checks: a foreign web page can neither read nor write through a browser that
 * reaches the port, and allowed origins get the CORS responses that browsers need.
 */
import dns from 'node:dns';
import { once } from 'node:events';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { type OpenedApi, openApi } from '../../packages/api/src/index.ts';
import { GatewayDouble, member } from './gateway-double.ts';
import { raw, send as sendLine } from './http-client.ts';

const PAGE = 'http://localhost:3000';
const gateway = new GatewayDouble(
  () => ({ type: 'Ok', index: 1, value: { status: 'ok', previous: null } }),
  [member(1, 'a')],
);
let api: OpenedApi;
/** Counts requests, except the member's announcements of its own ports. */
const askedByClients = (): number =>
  gateway.asked.filter((request) => !JSON.stringify(request).includes('$api')).length;

const open = async (origins?: readonly string[], more = {}): Promise<void> => {
  const listen = { host: '127.0.0.1', port: 0 };
  api = await openApi({
    protocol: 'uring',
    listen,
    gateway,
    ...(origins && { origins }),
    ...more,
  });
};

afterEach(async () => {
  await api.stop();
  gateway.asked.length = 0;
});

/**
 * Sends a request as a browser does, with the page's origin. `headers` include their line breaks.
 */
const send = (method: string, headers = '', body = ''): Promise<string> =>
  raw(
    api.address,
    `${method} /kv/colour HTTP/1.1\r\nHost: ${api.address}\r\nConnection: close\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`,
  );
const post = (origin: string) =>
  send('POST', `Origin: ${origin}\r\nContent-Type: text/plain\r\n`, '{"value":1}');

/** Returns the HTTP status of a WebSocket handshake from this origin (101 if accepted). */
async function handshake(origin?: string, headers = {}): Promise<number> {
  const socket = new WebSocket(`ws://${api.address}/uring`, { headers, ...(origin && { origin }) });
  const status = new Promise<number>((resolve) => {
    socket.once('open', () => resolve(101));
    socket.once('unexpected-response', (_request, response) => {
      response.resume().once('end', () => resolve(response.statusCode!));
    });
  });
  const got = await status;
  if (got === 101) {
    socket.terminate();
    await once(socket, 'close');
  }
  return got;
}

describe('a page of an origin that is not allowed', () => {
  test.each(['https://elsewhere.example', 'null', PAGE, 'http://127.0.0.1:1'])(
    '%s is refused with a remedy, and nothing is written',
    async (origin) => {
      await open();
      const answered = await post(origin);
      expect(answered).toMatch(/^HTTP\/1.1 403 .*--api-origin/s);
      expect(answered).not.toMatch(/access-control/i);
      expect(askedByClients()).toBe(0);
    },
  );

  test('gets no WebSocket and no preflight approval', async () => {
    await open();
    expect(await handshake(PAGE)).toBe(403);
    const preflight = `Origin: ${PAGE}\r\nAccess-Control-Request-Method: DELETE\r\n`;
    expect(await send('OPTIONS', preflight)).toMatch(/^HTTP\/1.1 403/);
  });
});

test('clients without an origin and same-origin pages are not affected', async () => {
  await open();
  expect(await send('POST', '', '{"value":1}')).toMatch(/^HTTP\/1.1 201/);
  expect(await post(`http://${api.address}`)).toMatch(/^HTTP\/1.1 201/);
  expect(await handshake()).toBe(101);
  expect(await handshake(`http://${api.address}`)).toBe(101);
  expect(askedByClients()).toBe(2);
});

describe('a page of an allowed origin', () => {
  test.each([[[PAGE]], [['*']]])('by %j is served, with CORS headers', async (origins) => {
    await open(origins);
    const answered = await post(PAGE);
    expect(answered).toMatch(/^HTTP\/1.1 201/);
    expect(answered).toContain(`access-control-allow-origin: ${PAGE}\r\n`);
    expect(answered).toContain('vary: Origin\r\n');
    expect(await handshake(PAGE)).toBe(101);
  });

  test('has its preflight answered without executing it as a request', async () => {
    await open([PAGE]);
    const asks = `Origin: ${PAGE}\r\nAccess-Control-Request-Method: DELETE\r\nAccess-Control-Request-Headers: content-type\r\n`;
    const answered = await send('OPTIONS', asks);
    expect(answered).toMatch(/^HTTP\/1.1 204/);
    expect(answered).toContain('access-control-allow-methods: DELETE\r\n');
    expect(answered).toContain('access-control-allow-headers: content-type\r\n');
    expect(askedByClients()).toBe(0);
  });

  test('does not allow other origins', async () => {
    await open([PAGE]);
    expect(await post('http://localhost:3001')).toMatch(/^HTTP\/1.1 403/);
    expect(await handshake('http://localhost:3001')).toBe(403);
  });
});

test('handshakes count towards the request rate limit', async () => {
  await open([], { limits: { requestsPerSecond: 2 } });
  expect([await handshake(), await handshake(), await handshake()]).toContain(429);
});

const statusOf = async (route: string, headers: Record<string, string>): Promise<number> => {
  const port = api.address.split(':')[1];
  return (await sendLine(route.replace(' ', ` http://127.0.0.1:${port}`), headers)).status;
};
const statusFor = (host: string): Promise<number> => statusOf('GET /version', { host });

describe('the Host header', () => {
  test.each([
    ['127.0.0.1:1', true],
    ['10.1.2.3', true],
    ['[::1]:1', true],
    ['[::ffff:7f00:1]', true],
    ['LOCALHOST.:1', true],
    ['app.localhost', true],
    ['app.test', true],
    ['app.test:8080', true],
    ['member.test', true],
    ['own.test:1', true],
    ['other.test', false],
    ['other.local', false],
    ['other.test.', false],
    ['localhost.other.test', false],
    ['notlocalhost', false],
    ['127.0.0.1.other.test', false],
    ['sub.app.test', false],
    ['other.test@localhost', false],
    ['[', false],
  ])('%s is served on a tokenless loopback port: %s', async (host, isServed) => {
    const isOwnHost = (name: string): boolean => name === 'own.test';
    await open(['https://app.test:8443'], { advertiseHost: 'member.test', isOwnHost });
    const origin = `http://${host}`;
    expect([
      await statusFor(host),
      await statusOf('DELETE /kv/colour', { host, origin }),
      await handshake(origin, { host }),
    ]).toEqual(
      isServed ? [200, expect.toSatisfy((status) => status !== 403), 101] : [403, 403, 403],
    );
    expect(askedByClients()).toBe(isServed ? 1 : 0);
  });

  test("may be absent, as in HAProxy's probes", async () => {
    await open();
    expect(await raw(api.address, 'GET /version HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1.1 200/);
  });

  test.each([
    [{ host: 'other.test:81' }, 'http://other.test:81'],
    [{ host: 'Other.test:80' }, 'http://other.test'],
    [{ host: 'other.test', origin: 'https://other.test:8443' }, 'https://other.test:8443'],
  ])('in %j is refused with a remedy that works', async (headers, origin) => {
    await open();
    const { code, error } = JSON.parse(
      (await sendLine(`GET http://${api.address}/version`, headers)).text,
    );
    expect([code, /--api-origin (\S+)/.exec(error)?.[1]]).toEqual(['FOREIGN_HOST', origin]);
    await api.stop();
    await open([origin]);
    expect(await statusOf('GET /version', headers)).toBe(200);
  });

  test('is checked despite a token for as long as a request without one has a role', async () => {
    let anonymous = 'read';
    await open([], {
      access: (token: string) => ({ '': anonymous, operator: 'admin' })[token] ?? 'none',
    });
    const proxied = { host: 'other.test', authorization: 'Bearer operator' };
    expect(await statusOf('GET /version', proxied)).toBe(403);
    anonymous = 'none';
    expect([await statusOf('GET /version', proxied), await statusFor('other.test')]).toEqual([
      200, 403,
    ]);
  });

  test('is checked if the listener has a name that resolves to loopback', async () => {
    const { lookup } = dns;
    const names = vi
      .spyOn(dns, 'lookup')
      .mockImplementation((_, ...rest) => lookup('127.0.0.1', ...rest));
    onTestFinished(() => names.mockRestore());
    await open([], { listen: { host: 'member.test', port: 0 } });
    expect([await statusFor('member.test'), await statusFor('other.test')]).toEqual([200, 403]);
  });

  test('is not checked on a port that allows all pages', async () => {
    await open(['*']);
    expect(await statusFor('other.test')).toBe(200);
  });

  const listen = { host: '0.0.0.0', port: 0 };

  test('beyond loopback may also be a name that nobody can register', async () => {
    await open([], { listen });
    for (const host of ['n1:80', 'a.b.svc', 'a.svc.cluster.local.', 'A.Internal', '10.1.2.3'])
      expect(await statusFor(host), host).toBe(200);
    for (const host of ['other.test', 'a.svc.other.test', 'a.notlocal', 'other.test.:80'])
      expect(await statusFor(host), host).toBe(403);
    // This port takes any token.
    expect(await statusOf('GET /version', { host: 'other.test', authorization: 'Bearer a' })).toBe(
      403,
    );
  });

  test('beyond loopback is not checked with a token, nor in its preflight', async () => {
    const roles = { '': 'read', operator: 'admin' };
    await open([PAGE], { listen, access: (token: string) => roles[token] ?? 'none' });
    const host = 'other.test';
    expect([
      await statusFor(host),
      await statusOf('GET /version', { host, authorization: 'Bearer operator' }),
      await statusOf('GET /version', { host, authorization: 'Bearer guessed' }),
      await statusOf('OPTIONS /version', {
        host,
        origin: PAGE,
        'access-control-request-method': 'GET',
      }),
    ]).toEqual([403, 200, 401, 204]);
  });
});

const CHROMIUM = 'Mozilla/5.0 (X11) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0';
const site = (value: string) => ({ 'sec-fetch-site': value, 'user-agent': CHROMIUM });

test.each([
  [{}, true],
  [{ 'user-agent': 'Mozilla/5.0 (Windows NT 10.0) WindowsPowerShell/5.1' }, true],
  [site('none'), true],
  [site('same-origin'), true],
  [{ ...site('cross-site'), origin: PAGE }, true],
  [{ 'user-agent': CHROMIUM, origin: PAGE }, true],
  [site('cross-site'), false],
  [site('same-site'), false],
  [{ ...site('cross-site'), referer: `${PAGE}/` }, false],
  [{ ...site('none'), 'sec-purpose': 'prefetch' }, false],
  [{ 'user-agent': CHROMIUM, host: '0.0.0.0' }, false],
  [{ 'user-agent': 'Mozilla/5.0 (X11; rv:140.0) Gecko/20100101 Firefox/140.0' }, false],
])("with %j, distraft's /stop and /start run: %s", async (headers, isRun) => {
  const run = vi.fn(async () => {});
  await open([PAGE], {
    protocol: 'distraft',
    testing: { stop: run, start: run, isUp: () => true },
  });
  for (const route of ['GET /stop', 'HEAD /stop', 'GET /%73top?x', 'GET /start'])
    expect(await statusOf(route, headers), route).toBe(isRun ? 200 : 403);
  expect(run).toHaveBeenCalledTimes(isRun ? 4 : 0);
  expect(await statusOf('GET /', headers)).toBe(200);
});

test.each([
  ['uring', 'DELETE /kv/colour'],
  ['raftify', 'PUT /store/colour/blue'],
  ['raftify', 'POST /snapshot'],
  ['distraft', 'POST /colour?value=blue'],
])('%s refuses %s from another site, unless its origin is listed', async (protocol, route) => {
  await open([PAGE], { protocol });
  for (const value of ['cross-site', 'same-site'])
    expect(await statusOf(route, site(value))).toBe(403);
  expect(askedByClients()).toBe(0);
  await statusOf(route, { ...site('cross-site'), origin: PAGE });
  await statusOf(route, site('same-origin'));
  expect(askedByClients()).toBe(2);
});
