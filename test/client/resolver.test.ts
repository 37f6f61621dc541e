/** Proves that lookups never pile up, and that a slow name delays neither others nor its own dials. */
import dns from 'node:dns';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { lookupWhile } from '../../packages/client/src/resolver.ts';

/** The lookups in flight, by name. */
const running = new Map();
let started;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  started = [];
  vi.spyOn(dns, 'lookup').mockImplementation((name, _, done) => {
    started.push(name);
    running.set(name, done);
  });
});
afterEach(() => {
  while (running.size > 0) end([...running.keys()][0], '10.0.0.9');
  vi.runAllTimers();
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Ends a lookup with an address, or with the code of an error. */
function end(name, result) {
  const done = running.get(name);
  running.delete(name);
  if (result.startsWith('E')) done(Object.assign(new Error(result), { code: result }));
  else done(null, [{ address: result, family: 4 }]);
}

function dial(name) {
  const socket = { isOpen: true, result: null };
  lookupWhile(() => socket.isOpen)(name, {}, (error, address) => {
    socket.result = error?.code ?? address;
  });
  return socket;
}

const pass = (ms) => vi.advanceTimersByTimeAsync(ms);

test('dials share a lookup, blame DNS in time, and get a late answer', async () => {
  const first = dial('late');
  await pass(1500);
  const second = dial('late');
  end('late', '10.0.0.1');
  const third = dial('late');
  await pass(0);
  expect([first, second, third].map(({ result }) => result)).toEqual([
    'DNS_TIMEOUT',
    '10.0.0.1',
    '10.0.0.1',
  ]);
  expect(started).toEqual(['late']);
});

test.each([
  ['10.0.0.2', '10.0.0.2'],
  ['EAI_AGAIN', '10.0.0.1'],
  ['ENOTFOUND', 'ENOTFOUND'],
])('the last good address serves until a slow lookup gives %s', async (result, then) => {
  const name = `moving-${result}`;
  dial(name);
  end(name, '10.0.0.1');
  const meanwhile = dial(name);
  await pass(600);
  expect(meanwhile.result).toBe('10.0.0.1');
  end(name, result);
  const later = dial(name);
  await pass(0);
  expect(later.result).toBe(then);
});

test('slow names share one slot, and take turns', async () => {
  for (const name of ['dead-1', 'dead-2', 'sound']) dial(name);
  expect(started).toEqual(['dead-1', 'dead-2']);
  await pass(10_000);
  for (const name of ['dead-1', 'dead-2']) end(name, 'EAI_AGAIN');
  end('sound', '10.0.0.3');
  await pass(2000);

  for (const name of ['dead-1', 'dead-2', 'sound']) dial(name);
  expect([...running.keys()]).toEqual(['dead-1', 'sound']);
  await pass(10_000);
  end('dead-1', 'EAI_AGAIN');
  dial('dead-1');
  expect([...running.keys()]).toEqual(['sound', 'dead-2']);
});

test('no lookup begins for a dial that has ended', () => {
  const sockets = ['one', 'two', 'three'].map(dial);
  for (const socket of sockets) socket.isOpen = false;
  end('one', 'EAI_AGAIN');
  expect(started).toEqual(['one', 'two']);
  dial('three');
  expect(started).toEqual(['one', 'two', 'three']);
});
