/**
 * Decides which membership changes are valid (dissertation 4.1, 4.3) and what they result in,
 * without the code of the core.
 */
import type {
  ChangeMembership,
  Configuration,
  Member,
  MemberId,
} from '../../../packages/core/src/index.ts';

/**
 * Returns the roles of the members that stay, or null if the change is invalid. The configuration
 * must not be joint.
 */
export function rolesAfter(
  { members, highestId }: Configuration,
  { changes, mode }: ChangeMembership,
): ReadonlyMap<MemberId, Member['role']> | null {
  const roles = new Map(members.map(({ id, role }) => [id, role]));
  const directories = new Map(members.map(({ id, incarnation }) => [id, incarnation]));
  const before = votersIn(roles);
  let highest = highestId;
  for (const change of changes) {
    const id = 'member' in change ? change.member.id : change.id;
    const role = roles.get(id);
    if (change.type === 'add') {
      if (id <= highest || change.member.role === 'leaving') return null;
      highest = id;
      roles.set(id, change.member.role);
    } else if (change.type === 'update') {
      const { incarnation } = change.member;
      if (role !== change.member.role) return null;
      // An id stays bound to its first data directory.
      if (![undefined, '', incarnation].includes(directories.get(id))) return null;
    } else if (change.type === 'remove') {
      if (!roles.delete(id)) return null;
      // A voter of the old half must keep receiving entries until the change is over.
      if (mode !== 'single' && role === 'learner' && before.includes(id)) return null;
    } else {
      const isPromotion = change.type === 'promote';
      if (role !== (isPromotion ? 'learner' : 'voter')) return null;
      roles.set(id, isPromotion ? 'voter' : 'learner');
    }
  }

  const after = votersIn(roles);
  const kept = before.filter((id) => after.includes(id)).length;
  const moved = before.length + after.length - 2 * kept;
  return after.length > 0 && (mode !== 'single' || moved <= 1) ? roles : null;
}

function votersIn(roles: ReadonlyMap<MemberId, Member['role']>): MemberId[] {
  return [...roles].filter(([, role]) => role === 'voter').map(([id]) => id);
}
