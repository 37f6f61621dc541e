/**
 * `seedraft debug node`: shows the status of one running member, and of its followers if it leads.
 */

import { problemsOf } from '../../../../server/src/index.ts';
import { withLocalCommands } from '../../../../support/src/index.ts';
import { facts, table } from '../../../../testbed/src/index.ts';
import type { MemberStatus } from '../../../../wire/src/index.ts';
import type { CliCommand } from '../command.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { describeMembers } from '../shared/describe-members.ts';

export function addDebugNode(debug: CliCommand): void {
  debug
    .command('node')
    .summary('the full status of a running member')
    .description(
      "Shows the member's identity, leader, log, snapshot and disk. A leader also shows the " +
        'progress of each follower.',
    )
    .use(addConnectOptions)
    .argument('<host:port>', 'its client address')
    .runs((address: string, flags: ConnectFlags) =>
      withClient({ ...flags, endpoints: address }, async (client) => {
        const json = await client.status({ address });
        return { text: statusText(json), json };
      }),
    );
}

/** Formats a member's status as text. */
export function statusText(status: MemberStatus): string {
  const follows = status.leader === 0 ? 'unknown' : `member ${status.leader}`;
  const leader =
    status.role === 'leader' ? 'itself' : `${follows} ${status.leaderAddress}`.trimEnd();
  const problems = problemsOf(status);
  const isFull = problems.some(({ code }) => code === 'DISK_FULL');
  const text = facts([
    [
      'node',
      `${status.id} (${status.name}) of cluster ${status.clusterId}, incarnation ${status.incarnation}`,
    ],
    ['role', `${status.role} in term ${status.term}`],
    ['leader', leader],
    ['members', describeMembers(status.configuration)],
    ['log', `${status.firstIndex}..${status.lastIndex}, the last of term ${status.lastTerm}`],
    ['committed', `${status.commitIndex}`],
    ['applied', `${status.appliedIndex}, cluster time ${status.clusterTime} ms`],
    [
      'snapshot',
      status.snapshotIndex === 0 ? 'none' : `of everything up to ${status.snapshotIndex}`,
    ],
    ['state', `${status.stateBytes} bytes, digest ${status.stateDigest}`],
    ['disk', status.damaged ?? (isFull ? 'full' : 'sound')],
    ...(status.founding === null ? [] : [['founding', status.founding] as const]),
    ...problems.map(({ sentence }) => ['problem', withLocalCommands(sentence)] as const),
    ['runs', `version ${status.version}, for ${Math.round(status.uptime / 1000)} s`],
  ]);
  return status.role === 'leader' ? `${text}\n\n${followerTable(status)}` : text;
}

function followerTable({ progress, lastIndex, configuration }: MemberStatus): string {
  const rows = progress.map(({ id, matchIndex, nextIndex, state }) => {
    const member = configuration.members.find((one) => one.id === id);
    const numbers = [matchIndex, nextIndex, lastIndex - matchIndex].map(String);
    return [`${id}`, member?.name ?? '', member?.role ?? '', ...numbers, state];
  });
  return table(['follower', 'name', 'role', 'match', 'next', 'behind', 'progress'], rows);
}
