/**
 * Creates a plan from a scenario and a seed. Values of the scenario stay, those that it leaves to
 * the seed are drawn, and all others have calm defaults. The same scenario and seed give the same
 * plan, byte for byte. Draws depend on their purpose, so new settings and faults do not change old
 * ones. New kinds of operations appear in a plan only where they were given or drawn, so that old
 * plans keep their meaning.
 */

import type { RaftConfig } from 'seedraft/core';
import { isPrograms, type SimulatedPrograms } from '../engine/programs.ts';
import { classesOf, KNOB_CLASSES, type KnobClass } from '../faults/index.ts';
import { PROGRAM_FAULTS } from '../faults/programs/index.ts';
import type { UserSystem } from '../machine/system.ts';
import type { FaultPlan, MemberPlan, Plan, WorkloadPlan } from '../plan/plan.ts';
import { isSearchSeed, SEARCH_SUFFIX } from '../plan/search.ts';
import { largestDrift } from '../plan/settings.ts';
import { isProtocol, sizesOf } from '../protocol/contract.ts';
import { classesFor, hasClients, type Peers, peersOf } from '../protocol/nemesis.ts';
import type { Protocol } from '../protocol/protocol.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { type Draw, expandSeed, Randomness } from '../time/random.ts';
import {
  CALM_DISK,
  CALM_NETWORK,
  CALM_RAFT,
  CALM_SNAPSHOT,
  CALM_WORKLOAD,
  DEFAULTS,
} from './defaults.ts';
import {
  drawClock,
  drawClusterDuration,
  drawDisk,
  drawDuration,
  drawMemberLimits,
  drawMembership,
  drawMixed,
  drawNetwork,
  drawPriorities,
  drawRaft,
  drawSnapshot,
  drawTurn,
  drawWorkload,
  type Switches,
} from './knobs.ts';
import { drawMachineScenario, withRestarts } from './machine.ts';
import { type Scenario, SWARM_GROUPS } from './schema.ts';
import { withSituations } from './situations.ts';
import {
  drawFaults,
  drawIntensity,
  drawSwitches,
  drawTrafficCuts,
  drawUserFaults,
  hasMembershipFault,
  touchesDisk,
} from './swarm.ts';
import { forSearch, forTables } from './tables.ts';
import { type FaultDrawer, lineageOf, variedFaults } from './variation.ts';

export interface PlanOptions {
  /** The plan is for a user's state machine, and all its operations come from there. */
  readonly own?: boolean;
  /** @internal The user's state machine is checked once it has settled. */
  readonly isSettling?: boolean;
  /** @internal It is a definition with tables. */
  readonly hasTables?: boolean;
  /** The plan is for a user's protocol, and nothing specific to Raft is drawn. */
  readonly protocol?: Protocol;
  /** The plan is for whole programs. */
  readonly programs?: SimulatedPrograms;
}

/** The facts about a user's system that a plan depends on. */
export function planOptionsOf(
  own: UserSystem | Protocol | SimulatedPrograms | null | undefined,
): PlanOptions {
  if (own === null || own === undefined) return {};
  if (isPrograms(own)) return { programs: own };
  if (isProtocol(own)) return { protocol: own };
  return {
    own: true,
    ...(own.settled !== undefined && { isSettling: true }),
    ...(own.hasTables && { hasTables: true }),
  };
}

/** The complete plan of one run. */
export function scenarioToPlan(scenario: Scenario, seed: string, options: PlanOptions = {}): Plan {
  const { protocol, programs, isSettling = false } = options;
  if (scenario.races !== undefined) return planRaces(scenario, seed, options);
  if (scenario.calls !== undefined) {
    const { calls, ...rest } = scenario;
    return { ...scenarioToPlan(rest, seed, options), calls };
  }
  if (options.hasTables) return planTables(scenario, seed, isSettling);
  if (scenario.swarm.includes('machine')) {
    const drawn =
      (protocol ?? programs) === undefined
        ? drawMachineScenario(scenario, seed, isSettling)
        : withRestarts(scenario);
    return scenarioToPlan(drawn, seed, options);
  }

  if (programs !== undefined) return planPrograms(scenario, seed, programs);
  return protocol === undefined
    ? planCluster(scenario, seed, options.own ?? false)
    : planProtocol(scenario, seed, protocol);
}

/**
 * A plan for tables is derived from the plan for a replayed machine. The plan of a search is
 * derived from the cluster's plan for the same seed.
 */
function planTables(scenario: Scenario, seed: string, isSettling: boolean): Plan {
  if (!isSearchSeed(seed))
    return forTables(scenarioToPlan(scenario, seed, { own: true, isSettling }), scenario);
  const ofCluster = planTables(scenario, seed.slice(0, -SEARCH_SUFFIX.length), isSettling);
  return scenarioToPlan(forSearch(scenario, ofCluster), seed, { own: true });
}

/**
 * Draws the parts that the plans of all systems share. `isDrawn` in the result tells whether the
 * scenario leaves a group of settings to the seed.
 */
function beginPlan(
  { name, swarm: groups, network, disk }: Scenario,
  seed: string,
  supported?: Parameters<typeof drawSwitches>[3],
) {
  const [first, ...variations] = lineageOf(seed);
  const root = expandSeed(first!);
  const randomness = new Randomness(root);
  const draw = randomness.draw('plan', 0);
  const intensity = drawIntensity(draw);
  const swarm = drawSwitches(draw, intensity, groups, supported);
  const switches = new Set(swarm);

  const isDrawn = (group: Scenario['swarm'][number]): boolean => groups.includes(group);
  return {
    randomness,
    draw,
    intensity,
    switches,
    isDrawn,
    variations,
    head: { version: 1, scenario: name, seed, root, swarm } as const,
    network: {
      ...(isDrawn('network') ? drawNetwork(draw, switches) : CALM_NETWORK),
      ...given(network),
    },
    disk: { ...(isDrawn('disk') ? drawDisk(draw, switches) : CALM_DISK), ...given(disk) },
  };
}

function planCluster(scenario: Scenario, seed: string, own: boolean): Plan {
  const base = beginPlan(scenario, seed);
  const { head, draw, switches, isDrawn, network, disk } = base;

  const onDisk = !own && isDrawn('cluster') && switches.has('state-on-disk');
  const state = scenario.cluster.state ?? (onDisk ? 'mixed' : 'memory');
  const unbound = scenario.cluster.unbound ?? (isDrawn('cluster') && switches.has('unbound'));
  const turn = scenario.cluster.turn ?? (isDrawn('raft') ? drawTurn(draw, switches) : 0);
  const raft = planRaft(
    scenario,
    isDrawn('raft') ? drawRaft(draw, switches, { network, disk, turn }) : CALM_RAFT,
  );
  const drawn = isDrawn('clients') ? drawWorkload(draw, switches, raft, network) : CALM_WORKLOAD;

  const workload = planWorkload(scenario, drawn, own);
  const mixed = planMixed(scenario, isDrawn('raft') ? drawMixed(draw, switches, raft) : undefined);
  const members = planMembers(scenario, draw, switches, raft);
  const duration =
    scenario.workload.for ?? (isDrawn('clients') ? drawClusterDuration(draw) : DEFAULTS.duration);
  const memberLimits = {
    ...(isDrawn('cluster') && drawMemberLimits(draw, workload)),
    ...given(scenario.cluster.limits ?? {}),
  };

  const keepsDriftBound = draw.chance('honest clocks', 500_000);
  // Faults of the scenario are always kept, whatever they do to clocks.
  const faultsFrom = (source: typeof base): FaultPlan[] =>
    planFaults(scenario, source, duration).filter(
      (planned, position) =>
        position < scenario.faults.length ||
        !(keepsDriftBound && isBeyondDriftBound([], [planned], raft)),
    );
  const faults = faultsFrom(base);

  // A state on disk has no digest while it is being replaced.
  const canSample =
    workload.kind === 'own' && state === 'memory' && scenario.schedule === undefined;
  const isSampled = scenario.checks === 'sampled' && scenario.expect === 'pass' && canSample;

  const plan: Plan = {
    ...head,
    members,
    raft,
    ...(mixed !== undefined && { mixed }),
    snapshot: {
      ...(isDrawn('raft') ? drawSnapshot(draw, switches) : CALM_SNAPSHOT),
      ...given(scenario.cluster.snapshot ?? {}),
    },
    ...(Object.keys(memberLimits).length > 0 && { memberLimits }),
    turn,
    ...(state !== 'memory' && { state }),
    ...(unbound && { unbound }),
    bytes:
      scenario.bytes ??
      (scenario.schedule === undefined && (touchesDisk(faults) || draw.chance('bytes', 100_000))),
    network,
    disk,
    workload,
    faults,
    duration,
    liveness: scenario.liveness,
    beyondDriftBound: isBeyondDriftBound(members, faults, raft),
    blackBox: scenario.blackBox ?? drawBlackBox(draw, workload, duration),
    ...(isSampled && { checks: 'sampled' as const }),
    limits: limitsOf(duration),
    ...(scenario.schedule !== undefined && { schedule: scenario.schedule }),
    expect: scenario.expect,
  };

  const { drill: isNeeded, ...whole } = leavesAllToSeed(scenario)
    ? derived(planSituations(scenario, plan, base, faultsFrom))
    : plan;
  // A drill tests seedraft itself, so a user's machine gets one only on request.
  const isWanted =
    isNeeded ||
    hasMembershipFault(scenario.faults) ||
    (isDrawn('membership') && draw.chance('drill', DRILLS));
  const drill = scenario.liveness && (scenario.drill ?? (workload.kind !== 'own' && isWanted));
  return drill ? { ...whole, drill } : whole;
}

/**
 * Adds the situations of the seed. They add faults and change the length of the run, so a variation
 * is applied after them. A fault that gets a new id makes other random choices.
 */
function planSituations(
  scenario: Scenario,
  plan: Plan,
  base: ReturnType<typeof beginPlan>,
  faultsFrom: (source: typeof base) => FaultPlan[],
): Plan {
  // Draws have a state, so each repetition needs its own randomness.
  const fromStart = (): Randomness => new Randomness(plan.root);
  const situate = (given: Plan): Plan =>
    withSituations(given, fromStart(), base.intensity === 'calm');
  const situated = situate(plan);
  if (situated === plan || base.variations.length === 0) return situated;

  const drawWith = (randomness: Randomness): readonly FaultPlan[] =>
    situate({ ...plan, faults: faultsFrom({ ...base, randomness, variations: [] }) }).faults;
  const drawAll: FaultDrawer = (randomness, firstId) =>
    drawWith(randomness).map((fault) => ({ ...fault, id: firstId + fault.id }));
  const { duration } = situated;
  const faults = base.variations.reduce(
    (earlier, variation) => variedFaults(earlier, variation, { duration, drawAll }),
    drawWith(fromStart()),
  );
  return { ...situated, faults, bytes: situated.bytes || (scenario.bytes ?? touchesDisk(faults)) };
}

/** The share of the seeds that end with a drill, beside those whose situation has one, in ppm. */
const DRILLS = 250_000;

/** A situation sets parts of each of these sections, and the length of the run. */
function leavesAllToSeed({ swarm, cluster, network, disk, workload, faults }: Scenario): boolean {
  const fixed = [cluster, network, disk, workload].flatMap((part) => Object.keys(given(part)));
  return SWARM_GROUPS.every((group) => swarm.includes(group)) && fixed.length + faults.length === 0;
}

/** The highest drop rate, in ppm, at which TCP still makes progress. */
const MAX_DROPPED = 30_000;
/**
 * Divides the drawn number of clients, their rate and the duration for programs, whose operations
 * take many more events than those of a state machine.
 */
const PROGRAM_LOAD_DIVISOR = 4;

function planPrograms(named: Scenario, seed: string, programs: SimulatedPrograms): Plan {
  const scenario = withNumbers(named, programs.machines);
  const { machines, spared = [], without = [], hasClient = true } = programs;
  const peers = peersOf(programs, scenario.swarm.includes('process'));
  const possible = PROGRAM_FAULTS.filter(({ name }) => !without.includes(name));
  const classes = new Set([
    ...classesFor(peers),
    ...possible.flatMap(classesOf).filter((name) => !without.includes(name)),
  ]);
  const plan = planProtocol(scenario, seed, peers, classes, PROGRAM_LOAD_DIVISOR);
  const { network, workload } = plan;

  // A single client would race with nobody.
  const several = scenario.swarm.includes('clients') ? workload.clients + 1 : CALM_WORKLOAD.clients;
  const clients =
    scenario.workload.kind === 'none' || !hasClient ? 0 : (scenario.workload.clients ?? several);
  const members = plan.members.map((member, position) =>
    spared.includes(machines[position]!) && scenario.clocks[member.name] === undefined
      ? { ...member, clock: { offset: 0, drift: 0 } }
      : member,
  );

  const explicitCount = scenario.faults.length;
  const faults = plan.faults.map((fault, position) =>
    position < explicitCount ? fault : withoutCrashSite(fault),
  );
  const drop = scenario.network.drop ?? Math.min(network.drop, MAX_DROPPED);
  // Faults that the scenario has placed keep their times.
  const { backoff = explicitCount === 0 && faults.length > 0 } = scenario.workload;
  return {
    ...plan,
    members,
    bytes: false,
    network: { ...network, drop },
    workload: { ...workload, kind: 'programs', clients, ...(backoff && { backoff }) },
    faults,
  };
}

/** As within a data centre, so that a request which waits for another does not time out. */
const RACES_LATENCY: LatencyKnobs = { distribution: 'uniform', minimum: 50, mean: 100 };

function planRaces(scenario: Scenario, seed: string, options: PlanOptions): Plan {
  const { races, raceStep, network, workload } = scenario;
  const calm = {
    ...scenario,
    races: undefined,
    faults: [],
    swarm: [],
    workload: { ...workload, clients: 2 },
  };
  const plan = scenarioToPlan(calm, seed, options);
  const latency = network.latency ?? RACES_LATENCY;
  return derived({
    ...plan,
    network: { ...plan.network, latency },
    races: races!,
    ...(raceStep !== undefined && { raceStep }),
  });
}

/** Replaces the names of machines by n1, n2, ..., which plans use. */
function withNumbers(scenario: Scenario, machines: readonly string[]): Scenario {
  const numbered = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(numbered);
    const position = machines.indexOf(value as string);
    return position < 0 ? value : `n${position + 1}`;
  };
  const faults = scenario.faults.map(({ parameters, ...line }) => {
    const entries = Object.entries(parameters).map(([key, value]) => [key, numbered(value)]);
    return { ...line, parameters: Object.fromEntries(entries) as typeof parameters };
  });
  const clocks = Object.entries(scenario.clocks).map(([name, clock]) => [numbered(name), clock]);
  return { ...scenario, faults, clocks: Object.fromEntries(clocks) as Scenario['clocks'] };
}

/** Removes the `when` of a crash, since the simulator cannot tell when a program is writing. */
function withoutCrashSite(planned: FaultPlan): FaultPlan {
  if (planned.fault !== 'crash') return planned;
  const { when: _, ...parameters } = planned.parameters;
  return { ...planned, parameters };
}

/**
 * Plans a run without Raft: its settings, snapshots, turns and membership stay at calm defaults,
 * and its faults are never drawn. `divisor` scales down the drawn client load and duration.
 */
function planProtocol(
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
  const [fewest, most] = sizesOf(protocol);
  const drawn = swarm.includes('cluster') ? draw.between('members', fewest, most) : fewest;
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

function limitsOf(duration: number): Plan['limits'] {
  return { maxEvents: 2_000_000, maxSimulatedTime: duration + 300_000_000, livelock: 50_000 };
}

/**
 * Computes the fields that follow from others, so that an edited plan still corresponds to a
 * scenario.
 */
export function derived(plan: Plan): Plan {
  const { members, faults, raft, duration } = plan;
  const beyondDriftBound = isBeyondDriftBound(members, faults, raft);
  const limits = { ...limitsOf(duration), ...(plan.races && { maxEvents: 200_000_000 }) };
  return { ...plan, beyondDriftBound, limits };
}

/** Removes undefined fields. */
function given<T extends object>(partial: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const kept: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(partial)) if (value !== undefined) kept[key] = value;
  return kept as { [K in keyof T]?: Exclude<T[K], undefined> };
}

function planRaft(scenario: Scenario, base: RaftConfig): RaftConfig {
  const { electionTimeout, ...rest } = scenario.cluster.raft ?? {};
  const { clockDriftBound, ...fixed } = given(rest);
  return {
    ...base,
    ...(electionTimeout === undefined
      ? {}
      : { electionTimeoutMin: electionTimeout[0], electionTimeoutMax: electionTimeout[1] }),
    // The core expects a plain ratio.
    ...(clockDriftBound === undefined ? {} : { clockDriftBound: clockDriftBound / 1_000_000 }),
    ...fixed,
  };
}

function planMixed({ cluster }: Scenario, drawn: Plan['mixed']): Plan['mixed'] {
  if (cluster.mixed === undefined) return drawn;
  return cluster.mixed.map(({ electionTimeout, leaseReads, level }) => ({
    ...(electionTimeout !== undefined && {
      electionTimeoutMin: electionTimeout[0],
      electionTimeoutMax: electionTimeout[1],
    }),
    ...(leaseReads !== undefined && { leaseReads }),
    ...(level !== undefined && { level }),
  }));
}

function planWorkload(scenario: Scenario, base: WorkloadPlan, own: boolean): WorkloadPlan {
  const { for: _, ...fixed } = given(scenario.workload);
  const workload = { ...base, ...fixed };
  if (workload.kind === 'none') return { ...workload, clients: 0, rate: 0 };
  return own ? { ...workload, kind: 'own' } : workload;
}

function planMembers(
  scenario: Scenario,
  draw: Draw,
  switches: Switches,
  raft: RaftConfig,
): MemberPlan[] {
  const { cluster, swarm, clocks } = scenario;
  const drawn = swarm.includes('cluster')
    ? drawMembership(draw, switches)
    : { voters: DEFAULTS.voters, learners: 0 };
  const voters = cluster.voters ?? drawn.voters;
  const count = voters + (cluster.learners ?? drawn.learners);
  const { priorities = swarm.includes('cluster') ? drawPriorities(draw, count) : {} } = cluster;
  return Array.from({ length: count }, (_, index): MemberPlan => {
    const name = `n${index + 1}`;
    const log = cluster.logs?.[name] ?? null;
    return {
      name,
      learner: index >= voters,
      ...(priorities[name] && { priority: priorities[name] }),
      clock: clocks[name] ?? drawClock(draw, switches, name, raft.clockDriftBound),
      log,
      term: cluster.terms?.[name] ?? log?.at(-1) ?? 0,
    };
  });
}

/**
 * The scenario's own faults come first. Their ids are their positions in the file, unless they have
 * explicit ones.
 */
function planFaults(
  scenario: Scenario,
  { randomness, intensity, switches, variations }: ReturnType<typeof beginPlan>,
  duration: number,
): FaultPlan[] {
  const explicit = scenario.faults.map(
    (line, position): FaultPlan => ({
      id: line.id ?? position,
      at: line.at,
      duration: line.duration,
      fault: line.fault,
      parameters: line.parameters,
    }),
  );
  const firstFree = explicit.reduce((most, { id }) => Math.max(most, id + 1), explicit.length);
  const drawAll: FaultDrawer = (from, firstId) =>
    drawFaults(from, intensity, switches, duration, firstId);
  let drawn = drawAll(randomness, firstFree);
  for (const variation of variations) drawn = variedFaults(drawn, variation, { duration, drawAll });
  return [...explicit, ...drawn];
}

/** Whether a clock drifts further than leases assume. */
function isBeyondDriftBound(
  members: readonly MemberPlan[],
  faults: readonly FaultPlan[],
  raft: RaftConfig,
): boolean {
  return largestDrift({ members, faults }) > raft.clockDriftBound * 1_000_000;
}

/** The search over the whole history is fast enough only for short ones. */
function drawBlackBox(draw: Draw, workload: WorkloadPlan, duration: number): boolean {
  const operations = (workload.rate * duration) / 1_000_000;
  return operations <= 700 || draw.chance('black box', 100_000);
}

/**
 * The enabled settings classes of a plan, whether from the scenario or the seed. The check for
 * missing faults counts them for each run.
 */
export function knobClassesOf(plan: Plan): KnobClass[] {
  const { network, raft, workload, disk } = plan;
  const same = (left: unknown, right: unknown): boolean =>
    JSON.stringify(left) === JSON.stringify(right);
  const on: Readonly<Record<KnobClass, boolean>> = {
    latency: !same(network.latency, CALM_NETWORK.latency),
    asymmetry: network.asymmetry !== 1_000_000,
    drop: network.drop > 0,
    duplicate: network.duplicate > 0,
    reorder: network.reorder > 0,
    corrupt: network.corrupt > 0,
    truncate: network.truncate > 0,
    capacity: network.capacity <= 64,
    'clock-offset': plan.members.some(({ clock }) => clock.offset !== 0),
    'clock-skew': plan.members.some(({ clock }) => clock.drift !== 0),
    'disk-latency': !same(disk.fsync, CALM_DISK.fsync),
    'tiny-batch': raft.maxAppendEntries <= 5,
    'tiny-window': raft.maxInflightMessages <= 3,
    'tiny-snapshot-threshold': plan.snapshot.everyEntries <= 50,
    'tiny-entries': raft.snapshotChunkBytes <= 4_096,
    'tight-timeouts': raft.electionTimeoutMin <= 2 * raft.heartbeatInterval,
    'no-pre-vote': !raft.preVote,
    'no-check-quorum': !raft.checkQuorum,
    lease: raft.leaseReads,
    'duplicate-submit': workload.duplicates > 0,
    sessionless: workload.sessionless > 0,
    learners: plan.members.some(({ learner }) => learner),
    turns: plan.turn > 0,
    'mixed-settings': (plan.mixed?.length ?? 0) > 1,
    unbound: plan.unbound === true,
    'state-on-disk': plan.state !== undefined,
  };
  return KNOB_CLASSES.filter((knob) => on[knob]);
}
