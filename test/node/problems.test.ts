/**
 * Proves that a member's problems are logged once when they begin and once when they end, and are
 * listed while they last.
 */
import { expect, test } from 'vitest';
import { eventLog } from '../../packages/node/src/runtime/events.ts';
import { Problems } from '../../packages/node/src/runtime/problems.ts';

/** A manual clock that runs due timers on request. */
function subject() {
  const due = new Set();
  let now = 0;
  const clock = {
    now: () => now,
    after(_delay, action) {
      due.add(action);
      return () => due.delete(action);
    },
  };
  const events = [];
  const problems = new Problems(
    clock as never,
    eventLog((event) => events.push(event)),
  );
  const pass = (ms = 1000) => {
    now += ms;
    const actions = [...due];
    due.clear();
    for (const action of actions) action();
  };
  return { problems, events, pass, due };
}

test('a problem is logged when it begins, when its message changes, and when it is over', () => {
  const { problems, events } = subject();
  problems.raise('DAMAGED', 'a', 'one');
  problems.raise('DAMAGED', 'a', 'one');
  problems.raise('DAMAGED', 'b', 'two');
  const [{ since }] = problems.list();
  problems.raise('DAMAGED', 'a', 'three');
  expect(problems.list()).toMatchObject([
    { code: 'DAMAGED', subject: 'a', sentence: 'three', since },
    { subject: 'b', sentence: 'two' },
  ]);
  problems.clear('DAMAGED', 'a');
  problems.clear('DAMAGED', 'a');
  expect(problems.list()).toMatchObject([{ subject: 'b' }]);
  expect(events.map(({ type, subject, sentence }) => [type, subject, sentence])).toEqual([
    ['ProblemRaised', 'a', 'one'],
    ['ProblemRaised', 'b', 'two'],
    ['ProblemRaised', 'a', 'three'],
    ['ProblemCleared', 'a', 'three'],
  ]);
});

test('members that start together are listed as unreachable at once, but logged only if it lasts', () => {
  const { problems, events, pass } = subject();
  let founding = 'waits for n2';
  problems.watch('FOUNDING', () => founding);
  problems.raise('PEER_UNREACHABLE', '2', 'nothing listens there');
  problems.raise('PEER_UNREACHABLE', '3', 'nothing listens there');
  expect(problems.list()).toHaveLength(3);
  pass(2999);
  founding = null;
  pass(2000);
  problems.clear('PEER_UNREACHABLE', '2');
  expect(events).toEqual([]);
  pass(1);
  pass();
  expect(events).toMatchObject([{ type: 'ProblemRaised', subject: '3' }]);
  problems.clear('PEER_UNREACHABLE', '3');
  expect(events).toMatchObject([{}, { type: 'ProblemCleared', subject: '3' }]);
});

test('a watched problem is detected without a query, and polling ends with the stop', () => {
  const { problems, events, pass, due } = subject();
  let state = null;
  problems.watch('NO_LEADER', () => state);
  pass();
  expect(events).toEqual([]);
  state = 'waits for n2';
  pass();
  expect(events).toMatchObject([{ type: 'ProblemRaised', sentence: 'waits for n2' }]);
  state = null;
  expect(problems.list()).toEqual([]);
  expect(events).toHaveLength(2);
  problems.raise('NO_LEADER', 'a', 'one');
  problems.stop();
  expect(due.size).toBe(0);
  problems.clear('NO_LEADER', 'a');
  expect(events.at(-1)).toMatchObject({ type: 'ProblemRaised' });
});
