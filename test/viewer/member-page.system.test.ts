/**
 * The page of a real member in a real browser. Proves: it shows the leader, problems and remedies,
 * also during startup and without a leader; it sends requests only to its member; it fits a phone;
 * and programs get it as text.
 */
import { statSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { pageOf } from '../../packages/server/src/serve/cluster-report.ts';
import { eventWriter } from '../../packages/server/src/serve/event-log.ts';
import { type HttpListener, openHttpListener } from '../../packages/server/src/serve/http.ts';
import { MonitoredMember } from '../../packages/server/src/serve/monitored-member.ts';
import { advice } from '../../packages/server/src/status/advice.ts';
import { combineAnswers } from '../../packages/server/src/status/cluster-view.ts';
import { ROOT } from '../mutants/root.ts';
import { DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';
import { findChromium, launch, silentPages } from './browser.ts';

const executablePath = findChromium();
const ANY_PORT = { host: '127.0.0.1', port: 0 };
let listener: HttpListener;
let watched: MonitoredMember;

beforeAll(async () => {
  watched = new MonitoredMember();
  listener = await openHttpListener(ANY_PORT, watched);
});
afterAll(() => listener.close());

const home = (): string => `http://${listener.address}/`;

test('a browser gets a page of tens of kB, and curl the same as text', async () => {
  const asked = async (accept: string) => {
    const response = await fetch(home(), { headers: { accept } });
    return [response.status, response.headers.get('content-type')];
  };
  expect(await asked('text/html,application/xhtml+xml,*/*;q=0.8')).toEqual([
    200,
    'text/html; charset=utf-8',
  ]);
  for (const accept of ['*/*', 'text/plain', 'application/json']) {
    expect(await asked(accept)).toEqual([200, 'text/plain']);
  }
  expect(await (await fetch(home())).text()).toMatch(/^starting: opening its data directory/);
  const { size } = statSync(path.join(ROOT, 'packages/server/dist/member.html'));
  expect(size).toBeLessThan(40_000);
});

test.each([
  ['10.0.0.2:7402', '10.0.0.2:7401', 'http://10.0.0.2:7402/'],
  ['0.0.0.0:7402', 'b.example:7401', 'http://b.example:7402/'],
  ['[::]:7402', '[fd00::2]:7401', 'http://[fd00::2]:7402/'],
  ['127.0.0.1:7412', '127.0.0.1:7411', 'http://127.0.0.1:7412/'],
  ['127.0.0.1:7402', '10.0.0.2:7401', ''],
  [undefined, '10.0.0.2:7401', ''],
])('a page at %s of a member at %s has the link "%s"', (httpAddress, address, link) => {
  expect(pageOf({ status: { httpAddress }, address })).toBe(link);
});

test('a leader does not log that it follows itself', async () => {
  const cluster = await NodeCluster.start(1);
  await cluster.leader();
  await cluster.stop();
  const lines = [];
  const log = (_, line) => lines.push(line);
  cluster.events.forEach(eventWriter({ debug: log, info: log, warn: log, error: log }));
  expect(lines).toContain('leads the cluster');
  expect(lines.join()).not.toMatch(/follows/);
});

describe.skipIf(executablePath === null)('in a browser', () => {
  const page = silentPages(executablePath!, home);
  let cluster: NodeCluster;
  beforeAll(async () => {
    cluster = await NodeCluster.start(3, DEFAULT_TIMES);
  });
  afterAll(() => cluster.stop());

  const title = () => page().textContent('h1');
  const members = () => page().locator('.members li').allTextContents();

  test('from the start of a member to a cluster without a leader', async () => {
    await page().setViewportSize({ width: 390, height: 800 });
    await page().goto(home());
    await expect.poll(title).toMatch(/^starting: opening its data directory/);
    const leader = await cluster.leader();
    const own = cluster.running().find(({ id }) => id !== leader.id)!;
    watched.begin(own);
    await expect.poll(title).toMatch(/^cluster test: n\d leads in term \d+$/);
    const those = async (what: string) => (await members()).filter((text) => text.includes(what));
    await expect.poll(members).toHaveLength(3);
    await expect.poll(() => those('(this member)')).toHaveLength(1);
    const width = await page().evaluate('document.documentElement.scrollWidth');
    expect(width).toBe(390);
    const light = () => page().getAttribute('.light', 'class');
    await expect.poll(light).toBe('light well');
    expect(await those(leader.clientAddress)).toHaveLength(1);

    for (const event of cluster.events) if (event.node === own.id) watched.onEvent(event);
    await cluster
      .running()
      .find((node) => node !== own && node !== leader)!
      .stop();
    await expect.poll(light).toBe('light warning');
    const text = await page().textContent('main');
    expect(text.match(/no answer|does not answer/g)).toHaveLength(1);
    expect(await page().textContent('.events')).toMatch(/follows member \d/);

    for (const node of cluster.running()) if (node !== own) await node.stop();
    await expect.poll(title).toBe('cluster test: no leader');
    const remedies = () => page().textContent('.advice');
    await expect.poll(remedies).toMatch(/1 of 3 voters answers, no majority/);
    await expect.poll(() => those('no answer')).toHaveLength(2);
  });
});

test.skipIf(executablePath === null)(
  'the page of a leader through an idle time, an election and its death',
  async () => {
    const cluster = await NodeCluster.start(1);
    onTestFinished(() => cluster.stop());
    const leader = await cluster.leader();
    const member = new MonitoredMember();
    member.begin(leader);
    const status = { ...leader.status({ digest: false }), role: 'candidate', leaderId: 0 };
    const election = advice(
      combineAnswers([{ address: leader.clientAddress, status }]),
      () => null,
    );
    const history = [0, 5000].map((at) => ({
      at,
      entries: 0,
      requests: 0,
      writeTime: 0,
      memory: 1,
    }));
    // An idle history and an election would take long to get, so they are put into the report.
    const report = member.report.bind(member);
    member.report = async () => ({ ...(await report()), history, advice: election });
    const port = await openHttpListener(ANY_PORT, member);
    onTestFinished(() => port.close());
    const browser = await launch(executablePath);
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`http://${port.address}/`);

    await expect.poll(() => page.title()).toContain('n1 leads');
    expect.soft(await page.textContent('figcaption')).toBe('entries committed 0/s max 0/s');
    expect.soft(await page.textContent('.advice')).toMatch(/will be elected within seconds\.$/);
    await port.close();
    await page.waitForSelector('.lost');
    expect(await page.textContent('h1')).toBe('n1 does not answer');
    expect(await page.textContent('.members .role')).toBe('no answer');
    await expect.poll(() => page.title()).toBe('n1 does not answer');
  },
);
