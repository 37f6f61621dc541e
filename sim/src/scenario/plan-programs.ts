/** Plans the run of whole programs, by adapting the plan for members without Raft. */

import { lacking } from '../engine/needs.ts';
import type { SimulatedPrograms } from '../engine/programs.ts';
import { PROGRAMS } from '../faults/offers.ts';
import { DRAWN_SITES } from '../faults/sites.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { classesOfPeers } from '../protocol/fault-classes.ts';
import { expandSeed, Randomness } from '../time/random.ts';
import { CALM_WORKLOAD, PROGRAM_LOAD_DIVISOR } from './defaults.ts';
import { withNumbers } from './plan-common.ts';
import { planPeers } from './plan-peers.ts';
import { defineScenario } from './scenario.ts';
import type { Scenario, ScenarioInput } from './schema.ts';
import { withTimeScale } from './time-scale.ts';
import { lineageOf } from './variation.ts';

/** The highest drop rate, in ppm, at which TCP still makes progress. */
const MAX_DROPPED = 30_000;
/**
 * No queue is below 64 KiB, since programs may rely on the kernel accepting small writes at once.
 */
const BANDWIDTHS = {
  ofRun: [8e6, 20e6, 100e6],
  ofFault: [128e3, 512e3, 2e6],
  queueBytes: [65_536, 4_194_304],
};
/**
 * Every other crash of a driver comes at once, since a driver may never be in a given situation.
 */
const DRIVER_SITES = [
  'persist-pending',
  'snapshot-sealing',
  'deleting',
  'uncommitted',
  'persist-pending',
  'snapshot-partial',
  'deleting',
  'candidate',
].flatMap((site) => [undefined, site]);
/** In µs. Other faults have to bring about most of these situations first. */
const SITE_TIMEOUT = 10_000_000;

/** Most programs have no leader, no elections and no states at which these could aim. */
const NOT_DRAWN = [
  ...['late-messages', 'wipe', 'partition:isolate-leader'],
  ...DRAWN_SITES.map((site) => `crash:${site}`),
];
const CUTS_OF_DATABASES = ['traffic-cut:statement', 'traffic-cut:result'];

export function planPrograms(named: Scenario, seed: string, programs: SimulatedPrograms): Plan {
  const scenario = withNumbers(rareOr(named, seed, programs), programs.machines);
  const plan = withTimeScale(scenario, programs, (one) => planAtUsualPace(one, seed, programs));
  const { faults, workload } = plan;
  // `backoff` slows clients and faults down while a service is down. It is off by default if the
  // scenario lists faults, because those faults must happen at the listed times. It is also off by
  // default if `timeScale` makes the faults last longer, because clients should then keep running
  // during the outages.
  const mayBackOff = scenario.faults.length === 0 && (workload.timeScale ?? 1) === 1;
  const { backoff = mayBackOff && faults.length > 0 } = scenario.workload;
  return backoff ? { ...plan, workload: { ...workload, backoff } } : plan;
}

function rareOr(usual: Scenario, seed: string, { rare }: SimulatedPrograms): Scenario {
  // A campaign begins with a run that has no swarm, and must have no faults.
  if (usual.name !== rare?.insteadOf || usual.swarm.length === 0) return usual;
  const draw = new Randomness(expandSeed(lineageOf(seed)[0]!)).draw('plan.rare', 0);
  const chosen = rare.scenarios[draw.between('scenario', 0, rare.oneIn - 1)];
  return chosen === undefined ? usual : defineScenario(chosen as ScenarioInput);
}

function planAtUsualPace(scenario: Scenario, seed: string, programs: SimulatedPrograms): Plan {
  const { machines, spared = [], lacks } = programs;
  const hasCores = !lacks.includes('cores');
  // Operators stop programs, and start them again.
  const signals = scenario.swarm.includes('process') ? ['SIGTERM'] : [];
  const without = [...NOT_DRAWN, ...(lacks.includes('databases') ? CUTS_OF_DATABASES : [])];
  const classes = classesOfPeers(lacking(PROGRAMS, lacks), signals, without);
  const peers = { members: machines.length, messages: [], faults: signals };
  const plan = planPeers(scenario, seed, peers, {
    classes,
    divisor: PROGRAM_LOAD_DIVISOR,
    bandwidths: BANDWIDTHS,
  });
  const { network, workload } = plan;

  // A single client would race with nobody.
  const several = scenario.swarm.includes('clients') ? workload.clients + 1 : CALM_WORKLOAD.clients;
  const clients =
    scenario.workload.kind === 'none' || lacks.includes('clients')
      ? 0
      : (scenario.workload.clients ?? several);
  const members = plan.members.map((member, position) =>
    spared.includes(machines[position]!) && scenario.clocks[member.name] === undefined
      ? { ...member, clock: { offset: 0, drift: 0 } }
      : member,
  );

  const explicitCount = scenario.faults.length;
  const faults = plan.faults.map((fault, position) =>
    position < explicitCount
      ? fault
      : withCrashSite(fault, hasCores ? DRIVER_SITES[position % DRIVER_SITES.length] : undefined),
  );
  const drop = scenario.network.drop ?? Math.min(network.drop, MAX_DROPPED);
  return {
    ...plan,
    members,
    bytes: false,
    network: { ...network, drop },
    workload: { ...workload, kind: 'programs', clients },
    faults,
  };
}

/** Replaces the drawn `when` of a crash, since most programs are never in such a situation. */
function withCrashSite(planned: FaultPlan, when: string | undefined): FaultPlan {
  if (planned.fault !== 'crash') return planned;
  const { when: _, ...parameters } = planned.parameters;
  return {
    ...planned,
    parameters: when ? { ...parameters, when, target: 'random', within: SITE_TIMEOUT } : parameters,
  };
}
