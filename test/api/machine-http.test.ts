/**
 * Proves the status, headers and body with which the HTTP API of a machine answers each request.
 */
import { defineMachine, reject, table } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { tryAgain } from '../../packages/machine/src/protocol.ts';
import { allPublic, anything } from '../machine/tables/alone.ts';
import { Ledger } from '../replica/ledger.ts';
import { bearer, MachineServer, refusal } from './machine-server.ts';

const operations = {
  name: 'counter',
  commands: {
    add: { input: z.int(), run: (state, amount) => (state.count += amount) },
    refuse: { input: anything, run: (_, [code, details]) => reject(code, details) },
    sign: (_, __, { caller }) => caller?.id,
    unsendable: () => () => {},
  },
  queries: {
    count: ({ count }) => count,
    echo: { input: anything, run: (_, input) => input },
  },
};
const REPLAYED = defineMachine({ ...operations, state: () => ({ count: 0 }) });
const withTables = (more) =>
  defineMachine({ ...operations, state: () => ({ rows: table(), count: 0 }), ...more });
const CALLERS = {
  ada: { id: 'ada' },
  'ada-again': { id: 'ada' },
  bob: { id: 'bob' },
  unchecked: reject('TRY_AGAIN'),
};
const TABLES = withTables();
const WITH_CALLERS = withTables({
  caller: {
    schema: z.object({ id: z.string() }),
    fromToken: (token) => CALLERS[token],
  },
});
const PUBLIC = withTables({
  caller: WITH_CALLERS.spec.caller,
  commands: allPublic(operations.commands),
});

const failure = (status, code, message = '', outcome = 'not applied') => ({
  status,
  error: { code, outcome, message: expect.stringContaining(message) },
});

async function answer(server, ...request) {
  const { status, json } = await server.send(...request);
  return { status, ...json };
}

describe.each([
  ['with tables', TABLES],
  ['without tables', REPLAYED],
])('a definition %s', (_, definition) => {
  test('answers with the result and its index, and forbids caching', async () => {
    const server = new MachineServer(definition);
    const { status, json, headers } = await server.send('POST /commands/add', 5);
    expect([status, json]).toEqual([200, { result: 5 }]);
    expect(headers).toMatchObject({
      'seedraft-index': String(server.cluster.replica(1).appliedIndex),
      'access-control-expose-headers': 'seedraft-index',
      'cache-control': 'no-store',
    });
    const request = ['add', expect.any(Uint8Array)];
    expect(server.gateway.asked[0].command).toEqual(
      definition === TABLES ? { call: request, isVisitor: true } : request,
    );
    expect(await answer(server, 'GET /queries/count')).toEqual({ status: 200, result: 5 });
    expect((await server.send('POST /commands/sign')).text).toBe('{}');
  });

  test('answers a rejection with 409 and its details', async () => {
    const details = { $bigint: '5' };
    expect(
      await answer(new MachineServer(definition), 'POST /commands/refuse', ['SOLD', details]),
    ).toEqual({
      status: 409,
      error: { ...failure(409, 'SOLD').error, details },
    });
  });

  test('refuses an invalid input, in the leader only if it has tables', async () => {
    const server = new MachineServer(definition);
    expect(await answer(server, 'POST /commands/add', 0.5)).toMatchObject(
      failure(400, 'INVALID_INPUT'),
    );
    expect(server.gateway.asked).toHaveLength(Number(definition === TABLES));
  });

  test('describes itself', async () => {
    const server = new MachineServer(definition);
    expect(await answer(server, 'GET /')).toMatchObject({ status: 200, name: 'counter' });
    const { status, paths } = await answer(server, 'GET /openapi.json');
    expect([status, '/live/count' in paths]).toEqual([200, definition === TABLES]);
  });

  test('gives the built-in rejections their own statuses only if it has tables', async () => {
    const server = new MachineServer(definition);
    for (const [code, status] of Object.entries({
      UNKNOWN_OPERATION: 404,
      KEY_REUSED: 422,
      LIMIT_EXCEEDED: 422,
      TOO_MANY_KEYS: 429,
      TOO_MANY_LIVE_QUERIES: 429,
      MACHINE_ERROR: 500,
      COMMANDS_PAUSED: 423,
      TOO_MANY_EFFECTS: 503,
      TRY_AGAIN: 503,
      STATE_LIMIT: 507,
    })) {
      expect(await answer(server, 'POST /commands/refuse', [code])).toEqual(
        failure(definition === TABLES ? status : 409, code),
      );
    }
  });
});

describe('the outcome of a command', () => {
  test('is unknown with 504, if the cluster has not answered', async () => {
    const server = new MachineServer(TABLES);
    server.replies.push({ type: 'Unknown', index: 7, term: 1 });
    const { status, json, headers } = await server.send('POST /commands/add', 1);
    expect({ status, ...json }).toEqual(failure(504, 'UNKNOWN', 'may or may not', 'unknown'));
    expect(headers).not.toHaveProperty('seedraft-index');
  });

  test('is unknown after an internal error', async () => {
    const server = new MachineServer(TABLES);
    server.gateway.reply = () => Promise.reject(new Error('a bug'));
    expect(await answer(server, 'POST /commands/add', 1)).toEqual(
      failure(500, 'INTERNAL', 'a bug', 'unknown'),
    );
  });

  test('is "applied" if only its result cannot be sent', async () => {
    expect(await answer(new MachineServer(REPLAYED), 'POST /commands/unsendable')).toEqual(
      failure(500, 'RESULT_UNSENDABLE', 'was applied', 'applied'),
    );
  });

  test.each([
    ['BAD_REQUEST', 400],
    ['UNAUTHORIZED', 401],
    ['ENTRY_TOO_LARGE', 413],
    ['MACHINE_ERROR', 500],
    ['NO_LEADER', 503],
    ['STATE_LIMIT', 507],
  ])('is "not applied" after the refusal %s, with %i', async (code, status) => {
    const server = new MachineServer(TABLES);
    server.replies.push({ ...refusal(code), reason: 'the reason' });
    expect(await answer(server, 'POST /commands/add', 1)).toEqual(
      failure(status, code, 'the reason'),
    );
  });

  test('is "not applied" if the leader has deferred it for 5 s', async () => {
    const server = new MachineServer(TABLES);
    server.replies = [0, 5000].map((delay) => ({ type: 'Ok', index: 1, value: tryAgain(delay) }));
    expect(await answer(server, 'POST /commands/add', 1)).toMatchObject(failure(503, 'TRY_AGAIN'));
    expect(server.gateway.asked).toHaveLength(2);
  });

  test('is "not applied" instead of a delayed retry, if the client has sent wait=0', async () => {
    const server = new MachineServer(TABLES);
    server.replies = [0, 250].map((delay) => ({ type: 'Ok', index: 1, value: tryAgain(delay) }));
    const response = await server.send('POST /commands/add', 1, { accept: '*/*; wait=0' });
    expect([response.status, server.gateway.asked.length]).toEqual([503, 2]);
  });
});

test.each([
  ['GET /nothing', '', 404, 'NOT_FOUND', 'route. Use POST /commands/:name, GET /queries/:name, '],
  [
    'POST /commands/count',
    '',
    404,
    'UNKNOWN_OPERATION',
    'commands of the machine are: add, refuse',
  ],
  ['GET /queries/add', '', 404, 'UNKNOWN_OPERATION', 'queries of the machine are: count, echo.'],
  ['POST /commands/add', '{', 400, 'NOT_JSON', 'JSON'],
  ['POST /commands/add', { $bigint: 'x' }, 400, 'INVALID_INPUT', 'input'],
  ['GET /queries/count?mode=fast', '', 400, 'BAD_REQUEST', 'one of linearizable, lease, stale.'],
])('%s with the body %j does not reach the cluster', async (line, body, ...expected) => {
  const server = new MachineServer(TABLES);
  expect(await answer(server, line, body)).toMatchObject(failure(...expected));
  expect(server.gateway.asked).toEqual([]);
});

test('a wrong method is answered with the right one alone', async () => {
  expect(await answer(new MachineServer(TABLES), 'GET /commands/add')).toMatchObject({
    status: 405,
    error: { code: 'METHOD_NOT_ALLOWED', message: 'use POST.' },
  });
});

test('an internal command can be neither called nor seen', async () => {
  const commands = { hidden: { internal: true, input: anything, run() {} } };
  expect(
    await answer(new MachineServer(withTables({ commands })), 'POST /commands/hidden'),
  ).toEqual(failure(404, 'UNKNOWN_OPERATION', 'are: none.'));
});

test('a query takes its input from the body, or with GET from the address', async () => {
  const server = new MachineServer(TABLES);
  const echo = async (...request) => (await answer(server, ...request)).result;
  const date = { $date: '2030-01-01T00:00:00.000Z' };
  expect(await echo('POST /queries/echo', date)).toEqual(date);
  expect(await echo('GET /queries/echo?input=[1]&mode=stale')).toEqual([1]);
  expect(await echo('GET /queries/echo?input=1&mode=linearizable', 2)).toBe(2);
  expect(await echo('POST /queries/echo?input=1&mode=lease')).toBeUndefined();
  expect(server.gateway.asked.map(({ mode }) => mode)).toEqual([
    'linearizable',
    'stale',
    'linearizable',
    'lease',
  ]);
});

describe('a token', () => {
  test("is a caller's unless it is an operator's", async () => {
    const server = new MachineServer(WITH_CALLERS);
    server.roles = new Map([
      ['bob', 'write'],
      ['reader', 'read'],
    ]);
    const sign = (headers) => answer(server, 'POST /commands/sign', '', headers);
    expect(await sign(bearer('ada'))).toEqual({ status: 200, result: 'ada' });
    expect(await sign(bearer('bob'))).toEqual({ status: 200 });
    expect(await sign(bearer('eve'))).toEqual(failure(401, 'UNAUTHORIZED', 'not valid'));
    expect(await sign(bearer('unchecked'))).toEqual(failure(503, 'TOKEN_UNCHECKED'));
    for (const headers of [bearer('reader'), {}])
      expect(await sign(headers)).toEqual(failure(401, 'UNAUTHORIZED', 'the role write'));
    expect((await server.send('POST /queries/count', '', bearer('reader'))).status).toBe(200);
  });

  test('needs a role if the definition has no callers', async () => {
    expect(await answer(new MachineServer(TABLES), 'GET /', '', bearer('ada'))).toEqual(
      failure(401, 'UNAUTHORIZED', 'the role read'),
    );
  });
});

describe('an Idempotency-Key', () => {
  const add = (server, key, headers) =>
    answer(server, 'POST /commands/add', 1, { 'idempotency-key': key, ...headers });

  test("belongs to its caller or to an operator's token, which stays out of the log", async () => {
    const server = new MachineServer(PUBLIC);
    server.roles.set('abc', 'write').set('other', 'write');
    const results = [];
    for (const token of ['abc', '', 'other', 'ada', 'bob', 'ada-again', 'abc', ''])
      results.push((await add(server, 'k'.repeat(22), bearer(token))).result);
    expect(results).toEqual([1, 2, 3, 4, 5, 4, 1, 2]);
    // Stored keys have these scopes. The first is the start of the SHA-256 of "abc".
    const scopes = server.gateway.asked.map(({ command }) => command.key[0]);
    expect(scopes.slice(0, 2)).toEqual(['ba7816bf8f01', '']);
  });

  test('is bare or quoted, and has 1 to 255 characters', async () => {
    const server = new MachineServer(TABLES);
    const longest = 'k'.repeat(255);
    for (const key of ['', '""', 'a b', '"a', '"a"b', 'a "b"', '"\\n"', 'é', `${longest}k`])
      expect(await add(server, key)).toEqual(failure(400, 'BAD_REQUEST', 'one Idempotency-Key'));
    for (const key of ['a"', '"a \\"b\\\\"', longest]) await add(server, key);
    expect(server.gateway.asked.map(({ command }) => command.key[1])).toEqual([
      'a"',
      'a "b\\',
      longest,
    ]);
  });

  test('is ignored for a query', async () => {
    const headers = { 'idempotency-key': '""' };
    expect((await new MachineServer(TABLES).send('GET /queries/count', '', headers)).status).toBe(
      200,
    );
  });

  test('is refused without tables', async () => {
    const server = new MachineServer(REPLAYED);
    expect(await add(server, 'key')).toEqual(failure(400, 'BAD_REQUEST', 'need a definition with'));
    expect((await answer(server, 'POST /commands/add', 1)).result).toBe(1);
  });
});

test('live queries need tables', async () => {
  const server = new MachineServer(REPLAYED);
  expect(await answer(server, 'GET /live/count')).toEqual(
    failure(400, 'BAD_REQUEST', 'The live queries'),
  );
  await server.dialect.drain();
});

test('a class gets the body as its command or query, and null for an empty one', async () => {
  const server = new MachineServer(() => new Ledger());
  expect(await answer(server, 'POST /command', { add: 3, to: 'a' })).toEqual({
    status: 200,
    result: 3,
  });
  server.gateway.reply = (value) => ({ type: 'Ok', index: 1, value });
  const asked = async (...request) => (await answer(server, ...request)).result;
  expect(await asked('POST /command')).toEqual({ type: 'Command', command: null });
  expect(await asked('POST /query')).toEqual({ type: 'Query', mode: 'linearizable', query: null });
  expect(await asked('POST /query?mode=stale', 0)).toEqual({
    type: 'Query',
    mode: 'stale',
    query: 0,
  });
});

describe('before the body', () => {
  const MIB = 1 << 20;
  const upload = (server, body, headers) =>
    server.send('POST /commands/add', body, { 'content-length': MIB, ...headers });

  test('a request without a valid token is refused', async () => {
    const server = new MachineServer(WITH_CALLERS, MIB);
    server.roles.clear();
    const statuses = [];
    for (const headers of [{}, bearer('nobody'), bearer('unchecked'), bearer('ada')])
      statuses.push((await upload(server, ' ', headers)).status);
    expect(statuses).toEqual([401, 401, 503, NaN]);
  });

  test.each([
    ['Bearer Bearer ada', 401],
    ['Bearer: ada', 401],
    ['ada', 401],
    ['bearer  ada', 200],
    ['Bearer', 200],
    ['Basic YTpi', 200],
  ])('an open port answers "Authorization: %s" with %i', async (authorization, status) => {
    const response = await new MachineServer(PUBLIC).send('POST /commands/sign', '', {
      authorization,
    });
    expect([response.status, response.text.includes('malformed')]).toEqual([
      status,
      status === 401,
    ]);
  });

  test('beyond 64 MiB the oldest large upload is refused, and one that has ended frees its room', async () => {
    const server = new MachineServer(TABLES, MIB);
    const uploads = [await upload(server, ' ')];
    const begin = async (count) => {
      for (let n = 0; n < count; n += 1) uploads.push(await upload(server, ' '.repeat(MIB - 1)));
    };
    await begin(65);
    uploads[63].push('1');
    uploads[64].destroy();
    await server.run();
    await begin(2);
    const answered = uploads.flatMap(({ status }, at) => (status ? [`${at}: ${status}`] : []));
    expect(answered).toEqual(['1: 503', '63: 200']);
  });
});
