/** Plans the run of a user's protocol. */
import type { FaultPlan, MemberPlan, Plan, WorkloadPlan } from '../plan/plan.ts';
import { classesFor, hasClients, type Peers } from '../protocol/nemesis.ts';
import { sizesOf } from '../protocol/roster.ts';
import type { Draw, Randomness } from '../time/random.ts';
import { CALM_RAFT, CALM_SNAPSHOT, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { drawClock, drawDuration, drawWorkload, type Switches } from './knobs.ts';
import {
  beginPlan,
  isBeyondDriftBound,
  limitsOf,
  planFaults,
  planWorkload,
} from './plan-common.ts';
import type { Scenario } from './schema.ts';
import { drawTrafficCuts, drawUserFaults } from './swarm.ts';

/**
 * Plans a run without Raft: its settings, snapshots, turns and membership stay at calm defaults,
 * and its faults are never drawn. `divisor` scales down the drawn client load and duration.
 */
export function planProtocol(
  scenario: Scenario,
  seed: string,
  protocol: Peers,
  classes = classesFor(protocol),
  divisor = 1,
): Plan {
  const base = beginPlan(scenario, seed, classes);
  const { head, randomness, draw, intensity, switches, isDrawn, network, disk } = base;

  const drawn = isDrawn('clients')
    ? drawWorkload(draw, switches, CALM_RAFT, network)
    : CALM_WORKLOAD;
  const load = planWorkload(scenario, protocolWorkload(drawn, divisor), false);
  const workload = hasClients(protocol) ? load : { ...load, clients: 0, rate: 0 };
  const duration =
    scenario.workload.for ??
    Math.ceil((isDrawn('clients') ? drawDuration(draw) : DEFAULTS.duration) / divisor);

  const members = planPeers(scenario, draw, switches, protocol);
  const replacements = protocol.leads === undefined ? LEADERLESS : LEADING;
  const explicitCount = scenario.faults.length;
  const faults = planFaults(scenario, base, duration).map((planned, position) =>
    position < explicitCount
      ? planned
      : adaptToProtocol(planned, replacements, protocol, randomness),
  );
  if (scenario.swarm.length > 0) {
    const firstFree = (): number => faults.reduce((most, { id }) => Math.max(most, id + 1), 0);
    faults.push(
      ...drawUserFaults(randomness, intensity, protocol.faults ?? [], duration, firstFree()),
    );
    faults.push(...drawTrafficCuts(randomness, switches, duration, firstFree()));
  }

  return {
    ...head,
    members,
    raft: CALM_RAFT,
    snapshot: CALM_SNAPSHOT,
    turn: 0,
    bytes: scenario.bytes ?? draw.chance('bytes', 250_000),
    network,
    disk,
    workload: { ...workload, kind: 'protocol' },
    faults,
    duration,
    liveness: scenario.liveness,
    beyondDriftBound: isBeyondDriftBound(members, faults, CALM_RAFT),
    blackBox: false,
    limits: limitsOf(duration),
    expect: scenario.expect,
  };
}

/** The part of a drawn workload that clients of a protocol use: number, rate, keys and timeouts. */
function protocolWorkload(
  { clients, rate, keys, skew, timeout, retries }: WorkloadPlan,
  divisor: number,
): WorkloadPlan {
  return {
    ...CALM_WORKLOAD,
    kind: 'protocol',
    keys,
    skew,
    timeout,
    retries,
    clients: Math.ceil(clients / divisor),
    rate: Math.ceil(rate / divisor),
  };
}

function planPeers(
  { cluster, swarm, clocks }: Scenario,
  draw: Draw,
  switches: Switches,
  protocol: Peers,
): MemberPlan[] {
  const sizes = sizesOf(protocol);
  const drawn =
    sizes[swarm.includes('cluster') ? draw.between('members', 0, sizes.length - 1) : 0]!;
  return Array.from({ length: cluster.voters ?? drawn }, (_, index): MemberPlan => {
    const name = `n${index + 1}`;
    const clock = clocks[name] ?? drawClock(draw, switches, name, CALM_RAFT.clockDriftBound);
    return { name, learner: false, clock, log: null, term: 0 };
  });
}

/**
 * Replacements for targets that do not exist without learners, lagging members or (in the second
 * table) leaders.
 */
const LEADING: Readonly<Record<string, string>> = {
  learner: 'random',
  'lagging follower': 'follower',
};
const LEADERLESS: Readonly<Record<string, string>> = {
  ...LEADING,
  leader: 'random',
  follower: 'random',
  followers: 'minority',
  'lagging follower': 'random',
};

/** Adapts a drawn fault to this protocol: its targets and message types. */
function adaptToProtocol(
  planned: FaultPlan,
  replacements: Readonly<Record<string, string>>,
  { messages }: Peers,
  randomness: Randomness,
): FaultPlan {
  const parameters = replaceTargets(planned.parameters, replacements);
  if (parameters.types === undefined) return { ...planned, parameters };
  const types = [randomness.draw('plan.types', planned.id).pick('type', messages)];
  return { ...planned, parameters: { ...parameters, types } };
}

function replaceTargets(
  parameters: FaultPlan['parameters'],
  replacements: Readonly<Record<string, string>>,
): FaultPlan['parameters'] {
  const entries = Object.entries(parameters).map(([key, value]) => [
    key,
    typeof value === 'string' ? (replacements[value] ?? value) : value,
  ]);
  return Object.fromEntries(entries);
}
