/** The parts of a plan that are drawn alike for clusters, protocols and programs. */
import type { RaftConfig } from '../../../packages/core/src/index.ts';
import { replaceWords } from '../faults/target.ts';
import type { FaultPlan, MemberPlan, Plan, WorkloadPlan } from '../plan/plan.ts';
import { largestDrift } from '../plan/settings.ts';
import { expandSeed, Randomness } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK } from './defaults.ts';
import { drawDisk, drawNetwork } from './knobs.ts';
import { keepsProduction } from './production.ts';
import { type Scenario, SWARM_GROUPS } from './schema.ts';
import { drawFaults, drawIntensity, drawSwitches } from './swarm.ts';
import { type FaultDrawer, lineageOf, variedFaults } from './variation.ts';

/**
 * Draws the parts that the plans of all systems share. `isDrawn` in the result tells whether the
 * scenario leaves a group of settings to the seed.
 */
export function beginPlan(
  { name, swarm: groups, network, disk }: Scenario,
  seed: string,
  supported?: Parameters<typeof drawSwitches>[4],
) {
  const [first, ...variations] = lineageOf(seed);
  const root = expandSeed(first!);
  const randomness = new Randomness(root);
  const draw = randomness.draw('plan', 0);
  const intensity = drawIntensity(draw);
  // Only other systems than ours name the classes that they support.
  const isProduction = supported === undefined && keepsProduction(root);
  const swarm = drawSwitches(draw, intensity, groups, isProduction, supported);
  const switches = new Set(swarm);

  const isDrawn = (group: Scenario['swarm'][number]): boolean => groups.includes(group);
  return {
    randomness,
    draw,
    intensity,
    isProduction,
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

/** True if the scenario leaves every group to the seed, and fixes no part of it. */
export function isFullyRandom(scenario: Scenario): boolean {
  const { cluster, network, disk, clocks, workload } = scenario;
  return (
    scenario.search !== 'steps' &&
    !scenario.bare &&
    scenario.steady === undefined &&
    scenario.situation === undefined &&
    SWARM_GROUPS.every((group) => scenario.swarm.includes(group)) &&
    [cluster, network, disk, clocks, workload].every((part) => Object.keys(part).length === 0)
  );
}

export function planWorkload(scenario: Scenario, base: WorkloadPlan, own: boolean): WorkloadPlan {
  const { for: _, ...fixed } = given(scenario.workload);
  const workload = { ...base, ...fixed };
  if (workload.kind === 'none') return { ...workload, clients: 0, rate: 0 };
  return own ? { ...workload, kind: 'own' } : workload;
}

/**
 * The scenario's own faults come first. Their ids are their positions in the file, unless they have
 * explicit ones.
 */
export function planFaults(
  scenario: Scenario,
  { randomness, intensity, switches, variations }: ReturnType<typeof beginPlan>,
  duration: number,
  drawer = drawFaults,
): FaultPlan[] {
  const explicit = scenario.faults.map(
    (line, position): FaultPlan => ({
      id: line.id ?? position,
      at: line.at,
      duration: line.duration,
      fault: line.fault,
      parameters: line.parameters,
      ...(line.trigger && { trigger: line.trigger }),
    }),
  );
  const firstFree = explicit.reduce((most, { id }) => Math.max(most, id + 1), explicit.length);
  const drawAll: FaultDrawer = (from, firstId) =>
    drawer(from, intensity, switches, duration, firstId);
  let drawn = drawAll(randomness, firstFree);
  for (const variation of variations) drawn = variedFaults(drawn, variation, { duration, drawAll });
  return [...explicit, ...drawn];
}

/** Replaces the names that a user's system gives its members by n1, n2, ..., which plans use. */
export function withNumbers(scenario: Scenario, names: readonly string[]): Scenario {
  const numbers = new Map(names.map((name, position) => [name, `n${position + 1}`]));
  const faults = scenario.faults.map(({ parameters, trigger, ...line }) => ({
    ...line,
    parameters: replaceWords(parameters, numbers),
    ...(trigger && {
      trigger: { ...trigger, ...(trigger.by && { by: numbers.get(trigger.by) ?? trigger.by }) },
    }),
  }));
  const clocks = Object.entries(scenario.clocks).map(([name, clock]) => [
    numbers.get(name) ?? name,
    clock,
  ]);
  return { ...scenario, faults, clocks: Object.fromEntries(clocks) as Scenario['clocks'] };
}

export function limitsOf(duration: number, { timeScale = 1 }: WorkloadPlan): Plan['limits'] {
  return {
    maxEvents: 2_000_000 * timeScale,
    maxSimulatedTime: duration + 300_000_000,
    livelock: 50_000,
  };
}

/** Whether a clock drifts further than leases assume. */
export function isBeyondDriftBound(
  members: readonly MemberPlan[],
  faults: readonly FaultPlan[],
  raft: RaftConfig,
): boolean {
  return largestDrift({ members, faults }) > raft.clockDriftBound * 1_000_000;
}

/**
 * Computes the fields that follow from others, so that an edited plan still corresponds to a
 * scenario.
 */
export function derived(plan: Plan): Plan {
  const { members, faults, raft, duration } = plan;
  const beyondDriftBound = isBeyondDriftBound(members, faults, raft);
  const limits = {
    ...limitsOf(duration, plan.workload),
    ...(plan.races && { maxEvents: 200_000_000 }),
  };
  return { ...plan, beyondDriftBound, limits };
}

/** Removes undefined fields. */
export function given<T extends object>(partial: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const kept: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(partial)) if (value !== undefined) kept[key] = value;
  return kept as { [K in keyof T]?: Exclude<T[K], undefined> };
}
