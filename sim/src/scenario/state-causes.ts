/**
 * Plans a steady run. The seed draws a temporary state first, and then faults that cause it, since
 * independent faults rarely reach most states. The cluster is that of a long fault (long-fault.ts),
 * with unequal disks and links.
 */

import { HIGHEST_LEVEL, type TemporaryStateName } from 'seedraft/replica';
import { type FaultPlan, type Plan, STEADY_LOADS } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_WORKLOAD } from './defaults.ts';
import { START, TIMEOUT, withLongFault } from './long-fault.ts';
import { touchesDisk } from './swarm.ts';

type Fault = Omit<FaultPlan, 'id'>;
type Load = NonNullable<Plan['steady']>;

/** The most that the faults last. It leaves twice the time that a state may take. */
const LENGTH: Micros = 48 * TIMEOUT;
/** A member that returns at this time finds that the entries which it lacks are compacted. */
const BACK: Micros = START + 3 * TIMEOUT;

/** By this time a majority has the current version of a user's machine (raft/rollout.ts). */
const AFTER_ROLLOUT: Micros = START + LENGTH / 4;

/** The mean time of the slowest links and disks that are still healthy. */
const SLOW_MEAN: Micros = 12_000;

interface Cause {
  /** The loads under which the state can come about. */
  readonly loads: readonly Load[];
  readonly state?: 'disk' | 'memory';
  /** Returns the faults, and the settings that they need. `plan` has a long fault of one member. */
  plan(
    plan: Plan,
    draw: Draw,
  ): { readonly faults: readonly Fault[] } & Partial<Omit<Plan, 'faults'>>;
}

const once = (at: Micros, fault: string, parameters: Fault['parameters']): Fault => ({
  at,
  duration: 0,
  fault,
  parameters,
});

const lasting = (at: Micros, fault: string, parameters: Fault['parameters']): Fault => ({
  ...once(at, fault, parameters),
  duration: START + LENGTH - at,
});

const restart = (at: Micros, target: string, after: Micros): Fault =>
  once(at, 'crash', { target, disk: 'drawn', within: 0, restart: after });

const isolated = (target: string, direction = 'symmetric', types?: string[]) => ({
  shape: 'isolate',
  target,
  direction,
  clients: false,
  ...(types && { types }),
});

const by = (faults: (draw: Draw, plan: Plan) => Fault[], rest: Partial<Cause> = {}): Cause => ({
  loads: STEADY_LOADS,
  plan: (plan, draw) => ({ faults: faults(draw, plan) }),
  ...rest,
});

const leaderN1 = (): Fault[] => [once(START - TIMEOUT, 'transfer', { to: 'n1' })];

/** A follower misses entries and returns, or a new one joins. */
function absence(draw: Draw): Fault[] {
  const length = BACK - START;
  const absent = draw.pick('absence', [
    restart(START, 'follower', length),
    { ...once(START, 'partition', isolated('follower')), duration: length },
    once(BACK, 'add', { with: 'new', role: 'learner' }),
  ]);
  const isCompacted = draw.chance('compacted', 600_000);
  return [
    absent,
    ...(isCompacted ? [once(BACK - TIMEOUT / 2, 'snapshot', { target: 'all' })] : []),
  ];
}

/** A follower needs a snapshot, and takes none: it is down, or it answers and stores nothing. */
function stuckFollower(draw: Draw, { members }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  const down = (at: Micros): Fault => lasting(at, 'crash', { target, disk: 'drawn', within: 0 });
  const away = restart(START, target, BACK - START);
  return [
    ...leaderN1(),
    ...draw.pick('stuck', [
      [down(START)],
      [lasting(START, 'partition', isolated(target))],
      [away, down(BACK + draw.between('receiving', 0, TIMEOUT))],
      [away, lasting(BACK + 1, 'disk-full', { target })],
      [away, lasting(BACK + 1, 'partition', isolated(target, 'inbound', ['InstallSnapshot']))],
    ]),
  ];
}

/** A follower returns, and its disk refuses the first chunks of the snapshot that it needs. */
function interruptedTransfer(draw: Draw, { members }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  return [
    ...leaderN1(),
    restart(START, target, BACK - START),
    once(BACK - TIMEOUT / 2, 'snapshot', { target: 'all' }),
    { ...once(BACK + 1, 'disk-full', { target }), duration: draw.between('full', 1, 3) * TIMEOUT },
  ];
}

/** A member whose disk is slower than the others' has never stored the newest committed entry. */
function oldCopy(draw: Draw, { members, disk }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  const slower = { target, factor: SLOW_MEAN / disk.fsync.mean };
  return [
    ...leaderN1(),
    ...(draw.chance('slower', 800_000) ? [lasting(START, 'disk-slow', slower)] : []),
    // The copy must lack entries, also if clients fall silent.
    once(START, 'old-copy', { target, age: draw.between('age', 1, 2) * TIMEOUT }),
  ];
}

/**
 * The last member hears nobody from the start. It has the shortest election timeout, so its requests
 * for votes keep reaching the others before they stand themselves.
 */
function deafCandidate({ members }: Plan): ReturnType<Cause['plan']> {
  const late = { electionTimeoutMin: 250 };
  return {
    // A first boot takes the settings at its member's id.
    mixed: [...members.map(() => late), { electionTimeoutMin: 100, electionTimeoutMax: 110 }],
    faults: [lasting(0, 'partition', isolated(members.at(-1)!.name, 'inbound'))],
  };
}

function membersOf(plan: Plan, count: number, priorities: Record<string, number>): Plan['members'] {
  const { priority: _, ...member } = plan.members[0]!;
  return Array.from({ length: count }, (_, at) => `n${at + 1}`).map((name) => ({
    ...member,
    name,
    ...(priorities[name] && { priority: priorities[name] }),
  }));
}

/** The last member is preferred. It returns after a restart, or it reaches only one other. */
function preferredLeader(plan: Plan, draw: Draw): ReturnType<Cause['plan']> {
  const isCutOff = draw.chance('cut off', 500_000);
  const count = isCutOff ? 5 : plan.members.length;
  const last = `n${count}`;
  const groups = [[last], ['n2', 'n3', 'n4']];
  return {
    members: membersOf(plan, count, { n1: draw.pick('second', [0, 1, 1]), [last]: 2 }),
    faults: [
      isCutOff
        ? lasting(START, 'partition', {
            shape: 'groups',
            groups,
            direction: 'symmetric',
            clients: false,
          })
        : restart(START, last, BACK - START),
    ],
  };
}

/** One initial member cannot meet the others at first, since it is down or cut off. */
function lateInitialMember({ members }: Plan, draw: Draw): ReturnType<Cause['plan']> {
  const target = draw.pick('late', members).name;
  const at = draw.between('at', 0, 2 * SLOW_MEAN);
  const direction = draw.pick('direction', ['symmetric', 'inbound', 'outbound']);
  const fault = draw.pick('obstacle', [
    restart(at, target, BACK - at),
    { ...once(0, 'partition', isolated(target, direction)), duration: BACK },
    { ...once(0, 'disk-full', { target }), duration: BACK },
  ]);
  return { unbound: true, faults: [fault] };
}

const oneFaultyMember = by((_, { faults }) => [...faults]);
const backup = (draw: Draw): Fault[] => [
  once(BACK, 'backup', { target: draw.pick('backed up', ['leader', 'follower']), pause: 1_000 }),
];
const UNDER_SCANS: Partial<Cause> = { loads: ['scans', 'scans', 'writes'], state: 'disk' };
const RARELY_WRITTEN: Partial<Cause> = { loads: ['none', 'none', 'scans', 'writes'] };
const UNDER_WRITES: Partial<Cause> = { loads: ['writes'] };

const CAUSES: Readonly<Record<TemporaryStateName, Cause>> = {
  bootstrap: { loads: STEADY_LOADS, plan: lateInitialMember },
  election: {
    loads: STEADY_LOADS,
    plan: (plan, draw) =>
      draw.chance('deaf candidate', 400_000) ? deafCandidate(plan) : { faults: plan.faults },
  },
  'waiting write': { ...oneFaultyMember, loads: ['writes', 'scans'] },
  'waiting read': by(absence, UNDER_SCANS),
  'catch-up': by(absence, { loads: ['none', 'none', 'writes'] }),
  repair: {
    loads: ['writes', 'writes', 'writes', 'scans', 'none'],
    plan: (plan, draw) => ({
      network: { ...plan.network, latency: around(250) },
      faults: oldCopy(draw, plan),
    }),
  },
  'unapplied entries': by(absence, UNDER_SCANS),
  'unsaved rows': by(() => [], UNDER_SCANS),
  join: by((draw) => [
    ...(draw.chance('compacted', 500_000) ? [once(START, 'snapshot', { target: 'all' })] : []),
    once(BACK, 'add', { with: 'new', role: 'learner' }),
    ...(draw.chance('new leader', 500_000)
      ? [restart(BACK + draw.between('after', 1, TIMEOUT / 4), 'leader', TIMEOUT)]
      : []),
  ]),
  promotion: {
    loads: STEADY_LOADS,
    plan: ({ raft }) => ({
      raft: { ...raft, autoPromote: true },
      faults: [once(BACK, 'add', { with: 'new', role: 'learner' })],
    }),
  },
  'joint configuration': by((draw) => [
    once(BACK, 'joint-change', {
      add: ['new'],
      remove: [draw.pick('removed', ['leader', 'follower'])],
      demote: [],
    }),
  ]),
  'leadership transfer': by((draw) => [
    ...(draw.chance('lagging', 500_000) ? absence(draw) : []),
    once(BACK + 1, 'transfer', { to: 'lagging follower' }),
  ]),
  'preferred leader': { loads: ['writes', 'writes', 'scans', 'none'], plan: preferredLeader },
  'taking a snapshot': by(() => [once(BACK, 'snapshot', { target: 'all' })]),
  'sending a snapshot': by(interruptedTransfer, RARELY_WRITTEN),
  'loading a snapshot': by(
    (draw, plan) => draw.pick('cause', [absence, interruptedTransfer])(draw, plan),
    RARELY_WRITTEN,
  ),
  'frozen view': by(stuckFollower, { loads: ['writes', 'writes', 'none'], state: 'disk' }),
  'old snapshot': by(stuckFollower, { ...UNDER_WRITES, state: 'memory' }),
  'retained log': by(stuckFollower, UNDER_WRITES),
  backup: by(backup, UNDER_SCANS),
  upload: {
    loads: STEADY_LOADS,
    plan: (_, draw) => ({
      archive: { ...SOUND_ARCHIVE },
      faults: [draw.pick('change', [restart(START, 'leader', TIMEOUT), ...backup(draw)])],
    }),
  },
  // A run ends soon after its last fault. This late one keeps it going until the rollout is done.
  migration: by(() => [once(AFTER_ROLLOUT, 'snapshot', { target: 'leader' })]),
  'raising the level': {
    loads: STEADY_LOADS,
    // A boot takes the settings at its member's id plus its number, so only the last one is old.
    plan: ({ members }) => ({
      mixed: [...members.map(() => HIGHEST_LEVEL), HIGHEST_LEVEL - 1, HIGHEST_LEVEL].map(
        (level) => ({ level }),
      ),
      faults: [restart(BACK, members.at(-1)!.name, TIMEOUT)],
    }),
  },
  'cluster time': by(
    (draw) => [
      restart(BACK + 8 * TIMEOUT, draw.pick('restarted', ['leader', 'follower']), TIMEOUT),
    ],
    { loads: ['none'] },
  ),
};

/** These are drawn twice as often, since runs for other states hardly ever hold them. */
const RARE: readonly TemporaryStateName[] = [
  'repair',
  'promotion',
  'preferred leader',
  'sending a snapshot',
  'cluster time',
];

const SOUND_ARCHIVE = {
  interval: 250_000,
  backupEvery: 60_000_000,
  retention: 60_000_000,
  latency: 20_000,
  failures: 0,
  downtime: 0,
  pageSize: 1_000,
};

/** `given` is the load that the scenario has chosen, if any. */
export function withLastingState(drawn: Plan, draw: Draw, given: Load | undefined): Plan {
  const isOwn = drawn.workload.kind === 'own';
  const names = (Object.keys(CAUSES) as TemporaryStateName[]).filter(
    (name) => isOwn || name !== 'migration',
  );
  const cause = CAUSES[draw.pick('state', [...names, ...RARE])];
  const steady = given ?? draw.pick('load', cause.loads);
  const { state: _, unbound: __, ...long } = withLongFault(drawn, draw, LENGTH);
  const place =
    cause.state ?? (steady === 'scans' ? 'disk' : draw.pick('place', ['memory', 'disk']));
  const calm: Plan = {
    ...long,
    ...(place === 'disk' && !isOwn && { state: 'disk' }),
    steady,
    blackBox: false,
    raft: { ...long.raft, snapshotChunkBytes: draw.pick('chunk', [512, 65_536]) },
    snapshot: {
      everyEntries: draw.pick('every', steady === 'writes' ? [30, 60] : [10, 1_000]),
      everyBytes: 1_000_000,
      keep: draw.pick('keep', [0, 0, 10]),
      // Under load a follower may catch up only if the leader stores the log for it.
      storedBytes: draw.pick('stored', steady === 'writes' ? [1_000_000] : [0, 0, 1_000_000]),
    },
    network: { ...CALM_NETWORK, latency: around(draw.pick('latency', [250, 3_000, 6_000])) },
    disk: {
      ...CALM_DISK,
      fsync: around(draw.pick('fsync', [500, 3_000])),
      read: place === 'disk' && steady === 'scans' ? around(SCAN_TIME) : CALM_DISK.read,
    },
    workload: { ...CALM_WORKLOAD, kind: isOwn ? 'own' : 'kv', clients: 2, rate: 10, retries: 20 },
  };

  const { faults: causes, ...settings } = cause.plan(calm, draw);
  const plan = { ...calm, ...settings };
  const silence = steady === 'none' ? [lasting(BACK - TIMEOUT, 'client-storm', { rate: 0 })] : [];
  // A cause that slows one disk needs the others to be faster.
  const unequal = causes.some(({ fault }) => fault === 'disk-slow') ? [] : inequalities(plan, draw);
  const faults = [...unequal, ...silence, ...causes, ...briefLoss(draw)].map((one, id) => ({
    ...one,
    id,
  }));
  return { ...plan, faults, bytes: touchesDisk(causes.map((one, id) => ({ ...one, id }))) };
}

/** The mean time of a read from the disk. Faster scans would only cost more events. */
const SCAN_TIME: Micros = 3_000;

const around = (mean: Micros): LatencyKnobs => ({
  distribution: 'uniform',
  minimum: mean / 2,
  mean,
});

/** Some disks, and the links to some members, are slower than the others, but still healthy. */
function inequalities({ members }: Plan, draw: Draw): Fault[] {
  return members.flatMap(({ name }) => [
    ...(draw.chance(`disk of ${name}`, 300_000)
      ? [lasting(TIMEOUT, 'disk-slow', { target: name, factor: 4 })]
      : []),
    ...(draw.chance(`links to ${name}`, 150_000) ? slowLinks(members, name) : []),
  ]);
}

/**
 * Messages of a follower are lost while most causes are at work. The loss is too short for an
 * election, which would start all requests afresh.
 */
function briefLoss(draw: Draw): Fault[] {
  if (!draw.chance('brief loss', 400_000)) return [];
  const at = BACK + draw.between('loss at', 0, TIMEOUT / 2);
  const direction = draw.pick('lost', ['inbound', 'outbound']);
  return [{ ...once(at, 'partition', isolated('follower', direction)), duration: TIMEOUT / 4 }];
}

function slowLinks(members: Plan['members'], to: string): Fault[] {
  return members
    .filter(({ name }) => name !== to)
    .map(({ name: from }) => lasting(TIMEOUT, 'network', { from, to, latency: around(SLOW_MEAN) }));
}
