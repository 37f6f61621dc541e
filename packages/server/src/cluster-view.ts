/**
 * The state of a cluster, combined from the answers of all members. A member that does not answer
 * is known only from the best configuration: that of the leader with the highest term, or else the
 * one with the highest commit index. The cluster works if a majority answers, which during a joint
 * change means a majority of both halves.
 */
import { type Client, SeedraftError, type SeedraftErrorCode } from '#client';
import { type Configuration, type Member, quorumSize } from '#core';
import type { MachineInfo } from '#replica';
import { commandLine, withLocalCommands } from '#support/shell';
import type { MemberStatus, Problem } from '#wire';
import { isSameCluster, isTooOld, UPGRADE_REMEDY } from '#wire';
import { blocksWrites, corruptionIn, problemsOf, wrongStateIn } from './problems-of.ts';

/** The answer from an address, or the failure. */
export type Answer =
  | { readonly address: string; readonly status: MemberStatus }
  | {
      readonly address: string;
      readonly status: null;
      readonly code: SeedraftErrorCode;
      readonly systemCode?: string | undefined;
      readonly why: string;
    };

/** A status over a new TLS connection takes up to five round trips, each of up to 600 ms. */
export const STATUS_TIMEOUT_MS = 4000;

/**
 * Asks one address for its status. A member that takes over `within` ms counts as silent. So does a
 * member that is too old for this version, since its status lacks fields.
 */
export async function ask(
  client: Client | Promise<Client>,
  address: string,
  within: number,
): Promise<Answer> {
  try {
    const status = await (await client).status({ address, timeout: within });
    if (!isTooOld(status.version)) return { address, status };
    const why = `the member at ${address} runs seedraft ${status.version}, which cannot work with this version. ${UPGRADE_REMEDY}.`;
    return { address, status: null, code: 'VERSION', why };
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    const { code, systemCode, message } = error;
    return { address, status: null, code, systemCode, why: message };
  }
}

/** A member, or an address whose member is unknown. */
export interface MemberRow {
  /** The member's id, or 0 if it is unknown. */
  readonly id: number;
  /** Its entry in the best known configuration, or null if it has none. */
  readonly member: Member | null;
  /** The address that was asked. Empty if the member has announced no client address. */
  readonly address: string;
  /** The member's status. Null if it did not answer or could not be asked. */
  readonly status: MemberStatus | null;
  readonly code: SeedraftErrorCode | null;
  readonly systemCode?: string | undefined;
  readonly why: string;
  /** False if its id is reserved, but no data directory uses it yet. */
  readonly isStarted: boolean;
}

export interface ClusterView {
  readonly clusterId: string;
  /** The leader with the highest term, or null if no member that answered is a leader. */
  readonly leader: MemberStatus | null;
  readonly rows: readonly MemberRow[];
  /** The addresses at which another cluster of the same name answers. Its answers do not count. */
  readonly strangers: readonly string[];
  /** Number of voters, and how many of them answered. */
  readonly voters: number;
  readonly answering: number;
  readonly hasMajority: boolean;
  /** How many more voters may fail. If negative, how many are missing for a majority. */
  readonly spare: number;
}

/**
 * Returns a member of the cluster that gave the most answers. In a tie, prefers the member whose
 * configuration lists more of the addresses that were asked, and then the earlier answer.
 */
export function mostAnswering(answers: readonly Answer[]): MemberStatus | undefined {
  const statuses = answers.flatMap(({ status }) => status ?? []);
  const count = (one: MemberStatus): number =>
    statuses.filter((other) => isSameCluster(one, other)).length;
  const listed = ({ configuration: { members } }: MemberStatus): number =>
    answers.filter(({ address }) => members.some((one) => one.clientAddress === address)).length;
  return [...statuses].sort(
    (one, other) => count(other) - count(one) || listed(other) - listed(one),
  )[0];
}

/**
 * Whether `status` comes from a different cluster than `own`. `isSameCluster` compares the ids of
 * the members' data directories (incarnations), and so may miss a member of the same cluster.
 * During a bootstrap or a join, or after a restore, the configuration lacks those ids.
 */
function isStranger(status: MemberStatus, own: MemberStatus): boolean {
  if (isSameCluster(status, own)) return false;
  const member = own.configuration.members.find(({ id }) => id === status.id);
  if (member !== undefined) return member.incarnation !== '';
  return status.lastIndex > 0 && own.lastIndex > 0;
}

function describeStranger(address: string): string {
  return `another cluster of the same name answers at ${address}, and a new client that is given this address may use it. Stop that process, or give it another address.`;
}

function strangerAt(address: string): Answer {
  return { address, status: null, code: 'WRONG_CLUSTER', why: describeStranger(address) };
}

/**
 * Combines the answers into a view of one cluster. If several clusters have answered, the member
 * `own` decides which of them is shown.
 */
export function combineAnswers(
  all: readonly Answer[],
  own: MemberStatus = mostAnswering(all)!,
): ClusterView {
  const strangers = all
    .filter(({ status }) => status !== null && isStranger(status, own))
    .map(({ address }) => address);
  const answers = all.map((one) =>
    one.status !== own && strangers.includes(one.address) ? strangerAt(one.address) : one,
  );
  const statuses = answers.flatMap(({ status }) => (status === null ? [] : [status]));
  const leader = statuses
    .filter(({ role }) => role === 'leader')
    .reduce<MemberStatus | null>((best, one) => (one.term > (best?.term ?? -1) ? one : best), null);
  const best = leader ?? statuses.reduce((one, other) => (knowsMore(other, one) ? other : one));
  const { configuration } = best;

  const rows = rowsOf(configuration, answers);
  const answered = new Set(rows.flatMap(({ id, status }) => (status === null ? [] : [id])));

  const voters = votersOf(configuration);
  const spare = spareAmong(configuration, answered);
  return {
    clusterId: best.clusterId,
    leader,
    rows,
    strangers,
    voters: voters.length,
    answering: countIn(voters, answered),
    hasMajority: spare >= 0,
    spare,
  };
}

const votersOf = ({ members }: Configuration): number[] =>
  members.filter(({ role }) => role === 'voter').map(({ id }) => id);

function spareAmong(configuration: Configuration, ids: ReadonlySet<number>): number {
  const voters = votersOf(configuration);
  const halves = [voters, configuration.outgoing ?? voters];
  return Math.min(...halves.map((half) => countIn(half, ids) - quorumSize(half.length)));
}

/** Explains why a cluster with a leader and a majority accepts no write, or returns null. */
function whyNoWrites({ leader, rows, hasMajority }: ClusterView): string | null {
  if (leader === null || !hasMajority) return null;
  const storing = rows.filter(
    ({ status }) => status !== null && !problemsOf(status).some(blocksWrites),
  );
  const isStalled = problemsOf(leader).some(({ code }) => code === 'COMMITS_STALLED');
  if (isStalled || spareAmong(leader.configuration, new Set(storing.map(({ id }) => id))) < 0)
    return 'Nothing can be written until a majority of the voters can store entries again.';
  if (
    rows.every(({ member, status }) => member?.role !== 'voter' || !status || wrongStateIn(status))
  )
    return 'Nothing can be read or written, because every voter that answers reports STATE_CORRUPT or STATE_DIVERGED about its own state.';
  return storing.some(
    ({ member, status }) => member?.role === 'voter' && !status!.rows?.whyNoQueries,
  )
    ? null
    : 'No command can run until the leader is a voter whose version of the state machine is compatible with the stored rows.';
}

function describeStuckIndexes({ leader }: ClusterView): string[] {
  const failing = (leader?.problems ?? []).filter(({ code }) => code === 'MIGRATION_FAILS');
  return (leader?.rows?.tables ?? [])
    .filter(({ name }) => failing.some(({ subject }) => subject === name))
    .flatMap(({ name, unbuiltIndexes }) =>
      unbuiltIndexes.map(
        (index) =>
          `Operations that need the index ${name}.${index} are refused, since its build is stuck. If it is unique, so are inserts.`,
      ),
    );
}

export function isWell(view: ClusterView): boolean {
  const { leader, hasMajority } = view;
  return (
    leader !== null &&
    hasMajority &&
    divergedIds(view).length === 0 &&
    !view.rows.some(({ status }) => status && corruptionIn(status)) &&
    whyNoWrites(view) === null &&
    describeStuckIndexes(view).length === 0
  );
}

function knowsMore(one: MemberStatus, other: MemberStatus): boolean {
  if (one.commitIndex !== other.commitIndex) return one.commitIndex > other.commitIndex;
  return one.configuration.members.length > other.configuration.members.length;
}

function countIn(ids: readonly number[], among: ReadonlySet<number>): number {
  return ids.filter((id) => among.has(id)).length;
}

/**
 * The members in their order, then all other addresses. A member that answers at several addresses
 * appears once.
 */
function rowsOf({ members }: Configuration, answers: readonly Answer[]): readonly MemberRow[] {
  const rest = new Set(answers);
  const take = (isIt: (answer: Answer) => boolean): Answer | undefined => {
    const all = [...rest].filter(isIt);
    for (const one of all) rest.delete(one);
    return all.find(({ status }) => status !== null) ?? all[0];
  };

  const known = members.map((member) => {
    const { id, clientAddress } = member;
    const answer = take(
      ({ status, address }) =>
        status?.id === id || (status === null && clientAddress !== '' && address === clientAddress),
    );
    return rowOf(id, member, clientAddress, answer);
  });

  const others: MemberRow[] = [];
  for (const answer of answers) {
    if (!rest.has(answer)) continue;
    const id = answer.status?.id ?? 0;
    take((one) => one === answer || (id !== 0 && one.status?.id === id));
    others.push(rowOf(id, null, answer.address, answer));
  }
  return [...known, ...others];
}

function rowOf(
  id: number,
  member: Member | null,
  address: string,
  answer: Answer | undefined,
): MemberRow {
  const isSilent = answer?.status === null;
  const isReserved = member?.role === 'learner' && member.incarnation === '';
  return {
    id,
    member,
    address: answer?.address ?? address,
    status: answer?.status ?? null,
    code: isSilent ? answer.code : null,
    systemCode: isSilent ? answer.systemCode : undefined,
    why: isSilent ? answer.why : 'It has not announced an address for clients.',
    isStarted: !isReserved || answer?.status != null,
  };
}

/** The display name of a member. */
export function nameOf({ id, status, member, address }: MemberRow): string {
  const known = status?.name || member?.name;
  if (known) return known;
  return id === 0 ? `the member at ${address}` : `n${id}`;
}

/** One line about the leader. */
export function title({ clusterId, leader, rows, hasMajority }: ClusterView): string {
  const leads = rows.find(({ status }) => status !== null && status === leader);
  if (leader === null || leads === undefined) return `cluster ${clusterId}: no leader`;
  const { term } = leader;
  if (hasMajority) return `cluster ${clusterId}: ${nameOf(leads)} leads in term ${term}`;
  return `cluster ${clusterId}: ${nameOf(leads)} claims to lead in term ${term}, but no majority answers`;
}

/** One line about the feature level, and what prevents a higher one. Null if no member answered. */
export function levelLine({ leader, rows }: ClusterView): string | null {
  const known = leader ?? rows.find(({ status }) => status !== null)?.status;
  if (!known) return null;
  const { level, highestLevel, heldBack } = known;
  if (heldBack !== null)
    return `feature level ${level}; ${highestLevel} is not possible yet: ${heldBack}`;
  if (level >= highestLevel) return `feature level ${level}`;
  return `feature level ${level} (member ${known.id} supports ${highestLevel}); the level rises after --raise-level-after, or at once with: ${commandLine('level', 'raise')}`;
}

/** A machine of `defineMachine` by its name and version. */
export function machineLabel({ name, version }: MachineInfo): string {
  return `${name ?? 'unnamed'}, version ${version}`;
}

/** Groups the members that answered by a label of their status, and omits those without a label. */
function namesBy(
  { rows }: ClusterView,
  labelOf: (status: MemberStatus) => string | undefined,
): ReadonlyMap<string, readonly string[]> {
  const members = new Map<string, string[]>();
  for (const row of rows) {
    const label = row.status === null ? undefined : labelOf(row.status);
    if (label !== undefined) members.set(label, [...(members.get(label) ?? []), nameOf(row)]);
  }
  return members;
}

/** The label of machines other than definitions is ''. */
const machinesOf = (view: ClusterView): ReadonlyMap<string, readonly string[]> =>
  namesBy(view, ({ machine }) => (machine === undefined ? '' : machineLabel(machine)));

const hostsOf = (view: ClusterView): ReadonlyMap<string, readonly string[]> =>
  namesBy(
    view,
    ({ host }) => host && `Node ${host.node}, time zone ${host.timeZone}, locale ${host.locale}`,
  );

/** With tables only the leader runs commands, so members may differ in their hosts and versions. */
const mayDiffer = (view: ClusterView): boolean =>
  view.rows.every(({ status }) => status === null || status.rows !== undefined) &&
  namesBy(view, ({ machine }) => machine?.name ?? undefined).size < 2;

const listed = (members: ReadonlyMap<string, readonly string[]>): string =>
  Array.from(
    members,
    ([label, names]) => `${label || 'the key-value store or a class'} on ${names.join(', ')}`,
  ).join('; ');

/** Returns the common label, or a list if members may differ. Returns null if they must not. */
function summaryOf(
  view: ClusterView,
  members: ReadonlyMap<string, readonly string[]>,
): string | null {
  if (members.size > 1) return mayDiffer(view) ? listed(members) : null;
  return [...members.keys()][0] || null;
}

/** One line about the hosts. Null if their differences are a problem. */
export const hostLine = (view: ClusterView): string | null => summaryOf(view, hostsOf(view));

function describeMixedHosts(view: ClusterView): string[] {
  const hosts = hostsOf(view);
  if (hosts.size < 2 || mayDiffer(view)) return [];
  return [
    `The hosts differ: ${listed(hosts)}. A machine that depends on these diverges: give all members the same Node, TZ and LC_ALL.`,
  ];
}

/** The ids of the members that another one reports as having another state. */
export function divergedIds({ rows }: ClusterView): readonly number[] {
  const problems = rows.flatMap(({ status }) => status?.problems ?? []);
  const ids = problems.flatMap(({ code, subject }) =>
    code === 'STATE_DIVERGED' ? [+subject] : [],
  );
  return [...new Set(ids)].sort((one, other) => one - other);
}

/**
 * One line about the machine of `defineMachine`. Null if the members' differences are a problem.
 */
export function machineLine(view: ClusterView): string | null {
  const summary = summaryOf(view, machinesOf(view));
  return summary && `machine ${summary}`;
}

function describeMixedMachines(view: ClusterView): string[] {
  const machines = machinesOf(view);
  if (machines.size < 2 || mayDiffer(view)) return [];
  return [
    `Members run different machines: ${listed(machines)}. Their states may diverge: start all with the same one, and use no new or changed command until then.`,
  ];
}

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
            ({ sentence, rowKey }) =>
              `${name} reports: ${sentence}${rowKey === undefined ? '' : ` The row that failed last is ${rowKey}.`}`,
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
    lines.push(`${answer}: a leader will be elected within seconds; run this again.`);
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
    const rest = spare === 0 ? 'no further voter may fail' : `${spare} more may fail`;
    return `${answer}, a majority: reads and writes continue, and ${rest}.`;
  }
  return (
    `${answer}, no majority: until ${-spare} more ${spare === -1 ? 'is' : 'are'} back, nothing can be written, and only reads with --consistency stale are served. ` +
    `If their disks are permanently lost: \`${commandLine('debug', 'force-configuration', '--help')}\`.`
  );
}
