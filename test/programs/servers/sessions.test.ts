/**
 * Proves: the decoders pair statements with answers however the bytes are split, and survive any.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PostgresSession } from '../../../packages/programs/src/servers/sessions/postgres-session.ts';
import { RedisSession } from '../../../packages/programs/src/servers/sessions/redis-session.ts';

const int32 = (value: number) =>
  Buffer.from(Int32Array.of(value).buffer).reverse().toString('latin1');
const message = (type: string, body = '') => `${type}${int32(body.length + 4)}${body}`;
const values = (...all: string[]) =>
  `\0${String.fromCharCode(all.length)}${all.map((one) => int32(one.length) + one).join('')}`;
const execute = (sql: string, ...given: string[]) =>
  message('P', `\0${sql}\0\0\0`) +
  message('B', `\0\0\0\0${values(...given)}\0\0`) +
  message('E', '\0\0\0\0\0');
const command = (...words: string[]) =>
  `*${words.length}\r\n${words.map((one) => `$${one.length}\r\n${one}\r\n`).join('')}`;

/** Returns `block text → answer` for each answer, with a star for statements that commit. */
function decoded(session, requests: string, replies: string, size: number): string[] {
  const pieces = (text: string) =>
    text.match(new RegExp(`[^]{1,${size}}`, 'g'))!.map((one) => Buffer.from(one, 'latin1'));
  for (const piece of pieces(requests)) session.request(piece);
  return pieces(replies)
    .flatMap((piece) => session.reply(piece))
    .map(({ statement: one, text }) =>
      one ? `${one.block}${one.commits ? '*' : ''} ${one.text} → ${text}` : text,
    );
}

test.each([1, 7, 10_000])('PostgreSQL, in pieces of %i bytes', (size) => {
  const requests = [
    message('', int32(80_877_103)),
    message('', `${int32(196_608)}user\0ann\0\0`),
    message('Q', 'begin\0'),
    execute('SELECT a, b\n  FROM t WHERE a = $1', 'x') + message('S'),
    execute('UPDATE t SET b = $1', '5') + execute('SELECT 1') + message('S'),
    message('Q', 'COMMIT\0'),
    message('Q', 'INSERT INTO t VALUES (1)\0'),
  ];
  const replies = [
    `N${message('R', int32(0))}${message('Z', 'I')}`,
    message('C', 'BEGIN\0') + message('Z', 'T'),
    message('D', values('x', '4')) + message('C', 'SELECT 1\0') + message('Z', 'T'),
    message('E', 'SERROR\0C40001\0Mconflict\0\0') + message('Z', 'E'),
    message('C', 'ROLLBACK\0') + message('Z', 'I'),
    message('A', `${int32(7)}news\0hello\0`),
    message('C', 'INSERT 0 1\0') + message('Z', 'I'),
  ];
  expect(decoded(new PostgresSession(), requests.join(''), replies.join(''), size)).toEqual([
    '1 begin → BEGIN',
    "1 SELECT a, b FROM t WHERE a = 'x' → ('x', 4)",
    '1 UPDATE t SET b = 5 → ERROR 40001: conflict',
    '1* COMMIT → ROLLBACK',
    'NOTIFY news hello',
    '0* INSERT INTO t VALUES (1) → INSERT 0 1',
  ]);
});

test('PostgreSQL takes a statement for a write only if it alone has written the log', () => {
  const session = new PostgresSession();
  const bytes = (text: string) => Buffer.from(text, 'latin1');
  session.request(bytes(message('', `${int32(196_608)}user\0ann\0\0`)));
  session.reply(bytes(message('R', int32(0)) + message('Z', 'I')));
  const willCommit = (statements: string[], writesLog = false): boolean => {
    const [sent] = session.request(bytes(message('Q', `${statements.join('; ')}\0`)));
    if (writesLog) session.wroteLog();
    session.reply(bytes(message('C', 'SELECT 1\0').repeat(statements.length) + message('Z', 'I')));
    return sent!.commits;
  };

  willCommit(['SELECT balance()', 'SELECT deposit(1)'], true);
  expect([willCommit(['SELECT balance()']), willCommit(['SELECT deposit(1)'], true)]).toEqual([
    false,
    false,
  ]);
  expect(willCommit(['SELECT deposit(2)'])).toBe(true);
});

test.each([1, 7, 10_000])('Redis, in pieces of %i bytes', (size) => {
  const requests = [
    ['get', 'a'],
    ['multi'],
    ['set', 'a', 'x\r\ny'],
    ['exec'],
    ['hgetall', 'h'],
    ['incr', 'a'],
    ['subscribe', 'p', 'q'],
    ['ping'],
  ];
  const replies = [
    '$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n%1\r\n$1\r\nk\r\n*2\r\n:1\r\n*0\r\n-ERR no integer\r\n',
    command('subscribe', 'p', '1') + command('subscribe', 'q', '2') + command('message', 'p', 'hi'),
    '+PONG\r\n',
  ];
  expect(
    decoded(
      new RedisSession(),
      requests.map((one) => command(...one)).join(''),
      replies.join(''),
      size,
    ),
  ).toEqual([
    '0 GET a → nil',
    '1 MULTI → OK',
    '1 SET a x y → QUEUED',
    '1* EXEC → [OK]',
    '0 HGETALL h → [k, [1, []]]',
    '0* INCR a → ERR no integer',
    '0 SUBSCRIBE p q → [subscribe, p, 1]',
    '[subscribe, q, 2]',
    '[message, p, hi]',
    '0 PING → PONG',
  ]);
});

test('no bytes make a decoder throw', async () => {
  const noise = fc.string({ unit: 'binary-ascii', maxLength: 12 });
  const piece = fc.oneof(
    noise,
    fc.tuple(fc.constantFrom(...'QPBESDCZAI'), noise).map(([type, body]) => message(type, body)),
    fc
      .tuple(fc.constantFrom(...'*$%|>_-'), fc.integer({ min: -2, max: 3 }))
      .map(([type, n]) => `${type}${n}\r\n`),
  );
  const stream = fc.array(piece, { minLength: 1 }).map((pieces) => `${pieces.join('')} `);
  await fc.assert(
    fc.property(stream, stream, (requests, replies) => {
      decoded(new PostgresSession(), message('', int32(196_608)) + requests, replies, 9);
      decoded(new RedisSession(), requests, replies, 9);
    }),
    { seed: 1 },
  );
});

test('COMMIT AND CHAIN begins another transaction, and COMMIT none', () => {
  const statements = ['BEGIN', 'COMMIT AND CHAIN', 'SELECT 1', 'COMMIT', 'SELECT 2'];
  const requests = statements.map((sql) => message('Q', `${sql}\0`));
  const replies = statements.map(() => message('C', 'DONE\0') + message('Z', 'I'));
  const [hello, ready] = [message('', `${int32(196_608)}\0`), message('Z', 'I')];
  const lines = decoded(
    new PostgresSession(),
    hello + requests.join(''),
    ready + replies.join(''),
    999,
  );
  expect(lines.slice(-5).map((line) => line[0])).toEqual(['1', '1', '2', '2', '0']);
});
