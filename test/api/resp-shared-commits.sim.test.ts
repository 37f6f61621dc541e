/**
 * Proves that scripts and other optimistic commands share log entries, keep their order, and fail
 * no neighbour; and that the reads of a pipeline share a request.
 * The member is a state machine without a cluster, and its clock stands still.
 */
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MemberGateway, type OpenedApi, openApi } from '../../packages/api/src/index.ts';
import { Lua } from '../../packages/api/src/resp/scripts/lua.ts';
import { KvMachine, put } from '../../packages/kv/src/index.ts';
import { until } from '../tools/until.ts';
import { GatewayDouble, member } from './gateway-double.ts';
import { type Argument, bulk, RedisPeer } from './redis-peer.ts';

const COUNT = "local n = redis.call('incr', KEYS[1]) redis.call('pexpire', KEYS[1], 6e5) return n";
const counting = (key: string) => ['EVAL', COUNT, 1, key];
const times = <T>(length: number, make: (at: number) => T) =>
  Array.from({ length }, (_, at) => make(at));
const numbers = (length: number) => times(length, (at) => `:${at + 1}\r\n`);

let machine: KvMachine;
let api: OpenedApi;
let peers: RedisPeer[];
let peer: RedisPeer;
let now: number;
let index: number;
let entries: number;
/** The mode and the answer of each query. */
let reads: { mode: string; value: unknown }[] = [];
/** Runs before each entry, and may return the code of a refusal. */
let beforeEntry: (text: string) => unknown;

const apply = (command: unknown) => machine.apply(command, { index, time: 0, sessionId: 0 });
function writeElsewhere(key: string, value: string) {
  index += 1;
  apply(put('default', key, value));
}

async function request(asked) {
  if (asked.type === 'Query') {
    const value = machine.query(asked.query);
    reads.push({ mode: asked.mode, value });
    return { type: 'Ok', index, value };
  }
  if (asked.type === 'OpenSession') return { type: 'Ok', index: ++index, value: null };
  const code = await beforeEntry(JSON.stringify(asked));
  if (typeof code === 'string') return { type: 'Refused', code, leader: 1 };
  index += 1;
  entries += 1;
  return { type: 'Ok', index, value: asked.commands?.map(apply) ?? apply(asked.command) };
}

async function connected(count: number) {
  const port = Number(api.address.split(':')[1]);
  const added = await Promise.all(times(count, () => RedisPeer.connect({ port })));
  peers.push(...added);
  await Promise.all(added.map((one) => one.ask('PING')));
  return added;
}

let status;
let clusterTime: () => number;

beforeEach(async () => {
  [machine, peers, now, index] = [new KvMachine(), [], 1, 0];
  machine.setKeyIsolation(true);
  beforeEntry = () => {};
  clusterTime = () => 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  status = { ...new GatewayDouble(request, [member(1, 'a')]).status(), level: 6 };
  const none = () => () => {};
  const gateway = new MemberGateway({
    request,
    status: () => status,
    clusterTimeNow: () => clusterTime(),
    watch: none,
    onChange: none,
  });
  api = await openApi({ protocol: 'redis', listen: { host: '127.0.0.1', port: 0 }, gateway });
  [peer] = await connected(1);
  await peer.ask(...counting('warm'));
  [entries, reads] = [0, []];
});
afterEach(async () => {
  vi.restoreAllMocks();
  for (const one of peers) one.end();
  await api.stop();
});

test.each<[string, (at: number) => Argument[][]]>([
  ['scripts', (at) => [counting(`k${at}`)]],
  ['scripts with reads between them', (at) => [['GET', `k${at}`], counting(`k${at}`)]],
  ['scripts that name no keys', () => [['EVAL', "return redis.call('incr', 'n')", 0]]],
  ['calls of GETEX', (at) => [['GETEX', 'warm', 'EX', 100 + at]]],
  ['transactions with a script', (at) => [['MULTI'], counting(`k${at}`), ['EXEC']]],
])('40 pipelined %s share one entry', async (_, commands) => {
  const replies = await peer.pipeline(times(40, commands).flat());
  expect(replies.filter((reply) => reply.startsWith('-'))).toEqual([]);
  expect(entries).toBe(1);
});

test.each([
  ['one key', () => ['hot']],
  ['one key in common', (at) => ['hot', `own${at}`]],
  ['a key each', (at) => [`own${at}`]],
])('scripts of 40 connections with %s share entries', async (_, keysOf) => {
  const others = await connected(40);
  const replies = await Promise.all(
    others.map((one, at) => one.ask('EVAL', COUNT, keysOf(at).length, ...keysOf(at))),
  );
  const isShared = keysOf(0)[0] === 'hot';
  expect(replies.sort()).toEqual(isShared ? numbers(40).sort() : times(40, () => ':1\r\n'));
  expect(entries).toBeLessThanOrEqual(4);
});

test.each([
  ['alone', []],
  ['behind another script', [counting('other')]],
])("a script's PTTL %s counts from the time of a member that has caught up", async (_, before) => {
  clusterTime = () => (reads.some(({ mode }) => mode === 'linearizable') ? 200_000 : 0);
  const asking = ['EVAL', "return redis.call('pttl', KEYS[1])", 1, 'warm'];
  expect((await peer.pipeline([...before, asking])).at(-1)).toBe(':400000\r\n');
});

test('after READONLY, a script that writes a ttl still catches up', async () => {
  clusterTime = () => (reads.some(({ mode }) => mode === 'linearizable') ? 200_000 : 0);
  const copying =
    "local left = redis.call('pttl', KEYS[1]) redis.call('set', 'left', left) return left";
  await peer.ask('READONLY');
  expect(await peer.ask('EVAL', copying, 1, 'warm')).toBe(':400000\r\n');
});

test('a pipeline answers and changes what its commands do one by one', async () => {
  const key = fc.constantFrom('a', 'b', 'c');
  const calls = fc.constantFrom(
    "return redis.call('incr', KEYS[1])",
    "return redis.call('del', KEYS[1])",
    "return redis.call('append', 'b', redis.call('get', KEYS[1]) or 0)",
    "return redis.call('set', KEYS[1], 7, 'px', 5000)",
    "return redis.call('pttl', KEYS[1])",
    "redis.call('set', KEYS[1], 'x') redis.call('incr', KEYS[1])",
    "return {redis.call('dbsize'), #redis.call('keys', '*')}",
  );
  const plain = fc.constantFrom(...['GET', 'DEL', 'INCR', 'PERSIST', 'PTTL', 'STRLEN', 'PFADD']);
  const command = fc.oneof(
    fc.tuple(fc.constant('EVAL'), calls, fc.constant(1), key),
    fc.tuple(plain, key),
    fc.tuple(fc.constant('GETEX'), key, fc.constant('PX'), fc.constantFrom(5000, 9000)),
  );
  async function outcomeOf(send: () => Promise<string[]>) {
    await peer.ask('FLUSHALL');
    const changes: unknown[] = [];
    const end = machine.watch(['watch', 'default', ''], (_, { kind, key, item }) =>
      changes.push([kind, key, item?.value?.toString(), item?.expires]),
    );
    const replies = await send();
    end();
    return { replies, changes };
  }
  await fc.assert(
    fc.asyncProperty(fc.array(command, { minLength: 10, maxLength: 20 }), async (commands) => {
      const alone = () => Array.fromAsync(commands.values().map((one) => peer.ask(...one)));
      expect(await outcomeOf(() => peer.pipeline(commands))).toEqual(await outcomeOf(alone));
    }),
    { numRuns: 40 },
  );
});

test('a script that exceeds a limit writes nothing, and fails no neighbour', async () => {
  const greedy = "redis.call('set', KEYS[1], 50) return string.rep('x', 2e7)";
  const replies = await peer.pipeline([counting('n'), ['EVAL', greedy, 1, 'n'], counting('n')]);
  expect(replies).toEqual([':1\r\n', expect.stringMatching(/^-ERR .* memory/), ':2\r\n']);
});

test('a refused write fails no neighbour, and each script is run a few times at most', async () => {
  const runs = vi.spyOn(Lua.prototype, 'run');
  beforeEntry = (text) => (text.includes('"large"') ? 'STATE_LIMIT' : undefined);
  const commands = [...times(30, () => counting('n')), counting('large'), counting('n')];
  const replies = await peer.pipeline(commands);
  expect(replies.splice(30, 1)).toEqual([expect.stringMatching(/^-OOM /)]);
  expect(replies).toEqual(numbers(31));
  expect(runs.mock.calls.length).toBeLessThanOrEqual(3 * commands.length);
});

test.each([[['SET', 'a', 1]], [counting('a')]])(
  'after TRYAGAIN for %j, the rest of the batch has no effect',
  async (first) => {
    beforeEntry = (text) => (text.includes('"a"') ? 'STOPPING' : undefined);
    const replies = await peer.pipeline([first, counting('b'), ['SET', 'c', 1]]);
    expect(replies).toEqual(times(3, () => expect.stringMatching(/^-TRYAGAIN /)));
    expect(await peer.ask('EXISTS', 'a', 'b', 'c')).toBe(':0\r\n');
  },
);

test('a script reads a large value many times, or exceeds a limit and writes nothing', async () => {
  await peer.ask('SET', 'large', 'x'.repeat(500_000));
  const script = (body: string) => ['EVAL', `redis.call('incr', 'n') ${body} return 0`, 0];
  const rereads = (count: number) =>
    script(`for i = 1, ${count} do redis.call('get', 'large') end`);
  expect(await peer.ask(...rereads(20))).toBe(':0\r\n');
  for (const tooMuch of [rereads(1000), script(`redis.call('mget'${", 'large'".repeat(20)})`)])
    expect(await peer.ask(...tooMuch)).toMatch(/^-ERR .* nothing was changed/);
  const queued = [rereads(1), ...times(20, () => ['GET', 'large'])];
  expect((await peer.pipeline([['MULTI'], ...queued, ['EXEC']])).at(-1)).toMatch(/^-EXECABORT /);
  expect(await peer.ask('GET', 'n')).toBe(bulk('1'));
});

test('a script whose key keeps changing fails at its own time limit, and ends its batch', async () => {
  beforeEntry = (text) => {
    if (!text.includes('"busy"')) return;
    writeElsewhere('busy', '0');
    now += 1000;
  };
  const replies = await peer.pipeline([
    counting('n'),
    counting('busy'),
    counting('n'),
    ['SET', 'n', 9],
  ]);
  expect(replies).toEqual([':1\r\n', ...times(3, () => expect.stringMatching(/^-TRYAGAIN /))]);
  expect(await peer.ask('GET', 'n')).toBe(bulk('1'));
  expect(await peer.ask('GET', 'busy')).toBe(bulk('0'));
});

test('a write that comes before the commit is seen, whichever script has read its key', async () => {
  beforeEntry = () => {
    beforeEntry = () => {};
    writeElsewhere('m', '10');
  };
  const replies = await peer.pipeline([counting('n'), counting('m'), ['GET', 'm'], counting('n')]);
  expect(replies).toEqual([':1\r\n', ':11\r\n', bulk('11'), ':2\r\n']);
});

test('a pipeline that waits for a key holds up no script on its other keys', async () => {
  const [holder, waiter] = await connected(2);
  const gate = Promise.withResolvers<void>();
  let isHeld = false;
  beforeEntry = (text) => {
    if (!text.includes('"slow"')) return undefined;
    isHeld = true;
    return gate.promise;
  };
  const held = holder.ask(...counting('slow'));
  await until('the commit', () => isHeld);
  const waiting = waiter.pipeline([counting('n'), counting('slow'), counting('m')]);
  await until('the first script', () => entries > 0);
  expect(await peer.ask(...counting('m'))).toBe(':1\r\n');
  gate.resolve();
  expect([await held, ...(await waiting)]).toEqual([':1\r\n', ':1\r\n', ':2\r\n', ':2\r\n']);
});

test('slow scripts do not add up to one long pause', async () => {
  const { run } = Lua.prototype;
  vi.spyOn(Lua.prototype, 'run').mockImplementation(function (this: Lua, job) {
    const result = run.call(this, job);
    now += 300;
    return result;
  });
  expect(await peer.pipeline(times(20, () => counting('n')))).toEqual(numbers(20));
  expect(entries).toBe(20);
});

test('transactions that fail on large values are aborted, also in one entry', async () => {
  const others = await connected(12);
  await Promise.all(others.map((one) => one.ask('WATCH', 'large')));
  writeElsewhere('large', 'x'.repeat(1_000_000));
  const commands = [['MULTI'], ['SET', 'n', 1], ['EXEC']];
  const replies = await Promise.all(others.map((one) => one.pipeline(commands)));
  expect(replies.map((three) => three[2])).toEqual(times(12, () => '*-1\r\n'));
  expect(entries).toBeLessThan(12);
});

test('a transaction whose script only reads is aborted if a watched key has changed', async () => {
  await peer.ask('WATCH', 'watched');
  writeElsewhere('watched', 'changed');
  const reading = ['EVAL', "return redis.call('get', KEYS[1])", 1, 'warm'];
  expect((await peer.pipeline([['MULTI'], reading, ['EXEC']]))[2]).toBe('*-1\r\n');
});

test('the reads of a pipeline share one request, which stale reads do not join', async () => {
  const three = [['GET', 'warm'], ['PING'], ['PFCOUNT', 'warm']];
  const replies = await peer.pipeline(times(30, () => three).flat());
  const expected = [bulk('1'), '+PONG\r\n', expect.stringMatching(/^-WRONGTYPE /)];
  expect(replies).toEqual(times(30, () => expected).flat());
  expect(reads.splice(0).map(({ mode }) => mode)).toEqual(['linearizable']);

  await peer.pipeline([['READONLY'], ['GET', 'warm'], ['READWRITE'], ['GET', 'warm']]);
  expect(reads.map(({ mode }) => mode)).toEqual(['stale', 'linearizable']);
});

test('large values are read a few at a time, after one round with the majority', async () => {
  const value = 'x'.repeat(200_000);
  writeElsewhere('large', value);
  const replies = await peer.pipeline(times(6, () => ['GET', 'large']));
  expect(replies.map((reply) => reply === bulk(value))).toEqual(times(6, () => true));
  expect(reads.map(({ mode }) => mode)).toEqual(['linearizable', 'stale', 'stale']);
});

test('STRLEN fetches no text, and measures other values as GET returns them', async () => {
  writeElsewhere('large', 'é'.repeat(100_000));
  apply(put('default', 'list', [1, 'a']));
  const replies = await peer.pipeline(['large', 'list', 'absent'].map((key) => ['STRLEN', key]));
  expect(replies).toEqual([':200000\r\n', ':7\r\n', ':0\r\n']);
  expect(JSON.stringify(reads).length).toBeLessThan(500);
});

test('a command behind a script reads the clock once the script has run', async () => {
  let date = 1_000_000;
  vi.spyOn(Date, 'now').mockImplementation(() => date);
  beforeEntry = () => {
    date += 1000;
  };
  const replies = await peer.pipeline([
    counting('slow'),
    ['SET', 'dated', 'v', 'pxat', 1_060_000],
    ['PTTL', 'dated'],
    counting('slow'),
    ['TIME'],
  ]);
  expect(replies[2]).toBe(':59000\r\n');
  expect(replies[4]).toContain(bulk(`${date / 1000}`));
});

test('the rings of a small request cannot fill the memory', () => {
  expect(machine.query(['each', [['ring', 'default', 'r']]])).toMatchObject({ status: 'refused' });
});

test.each<[string, Argument[][]]>([
  ['WATCH of a missing key', [['WATCH', 'new'], ['MULTI'], ['SET', 'new', 1], ['EXEC']]],
  ['a script that counts', [['EVAL', "return redis.call('set', 'new', redis.call('dbsize'))", 0]]],
])('below feature level 6, %s is refused with the remedy', async (_, commands) => {
  machine.setKeyIsolation(false);
  status.level = 5;
  let reply = '';
  for (const command of commands) reply = await peer.ask(...command);
  expect(reply).toMatch(/^-ERR this needs feature level 6.*npx seedraft level raise/);
  expect(await peer.ask('EXISTS', 'new')).toMatch(/^:0/);
});
