/**
 * Determines which scenario files can run on real processes. Everything in a file either has the
 * same meaning as in the simulator, or is refused by name, since a scenario that is only partly
 * executed would be mistaken for one that passed. Real time, disks and clocks cannot be controlled,
 * so those faults only exist in the simulator.
 */
import {
  defineScenario,
  faultNamed,
  formatDuration,
  isBuiltInSystem,
  isUsersSystem,
  type Plan,
  type Scenario,
  scenarioToPlan,
} from '#simulator';

/** Returns why a fault cannot be injected with these parameters, or null if it can. */
type Support = (parameters: Readonly<Record<string, unknown>>) => string | null;

const always: Support = () => null;

const killed: Support = ({ disk, when }) => {
  if (when !== undefined)
    return `when: ${String(when)}: that moment cannot be observed from outside`;
  if (disk === 'kept' || disk === 'drawn') return null;
  return `disk: ${String(disk)}: the operating system keeps what a killed process wrote`;
};

const partition: Support = ({ shape, types, clients }) => {
  if (types !== undefined) return 'types: a proxy sees bytes, not messages';
  const isAboutClients = shape === 'clients-cut-off' || clients === true;
  return isAboutClients ? 'clients: there is no proxy between clients and members' : null;
};

const NOT_OF_TCP = ['duplicate', 'reorder', 'reorderWindow', 'corrupt', 'truncate', 'capacity'];

const network: Support = (parameters) => {
  const given = NOT_OF_TCP.find((name) => parameters[name] !== undefined);
  return given === undefined ? null : `${given}: TCP does not duplicate, reorder or corrupt data`;
};

export const whyNoPause = (): string | null =>
  process.platform === 'win32' ? 'Windows has no signal that pauses a process' : null;

/** The supported faults, by their names in the simulator. */
const SUPPORTED: Readonly<Record<string, Support>> = {
  network,
  clog: always,
  swizzle: always,
  hold: always,
  partition,
  crash: killed,
  'crash-all': killed,
  pause: whyNoPause,
  wipe: always,
  add: always,
  remove: always,
  replace: always,
  promote: always,
  demote: always,
  transfer: always,
  snapshot: always,
  backup: always,
  'client-storm': always,
};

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
  const drawn = 'it draws faults that only the simulator has; use --faults';
  const refused: readonly (readonly [path: string, isGiven: boolean, why: string])[] = [
    ['swarm', swarm.length > 0, drawn],
    ['clocks', Object.keys(clocks).length > 0, 'real clocks cannot be controlled'],
    [
      'disk',
      Object.values(disk).some((knob) => knob !== undefined),
      'real disks cannot be controlled',
    ],
    [
      'workload.kind',
      isUsersSystem(kind) && !hasOwnMachine,
      'members here run the built-in machine; give --machine',
    ],
    ['workload.kind', isBuiltIn, 'not in this workload'],
    ['expect', expect !== 'pass', 'a chaos run is always expected to pass'],
    ['drill', scenario.drill === true, 'its time limits hold only in simulated time'],
    ['steady', scenario.steady !== undefined, 'its time limits hold only in simulated time'],
    ['situation', scenario.situation !== undefined, 'its faults need the simulator'],
    ['cluster.learners', (cluster.learners ?? 0) > 0, 'let them join with the fault add'],
    ['cluster.logs', cluster.logs !== undefined, 'real members start with an empty log'],
    ['cluster.terms', cluster.terms !== undefined, 'real members start with an empty log'],
    ['cluster.turn', cluster.turn !== undefined, 'real members always work in turns'],
    ['cluster.state', cluster.state === 'mixed', 'a real member starts the same way each time'],
    ['cluster.snapshot.keep', cluster.snapshot?.keep !== undefined, 'serve has no such setting'],
    ...CLIENT_SETTINGS.map(
      (key) =>
        [
          `workload.${key}`,
          workload[key] !== undefined,
          'the real client decides that by itself',
        ] as const,
    ),
    ...UNSUPPORTED_OPERATIONS.map(
      (key) => [`workload.mix.${key}`, (mix?.[key] ?? 0) > 0, 'not in this workload'] as const,
    ),
    ...(['lease', 'stale'] as const).map(
      (key) =>
        [`workload.reads.${key}`, (reads?.[key] ?? 0) > 0, 'reads here are linearizable'] as const,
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
    const support = SUPPORTED[fault];
    const why = support === undefined ? (faultNamed(fault)?.summary ?? fault) : support(parameters);
    if (why === null) return [];
    return [`faults[${index}] (at ${formatDuration(at)}): only the simulator has ${fault}: ${why}`];
  });
}

/** Settings that `serve` always uses. */
const FIXED_IN_SERVE: Readonly<Record<string, unknown>> = { preVote: true, checkQuorum: true };

function raftRefusals({ raft = {} }: Scenario['cluster']): string[] {
  const { electionTimeout, heartbeatInterval: _, ...others } = raft;
  const refusals = Object.entries(others)
    .filter(([key, value]) => value !== undefined && value !== FIXED_IN_SERVE[key])
    .map(([key]) => `cluster.raft.${key}: serve has no such setting`);
  if (electionTimeout !== undefined && electionTimeout[1] !== 2 * electionTimeout[0]) {
    refusals.push('cluster.raft.electionTimeout: in serve the maximum is always twice the minimum');
  }
  return refusals;
}

function networkRefusals({ network: knobs }: Scenario): string[] {
  const why =
    network(knobs) ??
    (knobs.asymmetry === undefined ? null : 'asymmetry: the links here are all alike');
  return why === null ? [] : [`network: only the simulator has ${why}`];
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
