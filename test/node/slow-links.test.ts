/** Proves that a leader names the link of a follower that stores nothing, and blames no other. */
import { expect, test } from 'vitest';
import { SlowLinks } from '../../packages/node/src/health/slow-links.ts';

function leaderWith(health) {
  const clock = { time: 0, now: () => clock.time };
  const follower = { id: 2, matchIndex: 4, snapshotOffset: 0 };
  const raft = {
    id: 1,
    role: 'leader',
    health,
    configuration: { members: [{ id: 2, peerAddress: 'b:1' }] },
    status: () => ({ lastIndex: 9, followers: [follower] }),
  };
  const links = new SlowLinks(raft, clock, () => raft.health);
  const checkAfter = (ms, change = {}) => {
    clock.time += ms;
    Object.assign(follower, change);
    return links.check();
  };
  return { links, raft, checkAfter };
}

test.each([
  [250, 'carries only 2.0 Mbit/s', true],
  [40, 'carries only 320 kbit/s', true],
  ['silent', 'loses large messages, or is too slow for them (the least is 128 kbit/s)', false],
])('a link whose health is %s is named after 5 s', (health, description, isMoving) => {
  const { links, checkAfter } = leaderWith(health);
  const link = `the link from member 1 to member 2 at b:1 ${description}. Check the network`;
  expect([checkAfter(0), checkAfter(4999)]).toEqual([null, null]);
  expect(checkAfter(1)).toContain(`Member 2 has stored nothing for 5 s: ${link}`);
  expect(links.describe()).toContain(link);
  expect(links.areBytesMoving).toBe(isMoving);
});

test.each([{ matchIndex: 5 }, { snapshotOffset: 100 }])(
  'progress such as %o ends it',
  (progress) => {
    const { checkAfter } = leaderWith(250);
    checkAfter(0);
    expect(checkAfter(5000)).not.toBeNull();
    expect([checkAfter(1, progress), checkAfter(4999)]).toEqual([null, null]);
  },
);

test.each([
  ['a healthy link', null, {}, 'leader'],
  ['a follower that lacks nothing', 250, { matchIndex: 9 }, 'leader'],
  ['a member that does not lead', 250, {}, 'follower'],
])('%s has no problem', (_, health, change, role) => {
  const { links, raft, checkAfter } = leaderWith(health);
  raft.role = role;
  expect([checkAfter(0, change), checkAfter(60_000), links.describe()]).toEqual([null, null, null]);
  expect(links.areBytesMoving).toBe(false);
});

test('the time for which the follower was down does not count', () => {
  const { raft, checkAfter } = leaderWith(null);
  checkAfter(0);
  raft.health = 250;
  expect([checkAfter(60_000), checkAfter(4999)]).toEqual([null, null]);
  expect(checkAfter(1)).toContain('for 5 s');
});
