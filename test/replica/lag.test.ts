/**
 * Proves when a member that lags behind the committed entries ends its clients' watches, and when
 * it must keep them.
 */

import { expect, test } from 'vitest';
import { KvMachine, put, watch } from '../../packages/kv/src/index.ts';
import { ClientWatches } from '../../packages/replica/src/index.ts';
import { CONFIG, incarnationOf, TestCluster } from './cluster.ts';

const TIMEOUT = CONFIG.electionTimeoutMax;

/**
 * Starts a cluster, and lets a client watch keys through a follower. When the follower ends the
 * watch, the code of its reply is added to `ends`.
 */
function watched() {
  const cluster = new TestCluster({ machine: () => new KvMachine() });
  cluster.settle();
  const [leader, id] = [cluster.leader(), cluster.follower()];
  const [replica, member] = [cluster.replica(id), cluster.member(id)];
  const ends = [];
  const connection = { event: () => null, reply: (_, { code }) => ends.push(code) };
  const client = new ClientWatches(replica, connection, 10);
  client.begin(1, watch(''));

  const session = { sessionId: 0, sequence: 0, firstIncomplete: 0 };
  const write = () => {
    cluster.call(leader, { type: 'Command', ...session, command: put('', 'a', 1) });
    cluster.run(2 * CONFIG.heartbeatInterval);
  };
  const lag = () => cluster.replica(leader).appliedIndex - replica.appliedIndex;
  const dropEntries = () => {
    cluster.passes = ({ to, entries = [] }) => to !== id || entries.length === 0;
  };
  const receiveSlowly = (ms) => {
    cluster.passes = ({ to }) => to !== id;
    for (let elapsed = 10; elapsed <= ms; elapsed += 10) {
      cluster.run(10);
      replica.arriving(cluster.clockOf(member), incarnationOf(leader), leader, elapsed * 1000);
    }
    dropEntries();
    cluster.run(2 * CONFIG.heartbeatInterval);
  };
  return { cluster, replica, member, client, ends, write, lag, dropEntries, receiveSlowly };
}

test.each(['a full disk', 'lost entries'])(
  'with %s it serves no watch until it is back',
  (fault) => {
    const { cluster, member, client, ends, write, lag, dropEntries } = watched();
    if (fault === 'a full disk') member.disk.full = true;
    else dropEntries();
    write();
    cluster.run(TIMEOUT);
    expect([lag(), ends]).toEqual([1, []]);

    cluster.run(2 * TIMEOUT);
    client.begin(2, watch(''));
    expect(ends).toEqual(['WATCH_LOST', 'NOT_READY']);

    member.disk.full = false;
    cluster.heal();
    cluster.settle();
    client.begin(3, watch(''));
    expect(client.has(3)).toBe(true);
  },
);

test('a watcher in the process that begins again at once is told again', () => {
  const { cluster, replica, member, write } = watched();
  let begun = 0;
  const begin = () => {
    begun += 1;
    replica.watches.begin(watch(''), { onChange: () => {}, onLost: begin });
  };
  begin();
  member.disk.full = true;
  write();
  cluster.run(5 * TIMEOUT);

  expect(begun).toBe(3);
});

test('an idle cluster ends no watch, and needs no space on the disk for that', () => {
  const { cluster, member, ends } = watched();
  member.disk.log.length = 0;
  cluster.run(10 * TIMEOUT);

  expect([ends, member.disk.log]).toEqual([[], []]);
});

test('one large message may take any time, but a member that stays behind after it may not', () => {
  const { ends, write, lag, dropEntries, receiveSlowly } = watched();
  dropEntries();
  write();
  receiveSlowly(10 * TIMEOUT);
  expect([lag(), ends]).toEqual([1, []]);

  receiveSlowly(3 * TIMEOUT);
  expect(ends).toEqual(['WATCH_LOST']);
});

test('a member that was paused gets the time to catch up', () => {
  const { cluster, member, ends, write, lag, dropEntries } = watched();
  dropEntries();
  write();
  expect(lag()).toBe(1);
  member.clock += 10 * TIMEOUT;
  cluster.heal();
  cluster.settle();

  expect(ends).toEqual([]);
});

test('changes of leader do not put off the end', () => {
  const { cluster, member, replica, ends, write, dropEntries } = watched();
  dropEntries();
  write();
  const before = replica.raft.currentTerm;
  for (let n = 0; n < 3; n += 1) {
    const leader = cluster.leader();
    cluster.call(leader, { type: 'TransferLeadership', target: 6 - leader - member.id });
    cluster.run(TIMEOUT);
  }

  expect([replica.raft.currentTerm - before, ends]).toEqual([3, ['WATCH_LOST']]);
});

test('it keeps up with a few entries left to apply, and not once one of them is overdue', () => {
  const { cluster, replica, write, lag, dropEntries } = watched();
  write();
  dropEntries();
  write();
  expect([lag(), replica.lag.keepsUp]).toEqual([1, true]);
  cluster.run(4 * TIMEOUT);
  expect(replica.lag.keepsUp).toBe(false);
  cluster.heal();
  cluster.run(2 * TIMEOUT);
  expect([lag(), replica.lag.keepsUp]).toEqual([0, true]);
});

test('after it has lost its leader, it keeps up only once it has what it missed', () => {
  const { cluster, replica, write, lag, dropEntries } = watched();
  cluster.passes = ({ to }) => to !== replica.id;
  write();
  cluster.run(2 * TIMEOUT);
  dropEntries();
  write();
  expect([replica.raft.leader, lag(), replica.lag.keepsUp]).toEqual([cluster.leader(), 2, false]);
});
