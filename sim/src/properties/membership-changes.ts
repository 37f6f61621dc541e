/**
 * Checks each configuration that a leader appends (S23.change): it differs from the one before only
 * in what the change names. Unasked, a leader only leaves a joint configuration, or promotes a
 * learner under `autoPromote`.
 */

import type {
  ChangeMembership,
  Configuration,
  Member,
  MemberChange,
} from '../../../packages/core/src/index.ts';
import { msg, type Part, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { MemberShadow } from './shadow.ts';
import { rolesAfter } from './valid-change.ts';

const FIELDS = ['incarnation', 'name', 'peerAddress', 'clientAddress', 'priority'] as const;

export const described = ({ changes }: Pick<ChangeMembership, 'changes'>): string =>
  changes.map((one) => JSON.stringify(one)).join(', ');

export function checkAskedChange(
  shadow: MemberShadow,
  before: Configuration,
  next: Configuration,
  change: ChangeMembership,
): void {
  const roles = rolesAfter(before, change);
  if (roles === null) {
    throw violated(
      'S23.change',
      msg`${shadow} accepts a change of members that is impossible in ${ref.configuration(before)}: ${described(change)}`,
    );
  }

  const staying = next.members.filter(isStaying);
  if (staying.length !== roles.size || staying.some(({ id, role }) => roles.get(id) !== role)) {
    throw wrongRoles(shadow, before, next, `was asked for ${described(change)}`);
  }
  for (const member of next.members) checkFields(shadow, member, before, change.changes);
}

export function checkOwnChange(
  shadow: MemberShadow,
  before: Configuration,
  next: Configuration,
  autoPromote: boolean,
): void {
  const staying = before.members.filter(isStaying);
  const mayPromote = autoPromote && before.outgoing === null;
  const isAllowed = ({ id, role, demoted }: Member, position: number): boolean => {
    const has = next.members[position];
    return has?.id === id && (has.role === role || (mayPromote && role === 'learner' && !demoted));
  };
  if (staying.length !== next.members.length || !staying.every(isAllowed)) {
    throw wrongRoles(shadow, before, next, 'nobody asked for that change');
  }
  for (const member of next.members) checkFields(shadow, member, before, []);
}

const isStaying = ({ role }: Member): boolean => role !== 'leaving';

function wrongRoles(shadow: MemberShadow, before: Configuration, next: Configuration, why: Part) {
  return violated(
    'S23.change',
    msg`${shadow} turns ${ref.configuration(before)} into ${ref.configuration(next)}, but ${why}`,
  );
}

/** A member has the fields that were asked for, or else those that it had. */
function checkFields(
  shadow: MemberShadow,
  has: Member,
  before: Configuration,
  changes: readonly MemberChange[],
): void {
  const known = before.members.find(({ id }) => id === has.id);
  let asked = known;
  let demoted = known?.demoted === true;
  for (const change of changes) {
    if ('member' in change) asked = change.member.id === has.id ? change.member : asked;
    else if (change.id === has.id) demoted = change.type === 'demote' && change.lasting === true;
  }

  const field = FIELDS.find((name) => has[name] !== asked![name]);
  if (field === undefined && demoted === (has.demoted === true)) return;
  const what =
    field === undefined
      ? msg`${demoted ? 'forgets' : 'records'} that ${ref.member(has.id)} was demoted permanently`
      : msg`gives ${ref.member(has.id)} the ${field} "${has[field]}" instead of "${asked![field]}"`;
  throw violated(
    'S23.change',
    msg`${shadow} ${what}, asked for ${described({ changes }) || 'nothing'}`,
  );
}
