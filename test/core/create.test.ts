/**
 * Proves: a driver's mistakes are refused with their cause, instead of leaving it without a leader.
 */

import { inspect } from 'node:util';
import { defaultConfig, firstConfiguration, newMember, Raft } from 'seedraft/core';
import { expect, test } from 'vitest';

const voters = [1, 2, 3];

test.each([
  [{ config: { electionTimeoutMax: 100 } }, /electionTimeoutMax must not be less/],
  [{ config: { heartbeatInterval: 5000, maxLogBytes: 0 } }, /maxLogBytes .* heartbeatInterval/],
  [{ config: { electionTimeout: 150 } }, /config\.electionTimeout is not an option/],
  [{ entries: [] }, /^entries is not an option; use .*stored/],
  [{ id: '1' }, /id must be an integer/],
  [{ voters: undefined }, /voters must be a list/],
  [{ voters: [1, 1] }, /voters must be a list of different ids/],
  [{ at: 0.5 }, /at must be whole milliseconds/],
  [{ seed: [1, 2, 3, 4] }, /seed must be an integer/],
])('Raft.create refuses %j', (options, message) => {
  expect(() => Raft.create({ id: 1, voters, ...options })).toThrow(message);
});

test('the seed decides the election timeout, and members draw different ones from it', () => {
  const deadline = (id, seed) => Raft.create({ id, voters, seed }).deadline;
  expect(deadline(1, 7)).toBe(deadline(1, 7));
  expect(new Set([deadline(1, 7), deadline(1, 8), deadline(2, 7)]).size).toBe(3);
});

test('the constructor refuses settings that cannot work, and accepts unusual ones', () => {
  const configuration = firstConfiguration([newMember(1, 'voter')]);
  const hardState = { term: 0, votedFor: 0 };
  const recovered = {
    hardState,
    entries: [],
    snapshot: null,
    configuration,
    applied: 0,
    repairUntil: 0,
  };
  const construct = (config) => new Raft({ id: 1, config, recovered, seed: [1, 2, 3, 4], at: 0 });

  expect(() => construct({ ...defaultConfig, electionTimeoutMax: 100 })).toThrow(/not be less/);
  expect(() => construct({ electionTimeoutMin: 150 })).toThrow(/Raft\.create has defaults/);
  expect(() => construct(undefined)).toThrow(/Raft\.create has defaults/);
  expect(construct({ ...defaultConfig, maxLogBytes: Infinity }).role).toBe('follower');
});

test('a Propose without proposals is refused with an example', () => {
  const raft = Raft.create({ id: 1, voters });
  for (const proposals of [undefined, ['hello']])
    expect(() => raft.step({ type: 'Propose', proposals })).toThrow('[{ id: 1, data: Buffer.from');
});

test('step refuses a message from a peer without its wrapper, and a Tick without the time', () => {
  const [rpc] = Raft.create({ id: 1, voters }).step({ type: 'Tick', at: 5000 }).messages;
  const raft = Raft.create({ id: rpc.to, voters });

  expect(() => raft.step(rpc)).toThrow(/PreVote is not an input of step.*'Receive'/);
  expect(() => raft.step({ type: 'Tick' })).toThrow(/needs the time/);
  expect(raft.step({ type: 'Receive', at: 1, rpc }).messages).toMatchObject([
    { voteGranted: true },
  ]);
});

test('a SnapshotNeeded that comes before anything is applied is repeated once', () => {
  const entry = {
    term: 1,
    kind: 'command',
    data: new Uint8Array(200),
    checksum: 0,
    configuration: null,
  };
  const entries = Array.from({ length: 8 }, (_, at) => ({ ...entry, index: at + 1 }));
  const stored = { hardState: { term: 1, votedFor: 1 }, entries };
  const config = { maxLogBytes: 2048, maxEntryBytes: 256 };
  const raft = Raft.create({ id: 1, voters: [1], at: 0, stored, config });
  const asks = (message) =>
    raft.step({ at: 5000, ...message }).events.some(({ type }) => type === 'SnapshotNeeded');

  expect(asks({ type: 'Tick' })).toBe(true);
  expect(() => raft.snapshotMetadata(1)).toThrow(/Ignore the event SnapshotNeeded unless/);
  expect([1, 2].map((seq) => asks({ type: 'Persisted', seq }))).toEqual([false, false]);
  expect([1, 2].map((index) => asks({ type: 'Applied', index }))).toEqual([true, false]);
});

test('console.log shows the status of a member', () => {
  expect(inspect(Raft.create({ id: 1, voters: [1, 2, 3] }))).toContain("role: 'follower'");
});
