/**
 * Joins a cluster: records the join request, gets an id through the cluster's log (so that no id is
 * given out twice), and creates the data directory with it. Every step can be repeated after a
 * crash: the cluster recognises the same joiner by its incarnation, which is chosen first.
 */

import { randomBytes } from 'node:crypto';
import {
  type Configuration,
  EMPTY_CONFIGURATION,
  type Member,
  type MemberChange,
  type MemberId,
} from '../../../core/src/index.ts';
import {
  HIGHEST_LEVEL,
  identityOfDefinition,
  type MachineIdentity,
  readIdentity,
  refusalMessage,
  whyNotContinue,
} from '../../../replica/src/index.ts';
import {
  isConfigurationCommitted,
  isTooOld,
  type MemberStatus,
  UPGRADE_REMEDY,
} from '../../../wire/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Identity, JoinFailure, Storage, StorageRefusal } from '../storage/storage.ts';
import type { Answer, MemberConnection } from './ask-member.ts';

export interface Joining {
  readonly storage: Storage;
  readonly endpoints: readonly string[];
  /** The name that the cluster must have, or '' if the options give none. */
  readonly clusterId: string;
  readonly name: string;
  /** The id that was reserved for this member, or 0. */
  readonly ticket: MemberId;
  readonly machine: MachineIdentity;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly clock: HostClock;
  readonly log: EventLog;
  /** The timeout of the whole join in ms, or Infinity. */
  readonly within: number;
  /** Aborts the join. */
  readonly signal: AbortSignal | undefined;
  dial(address: string, clusterId: string, connectWithin?: number): MemberConnection;
}

/** The identity of a member that has no id yet. */
export type PendingIdentity = Omit<Identity, 'id'>;

interface Leader {
  readonly address: string;
  readonly status: MemberStatus;
  readonly connection: MemberConnection;
}

const FIRST_DELAY_MS = 200;
const MAX_DELAY_MS = 1000;
/**
 * The connect timeout while looking for a cluster that may not exist yet. Hosts that are down delay
 * startup by this much. Once a host accepts, the normal request timeout applies.
 */
const DISCOVERY_TIMEOUT_MS = 1000;
/** How many members are asked on the way from one endpoint to the leader. */
const MAX_HOPS = 3;
/**
 * A leader's address that has timed out is passed over this many times. It may be unreachable from
 * here, while an endpoint that is a load balancer leads to the leader sooner or later.
 */
const SKIPS_AFTER_TIMEOUT = 8;

/** Codes that another attempt would only repeat. */
const FINAL_CODES = ['UNAUTHORIZED', 'WRONG_CLUSTER', 'VERSION', 'NO_TICKET', 'TICKET_TAKEN'];

/**
 * Joins the cluster, after which the directory holds a member. `recorded` is the identity that an
 * earlier start has recorded, if any. `over` is the incarnation of a member that is discarded for
 * the new one, or ''.
 */
export async function join(
  joining: Joining,
  recorded: PendingIdentity | null,
  over = '',
): Promise<{ readonly outcome: 'joined' } | StorageRefusal> {
  const { storage, clock, log, signal, name } = joining;
  const deadline = clock.now() + joining.within;
  let identity = recorded;
  let logged: JoinFailure | null = null;
  const skips = new Map<string, number>();

  for (let delay = FIRST_DELAY_MS; ; delay = Math.min(MAX_DELAY_MS, 1.5 * delay)) {
    let failure: JoinFailure;
    const leader = await findLeader(joining, identity?.clusterId ?? '', skips);
    if ('code' in leader) failure = leader;
    else {
      try {
        const refusal =
          refusalIfOtherName(joining, leader) ??
          refusalOfVersions(leader) ??
          refusalIfOtherMachine(joining, leader);
        if (refusal !== null) return refusal;

        if (identity === null) {
          const incarnation = randomBytes(16).toString('hex');
          identity = { clusterId: leader.status.clusterId, incarnation, name };
          const begun = await storage.beginJoin(identity, over);
          if (begun.outcome === 'refused') return begun;
        }

        const id = await requestId(joining, identity, leader);
        if (typeof id === 'number') {
          const created = await storage.create({ ...identity, id }, EMPTY_CONFIGURATION);
          return created.outcome === 'refused' ? created : { outcome: 'joined' };
        }
        failure = id;
      } finally {
        leader.connection.close();
      }
    }

    if (failure.reason !== logged?.reason)
      log({ type: 'Joining', step: `not yet: ${failure.reason}` });
    logged = failure;
    const isOver = signal?.aborted || clock.now() >= deadline;
    if (isOver || FINAL_CODES.includes(failure.code)) return joinFailed(failure);
    await pause(clock, delay);
  }
}

/** A cluster, as one of its members describes it. */
export interface FoundCluster {
  readonly address: string;
  readonly clusterId: string;
  /** True if the cluster has bootstrapped, so that nobody may bootstrap it again. */
  readonly hasBegun: boolean;
  readonly members: readonly Member[];
}

/**
 * Asks all endpoints at once, and prefers a cluster that has bootstrapped. Resolves to null if none
 * answers in time.
 */
export async function findCluster({ endpoints, dial }: Joining): Promise<FoundCluster | null> {
  let bootstrapping: FoundCluster | null = null;
  const attempts = endpoints.map(async (address) => {
    const connection = dial(address, '', DISCOVERY_TIMEOUT_MS);
    const answer = await connection.ask({ type: 'Status' });
    connection.close();
    if (!answer.ok || answer.reply.type !== 'Ok') throw new Error(address);

    const { clusterId, founding, commitIndex, configuration } = answer.reply.value as MemberStatus;
    const hasBegun = founding === null && commitIndex > 0;
    const cluster = { address, clusterId, hasBegun, members: configuration.members };
    if (hasBegun) return cluster;
    bootstrapping ??= cluster;
    throw new Error(address);
  });

  return await Promise.any(attempts).catch(() => bootstrapping);
}

function joinFailed(cause: JoinFailure): StorageRefusal {
  return {
    outcome: 'refused',
    code: 'JOIN_FAILED',
    sentence: `This member could not join the cluster: ${cause.reason}. Check the endpoints, the token (it needs the role admin, and comes from the variable SEEDRAFT_TOKEN, or is the first admin token in --tokens-file) and that a majority is up; then start again with the same directory.`,
    cause,
  };
}

function refusalIfOtherName(
  { clusterId }: Joining,
  { address, status }: Leader,
): StorageRefusal | null {
  if (clusterId === '' || clusterId === status.clusterId) return null;
  return {
    outcome: 'refused',
    code: 'IDENTITY_MISMATCH',
    sentence: `This member is meant for the cluster "${clusterId}", but the cluster at ${address} is "${status.clusterId}". Give --join an address of "${clusterId}", or to join "${status.clusterId}", give --cluster that name. With a ticket, request a new one from the cluster to join.`,
  };
}

/**
 * Refuses a cluster whose leader is too old to speak with this member. Also refuses one at a higher
 * feature level, where the member would stop at its first unreadable entry.
 */
function refusalOfVersions({ address, status }: Leader): StorageRefusal | null {
  const { level, version } = status;
  if (isTooOld(version)) {
    const reason = `The cluster at ${address} runs seedraft ${version}, which cannot work with this version`;
    return {
      outcome: 'refused',
      code: 'JOIN_FAILED',
      sentence: `${reason}. ${UPGRADE_REMEDY}. Then start this member again`,
      cause: { code: 'VERSION', address, reason },
    };
  }
  if (level <= HIGHEST_LEVEL) return null;
  const reason = `The cluster at ${address} is at feature level ${level}, and this version supports only ${HIGHEST_LEVEL}`;
  return {
    outcome: 'refused',
    code: 'JOIN_FAILED',
    sentence: `${reason}: install version ${version} or a newer one, then start again`,
    cause: { code: 'NEWER_FORMAT', address, reason },
  };
}

function refusalIfOtherMachine(
  { machine: own }: Joining,
  { address, status }: Leader,
): StorageRefusal | null {
  const owner = readIdentity(status.machineIdentity) ?? identityOfDefinition(status.machine);
  const why = whyNotContinue(owner, own);
  if (why === null) return null;
  const sentence = `The state of the cluster at ${address} ${why}`;
  return { outcome: 'refused', code: 'IDENTITY_MISMATCH', sentence };
}

/**
 * Asks the endpoints in turn, and follows their hints, until one is the leader. The caller closes
 * its connection. `skips` says how often each hint is still to be passed over.
 */
async function findLeader(
  joining: Joining,
  clusterId: string,
  skips: Map<string, number>,
): Promise<Leader | JoinFailure> {
  let failure = { code: 'BAD_ADDRESS', address: '', reason: 'no address of a member is known' };
  for (const endpoint of joining.endpoints) {
    let address = endpoint;
    for (let hops = 0; hops < MAX_HOPS; hops += 1) {
      const connection = joining.dial(address, clusterId);
      const answer = await connection.ask({ type: 'Status' });
      if (!answer.ok || answer.reply.type !== 'Ok') {
        connection.close();
        const { code, reason } = failureOf(address, answer);
        if (code === 'TIMEOUT') skips.set(address, SKIPS_AFTER_TIMEOUT);
        failure = { code, address, reason: `${address} did not answer (${reason})` };
        break;
      }

      const status = answer.reply.value as MemberStatus;
      if (status.role === 'leader') return { address, status, connection };
      connection.close();
      const hint = status.leaderAddress;
      const knowledge = hint === '' ? 'knows no leader' : `takes ${hint} for the leader`;
      failure = { code: 'NO_LEADER', address, reason: `${address} ${knowledge}` };
      if (hint === '') break;
      address = hint;
      const left = skips.get(address) ?? 0;
      if (left === 0) continue;
      skips.set(address, left - 1);
      failure = {
        code: 'TIMEOUT',
        address,
        reason: `${address} did not answer (no answer in time)`,
      };
      break;
    }
  }
  return failure;
}

/**
 * Asks the leader for an id. The id is valid only once its entry is committed; until then the entry
 * may be overwritten. If the cluster already has this joiner (it asked before, and crashed before
 * the reply), the entry is written again, since the second commits only after the first.
 */
async function requestId(
  joining: Joining,
  { incarnation }: PendingIdentity,
  leader: Leader,
): Promise<MemberId | JoinFailure> {
  const { address, status } = leader;
  if (!isConfigurationCommitted(status)) {
    return refused(address, 'CHANGE_IN_FLIGHT', refusalMessage('CHANGE_IN_FLIGHT'));
  }
  const failure = checkTicket(joining.ticket, incarnation, leader);
  if (failure !== null) return failure;

  const change = changeFor(joining, incarnation, status.configuration);
  const { id } = change.member;
  joining.log({ type: 'Joining', step: `asking ${address} for id ${id}` });
  const request = { type: 'ChangeMembership', changes: [change], mode: 'single' } as const;
  const answer = await leader.connection.ask(request);
  return answer.ok && answer.reply.type === 'Ok' ? id : failureOf(address, answer);
}

/** Returns why this joiner cannot use its ticket, or null if it can or does not need one. */
function checkTicket(ticket: MemberId, incarnation: string, leader: Leader): JoinFailure | null {
  const { members } = leader.status.configuration;
  if (ticket === 0 || members.some((member) => member.incarnation === incarnation)) return null;

  const reserved = members.find((member) => member.id === ticket);
  if (reserved === undefined) {
    const reason = `id ${ticket} was not reserved, or its member was removed`;
    return refused(leader.address, 'NO_TICKET', reason);
  }
  if (reserved.incarnation === '') return null;
  const reason = `id ${ticket} belongs to another data directory (if that disk was lost, request a new ticket with --lost-disk, or in a program with lostDisk: true)`;
  return refused(leader.address, 'TICKET_TAKEN', reason);
}

/**
 * The change that updates this joiner's existing or reserved entry, or else adds it as a learner.
 */
function changeFor(
  { ticket, peerAddress, clientAddress, name }: Joining,
  incarnation: string,
  { members, highestId }: Configuration,
): Extract<MemberChange, { member: Member }> {
  const own = { incarnation, peerAddress, clientAddress };
  const known =
    members.find((member) => member.incarnation === incarnation) ??
    members.find((member) => member.id === ticket);
  if (known !== undefined) return { type: 'update', member: { ...known, ...own } };

  const id = highestId + 1;
  return {
    type: 'add',
    member: { id, name: name || `n${id}`, role: 'learner', priority: 0, ...own },
  };
}

/** Describes an answer that is not an Ok. */
function failureOf(address: string, answer: Answer): JoinFailure {
  if (!answer.ok) return { code: answer.code, address, reason: answer.reason };
  const { reply } = answer;
  if (reply.type === 'Refused') return refused(address, reply.code, refusalMessage(reply.code));
  return {
    code: 'UNKNOWN_OUTCOME',
    address,
    reason: 'it is unknown whether the leader has accepted the request to join',
  };
}

function refused(address: string, code: string, message: string): JoinFailure {
  return { code, address, reason: `${code}: ${message}` };
}

/** Waits for about `delay` ms, with jitter. */
export function pause(clock: HostClock, delay = FIRST_DELAY_MS): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delay * (0.5 + Math.random()), resolve);
  });
}
