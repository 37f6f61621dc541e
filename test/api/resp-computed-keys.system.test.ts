/**
 * Scripts whose keys are not in KEYS: a loop over n keys costs O(n) commands, guessed values never
 * show, and a script that must run once per key ends at a limit, on SCRIPT KILL or with its client.
 */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { TransactionState } from '../../packages/api/src/resp/optimistic/state.ts';
import { TimeLimit } from '../../packages/api/src/resp/optimistic/time-limit.ts';
import { OptimisticTransaction } from '../../packages/api/src/resp/optimistic/transaction.ts';
import { ApiCluster } from '../tools/members.ts';
import { bulk, RedisPeer } from './redis-peer.ts';

const KEYS = 1000;
const HOUR = 3_600_000;
let cluster;
let member;
let peer;
let commands;
let onCommand;

beforeAll(async () => {
  cluster = await ApiCluster.start('redis');
  member = await cluster.follower();
  peer = await RedisPeer.connect(member);
});
afterAll(async () => {
  peer.end();
  await cluster.stop();
});
const { execute } = TransactionState.prototype;
beforeEach(async () => {
  // Scripts seem to begin in an hour, so that a busy machine does not meet their time limit.
  shiftClock(OptimisticTransaction.prototype, 'execute', HOUR);
  await peer.ask('FLUSHALL');
  commands = 0;
  onCommand = () => {};
  TransactionState.prototype.execute = function (given) {
    commands += 1;
    onCommand();
    return execute.call(this, given);
  };
});
afterEach(() => {
  TransactionState.prototype.execute = execute;
  vi.restoreAllMocks();
});

const fill = (value, count = KEYS) =>
  peer.ask(
    'MSET',
    ...Array.from({ length: count }, (_, at) => [`k${at + 1}`, value(at + 1)]).flat(),
  );
const evaluate = (script) => peer.ask('EVAL', script, 0);

/** Only this method sees the later time, and only until it first waits; the members do not. */
function shiftClock(prototype, name, ms) {
  const method = prototype[name];
  vi.spyOn(prototype, name).mockImplementation(function (...args) {
    const later = performance.now() + ms;
    const clock = vi.spyOn(performance, 'now').mockReturnValue(later);
    try {
      return method.apply(this, args);
    } finally {
      clock.mockRestore();
    }
  });
}

test.each([
  [
    'KEYS and DEL',
    "local n = 0 for _, k in ipairs(redis.call('KEYS', 'k*')) do n = n + redis.call('DEL', k) end return n",
    KEYS,
    0,
  ],
  [
    'SCAN and DEL',
    `local at, n = '0', 0
     repeat
       local page = redis.call('SCAN', at)
       at = page[1]
       for _, k in ipairs(page[2]) do n = n + redis.call('DEL', k) end
     until at == '0'
     return n`,
    KEYS,
    0,
  ],
  [
    'a sum of fields, which fails on an absent key',
    `local n = 0 for i = 1, ${KEYS} do n = n + cjson.decode(redis.call('GET', 'k' .. i)).n end return n`,
    (KEYS * (KEYS + 1)) / 2,
    KEYS,
  ],
  [
    'a search for the first free key, which never ends on guesses',
    "local i = 1 while redis.call('EXISTS', 'k' .. i) == 1 do i = i + 1 end return i",
    KEYS + 1,
    KEYS,
  ],
  [
    'new keys',
    `for i = 1, ${KEYS} do redis.call('SET', 'new' .. i, i) end return redis.call('DBSIZE')`,
    2 * KEYS,
    2 * KEYS,
  ],
])('%s takes linearly many commands', async (_, script, reply, left) => {
  await fill((n) => JSON.stringify({ n }));
  expect(await evaluate(script)).toBe(`:${reply}\r\n`);
  expect(await peer.ask('DBSIZE')).toBe(`:${left}\r\n`);
  // One run per key would be 500 times as many.
  expect(commands).toBeLessThan(10 * KEYS);
});

test('writes and errors of a speculative script run are not visible', async () => {
  await peer.ask('MSET', 'a', 'x', 'b', 'y');
  const script = `
    local a = redis.call('GET', 'a')
    if not a then redis.call('SET', 'wrong', 1) while true do end end
    if redis.call('GET', 'b') == a then redis.call('SET', 'wrong', 1) error('guessed') end
    return redis.call('GET', 'b')`;
  expect(await evaluate(script)).toBe(bulk('y'));
  expect(await peer.ask('EXISTS', 'wrong')).toBe(':0\r\n');
});

test('a script with too many keys is refused, and changes nothing', async () => {
  const reply = await evaluate("for i = 1, 10001 do redis.call('SET', i, 1) end");
  expect(reply).toMatch(/^-ERR the script exceeded its limit of 10000 keys/);
  expect(await peer.ask('DBSIZE')).toBe(':0\r\n');
});

const WALK = `redis.call('SET', 'walked', 1)
  local key = 'k1' while key do key = redis.call('GET', key) end`;

/** Starts a script that needs one run per key, and resolves when it has had many. */
async function walk() {
  await fill((n) => `k${n + 1}`, 5000);
  const walker = await RedisPeer.connect(member);
  const reply = walker.ask('EVAL', WALK, 1, 'walked');
  await new Promise((resolve) => {
    onCommand = () => commands === 1000 && resolve();
  });
  return { walker, reply };
}

test('a linked list is refused at the time limit', async () => {
  const { walker, reply } = await walk();
  shiftClock(TimeLimit.prototype, 'check', HOUR + 4000);
  expect(await reply).toMatch(
    /^-ERR the script exceeded its limit of 4000 ms.*Name its keys in KEYS/,
  );
  expect(await peer.ask('EXISTS', 'walked')).toBe(':0\r\n');
  walker.end();
});

test('SCRIPT KILL ends a running script', async () => {
  const { walker, reply } = await walk();
  expect(await peer.ask('SCRIPT', 'KILL')).toBe('+OK\r\n');
  expect(await reply).toMatch(/^-ERR Script killed by user/);
  expect(await peer.ask('SCRIPT', 'KILL')).toMatch(/^-NOTBUSY/);
  expect(await peer.ask('EXISTS', 'walked')).toBe(':0\r\n');
  walker.end();
});

test('a script ends when its client disconnects', async () => {
  const { walker, reply } = await walk();
  walker.endWriting();
  shiftClock(TimeLimit.prototype, 'check', HOUR + 1000);
  expect(await reply).toMatch(/^-ERR the client closed the connection/);
  expect(await peer.ask('EXISTS', 'walked')).toBe(':0\r\n');
});
