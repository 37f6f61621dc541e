/** The status and the metrics of a member. */

import type { Entry } from '../../../core/src/index.ts';
import { type Replica, recordOf, type StateMachine } from '../../../replica/src/index.ts';
import type { MemberStatus, Problem } from '../../../wire/src/index.ts';
import type { ClientMetrics } from '../clients/clients.ts';
import { describeBootstrap } from '../driver/bootstrap-progress.ts';
import type { ReplicaDriver } from '../driver/driver.ts';
import type { SocketMetrics } from '../net/frame-socket.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import type { Peers } from '../peers/peers.ts';
import { VERSION } from '../runtime/version.ts';
import type { Identity } from '../storage/storage.ts';
import type { ResourceMetrics } from './resources.ts';
import { pausedOf } from './switches.ts';
import { describeUpgrade } from './upgrade.ts';

export function statusOf(
  identity: Identity,
  replica: Replica,
  { machine, machineIdentity }: Pick<NodeEnvironment, 'machine' | 'machineIdentity'>,
  damaged: string | null,
  uptime: number,
  stateDigest: string,
): Omit<MemberStatus, 'joining' | 'httpAddress' | 'problems'> {
  const { clusterId, id, name, incarnation } = identity;
  const raft = replica.raft.status();
  const { members } = raft.configuration;
  const leader = members.find((member) => member.id === raft.leader);
  const { machineInfo } = machine;

  return {
    clusterId,
    id,
    // A name is announced until the configuration has it, which in turn is newer than the directory.
    name:
      replica.peers.ownName || members.find((member) => member.id === id)?.name || name || `n${id}`,
    incarnation,
    version: VERSION,
    level: replica.level,
    highestLevel: replica.peers.highestLevel,
    heldBack: describeUpgrade(replica),
    paused: pausedOf(replica, machine),
    role: raft.role,
    term: raft.term,
    leader: raft.leader,
    leaderAddress: leader?.clientAddress ?? '',
    commitIndex: raft.commitIndex,
    appliedIndex: replica.appliedIndex,
    lastIndex: raft.lastIndex,
    lastTerm: replica.raft.log.lastTerm,
    firstIndex: raft.firstIndex,
    snapshotIndex: raft.snapshot?.lastIncludedIndex ?? 0,
    clusterTime: replica.clusterTime,
    stateDigest,
    stateBytes: replica.stateBytes,
    machineIdentity: recordOf(machineIdentity),
    ...(machineInfo && { machine: machineInfo }),
    comparedIndex: replica.comparedIndex,
    host: hostFacts(),
    damaged,
    founding: describeBootstrap(replica.bootstrap, replica.raft.configuration),
    configuration: raft.configuration,
    configurationIndex: raft.configurationIndex,
    progress: raft.followers.map(({ id, matchIndex, nextIndex, state }) => ({
      id,
      matchIndex,
      nextIndex,
      state,
    })),
    isElectable: raft.isElectable,
    electionTimeout: raft.electionTimeout,
    electionElapsed: raft.electionElapsed,
    uptime,
  };
}

let host: MemberStatus['host'];

function hostFacts(): NonNullable<MemberStatus['host']> {
  if (host === undefined) {
    const { timeZone = 'unknown', locale } = new Intl.DateTimeFormat().resolvedOptions();
    host = { node: process.versions.node, timeZone, locale };
  }
  return host;
}

const MAX_ENTRIES = 1000;
const MAX_ENTRY_BYTES = 1 << 20;

/** Returns as many log entries of a range as fit into one reply, but at least one. */
export function entriesOf(
  log: Replica['raft']['log'],
  { from, to }: { readonly from: number; readonly to: number },
): readonly Entry[] {
  const found: Entry[] = [];
  let bytes = 0;
  const last = Math.min(to, log.lastIndex);
  for (let at = Math.max(from, log.firstIndex); at <= last; at += 1) {
    const entry = log.entryAt(at)!;
    bytes += entry.data.length;
    if (found.length === MAX_ENTRIES || (found.length > 0 && bytes > MAX_ENTRY_BYTES)) break;
    found.push(entry);
  }
  return found;
}

export interface MetricSources {
  readonly driver: ReplicaDriver;
  readonly machine: StateMachine;
  readonly peers: Peers;
  readonly peerSockets: SocketMetrics;
  readonly clientSockets: SocketMetrics;
  readonly clients: ClientMetrics;
  readonly damaged: string | null;
  readonly problems: readonly Problem[];
  readonly resources: ResourceMetrics;
  readonly diskBytes: number;
  readonly uptime: number;
}

/** Metrics at one moment. Names contain their units; counters end in `Total`. */
export type NodeMetrics = Readonly<ReturnType<typeof metricsOf>>;

export function metricsOf(sources: MetricSources) {
  const { driver, peers, damaged, problems, resources, diskBytes } = sources;
  const { rss, heapUsed, external } = process.memoryUsage();
  const { user, system } = process.cpuUsage();

  return {
    problems,
    resources,
    raft: raftMetrics(sources),
    store: {
      persist: driver.persistTimes.snapshot(),
      isDamaged: damaged !== null,
      diskBytes,
    },
    transport: {
      peers: peers.status().map(({ id, connected, waitingBytes }) => ({
        id,
        isConnected: connected,
        /** Whether the peer's own connection to this member is open, and has introduced it. */
        hasIncoming: peers.isConnected(id) && driver.replica.peers.isConnected(id),
        waitingBytes,
      })),
      peerSockets: { ...sources.peerSockets },
      clientSockets: { ...sources.clientSockets },
      peerMessages: { ...peers.metrics },
      clients: { ...sources.clients },
    },
    process: {
      uptimeMilliseconds: sources.uptime,
      residentBytes: rss,
      heapUsedBytes: heapUsed,
      externalBytes: external,
      cpuUserMicroseconds: user,
      cpuSystemMicroseconds: system,
      turnsTotal: driver.metrics.turns,
      turn: driver.turnTimes.snapshot(),
      /** The time in which the member did not run, by cause. */
      stalledMillisecondsTotal: { ...driver.delays.stalledMilliseconds },
    },
  };
}

function raftMetrics({ driver }: MetricSources) {
  const { replica, metrics } = driver;
  const raft = replica.raft.status();
  const roles = raft.configuration.members.map(({ role }) => role);
  const lags = raft.followers.map(({ matchIndex }) => raft.lastIndex - matchIndex);

  return {
    id: raft.id,
    term: raft.term,
    isLeader: raft.role === 'leader',
    leader: raft.leader,
    commitIndex: raft.commitIndex,
    appliedIndex: replica.appliedIndex,
    lastIndex: raft.lastIndex,
    firstIndex: raft.firstIndex,
    snapshotIndex: raft.snapshot?.lastIncludedIndex ?? 0,
    snapshotBytes: raft.snapshot?.size ?? 0,
    logBytes: raft.logBytes,
    uncommittedBytes: raft.uncommittedBytes,
    voters: roles.filter((role) => role === 'voter').length,
    learners: roles.filter((role) => role === 'learner').length,
    stepsTotal: metrics.steps,
    commitsTotal: metrics.commits,
    electionsTotal: metrics.elections,
    overloadHandoversTotal: metrics.overloadHandovers,
    writesRefusedTotal: metrics.refusedWrites,
    requestsTotal: metrics.requests,
    openRequests: driver.openRequests,
    watchesEndedBehindTotal: replica.lag.endedWatches,
    watchesRefusedBehindTotal: replica.lag.refusedWatches,
    refusedPeerMessagesTotal: replica.refusedMessages,
    stateBytes: replica.stateBytes,
    clusterTimeMilliseconds: replica.clusterTime,
    /** Number of entries that the slowest follower lacks; 0 on members that do not lead. */
    followerLagEntries: Math.max(0, ...lags),
  };
}
