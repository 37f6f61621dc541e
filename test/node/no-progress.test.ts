/** Proves that NO_PROGRESS names a state that has stalled, and never one that is merely old. */
import { expect, test } from 'vitest';
import { watchProgress } from '../../packages/node/src/health/no-progress.ts';
import { RowTable } from '../../packages/replica/src/rows/row-table.ts';
import { RowsCluster } from '../replica/rows-cluster.ts';

/** Returns the subjects that are reported after `seconds`, with one check every `step` seconds. */
function reportedAfter(seconds, heldAt, step = 1) {
  let second = 0;
  const replica = { id: 1, heldStates: () => heldAt(second) };
  const check = watchProgress(replica, { now: () => second * 1000 }, 1000);
  for (; second < seconds; second += step) check();
  return [...check().keys()];
}

const repair = (rest) => [{ name: 'repair', member: 1, ...rest }];

test.each([
  ['stands still', 30, () => repair(), ['repair 1']],
  ['has not stood still for long', 29, () => repair(), []],
  ['is slow', 3600, (second) => repair({ progress: Math.floor(second / 20) }), []],
  ['has ended in between', 50, (second) => (second === 25 ? [] : repair()), []],
])('a state that %s', (_, seconds, heldAt, subjects) => {
  expect(reportedAfter(seconds, heldAt)).toEqual(subjects);
});

test('damaged rows hide no other state', () => {
  function* held() {
    yield* repair();
    throw new Error('damaged');
  }
  expect(reportedAfter(30, held)).toEqual(['repair 1']);
});

test('a pause of the process is no stall', () => {
  expect(reportedAfter(600, () => repair(), 300)).toEqual([]);
});

test('a long scan is progress for what waits behind it, and many short ones are not', () => {
  let answer;
  const rows = new RowTable({}, { read: (_view, _from, _before, take) => (answer = take) }, 0, []);
  const scan = (pages) => {
    rows.load([{ from: 'a', before: 'z' }]);
    for (let page = 1; page <= pages; page += 1) answer([], page === pages);
    rows.unload();
    return rows.scanProgress;
  };
  expect([40, 40, 40, 200].map(scan)).toEqual([0, 0, 0, 3]);
});

test('a leader reports a follower that takes no chunks, but not one that is down', () => {
  const cluster = new RowsCluster({ members: 3 });
  const check = watchProgress(cluster.replica(1), { now: () => cluster.now }, 300);
  const watch = (seconds) => {
    for (let n = 0; n < seconds; n += 1) check(cluster.wait(1000));
    return [...check().values()];
  };
  cluster.crash(3);
  cluster.wait(2000);
  for (const value of [1, 2]) cluster.write(['put', 'n', 'key', value]);
  cluster.call(1, { type: 'Snapshot' });
  expect(watch(35)).toEqual([]);

  cluster.passes = ({ type }) => type !== 'InstallSnapshot';
  cluster.start(3);
  expect(watch(35)).toEqual([
    expect.stringMatching(/^Member 3 has made no progress in the state "sending a snapshot"/),
  ]);
  cluster.heal();
  expect(watch(2)).toEqual([]);
});
