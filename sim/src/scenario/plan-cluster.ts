/** Plans the run of a Raft cluster. */
import type { RaftConfig } from '../../../packages/core/src/index.ts';
import {
  type FaultPlan,
  type MemberPlan,
  type Plan,
  STEADY_LOADS,
  type WorkloadPlan,
} from '../plan/plan.ts';
import { type Draw, Randomness } from '../time/random.ts';
import { planArchive } from './archive.ts';
import { CALM_RAFT, CALM_SNAPSHOT, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { withFrozenClients } from './frozen-clients.ts';
import { withWritesInDoubt } from './in-doubt.ts';
import {
  drawClock,
  drawClusterDuration,
  drawMemberLimits,
  drawMembership,
  drawMixed,
  drawPriorities,
  drawRaft,
  drawRaftSwitches,
  drawSnapshot,
  drawTurn,
  drawWorkload,
  type Switches,
} from './knobs.ts';
import {
  beginPlan,
  derived,
  given,
  isBeyondDriftBound,
  limitsOf,
  planFaults,
  planWorkload,
} from './plan-common.ts';
import { withLastingState } from './plan-steady.ts';
import { type Scenario, SWARM_GROUPS } from './schema.ts';
import { withSituations } from './situations.ts';
import { drawStops } from './stops.ts';
import { drawFaults, hasMembershipFault, touchesDisk } from './swarm.ts';
import { type FaultDrawer, variedFaults } from './variation.ts';

export function planCluster(scenario: Scenario, seed: string, own: boolean): Plan {
  const base = beginPlan(scenario, seed);
  const { head, draw, switches, isDrawn, isProduction, network, disk } = base;

  const onDisk = !own && isDrawn('cluster') && switches.has('state-on-disk');
  const state = scenario.cluster.state ?? (onDisk ? 'mixed' : 'memory');
  const unbound =
    scenario.cluster.unbound ??
    (!beginsBound(scenario) && (!isDrawn('cluster') || switches.has('unbound')));
  const force = scenario.cluster.force ?? (isDrawn('membership') && draw.chance('force', FORCED));
  const turn =
    scenario.cluster.turn ?? (isDrawn('raft') ? drawTurn(draw, switches) : turnOf(scenario));
  const raft = planRaft(
    scenario,
    isDrawn('raft')
      ? {
          ...drawRaft(draw, switches, { network, disk, turn }),
          ...(!isProduction && drawRaftSwitches(draw, switches)),
        }
      : CALM_RAFT,
  );
  const drawn = isDrawn('clients') ? drawWorkload(draw, switches, raft, network) : CALM_WORKLOAD;

  const workload = planWorkload(scenario, drawn, own);
  const mixed = planMixed(
    scenario,
    isDrawn('raft') && !isProduction ? drawMixed(draw, switches, raft) : undefined,
  );
  const members = planMembers(scenario, draw, switches, raft);
  const duration =
    scenario.workload.for ?? (isDrawn('clients') ? drawClusterDuration(draw) : DEFAULTS.duration);
  const memberLimits = {
    ...(isDrawn('cluster') && drawMemberLimits(draw, workload)),
    ...given(scenario.cluster.limits ?? {}),
  };
  const tables = given(scenario.cluster.tables ?? {});

  const keepsDriftBound = draw.chance('honest clocks', 500_000);
  // A schedule has no step for a graceful stop.
  const hasStops = isDrawn('process') && !hasSteps(scenario);
  // Faults of the scenario are always kept, whatever they do to clocks.
  const faultsFrom = (source: typeof base): FaultPlan[] =>
    planFaults(scenario, source, duration, hasStops ? drawWithStops : drawFaults).filter(
      (planned, position) =>
        position < scenario.faults.length ||
        !(keepsDriftBound && isBeyondDriftBound([], [planned], raft)),
    );
  const faults = faultsFrom(base);

  // A state on disk has no digest while it is being replaced, and an archive needs every digest.
  const canSample =
    workload.kind === 'own' &&
    state === 'memory' &&
    scenario.schedule === undefined &&
    !scenario.archive;
  const isSampled = scenario.checks === 'sampled' && scenario.expect === 'pass' && canSample;

  const plan: Plan = {
    ...head,
    members,
    raft,
    ...(mixed !== undefined && { mixed }),
    snapshot: {
      ...(isDrawn('raft') ? drawSnapshot(draw, switches, isProduction) : CALM_SNAPSHOT),
      ...given(scenario.cluster.snapshot ?? {}),
    },
    ...(Object.keys(memberLimits).length > 0 && { memberLimits }),
    ...(Object.keys(tables).length > 0 && { tables }),
    turn,
    ...(state !== 'memory' && { state }),
    ...(unbound && { unbound }),
    ...(force && { force }),
    ...(scenario.archive && { archive: planArchive(scenario, head.root) }),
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
    ...(scenario.checks === 'all' && workload.kind === 'own' && { checks: 'all' as const }),
    ...(scenario.audits !== undefined && { audits: scenario.audits }),
    limits: limitsOf(duration, workload),
    ...(scenario.schedule !== undefined && { schedule: scenario.schedule }),
    expect: scenario.expect,
  };

  // A search picks its own faults. So it gets neither the prepared sequences of faults
  // (situations.ts) nor the drill, the final phase in which every valid request must succeed.
  if (scenario.search === 'steps') return plan;

  if (scenario.steady !== undefined) return planSteady(scenario, plan);
  if (scenario.situation === 'in-doubt')
    return derived(withWritesInDoubt(plan, new Randomness(plan.root).draw('plan.in doubt', 0)));

  const { drill: isNeeded, ...whole } = leavesAllToSeed(scenario)
    ? derived(planSituations(scenario, plan, base, faultsFrom))
    : plan;
  // A drill tests seedraft itself, so a user's machine gets one only on request, or with tables.
  const isWanted =
    isNeeded ||
    hasMembershipFault(scenario.faults) ||
    (isDrawn('membership') && draw.chance('drill', DRILLS));
  const drill = scenario.liveness && (scenario.drill ?? (workload.kind !== 'own' && isWanted));
  return drill ? { ...whole, drill } : whole;
}

/** Steps give each input to a member by itself. */
const hasSteps = ({ schedule, search }: Scenario): boolean =>
  schedule !== undefined || search === 'steps';

const turnOf = (scenario: Scenario): number => (hasSteps(scenario) ? 0 : DEFAULTS.turn);

/**
 * Members with logs or terms have met before. In a run of steps, their meeting and the binding of
 * their ids would use up the steps.
 */
function beginsBound(scenario: Scenario): boolean {
  const { logs, terms } = scenario.cluster;
  return hasSteps(scenario) || logs !== undefined || terms !== undefined;
}

const drawWithStops: typeof drawFaults = (randomness, intensity, switches, duration, firstId) => {
  const faults = drawFaults(randomness, intensity, switches, duration, firstId);
  return [...faults, ...drawStops(randomness, intensity, duration, firstId + faults.length)];
};

function planSteady(scenario: Scenario, plan: Plan): Plan {
  const draw = new Randomness(plan.root).draw('plan.steady', 0);
  const load = scenario.steady === 'drawn' ? undefined : scenario.steady;
  const steady = leavesAllToSeed(scenario)
    ? derived(withLastingState(plan, draw, load))
    : { ...plan, steady: load ?? draw.pick('load', STEADY_LOADS) };
  return scenario.drill ? { ...steady, drill: true } : steady;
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
  const situate = (given: Plan): Plan => {
    const isCalm = base.intensity === 'calm';
    const situated = withSituations(given, fromStart(), isCalm);
    return isCalm ? situated : withFrozenClients(situated, fromStart());
  };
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

/** The share of the seeds whose operators force their changes of members, in ppm. */
const FORCED = 300_000;
/** The share of the seeds that end with a drill, beside those whose situation has one, in ppm. */
const DRILLS = 250_000;

/** A situation sets parts of each of these sections, and the length of the run. */
function leavesAllToSeed({ swarm, cluster, network, disk, workload, faults }: Scenario): boolean {
  const fixed = [cluster, network, disk, workload].flatMap((part) => Object.keys(given(part)));
  return SWARM_GROUPS.every((group) => swarm.includes(group)) && fixed.length + faults.length === 0;
}

function planRaft(scenario: Scenario, base: RaftConfig): RaftConfig {
  const { electionTimeout, ...rest } = scenario.cluster.raft ?? {};
  const { clockDriftBound, ...fixed } = given(rest);
  return {
    ...base,
    ...(electionTimeout === undefined
      ? {}
      : {
          electionTimeoutMin: electionTimeout[0],
          electionTimeoutMax: electionTimeout[1],
          transferTimeout: electionTimeout[1],
        }),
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

/** The search over the whole history is fast enough only for short ones. */
function drawBlackBox(draw: Draw, workload: WorkloadPlan, duration: number): boolean {
  const operations = (workload.rate * duration) / 1_000_000;
  return operations <= 700 || draw.chance('black box', 100_000);
}
