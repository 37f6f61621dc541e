/**
 * Proves that a joiner replaces the voter at its address, and that an initial member never replaces
 * another.
 */
import type { Member } from 'seedraft/core';
import { firstConfiguration } from 'seedraft/core';
import { expect, test } from 'vitest';
import { predecessorsOf, successorsAt } from '../../packages/node/src/peers/succession.ts';

const member = (id: number, peerAddress: string, more: Partial<Member> = {}): Member => ({
  id,
  incarnation: `i${id}`,
  name: `n${id}`,
  peerAddress,
  clientAddress: '',
  role: 'voter',
  priority: 0,
  ...more,
});

test('a member also succeeds a learner that has lost its disk during its own join', () => {
  const learners = [4, 5].map((id) => member(id, 'c:1', { role: 'learner' }));
  const configuration = firstConfiguration([member(1, 'a:1'), member(3, 'c:1'), ...learners]);
  expect(predecessorsOf(configuration, 5).map(({ id }) => id)).toEqual([3, 4]);
});

test('a member succeeds another by address, and only once both are bound to their directories', () => {
  const newcomer = member(4, 'c:1', { role: 'learner' });
  const members = [member(1, 'a:1'), member(2, 'b:1'), member(3, 'c:1'), newcomer];
  const configuration = firstConfiguration(members);
  expect(predecessorsOf(configuration, 4)).toEqual([members[2]]);
  for (const id of [1, 2, 3]) expect(predecessorsOf(configuration, id)).toEqual([]);
  const heirs = (id: number, address: string) =>
    successorsAt(configuration, id, address).map((heir) => heir.id);
  expect([heirs(3, 'c:1'), heirs(4, 'c:1')]).toEqual([[4], []]);
  expect(heirs(1, 'b:1')).toEqual([2]);
  expect(heirs(1, 'a:1')).toEqual([]);
  const unbound = firstConfiguration(members.map((one) => ({ ...one, incarnation: '' })));
  expect([successorsAt(unbound, 3, 'c:1'), predecessorsOf(unbound, 4)]).toEqual([[], []]);
});
