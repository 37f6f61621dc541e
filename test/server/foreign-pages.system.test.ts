/**
 * Proves on real members that foreign web pages can use none of their ports: first with the headers
 * alone, and then in Chromium. `test/api/origin.test.ts` has the rules in detail.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { send } from '../api/http-client.ts';
import { files, issue } from '../tools/certificates.ts';
import {
  freeAddress,
  launch as launchCompat,
  serve,
  startMember,
  temporaryFolder,
  untilBound,
} from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { findChromium, launch } from '../viewer/browser.ts';
import seats from './machines/seats.ts';

const chromium = findChromium();
const ANY_PORT = '127.0.0.1:0';
const TOKENS = [{ token: 'the-token-of-an-operator', role: 'admin' }];
const portOf = (address: string): string => address.split(':')[1]!;
const statusFor = async (url: string, host: string): Promise<number> =>
  (await send(`GET ${url}`, { host })).status;

test('each HTTP port of createNode serves only the hosts in its options', async () => {
  const start = async (options: object) => {
    const [clientAddress, httpAddress] = [await freeAddress(), await freeAddress()];
    const advertise = { client: `member.test:${portOf(clientAddress)}` };
    const apiOrigins = ['https://app.test'];
    const node = await startMember({
      clientAddress,
      httpAddress,
      advertise,
      apiOrigins,
      ...options,
    });
    return { ...node.apis, status: httpAddress };
  };
  const store = await start({ apis: { distraft: ANY_PORT, uring: ANY_PORT, raftify: ANY_PORT } });
  const own = await start({ machine: seats, apis: { http: ANY_PORT } });
  for (const url of [
    `http://${store.distraft}/`,
    `http://${store.uring}/status`,
    `http://${store.raftify}/size`,
    `http://${own.http}/`,
    ...['', 'healthz', 'metrics', 'status', 'cluster'].map(
      (path) => `http://${own.status}/${path}`,
    ),
  ]) {
    for (const host of ['localhost', '10.0.0.1:80', 'Member.test:1', 'app.test'])
      expect(await statusFor(url, host), `${url} as ${host}`).toBe(200);
    expect(await send(`GET ${url}`, { host: 'other.test:81' }), url).toMatchObject({
      status: 403,
      text: expect.stringContaining("apiOrigins: ['http://other.test:81']"),
    });
  }
});

test('an unknown host is served with a token, and beyond loopback for probes', async () => {
  const [narrow, wide] = [await freeAddress(), await freeAddress()];
  const { apis } = await startMember({
    httpAddress: narrow,
    tokens: TOKENS,
    apis: { uring: ANY_PORT },
  });
  await startMember({ httpAddress: `0.0.0.0:${portOf(wide)}` });
  const proxied = { host: 'other.test', authorization: 'Bearer the-token-of-an-operator' };
  expect((await send(`GET http://${apis.uring}/status`, proxied)).status).toBe(200);
  expect(await statusFor(`http://${narrow}/healthz`, 'other.test')).toBe(403);
  expect(await statusFor(`http://${apis.uring}/status`, 'other.test')).toBe(403);
  expect(await statusFor(`http://${wide}/healthz`, 'other.test')).toBe(200);
  const probe = () => send(`GET http://${wide}/readyz`, { host: 'other.test' });
  await expect.poll(probe).toMatchObject({ status: 200, text: 'ready\n' });
  for (const path of ['', 'metrics', 'status', 'cluster']) {
    const url = `http://${wide}/${path}`;
    expect((await send(`GET ${url}`, proxied)).status, url).toBe(403);
    expect(await statusFor(url, 'seedraft.shop.svc:7402'), url).toBe(200);
  }
});

test('a port with an anonymous role checks the host, and knows those of its certificate', async () => {
  const ca = issue('ca', { isCa: true });
  const tls = files([issue('member', { by: ca, hosts: ['127.0.0.1', 'db.test'] })], [ca]);
  const security = { clients: { tls, tokens: TOKENS, anonymous: 'read' } };
  const { apis } = await startMember({ security, apis: { uring: ANY_PORT }, apiTlsOnly: false });
  for (const [host, status] of Object.entries({ 'db.test': 200, 'other.test': 403, ':1': 403 }))
    expect(await statusFor(`http://${apis.uring}/status`, host), host).toBe(status);
});

test("the remedy in the status port's refusal works for serve, also without --api", async () => {
  const status = await freeAddress();
  const ports = `--peer-listen ${await freeAddress()} --client-listen off --http-listen ${status}`;
  const flags = `--bootstrap --cluster c ${ports} --api-origin http://app.test:81`;
  const member = serve(flags.split(' '), temporaryFolder());
  onTestFinished(async () => void (await member.end('SIGKILL')));
  await member.said(/metrics at/);
  expect(await statusFor(`http://${status}/healthz`, 'app.test:81')).toBe(200);
  const { text } = await send(`GET http://${status}/healthz`, { host: 'other.test:81' });
  expect(text).toContain('--api-origin http://other.test:81 ');
});

/** Runs in a page. Returns what the page can read of a response. */
const fetchText = ([url, init]) =>
  fetch(url, init).then(
    async (response) => `${response.status} ${await response.text()}`,
    () => 'hidden',
  );
/** Runs in a page. Resolves when an element has loaded the URL, or has failed to. */
const embed = ([tag, src]) =>
  new Promise((resolve) => {
    const end = ({ type }) => resolve(type);
    const element = Object.assign(document.createElement(tag), { src, onload: end, onerror: end });
    document.documentElement.append(element);
  });
const opensSocket = (url) =>
  new Promise((resolve) =>
    Object.assign(new WebSocket(url), {
      onopen: () => resolve(true),
      onerror: () => resolve(false),
    }),
  );

test.skipIf(chromium === null)(
  'in Chromium, only a page of a listed origin reads and changes anything',
  async () => {
    const site = createServer((_, response) => response.end('<!doctype html>'));
    await once(site.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void site.close());
    const sitePort = (site.address() as AddressInfo).port;
    const listed = `http://app.test:${sitePort}`;

    const [peer, distraft, status] = [
      await freeAddress(),
      await freeAddress(),
      await freeAddress(),
    ];
    // Chromium sends no Sec-Fetch-Site to this name, as it sends none to 0.0.0.0.
    const named = `member.test:${portOf(distraft)}`;
    const compat = launchCompat(['distraft'], temporaryFolder(), {
      DISTRAFT_CLUSTER: `default=${peer}:${named}`,
      DISTRAFT_UDP_PORT: portOf(peer),
      DISTRAFT_TCP_PORT: portOf(distraft),
      SEEDRAFT_API_ORIGIN: listed,
    });
    onTestFinished(async () => void (await compat.end('SIGKILL')));
    const apis = { uring: ANY_PORT, raftify: ANY_PORT, redis: ANY_PORT, raftnode: ANY_PORT };
    const node = await startMember({ apis, httpAddress: status, apiOrigins: [listed] });
    const { uring, raftify, redis, raftnode } = node.apis;
    const { http } = (
      await startMember({ machine: seats, apis: { http: ANY_PORT }, apiOrigins: [listed] })
    ).apis;
    const browser = await launch(chromium, ['--host-resolver-rules=MAP *.test 127.0.0.1']);
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    const fetched = (url: string, init = {}) => page.evaluate(fetchText, [url, init]);
    const post = (body: string, mode = 'cors') => ({ method: 'POST', body, mode });

    await untilBound(node);
    await compat.said(/speaks distraft/);
    const isUp = async (): Promise<boolean> =>
      JSON.parse((await send(`GET http://${distraft}/`)).text).status.up;
    await until('distraft', isUp);
    // The value is also a script, which would show it to a page that runs it.
    const secret = 'pin=4711';
    await send(`PUT http://${raftify}/store/pin/${secret}`);
    const reads = [`${uring}/kv/pin`, `${raftify}/store/pin`, `${distraft}/`, `${http}/`];
    const writes = [
      [`${uring}/kv/pin`, '{"value":0}'],
      [`${http}/commands/book`, '{"seat":1,"guest":"Eve"}'],
    ] as const;

    for (const foreign of ['other.test', '127.0.0.1']) {
      await page.goto(`http://${foreign}:${sitePort}`);
      for (const url of [...reads, `${status}/status`])
        expect(await fetched(`http://${url}`), url).toBe('hidden');
      await page.evaluate(embed, ['script', `http://${raftify}/store/pin`]);
      expect(await page.evaluate('window.pin')).toBe(undefined);
      expect(await page.evaluate(opensSocket, `ws://${uring}/uring`)).toBe(false);
      for (const [url, body] of [
        ...writes,
        [redis, '\r\nSET pin 0\r\n'],
        [raftnode, '\n{"type":"put","key":"pin","value":0}\n'],
      ])
        await fetched(`http://${url}`, post(body, 'no-cors'));
      for (const stop of [`http://${distraft}/stop`, `http://${named}/stop`]) {
        await page.evaluate(embed, ['img', stop]);
        await page.evaluate(embed, ['iframe', stop]);
        await fetched(stop, { method: 'HEAD', mode: 'no-cors', referrerPolicy: 'no-referrer' });
        expect(await isUp(), `${stop} from ${foreign}`).toBe(true);
      }
    }

    // After DNS rebinding, the page has the port's own origin.
    for (const [url, body] of [...[...reads, `${status}/status`].map((one) => [one]), ...writes]) {
      const rebound = `http://${url.replace('127.0.0.1', 'other.test')}`;
      await page.goto(new URL(rebound).origin);
      expect(await fetched(rebound, body && post(body)), url).toMatch(/^403 .*FOREIGN_HOST/);
    }
    await page.goto(`http://other.test:${portOf(uring)}`);
    expect(await page.evaluate(opensSocket, `ws://other.test:${portOf(uring)}/uring`)).toBe(false);

    await page.goto(listed);
    for (const url of reads) expect(await fetched(`http://${url}`), url).toMatch(/^200/);
    // The answers show that the pin is unchanged, and that the seat was still free.
    const answers = [];
    for (const [url, body] of writes) answers.push(await fetched(`http://${url}`, post(body)));
    expect(answers).toEqual([`201 "${secret}"`, '200 {"result":1}']);
    expect(await page.evaluate(opensSocket, `ws://${uring}/uring`)).toBe(true);
    await fetched(`http://${named}/stop`);
    expect(await isUp()).toBe(false);
    // The user may still type such an address.
    await page.goto(`http://${distraft}/start`);
    expect(await isUp()).toBe(true);
  },
);
