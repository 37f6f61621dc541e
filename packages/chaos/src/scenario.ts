/**
 * Determines which scenario files can run on real processes. Everything in a file either has the
 * same meaning as in the simulator, or is refused by name, since a scenario that is only partly
 * executed would be mistaken for one that passed.
 */

import {
  defineScenario,
  faultNamed,
  formatDuration,
  isBuiltInSystem,
  isUsersSystem,
  type Plan,
  refusalOf,
  type Scenario,
  scenarioToPlan,
} from '../../../sim/src/index.ts';
import { offerHere } from './offer.ts';

/** Default election timeouts: processes on a busy machine are delayed more than simulated ones. */
export const ELECTION_TIMEOUT = [300, 600] as const;
const HEARTBEAT = 60;

/**
 * Lists everything in the scenario that only the simulator supports, each with its location. An
 * empty list means that the scenario can run on real processes.
 */
export function refusalsOf(scenario: Scenario, hasOwnMachine = false): string[] {
  const { cluster, workload, swarm, clocks, disk, expect } = scenario;
  const { kind, mix, reads } = workload;
  const isBuiltIn = kind !== undefined && isBuiltInSystem(kind);
  const drawn =
    'a swarm chooses faults that only the simulator has; remove swarm, or leave out the scenario and use --faults';
  const refused: readonly (readonly [path: string, isGiven: boolean, why: string])[] = [
    ['swarm', swarm.length > 0, drawn],
    ['clocks', Object.keys(clocks).length > 0, 'real clocks cannot be controlled; remove clocks'],
    [
      'disk',
      Object.values(disk).some((knob) => knob !== undefined),
      'real disks cannot be controlled; remove disk',
    ],
    [
      'workload.kind',
      isUsersSystem(kind) && !hasOwnMachine,
      'the members run the built-in key-value store; name your machine with --machine FILE',
    ],
    ['workload.kind', isBuiltIn, 'chaos does not have this kind of workload; remove kind'],
    ['expect', expect !== 'pass', 'a chaos run is always expected to pass; remove expect'],
    [
      'drill',
      scenario.drill === true,
      'the time limits of a drill hold only in simulated time; remove drill',
    ],
    [
      'steady',
      scenario.steady !== undefined,
      'the time limits of a steady run hold only in simulated time; remove steady',
    ],
    [
      'situation',
      scenario.situation !== undefined,
      'the faults of a situation need the simulator; remove situation',
    ],
    [
      'cluster.learners',
      (cluster.learners ?? 0) > 0,
      'a real cluster starts with voters only; remove learners, and let learners join with the fault add',
    ],
    [
      'cluster.logs',
      cluster.logs !== undefined,
      'real members start with an empty log; remove logs',
    ],
    [
      'cluster.terms',
      cluster.terms !== undefined,
      'real members start with an empty log; remove terms',
    ],
    [
      'cluster.turn',
      cluster.turn !== undefined,
      'real members decide themselves how long they collect inputs; remove turn',
    ],
    [
      'cluster.state',
      cluster.state === 'mixed',
      'a real member keeps its state in the same place at each start; write state: memory or state: disk',
    ],
    [
      'cluster.snapshot.keep',
      cluster.snapshot?.keep !== undefined,
      'the command serve has no such setting; remove keep',
    ],
    ...CLIENT_SETTINGS.map(
      (key) =>
        [
          `workload.${key}`,
          workload[key] !== undefined,
          'the real client has no such setting; remove it from the scenario',
        ] as const,
    ),
    ...UNSUPPORTED_OPERATIONS.map(
      (key) =>
        [
          `workload.mix.${key}`,
          (mix?.[key] ?? 0) > 0,
          'the clients of chaos do not send this operation; remove it from mix',
        ] as const,
    ),
    ...(['lease', 'stale'] as const).map(
      (key) =>
        [
          `workload.reads.${key}`,
          (reads?.[key] ?? 0) > 0,
          'the clients of chaos send only linearizable reads; remove this weight',
        ] as const,
    ),
  ];
  return [
    ...faultRefusals(scenario),
    ...raftRefusals(cluster),
    ...networkRefusals(scenario),
    ...refused.flatMap(([path, isGiven, why]) => (isGiven ? [`${path}: ${why}`] : [])),
  ];
}

/** Settings of simulated clients, which the real client does not have. */
const CLIENT_SETTINGS = [
  'retries',
  'duplicates',
  'sessionless',
  'readers',
  'visitors',
  'strangers',
  'newcomers',
  'bursts',
  'watchers',
  'sessionTimeout',
] as const;
const UNSUPPORTED_OPERATIONS = [
  'expire',
  'batch',
  'increment',
  'transact',
  'any',
  'touch',
  'add',
  'remove',
  'merge',
] as const;

function faultRefusals({ faults }: Scenario): string[] {
  return faults.flatMap(({ fault, at, parameters }, index) => {
    const why = refusalOf(offerHere(), faultNamed(fault)!, parameters);
    return why === null ? [] : [`faults[${index}] (at ${formatDuration(at)}): ${why}`];
  });
}

/** Settings that `serve` always uses. */
const FIXED_IN_SERVE: Readonly<Record<string, unknown>> = { preVote: true, checkQuorum: true };

function raftRefusals({ raft = {} }: Scenario['cluster']): string[] {
  const { electionTimeout, heartbeatInterval: _, ...others } = raft;
  const refusals = Object.entries(others)
    .filter(([key, value]) => value !== undefined && value !== FIXED_IN_SERVE[key])
    .map(([key]) => `cluster.raft.${key}: the command serve has no such setting; remove ${key}`);
  if (electionTimeout !== undefined && electionTimeout[1] !== 2 * electionTimeout[0]) {
    refusals.push(
      'cluster.raft.electionTimeout: on real members the maximum is always twice the minimum; write a pair such as [300, 600]',
    );
  }
  return refusals;
}

function networkRefusals({ network: knobs }: Scenario): string[] {
  const why =
    refusalOf(offerHere(), faultNamed('network')!, knobs) ??
    (knobs.asymmetry === undefined
      ? null
      : 'all links between real members have the same latency; remove asymmetry');
  return why === null ? [] : [`network: ${why}`];
}

/** Creates the plan of a scenario for real processes. Only for a scenario without refusals. */
export function chaosPlan(scenario: Scenario, seed: string): Plan {
  const plan = scenarioToPlan(scenario, seed);
  const { electionTimeout, heartbeatInterval } = scenario.cluster.raft ?? {};
  const [shortest, longest] = electionTimeout ?? ELECTION_TIMEOUT;
  const raft = {
    ...plan.raft,
    electionTimeoutMin: shortest,
    electionTimeoutMax: longest,
    heartbeatInterval: heartbeatInterval ?? Math.min(HEARTBEAT, Math.floor(shortest / 5)),
  };
  return { ...plan, raft };
}

/** The scenario described by flags; its faults are drawn separately. */
export function flagScenario(flags: {
  readonly members: number;
  readonly clients: number;
  readonly rate: number;
  readonly milliseconds: number;
  readonly state: 'memory' | 'disk';
}): Scenario {
  return defineScenario({
    name: 'chaos',
    cluster: { voters: flags.members, state: flags.state, snapshot: { everyEntries: 500 } },
    workload: {
      kind: 'kv',
      clients: flags.clients,
      rate: flags.rate,
      keys: 5,
      mix: { get: 4, put: 4, cas: 2 },
      for: `${flags.milliseconds}ms`,
    },
  });
}
