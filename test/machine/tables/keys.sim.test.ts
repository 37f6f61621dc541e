/** Proves: a command with an idempotency key runs once, and its answer is kept for 24 hours. */
import { defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState } from '../../../packages/machine/src/index.ts';
import { addToCount } from '../../../packages/machine/src/tables/built-in/tables.ts';
import { describeBuiltInSize } from '../../../packages/node/src/health/tables.ts';
import { Alone, Disk, handlers } from './alone.ts';

const DAY = 86_400_000;
const caller = encodeState({ id: 'ada' });
const keyed = (key, name, input, scope = '') => ({
  call: encodeRequest(name, input),
  key: [scope, key],
});

function start(version = 1) {
  const outside = { runs: 0, fails: true };
  const definition = defineMachine({
    version,
    state: () => ({ rows: table().unique('value', (row) => row), count: 0 }),
    commands: handlers({
      add: (state) => ++state.count,
      set: ({ rows }, [key, value]) => void rows.set(key, value),
      remove: ({ rows }, key) => rows.delete(key),
      refuse: (state) => reject('NO', ++state.count + outside.runs++),
      fail(state) {
        state.count += 1;
        if (outside.fails) throw new Error('once');
      },
      large: (_, length) => 'x'.repeat(length),
    }),
    queries: { count: ({ count }) => count },
  });
  return { machine: new Alone(definition, new Disk()), outside, definition };
}

test('a repeat gets the first answer: in the same entry, before that is applied, and after a restore', () => {
  const { machine } = start();
  const add = keyed('k', 'add');
  expect(machine.evaluate([add, add], [add])).toEqual([[1, 1], [1]]);
  machine.apply();
  machine.restore(machine.chunks());
  expect([machine.send(add), machine.query('count')]).toEqual([1, 1]);
  expect(machine.send(keyed('k', 'add', undefined, 'other'))).toBe(2);
  expect(machine.send(keyed('k', 'add', 1))).toMatchObject({ rejected: 'KEY_REUSED' });
  expect(machine.send(keyed('k', 'refuse'))).toMatchObject({ rejected: 'KEY_REUSED' });
});

test('the key of an entry that is discarded is free again', () => {
  const { machine } = start();
  machine.evaluate([keyed('k', 'add')]);
  machine.discard(0);
  expect([machine.send(keyed('k', 'add')), machine.query('count')]).toEqual([1, 1]);
});

test('a rejection, an exception and a duplicate are kept too, and change nothing else', () => {
  const { machine, outside } = start();
  machine.command('set', [1, 'taken']);
  const all = [keyed('a', 'refuse'), keyed('b', 'fail'), keyed('c', 'set', [2, 'taken'])];
  const first = all.map((one) => machine.send(one));
  expect(first.map(({ rejected }) => rejected)).toEqual(['NO', 'MACHINE_ERROR', 'DUPLICATE_KEY']);

  outside.fails = false;
  machine.command('remove', 1);
  expect(all.map((one) => machine.send(one))).toEqual(first);
  expect([outside.runs, machine.query('count')]).toEqual([1, 0]);
});

test('a full state takes no key, unless its command frees room or has run before', () => {
  const { machine } = start();
  machine.command('set', [1, 'row']);
  machine.send(keyed('old', 'add'));
  machine.isFull = true;
  for (const name of ['add', 'refuse', 'fail'])
    expect(machine.send(keyed('new', name))).toMatchObject({ rejected: 'STATE_LIMIT' });
  expect([keyed('old', 'add'), keyed('gone', 'remove', 1)].map((one) => machine.send(one))).toEqual(
    [1, true],
  );
  machine.isFull = false;
  expect(machine.send(keyed('new', 'add'))).toBe(2);
});

test('a key expires after 24 hours, under a new leader too, and leaves no row', () => {
  const { machine } = start();
  machine.command('add');
  const bytes = machine.machine.size();
  for (const half of ['a', 'b'])
    machine.evaluate(Array.from({ length: 300 }, (_, n) => keyed(half + n, 'large', n)));
  machine.apply();
  machine.send(keyed('k', 'add'));
  machine.restart();

  machine.tick(DAY - 1);
  expect(machine.settle()).toBe(0);
  expect(machine.send(keyed('k', 'add'))).toBe(2);
  machine.date += 1;
  expect(machine.settle()).toBeGreaterThan(1);
  // Only the row that counts the idempotency keys is left over.
  expect(machine.machine.size() - bytes).toBeLessThan(30);
  expect(machine.send(keyed('k', 'add'))).toBe(3);
});

test('keys with large answers expire in steps, each of which reads little', () => {
  const { machine } = start();
  for (let n = 0; n < 40; n += 1) machine.send(keyed(`k${n}`, 'large', 1 << 20));
  machine.date += DAY;
  for (let ticks = 0; ticks < 40; ticks += 1) machine.tick();
  expect([machine.failures, machine.machine.size() < 1000]).toEqual([[], true]);
});

test('keys outlive the switch to a later version', () => {
  const { machine } = start();
  machine.send(keyed('k', 'add'));
  machine.restart(start(2).definition);
  expect(machine.dryRun()).toBe('passed');
  machine.tick();
  expect(machine.send(keyed('k', 'add'))).toBe(1);
});

test('an entry holds each answer twice, and still fits', () => {
  const { machine } = start();
  machine.maxBytes = 200_000;
  const [results] = machine.evaluate([1, 2, 3].map((n) => keyed(`k${n}`, 'large', 35_000)));
  expect(results.map((one) => one.rejected)).toEqual([undefined, undefined, 'TRY_AGAIN']);
  machine.apply();
  expect(machine.send(keyed('k3', 'large', 35_000))).toHaveLength(35_000);
  expect(machine.send(keyed('k4', 'large', 100_000))).toMatchObject({ rejected: 'LIMIT_EXCEEDED' });
});

test('a timeout between a command and its key loses neither', () => {
  const { machine } = start();
  machine.command('add');
  const { executor } = machine.machine;
  const TIMEOUT = Symbol('timeout');
  let struck = 0;
  executor.around = (task, run) => {
    if (task.kind === 'bookkeeping' && struck++ === 0) throw TIMEOUT;
    return run();
  };
  machine.inTime = (action) => {
    try {
      action();
      return true;
    } catch (thrown) {
      if (thrown !== TIMEOUT) throw thrown;
      return false;
    }
  };
  expect([machine.send(keyed('k', 'add')), machine.send(keyed('k', 'add')), struck]).toEqual([
    2, 2, 2,
  ]);
});

test('a caller with 100,000 keys is refused a further one, and others are not', () => {
  const { machine } = start();
  const fill = {
    kind: 'bookkeeping',
    mode: 'write',
    run: (_, one) => addToCount(one, ['keys', ':ada'], 99_999),
  };
  const { writes } = machine.machine.executor.run(fill, {
    view: machine.machine.rows,
    maxBytes: Infinity,
  });
  machine.machine.evaluation.write([machine.date, ...writes.flat()], 1);

  const of = (scope, key) => machine.send({ ...keyed(key, 'add', undefined, scope), caller });
  expect([
    of(':ada', 'last'),
    of(':ada', 'more').rejected,
    of(':ada', 'last'),
    of(':bob', 'more'),
  ]).toEqual([1, 'TOO_MANY_KEYS', 1, 2]);
});

test.each([
  ['long keys', (n) => keyed(`${n}`.padEnd(255), 'refuse', undefined, ':guest'), 0.25],
  ['large answers', (n) => keyed(`${n}`, 'large', 5000, ':guest'), 0.25],
  ['an id for each rejection', (n) => keyed('k'.repeat(255), 'refuse', undefined, `:${n}`), 0.6],
])('a guest with %s leaves room for others, until its keys expire', (_, nth, share) => {
  const { machine } = start();
  machine.maxStateBytes = 200_000;
  const send = (call) => machine.send({ ...call, caller });
  let kept = 0;
  while (kept < 400 && send(nth(kept)).rejected !== 'TOO_MANY_KEYS') kept += 1;
  expect(machine.machine.size()).toBeLessThan(share * machine.maxStateBytes);
  const { keys, keyBytes } = machine.machine.evaluation.builtIn();
  expect([keys, keyBytes > 30_000]).toEqual([kept, true]);
  expect(describeBuiltInSize(machine.machine)).toEqual([
    expect.stringContaining('idempotency keys'),
  ]);

  expect(send(nth(0)).rejected).not.toBe('TOO_MANY_KEYS');
  expect(send(keyed('k', 'set', [1, 'row'], ':ada'))).toBeUndefined();
  expect(send(keyed('frees room', 'remove', 1, ':guest'))).toBe(true);
  machine.date += DAY;
  machine.settle();
  expect(send(nth(kept)).rejected).not.toBe('TOO_MANY_KEYS');
});

test('a size that 0.4.0 has left behind after deleting the keys does not count', () => {
  const { machine } = start();
  machine.maxStateBytes = 200_000;
  const { writes } = machine.machine.executor.run(
    {
      kind: 'bookkeeping',
      mode: 'write',
      run: (_, one) => addToCount(one, ['key bytes', ''], 1e9),
    },
    { view: machine.machine.rows, maxBytes: Infinity },
  );
  machine.machine.evaluation.write([machine.date, ...writes.flat()], 1);
  expect(['a', 'b'].map((key) => machine.send(keyed(key, 'add')))).toEqual([1, 2]);
});
