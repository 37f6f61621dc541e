/**
 * `swarm: machine`: draws the settings and faults that can break a state machine. Clients keep
 * three members busy, and faults end quickly, so that few events are heartbeats or waiting. What
 * the scenario itself gives stays.
 */

import { stateLimit } from '../faults/state-limit.ts';
import { soloNumberOf } from '../plan/solo-seeds.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { type Draw, expandSeed, Randomness } from '../time/random.ts';
import { CALM_RAFT, DEFAULTS } from './defaults.ts';
import {
  crash,
  crashAll,
  type Fault,
  fault,
  gracefulStop,
  isolated,
  numbered,
} from './planned-faults.ts';
import type { Scenario } from './schema.ts';
import { type FaultDrawer, lineageOf, variedFaults } from './variation.ts';

type Drawn = Pick<Scenario, 'cluster' | 'network' | 'workload'>;

const MILLISECOND = 1_000;

/** Lengths in time units. A seed stretches the unit, so that timers meet different loads. */
const RUN = 2_000;
/** The shortest and the longest time between two episodes of faults. */
const CALM = [120, 380] as const;
/** The mean time from one operation of a client to its next. */
const ROUND = 25;

/** Returns a scenario that leaves nothing to the seed. `isSettling` keeps the liveness phase. */
export function drawMachineScenario(given: Scenario, seed: string, isSettling: boolean): Scenario {
  const solo = soloNumberOf(seed);
  if (solo > 0) return drawSoloScenario(given, seed, solo);

  const [first, ...variations] = lineageOf(seed);
  const randomness = new Randomness(expandSeed(first!));
  const draw = randomness.draw('plan.machine', 0);
  const { electionTimeout, heartbeatInterval } = given.cluster.raft ?? {};
  const hasTimeouts = electionTimeout !== undefined || heartbeatInterval !== undefined;
  const unit = MILLISECOND * (hasTimeouts ? 1 : draw.pick('unit', [1, 1, 2, 4, 8]));

  const duration = given.workload.for ?? Math.max(RUN * unit, endOf(given.faults) + CALM[1] * unit);
  const { cluster, network, workload } = drawSettings(draw, given, unit, duration);

  const drawAll: FaultDrawer = (from, firstId) =>
    numbered(drawFaults(from.draw('plan.machine faults', 0), unit, duration), firstId);
  const ids = given.faults.map(({ id }, position) => id ?? position);
  let faults = drawAll(randomness, Math.max(-1, ...ids) + 1);
  for (const variation of variations) {
    faults = variedFaults(faults, variation, { duration, drawAll });
  }

  return {
    ...given,
    cluster: {
      ...under(given.cluster, cluster),
      raft: under(given.cluster.raft, cluster.raft),
      snapshot: under(given.cluster.snapshot, cluster.snapshot),
    },
    network: under(given.network, network),
    workload: under(given.workload, workload),
    faults: [...given.faults, ...faults],
    swarm: [],
    bytes: given.bytes ?? false,
    blackBox: given.blackBox ?? false,
    checks: given.checks ?? 'sampled',
    liveness: given.liveness && isSettling,
  };
}

/** Protocols and programs have no snapshots and no leader of ours: they get restarts, briefly. */
export function withRestarts(given: Scenario): Scenario {
  const length = given.workload.for ?? (given.faults.length > 0 ? DEFAULTS.duration : 5_000_000);
  const workload = { ...given.workload, for: length };
  return { ...given, workload, swarm: ['cluster', 'process'], bytes: given.bytes ?? false };
}

/** Fills the fields that `given` leaves out. */
function under<T extends object>(given: T | undefined, drawn: T | undefined): T {
  const fixed = Object.entries(given ?? {}).filter(([, value]) => value !== undefined);
  return { ...drawn, ...Object.fromEntries(fixed) } as T;
}

function drawSettings(draw: Draw, given: Scenario, unit: number, duration: number): Drawn {
  const clients = given.workload.clients ?? draw.pick('clients', [8, 16, 24, 32, 32]);
  const rate = given.workload.rate ?? Math.ceil((clients * 1_000_000) / (ROUND * unit));
  // With small chunks, commands are applied while a snapshot is being read.
  const snapshotChunkBytes = draw.pick('chunk bytes', [64, 256, 65_536, 65_536]);
  // A snapshot costs as much as the state is large, so a longer run gets no more of them.
  const snapshots = snapshotChunkBytes < 65_536 ? 10 : draw.pick('snapshots', [12, 24, 48]);
  const operations = (rate * duration) / 1_000_000;
  const everyEntries = Math.ceil(operations / snapshots) || 1;
  // With the larger limit, a follower that was away gets entries from the disk, and no snapshot.
  const storedBytes = draw.pick('stored bytes', [1_000, 1_000, 1_000, 100_000]);

  return {
    cluster: {
      voters: 3,
      raft: { ...timeouts(unit / MILLISECOND), snapshotChunkBytes },
      snapshot: { everyEntries, keep: draw.pick('keep', [0, 5, 20]), storedBytes },
      turn: 8 * unit,
    },
    network: { latency: { distribution: 'uniform', minimum: unit, mean: 2 * unit } },
    workload: {
      ...drawKeys(draw),
      clients,
      callers: draw.pick('callers', [1, 4, 4]),
      rate,
      timeout: 150 * unit,
      retries: 10,
      duplicates: draw.pick('duplicates', [0, 20_000, 100_000]),
      for: duration,
    },
  };
}

function timeouts(factor: number): Scenario['cluster']['raft'] {
  const { electionTimeoutMin, electionTimeoutMax, heartbeatInterval, transferTimeout } = CALM_RAFT;
  return {
    electionTimeout: [electionTimeoutMin * factor, electionTimeoutMax * factor],
    heartbeatInterval: heartbeatInterval * factor,
    transferTimeout: transferTimeout * factor,
  };
}

const drawKeys = (draw: Draw): Scenario['workload'] => ({
  keys: draw.pick('keys', [1, 2, 5, 10, 30]),
  skew: draw.pick('skew', [0, 0, 300_000, 800_000]),
});

/** Spares the cluster the wait for an election timeout. */
const election = (at: number, target = 'random'): Fault => fault(at, 'campaign', { target });

/** Draws a length of time, between two numbers of units. */
type Units = (fewest: number, most: number) => number;

/** What can happen in an episode that begins at `at`. */
const EPISODES: readonly ((at: number, units: Units, draw: Draw) => Fault[])[] = [
  // A member restores its own snapshot, and replays its log.
  (at, units) => [crash(at, 'follower', units(1, 50))],

  // A snapshot replaces the state of a running member, which then answers the clients. The leader
  // keeps the entries that a follower lacks until it has been silent for an election timeout.
  (at, units) => {
    const silence = units(310, 330);
    const length = silence + units(30, 40);
    return [
      fault(at, 'partition', isolated('follower'), length),
      fault(at + silence, 'snapshot', { target: 'leader' }),
      fault(at + length + units(90, 120), 'transfer', { to: 'follower' }),
    ];
  },

  (at, units) => {
    const notice = { target: 'leader', alarm: 'right', to: 'all', within: units(1, 5) };
    return [fault(at, 'peer-down', { ...notice, restart: units(1, 100) })];
  },

  // Only what snapshots and logs hold survives.
  (at, units) => {
    const restart = units(1, 5);
    return [crashAll(at, restart), election(at + restart + 1)];
  },

  // A graceful stop ends with a snapshot, and sometimes finds the next leader gone.
  (at, units, draw) => [
    ...(draw.chance('beside a crash', 250_000) ? [crash(at, 'follower', units(5, 30))] : []),
    gracefulStop(at + units(0, 3), draw.pick('stopping', ['leader', 'follower']), units(20, 50)),
  ],

  // Answers are lost, so clients repeat commands that have been applied.
  (at, units) => [
    fault(at, 'clients-cut', { target: 'leader', direction: 'outbound' }, units(5, 20)),
  ],

  // Cluster time follows the leader's clock, so timers fall due that no run is long enough for.
  (at, _, draw) => {
    const seconds = draw.pick('seconds', [1, 1, 5, 5, 30, 60, 600, 3_600]);
    return [fault(at, 'clock-step', { target: 'leader', by: seconds * 1_000_000 })];
  },
];

/** In ppm of the seeds. The episode costs two restarts. */
const FULL_SHARE = 250_000;

/** Commands that add data are refused, and so only some of a client's commands take effect. */
const fullState: (typeof EPISODES)[number] = (at, units, draw) => [
  fault(at, 'state-limit', stateLimit.draw(draw), units(60, 150)),
];

/**
 * Reaches timers that are days or years away. The jumps come late, since a deadline may end all
 * that a machine does, and there are several, since one timer may set the next.
 */
const jumpsOf = (duration: number): Fault[] =>
  [58, 66, 74, 82, 90].map((percent) =>
    fault(Math.floor((duration * percent) / 100), 'clock-step', {
      target: 'leader',
      by: 'deadline',
    }),
  );

function drawFaults(draw: Draw, unit: number, duration: number): Fault[] {
  const units: Units = (fewest, most) => draw.between('length', fewest, most) * unit;
  // A restart costs as much as the state is large, so a longer run has longer pauses between them.
  const stretch = Math.max(1, Math.floor(duration / (RUN * unit)));
  const faults = [election(0)];
  const episodes = draw.shuffle(
    'episodes',
    draw.chance('full', FULL_SHARE) ? [...EPISODES, fullState] : EPISODES,
  );
  for (let n = 0; ; n += 1) {
    const at = endOf(faults) + stretch * units(...CALM);
    const episode = episodes[n % episodes.length]!(at, units, draw);
    if (endOf(episode) + CALM[0] * unit > duration) return [...faults, ...jumpsOf(duration)];
    faults.push(...episode);
  }
}

const endOf = (faults: readonly Pick<Fault, 'at' | 'duration'>[]): number =>
  faults.reduce((end, { at, duration }) => Math.max(end, at + duration), 0);

// --- runs that one machine can play without a cluster

/** The planned operations of each solo run. Short ones come first, since they explain best. */
const SOLO_OPERATIONS = [20, 20, 20, 20, 50, 50, 50, 50, 120, 120, 240, 240];
const SOLO_RATE = 20;
const SOLO_RESTARTS = 3;
const INSTANT: LatencyKnobs = { distribution: 'uniform', minimum: 10, mean: 10 };

function drawSoloScenario(given: Scenario, seed: string, number: number): Scenario {
  const draw = new Randomness(expandSeed(seed)).draw('plan.machine', 0);
  const operations = SOLO_OPERATIONS[(number - 1) % SOLO_OPERATIONS.length]!;
  const duration = (operations * 1_000_000) / SOLO_RATE;

  // The first runs have no restart, so that a bug that needs none is shown without one.
  const faults = [election(0, 'n1')];
  const restarts = Array.from(
    { length: SOLO_RESTARTS },
    (_, n) => ((n + 1) * duration) / (SOLO_RESTARTS + 1),
  );
  for (const at of number > 2 ? restarts : []) {
    const snapshot = fault(at, 'snapshot', { target: 'all' });
    faults.push(snapshot, crashAll(at + 2_000, 100), election(at + 2_200, 'n1'));
  }

  const { keys, skew } = under(given.workload, drawKeys(draw));
  const { operations: weights } = given.workload;
  const clients = given.workload.clients ?? (number % 2 === 1 ? 1 : 3);
  return {
    name: given.name,
    cluster: { voters: 3, raft: timeouts(10), turn: 0, unbound: false },
    network: { latency: INSTANT },
    disk: { write: INSTANT, fsync: INSTANT, read: INSTANT },
    clocks: {},
    workload: {
      clients,
      callers: 1,
      rate: SOLO_RATE,
      keys,
      skew,
      operations: weights,
      for: duration,
    },
    faults: numbered(faults, 0),
    swarm: [],
    bytes: false,
    blackBox: false,
    liveness: false,
    expect: given.expect,
  };
}
