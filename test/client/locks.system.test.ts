/**
 * Proves for locks and elections on three real members: there is one holder at a time, fencing
 * tokens increase, and a holder that lost its lock cannot write.
 */
import { readFileSync } from 'node:fs';
import { connect } from 'seedraft/client';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { NodeCluster } from '../tools/members.ts';

/** A holder loses its lock if the host stalls for about half of this time. */
const KEPT_TTL = 5000;

let cluster;
const clients = [];
const client = async () => {
  const endpoints = cluster.running().map(({ clientAddress }) => clientAddress);
  const one = await connect({ endpoints, timeouts: { call: 60_000 } });
  clients.push(one);
  return one;
};

beforeAll(async () => {
  cluster = await NodeCluster.start(3);
  await cluster.leader();
});
afterAll(async () => {
  await Promise.all(clients.map((one) => one.close({ within: 0 })));
  await cluster.stop();
});

test('a lock is no longer held once the wall clock shows that the host has slept', async () => {
  const lock = await (await client()).lock('suspended');
  const date = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 15_000);
  const { isHeld } = lock;
  date.mockRestore();
  expect([isHeld, lock.isHeld]).toEqual([false, true]);
  await lock.release();
});

test('a timeout that is no number is refused, and takes no lock', async () => {
  const one = await client();
  await expect(one.lock('timed', { timeout: '1m' as never })).rejects.toThrow('give milliseconds');
  await (await one.lock('timed', { timeout: 0 })).release();
});

test('a lock goes from one holder to the next, with a greater token', async () => {
  const [a, b] = [await client(), await client()];
  const first = await a.lock('job');
  expect(first.isHeld).toBe(true);
  await expect(b.lock('job', { timeout: 50 })).rejects.toMatchObject({
    code: 'LOCK_HELD',
    outcome: 'not applied',
  });
  const next = b.lock('job');
  await first.write([['put', 'done by', 'a']]);
  await first.release();
  const second = await next;
  expect(second.token).toBeGreaterThan(first.token);
  expect(first.signal.reason).toMatchObject({ code: 'LOCK_RELEASED' });
  await expect(first.write([['put', 'done by', 'a again']])).rejects.toMatchObject({
    code: 'LOCK_LOST',
  });
  expect(await a.kv().get('done by')).toMatchObject({ value: 'a' });
  await second.release();
});

test('a lock whose holder is gone expires; one that is kept outlives its ttl', async () => {
  const [gone, b, c] = [await client(), await client(), await client()];
  const abandoned = await gone.lock('host', { ttl: 1500 });
  await gone.close({ within: 0 });
  const taken = await b.lock('host', { ttl: KEPT_TTL });
  expect(taken.token).toBeGreaterThan(abandoned.token);
  await expect.poll(() => abandoned.isHeld).toBe(false);
  await expect(c.lock('host', { timeout: KEPT_TTL + 500 })).rejects.toMatchObject({
    code: 'LOCK_HELD',
  });
  expect(taken.isHeld).toBe(true);
  await taken.release();
});

test('observers learn who is elected, and when there is no leader', async () => {
  const [a, b, observer] = [await client(), await client(), await client()];
  const heard = observer.holders('scheduler');
  expect((await heard.next()).value).toBeNull();
  const one = await a.elect('scheduler', 'a:80');
  expect((await heard.next()).value).toEqual({ value: 'a:80' });
  const other = b.elect('scheduler', 'b:80');
  // Another lock with the same prefix must not affect it.
  await (await b.lock('scheduler of another kind')).release();
  await one.release();
  expect((await heard.next()).value).toBeNull();
  expect((await heard.next()).value).toEqual({ value: 'b:80' });
  await (await other).release();
  await heard.return(undefined);
});

test('an aborted attempt leaves no lock behind', async () => {
  const [a, b] = [await client(), await client()];
  const held = await a.lock('aborted');
  const abort = new AbortController();
  const attempt = b.lock('aborted', { signal: abort.signal });
  abort.abort(new Error('enough'));
  await expect(attempt).rejects.toThrow();
  await held.release();
  await (await a.lock('aborted', { timeout: 2000 })).release();
});

test('the job in docs/key-value/locks.md runs at one of two members that both lead, then at the other', async () => {
  const page = readFileSync(new URL('../../docs/key-value/locks.md', import.meta.url), 'utf8');
  const [, example] = /Leadership is not a lock.*?```js\n(.*?)```/s.exec(page)!;
  const begin = new Function('node', 'client', 'nextReport', example!);
  const node = { whileLeader: (task) => void task(new AbortController().signal).catch(() => {}) };
  const reports = [];
  const workers = { a: await client(), b: await client() };
  for (const [name, one] of Object.entries(workers)) {
    const lock = (key, options) => one.lock(key, { ttl: KEPT_TTL, ...options });
    begin(node, { lock }, async () => reports.push(name) && name);
  }
  await expect.poll(() => reports.length).toBeGreaterThan(3);
  const [first] = reports;
  expect(new Set(reports)).toEqual(new Set([first]));
  await workers[first].close({ within: 0 });
  const other = first === 'a' ? 'b' : 'a';
  await expect.poll(() => reports.at(-1)).toBe(other);
  expect(reports.slice(reports.indexOf(other))).not.toContain(first);
});
