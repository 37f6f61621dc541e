/**
 * Creates a plan from a scenario and a seed. Values of the scenario stay, those that it leaves to
 * the seed are drawn, and all others have calm defaults. The same scenario and seed give the same
 * plan, byte for byte. Draws depend on their purpose, so new settings and faults do not change old
 * ones. New kinds of operations appear in a plan only where they were given or drawn, so that old
 * plans keep their meaning.
 */

import { isPrograms, type SimulatedPrograms } from '../engine/programs.ts';
import type { UserSystem } from '../machine/system.ts';
import type { Plan } from '../plan/plan.ts';
import { clusterSeed, isSearchSeed, SEARCH_SUFFIX, seriesSeed } from '../plan/search.ts';
import { isProtocol } from '../protocol/contract.ts';
import type { Protocol } from '../protocol/protocol.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { drawBareScenario } from './bare.ts';
import { calmPlan } from './calm.ts';
import { withDrawnTimes, withoutFaults } from './expand-faults.ts';
import { drawMachineScenario, withRestarts } from './machine.ts';
import { planCluster } from './plan-cluster.ts';
import { derived } from './plan-common.ts';
import { planPrograms } from './plan-programs.ts';
import { planProtocol } from './plan-protocol.ts';
import type { Scenario } from './schema.ts';
import { withOthersNamed } from './short-forms.ts';
import { forSearch, forTables } from './tables.ts';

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
  const calm = calmPlan(scenario, seed, (...drawn) => scenarioToPlan(...drawn, options));
  if (calm !== null) return calm;
  if (scenario.bare) return planBare(scenario, seed, options);
  const plan = withOthersNamed(planOf(withDrawnTimes(scenario, seed), seed, options));
  const { date, search } = scenario;
  return { ...plan, ...(date !== undefined && { date }), ...(search === 'steps' && { search }) };
}

function planOf(scenario: Scenario, seed: string, options: PlanOptions): Plan {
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
  const { tables } = ofCluster;
  const plan = scenarioToPlan(forSearch(scenario, ofCluster), seed, { own: true });
  return { ...plan, ...(tables && { tables }) };
}

/** With `bare: true` there is no message encoding, no client history and no drill. */
const OF_BARE_CORES = { bare: false, bytes: false, blackBox: false, drill: false };

function planBare(scenario: Scenario, seed: string, options: PlanOptions): Plan {
  const isDrawn = scenario.swarm.length > 0 && Object.values(options).every((one) => !one);
  if (isDrawn && seriesSeed(seed) === seed)
    return { ...planBare(scenario, clusterSeed(seed, 1), options), seed, series: scenario };
  const fixed = isDrawn ? drawBareScenario(withDrawnTimes(scenario, seed), seed) : scenario;
  const snapshot = { ...fixed.cluster.snapshot, storedBytes: 0 };
  const cluster = { ...fixed.cluster, snapshot, turn: 0, unbound: false };
  return { bare: true, ...scenarioToPlan({ ...fixed, ...OF_BARE_CORES, cluster }, seed, options) };
}

/** As within a data centre, so that a request which waits for another does not time out. */
const RACES_LATENCY: LatencyKnobs = { distribution: 'uniform', minimum: 50, mean: 100 };

function planRaces(scenario: Scenario, seed: string, options: PlanOptions): Plan {
  const { races, raceStep, network, workload } = scenario;
  const calm = {
    ...withoutFaults(scenario),
    races: undefined,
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
