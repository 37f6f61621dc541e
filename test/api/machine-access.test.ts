/** Proves who may call public operations and those of the server, on every route. */
import { defineMachine, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState } from '#machine';
import { Alone, anything, resultOf } from '../machine/tables/alone.ts';
import { startMembers } from '../tools/members.ts';
import { bearer, MachineServer } from './machine-server.ts';

const KINDS = ['public', undefined, 'server'];

function define(kinds = KINDS) {
  const group = (prefix, run) =>
    Object.fromEntries(kinds.map((access) => [`${prefix}-${access}`, { access, run }]));
  return defineMachine({
    state: () => ({ rows: table(), count: 0 }),
    caller: { schema: anything, fromToken: (id) => (id === 'ada' ? { id } : null) },
    commands: group('add', (state) => ++state.count),
    queries: group('count', ({ count }) => count),
  });
}

function start(anonymous, kinds) {
  const server = new MachineServer(define(kinds));
  server.roles = new Map([
    ['', anonymous],
    ['writer', 'write'],
    ['reader', 'read'],
  ]);
  return server;
}

test.each([
  ['', 'none', KINDS, [200, 401, 401]],
  ['', 'admin', KINDS, [200, 401, 401]],
  ['', 'admin', KINDS.slice(1), [200, 404]],
  ['', 'none', KINDS.slice(1), [401, 401]],
  ['ada', 'none', KINDS, [200, 200, 404]],
  ['expired', 'admin', KINDS, [401, 401, 401]],
  ['writer', 'none', KINDS, [200, 200, 200]],
])('the token "%s", where none has the role %s, calls %j', async (token, role, kinds, expected) => {
  const server = start(role, kinds);
  for (const route of ['POST /commands/add', 'GET /queries/count', 'GET /live/count']) {
    const statuses = [];
    for (const kind of kinds)
      statuses.push((await server.send(`${route}-${kind}`, '', bearer(token))).status);
    expect(statuses, route).toEqual(expected);
  }
});

test('a visitor learns only the public names, and a reader still cannot write', async () => {
  const server = start('none');
  for (const line of ['GET /', 'GET /openapi.json', 'GET /queries/other']) {
    const { status, text } = await server.send(line);
    expect([status, text]).toEqual([401, expect.not.stringContaining('count-server')]);
  }
  expect((await server.send('POST /commands/add-server', '', bearer('reader'))).status).toBe(401);
  const { security, paths } = (await server.send('GET /openapi.json', '', bearer('reader'))).json;
  expect([security, paths['/live/count-public'].post.security]).toEqual([
    [{ token: [] }],
    [{}, { token: [] }],
  ]);
});

test.each(['GET /', 'GET /openapi.json'])(
  "%s shows the server's operations only to operators",
  async (line) => {
    const server = start('admin');
    for (const token of ['reader', 'ada', '', 'writer']) {
      const { text } = await server.send(line, '', bearer(token));
      const isOperator = token.endsWith('er');
      const shown = ['add-server', 'count-server', 'add-undefined'].map((name) =>
        text.includes(name),
      );
      expect(shown, token).toEqual([isOperator, isOperator, true]);
    }
  },
);

test.each(['null', 'file://', '*', 'https://a.example --insecure'])(
  'nobody is advised to allow the origin %s',
  async (origin) => {
    const { status, text } = await start('admin').send('GET /', '', { origin });
    expect([status, text]).toEqual([403, expect.not.stringContaining(origin)]);
  },
);

test("no form of a missing token opens the server's operations, in a client or a member", async () => {
  const { client, nodes } = await startMembers(define(), 1);
  const missing = [
    [{ token: undefined }, 'UNKNOWN_OPERATION'],
    [Object.create({ token: undefined }), 'UNKNOWN_OPERATION'],
    ...[null, '', false].map((token) => [{ token }, 'UNAUTHORIZED']),
  ];
  for (const { commands, queries, live } of [client, nodes[0]]) {
    const calls = [
      (kind, options) => commands[`add-${kind}`](undefined, options),
      (kind, options) => queries[`count-${kind}`](undefined, options),
      async (kind, options) => {
        for await (const count of live[`count-${kind}`](undefined, options)) return count;
      },
    ];
    for (const call of calls) {
      for (const [options, code] of missing)
        await expect(call('server', options)).rejects.toMatchObject({ code });
      await call('server', {});
      await call(undefined, { token: undefined });
    }
  }
  expect(await client.queries['count-server']()).toBe(4);
});

test("a missing caller does not open the server's operations in a unit test", () => {
  const app = testMachine(define());
  expect(app.as(undefined).commands['add-server']).toThrow('UNKNOWN_OPERATION');
  expect(app.as(undefined).queries['count-server']).toThrow('UNKNOWN_OPERATION');
  expect(app.as(null).commands['add-server']).toThrow('a caller must be an object');
  expect([app.as(undefined).commands['add-undefined'](), app.commands['add-server']()]).toEqual([
    1, 2,
  ]);
});

test("a visitor's public live query outlasts a refused one in its stream", async () => {
  const server = start('none');
  const stream = await server.send('POST /live', [
    { name: 'count-server' },
    { name: 'count-public' },
  ]);
  await server.send('POST /commands/add-public');
  expect(stream.events).toMatchObject([
    { at: 0, error: { code: 'UNAUTHORIZED' } },
    { at: 1, result: 0 },
    { at: 1, result: 1 },
  ]);
});

test('visitors leave live queries for callers', async () => {
  const server = start('none');
  server.gateway.ask = () => new Promise(() => {});
  const open = (token) =>
    server.send('POST /live', Array(100).fill({ name: 'count-public' }), bearer(token));
  let last;
  for (let n = 0; n < 250; n += 1) last = await open('');
  expect([last, await open(''), await open('ada')].map(({ status }) => status)).toEqual([
    200, 429, 200,
  ]);
  last.destroy();
  await server.run();
  expect((await open('')).status).toBe(200);
});

const ADA = { caller: encodeState({ id: 'ada' }) };
const REFUSED = { rejected: 'UNKNOWN_OPERATION', details: expect.stringContaining('own server') };

test.each([
  [
    [{}, ADA],
    [0, REFUSED],
  ],
  [
    [ADA, {}],
    [REFUSED, 0],
  ],
])(
  "the machine refuses a caller too, who shares no run of the server's: %#",
  (senders, expected) => {
    const alone = new Alone(define());
    expect(alone.send({ call: encodeRequest('add-server'), ...ADA })).toEqual(REFUSED);
    const { evaluation } = alone.machine;
    const queries = senders.map((one) => ({
      call: encodeRequest('count-server'),
      after: 0,
      ...one,
    }));
    const read = evaluation.query(
      queries.map((query) => ({ query })),
      Infinity,
    );
    expect(read.map(({ answer }) => resultOf(answer))).toEqual(expected);
    const pushed = [];
    for (const query of queries)
      alone.machine.watch(query, (_, answer) => pushed.push(resultOf(answer)));
    while (evaluation.live.isDue(1)) evaluation.live.run(1);
    expect(pushed).toEqual(expected);
  },
);

test.each([
  [{ access: 'private' }, "must be 'public' or 'server'"],
  [{ access: 'public', internal: true }, 'remove access'],
  [{ access: 'server' }, 'need a definition with tables'],
])('%j is refused', (keys, message) => {
  expect(() =>
    defineMachine({ state: () => ({}), commands: { one: { ...keys, run() {} } } })(),
  ).toThrow(message);
});
