/**
 * Actions of an operator, for faults of the membership: naming a member in a configuration, waiting
 * until a learner has caught up, and the usual procedure for replacing a member.
 */

import type { Member, MemberChange, MemberId } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import { currentMembers } from './target.ts';

/** More voters make runs slow, and do not reveal more. */
export const MAX_VOTERS = 7;
/** Fewer voters tolerate no failure at all, so random removals stop here. */
export const MIN_VOTERS = 3;

/** The member as a configuration entry, bound to the incarnation of its data directory. */
export function memberOf(view: MemberView, role: 'voter' | 'learner'): Member {
  return {
    id: view.id,
    incarnation: view.incarnation,
    name: view.name,
    peerAddress: view.name,
    clientAddress: view.name,
    role,
    priority: 0,
  };
}

/**
 * A new, empty member: the one called `name` if it was started before and is in no configuration,
 * otherwise the next one.
 */
export function newMember(world: RaftFaultWorld, name = 'new'): MemberView {
  const existing = world.members.find(
    (member) =>
      member.name === name && member.status !== 'gone' && roleOf(world, member.id) === null,
  );
  return existing ?? world.member(world.spawn());
}

/**
 * The member's role in the leader's configuration; null if it is not in it, or there is no leader.
 */
export function roleOf(world: RaftFaultWorld, id: MemberId): Member['role'] | null {
  for (const member of world.leader()?.raft?.configuration.members ?? []) {
    if (member.id === id) return member.role;
  }
  return null;
}

/**
 * Returns the leader if it has committed its configuration and an entry of its term, so that it can
 * begin a change of members.
 */
export function establishedLeader(world: RaftFaultWorld): MemberView | null {
  const leader = world.leader();
  const raft = leader?.raft;
  if (!raft || raft.commitIndex < raft.configurationIndex) return null;
  return raft.log.termAt(raft.commitIndex) === raft.currentTerm ? leader : null;
}

/**
 * Whether the voters would still have a quorum of members with intact disks after these changes. No
 * sensible operator removes healthy members while others are broken, and the atlas relies on that,
 * since it cannot foresee changes. Checked when a change is planned, and again whenever a leader is
 * asked for it.
 */
export function keepsQuorum(world: RaftFaultWorld, changes: readonly MemberChange[]): boolean {
  // Leaving a joint configuration only removes the old half.
  if (changes.length === 0) return true;
  const voters = new Set<MemberId>();
  for (const member of currentMembers(world)) if (member.role === 'voter') voters.add(member.id);
  for (const change of changes) {
    if (change.type === 'add' && change.member.role === 'voter') voters.add(change.member.id);
    else if (change.type === 'promote') voters.add(change.id);
    else if (change.type === 'remove' || change.type === 'demote') voters.delete(change.id);
  }
  let broken = 0;
  for (const id of voters) {
    if (world.impaired.includes(id) || world.member(id).status === 'gone') broken += 1;
  }
  return broken <= Math.floor((voters.size - 1) / 2);
}

/**
 * Runs `action` when the learner holds everything that is committed now; gives up after `within`.
 */
export function whenCaughtUp(
  world: RaftFaultWorld,
  learner: MemberView,
  within: Micros,
  action: () => void,
): void {
  const caughtUp = (): boolean => {
    const leader = world.leader()?.raft;
    const raft = learner.raft;
    if (!leader || !raft || roleOf(world, learner.id) !== 'learner') return false;
    return leader.commitIndex > 0 && raft.durableIndex >= leader.commitIndex;
  };
  world.when(caughtUp, within, action);
}

/**
 * The procedure for replacing a member: the new one joins as a learner, catches up, and replaces
 * the old one in one joint change.
 */
export function replaceMember(world: RaftFaultWorld, leaving: MemberId, joining: MemberView): void {
  world.changeMembership([{ type: 'add', member: memberOf(joining, 'learner') }], 'single');
  whenCaughtUp(world, joining, 10_000_000, () => {
    world.changeMembership(
      [
        { type: 'promote', id: joining.id },
        { type: 'remove', id: leaving },
      ],
      'joint',
    );
  });
}
