/** An impossible change of members is refused with its cause and a remedy. */
import { expect, test } from 'vitest';
import { whyMalformed } from '../../packages/replica/src/clients/malformed-change.ts';
import { TestCluster } from './cluster.ts';

test('each refusal names what is wrong', () => {
  const cluster = new TestCluster();
  const leader = cluster.leader();
  const change = (...changes) => {
    cluster.settle();
    return cluster.call(leader, { type: 'ChangeMembership', changes, mode: 'single', force: true });
  };
  const refused = (reason) => ({ type: 'Refused', code: 'INVALID_CHANGE', reason });
  const [one, other] = cluster.members.map(({ id }) => id).filter((id) => id !== leader);
  const voter = new RegExp(`^Member ${one} is a voter already; .*member list`);
  expect(change({ type: 'promote', id: one })).toEqual({
    ...refused(expect.stringMatching(voter)),
    leader,
  });
  expect(change({ type: 'promote', id: one }, { type: 'remove', id: other })).toMatchObject(
    refused(expect.stringMatching(voter)),
  );
  const known = cluster.replica(leader).raft.configuration.members[0];
  const add = { type: 'add', member: { ...known, id: other, role: 'learner' } };
  expect(change(add)).toMatchObject(refused(expect.stringMatching(/next free one is 4/)));
  // Several voters change at once, which the code's default message covers.
  const both = [one, other].map((id) => ({ type: 'remove', id }));
  expect(change(...both)).toEqual({ type: 'Refused', code: 'INVALID_CHANGE', leader });
  expect(change({ type: 'demote', id: one })).toMatchObject({ type: 'Ok' });
  expect(change({ type: 'demote', id: one })).toMatchObject(
    refused(expect.stringMatching(/is a learner already/)),
  );
  expect(change({ type: 'demote', id: other })).toMatchObject({ type: 'Ok' });
  const heir = { type: 'add', member: { ...known, id: 4, role: 'voter' } };
  expect(change(heir, { type: 'remove', id: leader })).not.toHaveProperty('reason');
  expect(change({ type: 'remove', id: leader })).toMatchObject(
    refused(expect.stringMatching(/^No voter would be left/)),
  );
});

test.each([
  [[{ type: 'remove', id: 2 }], 'both', "The mode must be 'single', 'joint' or 'explicit'."],
  [undefined, 'single', 'The changes must be an array.'],
  [
    [
      { type: 'remove', id: 2 },
      { type: 'remove', id: '3' },
    ],
    'joint',
    'changes[1].id must be an integer.',
  ],
  [
    [{ type: 'add', member: { id: 4 } }],
    'single',
    "changes[0].member.incarnation must be 32 hex digits, or ''.",
  ],
  [[{ type: 'remove', id: 2 }], 'single', null],
])('the refusal of a malformed change names the field: %j', (changes, mode, reason) => {
  expect(whyMalformed(changes, mode)).toBe(reason);
});
