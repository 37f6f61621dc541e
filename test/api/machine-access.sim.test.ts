/**
 * Proves the edges of access: what a requester learns of other operations, and shared runs.
 * server/machines/access.system.test.ts has the whole table of who may call what.
 */
import { defineMachine, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState } from '../../packages/machine/src/index.ts';
import { callerFor } from '../../packages/testbed/src/machine/callers.ts';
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
  ['', 'admin', KINDS.slice(1), [401, 401]],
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
  '%s shows only the operations that its requester may call',
  async (line) => {
    const server = start('admin');
    for (const token of ['reader', 'ada', '', 'writer']) {
      const { text } = await server.send(line, '', bearer(token));
      const isOperator = token.endsWith('er');
      const shown = ['add-server', 'count-server', 'add-undefined', 'add-public'].map((name) =>
        text.includes(name),
      );
      expect(shown, token).toEqual([isOperator, isOperator, token !== '', true]);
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
    Object.create({ token: undefined }),
    ...[undefined, null, '', false].map((token) => ({ token })),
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
      for (const options of missing) {
        await expect(call('server', options)).rejects.toMatchObject({ code: 'UNKNOWN_OPERATION' });
        await call('public', options);
      }
      await call('server', {});
    }
  }
  expect(await client.queries['count-server']()).toBe(12);
});

test("a missing caller does not open the server's operations in a unit test", () => {
  const app = testMachine(define());
  expect(app.as(undefined).commands['add-server']).toThrow('UNKNOWN_OPERATION');
  expect(app.as(undefined).queries['count-server']).toThrow('UNKNOWN_OPERATION');
  expect(app.as(null).commands['add-server']).toThrow('a caller must be an object');
  expect([app.as(undefined).commands['add-public'](), app.commands['add-server']()]).toEqual([
    1, 2,
  ]);
});

test('a simulated user becomes a visitor only for a public operation', () => {
  const asVisitor = { integer: () => 1 };
  const callers = KINDS.slice(0, 2).map((kind) =>
    callerFor(define().spec, `add-${kind}`, 'ada', asVisitor),
  );
  expect(callers).toEqual([null, 'ada']);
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
const VISITOR = { isVisitor: true };

test.each([
  ['server', ADA, {}, 'UNKNOWN_OPERATION'],
  ['server', VISITOR, {}, 'UNKNOWN_OPERATION'],
  [undefined, VISITOR, {}, 'UNAUTHORIZED'],
  [undefined, VISITOR, ADA, 'UNAUTHORIZED'],
])('whoever may not call shares no run of one who may: %#', (access, refused, allowed, code) => {
  const refusal = { rejected: code, details: expect.any(String) };
  for (const senders of [
    [refused, allowed],
    [allowed, refused],
  ]) {
    const alone = new Alone(define());
    expect(alone.send({ call: encodeRequest(`add-${access}`), ...refused })).toEqual(refusal);
    const expected = senders.map((one) => (one === refused ? refusal : 0));
    const { evaluation } = alone.machine;
    const call = encodeRequest(`count-${access}`);
    const queries = senders.map((one) => ({ call, after: 0, ...one }));
    const read = evaluation.query(
      queries.map((query) => ({ query })),
      Infinity,
    );
    expect(read.map(({ answer }) => resultOf(answer))).toEqual(expected);
    const pushed = [[], []];
    for (const [at, query] of queries.entries())
      alone.machine.watch(query, (_, answer) => pushed[at].push(resultOf(answer)));
    while (evaluation.live.isDue(1)) evaluation.live.run(1);
    expect(pushed).toEqual(expected.map((one) => [one]));
  }
});

test.each([
  ['', 21, 400],
  ['', 22, 200],
  ['ada', 1, 200],
  ['writer', 1, 200],
])(
  'the token "%s" with an idempotency key of %i characters gets %i',
  async (token, length, status) => {
    const server = start('none');
    for (const key of ['k'.repeat(length), `"${'q'.repeat(length)}"`]) {
      const headers = { ...bearer(token), 'idempotency-key': key };
      const response = await server.send('POST /commands/add-public', '', headers);
      expect(response.status).toBe(status);
      if (status === 400) expect(response.text).toContain('at least 22 characters');
    }
    const { json } = await server.send('GET /queries/count-public');
    expect(json.result).toBe(status === 200 ? 2 : 0);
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
