/** Proves, in virtual time, that the browser client can tell a slow link from a dead member. */
import { connect } from 'seedraft/browser';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

const JSON_TYPE = { 'content-type': 'application/json' };
const OK = { ...JSON_TYPE, 'seedraft-index': '1' };
const LARGE = 'x'.repeat(400_000);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const never = () => new Promise(() => {});
const answered = (result) => new Response(JSON.stringify({ result }), { headers: OK });

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  vi.spyOn(Math, 'random').mockReturnValue(0);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

/** A response whose parts come `gap` ms apart. */
function inParts(parts, gap, init, signal) {
  const start = async (controller) => {
    signal.addEventListener('abort', () => controller.error(signal.reason));
    for (const part of parts) {
      if (signal.aborted) return;
      controller.enqueue(Buffer.from(part));
      await sleep(gap);
    }
    if (!signal.aborted) controller.close();
  };
  return new Response(new ReadableStream({ start: (one) => void start(one) }), init);
}

const split = (text, size) => text.match(new RegExp(`[^]{1,${size}}`, 'g'));

/** Returns a client of these members, and the POST requests that they get. */
function page(members, options = {}) {
  const posts = [];
  vi.stubGlobal('fetch', (url, init) => {
    const { signal, method } = init;
    const name = url.split('/')[1];
    if (method === 'POST') posts.push({ name, at: performance.now(), signal, url });
    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason));
      Promise.resolve(members[name]({ ...init, url })).then(resolve, reject);
    });
  });
  const urls = Object.keys(members).map((name) => `/${name}`);
  const client = connect({ urls, timeout: 60_000, ...options });
  onTestFinished(() => client.close());
  return { client, posts };
}

async function outcomeOf(call) {
  const outcome = call.then(
    (result) => ({ result, at: performance.now() }),
    ({ code }) => ({ code, at: performance.now() }),
  );
  await vi.advanceTimersByTimeAsync(100_000);
  return outcome;
}

const slowAnswer =
  (bytesPerSecond) =>
  ({ signal }) =>
    inParts(split(`{"result":"${LARGE}"}`, bytesPerSecond), 1000, { headers: OK }, signal);

test('a response at the minimum bandwidth is awaited, and a slower one is requested elsewhere', async () => {
  const steady = page({ a: slowAnswer(16_000) });
  expect((await outcomeOf(steady.client.queries.all())).result).toHaveLength(LARGE.length);
  expect(steady.posts).toHaveLength(1);

  const trickle = page({ a: slowAnswer(100), b: () => answered(1) });
  expect(await outcomeOf(trickle.client.queries.all())).toMatchObject({ result: 1 });
  expect(trickle.posts[1].at - trickle.posts[0].at).toBeLessThan(7100);
});

test("a response that is still arriving does not extend the caller's timeout", async () => {
  const { client, posts } = page({ a: slowAnswer(16_000) }, { timeout: 10_000 });
  expect(await outcomeOf(client.queries.all())).toEqual({
    code: 'TIMEOUT',
    at: expect.closeTo(10_000, -1),
  });
  expect(posts[0].signal.aborted).toBe(true);
});

test('a large upload is given more time, but only if its member shows that it is alive', async () => {
  const slow = ({ url }) => sleep(url.endsWith('put') ? 25_000 : 600).then(() => answered(1));
  const { client, posts } = page({ a: never, b: slow, c: slow });
  expect(await outcomeOf(client.commands.put(LARGE))).toEqual({
    result: 1,
    at: expect.closeTo(32_600, -1),
  });
  expect(posts.map(({ name, signal }) => [name, signal.aborted])).toMatchObject([
    ['a', true],
    ['b', true],
    ['b', true],
  ]);
});

test('a late answer to the first attempt is accepted, and the retry is aborted', async () => {
  const { client, posts } = page({ a: () => sleep(9000).then(() => answered(1)), b: never });
  expect(await outcomeOf(client.commands.add())).toEqual({ result: 1, at: 9000 });
  expect(posts.map(({ signal }) => signal.aborted)).toEqual([true, true]);
});

test('each silent member gets 7 s, and twice that in the next round', async () => {
  const { client, posts } = page({ a: never, b: never }, { timeout: 45_000 });
  await outcomeOf(client.commands.add());
  expect(posts.map(({ at }) => Math.floor(at / 1000))).toEqual([0, 7, 14, 28, 42]);
});

test('a command is not retried while heartbeats arrive, and an error after them is still reported', async () => {
  const error = { code: 'SOLD_OUT', message: 'buy was rejected', outcome: 'not applied' };
  const last = JSON.stringify({ status: 409, headers: OK, error });
  const parts = [...'\n'.repeat(8), last];
  const a = ({ signal }) => inParts(parts, 3000, { status: 202, headers: JSON_TYPE }, signal);
  const { client, posts } = page({ a, b: never });
  expect(await outcomeOf(client.commands.buy())).toMatchObject({ code: 'SOLD_OUT' });
  expect(posts).toHaveLength(1);
});

test.each([
  [16_000, 1],
  [100, 3],
])('a stream at %i bytes a second is opened %i times in 30 s', async (rate, count) => {
  const event = `id: 1\ndata: {"at":0,"result":"${LARGE}${LARGE}"}\n\n`;
  const headers = { 'content-type': 'text/event-stream' };
  const { client, posts } = page({
    a: ({ signal }) => inParts(split(event, rate), 1000, { headers }, signal),
  });
  void client.live.all().next();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(posts).toHaveLength(count);
});

test('at high latency, a live query does not reconnect if it lags a command by one round trip', async () => {
  let stream;
  const send = (index, data) =>
    stream.enqueue(Buffer.from(`id: ${index}\ndata: ${JSON.stringify(data)}\n\n`));
  const a = async ({ url }) => {
    await sleep(600);
    if (!url.endsWith('/live')) {
      void sleep(600).then(() => send(2, { mark: 2 }));
      return new Response('{}', {
        headers: { ...OK, 'seedraft-index': '2', 'seedraft-mark': 'follows' },
      });
    }
    const body = new ReadableStream({ start: (controller) => (stream = controller) });
    for (const data of [{ stream: 's' }, { at: 0, result: 1 }, { mark: 1 }]) send(1, data);
    return new Response(body, { headers: { 'content-type': 'text/event-stream' } });
  };
  const { client, posts } = page({ a });
  void client.live.all().next();
  await vi.advanceTimersByTimeAsync(1000);
  void client.commands.add();
  await vi.advanceTimersByTimeAsync(3000);
  expect(posts.map(({ url }) => url)).toEqual(['/a/live', '/a/commands/add']);
});
