/**
 * Proves that a `restore` which is a generator gets its chunks while the member goes on, that
 * nothing else reaches the class meanwhile, and that damage is not blamed on it.
 */
import { describe, expect, test } from 'vitest';
import { CONFIG, TestCluster } from './cluster.ts';

const SNAPSHOT = { type: 'Snapshot' } as const;
const ROWS = 40;

class Rows {
  rows = new Map();
  isRestoring = false;
  /** What was called during a restore. */
  intrusions = [];
  interruptions = 0;
  openSnapshots = 0;

  #note(method) {
    if (this.isRestoring) this.intrusions.push(method);
  }
  apply({ to, add }) {
    this.#note('apply');
    this.rows.set(to, add);
  }
  query() {
    this.#note('query');
    return this.rows.size;
  }
  *snapshot() {
    this.openSnapshots += 1;
    try {
      for (const row of [...this.rows]) {
        this.#note('snapshot');
        yield row;
      }
    } finally {
      this.openSnapshots -= 1;
    }
  }
  *restore(chunks) {
    if (this.isRestoring || this.openSnapshots > 0) this.intrusions.push('restore');
    this.isRestoring = true;
    this.interruptions += 1;
    this.rows = new Map();
    try {
      for (const [key, value] of chunks) {
        if (!/^key number \d+$/.test(key)) throw new Error('a strange key');
        this.rows.set(key, value);
        yield;
      }
      this.interruptions -= 1;
    } finally {
      this.isRestoring = false;
    }
  }
  digest() {
    this.#note('digest');
    return { hi: 0, lo: this.rows.size };
  }
  size() {
    this.#note('size');
    return 100 * this.rows.size;
  }
  nextDeadline() {
    this.#note('nextDeadline');
    return Infinity;
  }
  onTime() {
    this.#note('onTime');
  }
  watch() {
    this.#note('watch');
    return () => {};
  }
}

function fill(cluster, from, to) {
  for (let i = from; i < to; i += 1) cluster.add(cluster.leader(), `key number ${i}`, i);
}

function runUntil(cluster, isMet) {
  for (let ms = 0; ms < 20_000 && !isMet(); ms += 1) cluster.run(1);
  expect(isMet()).toBe(true);
}

/** Makes the follower miss some rows, and compacts the leader's log. */
function leaveBehind(cluster, id, from, to) {
  cluster.passes = (message) => message.to !== id && message.from !== id;
  fill(cluster, from, to);
  cluster.run(1000);
  cluster.call(cluster.leader(), SNAPSHOT);
  cluster.heal();
}

function restarted(machine, options = {}, prepare = (_) => {}) {
  const cluster = new TestCluster({ members: 1, machine, ...options });
  fill(cluster, 0, ROWS);
  cluster.call(1, SNAPSHOT);
  cluster.crash(1);
  prepare(cluster.member(1).disk);
  cluster.start(1);
  cluster.run(1000);
  return cluster.member(1);
}

describe('on a running follower', () => {
  function restoringFollower(prepare = (_cluster, _id) => {}) {
    const cluster = new TestCluster({ machine: () => new Rows() });
    const id = cluster.follower();
    fill(cluster, 0, 10);
    cluster.settle();
    const backup = cluster.call(id, { type: 'Capture', mode: 'stale' }).value;
    const { machine } = cluster.member(id);
    expect(machine.openSnapshots).toBe(1);
    prepare(cluster, id);
    leaveBehind(cluster, id, 10, ROWS);
    runUntil(cluster, () => machine.isRestoring);
    return { cluster, id, machine, backup };
  }

  test('the member follows its leader meanwhile, and asks the class nothing', () => {
    const { cluster, id, machine, backup } = restoringFollower();
    const replica = cluster.replica(id);
    const { currentTerm } = replica.raft;
    cluster.diskDelay = 30;
    const began = cluster.now;

    const read = cluster.ask(id, { type: 'Query', mode: 'linearizable', query: null });
    expect(cluster.call(id, { type: 'Query', mode: 'stale', query: null }).code).toBe('NOT_READY');
    expect(cluster.call(id, SNAPSHOT).code).toBe('NOT_READY');
    expect(() => [backup.next(), backup.next()]).toThrow('the state was replaced');
    let isLost = false;
    replica.watches.begin(null, { onChange() {}, onLost: () => (isLost = true) });
    replica.digest();
    expect(machine.isRestoring).toBe(true);

    runUntil(cluster, () => !machine.isRestoring);
    expect(cluster.now - began).toBeGreaterThan(CONFIG.electionTimeoutMax);
    cluster.settle();
    expect(cluster.replies.get(read)).toMatchObject({ type: 'Ok', value: ROWS });
    expect([isLost, replica.raft.currentTerm]).toEqual([true, currentTerm]);
    expect(machine.intrusions).toEqual([]);
  });

  test('a read that has waited for its connection also waits for the whole state', () => {
    const connection = { room: 0, isClosed: false };
    const request = { type: 'Query', mode: 'stale', query: null };
    const { cluster, id } = restoringFollower((cluster, id) =>
      cluster.replica(id).requestAll(cluster.now, [{ requestId: 1e6, request, connection }]),
    );
    connection.room = 1000;
    cluster.replica(id).resumeReads(cluster.now);
    cluster.settle();
    expect(cluster.replies.get(1e6)).toMatchObject({ type: 'Ok', value: ROWS });
  });

  test('a newer snapshot ends the generator, and its own restore begins', () => {
    const { cluster, id, machine } = restoringFollower();
    const { disk } = cluster.member(id);
    const { readSnapshot } = disk;
    const first = disk.base.id;
    disk.readSnapshot = (snapshot, ...rest) =>
      snapshot === first || readSnapshot.call(disk, snapshot, ...rest);
    leaveBehind(cluster, id, ROWS, 2 * ROWS);
    expect(machine.isRestoring).toBe(true);
    cluster.settle();
    expect(machine).toMatchObject({ interruptions: 1, intrusions: [] });
    expect(machine.rows.size).toBe(2 * ROWS);
    expect(cluster.replica(id).digest()).toEqual(cluster.replica(cluster.leader()).digest());
  });
});

test('damage is reported as such, although the class has thrown at it', () => {
  const damage = (disk) => {
    const { readSnapshot } = disk;
    disk.readSnapshot = (id, ...rest) => {
      if (rest[0] === 0) disk.damage(id, 'key number 20');
      readSnapshot.call(disk, id, ...rest);
    };
  };
  const { death, machine } = restarted(() => new Rows(), {}, damage);
  expect(machine.interruptions).toBe(1);
  expect(machine.isRestoring).toBe(false);
  expect(death.code).toBe('SNAPSHOT_UNREADABLE');
});

test.each([
  [
    'forgets to yield, even if it catches the error',
    function* (chunks) {
      try {
        Array.from(chunks);
      } catch {
        yield;
      }
    },
    'restore must yield after each chunk',
  ],
  [
    'throws at sound chunks',
    function* () {
      yield;
      throw new Error('its own mistake');
    },
    'its own mistake',
  ],
])('a member stops if the generator %s', (_, restore, message) => {
  const { death } = restarted(() => Object.assign(new Rows(), { restore }));
  expect(death.message).toContain(message);
});

test('a plain method that returns a generator has it run to its end', () => {
  class Delegating extends Rows {
    restore(chunks) {
      return super.restore(chunks);
    }
  }
  expect(restarted(() => new Delegating()).machine.rows.size).toBe(ROWS);
});

test('the limit on memory applies to a state in memory, and not to one in files', () => {
  const own = () => ({ capacity: { bytes: 100, heapBytes: Infinity } });
  expect(restarted(() => new Rows(), { own }).death.code).toBe('STATE_TOO_LARGE');
  const ownDirectory = { open() {}, close() {} };
  const inFiles = restarted(() => Object.assign(new Rows(), { ownDirectory }), { own });
  expect([inFiles.death, inFiles.machine.rows.size]).toEqual([null, ROWS]);
});
