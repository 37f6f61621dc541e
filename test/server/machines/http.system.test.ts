/** Proves: the HTTP API calls a machine with JSON, and refuses all else before it is proposed. */
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import path from 'node:path';
import { Agent, fetch } from 'undici';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { startMember, untilBound } from '../../tools/members.ts';
import { Counter } from './counter.ts';
import seats from './seats.ts';

const apis = { http: '127.0.0.1:0' };
const ADA = '{"seat": 1, "guest": "Ada"}';

function caller(node, defaults = {}, scheme = 'http') {
  return async (route, body, options = {}) => {
    const url = `${scheme}://${node.apis.http}${route}`;
    const response = await fetch(url, { method: 'POST', body, ...defaults, ...options });
    return [response.status, await response.json()];
  };
}

test('results, rejections and the richer types are JSON', async () => {
  const call = caller(await startMember({ machine: seats, apis }));
  expect(await call('/commands/book', ADA)).toEqual([200, { result: 1 }]);
  expect(await call('/commands/book', ADA)).toMatchObject([
    409,
    { error: { code: 'TAKEN', details: { by: 'Ada' }, outcome: 'not applied' } },
  ]);
  expect(await call('/commands/open', '{"$date": "2030-01-01"}')).toEqual([200, {}]);
  expect(await call('/queries/all?mode=stale', undefined, { method: 'GET' })).toEqual([
    200,
    { result: { seats: { $map: [[1, 'Ada']] }, opens: { $date: '2030-01-01T00:00:00.000Z' } } },
  ]);
  expect(await call('/', undefined, { method: 'GET' })).toEqual([
    200,
    { name: 'seats', version: 1, commands: ['book', 'open'], queries: ['free', 'all'] },
  ]);
});

test('a bad request costs no entry', async () => {
  const node = await startMember({ machine: seats, apis });
  const call = caller(node);
  await call('/commands/book', ADA);
  await untilBound(node);
  const { lastIndex } = node.status();

  for (const [status, code, route, body, options] of [
    [400, 'INVALID_INPUT', '/commands/book', '{"seat": 0, "guest": "Ada"}'],
    [400, 'INVALID_INPUT', '/commands/book', '['.repeat(100_000) + ']'.repeat(100_000)],
    [400, 'INVALID_INPUT', '/commands/open', '{"$date": "soon"}'],
    [400, 'INVALID_INPUT', '/commands/book'],
    [400, 'NOT_JSON', '/commands/book', '{'],
    [400, 'BAD_REQUEST', '/queries/free?mode=fresh'],
    [404, 'UNKNOWN_OPERATION', '/commands/constructor'],
    [404, 'UNKNOWN_OPERATION', '/queries/book', ADA],
    [404, 'NOT_FOUND', '/command', ADA],
    [405, 'METHOD_NOT_ALLOWED', '/commands/book', undefined, { method: 'GET' }],
    [413, 'TOO_LARGE', '/commands/book', `"${'x'.repeat(1 << 20)}"`],
    [403, 'FOREIGN_ORIGIN', '/commands/book', ADA, { headers: { origin: 'https://a.example' } }],
  ]) {
    expect(await call(route, body, options), route).toMatchObject([status, { error: { code } }]);
  }
  expect(node.status().lastIndex).toBe(lastIndex);
});

test('tokens have roles, and a certificate makes the port refuse plain text', async () => {
  const [cert, key, ca] = ['member.pem', 'member.key', 'ca.pem'].map((name) =>
    readFileSync(path.join(import.meta.dirname, '../../node/certificates', name), 'utf8'),
  );
  const tokens = ['read', 'write'].map((role) => ({ role, token: `the-long-${role}-token` }));
  const security = { clients: { tokens, tls: { cert, key, ca } } };
  const node = await startMember({ machine: seats, apis, security });
  const call = caller(node, { dispatcher: new Agent({ connect: { ca } }) }, 'https');
  const statusFor = async (token, route, body) =>
    (await call(route, body, { headers: { authorization: `Bearer ${token}` } }))[0];

  expect(await statusFor('wrong', '/queries/free')).toBe(401);
  expect(await statusFor('the-long-read-token', '/queries/free')).toBe(200);
  expect(await statusFor('the-long-read-token', '/commands/book', ADA)).toBe(401);
  expect(await statusFor('the-long-write-token', '/commands/book', ADA)).toBe(200);
  expect(await (await fetch(`http://${node.apis.http}/`)).text()).toContain('use https://');
});

test('a class takes whole commands and queries', async () => {
  const inputSchemas = { command: z.tuple([z.literal('add'), z.int()]), query: z.null() };
  const machine = () => Object.assign(new Counter(), { inputSchemas });
  const call = caller(await startMember({ machine, apis }));
  expect(await call('/command', '["add", 5]')).toEqual([200, { result: 5 }]);
  expect(await call('/query')).toEqual([200, { result: 5 }]);
  expect(await call('/command', '["add", {"$set": []}]')).toMatchObject([400, {}]);
});

test.each([
  [{ apis }, /http works only with a state machine of your own/],
  [{ machine: seats, apis: { redis: '127.0.0.1:0' } }, /runs your own state machine/],
  [{ machine: seats, apis: { http: '0.0.0.0:0' } }, /anyone who can reach it could write/],
])('a port that does not fit is refused: %#', async (options, message) => {
  await expect(startMember(options)).rejects.toThrow(message);
});

test('an offer of HTTP/2 and a byte order mark are ignored, and 401 names the scheme', async () => {
  const security = { clients: { tokens: [{ role: 'write', token: 'the-long-write-token' }] } };
  const node = await startMember({ machine: seats, apis, security });
  const send = (headers, body) =>
    new Promise((resolve) => {
      const options = { method: 'POST', headers, agent: false };
      const url = `http://${node.apis.http}/commands/book`;
      request(url, options, (response) => resolve(response.resume())).end(body);
    });

  const offer = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  const authorization = 'Bearer the-long-write-token';
  expect(await send({ authorization, ...offer }, `\ufeff${ADA}`)).toMatchObject({
    statusCode: 200,
  });
  expect(await send({}, ADA)).toMatchObject({
    statusCode: 401,
    headers: { 'www-authenticate': 'Bearer' },
  });
});
