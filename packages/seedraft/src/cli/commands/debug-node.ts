/**
 * `seedraft debug node`: shows the status of one running member, and of its followers if it leads.
 */

import type { MemberStatus } from 'seedraft/wire';
import { problemsOf } from '../../server/problems-of.ts';
import { withLocalCommands } from '../../support/shell.ts';
import { facts, table } from '../../testbed/reporters/table.ts';
import type { CliCommand } from '../command.ts';
import { addReachOptions, type ReachFlags, reach } from '../shared/connect.ts';
import { describeMembers } from '../shared/describe-members.ts';

export function addDebugNode(debug: CliCommand): void {
  debug
    .command('node')
    .summary('everything a running member says of itself')
    .description(
      "Shows the member's identity, leader, log, snapshot and disk. A leader also shows the " +
        'progress of each follower.',
    )
    .use(addReachOptions)
    .argument('<host:port>', 'its client address')
    .runs((address: string, flags: ReachFlags) =>
      reach({ ...flags, endpoints: address }, async (client) => {
        const json = await client.status({ address });
        return { text: outline(json), json };
      }),
    );
}

/** Formats the status for people. */
export function outline(of: MemberStatus): string {
  const follows = of.leader === 0 ? 'nobody it knows of' : `member ${of.leader}`;
  const leader = of.role === 'leader' ? 'itself' : `${follows} ${of.leaderAddress}`.trimEnd();
  const problems = problemsOf(of);
  const isFull = problems.some(({ code }) => code === 'DISK_FULL');
  const text = facts([
    ['node', `${of.id} (${of.name}) of cluster ${of.clusterId}, incarnation ${of.incarnation}`],
    ['role', `${of.role} in term ${of.term}`],
    ['leader', leader],
    ['members', describeMembers(of.configuration)],
    ['log', `${of.firstIndex}..${of.lastIndex}, the last of term ${of.lastTerm}`],
    ['committed', `${of.commitIndex}`],
    ['applied', `${of.appliedIndex}, cluster time ${of.clusterTime} ms`],
    ['snapshot', of.snapshotIndex === 0 ? 'none' : `of everything up to ${of.snapshotIndex}`],
    ['state', `${of.stateBytes} bytes, digest ${of.stateDigest}`],
    ['disk', of.damaged ?? (isFull ? 'full' : 'sound')],
    ...(of.founding === null ? [] : [['founding', of.founding] as const]),
    ...problems.map(({ sentence }) => ['problem', withLocalCommands(sentence)] as const),
    ['runs', `version ${of.version}, for ${Math.round(of.uptime / 1000)} s`],
  ]);
  return of.role === 'leader' ? `${text}\n\n${followers(of)}` : text;
}

function followers({ progress, lastIndex, configuration }: MemberStatus): string {
  const rows = progress.map(({ id, matchIndex, nextIndex, state }) => {
    const member = configuration.members.find((one) => one.id === id);
    const numbers = [matchIndex, nextIndex, lastIndex - matchIndex].map(String);
    return [`${id}`, member?.name ?? '', member?.role ?? '', ...numbers, state];
  });
  return table(['follower', 'name', 'role', 'match', 'next', 'behind', 'progress'], rows);
}
