/** The sizes that a protocol supports, and the names and roles of its members at each size. */

import type { MemberPorts, Protocol, ProtocolMember } from './protocol.ts';

type Sized = Pick<Protocol, 'members' | 'sizes' | 'roles'>;

export const MAX_MEMBERS = 25;

/** The supported numbers of members, in ascending order. */
export function sizesOf({ members, sizes, roles }: Sized): readonly number[] {
  if (sizes !== undefined) return sizes.toSorted((one, other) => one - other);
  if (typeof members === 'number') return [members];
  if (members === undefined && roles !== undefined && !Object.values(roles).includes('rest')) {
    return [fixedCount(roles)];
  }
  const [fewest, most] = members ?? [3, 5];
  return Array.from({ length: most - fewest + 1 }, (_, index) => fewest + index);
}

/** The number of members in the roles that do not take the rest. */
export function fixedCount(roles: NonNullable<Protocol['roles']>): number {
  return Object.values(roles).reduce<number>((sum, one) => sum + (one === 'rest' ? 0 : one), 0);
}

export type Roster = Pick<MemberPorts, 'members' | 'roles'>;

export function rosterOf({ roles }: Sized, size: number): Roster {
  if (roles === undefined) return { members: numbered('n', size), roles: Object.freeze({}) };
  const rest = size - fixedCount(roles);
  const named = Object.entries(roles).map(
    ([role, count]) => [role, numbered(`${role}-`, count === 'rest' ? rest : count)] as const,
  );
  return {
    members: Object.freeze(named.flatMap(([, names]) => names)),
    roles: Object.freeze(Object.fromEntries(named)),
  };
}

export function roleOf({ roles }: Roster, name: string): string | null {
  return Object.keys(roles).find((role) => roles[role]!.includes(name)) ?? null;
}

/** If the member's role does not serve clients, it refuses them, so that they ask another. */
export function refusingUnlessServing(
  { serving }: Protocol,
  role: string | null,
  member: ProtocolMember,
): ProtocolMember {
  if (serving === undefined || serving.includes(role!)) return member;
  const refused = `the role ${role} answers no clients`;
  return {
    state: () => member.state(),
    step: (input) =>
      input.type === 'Request'
        ? { replies: [{ request: input.request.id, refused }] }
        : member.step(input),
  };
}

function numbered(prefix: string, length: number): readonly string[] {
  // Using the names as object keys makes V8 intern them, which speeds up comparisons.
  const names = Array.from({ length }, (_, index) => [`${prefix}${index + 1}`, null]);
  return Object.freeze(Object.keys(Object.fromEntries(names)));
}
