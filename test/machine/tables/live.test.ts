/**
 * Proves: a subscriber has the current result of its own caller, and only a write to what a query
 * has read runs it.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { encodeAnswer, encodeRequest, LiveQuery } from '../../../packages/machine/src/index.ts';
import { Alone, anything, resultOf } from './alone.ts';
import { Serving } from './serving.ts';

test('a write runs only the queries that have read its row or its range', () => {
  const member = new Serving();
  member.command('fill', 100);
  for (let from = 0; from < 200; from += 20) member.follow('range', { from, limit: 2 });
  member.follow('get', [101]);
  expect(member.flush()).toBe(11);

  const runsAfterSet = (key) => member.runsAfter('set', [key, -1]);
  expect([40, 41, 42, 43, 101, 'a'].map(runsAfterSet)).toEqual([1, 1, 0, 0, 2, 0]);
  expect(member.runsAfter('other', 40)).toBe(0);
});

test('an iterator helper reads only as far as it goes', () => {
  const member = new Serving();
  member.command('fill', 100);
  const { results } = member.follow('firstOdd');
  member.flush();
  expect([3, 1].map((key) => member.runsAfter('set', [key, 7]))).toEqual([0, 1]);
  expect(results).toEqual([1, 7]);
});

test('a query with more than 1,000 single reads still sees each of them change', () => {
  const member = new Serving();
  const { results } = member.follow(
    'get',
    Array.from({ length: 1100 }, (_, n) => n),
  );
  member.flush();
  expect([0, 1099, 1100].map((key) => member.runsAfter('set', [key, 1]))).toEqual([1, 1, 0]);
  expect([member.runsAfter('other', 5), results.length]).toEqual([0, 3]);
});

test('callers share one run until the query reads its caller', () => {
  const member = new Serving();
  const all = ['ada', 'bob', 'ada', undefined].map((id) => member.follow('who', null, id));
  expect([member.flush(), member.runsAfter('set', [1, 1])]).toEqual([1, 1]);
  expect([member.runsAfter('hide', true), member.runsAfter('set', [2, 1])]).toEqual([3, 3]);
  expect(all[1].results).toEqual([0, 1, ['bob', 1], ['bob', 2]]);
  expect(all[3].results).toEqual([0, 1, [undefined, 1], [undefined, 2]]);
});

test('a subscriber whose token has come to stand for another caller gets no further result', async () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  let role = 'admin';
  const member = new Alone(
    defineMachine({
      state: () => ({ rows: table(), count: 0 }),
      caller: { schema: anything, fromToken: () => ({ id: 'ada', role }) },
      commands: { add: (state) => ++state.count },
      queries: { seen: ({ count }, _, { caller }) => `${caller.role} ${count}` },
    }),
  );
  const results = [];
  const query = { call: encodeRequest('seen'), token: 'token', after: 0 };
  onTestFinished(member.machine.watch(query, (_, answer) => results.push(resultOf(answer))));
  for (const next of ['admin', 'guest']) {
    role = next;
    await vi.advanceTimersByTimeAsync(1001);
    member.command('add');
    member.machine.evaluation.live.run(member.machine.evaluation.head().index);
    await vi.advanceTimersByTimeAsync(0);
  }
  expect(results).toMatchObject(['admin 1', { rejected: 'TRY_AGAIN' }]);
});

test('a large result reaches many subscribers in several turns, and those who have waited first', () => {
  const member = new Serving();
  const set = (letter) => member.command('set', [1, letter]);
  const seen = Array(10).fill(0);
  for (const at of seen.keys())
    member.machine.watch({ call: encodeRequest('large'), after: 0 }, () => (seen[at] += 1));
  for (const letter of 'bc') {
    set(letter);
    member.machine.evaluation.live.run(1);
  }
  expect(seen).toEqual(Array(10).fill(1));
  expect([member.flush(), seen.reduce((sum, one) => sum + one)]).toEqual([1, 15]);
});

test('a subscriber waits for its index, and one that reads the time runs again as that moves', () => {
  const member = new Serving();
  const { results } = member.follow('time', null, undefined, 2);
  expect([member.flush(), member.runsAfter('other', 1)]).toEqual([0, 1]);
  member.follow('size');
  member.flush();
  member.tick(1000);
  expect([member.flush(), results[1] - results[0]]).toEqual([1, 1000]);
});

describe('the client', () => {
  function start() {
    const port = {
      last: 0,
      lastIndex: () => port.last,
      open: null,
      begin(open) {
        port.open = open;
        return () => {
          port.open = null;
        };
      },
      read: (_, done) =>
        port.begin({
          kind: 'read',
          answer: (index, value) => done({ index, value: encodeAnswer(value) }),
        }),
      watch: ({ after }, onEvent, lose) =>
        port.begin({
          kind: 'watch',
          after,
          lose,
          answer: (index, value) => onEvent(index, encodeAnswer(value)),
        }),
      after: (delay, end) => port.begin({ kind: 'wait', delay, end }),
    };
    const query = new LiveQuery(port, ['size'], undefined, () => {});
    const take = () => {
      const taken = query.take();
      return taken && resultOf(taken.value);
    };
    return { port, take };
  }

  test('keeps only the latest result, and none that it has given before', () => {
    const { port, take } = start();
    port.open.answer(5, 'a');
    expect([take(), port.open.after]).toEqual(['a', 5]);
    port.open.answer(5, 'a');
    expect(take()).toBe(undefined);
    port.open.answer(6, 'b');
    port.open.answer(7, 'c');
    expect([take(), take()]).toEqual(['c', undefined]);
  });

  test('gives no result from before its last command', () => {
    const { port, take } = start();
    port.open.answer(5, 'a');
    port.last = 7;
    expect([take(), port.open.kind, port.open.after]).toEqual([undefined, 'watch', 7]);
    port.open.answer(7, 'b');
    port.last = 8;
    expect([take(), port.open.kind]).toEqual([undefined, 'read']);
    port.open.answer(8, 'b');
    expect(take()).toBe('b');
  });

  test('backs off while watches are lost without a result', () => {
    const { port } = start();
    const delays = [false, false, false, true].map((hasResult) => {
      port.open.answer(1, 'a');
      if (hasResult) port.open.answer(1, 'a');
      port.open.lose(null);
      const { delay, end } = port.open;
      end();
      return delay;
    });
    expect(delays).toEqual([5, 10, 20, 5]);
  });
});

test('a count over many leaves runs again only for a write within what it has counted', () => {
  const member = new Serving();
  member.command('fill', 600);
  const { results } = member.follow('count', { from: 100, before: 1000 });
  member.follow('count', { from: 100, limit: 200 });
  member.flush();
  const runs = [99, 1001, 999, 499, 497].map((key) => member.runsAfter('set', [key, 1]));
  expect([runs, results]).toEqual([
    [0, 0, 1, 1, 2],
    [450, 451, 452, 453],
  ]);
});
