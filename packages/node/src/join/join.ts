/**
 * Joins a cluster: records the join request, gets an id through the cluster's log (so that no id is
 * given twice), creates the data directory with it, and asks to become a voter once the log has
 * caught up. Every step can be repeated after a crash: by the incarnation, chosen first, the
 * cluster recognises the same joiner.
 */
import { randomBytes } from 'node:crypto';
import {
  type Configuration,
  EMPTY_CONFIGURATION,
  type Member,
  type MemberChange,
  type MemberId,
} from 'seedraft/core';
import { HIGHEST_LEVEL, refusalMessage } from 'seedraft/replica';
import { isConfigurationCommitted, type MemberStatus } from 'seedraft/wire';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Identity, Storage, StorageRefusal } from '../storage/storage.ts';
import type { Answer } from './ask-member.ts';

export interface Joining {
  readonly storage: Storage;
  readonly endpoints: readonly string[];
  readonly name: string;
  /** The id that was reserved for this member; 0: none. */
  readonly ticket: MemberId;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly clock: HostClock;
  readonly log: EventLog;
  /** ms; Infinity: until it succeeds. */
  readonly within: number;
  /** Ends the attempt to join. */
  readonly signal: AbortSignal | undefined;
  ask(address: string, clusterId: string, request: AskedOfCluster): Promise<Answer>;
}

export type AskedOfCluster = Parameters<typeof import('./ask-member.ts').askMember>[1];

const PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 1000;
/**
 * Longest wait for an answer when the cluster may not exist yet, so that hosts that are down do not
 * delay a start.
 */
const ANSWER_MS = 1000;

/** Repeating the request would give the same answer. */
const FINAL_CODES = ['UNAUTHORIZED', 'WRONG_CLUSTER', 'VERSION', 'NO_TICKET', 'TICKET_TAKEN'];

/** Why an attempt failed. `reason` is for people, and may contain addresses. */
interface Failure {
  readonly reason: string;
  readonly code?: string;
}

type Joined = { readonly outcome: 'joined' } | StorageRefusal;

/**
 * `wish`: the join request recorded by an earlier start, or null. `over`: the incarnation of a
 * member that is given up for the new one; '': none. Afterwards the directory holds a member.
 */
export async function join(
  joining: Joining,
  request: {
    readonly clusterId: string;
    readonly incarnation: string;
    readonly name: string;
  } | null,
  over = '',
): Promise<Joined> {
  const until = joining.clock.now() + joining.within;
  let identity = request;
  let told = '';
  for (
    let milliseconds = PAUSE_MS;
    ;
    milliseconds = Math.min(LONGEST_PAUSE_MS, 1.5 * milliseconds)
  ) {
    const leader = await findLeader(joining, identity?.clusterId ?? '');
    let failure: Failure = leader.ok ? { reason: '' } : leader;
    if (leader.ok) {
      const refusal = refusalOfNewer(leader);
      if (refusal !== null) return refusal;
      if (identity === null) {
        identity = newIdentity(joining, leader.status.clusterId);
        const made = await joining.storage.beginJoin(identity, over);
        if (made.outcome === 'refused') return made;
      }
      const id = await requestId(joining, identity, leader);
      if (typeof id === 'number') {
        const made = await joining.storage.create({ ...identity, id }, EMPTY_CONFIGURATION);
        return made.outcome === 'refused' ? made : { outcome: 'joined' };
      }
      failure = id;
    }
    const { reason, code = '' } = failure;
    if (reason !== told) joining.log({ type: 'Joining', step: `not yet: ${reason}` });
    told = reason;
    const isFinal = FINAL_CODES.includes(code);
    const isOver = joining.signal?.aborted || joining.clock.now() >= until;
    if (isFinal || isOver) return gaveUp(reason);
    await pause(joining.clock, milliseconds);
  }
}

/** A cluster, as one of its members describes it. */
export interface ClusterThere {
  readonly address: string;
  readonly clusterId: string;
  /** The cluster was founded, so nobody must found it again. */
  readonly hasBegun: boolean;
  readonly members: readonly Member[];
}

/** Asks the endpoints, and prefers a cluster that was founded. Null: no answer in time. */
export async function clusterThere({
  endpoints,
  clock,
  ask,
}: Pick<Joining, 'endpoints' | 'clock' | 'ask'>): Promise<ClusterThere | null> {
  let young: ClusterThere | null = null;
  const asked = endpoints.map(async (address) => {
    const answer = await ask(address, '', { type: 'Status' });
    if (!answer.ok || answer.reply.type !== 'Ok') throw new Error(address);
    const { clusterId, founding, commitIndex, configuration } = answer.reply.value as MemberStatus;
    const hasBegun = founding === null && commitIndex > 0;
    const there = { address, clusterId, hasBegun, members: configuration.members };
    if (hasBegun) return there;
    young ??= there;
    throw new Error(address);
  });
  const isLate = new Promise<null>((resolve) => clock.after(ANSWER_MS, () => resolve(null)));
  return (await Promise.race([Promise.any(asked).catch(() => null), isLate])) ?? young;
}

function newIdentity({ name }: Joining, clusterId: string): Omit<Identity, 'id'> {
  return { clusterId, incarnation: randomBytes(16).toString('hex'), name };
}

function gaveUp(reason: string): StorageRefusal {
  return {
    outcome: 'refused',
    code: 'JOIN_FAILED',
    sentence: `This member could not join the cluster: ${reason}. Check the endpoints, the token (it needs the role admin, and comes from the variable SEEDRAFT_TOKEN, or is the first admin token in --tokens-file) and that a majority is up; then start again with the same directory.`,
  };
}

/** Otherwise the member would take an id, and then stop at the first entry that it cannot read. */
function refusalOfNewer({ address, status }: FoundLeader & { ok: true }): StorageRefusal | null {
  const { level = 1, version } = status;
  if (level <= HIGHEST_LEVEL) return null;
  return {
    outcome: 'refused',
    code: 'JOIN_FAILED',
    sentence: `The cluster at ${address} is at feature level ${level}, and this version supports only ${HIGHEST_LEVEL}: install version ${version} or a newer one, then start again`,
  };
}

type FoundLeader =
  | { readonly ok: true; readonly address: string; readonly status: MemberStatus }
  | ({ readonly ok: false } & Failure);

/** Asks the endpoints in turn for the status of the leader. */
async function findLeader(joining: Joining, clusterId: string): Promise<FoundLeader> {
  let failure: Failure = { reason: 'no address of a member is known' };
  for (const endpoint of joining.endpoints) {
    let address = endpoint;
    for (let hops = 0; hops < 3; hops += 1) {
      const answer = await joining.ask(address, clusterId, { type: 'Status' });
      if (!answer.ok || answer.reply.type !== 'Ok') {
        const why = failureOf(answer);
        failure = { ...why, reason: `${address} did not answer (${why.reason})` };
        break;
      }
      const status = answer.reply.value as MemberStatus;
      if (status.role === 'leader') return { ok: true, address, status };
      failure = { reason: `${address} knows no leader` };
      if (status.leaderAddress === '') break;
      address = status.leaderAddress;
    }
  }
  return { ...failure, ok: false };
}

/**
 * Returns the id, or the reason why there is none yet, after which the caller must ask again. An id
 * is valid once its entry is committed. If the cluster already has this joiner (it asked before,
 * and crashed before the answer), the entry is written again, since that is committed only after
 * the first one.
 */
async function requestId(
  joining: Joining,
  identity: { readonly clusterId: string; readonly incarnation: string },
  leader: { readonly address: string; readonly status: MemberStatus },
): Promise<MemberId | Failure> {
  const { clusterId } = identity;
  if (!isConfigurationCommitted(leader.status)) {
    return refused('CHANGE_IN_FLIGHT', refusalMessage('CHANGE_IN_FLIGHT'));
  }
  const named = placeFor(joining, identity, leader.status.configuration);
  if ('reason' in named) return named;
  const { change, id } = named;
  joining.log({ type: 'Joining', step: `asking ${leader.address} for id ${id}` });
  const request = { type: 'ChangeMembership', changes: [change], mode: 'single' } as const;
  const answer = await joining.ask(leader.address, clusterId, request);
  if (answer.ok && answer.reply.type === 'Ok') return id;
  return failureOf(answer);
}

/** The change that adds this joiner, or the reason why it cannot be added. */
function placeFor(
  { ticket, peerAddress, clientAddress, name }: Joining,
  { incarnation }: { readonly incarnation: string },
  { members, highestId }: Configuration,
): { readonly change: MemberChange; readonly id: MemberId } | Failure {
  const own = members.find((member) => member.incarnation === incarnation);
  const recorded = members.find((member) => member.id === ticket);
  if (own === undefined && ticket !== 0) {
    if (recorded === undefined)
      return refused('NO_TICKET', `id ${ticket} was not reserved, or its member was removed`);
    if (recorded.incarnation !== '') {
      return refused(
        'TICKET_TAKEN',
        `id ${ticket} belongs to another data directory (if that disk was lost, request an id for a member that lost its disk)`,
      );
    }
  }
  const known = own ?? recorded;
  if (known !== undefined) {
    const member = { ...known, incarnation, peerAddress, clientAddress };
    return { id: known.id, change: { type: 'update', member } };
  }
  const id = highestId + 1;
  const role = 'learner';
  const shown = name === '' ? `n${id}` : name;
  const member = {
    id,
    incarnation,
    name: shown,
    peerAddress,
    clientAddress,
    role,
    priority: 0,
  } as const;
  return { id, change: { type: 'add', member } };
}

function failureOf(answer: Answer): Failure {
  if (!answer.ok) return answer;
  const { reply } = answer;
  return reply.type === 'Refused'
    ? refused(reply.code, refusalMessage(reply.code))
    : { reason: reply.type };
}

const refused = (code: string, why: string): Failure => ({ code, reason: `${code}: ${why}` });

/** The facts about a member that its promotion needs. */
export interface Promotable {
  readonly id: MemberId;
  readonly clusterId: string;
  /** Role of this member in the configuration in force here; null: not in it yet. */
  role(): Member['role'] | null;
  /** The voter that this member replaces, because it joined at the same address. Null: none. */
  predecessor(): MemberId | null;
  /** '': unknown. */
  leaderAddress(): string;
  isStopped(): boolean;
}

/** Repeats the request until this member is a voter. */
export async function becomeVoter(
  { clock, log, endpoints, ask }: Pick<Joining, 'clock' | 'log' | 'endpoints' | 'ask'>,
  member: Promotable,
): Promise<void> {
  if (member.role() === 'voter') return;
  let told = '';
  let turn = 0;
  while (!member.isStopped() && member.role() !== 'voter') {
    // The leader's address may work only from the network of the clients.
    const places = [member.leaderAddress(), ...endpoints].filter((address) => address !== '');
    const address = places[turn % places.length]!;
    if (member.role() === 'learner') {
      const old = member.predecessor();
      const promote = { type: 'promote', id: member.id } as const;
      const answer = await ask(address, member.clusterId, {
        type: 'ChangeMembership',
        changes: old === null ? [promote] : [promote, { type: 'remove', id: old }],
        mode: old === null ? 'single' : 'joint',
      });
      const why = !answer.ok
        ? answer.reason
        : answer.reply.type === 'Refused'
          ? answer.reply.code
          : '';
      if (!answer.ok || why === 'NOT_LEADER') turn += 1;
      if (why !== '' && why !== told) log({ type: 'Joining', step: `not a voter yet: ${why}` });
      told = why;
    }
    await pause(clock);
  }
  if (!member.isStopped()) log({ type: 'Joining', step: 'this member is a voter' });
}

function pause(clock: HostClock, milliseconds = PAUSE_MS): Promise<void> {
  return new Promise((resolve) => {
    clock.after(milliseconds * (0.5 + Math.random()), resolve);
  });
}
