/**
 * Proves what a stream of live queries sends, when it ends, and that it then leaves nothing behind.
 */
import { defineMachine, reject, table } from 'seedraft';
import { describe, expect, test, vi } from 'vitest';
import { LiveStreams } from '../../packages/api/src/machine/live-streams.ts';
import { allPublic, anything, handlers } from '../machine/tables/alone.ts';
import { bearer, MachineServer, refusal } from './machine-server.ts';

function start() {
  const users = new Set(['ada', 'bob']);
  const definition = defineMachine({
    state: () => ({ rows: table(), count: 0 }),
    caller: { schema: anything, fromToken: (id) => (users.has(id) ? { id } : null) },
    commands: allPublic({ add: (state) => ++state.count }),
    queries: allPublic(
      handlers({
        count: ({ count }) => count,
        large: ({ count }) => [count, 'x'.repeat(100_000)],
        below: ({ count }, limit) => (count < limit ? count : reject('REACHED')),
        me: (_, __, { caller }) => caller?.id,
        refuse: (_, code) => reject(code),
      }),
    ),
  });
  const server = new MachineServer(definition);
  return { server, users, definition, add: () => server.send('POST /commands/add') };
}

const EVENT_SOURCE = { accept: 'text/event-stream' };
const HEADERS = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store',
  'x-accel-buffering': 'no',
};
const UNKNOWN = { type: 'Unknown', index: 0, term: 0 };
const error = (code) => ({ error: expect.objectContaining({ code }) });

function expectEnded(server, stream) {
  const isEnded = stream.writableEnded || stream.destroyed;
  expect([isEnded, server.liveQueries, vi.getTimerCount()]).toEqual([true, 0, 0]);
}

/** Delays the member's reply to the next request until the returned function is called. */
function delayReply({ gateway }) {
  const { reply } = gateway;
  let release;
  vi.spyOn(gateway, 'reply').mockImplementationOnce(
    (request): unknown =>
      new Promise((resolve) => {
        release = () => resolve(reply(request));
      }),
  );
  return () => release();
}

test('a stream has each result with its index, and a comment every 5 s', async () => {
  const { server, add } = start();
  const index = server.cluster.replica(1).appliedIndex;
  const stream = await server.send('GET /live/count');
  expect([stream.status, stream.headers, stream.timeout]).toMatchObject([200, HEADERS, 60_000]);
  expect(server.gateway.asked).toMatchObject([{ type: 'Query', mode: 'linearizable' }]);
  await add();
  const text = `retry: 1000\n\nid: ${index}\ndata: {"result":0}\n\nid: ${index + 1}\ndata: {"result":1}\n\n`;
  await server.run(4999);
  expect(stream.text).toBe(text);
  await server.run(5001);
  expect([stream.text, stream.writableEnded]).toEqual([`${text}:\n\n:\n\n`, false]);
});

test('a rejection ends the stream of a single query', async () => {
  const { server, add } = start();
  const stream = await server.send('POST /live/below', 1);
  await add();
  expect(stream.events).toEqual([{ result: 0 }, error('REACHED')]);
  expect(stream.text).toContain('\n\nevent: error\ndata: {"error"');
  expectEnded(server, stream);
});

test.each([
  ['below?input=0', 409, 'REACHED'],
  ['add', 401, 'UNAUTHORIZED'],
  ['below?input={"$date":0}', 400, 'INVALID_INPUT'],
])('the single query %s fails without a stream', async (path, status, code) => {
  const { server } = start();
  const response = await server.send(`GET /live/${path}`, '', EVENT_SOURCE);
  expect([response.status, response.json]).toEqual([status, error(code)]);
  expectEnded(server, response);
});

test('only EventSource gets a 503 as a stream, so that it connects again', async () => {
  const { server } = start();
  server.gateway.reply = () => refusal('NO_LEADER');
  const { status, headers, text, events } = await server.send('GET /live/count', '', EVENT_SOURCE);
  expect([status, headers, events]).toMatchObject([200, HEADERS, [error('NO_LEADER')]]);
  expect(text).toMatch(/^retry: 1000\n\nevent: error\n/);
  expect((await server.send('GET /live/count')).status).toBe(503);
  expect((await server.send('POST /live/count', '', EVENT_SOURCE)).status).toBe(503);
});

test('a read without an outcome is repeated every 100 ms, for at most 10 s', async () => {
  const { server } = start();
  server.gateway.reply = () => UNKNOWN;
  const response = await server.send('GET /live/count');
  await server.run(9999);
  expect([response.status, server.gateway.asked.length]).toEqual([NaN, 100]);
  await server.run(1);
  expect([response.status, response.json]).toEqual([503, error('TRY_AGAIN')]);
  expect(server.gateway.asked).toHaveLength(100);
  expectEnded(server, response);
});

test('a stream reads again after its watch is lost, and repeats no result', async () => {
  const { server, add } = start();
  const stream = await server.send('GET /live/count');
  server.cluster.replica(1).watches.loseAll();
  await server.run(100);
  await add();
  expect(stream.events).toEqual([{ result: 0 }, { result: 1 }]);

  server.cluster.replica(1).watches.loseAll();
  await server.dialect.drain();
  await server.run();
  expectEnded(server, stream);
});

describe('a list of queries', () => {
  test('names the position of each result and error, and ends with its last query', async () => {
    const { server, add } = start();
    const list = [{ name: 'below', input: 1 }, { name: 'missing' }, { name: 'below', input: 2 }];
    const stream = await server.send('POST /live', list);
    await add();
    expect([server.liveQueries, stream.writableEnded]).toEqual([1, false]);
    await add();
    expect(stream.events.toSorted((one, other) => one.at - other.at)).toEqual([
      { at: 0, result: 0 },
      { at: 0, ...error('REACHED') },
      { at: 1, ...error('UNAUTHORIZED') },
      { at: 2, result: 0 },
      { at: 2, result: 1 },
      { at: 2, ...error('REACHED') },
    ]);
    expectEnded(server, stream);
  });

  test.each(['TOO_MANY_LIVE_QUERIES', 'TRY_AGAIN'])('ends as a whole with %s', async (code) => {
    const { server } = start();
    const stream = await server.send('POST /live', [
      { name: 'me' },
      { name: 'refuse', input: code },
    ]);
    expect(stream.events).toEqual([{ at: 0 }, error(code)]);
    expectEnded(server, stream);
  });

  test('has 1 to 100 entries with names', async () => {
    const { server } = start();
    const listOf = (length) => Array(length).fill({ name: 'count' });
    for (const body of ['', '"a"', {}, [], [null], [...listOf(1), { name: 1 }], listOf(101)]) {
      const { status, json } = await server.send('POST /live', body);
      expect([status, json]).toEqual([400, error('BAD_REQUEST')]);
    }
    for (const length of [1, 100])
      expect((await server.send('POST /live', listOf(length))).events).toHaveLength(length);
  });
});

test('a client that does not read gets only the latest result when it reads again', async () => {
  const { server, add } = start();
  const stream = await server.send('GET /live/large');
  const resume = stream.stall();
  for (let count = 0; count < 4; count += 1) await add();
  await server.run(5000);
  resume();
  await server.run();
  expect(stream.events.map(({ result }) => result[0])).toEqual([0, 1, 4]);
  expect(stream.text.includes('\n:\n')).toBe(false);
});

describe('a stream ends', () => {
  test.each([
    ['its connection breaks', (stream) => stream.destroy()],
    ['the client closes its side', (stream) => stream.push(null)],
    ['the member stops', (_, server) => server.dialect.drain()],
  ])('when %s', async (_, end) => {
    const { server } = start();
    const stream = await server.send('GET /live/count');
    expect(server.liveQueries).toBe(1);
    await end(stream, server);
    await server.run();
    expect(stream.events).toEqual([{ result: 0 }]);
    expectEnded(server, stream);
  });

  test('after the headers, for HEAD', async () => {
    const { server } = start();
    const stream = await server.send('HEAD /live/count');
    expect([stream.status, stream.text]).toEqual([200, '']);
    expectEnded(server, stream);
  });

  test('if the client has left before the first result', async () => {
    const { server } = start();
    const release = delayReply(server);
    const stream = (await server.send('GET /live/count')).destroy();
    await server.run();
    release();
    await server.run();
    expectEnded(server, stream);
  });

  test('with 503 if the member stops before the first result', async () => {
    const { server } = start();
    server.replies.push(UNKNOWN);
    const release = delayReply(server);
    const response = await server.send('GET /live/count');
    await server.dialect.drain();
    release();
    await server.run();
    expect([response.status, response.json]).toEqual([503, error('STOPPING')]);
    expectEnded(server, response);
  });

  test("in place of the next result, once an operator's token is revoked", async () => {
    const { server, add } = start();
    server.roles.set('reader', 'read');
    const stream = await server.send('GET /live/count', '', bearer('reader'));
    server.roles.delete('reader');
    await add();
    expect(stream.events).toEqual([{ result: 0 }, error('UNAUTHORIZED')]);
    expect(stream.text).toContain('needs the role read');
    expectEnded(server, stream);
  });

  test("once a caller's token is revoked", async () => {
    const { server, users } = start();
    const stream = await server.send('POST /live', [{ name: 'me' }], bearer('ada'));
    users.delete('ada');
    await server.run(6000);
    expect(stream.events).toEqual([{ at: 0, result: 'ada' }, error('UNAUTHORIZED')]);
    expectEnded(server, stream);
  });
});

test('a caller has at most 50 streams', async () => {
  const { server } = start();
  const open = (token) => server.send('GET /live/me', '', bearer(token));
  const streams = [];
  for (let count = 0; count <= 50; count += 1) streams.push(await open('ada'));
  expect(streams.map(({ status }) => status)).toEqual([...Array(50).fill(200), 429]);
  expect(streams[50].json).toEqual(error('TOO_MANY_LIVE_QUERIES'));
  expect((await open('bob')).events).toEqual([{ result: 'bob' }]);

  streams[0].push(null);
  await server.run();
  expect([(await open('ada')).status, (await open('ada')).status]).toEqual([200, 429]);
});

test('a member has at most 3,000 streams', async () => {
  const silent = { ask: () => new Promise(() => {}) };
  const streams = new LiveStreams(start().server.cluster.member(1).machine, silent, () => 'read');
  const open = () =>
    streams.open(null, null, { headers: {}, body: Buffer.from('[{"name":"count"}]') });
  await Promise.all(Array.from({ length: 3000 }, open));
  await expect(open()).rejects.toMatchObject({ status: 429, code: 'TOO_MANY_LIVE_QUERIES' });
  streams.endAll();
  expect((await open()).status).toBe(200);
});
