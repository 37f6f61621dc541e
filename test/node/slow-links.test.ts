/** Proves that a leader reports the slow link of a stalled follower, and no other link. */
import { expect, test } from 'vitest';
import { SlowLinks } from '../../packages/node/src/health/slow-links.ts';

const SILENT = 'loses large messages, or is too slow for them (a link needs at least 128 kbit/s)';
const linkThat = (does) => `the link from member 1 to member 2 at b:1 ${does}. Check the network`;

function leaderWith(health, role = 'voter') {
  const clock = { time: 0, now: () => clock.time };
  const follower = { id: 2, matchIndex: 4, snapshotOffset: 0, health };
  const raft = {
    id: 1,
    role: 'leader',
    configuration: { members: [{ id: 2, role, peerAddress: 'b:1' }], outgoing: null },
    status: () => ({ lastIndex: 9, followers: [follower] }),
  };
  const links = new SlowLinks(raft, clock, () => follower.health);
  const checkAfter = (ms, change = {}) => {
    clock.time += ms;
    Object.assign(follower, change);
    return links.check().get('2') ?? null;
  };
  return { links, raft, checkAfter };
}

test.each([
  [250, 'carries only 2.0 Mbit/s'],
  [40, 'carries only 320 kbit/s'],
  ['silent', SILENT],
])('a link whose health is %s is reported after 5 s', (health, does) => {
  const { checkAfter } = leaderWith(health);
  expect([checkAfter(0), checkAfter(4999)]).toEqual([null, null]);
  expect(checkAfter(1)).toContain(`Member 2 has stored nothing for over 5 s: ${linkThat(does)}`);
});

test('the message stays the same while the rate varies, and changes when the link falls silent', () => {
  const { checkAfter } = leaderWith(250);
  checkAfter(0);
  const first = checkAfter(5000);
  expect(checkAfter(1000, { health: 240 })).toBe(first);
  checkAfter(1000, { health: 'silent' });
  expect(checkAfter(5000)).toContain(SILENT);
});

test.each([{ matchIndex: 5 }, { snapshotOffset: 100 }])(
  'progress such as %o clears the slow-link problem',
  (change) => {
    const { checkAfter } = leaderWith(250);
    checkAfter(0);
    expect(checkAfter(5000)).not.toBeNull();
    expect([checkAfter(1, change), checkAfter(4999)]).toEqual([null, null]);
  },
);

test('the time for which a follower was down does not count as a stall', () => {
  const { checkAfter } = leaderWith(null);
  checkAfter(0);
  expect([checkAfter(60_000, { health: 250 }), checkAfter(4999)]).toEqual([null, null]);
  expect(checkAfter(1)).not.toBeNull();
});

test.each([
  ['a healthy link', null, {}, 'leader'],
  ['a follower that lacks nothing', 250, { matchIndex: 9 }, 'leader'],
  ['a member that does not lead', 250, {}, 'follower'],
])('no slow link is reported for %s', (_, health, change, role) => {
  const { links, raft, checkAfter } = leaderWith(health);
  raft.role = role;
  expect([checkAfter(0, change), checkAfter(60_000), links.describe()]).toEqual([null, null, null]);
  expect(links.areBytesMoving).toBe(false);
});

test('only slow links to voters, not to learners, are blamed for stalled commits', () => {
  const moving = (role) => leaderWith(250, role).links.areBytesMoving;
  expect([moving('voter'), moving('learner')]).toEqual([true, false]);
  expect(leaderWith('silent').links.describe()).toContain(linkThat(SILENT));
  expect(leaderWith('silent').links.areBytesMoving).toBe(false);
  expect(leaderWith('silent', 'learner').links.describe()).toBeNull();
});

test('a silent link stays reported during a reconnect, and clears after 5 s of health', () => {
  const { checkAfter } = leaderWith('silent');
  checkAfter(0);
  expect(checkAfter(3000, { health: null })).toBeNull();
  expect(checkAfter(2000, { health: 'silent' })).toContain(SILENT);
  expect(checkAfter(4999, { health: null })).toContain(SILENT);
  expect(checkAfter(1)).toBeNull();
});
