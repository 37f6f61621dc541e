/** Rows that pass their checksums but not their digest: who finds them, and who gives them up. */
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { chooseSource } from '../../packages/replica/src/guards/rounds.ts';
import { machineChunksIn } from '../../packages/replica/src/index.ts';
import { handlers } from '../machine/tables/alone.ts';
import { CONFIG, incarnationOf } from './cluster.ts';
import { RowsCluster } from './rows-cluster.ts';
import { NO_SESSION } from './table-cluster.ts';

const KEYS = Array.from({ length: 30 }, (_, n) => `key${n}`);

/** A cluster whose key `gone` was deleted. `entry` is the row that it had. */
function withDeletedKey(options) {
  const cluster = new RowsCluster(options);
  for (const key of [...KEYS, 'gone']) cluster.write(['put', 'n', key, `old ${key}`]);
  const before = cluster.save();
  cluster.write(['delete', 'n', 'gone']);
  const after = cluster.save();
  const deleted = [...before].filter(([key]) => !after.has(key));
  const entry = deleted.filter(([key]) => key.endsWith('gone'));
  return { cluster, entry, hashRow: deleted.filter((row) => row !== entry[0]) };
}

const running = (cluster) => cluster.members.filter((m) => m.replica).map(({ id }) => id);
const values = (cluster, key) => running(cluster).map((id) => cluster.value(id, key));
const clears = (cluster) => cluster.engines.slice(1).map((engine) => engine.clears);

function untilRepaired(cluster, reports) {
  cluster.until(() => new Set(cluster.reports).size >= reports && cluster.corrupt.length === 0);
  cluster.wait(25_000);
  cluster.settle();
  for (const id of running(cluster)) expect(cluster.replica(id).differences).toEqual([]);
}

test("a digest that arrives before the leader's request is still compared", () => {
  const { cluster } = withDeletedKey();
  const delayed = [];
  cluster.passes = (message) => {
    if (message.type !== 'StateDigest' || message.to !== 3) return true;
    delayed.push(message);
    return false;
  };
  cluster.write(['put', 'n', 'later', 1]);
  cluster.until(() => delayed.some(({ from }) => from === 2));
  const request = delayed.find(({ digest }) => digest === '');
  const answer = delayed.find(({ from }) => from === 2);
  expect(cluster.replica(3).comparedIndex).toBeLessThan(request.index);
  for (const message of [answer, request])
    cluster.enter(3, (replica, at) => replica.receive(at, incarnationOf(message.from), message));
  expect(cluster.replica(3).comparedIndex).toBe(request.index);
});

test('a snapshot of rows includes the entries that were applied during an earlier save', () => {
  const cluster = new RowsCluster({ members: 1 });
  const engine = cluster.engines[1];
  cluster.run(500);
  engine.delay = 100;
  const { writes } = engine;
  cluster.write(['put', 'n', 'first', 1]);
  cluster.until(() => engine.writes > writes);
  const { index } = cluster.write(['put', 'n', 'second', 2]);
  expect(cluster.call(1, { type: 'Snapshot' })).toMatchObject({ type: 'Ok', index });
  expect(cluster.member(1).disk.log.filter((line) => line.startsWith('seal'))).toEqual([
    `seal ${index} compact ${index}`,
  ]);
});

test('a restarted member declines the lead until it has applied its backlog', () => {
  const { cluster } = withDeletedKey();
  const transfer = () => cluster.call(1, { type: 'TransferLeadership', target: 2 });
  cluster.crash(2);
  // Each of these waits for a read of rows.
  for (const key of KEYS) cluster.write(['scan', 'n', key, 1, null]);
  cluster.engines[2].delay = 20;
  cluster.start(2);
  const [leader, { raft }] = [cluster.replica(1), cluster.replica(2)];
  cluster.until(() => raft.deliveredIndex === leader.appliedIndex);
  expect(raft.lastApplied).toBeLessThan(raft.deliveredIndex);
  expect(transfer().code).toBe('LAGGING');
  cluster.until(() => raft.lastApplied === raft.deliveredIndex);
  expect(transfer().value).toBe(2);
});

describe('a deleted key that is back', () => {
  test.each([[[2]], [[1]], [[2, 3]], [[1, 2]]])('on members %j is removed again', (wrong) => {
    const { cluster, entry } = withDeletedKey();
    for (const id of wrong) cluster.bringBack(id, entry);
    cluster.lead(1);
    expect(cluster.value(wrong[0], 'gone')).toBe('old gone');

    // The first report makes the other members check their rows.
    cluster.verify(wrong[0]);
    untilRepaired(cluster, wrong.length);
    expect(values(cluster, 'gone')).toEqual([undefined, undefined, undefined]);
    expect(values(cluster, 'key7')).toEqual(Array(3).fill('old key7'));
    expect(clears(cluster)).toEqual([1, 2, 3].map((id) => Number(wrong.includes(id))));
    expect(cluster.engines.map(({ views }) => views.size)).toEqual([0, 0, 0, 0]);
  });

  test('on all members stays until the rows of one are accepted', () => {
    const { cluster, entry } = withDeletedKey();
    for (const id of [1, 2, 3]) cluster.bringBack(id, entry);
    expect(cluster.write(['put', 'n', 'later', 1]).type).toBe('Ok');
    cluster.verify(cluster.leader());
    cluster.wait(60_000);
    const term = cluster.replica(1).raft.currentTerm;
    cluster.wait(60_000);
    expect(cluster.replica(1).raft.currentTerm).toBe(term);
    expect([cluster.corrupt, clears(cluster)]).toEqual([
      [1, 2, 3],
      [0, 0, 0],
    ]);
    expect(cluster.write(['put', 'n', 'later', 2]).code).toBe('NOT_READY');
    expect(values(cluster, 'gone')).toEqual(Array(3).fill('NOT_READY'));
    expect(cluster.backUp(2).capture.isCorrupt).toBe(true);

    cluster.accept(cluster.follower());
    untilRepaired(cluster, 3);
    expect(values(cluster, 'gone')).toEqual(Array(3).fill('old gone'));
    expect(values(cluster, 'later')).toEqual([1, 1, 1]);
    expect(cluster.backUp(2).capture.isCorrupt).toBe(false);
  });

  test('in a cluster of one is kept, and accepting it also rebuilds counts and indexes', () => {
    const { cluster, entry } = withDeletedKey({ members: 1 });
    cluster.bringBack(1, entry);
    cluster.leader();
    expect(cluster.backUp(1).capture.isCorrupt).toBe(true);
    cluster.wait(30_000);
    expect([cluster.corrupt, clears(cluster)]).toEqual([[1], [0]]);

    cluster.accept(1);
    untilRepaired(cluster, 1);
    expect(cluster.write(['count', 'n']).value.count).toBe(31);
    cluster.verify(1);
    expect(cluster.reports).toEqual([1]);
  });

  test('on both members of two is served by neither, also after restarts, until one is accepted', () => {
    const { cluster, entry } = withDeletedKey({ members: 2 });
    for (const id of [1, 2]) cluster.bringBack(id, entry);
    cluster.verify(1);
    cluster.until(() => cluster.corrupt.length === 2);
    for (const id of [1, 2]) {
      cluster.crash(id);
      cluster.start(id);
      expect(cluster.value(id, 'gone')).toBe('NOT_READY');
    }
    cluster.wait(5000);
    expect(values(cluster, 'gone')).toEqual(['NOT_READY', 'NOT_READY']);

    cluster.accept(cluster.leader());
    untilRepaired(cluster, 2);
    expect(values(cluster, 'gone')).toEqual(['old gone', 'old gone']);
    expect(cluster.engines.flatMap(({ verdicts }) => verdicts)).toEqual([]);
  });

  test('is served again after a restart whose check passes', () => {
    const { cluster, entry } = withDeletedKey({ members: 1 });
    cluster.bringBack(1, entry);
    cluster.verify(1);
    cluster.crash(1);
    cluster.engines[1].rows.delete(entry[0][0]);
    cluster.start(1);
    expect(cluster.corrupt).toEqual([1]);
    cluster.until(() => cluster.corrupt.length === 0);
    expect(values(cluster, 'key7')).toEqual(['old key7']);
  });

  test('keeps its member from succeeding a leader that hands over to anybody', () => {
    const { cluster, entry } = withDeletedKey();
    cluster.bringBack(2, entry);
    cluster.passes = ({ type }) => type !== 'FetchSnapshot';
    cluster.verify(2);
    cluster.settle();
    const handOver = (from) => cluster.call(from, { type: 'TransferLeadership', target: 0 }).value;
    expect(handOver(1)).toBe(3);
    // Without the filter, the member would have been repaired by now.
    cluster.wait(25_000);
    expect([cluster.corrupt, handOver(3)]).toEqual([[2], 1]);
  });

  test('and written again spoils the digests of a majority, which must not stop the sound member', () => {
    const { cluster, entry } = withDeletedKey();
    for (const id of [1, 2]) cluster.bringBack(id, entry);
    cluster.write(['append', 'n', 'gone', '!']);
    cluster.settle();
    expect(values(cluster, 'gone')).toEqual(['old gone!', 'old gone!', '!']);
    expect(cluster.replica(1).digest()).toEqual(cluster.replica(2).digest());

    untilRepaired(cluster, 2);
    expect(values(cluster, 'gone')).toEqual(['!', '!', '!']);
    expect(clears(cluster)).toEqual([1, 1, 0]);
  });

  test('on the leader reaches no follower, which gets its snapshot from the next leader', () => {
    const { cluster, entry } = withDeletedKey();
    cluster.crash(3);
    cluster.bringBack(1, entry);
    cluster.lead(1);
    cluster.run(2000);
    cluster.write(['put', 'n', 'later', 1]);
    cluster.save();
    const senders = new Set();
    cluster.watch(({ type, from }) => type === 'InstallSnapshot' && senders.add(from));
    cluster.start(3);

    untilRepaired(cluster, 1);
    expect([...senders]).toEqual([2]);
    expect(values(cluster, 'gone')).toEqual([undefined, undefined, undefined]);
    expect(values(cluster, 'later')).toEqual([1, 1, 1]);
  });

  test('is removed while the third member is down, and by a member whose state is in memory', () => {
    const { cluster, entry } = withDeletedKey({ inMemory: [2] });
    cluster.crash(3);
    cluster.bringBack(1, entry);
    cluster.verify(1);
    untilRepaired(cluster, 1);
    expect(values(cluster, 'gone')).toEqual([undefined, undefined]);
  });

  test('is kept, but not served, if the source dies during the transfer', () => {
    const { cluster, entry } = withDeletedKey({ members: 2 });
    cluster.bringBack(2, entry);
    cluster.passes = ({ type, offset }) => type !== 'FetchSnapshot' || offset < 512;
    cluster.verify(2);
    cluster.until(() => cluster.member(2).disk.log.includes('write 0+512'));
    expect(cluster.write(['put', 'n', 'later', 1], 2).code).toBe('NOT_READY');
    cluster.crash(1);

    cluster.until(() => !cluster.replica(2).corruption.isSuspended);
    expect([cluster.value(2, 'key7'), clears(cluster)]).toEqual(['NOT_READY', [0, 0]]);
    cluster.heal();
    cluster.start(1);
    untilRepaired(cluster, 1);
    expect(values(cluster, 'gone')).toEqual([undefined, undefined]);
  });

  test('is removed by another source in an idle cluster, if the first one dies', () => {
    const { cluster, entry } = withDeletedKey({ members: 5 });
    cluster.bringBack(5, entry);
    cluster.lead(4);
    cluster.passes = ({ type }) => type !== 'FetchSnapshot';
    cluster.verify(5);
    cluster.until(() => cluster.replica(5).corruption.source > 0);
    const { source } = cluster.replica(5).corruption;
    if (source === 4) cluster.lead(1);
    cluster.heal();
    cluster.crash(source);
    untilRepaired(cluster, 1);
    expect(cluster.value(5, 'gone')).toBeUndefined();
  });

  test('is fetched less and less often while the disk has no room for the snapshot', () => {
    const { cluster, entry } = withDeletedKey();
    const { disk } = cluster.member(2);
    cluster.bringBack(2, entry);
    cluster.verify(2);
    disk.log.length = 0;
    for (const end = cluster.now + 40_000; cluster.now < end; cluster.wait(50))
      disk.failNext = { what: 'write', code: 'NO_SPACE' };
    const attempts = disk.log.filter((line) => line.startsWith('write 0+')).length;
    expect([attempts > 2, attempts < 9, clears(cluster)]).toEqual([true, true, [0, 0, 0]]);

    disk.failNext = null;
    untilRepaired(cluster, 1);
    expect(cluster.value(2, 'gone')).toBeUndefined();
  });

  test("on another member makes one check its rows, which a leader's snapshot may interrupt", () => {
    const { cluster, entry } = withDeletedKey();
    cluster.bringBack(2, entry);
    cluster.passes = ({ type, to }) => to !== 3 || type !== 'AppendEntries';
    for (const value of [1, 2]) cluster.write(['put', 'n', 'later', value]);
    cluster.call(1, { type: 'Snapshot' });
    cluster.engines[3].read = () => {};
    cluster.verify(2);
    cluster.until(() => cluster.engines[3].views.size === 1);

    cluster.wait(2000);
    cluster.write(['put', 'n', 'later', 3]);
    cluster.call(1, { type: 'Snapshot' });
    delete cluster.engines[3].read;
    cluster.heal();
    untilRepaired(cluster, 1);
    expect([values(cluster, 'later'), cluster.engines[3].clears]).toEqual([[3, 3, 3], 1]);
  });

  test('is removed although the source takes further snapshots while it reads its rows', () => {
    const { cluster, entry } = withDeletedKey({
      snapshot: { everyEntries: 3, everyBytes: 1e9, keep: 50 },
    });
    cluster.bringBack(2, entry);
    cluster.verify(2);
    for (const id of [1, 3]) cluster.engines[id].delay = 7;
    let frozen = 0;
    for (let n = 0; cluster.corrupt.length > 0 && n < 2000; n += 1) {
      const { views } = cluster.engines[cluster.replica(2).corruption.source];
      frozen = Math.max(frozen, ...views.keys());
      cluster.write(['put', 'n', 'later', n]);
    }
    // One view is for the source's own check.
    expect([cluster.corrupt, frozen]).toEqual([[], 2]);
  });

  test('is accepted on a disk whose writes take longer than a heartbeat', () => {
    const { cluster, entry } = withDeletedKey({ members: 1 });
    cluster.bringBack(1, entry);
    cluster.leader();
    cluster.engines[1].delay = 50;
    expect(cluster.write(['put', 'n', 'later', 1]).type).toBe('Ok');
    cluster.enter(1, (replica, at) => replica.rowsMisread(at));
    cluster.accept(1);
    untilRepaired(cluster, 1);
    expect(clears(cluster)).toEqual([1]);
  });

  test('is not moved into memory, where it would pass for sound', () => {
    const { cluster, entry } = withDeletedKey();
    cluster.engines[2].movesToMemory = true;
    cluster.bringBack(2, entry);
    cluster.run(500);
    expect([cluster.member(2).death?.code, clears(cluster)]).toEqual(['STATE_CORRUPT', [0, 0, 0]]);
  });

  test('stays while the fetched snapshot fails its checksum', () => {
    const { cluster, entry } = withDeletedKey();
    cluster.bringBack(2, entry);
    let flips = 0;
    cluster.watch(({ type, offset, data }) => {
      if (type === 'InstallSnapshot' && offset === 512) data[++flips] ^= 1;
    });
    cluster.verify(2);
    cluster.until(() => flips === 2);
    expect(clears(cluster)).toEqual([0, 0, 0]);
  });

  test('is fetched chunk after chunk, without waiting for a timeout', () => {
    const { cluster, entry } = withDeletedKey();
    for (const key of KEYS) cluster.write(['put', 'n', key, 'long'.repeat(10)]);
    cluster.bringBack(2, entry);
    const askedAt = new Map();
    cluster.watch(({ type, offset }) => {
      if (type === 'FetchSnapshot' && offset > 0) askedAt.set(offset, cluster.now);
    });
    cluster.verify(2);
    cluster.until(() => askedAt.size >= 2);
    const [first, second] = askedAt.values();
    expect(second - first).toBeLessThan(CONFIG.heartbeatInterval);
  });

  test('stays until the log has reached the fetched snapshot', () => {
    const { cluster, entry } = withDeletedKey();
    const { disk } = cluster.member(2);
    cluster.bringBack(2, entry);
    cluster.passes = ({ type }) => type !== 'FetchSnapshot';
    cluster.verify(2);
    cluster.until(() => cluster.replica(2).corruption.isSuspended);
    let chunks = 0;
    cluster.passes = ({ type, to, entries }) => {
      chunks += Number(type === 'InstallSnapshot');
      return to !== 2 || !entries?.length;
    };
    cluster.write(['put', 'n', 'later', 1]);
    disk.log.length = 0;
    cluster.until(() => chunks === 2);
    expect(disk.log).toEqual([]);
  });

  test('is removed even if the source fails while its snapshot is being sealed', () => {
    const { cluster, entry } = withDeletedKey();
    const { disk } = cluster.member(2);
    cluster.bringBack(2, entry);
    cluster.verify(2);
    disk.log.length = 0;
    cluster.diskDelay = 30;
    cluster.until(() => disk.log.some((line) => line.startsWith('seal')));
    cluster.enter(cluster.replica(2).corruption.source, (replica, at) => replica.rowsMisread(at));
    cluster.wait(100);
    expect(clears(cluster)[1]).toBe(1);
  });

  test('is removed while writes fill the memory for the log', () => {
    const snapshot = { everyEntries: 1e9, everyBytes: 1e9, keep: 0, storedBytes: 1e9 };
    const raft = {
      maxLogBytes: 8000,
      maxEntryBytes: 1000,
      maxAppendBytes: 1000,
      maxUncommittedBytes: 2000,
    };
    const { cluster, entry } = withDeletedKey({ snapshot, raft });
    cluster.bringBack(2, entry);
    cluster.verify(2);
    cluster.engines[2].delay = 100;
    let last;
    let mostWaiting = 0;
    cluster.until(() => {
      last = cluster.write(['put', 'n', 'later', 'x'.repeat(500)]);
      const repaired = cluster.replica(2);
      mostWaiting = Math.max(mostWaiting, repaired.raft.log.lastIndex - repaired.appliedIndex);
      return cluster.corrupt.length === 0;
    });
    expect(500 * mostWaiting).toBeGreaterThan(raft.maxLogBytes);
    cluster.engines[2].delay = 0.5;
    cluster.settle();
    expect([last.type, cluster.value(2, 'gone')]).toEqual(['Ok', undefined]);
  });

  test('keeps its member from leading by its priority', () => {
    const { cluster, entry } = withDeletedKey();
    const member = { ...cluster.replica(1).raft.configuration.members[0], priority: 5 };
    cluster.call(1, {
      type: 'ChangeMembership',
      mode: 'single',
      changes: [{ type: 'update', member }],
    });
    cluster.bringBack(1, entry);
    cluster.until(() => cluster.leader() === 1);
    cluster.passes = ({ type }) => type !== 'FetchSnapshot';
    cluster.verify(1);
    cluster.until(() => cluster.leader() !== 1);
    const term = cluster.replica(2).raft.currentTerm;
    cluster.wait(20_000);
    expect(cluster.replica(2).raft.currentTerm).toBe(term);
  });

  test('is removed despite writes, lost messages and crashes at any moment', async () => {
    const step = fc.record({ wait: fc.nat(400), crashes: fc.integer({ min: -6, max: 3 }) });
    const wrong = fc.subarray([1, 2, 3], { minLength: 1, maxLength: 2 });
    let suspended = 0;
    const property = fc.property(
      wrong,
      fc.array(step, { minLength: 25, maxLength: 25 }),
      fc.nat(),
      (ids, steps, seed) => {
        const snapshot = { everyEntries: 7, everyBytes: 1e9, keep: 2, storedBytes: 1e5 };
        const { cluster, entry } = withDeletedKey({ seed, snapshot });
        for (const id of ids) cluster.bringBack(id, entry);
        let sent = seed;
        cluster.passes = () => ++sent % 23 > 0;
        const writes = [];
        for (const { wait, crashes } of steps) {
          for (const id of ids) cluster.verify(id);
          for (let left = wait; left > 0; left -= 25) {
            const command = ['put', 'n', `new${writes.length}`, 1];
            writes.push(cluster.ask(cluster.leader(), { type: 'Command', ...NO_SESSION, command }));
            cluster.wait(25);
            suspended += Number(ids.some((id) => cluster.replica(id).corruption?.isSuspended));
          }
          if (crashes <= 0) continue;
          cluster.crash(crashes);
          cluster.start(crashes);
        }
        cluster.heal();
        cluster.wait(1000);
        for (const id of ids) cluster.verify(id);
        untilRepaired(cluster, 1);

        expect(values(cluster, 'gone')).toEqual([undefined, undefined, undefined]);
        for (const [n, id] of writes.entries())
          if (cluster.replies.get(id)?.type === 'Ok')
            expect(values(cluster, `new${n}`)).toEqual([1, 1, 1]);
      },
    );
    await fc.assert(property, { numRuns: 3 });
    expect(suspended).toBeGreaterThan(0);
  });
});

describe('other rows of keys', () => {
  test('a row of the index by hash that is back is found, although the digest is right', () => {
    const { cluster, hashRow } = withDeletedKey();
    cluster.bringBack(2, hashRow);
    expect(cluster.backUp(2).capture.isCorrupt).toBe(false);
    cluster.verify(2);
    untilRepaired(cluster, 1);
    expect(cluster.engines[2].rows.has(hashRow[0][0])).toBe(false);
  });

  test('a point read that differs from the scan has the rows replaced', () => {
    const { cluster } = withDeletedKey();
    cluster.enter(3, (replica, at) => replica.rowsMisread(at));
    untilRepaired(cluster, 1);
    expect(clears(cluster)).toEqual([0, 0, 1]);
  });

  test('whichever deleted row is back, the member lives, and a backup of it loads', () => {
    const cluster = new RowsCluster({ members: 1 });
    cluster.call(1, { type: 'OpenSession', timeout: 500 });
    cluster.write(['put', 'a', 'key', 'kept']);
    cluster.write(['put', 'b', 'key', 'flushed']);
    cluster.write(['put', 'a', 'lasting', 1]);
    cluster.write(['expire', 'a', 'lasting', 5000]);
    for (const key of ['sketch', 'reused']) cluster.write(['bloomAdd', 'a', key, ['x']]);
    const before = cluster.save();
    cluster.write(['flush', 'b']);
    cluster.write(['persist', 'a', 'lasting']);
    cluster.write(['put', 'a', 'soon', 1]);
    cluster.write(['expire', 'a', 'soon', 4000]);
    cluster.write(['deleteMany', 'a', ['sketch', 'reused']]);
    cluster.write(['put', 'a', 'reused', 'plain']);
    cluster.wait(1000);
    const after = cluster.save();
    const deleted = [...before].filter(([key]) => !after.has(key));
    expect(new Set(deleted.map(([key]) => key.slice(0, key[0] === 'm' ? 2 : 1)))).toEqual(
      new Set(['md', 'mn', 'ms', 's']),
    );

    for (const row of deleted) {
      cluster.bringBack(1, [row]);
      const restored = cluster.options.machine();
      restored.restore(machineChunksIn(cluster.backUp(1).chunks));
      const read = (key) => restored.query(['get', 'a', key]).item?.value;
      expect([read('key'), read('reused')], JSON.stringify(row[0])).toEqual(['kept', 'plain']);
      cluster.engines[1].rows.delete(row[0]);
    }

    cluster.bringBack(
      1,
      deleted.filter(([key]) => /^(md|s)/.test(key)),
    );
    cluster.wait(10_000);
    expect(cluster.write(['count', 'a']).value.count).toBe(3);
    cluster.save();
    cluster.verify(1);
    expect(cluster.corrupt).toEqual([]);
  });
});

describe('tables', () => {
  const machine = defineMachine({
    state: () => ({ notes: table() }),
    commands: handlers({
      write({ notes }, { from, to, text }) {
        for (let id = from; id < to; id += 1)
          if (text === null) notes.delete(id);
          else notes.set(id, { text: text.repeat(40) });
      },
    }),
    queries: handlers({ read: ({ notes }, id) => notes.get(id)?.text[0] ?? null }),
  });

  /** `deleted` are leaves that were merged away, and `stale` old versions of the others. */
  function withOldPages(members) {
    const cluster = new RowsCluster({ members, machine });
    const write = (input) => cluster.write(encodeRequest('write', input));
    write({ from: 0, to: 300, text: 'a' });
    const before = cluster.save();
    write({ from: 100, to: 200, text: null });
    write({ from: 250, to: 251, text: 'b' });
    const after = cluster.save();
    const leaves = [...before].filter(([key]) => key.startsWith('mt'));
    const deleted = leaves.filter(([key]) => !after.has(key));
    const stale = leaves.filter(
      ([key, value]) => after.has(key) && `${after.get(key)}` !== `${value}`,
    );
    return { cluster, write, deleted, stale: stale.slice(-1) };
  }

  /** Makes a member read its stale page, and starts it again. */
  function stopAtStalePage(cluster, id, stale) {
    cluster.bringBack(id, stale);
    cluster.ask(id, { type: 'Query', mode: 'stale', query: encodeRequest('read', 250) });
    cluster.run(50);
    expect(cluster.member(id).death).toMatchObject({ code: 'STATE_DAMAGED' });
    cluster.start(id);
  }

  test('deleted leaves that are back are deleted again, also in a cluster of one', () => {
    const { cluster, deleted } = withOldPages(1);
    const rowsOf = ({ chunks }) => [...machineChunksIn(chunks)].slice(1);
    const sound = rowsOf(cluster.backUp(1));
    cluster.bringBack(1, deleted);
    expect(cluster.backUp(1).capture.isCorrupt).toBe(true);
    untilRepaired(cluster, 1);
    expect(deleted.filter(([key]) => cluster.engines[1].rows.has(key))).toEqual([]);
    expect([rowsOf(cluster.backUp(1)), clears(cluster)]).toEqual([sound, [0]]);
  });

  test('a leader with corrupt rows runs no timer and no query, until they are accepted', () => {
    let runs = 0;
    const timed = defineMachine({
      state: () => ({ runs: 0, dueAt: 0, notes: table() }),
      commands: { stop: (state) => Object.assign(state, { dueAt: undefined }).runs },
      queries: { runs: (state) => state.runs },
      timers: {
        beat: {
          at: (state) => state.dueAt,
          run(state, { time }) {
            state.dueAt = time + 100;
            state.runs += 1;
            runs += 1;
          },
        },
      },
    });
    const cluster = new RowsCluster({ members: 1, machine: timed });
    cluster.until(() => runs > 0);
    cluster.enter(1, (replica, at) => replica.rowsMisread(at));
    const before = runs;
    cluster.wait(3000);
    expect([runs, cluster.query(1, 'runs')]).toEqual([before, 'NOT_READY']);
    cluster.accept(1);
    cluster.until(() => runs > before);
    expect(cluster.query(1, 'runs')).toBeGreaterThan(0);
  });

  test('an expired session that is back does not stop the member', () => {
    const { cluster } = withOldPages(1);
    cluster.call(1, { type: 'OpenSession', timeout: 500 });
    const sessions = [...cluster.save()].filter(([key]) => key.startsWith('s'));
    cluster.wait(1000);
    cluster.save();
    cluster.bringBack(1, sessions);
    cluster.verify(1);
    expect([cluster.query(1, 'read', 250), cluster.corrupt]).toEqual(['b', []]);
  });

  test('a check that waits for a full disk does not hurry its writes', () => {
    const { cluster, write, deleted } = withOldPages(1);
    const engine = cluster.engines[1];
    cluster.bringBack(1, deleted);
    engine.isFull = true;
    write({ from: 0, to: 1, text: 'c' });
    expect(cluster.backUp(1).capture.isCorrupt).toBe(true);
    engine.writes = 0;
    cluster.wait(1000);
    expect([engine.writes > 0, engine.writes < 30]).toEqual([true, true]);
    engine.isFull = false;
    untilRepaired(cluster, 1);
  });

  test('two members that stop at a stale page keep their votes, and get the rows of the third', () => {
    const { cluster, write, stale } = withOldPages(3);
    for (const id of [1, 2]) stopAtStalePage(cluster, id, stale);
    expect(cluster.query(1, 'read', 250)).toBe('NOT_READY');
    untilRepaired(cluster, 0);
    write({ from: 0, to: 1, text: 'c' });
    cluster.settle();
    for (const id of [1, 2, 3])
      expect([0, 150, 250].map((key) => cluster.query(id, 'read', key))).toEqual(['c', null, 'b']);
    expect(clears(cluster)).toEqual([1, 1, 0]);
  });

  test('a lone member with a stale page can be backed up, and serves once its rows are accepted', () => {
    const { cluster, write, stale } = withOldPages(1);
    stopAtStalePage(cluster, 1, stale);
    const kept = new Map(cluster.engines[1].rows);
    cluster.wait(30_000);
    expect(cluster.engines[1].rows).toEqual(kept);
    expect(cluster.replica(1).corruption).toEqual({ isSuspended: true, source: 0 });
    expect(cluster.backUp(1).capture.isCorrupt).toBe(true);

    cluster.accept(1);
    untilRepaired(cluster, 0);
    write({ from: 0, to: 1, text: 'c' });
    expect([0, 250, 299].map((key) => cluster.query(1, 'read', key))).toEqual(['c', 'a', 'a']);
    expect(cluster.backUp(1).capture.isCorrupt).toBe(false);
  });
});

test.each([
  ['has the digest that it should have', 'A failed, B passed, A passed', 3],
  ['is the only one that has not failed', 'A failed, A failed, B passed', 3],
  ['has a majority', 'X failed, X passed, B passed, B passed, B passed', 3],
  ['is none while it has not checked its rows', 'A failed, A unchecked, A', 0],
  ['is none if the others differ', 'X failed, A passed, B passed', 0],
  ['is none if a voter that may contradict it is silent', 'A failed, B passed, -', 0],
])('the source of a repair %s', (_, digests, source) => {
  const reports = digests.split(', ').map((report, at) => [at + 1, ...report.split(' ')]);
  const members = reports.map(([id]) => ({ id, role: 'voter' }));
  const answered = reports.filter(([, digest]) => digest !== '-');
  const round = new Map(answered.map(([id, digest, check]) => [id, { digest, check }]));
  expect(chooseSource(1, round, { members, outgoing: null })).toBe(source);
});

test('a corrupt sole voter is repaired once its learner is promoted', () => {
  const { cluster, entry } = withDeletedKey({ members: 2 });
  const change = (type) =>
    cluster.call(cluster.leader(), {
      type: 'ChangeMembership',
      mode: 'single',
      changes: [{ type, id: 2 }],
    });
  expect(change('demote').type).toBe('Ok');
  cluster.run(500);
  cluster.bringBack(1, entry);
  cluster.run(2000);
  cluster.verify(1);
  cluster.run(5000);
  expect(cluster.replica(1).corruption).not.toBeNull();
  expect(change('promote').type).toBe('Ok');
  cluster.until(() => cluster.replica(1).corruption === null);
  expect(cluster.value(1, 'key1')).toBe('old key1');
});
