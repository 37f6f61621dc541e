/** Proves idempotency keys, callers, streams and the client for browsers, on real HTTP ports. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { promisify } from 'node:util';
import { defineMachine, reject } from 'seedraft';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';
import { MemberGateway, openMachineApi } from '../../../packages/api/src/index.ts';
import { startMembers } from '../../tools/members.ts';
import { ADA, BOB, notesOf, until, worldOf } from './applications.ts';

const apis = { http: '127.0.0.1:0' };
const urlOf = (node) => `http://${node.apis.http}`;
const headersOf = ({ token, key } = {}) => ({
  ...(token && { authorization: `Bearer ${token}` }),
  ...(key !== undefined && { 'idempotency-key': key }),
});

async function post(node, route, body, options) {
  const response = await fetch(urlOf(node) + route, {
    method: 'POST',
    body,
    headers: headersOf(options),
  });
  const { result, error } = await response.json();
  return [response.status, error?.code ?? result];
}

/** The `data` of each event. */
async function* eventsOf(stream) {
  let rest = '';
  for await (const part of stream) {
    const events = (rest + Buffer.from(part)).split('\n\n');
    rest = events.pop();
    for (const [, data] of events.map((event) => /^data: (.*)/m.exec(event) ?? []))
      if (data) yield JSON.parse(data);
  }
}

async function follow(node, route, options, body) {
  const response = await fetch(urlOf(node) + route, {
    headers: headersOf(options),
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  expect(response.headers.get('content-type')).toBe('text/event-stream');
  // Node cancels a body that has no reader when it collects the response.
  return eventsOf(response.body.values());
}

test('a key gives its first answer again, at any member and under a new leader, to its own caller only', async () => {
  const { nodes, client } = await startMembers(notesOf(worldOf()), 3, { apis });
  const [first, second, third] = nodes;
  const both = [first, second].map((node) =>
    post(node, '/commands/add', '', { token: ADA, key: 'one' }),
  );
  expect(await Promise.all(both)).toEqual([
    [200, 1],
    [200, 1],
  ]);
  expect(await post(first, '/commands/take', '2', { token: ADA, key: 'two' })).toEqual([
    409,
    'TOO_FEW',
  ]);
  expect(await post(first, '/commands/take', '"2"', { token: ADA, key: 'three' })).toEqual([
    400,
    'INVALID_INPUT',
  ]);
  await client.commands.add();
  await client.transfer();

  expect(await post(third, '/commands/add', '', { token: ADA, key: '"one"' })).toEqual([200, 1]);
  expect(await post(third, '/commands/take', '2', { token: ADA, key: 'two' })).toEqual([
    409,
    'TOO_FEW',
  ]);
  expect(await post(third, '/commands/take', '1', { token: ADA, key: 'two' })).toEqual([
    422,
    'KEY_REUSED',
  ]);
  expect(await post(third, '/commands/take', '1', { token: ADA, key: 'three' })).toEqual([200, 1]);
  for (const key of ['', '""', 'a b', 'ä', 'x'.repeat(256), '"a", "b"'])
    expect(await post(third, '/commands/add', '', { token: ADA, key }), key).toEqual([
      400,
      'BAD_REQUEST',
    ]);

  for (const [token, id] of [
    [ADA, 'ada'],
    [BOB, 'bob'],
    [ADA, 'ada'],
  ])
    expect(await post(first, '/commands/whoAmI', '', { token, key: 'shared' })).toEqual([200, id]);
});

test('a stream shows its own caller, and ends with the token; an internal command has no route', async () => {
  const world = worldOf();
  const tokens = ['read', 'admin'].map((role) => ({ role, token: `the-long-${role}-token` }));
  const security = { clients: { tokens, anonymous: 'write' } };
  const {
    nodes: [node],
  } = await startMembers(notesOf(world), 1, { apis, security });
  const [ada, bob] = await Promise.all(
    [ADA, BOB].map((token) => follow(node, '/live/note', { token })),
  );
  const list = await follow(node, '/live', { token: BOB }, [
    { name: 'sent' },
    { name: 'below', input: 1 },
  ]);
  expect((await list.next()).value).toMatchObject({ at: 0, error: { code: 'UNKNOWN_OPERATION' } });
  expect((await list.next()).value).toEqual({ at: 1, result: 0 });
  await post(node, '/commands/add', '', { token: ADA });
  expect((await list.next()).value).toMatchObject({ at: 1, error: { code: 'REACHED' } });
  expect((await list.next()).done).toBe(true);

  await post(node, '/commands/write', '"of Ada"', { token: ADA });
  await post(node, '/commands/write', '"of Bob"', { token: BOB });
  expect(await until(ada, ({ result }) => result)).toEqual({ result: 'of Ada' });
  expect(await until(bob, ({ result }) => result)).toEqual({ result: 'of Bob' });

  for (const [status, code, route, token, body] of [
    [401, 'UNAUTHORIZED', '/queries/note', 'forged'],
    [401, 'UNAUTHORIZED', '/live/note', 'forged'],
    [401, 'UNAUTHORIZED', '/commands/add', 'the-long-read-token'],
    [409, 'WHO', '/commands/write', 'the-long-admin-token', '"x"'],
    [
      404,
      'UNKNOWN_OPERATION',
      '/commands/sent',
      'the-long-admin-token',
      '{"input": {"to": "a"}, "result": "b"}',
    ],
    [400, 'INVALID_INPUT', '/live/below', ADA, '"1"'],
    [422, 'LIMIT_EXCEEDED', '/live/receipts', ADA, `"${'x'.repeat(5000)}"`],
    [409, 'REACHED', '/live/below', ADA, '1'],
    [400, 'BAD_REQUEST', '/live', ADA, JSON.stringify(Array(101).fill({ name: 'count' }))],
  ])
    expect(await post(node, route, body, { token }), route).toEqual([status, code]);

  await Promise.all(Array.from({ length: 49 }, () => follow(node, '/live/count', { token: BOB })));
  expect(await post(node, '/live/count', '', { token: BOB })).toEqual([
    429,
    'TOO_MANY_LIVE_QUERIES',
  ]);

  world.tokens.delete(ADA);
  expect((await ada.next()).value).toMatchObject({ error: { code: 'UNAUTHORIZED' } });
  expect((await ada.next()).done).toBe(true);
});

test('an outage of the identity provider logs nobody out, and holds up no other call', async () => {
  const world = worldOf();
  const {
    nodes: [node],
    client,
  } = await startMembers(notesOf(world), 1, { apis });
  const counts = [client, node].map(({ live }) => live.count(undefined, { token: ADA }));
  for (const one of counts) expect((await one.next()).value).toBe(0);

  let checks = 0;
  const { tokens } = world;
  world.tokens = {
    get: (token) => (token === ADA && ++checks ? reject('TRY_AGAIN') : { id: 'bob' }),
  };
  // Both live queries find it out, and read again.
  await expect.poll(() => checks).toBeGreaterThanOrEqual(3);
  const ended = await Promise.allSettled(
    [ADA, BOB].map((token) => client.commands.add(undefined, { token })),
  );
  expect(ended).toMatchObject([
    { reason: { code: 'TOKEN_UNCHECKED', outcome: 'not applied' } },
    { value: 1 },
  ]);
  expect(await post(node, '/commands/add', '', { token: ADA })).toEqual([503, 'TOKEN_UNCHECKED']);
  const headers = { ...headersOf({ token: ADA }), accept: 'text/event-stream' };
  const source = await fetch(`${urlOf(node)}/live/count`, { headers });
  expect([source.status, await source.text()]).toEqual([
    200,
    expect.stringMatching(/^retry: 1000\n\nevent: error\ndata: .*TOKEN_UNCHECKED/),
  ]);

  world.tokens = tokens;
  for (const one of counts) expect((await one.next()).value).toBe(1);
  tokens.set(BOB, reject('BANNED'));
  expect(await post(node, '/commands/add', '', { token: BOB })).toEqual([401, 'UNAUTHORIZED']);
});

test("operators' tokens of one role share a key, and only open streams of valid tokens count", async () => {
  const {
    nodes: [member],
  } = await startMembers(notesOf(worldOf()), 1);
  const operators = new Set(['first', 'second']);
  const api = await openMachineApi(member.stateMachine, new MemberGateway(member, {}), {
    listen: { host: '127.0.0.1', port: 0 },
    access: (token) => (operators.has(token) ? 'write' : 'none'),
  });
  onTestFinished(() => api.stop());
  const node = { apis: { http: api.address } };
  const add = async (token) => (await post(node, '/commands/add', '', { token, key: 'k' }))[1];
  expect([await add('first'), await add('second'), await add('first')]).toEqual([1, 1, 1]);

  const stream = await follow(node, '/live/count', { token: 'first' });
  await stream.next();
  operators.delete('first');
  await member.commands.add();
  expect((await stream.next()).value).toMatchObject({ error: { code: 'UNAUTHORIZED' } });

  for (let ended = 0; ended <= 50; ended += 1)
    expect(await post(node, '/live/below', '0', { token: ADA })).toEqual([409, 'REACHED']);
});

test('a reader that has paused gets the latest result, and not all that it has missed', async () => {
  const {
    nodes: [node],
  } = await startMembers(notesOf(worldOf()), 1, { apis });
  const [response] = await once(
    get(`${urlOf(node)}/live/large`, { headers: headersOf({ token: ADA }) }),
    'response',
  );
  const own = node.live.large();
  for (let count = 1; count <= 60; count += 1) {
    await node.commands.add();
    await until(own, ([seen]) => seen === count);
  }
  await own.return();

  const counts = [];
  for await (const { result } of eventsOf(response))
    if (counts.push(result[0]) && result[0] === 60) break;
  expect(counts.at(-1)).toBe(60);
  expect(counts).toEqual(counts.toSorted((one, other) => one - other));
  // The buffers of the kernel hold some.
  expect(counts.length).toBeLessThan(30);
  await expect.poll(() => node.status().rows.liveQueries, { timeout: 60_000 }).toBe(0);
});

test("curl and Python's standard library follow a query, and repeat a command", async () => {
  const {
    nodes: [node],
  } = await startMembers(notesOf(worldOf()), 1, { apis });
  const python = `
import json, sys, urllib.request as u
ada = {'Authorization': 'Bearer ${ADA}'}
stream = u.urlopen(u.Request(sys.argv[1] + '/live/below?input=5', None, ada))
for _ in range(2): u.urlopen(u.Request(sys.argv[1] + '/commands/add', b'', {'Idempotency-Key': 'k', **ada}))
for line in stream:
    if line.startswith(b'data: ') and json.loads(line[6:])['result'] == 1: print('one'); break`;
  const run = promisify(execFile);
  const env = { ...process.env, no_proxy: '*' };
  expect((await run('python3', ['-c', python, urlOf(node)], { env })).stdout).toBe('one\n');
  const curl = (...words) =>
    run('curl', ['-s', '-H', `Authorization: Bearer ${ADA}`, ...words], { env });
  expect(
    (await curl('-H', 'Idempotency-Key: k', '-d', '', `${urlOf(node)}/commands/add`)).stdout,
  ).toBe('{"result":1}');

  const streamed = curl('-N', `${urlOf(node)}/live/below?input=2`);
  await once(streamed.child.stdout, 'data');
  await node.commands.add();
  expect((await streamed).stdout).toMatch(
    /id: \d+\ndata: {"result":1}\n\nevent: error\ndata: .*REACHED/,
  );
});

test('the client for browsers repeats a command whose answer was lost, and follows queries to another member', async () => {
  const { nodes } = await startMembers(notesOf(worldOf()), 3, { apis });
  let lost = 0;
  const lose = async (request, response) => {
    const { 'idempotency-key': key, authorization } = request.headers;
    await fetch(urlOf(nodes[0]) + request.url, {
      method: 'POST',
      headers: { 'idempotency-key': key, authorization },
    });
    lost += 1;
    if (lost % 2 === 1) response.destroy();
    else response.writeHead(502).end('Bad Gateway');
  };
  const proxy = createServer((...both) => void lose(...both)).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => proxy.close());
  const losing = `http://127.0.0.1:${proxy.address().port}`;

  const unlucky = connect({ urls: [losing], token: ADA });
  const error = await unlucky.commands
    .add(undefined, { signal: signalAt(() => lost >= 2) })
    .catch((thrown) => thrown);
  expect(error).toMatchObject({ name: 'RequestError', outcome: 'unknown' });
  const client = connect({ urls: nodes.map(urlOf), token: async () => ADA });
  expect(await client.commands.add(undefined, { idempotencyKey: error.idempotencyKey })).toBe(1);

  const rejected = await client.commands.take(5).catch((thrown) => thrown);
  expect([client.isRejection(rejected), rejected.code, rejected.details]).toEqual([
    true,
    'TOO_FEW',
    new Date(0),
  ]);
  await expect(
    connect({ urls: [urlOf(nodes[0])], token: 'forged' })
      .live.note()
      .next(),
  ).rejects.toMatchObject({ code: 'UNAUTHORIZED' });

  await expect(
    connect({ urls: [losing], token: 'two\nlines' })
      .live.note()
      .next(),
  ).rejects.toThrow(TypeError);

  const [counts, notes] = [client.live.count(), client.live.note()];
  for (let round = 0; round < 5; round += 1) {
    await nodes[1].commands.add();
    const own = await client.commands.add();
    expect((await counts.next()).value).toBe(own);
  }
  const serving = nodes.find((node) => node.status().rows.liveQueries > 0);
  await serving.stop();
  await client.commands.write('after the stop');
  expect(await until(notes, Boolean)).toBe('after the stop');
  await Promise.all([counts.return(), notes.return()]);
});

/** Aborts once `holds` is true. */
function signalAt(holds) {
  const controller = new AbortController();
  void expect
    .poll(holds, { timeout: 60_000 })
    .toBe(true)
    .then(() => controller.abort());
  return controller.signal;
}

test('a definition without tables refuses keys, and has no streams', async () => {
  const machine = defineMachine({
    state: () => ({ n: 0 }),
    commands: { add: (state) => ++state.n },
    queries: { count: ({ n }) => n },
  });
  const {
    nodes: [node],
  } = await startMembers(machine, 1, { apis });
  expect(await post(node, '/commands/add', '', { key: 'k' })).toEqual([400, 'BAD_REQUEST']);
  const keyed = node.commands.add(undefined, { idempotencyKey: 'k' });
  await expect(keyed).rejects.toThrow('idempotency keys need a definition with tables');
  expect(await post(node, '/commands/add', '')).toEqual([200, 1]);
  expect(await post(node, '/live/count')).toEqual([400, 'BAD_REQUEST']);
});
