/** Proves that commands wait for a write that is under way, and that nothing waits for long. */
import { expect, test } from 'vitest';
import { RequestQueue } from '../../packages/node/src/driver/request-queue.ts';

function queueOf(...types) {
  const queue = new RequestQueue();
  for (const [requestId, type] of types.entries()) queue.add({ requestId, request: { type } });
  return queue;
}

test('commands leave together, and once, when the write has ended', () => {
  const queue = queueOf('Command', 'Command');
  expect(queue.take(101, 100)).toEqual([]);
  expect(queue.take(102)).toHaveLength(2);
  expect(queue.take(103)).toEqual([]);
  expect(queue.dueAt).toBe(Infinity);
});

test('a write that does not end holds commands only until the announced time', () => {
  const queue = queueOf('Command');
  expect(queue.take(101, 100)).toEqual([]);
  expect(queue.dueAt).toBeLessThan(Infinity);
  expect(queue.take(queue.dueAt, 100)).toHaveLength(1);
});

test.each(['Query', 'Batch', 'Pause'])('a %s neither waits nor overtakes a command', (type) => {
  const taken = queueOf('Command', type).take(101, 100);
  expect(taken.map(({ request }) => request.type)).toEqual(['Command', type]);
});

test('a large group does not wait', () => {
  expect(queueOf(...Array(1000).fill('Command')).take(101, 100)).toHaveLength(1000);
});
