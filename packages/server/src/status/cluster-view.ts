/**
 * The state of a cluster, combined from the answers of all members. A member that does not answer
 * is known only from the best configuration: that of the leader with the highest term, or else the
 * one with the highest commit index. The cluster works if a majority answers, which during a joint
 * change means a majority of both halves.
 */
import type { SeedraftErrorCode } from '../../../client/src/index.ts';
import { type Configuration, type Member, quorumSize } from '../../../core/src/index.ts';
import { isSameCluster, type MemberStatus } from '../../../wire/src/index.ts';
import type { Answer } from './ask.ts';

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

export function describeStranger(address: string): string {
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

export function spareAmong(configuration: Configuration, ids: ReadonlySet<number>): number {
  const voters = votersOf(configuration);
  const halves = [voters, configuration.outgoing ?? voters];
  return Math.min(...halves.map((half) => countIn(half, ids) - quorumSize(half.length)));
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
