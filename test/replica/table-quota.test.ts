/** Proves that idempotency keys and timers are bounded by the lowest state limit of the voters. */
import { defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState } from '../../packages/machine/src/index.ts';
import { NO_SESSION, TableCluster } from './table-cluster.ts';

const LIMIT = 200_000;

const definition = defineMachine({
  state: () => ({ rows: table(), dueAt: null }),
  commands: {
    refuse: () => reject('NO', 'x'.repeat(1000)),
    begin(state, _, { time }) {
      state.dueAt = time;
    },
    clear: ({ rows }) => rows.clear(),
  },
  timers: {
    grow: {
      at: ({ dueAt }) => dueAt ?? undefined,
      run(state, { time }) {
        state.dueAt = time + 1;
        state.rows.set(time, new Uint8Array(2000));
      },
    },
  },
});

test("a caller's keys take about a fifth of a follower's limit", () => {
  const cluster = new TableCluster(definition);
  cluster.replica(3).peers.setLimit({ bytes: LIMIT, heapBytes: Number.MAX_SAFE_INTEGER });
  cluster.introduce();
  const codes = Array.from({ length: 40 }, (_, n) => {
    const command = { call: encodeRequest('refuse'), caller: encodeState({}), key: [':', `${n}`] };
    return cluster.call(1, { type: 'Command', ...NO_SESSION, command }).value[1];
  });
  expect([codes[25], codes[35]]).toEqual(['NO', 'TOO_MANY_KEYS']);
});

test('a timer stops a little beyond the limit, and goes on when there is room', () => {
  const cluster = new TableCluster(definition, { members: 1, maxStateBytes: LIMIT });
  const size = () => cluster.member(1).machine.size();
  cluster.command('begin');
  cluster.until(() => size() > 1.1 * LIMIT);
  cluster.run(1000);
  expect(size()).toBeLessThan(1.2 * LIMIT);
  cluster.command('clear');
  expect(size()).toBeLessThan(10_000);
  cluster.until(() => size() > 10_000);
});
