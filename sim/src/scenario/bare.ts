/**
 * Generates a random scenario for `bare: true`. It lasts a few seconds, with a fault every few
 * heartbeats. Faults are this dense because most bugs in the Raft core need several faults within
 * one election.
 */

import { drawnFaults, faultNamed } from '../faults/index.ts';
import { BARE_CORES } from '../faults/offers.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { type Draw, expandSeed, Randomness } from '../time/random.ts';
import { CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import type { FaultLine } from './fault-line.ts';
import { given } from './plan-common.ts';
import type { Scenario, SwarmGroup } from './schema.ts';

const MS = 1_000;
const PERCENT = 10_000;

/** Chooses random values for the settings that the scenario leaves unspecified. */
export function drawBareScenario(scenario: Scenario, seed: string): Scenario {
  const draw = new Randomness(expandSeed(seed)).draw('bare', 0);
  const isDrawn = (group: SwarmGroup): boolean => scenario.swarm.includes(group);
  const cluster: Scenario['cluster'] = {
    ...(isDrawn('cluster') && {
      voters: draw.pick('voters', [1, 2, 3, 3, 3, 3, 3, 3, 4, 5]),
      learners: draw.pick('learners', [0, 0, 0, 1]),
    }),
    ...given(scenario.cluster),
    ...(isDrawn('clock') && {
      raft: { clockDriftBound: 20 * PERCENT, ...given(scenario.cluster.raft ?? {}) },
    }),
    ...(isDrawn('raft') && drawSettings(draw, scenario)),
  };
  const count = (cluster.voters ?? DEFAULTS.voters) + (cluster.learners ?? 0);
  const names = Array.from({ length: count }, (_, at) => `n${at + 1}`);
  const { leaseReads = false, clockDriftBound: bound = 0 } = cluster.raft ?? {};
  // Leases are most likely to fail if clocks drift by exactly the allowed maximum.
  const clocks = (isDrawn('clock') ? names : []).map((name) => [
    name,
    {
      offset: draw.between('offset', 0, 1_000 * MS),
      drift: draw.pick('drift', [0 - bound, bound]),
    },
  ]);
  const ends = scenario.faults.map(({ at, duration }) => at + duration);
  const duration = scenario.workload.for ?? Math.max(0, ...ends) + 6_000 * MS;

  return {
    ...scenario,
    swarm: [],
    cluster,
    clocks: { ...Object.fromEntries(clocks), ...scenario.clocks },
    network: { ...(isDrawn('network') && drawNetwork(draw)), ...given(scenario.network) },
    disk: {
      ...(isDrawn('disk') && { fsync: around(draw.pick('fsync', [1, 3, 15, 50])) }),
      ...given(scenario.disk),
    },
    workload: {
      ...(isDrawn('clients') && drawLoad(draw, leaseReads)),
      ...given(scenario.workload),
      for: duration,
    },
    faults: [...scenario.faults, ...drawFaults(draw, scenario, { names, duration })],
  };
}

function drawSettings(draw: Draw, { cluster, workload }: Scenario): Scenario['cluster'] {
  const flip = (purpose: string): boolean => draw.chance(purpose, 50 * PERCENT);
  const fixed = given(cluster.raft ?? {});
  const wantsLeases = Boolean(workload.reads?.lease) || draw.chance('leases', 40 * PERCENT);
  const { leaseReads = wantsLeases && fixed.checkQuorum !== false } = fixed;
  const shortest = fixed.electionTimeout?.[0] ?? 3 * (fixed.heartbeatInterval ?? 50);
  const isMixed = leaseReads && fixed.electionTimeout === undefined && flip('mixed');
  return {
    raft: {
      electionTimeout: [shortest, Math.ceil(shortest * draw.pick('longest', [1.25, 2]))],
      heartbeatInterval: Math.ceil(shortest / 3),
      transferTimeout: draw.pick('transfer', [50, 300]),
      preVote: flip('pre-vote'),
      checkQuorum: leaseReads || flip('check quorum'),
      leaseReads,
      clockDriftBound: draw.pick('bound', [0, 20, 50]) * PERCENT,
      maxAppendEntries: draw.pick('batch', [1, 2, 256]),
      maxInflightMessages: draw.pick('window', [2, 16, 16]),
      maxUncommittedBytes: draw.pick('uncommitted', [512, 16_777_216, 16_777_216]),
      snapshotChunkBytes: draw.pick('chunk', [40, 65_536]),
      autoPromote: flip('promote'),
      forwardProposals: flip('forward'),
      maxForwardHops: draw.between('hops', 1, 2),
      ...fixed,
    },
    ...(isMixed && {
      mixed: cluster.mixed ?? [{}, { electionTimeout: [2 * shortest, 2 * shortest + 20] }],
    }),
    snapshot: {
      everyEntries: draw.pick('snapshots', [3, 10, 1_000, 1_000]),
      keep: draw.between('keep', 0, 2),
      ...given(cluster.snapshot ?? {}),
    },
  };
}

const around = (ms: number): LatencyKnobs => ({
  distribution: 'uniform',
  minimum: 100,
  mean: ms * MS,
});

const drawNetwork = (draw: Draw): Scenario['network'] => ({
  latency: around(draw.pick('latency', [2, 8, 25])),
  drop: draw.pick('drop', [0, 5, 20]) * PERCENT,
  duplicate: draw.pick('duplicate', [0, 2, 10]) * PERCENT,
  reorder: draw.pick('reorder', [0, 5, 25]) * PERCENT,
  reorderWindow: draw.pick('reorder by', [50, 300, 800]) * MS,
});

const drawLoad = (draw: Draw, hasLeases: boolean): Scenario['workload'] => ({
  clients: 1,
  // Read often, because a lease that lasts too long is detected only by a read in the lease's last
  // milliseconds.
  rate: draw.pick('rate', hasLeases ? [40, 250] : [10, 40, 120]),
  mix: { ...CALM_WORKLOAD.mix, get: draw.pick('reads', hasLeases ? [20, 200] : [0, 2, 20]) },
  reads: { linearizable: 1, lease: hasLeases ? 9 : 0, stale: 0 },
});

/**
 * Overrides a fault's default parameters. Some defaults are too slow or too mild for these short
 * runs, which simulate only the Raft core.
 */
type Adjust = (draw: Draw, names: readonly string[]) => FaultLine['parameters'];

const brief = (draw: Draw): number => draw.pick('brief', [1, 1, 30, 200]) * MS;
/**
 * Targets a member by name, such as `n2`. With a target such as `follower`, `demote` would be
 * skipped when only a few voters are left.
 */
const anyMember: Adjust = (draw, names) => ({ target: draw.pick('member', names) });

type Kind = readonly [name: string, weight: number, adjust?: Adjust];

const TUNED: readonly Kind[] = [
  ['partition', 3, () => ({ shape: 'split', clients: false })],
  ['partition', 3, () => ({ shape: 'isolate-leader', clients: false })],
  ['clog', 2],
  ['late-messages', 2, () => ({ times: 1 })],
  ['crash', 4, (draw) => ({ restart: brief(draw), within: 300 * MS })],
  ['crash-all', 1, (draw) => ({ restart: MS, spread: brief(draw) })],
  ['reboots', 1],
  ['pause', 1],
  ['peer-down', 1],
  ['campaign', 3],
  ['disk-stall', 2, (draw) => ({ stall: draw.between('stall', 20, 400) * MS })],
  ['old-copy', 1, (draw) => ({ target: 'leader', age: draw.between('age', 100, 300) * MS })],
  ['old-copy', 2, (draw) => ({ target: 'follower', age: draw.between('age', 50, 800) * MS })],
  ['transfer', 3],
  ['snapshot', 2],
  ['promote', 4, anyMember],
  ['demote', 2, anyMember],
  ['remove', 1],
  ['add', 1],
  ['reconfigure', 1],
  ['joint-change', 1, () => ({ add: ['new'] })],
  ['joint-change', 1, () => ({ add: [], remove: [], demote: ['random'] })],
];

/** The settings of each run, or the faults above, already have the effects of these. */
const NOT_DRAWN = [
  'network',
  'swizzle',
  'hold',
  'clock-drift',
  'clock-step',
  'clock-freeze',
  'slow',
  'disk-slow',
  'concurrent-changes',
];

/** Any other fault that bare cores offer is drawn as in a swarm. */
const KINDS: readonly Kind[] = [
  ...TUNED,
  ...drawnFaults(BARE_CORES, [...TUNED.map(([name]) => name), ...NOT_DRAWN]).map(
    ({ name }): Kind => [name, 1],
  ),
];

/**
 * Each cluster gets about half of the fault kinds, since one kind can mask bugs that another finds.
 */
function drawFaults(
  draw: Draw,
  { swarm, faults: written }: Scenario,
  { names, duration: end }: { readonly names: readonly string[]; readonly duration: number },
): FaultLine[] {
  const kinds = KINDS.flatMap(([name, weight, adjust]) => {
    const fault = faultNamed(name)!;
    const isOn = draw.chance('kind', 50 * PERCENT) && swarm.includes(fault.group as SwarmGroup);
    return Array.from({ length: isOn ? weight : 0 }, () => ({ fault, adjust }));
  });
  const firstId = Math.max(written.length, ...written.map(({ id }) => (id ?? 0) + 1));
  // A long run gets no more faults than a short one. Otherwise membership changes would add
  // hundreds of members.
  const count = kinds.length === 0 ? 0 : draw.pick('faults', [12, 30, 60]);
  let time = end / 20;
  const nextTime = (): number => {
    // Half of the faults strike while the cluster still reacts to another.
    time = draw.chance('follows', 50 * PERCENT)
      ? Math.min(end - 1, time + draw.between('after', 0, 30 * MS))
      : draw.between('at', end / 20, end - 1);
    return MS * Math.floor(time / MS);
  };
  return Array.from({ length: count }, nextTime)
    .sort((one, other) => one - other)
    .map((at, position) => {
      const { fault, adjust } = draw.pick('fault', kinds);
      const length = fault.window ? draw.between('for', 30, 600) * MS : 0;
      // A fault without a duration lasts until the last phase heals it.
      const duration = at + length <= end ? length : 0;
      const parameters = { ...fault.draw(draw), ...adjust?.(draw, names) };
      return { id: firstId + position, at, duration, fault: fault.name, parameters };
    });
}
