/** Proves when a member runs its live queries, asks for the commit index, and ends its watches. */
import { expect, test } from 'vitest';
import { LiveSchedule } from '../../../packages/replica/src/evaluation/live-schedule.ts';

function follower() {
  const inputs = [];
  const member = {
    now: 0,
    isLeader: false,
    config: { heartbeatInterval: 4, electionTimeoutMin: 100, electionTimeoutMax: 200 },
    raft: { leader: 2, durableIndex: 5, commitIndex: 5 },
    state: {
      index: 5,
      disk: null,
      time: { stamp: () => 0 },
      watches: { loseAll: () => inputs.push('lost') },
    },
    nextId: () => inputs.length + 1,
    put: ({ type }) => inputs.push(type),
  };
  const live = { size: 1, readsTime: false, isDue: () => false, run: () => 10 };
  const conditions = { mayRun: () => true, canServe: () => true, isDateOld: () => true };
  return { member, live, conditions, inputs, schedule: new LiveSchedule(member, live, conditions) };
}

test('a follower with subscribers asks for the commit index, until a heartbeat would bring it', () => {
  const { member, live, inputs, schedule } = follower();
  member.raft.durableIndex = 6;
  const times = [];
  while (times.length < 5) {
    times.push(schedule.dueAt);
    schedule.runDue(times.at(-1));
    expect([schedule.dueAt, schedule.ended(inputs.length, false)]).toEqual([Infinity, true]);
  }
  // After that, it asks once in each election timeout.
  expect([times, inputs]).toEqual([[0, 1, 3, 203, 403], Array(5).fill('Read')]);

  member.raft.durableIndex = 7;
  expect(schedule.dueAt).toBe(0);
  live.size = 0;
  expect(schedule.dueAt).toBe(Infinity);
});

test('a follower ends its watches when its reads fail for an election timeout on end', () => {
  const { member, inputs, schedule } = follower();
  const lostAfter = (isRefused) => {
    member.now = schedule.dueAt;
    schedule.runDue(member.now);
    schedule.ended(inputs.length, isRefused);
    schedule.afterInput();
    return inputs.at(-1) === 'lost';
  };
  expect([true, false, true, true].map(lostAfter)).toEqual([false, false, false, true]);
});

test('live queries leave half of the time to others, and wait for the rows', () => {
  const { member, live, conditions, schedule } = follower();
  member.isLeader = true;
  live.isDue = () => true;
  member.now = 50;
  schedule.run(20);
  expect(schedule.dueAt).toBe(70);
  conditions.mayRun = () => false;
  expect(schedule.dueAt).toBe(Infinity);
});

test.each([
  [
    'has had no leader for an election timeout',
    ({ member }) => Object.assign(member, { now: 100 }),
  ],
  [
    'cannot write its rows',
    ({ member }) => Object.assign(member.state, { disk: { isRefused: true } }),
  ],
  [
    'runs a version that answers no queries',
    ({ conditions }) => Object.assign(conditions, { canServe: () => false }),
  ],
])('a member that %s ends its watches', (_, change) => {
  const parts = follower();
  parts.member.raft.leader = 0;
  for (const now of [0, 99]) {
    parts.member.now = now;
    parts.schedule.afterInput();
  }
  expect(parts.inputs).toEqual([]);
  change(parts);
  parts.schedule.afterInput();
  expect(parts.inputs).toEqual(['lost']);
});
