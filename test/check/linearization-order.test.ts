/**
 * Proves that the check of a claimed linearization order accepts the order in which the operations
 * really ran. For a wrong order, it names the two operations that contradict each other.
 */
import {
  checkClaimedOrder,
  describe as describeOperation,
  kv,
  type Operation,
  register,
} from 'seedraft/check';
import { describe, expect, test } from 'vitest';

const model = register();

function operation(
  f: 'read' | 'write',
  value: unknown,
  interval: readonly [number, number],
  index: number | null,
): Operation {
  const [invoked, returned] = interval;
  const learned = returned === Infinity ? undefined : f === 'read' ? value : null;
  const input = f === 'read' ? null : value;
  const one = { process: invoked, f, input, output: learned, invoked, returned };
  return index === null ? one : { ...one, witness: { index, read: f === 'read' } };
}

test('the true order is accepted: reads after the write at their index, before the next', () => {
  const history = [
    operation('write', 1, [0, 9], 4),
    operation('read', 1, [1, 2], 4),
    operation('write', 2, [3, 8], 5),
    operation('read', 2, [4, 7], 5),
    operation('read', 1, [5, 6], 4),
  ];
  expect(checkClaimedOrder(history, model)).toEqual({ verdict: 'ok', operations: 5 });
});

test('real-time order: an operation that returned first must be claimed first', () => {
  const early = operation('write', 1, [0, 1], 9);
  const late = operation('write', 2, [2, 3], 8);
  expect(checkClaimedOrder([early, late], model)).toMatchObject({
    verdict: 'illegal',
    rule: 'real-time',
    first: late,
    second: early,
  });
});

test('a read violates real-time order if it returned before the write that it claims to follow began', () => {
  const write = operation('write', 1, [2, 3], 5);
  const read = operation('read', 1, [0, 1], 5);
  expect(checkClaimedOrder([write, read], model)).toMatchObject({
    rule: 'real-time',
    first: write,
  });
});

test('a stale read is impossible in the state it claims, and the writer of that state is named', () => {
  const write = operation('write', 1, [0, 1], 5);
  const read = operation('read', null, [2, 3], 6);
  expect(checkClaimedOrder([write, read], model)).toMatchObject({
    verdict: 'illegal',
    rule: 'output',
    first: write,
    second: read,
    state: '1',
    sentence:
      'read -> null (process 2, event 2) at a read at index 6 is impossible in state 1 ' +
      '(left by write 1 -> ok (process 0, event 0))',
  });
});

test('a large state is shortened in the message', () => {
  const write = operation('write', 'x'.repeat(10_000), [0, 1], 5);
  const verdict = checkClaimedOrder([write, operation('read', null, [2, 3], 6)], model);
  expect(verdict.state).toHaveLength(10_002);
  expect(verdict.sentence).toMatch(/ is impossible in state "x{99} … x{196}" \(left by /);
});

test('two writes at one index are rejected', () => {
  const pair = [operation('write', 1, [0, 1], 5), operation('write', 1, [2, 3], 5)];
  expect(checkClaimedOrder(pair, model)).toMatchObject({
    rule: 'index',
    first: pair[0],
    second: pair[1],
  });
});

describe('undecided, and never a pass', () => {
  test('when a completed operation claims nothing', () => {
    expect(checkClaimedOrder([operation('write', 1, [0, 1], null)], model).verdict).toBe('unknown');
  });

  test('when an operation with an unknown outcome could explain the mismatch, unless it was invoked later', () => {
    const read = operation('read', 1, [2, 3], 5);
    const before = operation('write', 1, [0, Infinity], null);
    const after = operation('write', 1, [4, Infinity], null);
    expect(checkClaimedOrder([before, read], model).verdict).toBe('unknown');
    expect(checkClaimedOrder([read, after], model).verdict).toBe('illegal');
  });
});

test('an unfinished operation that claims a position took effect there', () => {
  const history = [operation('write', 1, [0, Infinity], 3), operation('read', 1, [5, 6], 3)];
  expect(checkClaimedOrder(history, model).verdict).toBe('ok');
});

test('operations are described in the words of the model', () => {
  const swap = { process: 1, f: 'cas', invoked: 0, returned: 1, output: false };
  const input = { key: 'x', expected: null, value: 3 };
  expect(describeOperation(kv(), { ...swap, input })).toBe('cas "x"=null -> 3 -> false');
  const get = { process: 1, f: 'get', input: { key: 'x' }, output: null, invoked: 0, returned: 1 };
  expect(describeOperation(kv(), get)).toBe('get "x" -> null');
});
