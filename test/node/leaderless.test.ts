/**
 * Proves that a member reports a missing leader only after longer than an election takes, and then
 * names the missing members.
 */
import type { Member } from 'seedraft/core';
import { expect, test } from 'vitest';
import { type ClusterView, Leaderless } from '../../packages/node/src/health/leaderless.ts';

const members = [1, 2, 3].map(
  (id) => ({ id, name: `n${id}`, peerAddress: `h:${id}`, role: 'voter' }) as Member,
);
const configuration = { members, outgoing: null, autoLeave: false, highestId: 3 };
const seen: ClusterView = { now: 0, id: 1, leader: 0, configuration, connected: new Set() };

test('nothing is reported during an election, and the wait restarts after each leader', () => {
  const leaderless = new Leaderless(100);
  expect(leaderless.check({ ...seen, now: 0 })).toBe(null);
  expect(leaderless.check({ ...seen, now: 499 })).toBe(null);
  expect(leaderless.check({ ...seen, now: 500 })).toMatch(/^no leader is known/);
  expect(leaderless.check({ ...seen, now: 600, leader: 2 })).toBe(null);
  expect(leaderless.check({ ...seen, now: 700 })).toBe(null);
  expect(leaderless.check({ ...seen, now: 1199 })).toBe(null);
});

test('missing members are named only if they prevent a majority', () => {
  const sayOf = (connected: readonly number[]): string => {
    const leaderless = new Leaderless(0);
    return leaderless.check({ ...seen, connected: new Set(connected) })!;
  };
  expect(sayOf([])).toMatch(/start the members that are missing.*\(n2 at h:2, n3 at h:3\)/);
  expect(sayOf([])).toMatch(/start this member with --peers 2=HOST:PORT,3=HOST:PORT$/);
  expect(sayOf([3])).toMatch(/a majority of the voters is connected/);
});
