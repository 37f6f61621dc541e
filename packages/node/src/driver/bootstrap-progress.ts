/**
 * Describes the progress of a bootstrap (replica's membership/bootstrap.ts): which members have not
 * answered yet, and which will never confirm this member.
 */
import type { Configuration, MemberId } from '../../../core/src/index.ts';
import type { BootstrapStatus } from '../../../replica/src/index.ts';

/** Returns null if this member has finished bootstrapping or is not an initial member. */
export function describeBootstrap(
  bootstrap: BootstrapStatus | null,
  { members }: Configuration,
): string | null {
  if (bootstrap === null) return null;

  const nameOf = (id: MemberId): string => {
    const member = members.find((one) => one.id === id);
    return `${member?.name || `member ${id}`} at ${member?.peerAddress ?? 'an unknown address'}`;
  };

  const { waitingFor, refusedBy } = bootstrap;
  if (refusedBy.length > 0) {
    return (
      `when the cluster was bootstrapped, ${refusedBy.map(nameOf).join(' and ')} saw this id with another data directory. The data in that directory is lost, so this member ` +
      'never votes. Start it with an empty directory and --join, followed by the client addresses of other members. If it keeps its peer address, it replaces the old member. If the cluster has not served any client yet, empty the data directories of all members and bootstrap again'
    );
  }
  if (waitingFor.length === 0) return 'all initial members have answered: recording that on disk';
  return (
    'a new cluster starts once each of its initial members has answered the others: ' +
    `waiting for ${waitingFor.map(nameOf).join(' and ')}. If this lasts, check that each missing member runs at that address, and read its log`
  );
}
