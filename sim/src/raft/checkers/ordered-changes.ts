/**
 * Checks that a member passes the changes of operators to its core as they were asked for, and by
 * itself only binds ids to data directories (S23.change). What the core makes of a change is
 * checked in properties/membership-changes.ts.
 */

import {
  type ChangeMembership,
  type MemberChange,
  memberOf,
} from '../../../../packages/core/src/index.ts';
import type { ClientRequest, Replica } from '../../../../packages/replica/src/index.ts';
import { isSame } from '../../values/equality.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

export type ChangeOrder = Extract<ClientRequest, { type: 'ChangeMembership' }>;

export function checkOrderedChange(
  member: SimMember,
  change: ChangeMembership,
  orders: readonly ChangeOrder[],
): void {
  const replica = member.replica!;
  const binds = change.changes.length > 0 && change.changes.every((one) => onlyBinds(replica, one));
  if (binds || orders.some((order) => isOrderOf(order, change))) return;
  throw violated(
    'S23.change',
    msg`${member} begins a change of members that nobody asked for: ${JSON.stringify(change.changes)}`,
  );
}

/** Whether this order asks for that change. */
export function isOrderOf({ mode, changes }: ChangeOrder, change: ChangeMembership): boolean {
  if (mode !== change.mode || !Array.isArray(changes)) return false;
  return isSame(changes.map(forCore), change.changes);
}

/** A demotion is not undone by `autoPromote`. */
function forCore(change: MemberChange): MemberChange {
  return change?.type === 'demote' ? { ...change, lasting: true } : change;
}

function onlyBinds({ raft }: Replica, change: MemberChange): boolean {
  if (change.type !== 'update') return false;
  const known = memberOf(raft.configuration, change.member.id);
  return isSame({ ...change.member, incarnation: '' }, { ...known, incarnation: '' });
}
