/** Describes a configuration in one line. */
import type { Configuration } from '../../../../core/src/index.ts';

export function describeMembers({ members, outgoing }: Configuration): string {
  const all = members.map(({ id, name, role }) => `${id} ${name} (${role})`).join(', ');
  return outgoing === null
    ? all || 'none: it has not received a configuration yet'
    : `${all}; joint with the previous voters ${outgoing.join(', ')}`;
}
