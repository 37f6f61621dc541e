/** Proves that commands wait for a write that is under way, and that nothing waits for long. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RequestQueue } from '../../packages/node/src/driver/request-queue.ts';

const [OWN, OTHER] = [{}, {}];
const typesOf = (taken) => taken.map(({ request }) => request.type);

function queueOf(...types) {
  const queue = new RequestQueue();
  for (const [requestId, type] of types.entries()) queue.add({ requestId, request: { type } }, OWN);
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

test.each(['Query', 'Batch', 'Pause'])(
  'a %s is handled at once, but after the earlier command of its connection',
  (type) => {
    const taken = queueOf('Command', type).take(101, 100);
    expect(typesOf(taken)).toEqual(['Command', type]);
  },
);

test('a large group does not wait', () => {
  expect(queueOf(...Array(1000).fill('Command')).take(101, 100)).toHaveLength(1000);
});

test('a query overtakes waiting commands of other connections, even if its own sent commands earlier', () => {
  const queue = queueOf(...Array(1000).fill('Command'), 'Query');
  queue.take(101, 100);
  queue.add({ request: { type: 'Command' } }, OTHER);
  for (let n = 0; n < 1000; n += 1) queue.add({ request: { type: 'Query' } }, OWN);
  expect(typesOf(queue.take(101, 100))).toEqual(Array(1000).fill('Query'));
  expect(typesOf(queue.take(queue.dueAt, 100))).toEqual(['Command']);
});

test('each request leaves once, in the order of its connection, and only commands wait', async () => {
  const connections = [OWN, OTHER, {}];
  const request = fc.record({
    type: fc.constantFrom('Command', 'Command', 'Command', 'Query', 'Query', 'Batch'),
    from: fc.nat(connections.length - 1),
  });
  const turn = fc.tuple(fc.array(request, { maxLength: 4 }), fc.option(fc.nat(12)));
  const byConnection = (all) => all.toSorted((a, b) => a.request.from - b.request.from);
  await fc.assert(
    fc.property(fc.array(turn), (turns) => {
      const queue = new RequestQueue();
      const [added, taken] = [[], []];
      for (const [requests, ageOfWrite] of turns) {
        for (const request of requests) {
          added.push({ requestId: added.length, request });
          queue.add(added.at(-1), connections[request.from]);
        }
        taken.push(...queue.take(100, ageOfWrite === null ? undefined : 100 - ageOfWrite));
        const waiting = typesOf(added.filter((one) => !taken.includes(one)));
        expect(waiting.filter((type) => type !== 'Command')).toEqual([]);
        expect(queue.dueAt < Infinity).toBe(waiting.length > 0);
      }
      expect(byConnection([...taken, ...queue.take(100)])).toEqual(byConnection(added));
    }),
  );
});
