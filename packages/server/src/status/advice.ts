/** Tells an operator what is wrong with a cluster, and what helps. */
import { commandLine, withLocalCommands } from '../../../support/src/index.ts';
import type { Problem } from '../../../wire/src/index.ts';
import { problemsOf } from '../problems-of.ts';
import { type ClusterView, describeStranger, type MemberRow, nameOf } from './cluster-view.ts';
import { describeStuckIndexes, divergedIds, whyNoWrites } from './health.ts';
import { describeMixedHosts, describeMixedMachines } from './summary.ts';

/** Every member reports these alike, so they are listed once. */
const CLUSTER_WIDE = ['STATE_DIVERGED', 'COMMANDS_PAUSED', 'TIMERS_PAUSED', 'EFFECTS_PAUSED'];

/**
 * Lists the cluster's problems with their remedies, one per line. `startLine` returns the command
 * that starts the member at an address, if it is known. `introduceSilent` begins the line about a
 * silent member.
 */
export function advice(
  view: ClusterView,
  startLine: (address: string) => string | null,
  introduceSilent = (name: string) => `${name} does not answer`,
): string[] {
  const { rows, leader, voters, answering, hasMajority, spare } = view;
  const lines = [...describeMixedMachines(view), ...describeMixedHosts(view)];
  // Another cluster may answer at an address that no started member has, for example after a member
  // has moved. No member's row reports that cluster, so give it a line of its own.
  for (const stranger of view.strangers) {
    if (!rows.some(({ address, isStarted }) => address === stranger && isStarted))
      lines.push(`A stranger: ${describeStranger(stranger)}`);
  }
  const diverged = divergedIds(view);
  for (const row of rows) {
    const name = nameOf(row);
    // A restart does not help a diverged member, and the others report what does.
    if (row.status === null && row.isStarted && row.address !== '' && !diverged.includes(row.id)) {
      lines.push(`${introduceSilent(name)}: ${describeSilence(row)}`);
      const line = row.code === 'CONNECTION_LOST' ? startLine(row.address) : null;
      if (line !== null) lines.push(`  ${line}`);
    } else if (!row.isStarted) {
      lines.push(
        `${name} has an id but has never been started: start it with the command that \`member ticket\` or \`member add\` printed, or run \`${commandLine('member', 'remove', `${row.id}`)}\`.`,
      );
    }

    const { damaged, founding, configuration } = row.status ?? {};
    if (damaged != null) lines.push(`${name} is damaged: ${damaged}`);
    if (founding != null) lines.push(`${name} waits for the initial members: ${founding}`);
    if (row.status !== null) {
      const problems = problemsOf(row.status).filter(
        (problem) => !isReportedElsewhere(problem, view),
      );
      const isNew = ({ code, sentence }: Problem): boolean =>
        !CLUSTER_WIDE.includes(code) || !lines.some((line) => line.endsWith(sentence));
      lines.push(
        ...problems
          .filter(isNew)
          .map(
            ({ code, sentence, rowKey }) =>
              `${name} reports: ${sentence.replace('drop KEY', () => `drop ${rowKey ?? 'KEY'}`)}${rowKey === undefined ? '' : ` ${code === 'WORK_HELD_BACK' ? 'It is held back for' : 'The row that failed last is'} ${rowKey}.`}`,
          ),
      );
    }
    if (row.member === null && row.status !== null && configuration !== undefined) {
      const isGone = leader !== null && row.id <= leader.configuration.highestId;
      if (isGone) lines.push(`${name} was removed from the cluster: stop it.`);
    }
  }

  lines.push(...describeStuckIndexes(view));
  const isElecting = leader === null && hasMajority;
  const blocked = whyNoWrites(view);
  if (blocked !== null) lines.push(blocked);
  else if (isElecting && !rows.some((row) => mayBlockElection(row, view))) {
    const answer = answering === voters ? 'All voters answer' : 'A majority of the voters answers';
    lines.push(`${answer}: a leader will be elected within seconds.`);
  } else if (answering < voters && !isElecting) {
    lines.push(describeMajority(voters, answering, hasMajority, spare));
  }
  return lines.map(withLocalCommands);
}

/**
 * Whether a member reports a problem that may prevent an election, so that waiting may not help.
 */
function mayBlockElection({ status }: MemberRow, view: ClusterView): boolean {
  if (status === null) return false;
  const { founding, damaged } = status;
  const mayBlock = (problem: Problem): boolean =>
    !isReportedElsewhere(problem, view) &&
    !/^(ARCHIVE|BACKUP|FIELDS_CONFLICT|INDEX_|MACHINE_OUTDATED|MIGRATION_FAILS|TIME_AHEAD)/.test(
      problem.code,
    );
  return founding !== null || damaged !== null || problemsOf(status).some(mayBlock);
}

/**
 * Silent members and a missing majority have their own lines, so the reports of other members about
 * them are left out.
 */
function isReportedElsewhere(
  { code, subject }: Problem,
  { rows, hasMajority }: ClusterView,
): boolean {
  if (code === 'NO_LEADER') return !hasMajority;
  const isSilent = ({ id, status }: MemberRow): boolean => status === null && `${id}` === subject;
  return code === 'PEER_UNREACHABLE' && rows.some(isSilent);
}

function describeSilence({ code, systemCode, why, address }: MemberRow): string {
  switch (code) {
    case 'CONNECTION_LOST':
      return systemCode === 'ECONNREFUSED'
        ? `nothing listens at ${address}. If its process has ended, start it again with the same data directory and flags; nothing is lost. If its disk is lost, start it with an empty directory and --join. If it now runs elsewhere, use its new address.`
        : why;
    case 'TIMEOUT':
      return `no answer from ${address} in time. It hangs, is paused, or cannot be reached from here: check its process, its log and the network.`;
    default:
      return why;
  }
}

function describeMajority(
  voters: number,
  answering: number,
  hasMajority: boolean,
  spare: number,
): string {
  const answer = `${answering} of ${voters} voters ${answering === 1 ? 'answers' : 'answer'}`;
  if (hasMajority) {
    const rest =
      spare === 0
        ? 'they stop if one more voter fails'
        : `the cluster tolerates the failure of ${spare} more`;
    return `${answer}, a majority: reads and writes continue, and ${rest}.`;
  }
  return (
    `${answer}, no majority: until ${-spare} more ${spare === -1 ? 'is' : 'are'} back, nothing can be written, and only reads with --consistency stale are served. ` +
    `If their disks are permanently lost: \`${commandLine('debug', 'force-configuration', '--help')}\`.`
  );
}
