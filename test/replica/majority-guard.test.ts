/** Proves which changes of members a leader refuses because they would end its majority. */
import { newMember } from 'seedraft/core';
import { expect, test } from 'vitest';
import { CONFIG, TestCluster } from './cluster.ts';

function start(members = 3) {
  const cluster = new TestCluster({ members });
  cluster.settle();
  const leader = cluster.leader();
  const followers = cluster.members.map(({ id }) => id).filter((id) => id !== leader);
  const change = (changes, more = {}) =>
    cluster.call(leader, { type: 'ChangeMembership', changes, mode: 'single', ...more }, 5000);
  const voters = () => cluster.replica(leader).raft.configuration.members.filter(isVoter).length;
  return { cluster, leader, followers, change, voters };
}

const isVoter = ({ role }) => role === 'voter';
const refused = (cause) => ({
  type: 'Refused',
  code: 'LAGGING',
  reason: expect.stringMatching(new RegExp(`${cause}.*--force`)),
});

test.each([
  ['remove', 'single', 0],
  ['remove', 'single', 8000],
  ['demote', 'single', 0],
  ['remove', 'joint', 8000],
  ['demote', 'explicit', 0],
])('%s (%s) of a healthy member is refused %i ms after another died', (type, mode, ms) => {
  const { cluster, leader, followers, change, voters } = start();
  const [dead, healthy] = followers;
  cluster.crash(dead);
  cluster.run(ms + 2);
  for (const id of [healthy, leader])
    expect(change([{ type, id }], { mode })).toMatchObject(
      refused(`${dead} \\(n${dead}\\) is silent`),
    );
  expect(voters()).toBe(3);
  expect(cluster.add(leader, 'a', 1).type).toBe('Ok');
});

test('a member that answers, but has a full disk, does not count, and can be removed', () => {
  const { cluster, leader, followers, change } = start();
  const [full, healthy] = followers;
  cluster.member(full).disk.full = true;
  cluster.add(leader, 'a', 1);
  expect(change([{ type: 'remove', id: healthy }])).toMatchObject(refused('does not store'));
  expect(change([{ type: 'remove', id: full }]).type).toBe('Ok');
});

test('a voter that does not run yet cannot be added to a single member, but a learner can', () => {
  const { cluster, change } = start(1);
  cluster.passes = () => false;
  expect(change([{ type: 'add', member: newMember(2, 'voter') }])).toMatchObject(
    refused('2.* is silent'),
  );
  expect(change([{ type: 'add', member: newMember(2, 'learner') }]).type).toBe('Ok');
  expect(change([{ type: 'promote', id: 2 }])).toEqual({
    type: 'Refused',
    code: 'LAGGING',
    leader: 1,
  });
  expect(change([{ type: 'remove', id: 2 }]).type).toBe('Ok');
});

test('a learner that has just died is not promoted beside a single voter', () => {
  const { cluster, followers, change } = start(2);
  const [id] = followers;
  expect(change([{ type: 'demote', id }]).type).toBe('Ok');
  cluster.run(100);
  cluster.crash(id);
  cluster.run(2);
  expect(change([{ type: 'promote', id }])).toMatchObject(refused('is silent'));
});

test('silent members are removed one by one, within a few heartbeats', () => {
  const { cluster, followers, change, voters } = start(5);
  const dead = followers.slice(2);
  for (const id of dead) cluster.crash(id);
  const began = cluster.now;
  for (const id of dead) expect(change([{ type: 'remove', id }]).type).toBe('Ok');
  expect(cluster.now - began).toBeLessThan(100);
  expect(voters()).toBe(3);
});

test('a silent member can be removed even if the others are still no majority', () => {
  const { cluster, leader, followers, voters } = start(5);
  const [, full, ...dead] = followers;
  cluster.member(full).disk.full = true;
  cluster.add(leader, 'a', 1);
  for (const id of dead) cluster.crash(id);
  const changes = [{ type: 'remove', id: dead[0] }];
  cluster.ask(leader, { type: 'ChangeMembership', changes, mode: 'single' });
  cluster.run(4000);
  expect(voters()).toBe(4);
});

test('a joint change may remove healthy members along with the dead ones', () => {
  const { cluster, followers, change, voters } = start(5);
  for (const id of followers.slice(2)) cluster.crash(id);
  const remove = (ids) =>
    change(
      ids.map((id) => ({ type: 'remove', id })),
      { mode: 'joint' },
    );
  expect(remove(followers.slice(0, 1)).code).toBe('LAGGING');
  expect(remove(followers.slice(1)).type).toBe('Ok');
  expect(voters()).toBe(2);
});

test('a new leader waits for a follower that it has not heard yet', () => {
  const { cluster, leader, followers } = start();
  const [next, late] = followers;
  cluster.passes = ({ from, to }) => from !== late && to !== late;
  expect(cluster.call(leader, { type: 'TransferLeadership', target: next }).type).toBe('Ok');
  const changes = [{ type: 'remove', id: leader }];
  const asked = cluster.ask(next, { type: 'ChangeMembership', changes, mode: 'single' });
  cluster.run(2 * CONFIG.electionTimeoutMin);
  expect(cluster.replies.has(asked)).toBe(false);
  cluster.heal();
  cluster.run(100);
  expect(cluster.replies.get(asked).type).toBe('Ok');
});

test('a request that waits is refused when its member no longer leads', () => {
  const { cluster, followers, change, voters } = start();
  for (const id of followers) cluster.crash(id);
  expect(change([{ type: 'remove', id: followers[0] }])).toMatchObject({ code: 'NO_LEADER' });
  expect([voters(), cluster.surplus]).toEqual([3, []]);
});

test('an unknown member keeps its own code', () => {
  expect(start().change([{ type: 'remove', id: 9 }]).code).toBe('UNKNOWN_MEMBER');
});

test('with force, the change is made', () => {
  const { cluster, followers, change, voters } = start();
  cluster.crash(followers[0]);
  expect(change([{ type: 'remove', id: followers[1] }], { force: true }).type).toBe('Unknown');
  expect(voters()).toBe(2);
});
