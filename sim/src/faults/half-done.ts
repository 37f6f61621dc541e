/** Begins work of several steps, and names a moment in the middle of it, for interrupt.ts. */

import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { keepsQuorum, MAX_VOTERS, MIN_VOTERS, memberOf, newMember } from './operator.ts';
import { isolate } from './partition.ts';
import { isAtSite } from './sites.ts';
import { resolveOne } from './target.ts';

interface Work {
  /** The member that is changed, catches up, or takes over. */
  readonly subject: MemberView;
  /** Called after each step of any member. */
  isHalfDone(): boolean;
}

/** With `isUncommitted`, the moment is one at which only the leader has the newest entry. */
type Begin = (
  world: RaftFaultWorld,
  leader: MemberView,
  draw: Draw,
  isUncommitted: boolean,
) => Work | null;

export const beginChange: Begin = (world, leader, draw, isUncommitted) => {
  const { subject, changes } = drawChange(world, leader, draw);
  if (!keepsQuorum(world, changes)) return null;
  const mode = changes.length > 1 || draw.chance('joint', 300_000) ? 'joint' : 'single';
  const { force } = world.plan;
  world.ask(leader.id, { type: 'ChangeMembership', changes, mode, ...(force && { force }) });

  const raft = leader.raft!;
  const before = raft.configurationIndex;
  const awaitsLastEntry = draw.chance('last entry', 400_000);
  // A member that does not learn of the change answers requests for votes by its former role.
  const isUninformed = !isUncommitted && draw.chance('uninformed', 500_000);
  if (isUninformed) {
    world.after(
      world.plan.raft.electionTimeoutMin * 1000,
      world.block(leader.id, subject.id, ['AppendEntries']),
    );
  }
  const stage = isUncommitted
    ? 'appended'
    : draw.pick('stage', ['sent', 'committed', isUninformed ? 'sent' : 'appended']);
  let index = 0;
  const isHalfDone = (): boolean => {
    if (raft.configurationIndex <= before) return false;
    if (awaitsLastEntry && raft.configuration.outgoing !== null) return false;
    index ||= raft.configurationIndex;
    if (stage !== 'sent') return stage === 'appended' || raft.commitIndex >= index;
    return world.members.some((one) => one !== leader && (one.raft?.durableIndex ?? 0) >= index);
  };
  return { subject, isHalfDone };
};

/** Draws a valid change that keeps the size of the cluster within bounds. */
export function drawChange(
  world: RaftFaultWorld,
  leader: MemberView,
  draw: Draw,
): { readonly subject: MemberView; readonly changes: MemberChange[] } {
  const { members, highestId } = leader.raft!.configuration;
  const learner = resolveOne(world, 'learner', draw, 'learner');
  const voter =
    resolveOne(world, draw.pick('whom', ['leader', 'follower', 'follower']), draw) ?? leader;
  const kind = draw.pick('change', [
    'replace',
    ...(members.length < MAX_VOTERS - 2 ? (['voter', 'learner'] as const) : []),
    ...(world.voters.length >= MIN_VOTERS ? (['remove', 'demote'] as const) : []),
    ...(learner === null ? [] : (['promote', 'promote', 'promote'] as const)),
  ] as const);
  if (kind === 'remove' || kind === 'demote' || kind === 'promote') {
    const subject = kind === 'promote' ? learner! : voter;
    return { subject, changes: [{ type: kind, id: subject.id }] };
  }

  // A member whose addition was overwritten is added again, with what it has received.
  const waiting = world.members.find(({ id, status }) => id > highestId && status === 'up');
  const subject = waiting ?? newMember(world);
  const member = memberOf(subject, kind === 'learner' ? 'learner' : 'voter');
  const changes: MemberChange[] = [{ type: 'add', member }];
  if (kind === 'replace') changes.push({ type: 'remove', id: voter.id });
  return { subject, changes };
}

export const beginCatchUp: Begin = (world, leader, draw) => {
  const follower = resolveOne(world, 'follower', draw);
  const hasRoom = world.current.length < MAX_VOTERS - 2;
  const isNew = follower === null || (hasRoom && draw.chance('newcomer', 300_000));
  const subject = isNew ? newMember(world) : follower;
  const rejoin = isNew
    ? () =>
        world.changeMembership([{ type: 'add', member: memberOf(subject, 'learner') }], 'single')
    : isolate(world, [subject]);

  // A leader keeps the entries that a follower lacks until it has been silent for a timeout.
  const { electionTimeoutMax, heartbeatInterval } = world.plan.raft;
  const absence = isNew ? 0 : electionTimeoutMax * 1000;
  // If only the leader compacts its log, its successor sends entries instead of a snapshot.
  const compacting = draw.pick('compacting', [[leader], world.current]);
  world.after(absence, () => {
    for (const { id } of compacting) world.ask(id, { type: 'Snapshot' });
  });
  let lastIndex: number | null = null;
  world.after(absence + 2 * heartbeatInterval * 1000, () => {
    lastIndex = subject.raft?.log.lastIndex ?? 0;
    rejoin();
    if (draw.chance('asked', 500_000)) askWhileBehind(world, leader, subject);
  });

  const site = draw.pick('site', [
    'snapshot-partial',
    'snapshot-partial',
    'snapshot-sealing',
    'snapshot-loading',
  ] as const);
  const isHalfDone = (): boolean => {
    const { raft } = subject;
    if (lastIndex === null || raft === null) return false;
    const hasEntries =
      raft.log.lastIndex > Math.max(lastIndex, raft.snapshot?.lastIncludedIndex ?? 0);
    return hasEntries || isAtSite(world, subject, site) || subject.rowStep === 'rows-filling';
  };
  return { subject, isHalfDone };
};

/**
 * Sends requests to a member while its snapshot is delayed. The leader then takes another snapshot,
 * which covers the entries of those requests. Returns the length of the delay.
 */
export function askWhileBehind(
  world: RaftFaultWorld,
  leader: MemberView,
  subject: MemberView,
): Micros {
  const heartbeat = world.plan.raft.heartbeatInterval * 1000;
  world.after(3 * heartbeat, world.clog(leader.id, subject.id, ['InstallSnapshot']));
  world.when(
    () => subject.raft?.leader === leader.id,
    2 * heartbeat,
    () => {
      world.ask(subject.id, { type: 'OpenSession', timeout: 1_000 });
      world.ask(subject.id, { type: 'Snapshot' });
      world.backUp(subject.id, 0);
      world.after(heartbeat, () => world.ask(leader.id, { type: 'Snapshot' }));
    },
  );
  return 3 * heartbeat;
}

export const beginTransfer: Begin = (world, leader, draw, isUncommitted) => {
  const subject = resolveOne(world, 'follower', draw);
  if (subject === null) return null;
  // A leader appends nothing during a transfer, so the entry to overwrite must come first.
  if (isUncommitted) world.ask(leader.id, { type: 'OpenSession', timeout: 1_000 });
  world.ask(leader.id, { type: 'TransferLeadership', target: subject.id });
  const role = draw.pick('stage', ['follower', 'candidate', 'leader']);
  return { subject, isHalfDone: () => subject.raft?.role === role };
};
