/** Plans the parts of a run that a protocol and programs have in common. */

import { replaceWords } from '../faults/target.ts';
import type { FaultPlan, MemberPlan, Plan, WorkloadPlan } from '../plan/plan.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { sizesOf } from '../protocol/roster.ts';
import type { Draw, Randomness } from '../time/random.ts';
import { CALM_RAFT, CALM_SNAPSHOT, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { drawClock, drawDuration, drawWorkload, type Switches } from './knobs.ts';
import { type Bandwidths, withSlowLinks } from './peer-bandwidth.ts';
import {
  beginPlan,
  isBeyondDriftBound,
  limitsOf,
  planFaults,
  planWorkload,
} from './plan-common.ts';
import { nextId } from './planned-faults.ts';
import type { Scenario } from './schema.ts';
import {
  drawElectionCuts,
  type drawFaults,
  drawSecondRecoveries,
  drawTrafficCuts,
  drawUserFaults,
} from './swarm.ts';

/** The facts about members that a plan depends on. */
type Peers = Pick<Protocol, 'members' | 'messages' | 'leads' | 'faults' | 'clockDriftBound'>;

interface PeerOptions {
  /** Default: true. */
  readonly hasClients?: boolean;
  readonly classes: ReadonlySet<string>;
  /** Scales down the drawn client load and duration. */
  readonly divisor?: number;
  readonly drawer?: typeof drawFaults;
  /** The bandwidths to choose from. If this is absent, no seed gets slow links. */
  readonly bandwidths?: Bandwidths | undefined;
}

/**
 * Plans a run without Raft: its settings, snapshots, turns and membership stay at calm defaults,
 * and its faults are never drawn.
 */
export function planPeers(
  scenario: Scenario,
  seed: string,
  protocol: Peers,
  { classes, hasClients = true, divisor = 1, drawer, bandwidths }: PeerOptions,
): Plan {
  const base = beginPlan(scenario, seed, classes);
  const { head, randomness, draw, intensity, switches, isDrawn, network, disk } = base;

  const drawn = isDrawn('clients')
    ? drawWorkload(draw, switches, { leaseReads: false, forwardProposals: false }, network)
    : CALM_WORKLOAD;
  const load = planWorkload(scenario, protocolWorkload(drawn, divisor), false);
  const workload = hasClients ? load : { ...load, clients: 0, rate: 0 };
  const duration =
    scenario.workload.for ??
    Math.ceil((isDrawn('clients') ? drawDuration(draw) : DEFAULTS.duration) / divisor);

  const members = planMembers(scenario, draw, switches, protocol);
  const replacements = protocol.leads === undefined ? LEADERLESS : LEADING;
  const explicitCount = scenario.faults.length;
  const faults = planFaults(scenario, base, duration, drawer).map((planned, position) =>
    position < explicitCount
      ? planned
      : adaptToProtocol(planned, replacements, protocol, randomness),
  );
  if (scenario.swarm.length > 0) {
    const declared = (protocol.faults ?? []).filter((name) => classes.has(`own:${name}`));
    faults.push(...drawUserFaults(randomness, intensity, declared, duration, nextId(faults)));
    faults.push(...drawTrafficCuts(randomness, switches, duration, nextId(faults)));
    faults.push(...drawElectionCuts(randomness, switches, duration, nextId(faults)));
    const mayRestartAll =
      classes.has('rolling-restart') &&
      scenario.swarm.includes('process') &&
      scenario.liveness &&
      intensity !== 'calm';
    const drawnFaults = faults.slice(explicitCount);
    faults.push(
      ...drawSecondRecoveries(
        randomness,
        { switches, mayRestartAll },
        drawnFaults,
        duration,
        nextId(faults),
      ),
    );
  }

  const plan: Plan = {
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
    limits: limitsOf(duration, workload),
    expect: scenario.expect,
  };
  if (bandwidths === undefined || intensity === 'calm') return plan;
  const slow = { draw: randomness.draw('plan.links', 0), bandwidths, classes };
  return withSlowLinks(plan, scenario, slow);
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

function planMembers(
  { cluster, clocks }: Scenario,
  draw: Draw,
  switches: Switches,
  protocol: Peers,
): MemberPlan[] {
  return Array.from({ length: cluster.voters ?? sizesOf(protocol)[0]! }, (_, index): MemberPlan => {
    const name = `n${index + 1}`;
    const clock =
      clocks[name] ??
      drawClock(draw, switches, name, protocol.clockDriftBound ?? CALM_RAFT.clockDriftBound);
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
  const parameters = replaceWords(planned.parameters, new Map(Object.entries(replacements)));
  const { types: drawn = [] } = parameters as { types?: string[] };
  if (drawn.every((type) => messages.includes(type))) return { ...planned, parameters };
  const types = [randomness.draw('plan.types', planned.id).pick('type', messages)];
  return { ...planned, parameters: { ...parameters, types } };
}
