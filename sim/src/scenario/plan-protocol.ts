/**
 * Plans the run of a user's protocol. Some seeds get the episodes of faults that all systems get.
 * The others get short runs with aimed faults (aimed-faults.ts), under conditions that are mild
 * enough for the protocol to make progress between them.
 */
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { maxDriftOf } from '../protocol/assumptions.ts';
import { classesFor } from '../protocol/fault-classes.ts';
import { validateProtocol } from '../protocol/options.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { rosterOf, sizesOf } from '../protocol/roster.ts';
import { isSearchable } from '../protocol/search/assumptions.ts';
import { type Draw, Randomness } from '../time/random.ts';
import { type Aim, drawAimedFaults } from './aimed-faults.ts';
import { CALM_DISK, CALM_NETWORK } from './defaults.ts';
import { beginPlan, given, isFullyRandom, withNumbers } from './plan-common.ts';
import { planPeers } from './plan-peers.ts';
import type { Scenario } from './schema.ts';
import { drawFaults, drawSwitches } from './swarm.ts';

/** The share of the seeds with aimed faults, in ppm. */
const AIMED = 800_000;

/** The protocol's timeouts are unknown, so each seed guesses how long an outage must be. */
const SCALES = [200_000, 400_000, 400_000, 400_000, 800_000, 800_000, 2_000_000];
/** Without clients, a protocol may decide once, in its first round trips. */
const SHORT_SCALES = [20_000, 50_000, 100_000];
/** The seconds of a run without aimed faults. */
const DURATIONS = { calm: [3, 3, 3, 3, 3, 20], swarm: [10, 12, 14, 26], everything: [16] };
/** These limits are low, since a protocol's messages seldom exceed a few hundred bytes. */
const BANDWIDTHS = {
  ofRun: [512e3, 2e6, 8e6],
  ofFault: [16e3, 64e3, 256e3],
  queueBytes: [256, 4096, 65_536],
};

/**
 * With `swarm: all`, this share of the seeds (in ppm) runs as a search over many short runs
 * (`search: steps`), and the others as one run in simulated time.
 */
const SEARCHING = 500_000;

/**
 * The day on which clocks start in scenarios with `swarm`. It is chosen to expose overflow bugs:
 * its timestamp in ms is negative when truncated to 32 bits.
 */
const SWARM_DATE = '2027-01-01';

export function planProtocol(scenario: Scenario, seed: string, protocol: Protocol): Plan {
  const timed = planInTime(scenario, seed, protocol);
  const plan = scenario.swarm.length > 0 ? { ...timed, date: SWARM_DATE } : timed;
  const { search, faults, liveness } = scenario;
  const isDefault = isFullyRandom(scenario) && faults.length === 0 && liveness;
  const searches =
    isDefault &&
    search === undefined &&
    new Randomness(plan.root).draw('plan.search', 0).chance('steps', SEARCHING) &&
    validateProtocol(protocol) === null &&
    isSearchable(protocol);
  return searches ? { ...plan, search: 'steps' } : plan;
}

function planInTime(named: Scenario, seed: string, protocol: Protocol): Plan {
  // The run reports what is wrong with the protocol.
  if (validateProtocol(protocol) !== null)
    return planPeers(named, seed, { messages: [] }, { classes: new Set() });

  const classes = classesFor(protocol);
  const { randomness, intensity } = beginPlan(named, seed, classes);
  const draw = randomness.draw('plan.protocol', 0);
  const voters = named.cluster.voters ?? drawSize(draw, named, protocol);
  const scenario = withNumbers(
    { ...named, cluster: { voters } },
    rosterOf(protocol, voters).members,
  );
  const { schedule, workload } = scenario;
  if (schedule !== undefined && workload.kind === 'protocol') {
    const idle = { ...scenario, bytes: false, workload: { ...workload, clients: 0, rate: 0 } };
    return { ...planPeers(idle, seed, protocol, { classes }), schedule };
  }
  const isAimed = intensity === 'swarm' && draw.chance('aimed', AIMED);
  const allowed = new Set(drawSwitches(draw, 'everything', named.swarm, false, classes));
  const scale = draw.pick(
    'scale',
    protocol.workload || draw.chance('long', 350_000) ? SCALES : SHORT_SCALES,
  );
  // A protocol that bounds the drift of its clocks probably has leases, so more of its seeds try to
  // make a replaced leader believe that it still leads.
  const staleShare = protocol.clockDriftBound === undefined ? 200_000 : 450_000;
  const hasStaleLeaders = voters >= 3 && draw.chance('stale leaders', staleShare);
  // The run's length is measured in typical outages. Double it if the seed tries to produce stale
  // leaders, since each attempt takes as long as five outages.
  const outages = isAimed ? draw.between('outages', 10, 20) * (hasStaleLeaders ? 2 : 1) : 0;
  const length = isAimed
    ? Math.min(20_000_000, scale * outages)
    : draw.pick('duration', DURATIONS[intensity]) * 1_000_000;

  const aim = { protocol, allowed, scale, size: voters, hasStaleLeaders };
  const drawer: typeof drawFaults = (from, _, switches, duration, firstId) => {
    const choice = from.draw('plan.protocol', 1);
    const episodes = drawFaults(from, intensity, switches, duration, firstId)
      .filter(() => !isAimed || choice.chance('kept', 250_000))
      .map((planned) => withFewerWaits(planned, choice));
    const aimed = isAimed ? drawAimedFaults(choice, { ...aim, duration }) : [];
    return [...episodes, ...aimed]
      .flatMap((planned) => withinAssumptions(planned, protocol))
      .sort((one, other) => one.at - other.at)
      .map((planned, position) => ({ ...planned, id: firstId + position }));
  };
  const conditions = isAimed ? forAimedFaults(scenario, draw, aim) : scenario;
  const bandwidths = protocol.without?.includes('bandwidth') ? undefined : BANDWIDTHS;
  const options = { classes, drawer, bandwidths, hasClients: protocol.workload !== undefined };
  const plan = planPeers(withLoad(conditions, draw, length), seed, protocol, options);
  return scenario.disk.crash === undefined ? withAllowedFates(plan, protocol) : plan;
}

/** Small clusters are the most likely, because faults coincide most often there. */
function drawSize(draw: Draw, { swarm }: Scenario, protocol: Protocol): number {
  const sizes = sizesOf(protocol);
  return swarm.includes('cluster') && draw.chance('any size', 600_000)
    ? draw.pick('size', sizes)
    : sizes[0]!;
}

function withLoad(scenario: Scenario, draw: Draw, duration: number): Scenario {
  if (!scenario.swarm.includes('clients')) return scenario;
  const load = {
    retries: draw.pick('retries', [1, 2, 5, 20]),
    // Written faults count on the usual duration.
    ...(scenario.faults.length === 0 && { for: duration }),
  };
  return { ...scenario, workload: { ...load, ...given(scenario.workload) } };
}

/** Draws the conditions that the scenario leaves to the seed. */
function forAimedFaults(
  scenario: Scenario,
  draw: Draw,
  { protocol, allowed, scale, hasStaleLeaders }: Omit<Aim, 'duration'>,
): Scenario {
  const { swarm, network, disk, workload } = scenario;
  const { latency, drop, capacity } = CALM_NETWORK;
  const hasClients = protocol.workload !== undefined;
  const calm = { latency, drop, capacity };
  // Messages that are late by some round trips or a timeout let the rounds of a protocol overlap.
  const shuffled = {
    ...calm,
    ...(allowed.has('reorder') && {
      reorder: draw.pick('reorder', [300_000, 600_000]),
      reorderWindow: draw.pick('window', [10_000, 20_000, scale / 4, scale]),
    }),
    ...(allowed.has('drop') && { drop: draw.pick('drop', [0, 0, 100_000]) }),
  };
  const conditions = draw.pick('network', [
    calm,
    hasClients ? calm : shuffled,
    shuffled,
    hasClients ? calm : shuffled,
    null,
  ]);
  const load = swarm.includes('clients') && {
    clients: draw.pick('clients', [3, 8, 8, 16]),
    rate: draw.pick('rate', [20, 40, 80]),
    // Clients that wait long for a member that is cut off would leave the others idle.
    ...(conditions && { timeout: Math.max(scale / 2, 250_000) }),
    keys: draw.pick('keys', [1, 1, 2, 5]),
    roaming: draw.pick('roaming', [0, 300_000, 1_000_000]),
    // A stale leader shows only if clients ask both it and its successor within a short time.
    ...(hasStaleLeaders && {
      clients: 32,
      rate: allowed.has('client-storm') ? 20 : 80,
      keys: 1,
      roaming: 1_000_000,
    }),
  };
  // A write that is slower than a round trip shows who does not wait for it.
  const mean = draw.pick('fsync', [5_000, 20_000]);
  const isDiskSlow = allowed.has('disk-latency') && draw.chance('slow disk', 300_000);
  return {
    ...scenario,
    network: {
      ...conditions,
      ...given(network),
    },
    disk: { ...(isDiskSlow && { fsync: { ...CALM_DISK.fsync, mean } }), ...given(disk) },
    workload: { ...load, ...given(workload) },
    clocks: {
      ...(allowed.has('clock-skew') && clocksAtBound(scenario, draw, protocol)),
      ...scenario.clocks,
    },
  };
}

/** In half of the runs, each clock is as fast or as slow as the protocol's bound allows. */
function clocksAtBound({ cluster }: Scenario, draw: Draw, protocol: Protocol): Scenario['clocks'] {
  if (protocol.clockDriftBound === undefined || draw.chance('usual clocks', 500_000)) return {};
  const clocks = Array.from({ length: cluster.voters! }, (_, index) => [
    `n${index + 1}`,
    { offset: 0, drift: draw.pick('sign', [-1, 1]) * maxDriftOf(protocol) },
  ]);
  return Object.fromEntries(clocks);
}

/** Most drawn crashes wait for a write, which a protocol may never make. */
function withFewerWaits(planned: FaultPlan, draw: Draw): FaultPlan {
  const { when: _, ...parameters } = planned.parameters;
  if (planned.fault !== 'crash' || parameters.disk === 'drawn' || draw.chance('waits', 200_000))
    return planned;
  return { ...planned, parameters };
}

/** A fault that was drawn for one class may belong to an excluded one as well. */
function withinAssumptions(
  planned: Omit<FaultPlan, 'id'>,
  protocol: Protocol,
): Omit<FaultPlan, 'id'>[] {
  const { fault, parameters } = planned;
  const family = fault === 'crash-all' ? 'crash' : fault;
  if (Object.values(parameters).some((value) => protocol.without?.includes(`${family}:${value}`)))
    return [];
  if (fault !== 'clock-drift' || protocol.clockDriftBound === undefined) return [planned];
  const drift = Math.sign(parameters.drift as number) * maxDriftOf(protocol);
  return [{ ...planned, parameters: { ...parameters, drift } }];
}

/** Keeps a crash from drawing an excluded fate for its pending writes. */
function withAllowedFates(plan: Plan, { without = [] }: Protocol): Plan {
  const weight = (fate: string): number => Number(!without.includes(`crash:${fate}`));
  const crash = { kept: weight('kept'), dropped: weight('dropped'), torn: weight('torn') };
  return new Set(Object.values(crash)).size === 1
    ? plan
    : { ...plan, disk: { ...plan.disk, crash } };
}
