/** The metrics of a member that has done nothing. */

import type { MemberStatus } from 'seedraft/wire';
import type { NodeMetrics } from '../../packages/node/src/index.ts';
import type { BackupMetrics } from '../../packages/replica/src/index.ts';

const NO_TIMES = { boundsMilliseconds: [1], counts: [0, 0], count: 0, sumMilliseconds: 0 };
const NO_BYTES = { bytesReceived: 0, bytesSent: 0, framesReceived: 0, framesSent: 0, writes: 0 };

export const NO_METRICS = {
  problems: [{ code: 'NO_LEADER', subject: '' }],
  resources: {
    diskFreeBytes: 0,
    maxStateBytes: 1,
    stateHeapBytes: 0,
    maxStateHeapBytes: 1,
    places: { openFilesLimit: 1024, connections: 0, mostConnections: 800, refusedTotal: 0 },
  },
  raft: {
    id: 1,
    term: 0,
    isLeader: false,
    leader: 0,
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    firstIndex: 1,
    snapshotIndex: 0,
    snapshotBytes: 0,
    logBytes: 0,
    uncommittedBytes: 0,
    voters: 1,
    learners: 0,
    stepsTotal: 0,
    commitsTotal: 0,
    electionsTotal: 0,
    requestsTotal: 0,
    openRequests: 0,
    overloadHandoversTotal: 0,
    writesRefusedTotal: 0,
    watchesEndedBehindTotal: 0,
    watchesRefusedBehindTotal: 0,
    refusedPeerMessagesTotal: 0,
    stateBytes: 0,
    clusterTimeMilliseconds: 0,
    followerLagEntries: 0,
  },
  store: { persist: NO_TIMES, isDamaged: false, diskBytes: 0 },
  transport: {
    peers: [],
    peerSockets: NO_BYTES,
    clientSockets: NO_BYTES,
    clients: {
      established: 0,
      maxEstablished: 4096,
      refused: 0,
      refusedRequests: 0,
      replyBytes: 0,
      eventBytes: 0,
      deferredReads: 0,
      slowWatches: 0,
      slowClients: 0,
    },
  },
  process: {
    uptimeMilliseconds: 0,
    residentBytes: 0,
    heapUsedBytes: 0,
    externalBytes: 0,
    cpuUserMicroseconds: 0,
    cpuSystemMicroseconds: 0,
    turnsTotal: 0,
    stalledMillisecondsTotal: { cpu: 0 },
    turn: NO_TIMES,
  },
} as unknown as NodeMetrics;

const MEMBERS = [{ id: 1, name: 'n1', role: 'voter' }];

export const NO_STATUS = {
  paused: [],
  clusterId: 'c',
  id: 1,
  name: 'n1',
  version: '0.1.0',
  configuration: { members: MEMBERS, outgoing: null },
  machine: { version: 1, commands: ['add'], queries: [] },
  rows: {
    version: 1,
    dryRun: null,
    tables: [{ name: 't', rows: 0, bytes: 0 }],
    handlers: [],
    builtIn: {
      keys: 0,
      keyBytes: 0,
      effectBytes: 0,
      backlogs: [{ name: 'e', waiting: 1, dueAt: 0, failedRuns: 0 }],
    },
  },
} as unknown as MemberStatus;

export const NO_BACKUPS: BackupMetrics = {
  lastSuccess: 0,
  url: '',
  bytes: 0,
  duration: 0,
  failuresTotal: 0,
  failure: '',
  interval: 1000,
};
