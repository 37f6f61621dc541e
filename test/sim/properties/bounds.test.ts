/**
 * Tests S22, S24, S25, the sometimes points and the vacuity guard on hand-written event sequences.
 */
import { crc32c, encode } from 'seedraft/codec';
import { describe, expect, it } from 'vitest';
import { OPEN_SESSION } from '../../../packages/replica/src/index.ts';
import {
  EVERYTHING,
  RULES,
  Rulebook,
  SOMETIMES,
  unhandledError,
  vacuityGaps,
} from '../../../sim/src/index.ts';
import {
  append,
  appended,
  CONFIG,
  entry,
  FakeCluster,
  installing,
  requestVote,
  snapshotAt,
} from './fake-cluster.ts';
import { expectViolation } from './violates.ts';

describe('S22 bounds', () => {
  const send = (cluster: FakeCluster, from: number, to: number, text = 'x'): void => {
    const entries = Array.from({ length: to - from + 1 }, (_, n) => entry(from + n, 1, text));
    const message = append({ from: 1, to: 2, term: 1, prevLogIndex: from - 1, entries });
    cluster.member(1).step({ send: [message] });
  };
  const leading = (): FakeCluster => {
    const cluster = new FakeCluster({ only: ['S22'] });
    cluster.elect(1, 1);
    return cluster;
  };

  it('catches too many entries or bytes in one message, and accepts a single large entry', () => {
    expectViolation('S22', '5 entries, above the limit of 4', () => send(leading(), 2, 6));
    const big = 'x'.repeat(CONFIG.maxAppendBytes - 1);
    expectViolation('S22', 'bytes of entries, above the limit of 1000', () =>
      send(leading(), 2, 3, big),
    );
    send(leading(), 2, 5);
    send(leading(), 2, 2, big.repeat(2));
  });

  it('catches too many appends in flight, and accepts as many once some are acknowledged or sent again', () => {
    const cluster = leading();
    for (let index = 2; index <= 5; index += 1) send(cluster, index, index);
    expectViolation('S22', '5 appends in flight (up to 2, 3, 4, 5, 6), above the limit of 4', () =>
      send(cluster, 6, 6),
    );
    const patient = leading();
    for (let index = 2; index <= 5; index += 1) send(patient, index, index);
    patient.member(1).receive(appended({ from: 2, to: 1, term: 1, matchIndex: 3 }));
    for (let index = 6; index <= 7; index += 1) send(patient, index, index);
    for (let index = 4; index <= 7; index += 1) send(patient, index, index);
  });

  it('requires entries after the end of a snapshot, and counts those read from the disk', () => {
    const answer = (fromDisk: boolean): void => {
      const cluster = leading();
      const leader = cluster.member(1);
      leader.stepDurably({ write: { entries: [2, 3, 4, 5].map((index) => entry(index, 1)) } });
      const snapshot = snapshotAt(3, 1, cluster.bootstrap);
      leader.step({ send: [installing({ from: 1, to: 2, term: 1, snapshot })] });
      const stored = append({ from: 1, to: 2, term: 1, prevLogIndex: 3, stored: true });
      if (fromDisk) leader.step({ send: [stored] });
      leader.receive(appended({ from: 2, to: 1, term: 1, matchIndex: 4 }));
    };
    expectViolation('S22', 'n1 sends n2 no entries', () => answer(false));
    answer(true);
  });

  it('requires no entries after a failed read, unless it was of another snapshot', () => {
    const answer = (snapshotId: string): void => {
      const cluster = leading();
      const leader = cluster.member(1);
      leader.stepDurably({ write: { entries: [2, 3, 4, 5].map((index) => entry(index, 1)) } });
      const snapshot = snapshotAt(3, 1, cluster.bootstrap, { id: 'sent' });
      leader.step({ send: [installing({ from: 1, to: 2, term: 1, snapshot })] });
      leader.step({ message: { type: 'SnapshotUnavailable', at: 0, snapshotId } });
      leader.receive(appended({ from: 2, to: 1, term: 1, matchIndex: 4 }));
    };
    expectViolation('S22', 'n1 sends n2 no entries', () => answer('other'));
    answer('sent');
  });

  it('does not rely on what a follower acknowledged before its disk was damaged', () => {
    const answer = (repairUntil: number): void => {
      const cluster = leading();
      const leader = cluster.member(1);
      leader.stepDurably({ write: { entries: [2, 3, 4, 5].map((index) => entry(index, 1)) } });
      send(cluster, 2, 4);
      leader.receive(appended({ from: 2, to: 1, term: 1, matchIndex: 4 }));
      cluster.member(2).crash();
      cluster.member(2).boot({ repairUntil });
      const snapshot = snapshotAt(3, 1, cluster.bootstrap);
      leader.step({ send: [installing({ from: 1, to: 2, term: 1, snapshot })] });
      // Entry 4 is now only on the leader's disk, so it cannot be sent in the same step.
      Object.defineProperty(leader.raft.log, 'firstIndex', { value: 5, writable: true });
      leader.receive(appended({ from: 2, to: 1, term: 1, matchIndex: 3 }));
    };
    expectViolation('S22', 'has acknowledged up to 4', () => answer(0));
    answer(4);
  });

  it('reports an uncaught error as a finding', () => {
    const violation = unhandledError('n2', new TypeError('x is not a function'));
    expect(violation.rule).toBe('S22');
    expect(violation.message).toContain('n2 stopped with an unhandled error: TypeError');
  });
});

describe('S24 expired items are removed', () => {
  /**
   * n1 leads and has applied the start of a session of 1 s; `quiet` ms pass, with a tick of its
   * clock each 50 ms.
   */
  const silent = (quiet: number, more: { diskFaults?: 'hindered' } = {}, jump = 0): void => {
    const cluster = new FakeCluster({ only: ['S24'] });
    cluster.elect(1, 1);
    const data = encode([1, OPEN_SESSION, 0, 0, 0, 0, 1000]);
    const opened = { ...entry(2, 1), data, checksum: crc32c(data) };
    const leader = Object.assign(cluster.member(1), more);
    leader.replica = { appliedIndex: 2, clusterTime: 0 };
    leader.stepDurably({ write: { entries: [opened] } });
    leader.apply(opened);
    for (; leader.at < quiet; leader.at += 50) leader.step();
    leader.at += jump;
    leader.step();
  };

  it('catches a leader that keeps an expired session, and accepts one that still has time to end it', () => {
    silent(1000 + CONFIG.electionTimeoutMax);
    expectViolation('S24', 'although session 2 expired 350 ms ago', () => silent(2000));
  });

  it('does not apply to a leader with a faulty disk', () =>
    silent(2000, { diskFaults: 'hindered' }));

  it('gives a leader time after its clock has jumped', () => silent(500, {}, 60_000));
});

describe('S25 work makes progress', () => {
  it('catches a snapshot transfer that restarts at each response, and accepts one restart per election timeout', () => {
    const begin = (pause: number): void => {
      const cluster = new FakeCluster({ only: ['S25'] });
      const snapshot = snapshotAt(3, 1, cluster.bootstrap);
      for (let times = 0; times < 20; times += 1) {
        cluster.member(1).step({ send: [installing({ from: 1, to: 2, term: 1, snapshot })] });
        cluster.now += pause * 1000;
      }
    };
    expectViolation('S25', 'the snapshot up to 3 11 times since 0.000 s', () => begin(12));
    begin(CONFIG.electionTimeoutMax);
  });

  it('counts anew only for the first snapshot that replaces an unreadable one', () => {
    const send = (failedReads: number): void => {
      const cluster = new FakeCluster({ only: ['S25'] });
      const leader = cluster.member(1);
      const snapshot = snapshotAt(3, 1, cluster.bootstrap);
      for (let times = 0; times < 12; times += 1) {
        leader.step({ send: [installing({ from: 1, to: 2, term: 1, snapshot })] });
        if (times < failedReads)
          leader.step({ message: { type: 'SnapshotUnavailable', at: 0, snapshotId: snapshot.id } });
        leader.seal(snapshot);
      }
    };
    expectViolation('S25', 'the snapshot up to 3 11 times', () => send(1));
    send(2);
  });

  it('catches snapshot chunks that are resent at each response, and accepts all chunks in order', () => {
    const send = (window: number): void => {
      const cluster = new FakeCluster({ only: ['S25'] });
      const snapshot = { ...snapshotAt(3, 1, cluster.bootstrap), size: 2000 };
      for (let first = 0; first < 20; first += 1) {
        for (let part = first; part < first + window; part += 1) {
          const message = installing({ from: 1, to: 2, term: 1, snapshot, offset: 100 * part });
          cluster.member(1).step({ send: [message] });
        }
      }
    };
    expectViolation('S25', 'the snapshot up to 3 11 times', () => send(2));
    send(1);
  });

  it('catches entries that are resent at each response, and accepts a resend after each heartbeat', () => {
    const send = (pause: number): void => {
      const cluster = new FakeCluster({ only: ['S25'] });
      const message = append({ from: 1, to: 2, term: 1, prevLogIndex: 4, entries: [entry(5, 1)] });
      for (let times = 0; times < 20; times += 1) {
        cluster.member(1).step({ send: [message] });
        cluster.now += pause * 1000;
      }
    };
    expectViolation('S25', 'the entries from 5 on 11 times', () => send(2));
    send(CONFIG.heartbeatInterval);
  });
});

describe('sometimes', () => {
  it('records exactly the events that occurred', () => {
    const cluster = new FakeCluster();
    cluster.elect(1, 1);
    cluster.settle(1);
    const member = cluster.member(3);
    member.stepDurably({ write: { entries: [entry(2, 1)] } });
    member.receive(requestVote({ from: 2, to: 3, term: 2 }), { term: 2 });
    member.stepDurably({ write: { truncateFrom: 2 } });
    cluster.member(1).step({ write: { entries: [entry(2, 1)] } });
    cluster.member(1).crash();
    const { length } = cluster.member(1).raft.log.entries;
    cluster.member(1).boot({ entries: cluster.member(1).raft.log.entries.slice(0, length - 1) });
    cluster.complete(cluster.invoke(), 0, 'info');
    const seen = Object.entries(cluster.rulebook.sometimes()).filter(([, count]) => count > 0);
    expect(Object.fromEntries(seen)).toEqual({
      'a vote was refused because the log was behind': 1,
      'a follower truncated its log': 1,
      'a leader crashed while a write was pending': 1,
      'a crash lost writes under way': 1,
      'an operation ended unknown': 1,
    });
  });
});

describe('the vacuity guard', () => {
  const full = Object.fromEntries(
    Object.entries(EVERYTHING).map(([kind, names]) => [
      kind,
      Object.fromEntries((names as readonly string[]).map((name) => [name, 1])),
    ]),
  ) as unknown as Parameters<typeof vacuityGaps>[0];

  it('passes when everything occurred', () => {
    expect(vacuityGaps(full)).toEqual([]);
  });

  it('has a message for each missing event', () => {
    const gaps = vacuityGaps({
      ...full,
      rules: { ...full.rules, S16: 0 },
      messages: { ...full.messages, TimeoutNow: 0 },
      sometimes: { ...full.sometimes, [SOMETIMES[0]]: 0 },
    });
    expect(gaps).toEqual([
      'rule S16 was never put to the test: the cases that it checks (reads served within two election timeouts of a leader change) never occurred',
      'no member ever handled a message of type TimeoutNow',
      `never seen: ${SOMETIMES[0]}`,
    ]);
  });

  it('expects every rule to be exercised', () => {
    const ids = RULES.map(({ definition }) => definition.id);
    expect(ids).toEqual(expect.arrayContaining(Array.from({ length: 29 }, (_, n) => `S${n + 1}`)));
    expect(new Set(ids).size).toBe(ids.length);
    expect(EVERYTHING.rules).toEqual([
      ...ids,
      'LIN',
      'L1',
      'L2',
      'L3',
      'L4',
      'L5',
      'L6',
      'L7',
      'L8',
      'L9',
    ]);
  });
});

describe('the rulebook', () => {
  it('checks only the requested rules', () => {
    const { world } = new FakeCluster();
    const rulebook = new Rulebook(world, { only: ['S1', 'S21'] });
    expect(Object.keys(rulebook.checks())).toEqual(['S1', 'S21']);
  });
});
