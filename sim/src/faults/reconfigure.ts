/**
 * An operator changes one member several times in a row: its role, name, addresses and priority,
 * with restarts and snapshots in between. Each change must leave what the earlier ones set. Must
 * stay recoverable: there is one change at a time, and a quorum of intact voters remains.
 */

import { z } from 'zod';
import {
  changedMember,
  type Member,
  type MemberChange,
  memberOf,
} from '../../../packages/core/src/index.ts';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { crashFor, isRunning } from './crash.ts';
import { memberFault } from './define.ts';
import { keepsQuorum, MIN_VOTERS } from './operator.ts';
import { currentVoters } from './target.ts';

/** The operator goes on after this time, even if a change is not committed yet. */
const TIMEOUT: Micros = 1_000_000;
const RESTART: Micros = 20_000;

export const reconfigure = memberFault({
  name: 'reconfigure',
  group: 'membership',
  needs: ['simulation', 'raft'],
  summary: 'an operator changes the role and the fields of one member, several times in a row',
  targets: ['leader', 'follower', 'follower', 'random'],
  parameters: { times: z.int().min(1).max(100).default(4) },
  draw: (draw) => ({ times: draw.between('times', 3, 8) }),
  hit(world: RaftFaultWorld, member, { times }, draw) {
    if (world.leader() === null) return null;
    change(world, member, times, draw);
    return { ...described(msg`the operator begins ${times} changes of ${member}`) };
  },
});

function change(world: RaftFaultWorld, member: MemberView, left: number, draw: Draw): void {
  if (left === 0) return;
  const next = (): void => {
    interlude(world, member, draw);
    const pause = draw.pick('pause', [0, 50_000, 200_000]);
    world.after(pause, () => change(world, member, left - 1, draw));
  };

  const before = world.leader()?.raft;
  const known = before && memberOf(before.configuration, member.id);
  if (known) {
    const changes = drawChanges(world, known, left, draw);
    world.changeMembership(changes, draw.pick('mode', ['single', 'single', 'joint'] as const));
    world.report('reconfigure', msg`the operator asks for ${JSON.stringify(changes)}`, []);
  }

  const index = before?.configurationIndex ?? 0;
  const isDone = (): boolean => {
    const raft = world.leader()?.raft;
    if (!raft || raft.configuration.outgoing !== null) return false;
    return raft.configurationIndex > index && raft.commitIndex >= raft.configurationIndex;
  };
  world.when(isDone, TIMEOUT, next, next);
}

/** An update of one field, a change of the role, or both. */
function drawChanges(world: RaftFaultWorld, known: Member, n: number, draw: Draw): MemberChange[] {
  const field = draw.pick<Partial<Member>>('field', [
    { name: `member ${n}` },
    { peerAddress: `host-${n}:7400` },
    { clientAddress: `host-${n}:7401` },
    { priority: known.priority === 0 ? 1 : 0 },
  ]);
  // An operator who writes the fields by hand does not know that a member is marked as demoted.
  const written = draw.chance('by hand', 500_000)
    ? changedMember(known, { role: known.role })
    : known;
  const update: MemberChange = { type: 'update', member: { ...written, ...field } };

  const role: MemberChange = { type: known.role === 'voter' ? 'demote' : 'promote', id: known.id };
  const isSafe = role.type === 'promote' || currentVoters(world).length >= MIN_VOTERS;
  if (!isSafe || !keepsQuorum(world, [role])) return [update];
  return draw.pick('changes', [[update], [update], [role], [role], [update, role]]);
}

/** Makes the next change start from what a snapshot, a disk or another leader holds. */
function interlude(world: RaftFaultWorld, member: MemberView, draw: Draw): void {
  const leader = world.leader();
  const kind = draw.pick('interlude', ['none', 'none', 'none', 'snapshot', 'restart', 'transfer']);
  if (kind === 'snapshot') {
    for (const { id } of world.current) world.ask(id, { type: 'Snapshot' });
  } else if (kind === 'transfer' && leader !== null) {
    world.ask(leader.id, { type: 'TransferLeadership', target: 0 });
  } else if (kind === 'restart' && isRunning(member)) {
    crashFor(world, member, 'kept', RESTART);
    world.report('reconfigure', msg`the operator restarts ${member}`, []);
  }
}
