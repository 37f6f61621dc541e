/**
 * `seedraft status`: asks every member for its status and prints one row for each, followed by
 * advice for the operator. Unknown values are shown as `?`.
 */

import type { Client } from '../../../../client/src/index.ts';
import type { Member } from '../../../../core/src/index.ts';
import {
  type Answer,
  advice,
  archiveLines,
  ask,
  type ClusterView,
  combineAnswers,
  divergedIds,
  hostLine,
  isWell,
  levelLine,
  machineLine,
  mostAnswering,
  nameOf,
  readClusterFile,
  reportRows,
  STATUS_TIMEOUT_MS,
  title,
} from '../../../../server/src/index.ts';
import {
  commandLine,
  EXIT,
  sanitize,
  sanitizeLine,
  UsageError,
} from '../../../../support/src/index.ts';
import { table, wrap } from '../../../../testbed/src/index.ts';
import type { MemberStatus } from '../../../../wire/src/index.ts';
import { isSameCluster } from '../../../../wire/src/index.ts';
import type { CliCommand } from '../command.ts';
import {
  addConnectOptions,
  type ConnectFlags,
  DEFAULT_TIMEOUT,
  findEndpoints,
  withClient,
} from '../shared/connect.ts';

export function addStatus(program: CliCommand): void {
  program
    .command('status')
    .description(
      'Queries every member and shows why any is unreachable. Unknown values are shown as ?. ' +
        'Exits with 1 if there is no leader, if no majority of the voters answers, if the cluster refuses all writes (even deletions), if building an index is stuck, or if the states of members have diverged or are corrupt.',
    )
    .use((command) => addConnectOptions(command, `${DEFAULT_TIMEOUT}, and 4s for each member`))
    .runs((given: Partial<ConnectFlags>) => {
      const flags = { timeout: DEFAULT_TIMEOUT, ...given };
      return withClient(flags, (client, timeout) =>
        status(client, flags, given.timeout === undefined ? STATUS_TIMEOUT_MS : timeout),
      );
    });
}

/**
 * Requests the status of each endpoint, and of every member of the cluster that most endpoints
 * belong to.
 */
async function askCluster(
  client: Client,
  endpoints: readonly string[],
  within: number,
): Promise<ClusterView> {
  const asked = new Map<string, Promise<Answer>>();
  const askOnce = (address: string): Promise<Answer> => {
    if (!asked.has(address)) asked.set(address, ask(client, address, within));
    return asked.get(address)!;
  };
  const askAround = ({ configuration }: MemberStatus): Promise<Answer[]> => {
    const known = configuration.members.flatMap(({ clientAddress }) => clientAddress || []);
    return Promise.all([...new Set([...known, ...endpoints])].map(askOnce));
  };

  const first = await client.status();
  const answers = await askAround(first);
  // If all members are too old for this version, there is no status to show.
  const tooOld = answers.find((one) => one.status === null && one.code === 'VERSION');
  if (tooOld?.status === null && answers.every((one) => one.status === null))
    throw new UsageError(sanitizeLine(tooOld.why));
  const own = mostAnswering(await Promise.all(endpoints.map(askOnce)));
  // The first answer may have come from another cluster of the same name.
  const isRight = own === undefined || isSameCluster(own, first);
  return combineAnswers(isRight ? answers : await askAround(own), own);
}

async function status(client: Client, flags: ConnectFlags, within: number) {
  const seen = await askCluster(client, await findEndpoints(flags), within);
  const lines = [
    title(seen),
    table(HEAD, seen.rows.map(row(seen))),
    ...[machineLine(seen), hostLine(seen), levelLine(seen)].filter((line) => line !== null),
    ...archiveLines(seen).map(sanitizeLine),
    ...rowsLines(seen),
    ...advice(seen, startLine).map(sanitize),
  ];
  return {
    text: wrap(lines.join('\n')),
    json: asJson(seen),
    code: isWell(seen) ? EXIT.pass : EXIT.missing,
  };
}

function rowsLines(view: ClusterView): string[] {
  const report = reportRows(view);
  if (report === null) return [];
  const tables = [report.tables, report.handlers]
    .filter(({ rows }) => rows.length > 0)
    .map(
      ({ head, rows }) =>
        `\n${table(
          head,
          rows.map((cells) => cells.map(sanitizeLine)),
        )}`,
    );
  return [...report.lines, ...tables];
}

const HEAD = [
  'id',
  'name',
  'role',
  'vote',
  'term',
  'log',
  'commit',
  'applied',
  'behind',
  'state',
  'version',
  'address',
];

function row(view: ClusterView) {
  const { leader } = view;
  const diverged = divergedIds(view);
  return (place: ClusterView['rows'][number]): string[] => {
    const { id, member, address, status: it, isStarted } = place;
    const vote = voteOf(member, it);
    const who = id === 0 ? ['?', '?'] : [`${id}`, nameOf(place)];
    if (it === null) {
      const silence = view.strangers.includes(address) ? 'stranger' : 'no answer';
      const role = isStarted ? (address === '' ? 'not asked' : silence) : 'not started';
      const where = address || (isStarted ? 'no client port' : '?');
      const state = diverged.includes(id) ? 'diverged' : '?';
      return [...who, role, vote, '?', '?', '?', '?', '?', state, '?', where];
    }

    const behind = leader === null ? '?' : `${Math.max(0, leader.commitIndex - it.appliedIndex)}`;
    const log = it.lastIndex < it.firstIndex ? 'none' : `${it.firstIndex}..${it.lastIndex}`;
    const numbers = [it.term, log, it.commitIndex, it.appliedIndex, behind].map(String);
    const state = it.damaged
      ? 'damaged'
      : diverged.includes(id)
        ? 'diverged'
        : it.stateDigest || '?';
    return [...who, it.role, vote, ...numbers, state, it.version, address];
  };
}

/** Returns the member's role in the most recent known configuration. */
function voteOf(member: Member | null, it: MemberStatus | null): string {
  if (member !== null) return member.role;
  return it === null ? '?' : 'none';
}

function asJson(view: ClusterView) {
  const { clusterId, leader, rows, voters, answering, hasMajority } = view;
  return {
    clusterId,
    leader: leader?.id ?? 0,
    voters,
    answering,
    hasMajority,
    diverged: divergedIds(view),
    strangers: view.strangers,
    members: rows.map(({ id, member, address, status: it, why, isStarted }) =>
      it !== null
        ? { address, vote: voteOf(member, it), ...it }
        : {
            address,
            id,
            name: member?.name ?? null,
            vote: voteOf(member, null),
            unreachable: isStarted ? why : 'It was not started yet.',
          },
    ),
  };
}

/**
 * Returns the command that restarts a member of the local cluster, or null for any other member.
 */
function startLine(address: string): string | null {
  const file = readClusterFile();
  const member = file?.members.find(({ client }) => client === address);
  return member?.start === undefined ? null : commandLine('serve', ...member.start);
}
