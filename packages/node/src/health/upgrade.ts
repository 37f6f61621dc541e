/** Describes members that run different versions. */
import { type MemberId, memberOf } from '../../../core/src/index.ts';
import type { Replica } from '../../../replica/src/index.ts';

/** Names the members that hold back the feature level. Returns null if there are none. */
export function describeUpgrade({ levelHeldBackBy, peers, raft }: Replica): string | null {
  const reasons = levelHeldBackBy.map((id) => {
    const name = nameOf(raft, id);
    const about = peers.get(id);
    if (!peers.isConnected(id) || about === undefined) return `${name} is not connected`;
    return `${name} still runs ${about.version}`;
  });
  return reasons.length === 0 ? null : reasons.join(', ');
}

/**
 * Names the members that are too old for the cluster's feature level, and so have stopped or will
 * stop. Returns null if there are none.
 */
export function describeTooOld({ level, peers, raft }: Replica): string | null {
  const old = raft.configuration.members.flatMap(({ id }) => {
    const about = peers.get(id);
    if (about === undefined || about.level >= level) return [];
    return [`${nameOf(raft, id)} was started in version ${about.version}`];
  });
  if (old.length === 0) return null;
  return `${old.join(', ')}, which cannot read entries of feature level ${level} and stops at the first such entry: start it with the same version of seedraft as the other members`;
}

function nameOf({ configuration }: Replica['raft'], id: MemberId): string {
  return memberOf(configuration, id)?.name || `member ${id}`;
}
