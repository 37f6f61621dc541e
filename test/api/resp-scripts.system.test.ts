/**
 * Proves, at a follower, that each Redis script runs as one transaction over the keys that it read,
 * despite concurrent writers.
 */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { Lua } from '../../packages/api/src/resp/scripts/lua.ts';
import { ApiCluster } from '../tools/members.ts';
import { smoke } from '../tools/smoke.ts';
import { type Argument, bulk, RedisPeer } from './redis-peer.ts';
import { isMissing } from './redis-programs.ts';

let cluster: ApiCluster;
let peer: RedisPeer;

beforeAll(async () => {
  cluster = await ApiCluster.start('redis');
  peer = await RedisPeer.connect(await cluster.follower());
});
afterAll(async () => {
  peer.end();
  await cluster.stop();
});

const evaluate = (script: string, keys: readonly Argument[] = [], ...args: Argument[]) =>
  peer.ask('EVAL', script, keys.length, ...keys, ...args);

const RELEASE =
  'if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end';

test('a lock is released by its owner alone', async () => {
  expect(await peer.ask('SET', 'lock', 'mine', 'NX', 'PX', 60_000)).toBe('+OK\r\n');
  expect(await evaluate(RELEASE, ['lock'], 'theirs')).toBe(':0\r\n');
  expect(await evaluate(RELEASE, ['lock'], 'mine')).toBe(':1\r\n');
  expect(await peer.ask('EXISTS', 'lock')).toBe(':0\r\n');
});

test('a lock whose deadline a script has formatted stays held', async () => {
  const take = `if not redis.call('set', KEYS[1], 'held', 'NX') then return 0 end
    local deadline = redis.call('time')[1] * 1000 + 3600000
    return redis.call('pexpireat', KEYS[1], string.format('%d', deadline))`;
  expect(await evaluate(take, ['until'])).toBe(':1\r\n');
  expect(await evaluate(take, ['until'])).toBe(':0\r\n');
});

test.skipIf(isMissing('redis-server'))('drawn scripts answer and store as in Redis', async () => {
  const { same, errors } = (await smoke('scripts')).json();
  expect(same - errors).toBeGreaterThan(400);
});

test('a script reads what it wrote, keeps what it does not touch, and may name no keys at all', async () => {
  await peer.ask('SET', 'kept', 'v', 'EX', 1000);
  expect(
    await evaluate(
      `redis.call('set', 'new', 1, 'PX', 50000)
       redis.call('incrby', 'new', 4)
       redis.call('append', 'kept', 'w')
       redis.call('del', 'kept2', 'absent')
       return {redis.call('get', 'new'), redis.call('get', 'kept'), redis.call('pttl', 'new')}`,
    ),
  ).toMatch(/^\*3\r\n\$1\r\n5\r\n\$2\r\nvw\r\n:(50000|4\d{4})\r\n$/);
  expect(await peer.ask('TTL', 'kept')).toMatch(/^:(1000|99\d)\r\n$/);
  expect(await peer.ask('MGET', 'new', 'kept')).toBe(`*2\r\n${bulk('5')}${bulk('vw')}`);
});

test('a script sees the current TTL of a key, even if nothing was written since', async () => {
  await peer.ask('SET', 'window', 1, 'PX', 60_000);
  // Not a synchronisation: time has to pass with no request at all, and more of it does no harm.
  await new Promise((resolve) => setTimeout(resolve, 300));
  const left = Number((await evaluate('return redis.call("pttl", KEYS[1])', ['window'])).slice(1));
  expect(left).toBeGreaterThan(0);
  expect(left).toBeLessThan(59_750);
});
test('scripts at every member that count the same key lose nothing', async () => {
  const count = 'return redis.call("set", KEYS[1], (redis.call("get", KEYS[1]) or 0) + 1)';
  const peers = await peersAtEveryMember(1);
  await Promise.all(
    peers.map(async (one) => {
      for (let n = 0; n < 20; n += 1) {
        const replies = await one.pipeline([['EVAL', count, 1, 'tally'], ['PING']]);
        expect(replies).toEqual(['+OK\r\n', '+PONG\r\n']);
      }
    }),
  );
  expect(await peer.ask('GET', 'tally')).toBe(bulk('60'));
});

/** Connects a client to each member `times` times, and closes them after the test. */
async function peersAtEveryMember(times: number): Promise<RedisPeer[]> {
  const members = Array.from({ length: times }, () => cluster.members).flat();
  const peers = await Promise.all(members.map((member) => RedisPeer.connect(member)));
  onTestFinished(() => {
    for (const one of peers) one.end();
  });
  return peers;
}

test.for([
  { database: 1, by: 'KEYS', isEmpty: `#redis.call('keys', 'seat:*') == 0` },
  { database: 2, by: 'SCAN', isEmpty: `#redis.call('scan', 0, 'match', '*at:*')[2] == 0` },
  { database: 3, by: 'DBSIZE', isEmpty: `redis.call('dbsize') == 0` },
])(
  'of scripts that admit a client if $by finds nobody, one admits',
  async ({ database, isEmpty }) => {
    const admit = `if ${isEmpty} then redis.call('set', 'seat:' .. ARGV[1], 1) return 1 end return 0`;
    const peers = await peersAtEveryMember(3);
    await Promise.all(peers.map((one) => one.ask('SELECT', database)));
    const replies = await Promise.all(peers.map((one, at) => one.ask('EVAL', admit, 0, at)));
    expect(replies.sort()).toEqual([...new Array(8).fill(':0\r\n'), ':1\r\n']);
  },
);

test('scripts that list or count keys finish while other keys keep coming', async () => {
  const [own, ...writers] = await peersAtEveryMember(2);
  let isBusy = true;
  const load = writers.map(async (writer, at) => {
    await writer.ask('SELECT', 4);
    for (let n = 0; isBusy; n += 1) await writer.ask('SET', `other:${at}:${n}`, 1, 'PX', 300);
  });
  const purge = `local cursor, deleted = '0', 0
    repeat
      local page = redis.call('scan', cursor, 'match', 'cache:*')
      cursor = page[1]
      for _, key in ipairs(page[2]) do deleted = deleted + redis.call('del', key) end
    until cursor == '0'
    return deleted`;
  const walk = `local cursor, kept = '0', 0
    repeat
      local page = redis.call('scan', cursor)
      cursor = page[1]
      for _, key in ipairs(page[2]) do if key:find('^kept') then kept = kept + 1 end end
    until cursor == '0'
    return kept`;
  await own!.ask('SELECT', 4);
  await own!.ask('MSET', ...Array.from({ length: 1000 }, (_, at) => [`kept:${at}`, 1]).flat());
  for (let round = 0; round < 5; round += 1) {
    await own!.ask('MSET', 'cache:a', 1, 'cache:b', 1, 'cache:c', 1);
    expect(await own!.ask('EVAL', purge, 0)).toBe(':3\r\n');
    expect(await own!.ask('EVAL', walk, 0)).toBe(':1000\r\n');
    expect(await own!.ask('EVAL', `return redis.call('dbsize')`, 0)).toMatch(/^:[1-9]/);
  }
  isBusy = false;
  await Promise.all(load);
});

test('a script deletes keys by pattern while clients at every member keep adding such keys', async () => {
  const [own, ...writers] = await peersAtEveryMember(3);
  let isBusy = true;
  const written: string[] = [];
  const load = writers.map(async (writer, at) => {
    await writer.ask('SELECT', 5);
    for (let n = 0; isBusy; n += 1) {
      expect(await writer.ask('SET', `cache:${at}:${n}`, 1)).toBe('+OK\r\n');
      written.push(`cache:${at}:${n}`);
    }
  });
  const purge = `for _, key in ipairs(redis.call('keys', 'cache:*')) do redis.call('del', key) end return 1`;
  await own!.ask('SELECT', 5);
  for (let round = 0; round < 3; round += 1) {
    await expect.poll(() => written.length).toBeGreaterThan(20);
    const before = written.splice(0);
    expect(await own!.ask('EVAL', purge, 0)).toBe(':1\r\n');
    expect(await own!.ask('EXISTS', ...before)).toBe(':0\r\n');
  }
  isBusy = false;
  await Promise.all(load);
});

test('WATCH notices a key that a script has created and deleted', async () => {
  const [watcher] = await peersAtEveryMember(1);
  await watcher!.ask('WATCH', 'passing');
  await evaluate(`redis.call('set', KEYS[1], 1) redis.call('del', KEYS[1])`, ['passing']);
  const replies = await watcher!.pipeline([
    ['MULTI'],
    ['SET', 'after', 1],
    ['EXEC'],
    ['EXISTS', 'passing'],
  ]);
  expect(replies.slice(-2)).toEqual(['*-1\r\n', ':0\r\n']);
});

test('a script may name keys after random numbers, which differ between calls', async () => {
  const script = `local key = 'r' .. math.random(1e9) .. '-' .. math.random(1e9)
    redis.call('incr', key)
    return key`;
  const keys = new Set();
  for (let call = 0; call < 3; call += 1) keys.add((await evaluate(script)).split('\r\n')[1]);
  expect(await peer.ask('MGET', ...keys)).toBe(`*3\r\n${bulk('1').repeat(3)}`);
});

test('a script may name keys after the time', async () => {
  const script = `local function now() return table.concat(redis.call('time'), '.') end
    local first = now()
    repeat until now() ~= first
    return redis.call('incr', 't' .. first)`;
  expect(await evaluate(script)).toBe(':1\r\n');
});

test('math.randomseed decides the numbers of its own call only', async () => {
  const draw = 'return {math.random(1e9), math.random(1e9)}';
  const both = async () => [await evaluate(`math.randomseed(7) ${draw}`), await evaluate(draw)];
  const [first, second] = [await both(), await both()];
  expect(second[0]).toBe(first[0]);
  expect(second[1]).not.toBe(first[1]);
});

test('a script that crashes Lua fails alone, and scripts that were under way go on', async () => {
  const others = await Promise.all(
    [1, 2, 3].map(async () => RedisPeer.connect(await cluster.follower())),
  );
  // It names no key, so it runs again after each read.
  const reads =
    "for i = 1, 5 do redis.call('incr', 'crash' .. redis.call('incr', 'next')) end return 1";
  const crashes = 'return "crash"';
  const { run } = Lua.prototype;
  const spy = vi.spyOn(Lua.prototype, 'run').mockImplementation(function (this: Lua, job) {
    if (job.source === crashes) throw new RangeError('Maximum call stack size exceeded');
    return run.call(this, job);
  });
  onTestFinished(() => spy.mockRestore());
  const replies = await Promise.all([
    ...others.map((other) => other.ask('EVAL', reads, 0)),
    evaluate(crashes),
  ]);
  for (const other of others) other.end();
  expect(replies).toEqual([
    ...others.map(() => ':1\r\n'),
    expect.stringMatching(/^-ERR the script failed, and nothing was changed: RangeError/),
  ]);
  expect(await peer.ask('GET', 'next')).toBe(bulk('15'));
});
