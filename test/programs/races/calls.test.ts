/** Proves which calls to other programs count, and how the answer to a step is read. */
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { Call, callsAsRows } from '../../../packages/programs/src/run/races/calls.ts';
import { readReply } from '../../../packages/programs/src/run/races/replies.ts';

function call(request, response = 'HTTP/1.1 200 OK\r\n\r\n') {
  const one = Call.begin(Buffer.from(request), 'bank');
  one.request.add(Buffer.from(request));
  one.response.add(Buffer.from(response));
  return one;
}
const http = (method, header = 'a: b', body = '') =>
  `${method} /v1/refunds/7 HTTP/1.1\r\n${header}\r\n\r\n${body}`;

test.each([
  [http('POST'), 2],
  [http('POST', 'Idempotency-Key: a'), 1],
  [http('POST', 'a: b', '{"idempotencyKey":"a"}'), 1],
  [http('POST', 'Idempotency-Key:', '{"idempotencyKey":null}'), 2],
  [http('PUT'), 1],
  [http('GET'), 0],
  ['RCPT TO:<ann@example.test>\r\n', 2],
])('%j, sent twice, takes effect %i times', (request, count) => {
  expect(callsAsRows([call(request), call(request)])).toHaveLength(count);
});

test('calls with different keys all count, and a refused one does not', () => {
  const keyed = (key, response) => call(http('POST', `Idempotency-Key: ${key}`, key), response);
  expect(callsAsRows([keyed('a'), keyed('b'), keyed('c', 'HTTP/1.1 409 \r\n\r\n')])).toMatchObject([
    { table: 'POST //bank/v1/refunds/*', after: { '': 'a' } },
    { after: { '': 'b' } },
  ]);
});

const reply = (status, body, method = 'POST') =>
  readReply('pay', null, call(http(method), `HTTP/1.1 ${status} \r\n\r\n${JSON.stringify(body)}`));
const INTERNAL = { message: 'no', extensions: { code: 'INTERNAL_SERVER_ERROR' } };

test.each([
  [200, { errors: [] }, 'ok', false],
  [200, { imported: 3, errors: [{ message: 'no' }] }, 'ok', false],
  [200, { data: null, errors: [{ message: 'no' }] }, 'refused', false],
  [200, { errors: [INTERNAL] }, 'refused', true],
  [500, {}, 'refused', true],
  [503, {}, 'refused', false],
])('the answer %i %j is %s', (status, body, outcome, isServerError) => {
  expect(reply(status, body)).toMatchObject({ outcome, isServerError });
});

test('a compressed body in chunks is read', () => {
  const head =
    'HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n16\r\n';
  const bytes = Buffer.concat([Buffer.from(head), gzipSync('hi'), Buffer.from('\r\n0\r\n\r\n')]);
  expect(call(http('POST'), bytes).response.body).toBe('hi');
});

test.each([
  ['removeItem', '/rpc', true],
  ['end', '/auth/sign-out', true],
  ['approve', '/leave-requests/7/approve?deleted=0', false],
])('the step %s at %s is a deletion: %s', (step, path, isDeletion) => {
  expect(readReply(step, null, call(`POST ${path} HTTP/1.1\r\n\r\n`))).toMatchObject({
    isDeletion,
  });
});

test('answers differ by their flags and words, except those of a read', () => {
  const gist = (body, method) => reply(200, body, method).gist;
  expect(gist({ won: true, id: 'a', total: 1 })).toBe(gist({ won: true, id: 'b', total: 2 }));
  expect(gist({ won: true })).not.toBe(gist({ won: false }));
  expect(gist({ cached: true }, 'GET')).toBe(gist({ cached: false }, 'GET'));
});
