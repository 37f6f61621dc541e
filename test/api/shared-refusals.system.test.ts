/**
 * Proves: a command that shares an entry gets the answer that it would get alone, in the native
 * client and in a Redis pipeline; scripts that only delete or set expiry go on at the limit.
 */
import { connect } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ApiCluster } from '../tools/members.ts';
import { bulk, RedisPeer } from './redis-peer.ts';

const MEGABYTE = 'x'.repeat(1_000_000);
const LARGE = Array.from({ length: 12 }, (_, at) => `large${at}`);
let cluster;
let client;
let peer;

beforeAll(async () => {
  cluster = await ApiCluster.start('redis', 1, { node: { maxStateBytes: 11_500_000 } });
  const [member] = cluster.members;
  client = await connect({ endpoints: [member.node.clientAddress] });
  peer = await RedisPeer.connect(member);
  await peer.ask('MSET', ...['a', 'b', 'c', 'd', 'lock'].flatMap((key) => [key, 'me']));
  for (const key of LARGE) await client.kv().put(key, MEGABYTE);
});
afterAll(async () => {
  peer.end();
  await client.close();
  await cluster.stop();
});

test('deletions and expiry updates succeed when batched with a refused write', async () => {
  const kv = client.kv();
  const calls = [kv.put('new', 1), kv.delete('a'), kv.expire('b', 1e6), kv.increment('n')];
  const codes = calls.map((call) =>
    call.then(
      () => 'done',
      ({ code }) => code,
    ),
  );
  expect(await Promise.all(codes)).toEqual(['STATE_LIMIT', 'done', 'done', 'STATE_LIMIT']);
  expect(await kv.get('a')).toBeNull();
});

test('commands in a pipeline are refused individually', async () => {
  const commands = [
    ['DEL', 'c'],
    ['SET', 'new', 1],
    ['GET', 'd'],
    ['PING'],
    ['DEL', 'd'],
    ['GET', 'd'],
  ];
  const refused = expect.stringMatching(/^-OOM /);
  const replies = [':1\r\n', refused, bulk('me'), '+PONG\r\n', ':1\r\n', '$-1\r\n'];
  expect(await peer.pipeline(commands)).toEqual(replies);
});

test('the scripts with which libraries extend and release a lock still work', async () => {
  const run = (script) => peer.ask('EVAL', script, 1, 'lock');
  const ifHeld = (call) =>
    run(`if redis.call('GET', KEYS[1]) == 'me' then return redis.call(${call}) end`);
  expect(await ifHeld("'PEXPIRE', KEYS[1], 900000")).toBe(':1\r\n');
  expect(await peer.ask('TTL', 'lock')).toMatch(/^:(8\d\d|900)\r/);
  expect(await ifHeld("'PERSIST', KEYS[1]")).toBe(':1\r\n');
  expect(await peer.ask('TTL', 'lock')).toBe(':-1\r\n');
  const extend = "return redis.call('EXPIRE', KEYS[1], 900)";
  expect(await run(`redis.call('SET', KEYS[1], 'you', 'NX') ${extend}`)).toBe(':1\r\n');
  expect(await run(`redis.call('SET', KEYS[1], 'you') ${extend}`)).toMatch(/^-OOM /);
  expect(await ifHeld("'DEL', KEYS[1]")).toBe(':1\r\n');
});

test('answers that exceed the limit of one entry only together', async () => {
  const kv = client.kv();
  const deleted = await Promise.all(LARGE.map((key) => kv.delete(key)));
  expect(deleted.map(({ value }) => value.length)).toEqual(LARGE.map(() => 1e6));
});
