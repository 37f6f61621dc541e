/**
 * Proves: a watch hears whole entries after its index and nothing after its end, and a client's
 * watch ends with exactly one reply. Real half-applied batches: the scenario watch-amid-a-batch.
 */

import { expect, test } from 'vitest';
import { KvMachine, put, watch } from '../../packages/kv/src/index.ts';
import { ClientWatches } from '../../packages/replica/src/index.ts';
import { Watches } from '../../packages/replica/src/state/watches.ts';

function member() {
  const machine = new KvMachine();
  const progress = { index: 0, startedIndex: 0 };
  const watches = new Watches(machine, progress);
  const write = (index, key) => {
    progress.startedIndex = index;
    machine.apply(put('', key, 1), { index, time: 0, sessionId: 0 });
  };
  const begin = (onLost = () => {}) => {
    const heard = [];
    const onChange = (index, { key }) => heard.push(`${index} ${key}`);
    return { heard, ...watches.begin(watch(''), { onChange, onLost }) };
  };
  return { watches, write, begin };
}

test('a watch that begins in the middle of an entry gets none of it, and reports that', () => {
  const { write, begin } = member();
  const early = begin();
  write(1, 'a');
  const late = begin();
  write(1, 'b');
  write(2, 'c');

  expect(early).toMatchObject({ index: 0, heard: ['1 a', '1 b', '2 c'] });
  expect(late).toMatchObject({ index: 1, heard: ['2 c'] });
});

test('a lost watch gets no more events, even if the state machine has kept it', () => {
  const { watches, write, begin } = member();
  let again;
  const lost = begin(() => {
    again = begin();
  });
  watches.loseAll();
  write(1, 'a');

  expect([lost.heard, again.heard]).toEqual([[], ['1 a']]);
});

test('watches that share their functions end one by one', () => {
  const { watches, begin } = member();
  let losses = 0;
  const onLost = () => (losses += 1);
  const [first] = [begin(onLost), begin(onLost), begin(onLost)];
  first.cancel();
  first.cancel();
  watches.loseAll();

  expect(losses).toBe(2);
});

test("a client's watch ends with one reply, whatever ends it", () => {
  const { watches, write } = member();
  const frames = [];
  const connection = {
    event: (requestId, index) => {
      if (requestId === 4 && index > 0) return 'WATCH_LOST';
      frames.push(`${requestId} event ${index}`);
      return null;
    },
    reply: (requestId, reply) => frames.push(`${requestId} ${reply.code ?? reply.type}`),
  };
  const replica = {
    watches,
    whyWrong: null,
    lag: { admitWatch: () => true },
    appliedIndex: 0,
    raft: { leader: 1 },
  };
  const client = new ClientWatches(replica, connection, 3);

  client.begin(1, ['get', '', '']);
  for (const requestId of [2, 3, 4, 5]) client.begin(requestId, watch(''));
  client.cancel(2);
  client.cancel(2);
  write(1, 'a');
  watches.loseAll();
  write(2, 'b');

  expect(frames).toEqual([
    '1 BAD_REQUEST',
    '2 event 0',
    '3 event 0',
    '4 event 0',
    '5 BAD_REQUEST',
    '2 Ok',
    '3 event 1',
    '4 WATCH_LOST',
    '3 WATCH_LOST',
  ]);
});
