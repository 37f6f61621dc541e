/**
 * Several members change at once through a joint configuration, which is left automatically or by a
 * second request. Must stay recoverable: while joint, every decision needs both majorities, and any
 * next leader can leave it.
 */

import { z } from 'zod';
import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import type { Text } from '../violations/text.ts';
import { join, msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { keepsQuorum, memberOf, newMember } from './operator.ts';
import { names, newcomer, resolve, target } from './target.ts';

export const jointSchema = z.strictObject({
  add: z.array(newcomer()).default([]),
  remove: z.array(target()).default([]),
  demote: z.array(target()).default([]),
  /** Asks to leave the joint configuration after this time. By default it is left automatically. */
  leave: duration().optional(),
});
type FaultParameters = z.output<typeof jointSchema>;

export const jointChange = defineFault({
  name: 'joint-change',
  group: 'membership',
  needs: ['simulation', 'raft'],
  summary: 'several members change at once through a joint configuration',
  schema: jointSchema,
  draw: drawJointChange,
  inject(world: RaftFaultWorld, parameters, draw) {
    const change = beginJointChange(world, parameters, draw);
    if (change === null) return null;
    const end =
      parameters.leave === undefined ? '' : `, to be left ${parameters.leave / 1000} ms later`;
    return { ...described(msg`joint change: ${change}${end}`) };
  },
});

/** Asks for the change, and returns its description. Returns null if it cannot be made now. */
export function beginJointChange(
  world: RaftFaultWorld,
  parameters: FaultParameters,
  draw: Draw,
): Text | null {
  const planned = planJointChange(world, parameters, draw);
  if (planned === null) return null;
  const { leave } = parameters;
  world.changeMembership(planned.changes, leave === undefined ? 'joint' : 'explicit');
  if (leave !== undefined) world.after(leave, () => world.changeMembership([], 'explicit'));
  return planned.description;
}

/** Adds as many members as it removes, so that fault tolerance does not change. */
export function drawJointChange(draw: Draw): FaultParameters {
  return {
    add: draw.pick('size', [['new'], ['new'], ['new', 'new']]),
    remove: draw.pick('remove', [['leader'], ['follower'], ['leader', 'follower']]),
    demote: draw.pick('demote', [[], [], [], ['follower']]),
    ...(draw.chance('explicit', 400_000)
      ? { leave: draw.between('leave', 50_000, 1_500_000) }
      : {}),
  };
}

/**
 * Resolves the targets of a joint change. Returns null if there is no leader, nothing would change,
 * or the new voters would lack a quorum of intact members.
 */
export function planJointChange(
  world: RaftFaultWorld,
  parameters: FaultParameters,
  draw: Draw,
): { readonly changes: MemberChange[]; readonly description: Text } | null {
  if (world.leader() === null) return null;
  const leaving = distinct(world, parameters.remove, draw, 'remove');
  const demoted = distinct(world, parameters.demote, draw, 'demote').filter(
    (member) => !leaving.includes(member),
  );
  const joining = parameters.add.map((name) => newMember(world, name));
  const changes: MemberChange[] = [
    ...joining.map((member) => ({ type: 'add' as const, member: memberOf(member, 'voter') })),
    ...leaving.map((member) => ({ type: 'remove' as const, id: member.id })),
    ...demoted.map((member) => ({ type: 'demote' as const, id: member.id })),
  ];
  if (changes.length === 0 || !keepsQuorum(world, changes)) return null;

  const parts: Text[] = [];
  if (joining.length > 0) parts.push(msg`${names(joining)} in`);
  if (leaving.length > 0) parts.push(msg`${names(leaving)} out`);
  if (demoted.length > 0) parts.push(msg`${names(demoted)} to learner`);
  return { changes, description: join(parts) };
}

function distinct(world: RaftFaultWorld, words: readonly string[], draw: Draw, purpose: string) {
  const ids = new Set<number>();
  words.forEach((word, position) => {
    for (const member of resolve(world, word, draw, `${purpose} ${position}`)) ids.add(member.id);
  });
  return world.members.filter((member) => ids.has(member.id));
}
