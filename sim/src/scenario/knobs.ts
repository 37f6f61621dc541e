/**
 * Draws the conditions of a run from the seed: members, clocks, network, disks, Raft settings and
 * workload. Each class of settings that is disabled keeps its calm defaults; the others are drawn
 * from their ranges. Each draw depends on its purpose, so a new setting does not change old ones.
 */

import type { RaftConfig } from '../../../packages/core/src/index.ts';
import { FLOOR_LEVEL, PRODUCTION } from '../../../packages/replica/src/index.ts';
import type { KnobClass } from '../faults/index.ts';
import type { DiskKnobs, MemberPlan, NetworkKnobs, Plan, WorkloadPlan } from '../plan/plan.ts';
import { FUTURE_LEVEL } from '../plan/settings.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_RAFT, CALM_SNAPSHOT, DEFAULTS } from './defaults.ts';

/** The classes of settings that this seed has enabled. */
export type Switches = ReadonlySet<string>;

function isOn(switches: Switches, knob: KnobClass): boolean {
  return switches.has(knob);
}

/**
 * Draws the numbers of voters and learners. Small odd clusters are the most likely, because faults
 * coincide most often there.
 */
export function drawMembership(draw: Draw, switches: Switches) {
  const voters = draw.pick('voters', [3, 3, 3, 3, 5, 5, 5, 5, 7, 4, 2, 1, 6]);
  const learners = isOn(switches, 'learners') ? draw.between('learners', 1, 2) : 0;
  return { voters, learners };
}

/** In some clusters the voters differ in how much they are preferred as leader. */
export function drawPriorities(draw: Draw, count: number): Readonly<Record<string, number>> {
  if (!draw.chance('priorities', 150_000)) return {};
  const names = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  return Object.fromEntries(names.map((name) => [name, draw.between(`priority.${name}`, 0, 2)]));
}

export function drawClock(
  draw: Draw,
  switches: Switches,
  member: string,
  bound: number,
): MemberPlan['clock'] {
  const offset = isOn(switches, 'clock-offset')
    ? draw.between(`offset.${member}`, 0, 10_000_000)
    : 0;
  // Leases must tolerate every clock within the bound, so drifts near its ends are the most
  // interesting.
  const most = Math.floor(bound * 1_000_000);
  const within = draw.between(`drift.${member}`, 0 - most, most);
  const drift = draw.pick(`drift of ${member}`, [0 - most, most, within]);
  return { offset, drift: isOn(switches, 'clock-skew') ? drift : 0 };
}

export function drawNetwork(draw: Draw, switches: Switches): NetworkKnobs {
  const on = (knob: KnobClass): boolean => isOn(switches, knob);
  const rate = (knob: 'drop' | 'duplicate' | 'reorder', most: number): number =>
    on(knob) ? draw.pick(`${knob} size`, [most / 30, most / 10, most / 3, most]) : 0;
  return {
    latency: on('latency') ? drawLatency(draw) : CALM_NETWORK.latency,
    asymmetry: on('asymmetry') ? draw.between('asymmetry', 1_500_000, 5_000_000) : 1_000_000,
    drop: rate('drop', 300_000),
    duplicate: rate('duplicate', 300_000),
    reorder: rate('reorder', 300_000),
    reorderWindow: on('reorder')
      ? draw.pick('reorderWindow', [2_000, 10_000, 50_000, 200_000, 1_000_000])
      : 0,
    corrupt: on('corrupt') ? draw.between('corrupt size', 500, 10_000) : 0,
    truncate: on('truncate') ? draw.between('truncate size', 500, 10_000) : 0,
    capacity: on('capacity') ? draw.between('capacity size', 2, 64) : CALM_NETWORK.capacity,
  };
}

function drawLatency(draw: Draw): LatencyKnobs {
  const mean = draw.pick(
    'latency mean',
    [200, 500, 500, 1_000, 1_000, 2_000, 5_000, 5_000, 10_000, 20_000, 50_000, 200_000],
  );
  const distribution = draw.pick('latency shape', ['uniform', 'exponential', 'bimodal'] as const);
  return { distribution, minimum: Math.floor(mean / draw.between('latency floor', 2, 10)), mean };
}

export function drawDisk(draw: Draw, switches: Switches): DiskKnobs {
  const crash = {
    kept: draw.between('crash kept', 0, 3),
    dropped: draw.between('crash dropped', 0, 3),
    torn: draw.between('crash torn', 1, 3),
  };
  if (!isOn(switches, 'disk-latency')) return { ...CALM_DISK, crash };
  const fsync = draw.pick('fsync mean', [100, 1_000, 5_000, 20_000]);
  const distribution = draw.pick('fsync shape', ['uniform', 'exponential', 'bimodal'] as const);
  const slow = (mean: number): LatencyKnobs => ({
    distribution,
    minimum: Math.floor(mean / 5),
    mean,
  });
  return {
    write: slow(Math.ceil(fsync / 10)),
    fsync: slow(fsync),
    read: slow(Math.ceil(fsync / 2)),
    crash,
  };
}

/** The parts of the latency of a round trip. */
interface Pace {
  readonly network: NetworkKnobs;
  readonly disk: DiskKnobs;
  readonly turn: number;
}

/**
 * Draws the longest duration of a turn: either hardly more than an instant, or so long that most
 * turns have several inputs.
 */
export function drawTurn(draw: Draw, switches: Switches): number {
  return isOn(switches, 'turns') ? draw.pick('turn', [100, 1_000, 5_000, 20_000]) : 0;
}

/**
 * Draws Raft's settings. Timeouts follow the round trip, since no cluster could work otherwise (the
 * paper's timing requirement, 5.6).
 */
export function drawRaft(draw: Draw, switches: Switches, pace: Pace): RaftConfig {
  const on = (knob: KnobClass): boolean => isOn(switches, knob);
  const lease = on('lease');
  return {
    ...CALM_RAFT,
    ...drawTimeouts(draw, on('tight-timeouts'), roundTrip(pace)),
    preVote: !on('no-pre-vote'),
    // Leases need voters that refuse other candidates.
    checkQuorum: lease || !on('no-check-quorum'),
    leaseReads: lease,
    clockDriftBound: draw.pick('drift bound', [0, 0.001, 0.001, 0.005, 0.05, 0.2, 0.5]),
    ...(on('tiny-window') && {
      maxInflightMessages: draw.pick('inflight messages', [1, 2, 3]),
      maxInflightBytes: draw.pick('inflight bytes', [64, 1_024, 65_536]),
    }),
    ...(on('tiny-batch') && {
      maxAppendEntries: draw.pick('append entries', [1, 2, 5]),
      maxAppendBytes: draw.pick('append bytes', [64, 512, 8_192]),
    }),
    ...(on('tiny-entries') && {
      maxEntryBytes: draw.pick('entry bytes', [256, 1_024, 1_048_576]),
      maxUncommittedBytes: draw.pick('uncommitted', [256, 2_048, 65_536]),
      maxLogBytes: draw.pick('log bytes', [4_096, 16_384, 65_536]),
      snapshotChunkBytes: draw.pick('snapshot chunk', [32, 256, 4_096]),
    }),
  };
}

/** Draws the switches that have no class, for a seed that does not keep production's. */
export function drawRaftSwitches(draw: Draw, switches: Switches): Partial<RaftConfig> {
  return {
    autoPromote: draw.chance('auto-promote', switches.has('demote') ? 600_000 : 400_000),
    forwardProposals: draw.chance('forward', 400_000),
    maxForwardHops: draw.pick('forward hops', [0, 1, 2, 2, 2]),
  };
}

/** Mean latency of the slowest link, in microseconds. */
function slowestLinkLatency(network: NetworkKnobs): number {
  return Math.ceil((network.latency.mean * network.asymmetry) / 1_000_000);
}

/**
 * Mean duration of a round trip with its write and the three turns that it takes, in milliseconds,
 * rounded up.
 */
function roundTrip({ network, disk, turn }: Pace): number {
  const waits = Math.ceil((3 * turn) / 2);
  return Math.ceil(
    (2 * slowestLinkLatency(network) + disk.fsync.mean + disk.write.mean + waits) / 1_000,
  );
}

function drawTimeouts(draw: Draw, tight: boolean, trip: number) {
  const heartbeatInterval = Math.max(50, trip);
  const electionTimeoutMin = tight
    ? heartbeatInterval + draw.between('tight minimum', 2, heartbeatInterval)
    : heartbeatInterval * draw.between('minimum', 3, 6);
  const electionTimeoutMax = tight
    ? electionTimeoutMin + draw.between('tight spread', 1, heartbeatInterval)
    : electionTimeoutMin * 2;
  return {
    heartbeatInterval,
    electionTimeoutMin,
    electionTimeoutMax,
    transferTimeout: draw.pick('transfer timeout', [
      heartbeatInterval,
      electionTimeoutMax,
      electionTimeoutMax * 2,
      electionTimeoutMax * 2,
    ]),
  };
}

/** Draws the level of an old release, with which the log begins, or undefined for a new cluster. */
export function drawOldLevel(draw: Draw): number | undefined {
  const level = draw.between('old level', 1, FLOOR_LEVEL - 1);
  return draw.chance('old log', 250_000) ? level : undefined;
}

/**
 * Draws a rolling restart: some members get longer timeouts, some no leases, and some a future
 * version, whose level the cluster takes once all members are upgraded.
 */
export function drawMixed(draw: Draw, switches: Switches, raft: RaftConfig): Plan['mixed'] {
  const old = drawOldLevel(draw);
  if (!isOn(switches, 'mixed-settings')) return old === undefined ? undefined : [{ level: old }];
  const versions = draw.chance('mixed versions', 500_000);
  const level = old ?? FUTURE_LEVEL;
  return [0, 1, 2].map((n) => {
    const factor = n === 0 ? 1 : draw.between(`mixed timeout ${n}`, 1, 4);
    return {
      ...(versions && draw.chance(`mixed level ${n}`, 600_000) && { level }),
      electionTimeoutMin: raft.electionTimeoutMin * factor,
      electionTimeoutMax: raft.electionTimeoutMax * factor,
      leaseReads: raft.leaseReads && !draw.chance(`mixed lease ${n}`, 150_000),
    };
  });
}

export function drawSnapshot(
  draw: Draw,
  switches: Switches,
  isProduction: boolean,
): Plan['snapshot'] {
  const isStored = isProduction || draw.chance('stored log', 400_000);
  const limits = [1_000, 1_000, 20_000, PRODUCTION.snapshot.storedBytes];
  const stored = { storedBytes: isStored ? draw.pick('stored bytes', limits) : 0 };
  const sizes = draw.chance('snapshots by bytes', 200_000) && {
    everyBytes: draw.pick('every bytes', [500, 4_000]),
    mostBytes: draw.pick('most bytes', [4_000, 20_000]),
    keepBytes: draw.pick('keep bytes', [0, 300, 5_000]),
  };
  if (!isOn(switches, 'tiny-snapshot-threshold')) {
    return {
      ...CALM_SNAPSHOT,
      ...stored,
      ...sizes,
      everyEntries: draw.pick('every', [200, 500, 1_000]),
    };
  }
  const everyEntries = draw.pick('every tiny', [1, 2, 5, 10, 20, 50]);
  const keep = draw.pick('keep', [0, 0, 1, 5, 20]);
  return { ...CALM_SNAPSHOT, ...stored, ...sizes, everyEntries, keep };
}

/** Only clients of the key-value store can continue when the state is full. */
export function drawMemberLimits(draw: Draw, { kind }: WorkloadPlan): Plan['memberLimits'] {
  const isStateSmall = kind === 'kv' && draw.chance('small state', 100_000);
  const areRequestsFew = kind !== 'own' && draw.chance('few requests', 120_000);
  return {
    ...(isStateSmall && { maxStateBytes: draw.pick('state bytes', [300, 1_000, 3_000]) }),
    ...(areRequestsFew && { maxOpenRequests: draw.pick('open requests', [2, 4, 8]) }),
  };
}

export function drawWorkload(
  draw: Draw,
  switches: Switches,
  raft: Pick<RaftConfig, 'leaseReads' | 'forwardProposals'>,
  network: NetworkKnobs,
): WorkloadPlan {
  const lease = raft.leaseReads;
  const on = (knob: KnobClass): boolean => isOn(switches, knob);
  const weight = (purpose: string, most: number): number =>
    draw.chance(`no ${purpose}`, 250_000) ? 0 : draw.between(`mix ${purpose}`, 1, most);
  return {
    kind: drawKind(draw),
    // Snapshots write 64 sessions as one piece.
    clients: draw.chance('crowd', 40_000)
      ? draw.between('crowd size', 60, 80)
      : draw.between('clients', 1, 12),
    rate: draw.between('rate', 25, 60),
    keys: draw.pick('keys', [1, 2, 5, 10, 30]),
    skew: draw.pick('skew', [0, 0, 300_000, 800_000]),
    mix: {
      get: weight('get', 8),
      put: Math.max(1, weight('put', 8)),
      cas: weight('cas', 4),
      delete: weight('delete', 2),
      expire: draw.chance('expiry', 300_000) ? 1 : 0,
      batch: weight('batch', 2),
      ...(draw.chance('counters', 250_000) && { increment: draw.between('mix increment', 1, 3) }),
      ...(draw.chance('transactions', 250_000) && { transact: draw.between('mix transact', 1, 3) }),
      ...(draw.chance('any command', 400_000) && { any: draw.between('mix any', 1, 4) }),
    },
    reads: {
      linearizable: draw.between('reads linearizable', 1, 4),
      lease: lease ? draw.between('reads lease', 1, 6) : 0,
      stale: draw.chance('stale reads', 300_000) ? 1 : 0,
    },
    valueBytes: draw.pick('value bytes', [1, 8, 8, 64, on('tiny-entries') ? 1 : 512]),
    timeout:
      draw.pick('timeout', [200_000, 500_000, 1_000_000, 2_000_000]) +
      8 * slowestLinkLatency(network),
    retries: draw.pick('retries', [0, 1, 5, 20]),
    duplicates: on('duplicate-submit') ? draw.between('duplicates', 10_000, 300_000) : 0,
    sessionless: on('sessionless') ? draw.between('sessionless share', 100_000, 500_000) : 0,
    readers: draw.pick('readers', [0, 300_000, 600_000]),
    visitors: draw.pick('visitors', [0, 150_000, 300_000]),
    strangers: draw.pick('strangers', [0, 0, 50_000]),
    newcomers: draw.pick('newcomers', [0, 0, 300_000]),
    // If followers do not forward writes, these clients only get reads served.
    sticky: draw.pick(
      'sticky',
      raft.forwardProposals ? [0, 400_000, 800_000] : [0, 300_000, 500_000],
    ),
    watchers: draw.pick('watchers', [0, 0, 200_000, 600_000]),
    sessionTimeout: draw.pick('session timeout', [3_000_000, 10_000_000, 60_000_000]),
  };
}

function drawKind(draw: Draw): WorkloadPlan['kind'] {
  if (draw.chance('expiry workload', 80_000)) return 'expiry';
  if (draw.chance('ring workload', 60_000)) return 'ring';
  if (draw.chance('sketches workload', 50_000)) return 'sketches';
  if (draw.chance('locks workload', 40_000)) return 'locks';
  return draw.chance('register', 150_000) ? 'register' : 'kv';
}

/**
 * For Raft clusters: in the same time, many short runs find more than few long ones. Only long ones
 * let sessions expire and logs fill, so one in four is long.
 */
export function drawClusterDuration(draw: Draw): number {
  const [least, most] = draw.chance('long', 250_000) ? [12, 26] : [4, 8];
  return draw.between('duration', least, most) * 1_000_000;
}

/** For the systems of users: at least 20 simulated seconds. */
export function drawDuration(draw: Draw): number {
  return draw.between('duration', DEFAULTS.duration / 1_000_000, 26) * 1_000_000;
}
