/** A frozen view of the rows takes memory and disk space, so there are few, and none is idle. */
import { expect, test } from 'vitest';
import { RowsCluster } from './rows-cluster.ts';

function withState(members, valueBytes = 50) {
  const cluster = new RowsCluster({ members });
  for (let n = 0; n < 40; n += 1) cluster.write(['put', 'n', `key${n}`, 'x'.repeat(valueBytes)]);
  return { cluster, engine: cluster.engines[1] };
}

/** Stops a member, and compacts the leader's log beyond what it has. */
function leaveBehind(cluster, id) {
  cluster.crash(id);
  cluster.wait(2000);
  cluster.write(['put', 'n', `after${id}`, 1]);
  cluster.write(['put', 'n', `after${id}`, 2]);
  cluster.call(1, { type: 'Snapshot' });
}

test('a member that is down gets no view, and catches up when it returns', () => {
  const { cluster, engine } = withState(3);
  leaveBehind(cluster, 3);
  cluster.wait(5000);
  expect(engine.mostViews).toBe(0);
  cluster.start(3);
  cluster.settle();
  expect([cluster.value(3, 'after3'), engine.mostViews]).toEqual([2, 1]);
});

test('an idle leader releases a view after its transfer, and makes another when it needs one', () => {
  const { cluster, engine } = withState(5);
  cluster.crash(5);
  leaveBehind(cluster, 4);
  for (const id of [4, 5]) {
    cluster.start(id);
    cluster.until(() => engine.views.size === 1);
    cluster.wait(1000);
    expect([cluster.value(id, 'after4'), engine.views.size]).toEqual([2, 0]);
  }
});

test('the view of a member that dies during its transfer is released', () => {
  const { cluster, engine } = withState(3);
  leaveBehind(cluster, 3);
  cluster.passes = ({ type, offset }) => type !== 'InstallSnapshot' || offset === 0;
  cluster.start(3);
  cluster.wait(5000);
  expect(engine.views.size).toBe(1);
  cluster.crash(3);
  cluster.wait(2500);
  expect(engine.views.size).toBe(0);

  cluster.heal();
  cluster.start(3);
  cluster.settle();
  expect(cluster.value(3, 'after3')).toBe(2);
});

/** Members 5, 6 and 7 each need a newer snapshot than the one before. */
function threeTransfers(passes) {
  const { cluster, engine } = withState(7, 400);
  const ids = { 5: new Set(), 6: new Set(), 7: new Set() };
  cluster.passes = (message) =>
    message.type !== 'InstallSnapshot' ||
    (ids[message.to].add(message.snapshot.id) && passes(message, cluster));
  for (const id of [5, 6, 7]) {
    leaveBehind(cluster, id);
    cluster.start(id);
    cluster.wait(1000);
  }
  const hasCaughtUp = (id) => cluster.replica(id).appliedIndex === cluster.replica(1).appliedIndex;
  return { cluster, engine, ids, hasCaughtUp };
}

test('a third transfer waits for a view, and ends neither of the running ones', () => {
  const slow = new Set([5, 6, 7]);
  const passedAt = { 5: 0, 6: 0, 7: 0 };
  const { cluster, engine, ids, hasCaughtUp } = threeTransfers(({ to }, { now }) => {
    if (slow.has(to) && now < passedAt[to] + 1000) return false;
    passedAt[to] = now;
    return true;
  });
  cluster.wait(3000);
  expect(Object.values(ids).map(({ size }) => size)).toEqual([1, 1, 0]);

  slow.delete(5);
  slow.delete(7);
  cluster.until(() => hasCaughtUp(7));
  expect([ids[6].size, engine.mostViews]).toEqual([1, 2]);
});

test('members that answer but take nothing do not keep a third from its view', () => {
  const { cluster, engine, hasCaughtUp } = threeTransfers(({ to }) => to === 7);
  cluster.until(() => hasCaughtUp(7));
  expect([hasCaughtUp(5), hasCaughtUp(6), engine.mostViews]).toEqual([false, false, 2]);
});

test('a member that keeps starting its transfer again does not hold its view', () => {
  const { cluster, engine } = withState(3, 400);
  const ids = new Set();
  let restarts = 0;
  cluster.passes = ({ type, offset, snapshot }) =>
    type !== 'InstallSnapshot' || (ids.add(snapshot.id) && offset < 2000);
  leaveBehind(cluster, 3);
  for (; ids.size < 2 && restarts < 20; restarts += 1) {
    cluster.start(3);
    cluster.wait(500);
    cluster.crash(3);
    cluster.write(['put', 'n', 'large', 'x'.repeat(30_000)]);
    cluster.save();
  }
  expect([ids.size, engine.mostViews]).toEqual([2, 1]);
  expect(restarts).toBeGreaterThan(2);
});

test('the slow check reads on at full speed once many writes wait for the end of its view', () => {
  const { cluster, engine } = withState(1);
  cluster.save();
  const step = () => {
    cluster.enter(1, (replica, at) => replica.rowsCheckDue(at, () => {}));
    cluster.wait(200);
    return engine.views.size;
  };
  expect([step(), step()]).toEqual([1, 1]);
  cluster.write(['put', 'n', 'large', 'x'.repeat(30_000)]);
  cluster.save();
  expect(step()).toBe(0);
});
