import { type Configuration, type MemberChange, memberOf } from '../../../core/src/index.ts';

const SEE = '`npx seedraft member list` shows all members.';

/**
 * Explains the cause and remedy of an INVALID_CHANGE. The result is empty if only the general
 * message applies.
 */
export function whyInvalid(
  configuration: Configuration,
  changes: readonly MemberChange[],
): { readonly reason?: string } {
  const reason = reasonOf(configuration, changes);
  return reason === null ? {} : { reason };
}

function reasonOf(configuration: Configuration, changes: readonly MemberChange[]): string | null {
  const { highestId, members } = configuration;
  const leaving = new Set<number>();
  for (const change of changes) {
    if (change.type === 'add') {
      const { id } = change.member;
      if (id > highestId) continue;
      return `The id ${id} belongs to a member, or did: no id is given twice. The next free one is ${highestId + 1}.`;
    }
    if (change.type === 'update') continue;
    const { id, type } = change;
    const role = memberOf(configuration, id)?.role;
    if (type === 'promote' && role === 'voter') {
      return `Member ${id} is a voter already; only a learner can become one. ${SEE}`;
    }
    if (type === 'demote' && role === 'learner') {
      return `Member ${id} is a learner already; only a voter can become one. ${SEE}`;
    }
    if (type !== 'promote') leaving.add(id);
  }

  const isLast = members.every(({ id, role }) => role !== 'voter' || leaving.has(id));
  const isReplaced = changes.some(
    (one) => one.type === 'promote' || (one.type === 'add' && one.member.role === 'voter'),
  );
  if (!isLast || isReplaced) return null;
  return `No voter would be left, and a cluster needs one: promote another member first. ${SEE}`;
}
