/** Members of a class without a digest: which differences stop one, and which never do. */
import { expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import {
  COMPARED_ENTRIES,
  ResultHistory,
} from '../../packages/replica/src/guards/result-history.ts';
import { SnapshotHash } from '../../packages/replica/src/guards/snapshot-hash.ts';
import { DIVERGENCES, runClass } from '../soak/class-runs.ts';
import { TestCluster } from './cluster.ts';
import { RowsCluster } from './rows-cluster.ts';
import { NO_SESSION } from './table-cluster.ts';

/** `own` is what differs between members. `noise` is in the snapshot, and is no part of the state. */
class Sum {
  total = 0;
  snapshots = 0;
  constructor(own) {
    this.own = { drawn: 1, unit: '', noise: 0, chunks: 0, ...own };
  }
  apply(command) {
    this.total += command === 'draw' ? this.own.drawn : command;
    return `${this.total}${this.own.unit}`;
  }
  query() {
    return this.total;
  }
  snapshot() {
    this.snapshots += 1;
    const { noise, chunks } = this.own;
    return [{ total: this.total, noise }, ...Array(chunks).fill(0)].values();
  }
  restore([{ total }]) {
    this.total = total;
  }
}

class Edited extends Sum {}

function clusterOf(owns) {
  const machines = {};
  const warnings = [];
  const cluster = new TestCluster({
    members: owns.length,
    raiseLevelAfter: 0,
    tracer: (id) => ({ onOnlyResultsDiffer: (other) => warnings.push(`${id}-${other}`) }),
    own: (id, { facts }) => {
      const { Class = Sum, isOld = false, ...own } = owns[id - 1];
      machines[id] = new Class(own);
      const identity = isOld ? {} : { machineIdentity: 'class:Sum' };
      return { machine: machines[id], facts: (logged) => ({ ...facts(logged), ...identity }) };
    },
  });
  cluster.introduce();
  cluster.settle();
  return {
    cluster,
    machines,
    warnings,
    send: (command, session = NO_SESSION) =>
      cluster.call(cluster.leader(), { type: 'Command', ...session, command }),
    restart(id) {
      cluster.crash(id);
      cluster.start(id);
      cluster.introduce();
    },
    states: () =>
      cluster.members.map(
        ({ death, replica }) => death?.code ?? (replica.dispute ? 'disputed' : 'up'),
      ),
  };
}

const UP = ['up', 'up', 'up'];

test.each([
  ['all is equal', [{}, {}, {}], false],
  ['only the snapshots differ', [{}, {}, { noise: 1 }], false],
  ['only the results differ', [{}, {}, { unit: '€' }], true],
  ['one has other results, and one other snapshots', [{ unit: '€' }, {}, { noise: 1 }], true],
  ['one has other code', [{}, {}, { Class: Edited, drawn: 2 }], false],
])('nobody stops if %s', (_, owns, needsSnapshots) => {
  const { cluster, machines, send, states } = clusterOf(owns);
  for (let n = 0; n < 8; n += 1) {
    send('draw');
    cluster.run(1000);
  }
  expect(states()).toEqual(UP);
  expect([1, 2, 3].flatMap((id) => cluster.replica(id).differences)).toEqual([]);
  expect(cluster.replica(2).comparedIndex).toBeGreaterThan(0);
  expect(machines[1].snapshots > 0).toBe(needsSnapshots);
});

test('results that differ beside equal snapshots are reported once for each pair', () => {
  const { cluster, send, warnings } = clusterOf([{}, {}, { unit: '€' }]);
  for (let n = 0; n < 8; n += 1) {
    send(1);
    cluster.run(1000);
  }
  expect(warnings.sort()).toEqual(['1-3', '2-3', '3-1', '3-2']);
});

test.each([0, 5000])('one wrong result stops its member, with %i more chunks', (chunks) => {
  const { cluster, send, states } = clusterOf([{ chunks }, { chunks }, { chunks, drawn: 2 }]);
  send('draw');
  cluster.run(5000);
  expect(states()).toEqual(['up', 'up', 'STATE_DIVERGED']);
});

test('a member is compared from its first entry after a snapshot', () => {
  const { cluster, send, restart, states } = clusterOf([{}, {}, { drawn: 2 }]);
  send(1);
  cluster.settle();
  cluster.call(3, { type: 'Snapshot' });
  restart(3);
  send('draw');
  cluster.run(5000);
  expect(states()).toEqual(['up', 'up', 'STATE_DIVERGED']);
});

const NOISY = [{ noise: 1 }, { noise: 2 }, { noise: 3, drawn: 2 }];

test('equal results outvote a member although all snapshots differ', () => {
  const { cluster, send, restart, states } = clusterOf(NOISY);
  send('draw');
  cluster.run(8000);
  cluster.crash(2);
  cluster.run(8000);
  restart(2);
  cluster.run(8000);
  expect(states()).toEqual(['up', 'up', 'STATE_DIVERGED']);
});

test('a voter that returns to a dispute sides with the member whose results it has', () => {
  const { cluster, send, restart, states } = clusterOf(NOISY);
  cluster.crash(2);
  send('draw');
  cluster.run(8000);
  expect(cluster.replica(1).dispute).not.toBeNull();
  restart(2);
  cluster.run(8000);
  expect(states()).toEqual(['up', 'up', 'STATE_DIVERGED']);
});

test.each([
  ['sides with the member whose snapshot it has', {}, ['up', 'STATE_DIVERGED', 'up']],
  ['has no vote if its snapshot is like no other', { noise: 1 }, ['disputed', 'disputed', 'up']],
])('a member that has compared no results %s', (_, third, expected) => {
  const { cluster, send, restart, states } = clusterOf([{}, { drawn: 2 }, third]);
  send('draw');
  cluster.settle();
  cluster.call(3, { type: 'Snapshot' });
  restart(3);
  cluster.run(10_000);
  expect(states()).toEqual(expected);
  const outvoted = cluster.replica(1).differences.filter(({ isOutvoted }) => isOutvoted);
  expect(outvoted.length).toBe(expected.includes('STATE_DIVERGED') ? 1 : 0);
});

test('results are compared in the pause after large snapshots that were equal', () => {
  const chunks = 100_000;
  const { cluster, machines, send, states } = clusterOf(
    ['', '', '€'].map((unit) => ({ chunks, unit })),
  );
  send(1);
  cluster.run(6000);
  expect(machines[1].snapshots).toBe(1);
  const compared = new Set();
  cluster.watch(({ index, results }) => results && compared.add(index));
  machines[3].own.drawn = 2;
  for (let n = 0; n < 4; n += 1) {
    send('draw');
    cluster.run(1000);
  }
  expect([compared.size, machines[1].snapshots]).toEqual([4, 1]);
  cluster.run(10_000);
  expect(states()).toEqual(['up', 'up', 'STATE_DIVERGED']);
});

test('a result that a session remembers from earlier code is not compared', () => {
  const owns = [{ noise: 1 }, { noise: 2 }, { noise: 3, Class: Edited, unit: '€' }];
  const { cluster, send, restart, states } = clusterOf(owns);
  const sessionId = cluster.call(cluster.leader(), { type: 'OpenSession', timeout: 60_000 }).value;
  const session = { sessionId, sequence: 1, firstIncomplete: 1 };
  send(1, session);
  cluster.settle();
  cluster.call(3, { type: 'Snapshot' });
  owns[2] = { noise: 3 };
  restart(3);
  cluster.run(1000);
  expect(send(1, session).type).toBe('Ok');
  cluster.run(8000);
  expect(states()).toEqual(UP);
});

test('a dispute outlasts restarts, and ends with an accepted state whose snapshots differ', () => {
  const owns = [1, 2, 3].map((n) => ({ drawn: n, noise: n }));
  const { cluster, machines, send, states } = clusterOf(owns);
  send('draw');
  cluster.run(8000);
  expect(states()).toEqual(['disputed', 'disputed', 'disputed']);

  const { own } = cluster.options;
  const verdicts = (options) => ({ ...options.verdicts, kept: ['disputed'] });
  cluster.options.own = (id, options) => ({ ...own(id, options), verdicts: verdicts(options) });
  for (const id of [1, 2, 3]) cluster.crash(id);
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.introduce();
  cluster.run(8000);
  expect(states()).toEqual(['disputed', 'disputed', 'disputed']);

  cluster.accept(2);
  cluster.run(10_000);
  expect(states()).toEqual(UP);
  expect([1, 2, 3].map((id) => machines[id].total)).toEqual([2, 2, 2]);
});

test('a member of 0.10.0 gets no report of results', () => {
  const { cluster, send } = clusterOf([{}, {}, { isOld: true }]);
  const receivers = new Set();
  cluster.watch(({ to, results }) => results && receivers.add(to));
  send(1);
  cluster.run(3000);
  expect([...receivers].sort()).toEqual([1, 2]);
});

test('a member with its state in rows reports no results, since it hashes no snapshot', () => {
  const machine = () => Object.assign(new KvMachine(), { digest: undefined });
  const cluster = new RowsCluster({ machine, inMemory: [2] });
  const { own } = cluster.options;
  cluster.options.own = (id, given) => ({
    ...own(id, given),
    facts: (logged) => ({ ...given.facts(logged), machineIdentity: 'class:Cache' }),
  });
  for (const id of [1, 2, 3]) cluster.crash(id);
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.introduce();
  const senders = new Set();
  cluster.watch(({ from, results }) => results && senders.add(from));
  cluster.run(3000);
  expect([...senders]).toEqual([2]);
});

const hashOf = (...chunks) => new SnapshotHash(chunks.values()).step();

test.each([
  (id, owner) => [id, owner],
  (id, owner) => ['seat', id, owner],
  (id, owner) => [id, [owner]],
  (id, owner) => [id, { owner }],
  (id, owner) => ({ id, owner }),
  (id, owner) => ({ id, owner, extras: [] }),
  (id, owner) => ({ id, owners: [owner] }),
  (id, owner) => ['seat', { id, owner }],
  (id, owner) => ({ seat: { id, owner } }),
])('the hash of a snapshot tells who owns what in chunks of %s', (chunk) => {
  const hash = hashOf(chunk('A1', 'ann'), chunk('A2', 'bob'));
  expect(hashOf(chunk('A2', 'bob'), chunk('A1', 'ann'))).toBe(hash);
  expect(hashOf(chunk('A1', 'bob'), chunk('A2', 'ann'))).not.toBe(hash);
});

test('the hash of a snapshot ignores order and chunks, but not who owns what', () => {
  const [a, b, c] = Object.entries({ a: 1, b: 2, c: 3 });
  expect(hashOf([a, b], [c])).toBe(hashOf([c, b, a]));
  expect(hashOf(['x', [a, b]], ['x', [c]])).toBe(hashOf(['x', [b]], ['x', [c, a]]));
  expect(hashOf(['x', [a, b]], ['x', [c]])).toBe(hashOf(['x', [a, b, c]]));
  expect(hashOf({ of: 'x', all: [1, 2] }, { of: 'x', all: [3] })).toBe(
    hashOf({ of: 'x', all: [3, 2, 1] }),
  );
  const ids = [...Array(50).keys()];
  expect(hashOf(ids.slice(0, 48), ids.slice(48))).toBe(hashOf(ids.slice(3), ids.slice(0, 3)));
  expect(hashOf({ a: 1, b: 2 }, { c: 3, d: 4 })).toBe(hashOf({ a: 1, c: 3 }, { d: 4, b: 2 }));
  expect(hashOf({ x: { a: 1 } }, { x: { b: 2 } })).toBe(hashOf({ x: { b: 2, a: 1 } }));
  expect(hashOf([a, b])).not.toBe(hashOf(Object.entries({ a: 2, b: 1 })));
  expect(hashOf({ a: 1, b: 2 })).not.toBe(hashOf({ a: 2, b: 1 }));
});

test('histories that began at different entries agree, also when they have wrapped', () => {
  const [early, late] = [new ResultHistory(), new ResultHistory()];
  const [first, last] = [2 ** 50, 2 ** 50 + 3 * COMPARED_ENTRIES];
  for (let index = first; index <= last; index += 1) {
    early.add(index, index % 1000);
    if (index > first + 77) late.add(index, index % 1000);
  }
  const from = last - COMPARED_ENTRIES;
  expect(early.hashOf(from, last)).toBe(late.hashOf(from, last));
  expect([early.hashOf(from, last) > 0, early.hashOf(first, last)]).toEqual([true, null]);
});

test.each(DIVERGENCES)('a seed finds the divergence %s', (divergence) => {
  const { alarm, secondsToFind } = runClass('1', divergence);
  expect(alarm).not.toBeNull();
  expect(secondsToFind).toBeLessThan(60);
});
