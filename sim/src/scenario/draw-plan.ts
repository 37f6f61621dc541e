/**
 * Creates a plan from a scenario and a seed. Values of the scenario stay, those that it leaves to
 * the seed are drawn, and all others have calm defaults. The same scenario and seed give the same
 * plan, byte for byte. Draws depend on their purpose, so new settings and faults do not change old
 * ones. New kinds of operations appear in a plan only where they were given or drawn, so that old
 * plans keep their meaning.
 */

import type { Plan } from '../plan/plan.ts';
import { clusterSeed, isSearchSeed, SEARCH_SUFFIX, seriesSeed } from '../plan/search.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { drawBareScenario } from './bare.ts';
import { calmPlan } from './calm.ts';
import { withDrawnTimes, withoutFaults } from './expand-faults.ts';
import { drawMachineScenario, withRestarts } from './machine.ts';
import { planCluster } from './plan-cluster.ts';
import { derived } from './plan-common.ts';
import type { Scenario } from './schema.ts';
import { withOthersNamed } from './short-forms.ts';
import { forSearch, forTables } from './tables.ts';

/** The part of a subject (run/subject.ts) that makes its plans. */
export interface Planner {
  /** Whether a user's config names the subject. */
  readonly isUsers: boolean;
  readonly hasTables: boolean;
  /** `scenarioToPlan` calls this, once it has settled what all subjects have in common. */
  plan(scenario: Scenario, seed: string): Plan;
}

/** Plans a cluster of the built-in store, or of a user's machine. */
export function clusterPlanner(machine?: { isSettling?: boolean; hasTables?: boolean }): Planner {
  const { isSettling = false, hasTables = false } = machine ?? {};
  const planner: Planner = {
    isUsers: machine !== undefined,
    hasTables,
    plan(scenario, seed) {
      if (hasTables) return planTables(scenario, seed, isSettling);
      if (!scenario.swarm.includes('machine')) return planCluster(scenario, seed, planner.isUsers);
      return scenarioToPlan(drawMachineScenario(scenario, seed, isSettling), seed, planner);
    },
  };
  return planner;
}

/** Plans a protocol or programs, for which `swarm: machine` means restarts. */
export function peersPlanner(plan: Planner['plan']): Planner {
  const planner: Planner = {
    isUsers: true,
    hasTables: false,
    plan: (scenario, seed) =>
      scenario.swarm.includes('machine')
        ? scenarioToPlan(withRestarts(scenario), seed, planner)
        : plan(scenario, seed),
  };
  return planner;
}

/** The complete plan of one run. */
export function scenarioToPlan(scenario: Scenario, seed: string, planner = clusterPlanner()): Plan {
  const calm = calmPlan(scenario, seed, (...drawn) => scenarioToPlan(...drawn, planner));
  if (calm !== null) return calm;
  if (scenario.bare) return planBare(scenario, seed, planner);
  const plan = withOthersNamed(planOf(withDrawnTimes(scenario, seed), seed, planner));
  const { date, search } = scenario;
  return { ...plan, ...(date !== undefined && { date }), ...(search === 'steps' && { search }) };
}

function planOf(scenario: Scenario, seed: string, planner: Planner): Plan {
  if (scenario.races !== undefined) return planRaces(scenario, seed, planner);
  if (scenario.calls === undefined) return planner.plan(scenario, seed);
  const { calls, ...rest } = scenario;
  return { ...scenarioToPlan(rest, seed, planner), calls };
}

/**
 * A plan for tables is derived from the plan for a replayed machine. The plan of a search is
 * derived from the cluster's plan for the same seed.
 */
function planTables(scenario: Scenario, seed: string, isSettling: boolean): Plan {
  if (!isSearchSeed(seed))
    return forTables(scenarioToPlan(scenario, seed, clusterPlanner({ isSettling })), scenario);
  const ofCluster = planTables(scenario, seed.slice(0, -SEARCH_SUFFIX.length), isSettling);
  const { tables } = ofCluster;
  const plan = scenarioToPlan(forSearch(scenario, ofCluster), seed, clusterPlanner({}));
  return { ...plan, ...(tables && { tables }) };
}

/** With `bare: true` there is no message encoding, no client history and no drill. */
const OF_BARE_CORES = { bare: false, bytes: false, blackBox: false, drill: false };

function planBare(scenario: Scenario, seed: string, planner: Planner): Plan {
  const isDrawn = scenario.swarm.length > 0 && !planner.isUsers;
  if (isDrawn && seriesSeed(seed) === seed)
    return { ...planBare(scenario, clusterSeed(seed, 1), planner), seed, series: scenario };
  const fixed = isDrawn ? drawBareScenario(withDrawnTimes(scenario, seed), seed) : scenario;
  const snapshot = { ...fixed.cluster.snapshot, storedBytes: 0 };
  const cluster = { ...fixed.cluster, snapshot, turn: 0, unbound: false };
  return { bare: true, ...scenarioToPlan({ ...fixed, ...OF_BARE_CORES, cluster }, seed, planner) };
}

/** As within a data centre, so that a request which waits for another does not time out. */
const RACES_LATENCY: LatencyKnobs = { distribution: 'uniform', minimum: 50, mean: 100 };

function planRaces(scenario: Scenario, seed: string, planner: Planner): Plan {
  const { races, raceStep, network, workload } = scenario;
  const calm = {
    ...withoutFaults(scenario),
    races: undefined,
    workload: { ...workload, clients: 2 },
  };
  const plan = scenarioToPlan(calm, seed, planner);
  const latency = network.latency ?? RACES_LATENCY;
  return derived({
    ...plan,
    network: { ...plan.network, latency },
    races: races!,
    ...(raceStep !== undefined && { raceStep }),
  });
}
