/** For each temporary state, the faults that cause it, and that may disturb it once it is held. */

import { HIGHEST_LEVEL, type TemporaryStateName } from '../../../packages/replica/src/index.ts';
import { type Plan, STEADY_LOADS } from '../plan/plan.ts';
import { FUTURE_LEVEL } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { START, TIMEOUT } from './long-fault.ts';
import { crash, type Fault, fault, isolated } from './planned-faults.ts';
import { around, BACK, LENGTH, lasting, SLOW_MEAN } from './steady-faults.ts';

export type Load = NonNullable<Plan['steady']>;

/** By this time a majority has the current version of a user's machine (raft/rollout.ts). */
const AFTER_ROLLOUT: Micros = START + LENGTH / 4;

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

const by = (faults: (draw: Draw, plan: Plan) => Fault[], rest: Partial<Cause> = {}): Cause => ({
  loads: STEADY_LOADS,
  plan: (plan, draw) => ({ faults: faults(draw, plan) }),
  ...rest,
});

/** Makes sure that an absent follower misses writes, and needs a snapshot of several chunks. */
const needingSnapshot = (faults: (draw: Draw, plan: Plan) => Fault[]): Cause => ({
  loads: ['none', 'none', 'scans', 'writes'],
  plan: (plan, draw) => ({
    raft: { ...plan.raft, snapshotChunkBytes: draw.pick('small chunk', [64, 64, 512]) },
    snapshot: { ...plan.snapshot, keep: 0, ...(plan.steady !== 'writes' && { storedBytes: 0 }) },
    workload: { ...plan.workload, rate: 30 },
    faults: faults(draw, plan),
  }),
});

const leaderN1 = (): Fault[] => [fault(START - TIMEOUT, 'transfer', { to: 'n1' })];

/** A follower misses entries and returns, or a new one joins. */
function absence(draw: Draw): Fault[] {
  const length = BACK - START;
  const absent = draw.pick('absence', [
    crash(START, 'follower', length),
    fault(START, 'partition', isolated('follower'), length),
    fault(BACK, 'add', { with: 'new', role: 'learner' }),
  ]);
  const isCompacted = draw.chance('compacted', 600_000);
  return [
    absent,
    ...(isCompacted ? [fault(BACK - TIMEOUT / 2, 'snapshot', { target: 'all' })] : []),
  ];
}

/** A follower needs a snapshot, and takes none: it is down, or it answers and stores nothing. */
function stuckFollower(draw: Draw, { members }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  const down = (at: Micros): Fault => lasting(at, 'crash', { target, disk: 'drawn', within: 0 });
  const away = crash(START, target, BACK - START);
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

/** A follower returns for a snapshot. Its disk refuses the first chunks, or it restarts after some. */
function interruptedTransfer(draw: Draw, { members }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  const halfway = { when: 'snapshot-partial', within: 2 * TIMEOUT, restart: TIMEOUT / 10 };
  return [
    ...leaderN1(),
    crash(START, target, BACK - START),
    fault(BACK - TIMEOUT / 2, 'snapshot', { target: 'all' }),
    draw.pick('interruption', [
      fault(BACK + 1, 'disk-full', { target }, draw.between('full', 1, 3) * TIMEOUT),
      fault(BACK + 1, 'crash', { target, disk: 'drawn', ...halfway }),
    ]),
  ];
}

/** A learner is added, and may be cut off before it has caught up. */
function newLearner(draw: Draw, { members }: Plan): Fault[] {
  const name = `n${members.length + 1}`;
  const cut = fault(BACK + 1, 'partition', isolated(name), 2 * TIMEOUT);
  return [
    fault(BACK, 'add', { with: name, role: 'learner' }),
    ...(draw.chance('cut off', 500_000) ? [cut] : []),
  ];
}

/** The leader that begins a joint change may crash, so that its successor must end the change. */
function jointChange(draw: Draw): Fault[] {
  const change = {
    add: ['new'],
    remove: [draw.pick('removed', ['leader', 'follower'])],
    demote: [],
  };
  return [
    draw.pick('interruption', [
      fault(BACK, 'joint-change', change),
      fault(BACK, 'interrupt-joint', { ...change, restart: TIMEOUT }),
      fault(BACK, 'interrupt-joint', { ...change, restart: TIMEOUT, when: 'committed' }),
    ]),
  ];
}

/** The target of a transfer is up to date, or lags, or has just gone down for good. */
function leadershipTransfer(draw: Draw, { members }: Plan): Fault[] {
  const target = members.at(-1)!.name;
  const toLagging = fault(BACK + 1, 'transfer', { to: 'lagging follower' });
  return draw.pick('target', [
    [toLagging],
    [...absence(draw), toLagging],
    [
      ...leaderN1(),
      lasting(BACK - TIMEOUT / 3, 'crash', { target, disk: 'drawn', within: 0 }),
      fault(BACK, 'transfer', { to: target }),
    ],
  ]);
}

/** All members take a snapshot, and one may have no space for it. */
function ownSnapshot(draw: Draw, { members }: Plan): Fault[] {
  const full = fault(
    BACK - 1,
    'disk-full',
    {
      target: draw.pick('full', members).name,
    },
    TIMEOUT / 4,
  );
  return [
    ...(draw.chance('no space', 500_000) ? [full] : []),
    fault(BACK, 'snapshot', { target: 'all' }),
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
    fault(START, 'old-copy', { target, age: draw.between('age', 1, 2) * TIMEOUT }),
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
        : crash(START, last, BACK - START),
    ],
  };
}

/** One initial member cannot meet the others at first, since it is down or cut off. */
function lateInitialMember({ members }: Plan, draw: Draw): ReturnType<Cause['plan']> {
  const target = draw.pick('late', members).name;
  const at = draw.between('at', 0, 2 * SLOW_MEAN);
  const direction = draw.pick('direction', ['symmetric', 'inbound', 'outbound']);
  const obstacle = draw.pick('obstacle', [
    crash(at, target, BACK - at),
    fault(0, 'partition', isolated(target, direction), BACK),
    fault(0, 'disk-full', { target }, BACK),
  ]);
  return { unbound: true, faults: [obstacle] };
}

const oneFaultyMember = by((_, { faults }) => [...faults]);
const backup = (draw: Draw): Fault[] => [
  fault(BACK, 'backup', { target: draw.pick('backed up', ['leader', 'follower']), pause: 1_000 }),
];
const UNDER_SCANS: Partial<Cause> = { loads: ['scans', 'scans', 'writes'], state: 'disk' };
const UNDER_WRITES: Partial<Cause> = { loads: ['writes'] };

export const CAUSES: Readonly<Record<TemporaryStateName, Cause>> = {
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
    ...(draw.chance('compacted', 500_000) ? [fault(START, 'snapshot', { target: 'all' })] : []),
    fault(BACK, 'add', { with: 'new', role: 'learner' }),
    ...(draw.chance('new leader', 500_000)
      ? [crash(BACK + draw.between('after', 1, TIMEOUT / 4), 'leader', TIMEOUT)]
      : []),
  ]),
  promotion: {
    loads: STEADY_LOADS,
    plan: (plan, draw) => ({
      raft: { ...plan.raft, autoPromote: true },
      faults: newLearner(draw, plan),
    }),
  },
  'joint configuration': by(jointChange),
  'leadership transfer': by(leadershipTransfer),
  'preferred leader': { loads: ['writes', 'writes', 'scans', 'none'], plan: preferredLeader },
  'taking a snapshot': by(ownSnapshot),
  'sending a snapshot': needingSnapshot(interruptedTransfer),
  'loading a snapshot': needingSnapshot((draw, plan) =>
    draw.pick('cause', [absence, interruptedTransfer])(draw, plan),
  ),
  'frozen view': by(stuckFollower, { loads: ['writes', 'writes', 'none'], state: 'disk' }),
  'old snapshot': by(stuckFollower, { ...UNDER_WRITES, state: 'memory' }),
  'retained log': by(stuckFollower, UNDER_WRITES),
  backup: by(backup, UNDER_SCANS),
  upload: {
    loads: STEADY_LOADS,
    plan: (_, draw) => ({
      archive: { ...SOUND_ARCHIVE },
      faults: [draw.pick('change', [crash(START, 'leader', TIMEOUT), ...backup(draw)])],
    }),
  },
  // A run ends soon after its last fault. This late one keeps it going until the rollout is done.
  migration: by(() => [fault(AFTER_ROLLOUT, 'snapshot', { target: 'leader' })]),
  'raising the level': {
    loads: STEADY_LOADS,
    // A boot takes the settings at its member's id plus its number, so only the last one is old.
    plan: ({ members }) => ({
      mixed: [...members.map(() => FUTURE_LEVEL), HIGHEST_LEVEL, FUTURE_LEVEL].map((level) => ({
        level,
      })),
      faults: [crash(BACK, members.at(-1)!.name, TIMEOUT)],
    }),
  },
  'cluster time': by(
    (draw) => [crash(BACK + 8 * TIMEOUT, draw.pick('restarted', ['leader', 'follower']), TIMEOUT)],
    { loads: ['none'] },
  ),
};

const SOUND_ARCHIVE = {
  interval: 250_000,
  backupEvery: 60_000_000,
  retention: 60_000_000,
  latency: 20_000,
  failures: 0,
  downtime: 0,
  pageSize: 1_000,
};
