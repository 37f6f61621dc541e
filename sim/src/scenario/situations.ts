/**
 * Situations that independent draws almost never make, because they need a certain workload,
 * settings and several faults in order. A seed of `swarm: all` adds each to its plan with the same
 * probability. Half of the faults that it drew anyway stay, so a situation also meets those.
 */

import { interrupt } from '../faults/interrupt.ts';
import { reboots } from '../faults/reboots.ts';
import { stateLimit } from '../faults/state-limit.ts';
import { ROW_STEPS, STORE_STEPS } from '../plan/observer.ts';
import type { Plan, WorkloadPlan } from '../plan/plan.ts';
import { longestTimeout } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import type { Draw, Randomness } from '../time/random.ts';
import { CALM_DISK, CALM_RAFT } from './defaults.ts';
import { withLongFault } from './long-fault.ts';
import { crash, crashAll, type Fault, fault, isolated, withFaults } from './planned-faults.ts';
import { atADistance, withSlowLinks } from './slow-links.ts';
import { withUnfinishedWork } from './stops.ts';
import { withDispute, withWrongStates } from './wrong-states.ts';

type Situation = (plan: Plan, draw: Draw) => Plan;

/** The share of the seeds with faults that have a given situation, in ppm. */
const SHARE = 120_000;
const MILLISECOND: Micros = 1_000;
const SECOND: Micros = 1_000_000;
/** The most latency of links and disks beside a situation. */
const SLOW: LatencyKnobs = { distribution: 'uniform', minimum: 1_000, mean: 5_000 };

/** `quiet` is the last, since it adds a time without the faults of the others. */
const SITUATIONS: Readonly<Record<string, Situation>> = {
  'busy snapshots': busySnapshots,
  'changes in a row': changesInARow,
  'late answers': lateAnswers,
  'at the limit': atTheLimit,
  quiet,
};

/**
 * These situations test only seedraft itself. Each fills a whole run, so none is combined with
 * another.
 */
const EXCLUSIVE: readonly Situation[] = [
  halfDone,
  halfDone,
  halfDone,
  quickRestarts,
  quickRestarts,
  interruptedWrites,
  interruptedWrites,
  interruptedWrites,
  underLoad,
];
/**
 * The probability of an exclusive situation in a short run with faults and no other situation, in
 * ppm.
 */
const EXCLUSIVE_SHARE = 700_000;

/** How many seeds get slow links, in ppm: among fault-free seeds, and among those with faults. */
const SLOW_CALM_SHARE = 300_000;
const SLOW_SHARE = 50_000;
/** The probability, in ppm, that a run with faults gets one long fault and no others. */
const LONG_FAULT_SHARE = 80_000;
/** The same for a run in which members find their state wrong. */
const WRONG_STATES_SHARE = 40_000;
/** The same for a run in which states differ without a majority, until an operator acts. */
const DISPUTE_SHARE = 50_000;
/** The same for a run of graceful stops that have work to finish. */
const UNFINISHED_WORK_SHARE = 40_000;

export function withSituations(plan: Plan, randomness: Randomness, isCalm: boolean): Plan {
  const draw = randomness.draw('plan.slow links', 0);
  const isSlow =
    !isUserMachine(plan) && draw.chance('included', isCalm ? SLOW_CALM_SHARE : SLOW_SHARE);
  if (isSlow && isCalm) return atADistance(plan, draw);
  const long = randomness.draw('plan.long fault', 0);
  if (!isCalm && !isUserMachine(plan) && long.chance('included', LONG_FAULT_SHARE))
    return withLongFault(plan, long);
  const wrong = randomness.draw('plan.wrong states', 0);
  if (!isCalm && !isUserMachine(plan) && wrong.chance('included', WRONG_STATES_SHARE))
    return withWrongStates(plan, wrong);
  const dispute = randomness.draw('plan.dispute', 0);
  if (!isCalm && dispute.chance('included', DISPUTE_SHARE)) return withDispute(plan, dispute);
  const stops = randomness.draw('plan.unfinished work', 0);
  if (!isCalm && !isUserMachine(plan) && stops.chance('included', UNFINISHED_WORK_SHARE))
    return withUnfinishedWork(plan, stops);
  const situated = withOtherSituations(plan, randomness, isCalm);
  return isSlow ? withSlowLinks(situated, draw) : situated;
}

function withOtherSituations(plan: Plan, randomness: Randomness, isCalm: boolean): Plan {
  const choice = randomness.draw('plan.situation', 0);
  if (isCalm)
    return !isUserMachine(plan) && choice.chance('load', 500_000) ? underLoad(plan, choice) : plan;

  let changed = plan;
  for (const [name, situation] of Object.entries(SITUATIONS)) {
    const draw = randomness.draw(`plan.situation ${name}`, 0);
    if (!draw.chance('included', SHARE)) continue;
    changed = situation(changed === plan ? working(plan) : changed, draw);
  }
  if (changed !== plan || isUserMachine(plan)) return changed;
  // Long runs stay as they are, since they hold most of the independent faults.
  if (plan.duration > 10 * SECOND || !choice.chance('included', EXCLUSIVE_SHARE)) return plan;
  return choice.pick('exclusive', EXCLUSIVE)(working(plan), choice);
}

/**
 * Eases the conditions under which a cluster commits next to nothing in a few seconds, since no
 * situation would come about. Other seeds keep them.
 */
function working(plan: Plan): Plan {
  const { raft, network, disk, mixed, workload } = plan;
  const { electionTimeoutMin, electionTimeoutMax, heartbeatInterval, transferTimeout } = CALM_RAFT;
  const timeouts = { electionTimeoutMin, electionTimeoutMax, heartbeatInterval, transferTimeout };
  return {
    ...plan,
    raft: { ...raft, ...timeouts, maxUncommittedBytes: Math.max(raft.maxUncommittedBytes, 2_048) },
    ...(mixed && {
      mixed: mixed.map((own) => ({ ...own, electionTimeoutMin, electionTimeoutMax })),
    }),
    turn: Math.min(plan.turn, 5 * MILLISECOND),
    network: {
      ...network,
      latency: network.latency.mean > SLOW.mean ? SLOW : network.latency,
      drop: Math.min(network.drop, 10_000),
      reorderWindow: Math.min(network.reorderWindow, 50 * MILLISECOND),
    },
    disk: disk.fsync.mean > SLOW.mean ? { ...CALM_DISK, fsync: SLOW, crash: disk.crash } : disk,
    workload: { ...workload, timeout: Math.min(workload.timeout, 500 * MILLISECOND) },
    faults: plan.faults.filter(({ id }) => id % 2 === 0),
  };
}

/** Snapshots are taken, sent and installed slowly, while clients change much of the state. */
function busySnapshots(given: Plan, draw: Draw): Plan {
  const plan = shortened(given, 4 * SECOND);
  const timeout = timeoutOf(plan);
  const state = isUserMachine(plan)
    ? undefined
    : draw.pick('state', [undefined, 'mixed', 'disk'] as const);
  const faults: Fault[] = [];
  for (let at = 700 * MILLISECOND; at < plan.duration;) {
    // A leader keeps the entries that a follower lacks until it has been silent for a timeout.
    const back = at + timeout + draw.between('away', 100, 400) * MILLISECOND;
    const slow = { target: draw.pick('slow', ['leader', 'lagging follower']), factor: 10 };
    faults.push(draw.pick('absence', absences(at, back - at)));
    faults.push(fault(back, 'disk-slow', slow, 500 * MILLISECOND));
    for (let n = 0; n < 2; n += 1) {
      const during = back + draw.between('during', 0, 200) * MILLISECOND;
      faults.push(draw.pick('interruption', interruptions(during, state !== undefined)));
    }
    at = back + draw.between('calm', 200, 600) * MILLISECOND;
  }

  const snapshot = {
    everyEntries: draw.pick('every', [8, 15, 30]),
    keep: draw.pick('keep', [0, 0, 3]),
  };
  const { state: _, memberLimits: __, ...unlimited } = plan;
  return withFaults(faults, {
    ...unlimited,
    ...(state !== undefined && { state }),
    // With a sync for each chunk, a snapshot lasts for several commands.
    disk: { ...plan.disk, fsync: SLOW },
    raft: { ...plan.raft, snapshotChunkBytes: draw.pick('chunk', [128, 256, 1_024]) },
    snapshot: { ...plan.snapshot, ...snapshot },
    workload: busy(plan, {
      kind: draw.pick('kind', ['kv', 'kv', 'kv', 'expiry'] as const),
      clients: 8,
      rate: 80,
      keys: 30,
      skew: 0,
      mix: { ...plan.workload.mix, get: 1, put: 3, cas: 0, delete: 1, expire: 1, any: 6 },
    }),
  });
}

function absences(at: Micros, length: Micros): Fault[] {
  const cutOff = fault(at, 'partition', isolated('follower'), length);
  return [
    cutOff,
    cutOff,
    crash(at, 'follower', length),
    fault(at, 'stranded', { with: 'entries', count: 20, stall: 0 }, length),
    fault(at + length, 'add', { with: 'new', role: 'learner' }),
  ];
}

function interruptions(at: Micros, hasRows: boolean): Fault[] {
  const crashWhen = (when: string): Fault => {
    const { parameters } = crash(at, 'random', 20 * MILLISECOND);
    return fault(at, 'crash', { ...parameters, when, within: 500 * MILLISECOND });
  };
  return [
    fault(at, 'snapshot', { target: 'all' }),
    fault(at, 'snapshot', { target: 'lagging follower' }),
    fault(at, 'backup', { target: 'random', pause: 20 * MILLISECOND }),
    fault(at, 'transfer', { to: 'follower' }),
    crash(at, 'lagging follower', 20 * MILLISECOND),
    ...(hasRows ? ['rows-filling', 'rows-clearing', 'rows-pending'].map(crashWhen) : []),
  ];
}

/** Some of the changes are demotions, which `autoPromote` must respect. */
function changesInARow(given: Plan, draw: Draw): Plan {
  const plan = shortened(given, 6 * SECOND);
  const faults = [SECOND, Math.floor(plan.duration / 2) + SECOND].map((at) => {
    const target = draw.pick('target', ['leader', 'follower', 'random']);
    return fault(at, 'reconfigure', { target, times: 8 });
  });
  return withFaults(faults, {
    ...plan,
    raft: { ...plan.raft, autoPromote: draw.chance('auto-promote', 600_000) },
  });
}

/** Who waits for which answers. */
const ANSWERS = [
  ['followers', ['ReadIndexReply']],
  ['followers', ['ReadIndexReply']],
  ['followers', ['ForwardProposalReply']],
  ['leader', ['AppendEntriesReply']],
  ['leader', ['InstallSnapshotReply']],
] as const;

/**
 * Followers forward reads and writes, and both they and the clients get answers after they have
 * asked again.
 */
function lateAnswers(given: Plan, draw: Draw): Plan {
  const plan = shortened(given, 4 * SECOND);
  const { timeout, mix, reads } = plan.workload;
  const faults: Fault[] = [];
  // Clients open their sessions at the start, and visitors whenever they return.
  for (let at = 300 * MILLISECOND; at < plan.duration; at += SECOND) {
    const slow = {
      target: draw.pick('slow', ['leader', 'leader', 'all']),
      delay: Math.floor((timeout * draw.between('delay', 3, 25)) / 10),
    };
    const reordered = {
      reorder: 200_000,
      reorderWindow: draw.between('window', 1, 3) * timeoutOf(plan),
    };
    const [target, types] = draw.pick('answers', ANSWERS);
    const length = draw.between('length', 60, 100) * 10_000;
    faults.push(
      fault(at, 'late-messages', { target, direction: 'inbound', types, length, times: 3 }),
    );
    faults.push(
      draw.pick('lateness', [
        fault(at, 'slow-answers', slow, SECOND),
        fault(at, 'network', reordered, SECOND),
      ]),
    );
  }

  return withFaults(faults, {
    ...plan,
    raft: forwarding(plan),
    workload: busy(plan, {
      clients: 12,
      callers: draw.pick('callers', [1, 1, 2]),
      rate: 100,
      sticky: 600_000,
      visitors: 300_000,
      mix: { ...mix, get: 2 * mix.put },
      reads: { ...reads, stale: 0 },
    }),
  });
}

/** The state keeps reaching its limit, while clients renew and release locks, and delete keys. */
function atTheLimit(given: Plan, draw: Draw): Plan {
  if (isUserMachine(given)) return given;
  const plan = shortened(given, 6 * SECOND);
  const kind = draw.pick('kind', ['kv', 'kv', 'locks', 'locks', 'expiry'] as const);
  const sizes = kind === 'kv' ? [500, 1_000, 2_000] : [200, 300, 400];
  const workload = busy(plan, {
    kind,
    keys: 10,
    valueBytes: 8,
    sticky: 400_000,
    mix: { ...plan.workload.mix, delete: 2, expire: 1, transact: 1, increment: 1, any: 4 },
  });
  if (draw.chance('for all', 600_000)) {
    const memberLimits = { ...plan.memberLimits, maxStateBytes: draw.pick('state bytes', sizes) };
    return { ...plan, memberLimits, workload };
  }
  // One member's limit is reached, early enough for the state to grow beyond it.
  const faults = [400, 1_600, 2_800].map((at) =>
    fault(at * MILLISECOND, 'state-limit', stateLimit.draw(draw), SECOND),
  );
  return withFaults(faults, { ...plan, workload });
}

/**
 * After the other faults, clients set ttls and then send nothing for many election timeouts, twice.
 * Leaders change meanwhile, and only they can make keys, locks and sessions expire.
 */
function quiet(given: Plan, draw: Draw): Plan {
  const plan = shortened(given, 3 * SECOND);
  const timeout = timeoutOf(plan);
  const length = 10 * timeout;
  // Clients that can reach a member keep their sessions alive, which takes entries.
  const areCutOff = draw.chance('cut off', 500_000);
  const faults: Fault[] = [];
  let at = plan.duration;
  for (let n = 0; n < 2; n += 1) {
    at += SECOND;
    faults.push(fault(at, 'client-storm', { rate: 0 }, length));
    if (areCutOff) {
      faults.push(fault(at, 'clients-cut', { target: 'all', direction: 'symmetric' }, length));
    }
    const end = at + length;
    const gap = (): Micros => Math.floor((timeout * draw.between('gap', 5, 50)) / 10);
    for (at += gap(); at < end - timeout; at += timeout + gap()) {
      faults.push(draw.pick('election', elections(at, timeout)));
    }
    at = end;
  }

  const isFull = plan.memberLimits?.maxStateBytes !== undefined;
  const kind = isFull ? plan.workload.kind : draw.pick('kind', ['kv', 'expiry', 'locks'] as const);
  return withFaults(faults, {
    ...plan,
    duration: at,
    workload: busy(plan, {
      kind,
      keys: 10,
      mix: { ...plan.workload.mix, expire: 4 },
      sessionTimeout: areCutOff ? 2 * SECOND : 60 * SECOND,
    }),
  });
}

function elections(at: Micros, timeout: Micros): Fault[] {
  const ofLeader = { shape: 'isolate-leader', direction: 'symmetric', clients: false };
  const notice = { target: 'leader', alarm: 'right', to: 'all', within: 0, restart: timeout };
  return [
    fault(at, 'transfer', { to: 'follower' }),
    fault(at, 'transfer', { to: 'follower' }),
    fault(at, 'peer-down', notice),
    fault(at, 'partition', ofLeader, 2 * timeout),
    crashAll(at, 10 * MILLISECOND),
    fault(at, 'snapshot', { target: 'all' }),
    crash(at, 'follower', 10 * MILLISECOND),
  ];
}

/** Shortens a run, and gives it frequent snapshots of several chunks, and room for its load. */
function compacting(given: Plan, draw: Draw, duration: Micros): Plan {
  const { state: _, memberLimits: __, ...plan } = shortened(given, duration);
  const state = draw.pick('state', [undefined, undefined, 'mixed', 'disk'] as const);
  const { maxLogBytes, maxUncommittedBytes } = CALM_RAFT;
  return {
    ...plan,
    ...(state !== undefined && { state }),
    raft: {
      ...plan.raft,
      maxLogBytes,
      maxUncommittedBytes,
      snapshotChunkBytes: draw.pick('chunk', [128, 256]),
    },
    snapshot: {
      ...plan.snapshot,
      everyEntries: draw.pick('every', [15, 30, 60]),
      keep: draw.pick('keep', [0, 0, 3]),
    },
    workload: busy(plan, {
      kind: 'kv',
      keys: 30,
      skew: 0,
      valueBytes: 32,
      mix: { ...plan.workload.mix, put: 6, any: 2 },
    }),
  };
}

/** Changes of members, catch-ups and handovers follow each other, and each is interrupted. */
function halfDone(given: Plan, draw: Draw): Plan {
  const plan = { ...compacting(given, draw, 3 * SECOND), duration: 6 * SECOND };
  const faults: Fault[] = [];
  for (let at = 400 * MILLISECOND; at < plan.duration;) {
    const parameters = interrupt.draw(draw);
    faults.push(fault(at, interrupt.name, parameters));
    const losesLeader = parameters.by === 'restart' || parameters.by === 'overwrite';
    at += ((parameters.work === 'catch-up' ? 550 : 200) + (losesLeader ? 200 : 0)) * MILLISECOND;
  }
  // In a small cluster, each vote and each copy counts.
  const voters = draw.pick('voters', [3, 3, 3, 4, 5]);
  const members = Array.from({ length: voters + 1 }, (_, at) => ({
    ...(plan.members[at] ?? plan.members[0]!),
    name: `n${at + 1}`,
    learner: at === voters,
  }));
  return withFaults(faults, {
    ...plan,
    members,
    workload: { ...plan.workload, rate: 25 },
    raft: forwarding(plan),
    drill: true,
  });
}

/** Members restart in quick succession, while followers forward reads and writes. */
function quickRestarts(given: Plan, draw: Draw): Plan {
  const plan = compacting(given, draw, 4 * SECOND);
  const faults: Fault[] = [];
  for (let at = 500 * MILLISECOND; at < plan.duration; at += 500 * MILLISECOND) {
    const parameters = reboots.draw(draw);
    // This follower restarts while it receives a snapshot.
    if (parameters.target === 'lagging follower') {
      faults.push(
        crash(at, 'follower', 500 * MILLISECOND),
        fault(at + 350 * MILLISECOND, 'snapshot', { target: 'leader' }),
      );
      at += 501 * MILLISECOND;
    }
    faults.push(fault(at, reboots.name, parameters));
  }
  return withFaults(faults, {
    ...plan,
    raft: forwarding(plan),
    workload: busy(plan, { clients: 8, sticky: 600_000 }),
  });
}

/** Members crash, or their disks fill up, in the middle of work that takes several writes. */
function interruptedWrites(given: Plan, draw: Draw): Plan {
  const plan = compacting(given, draw, 4 * SECOND);
  const sites = [
    ...STORE_STEPS,
    'snapshot-partial',
    ...(plan.state === undefined ? [] : ROW_STEPS),
  ];
  const faults: Fault[] = [];
  for (let at = 600 * MILLISECOND; at < plan.duration; at += 300 * MILLISECOND) {
    const { parameters } = crash(
      at,
      draw.pick('victim', ['followers', 'followers', 'random']),
      5 * MILLISECOND,
    );
    faults.push(
      fault(at, 'crash', {
        ...parameters,
        when: draw.pick('site', sites),
        within: 600 * MILLISECOND,
      }),
      ...draw.pick('work', [
        [],
        [fault(at, 'snapshot', { target: 'all' })],
        [
          fault(at, 'snapshot', { target: 'all' }),
          fault(
            at + draw.between('full', 0, 4 * plan.disk.fsync.mean),
            'disk-full',
            { target: 'random' },
            50 * MILLISECOND,
          ),
        ],
        [
          fault(at, interrupt.name, {
            work: 'catch-up',
            by: draw.pick('by', ['restart', 'election']),
          }),
        ],
      ]),
    );
  }
  return withFaults(faults, { ...plan, bytes: true });
}

/** A drill with the settings of a real member, and snapshots that last longer than their period. */
function underLoad(given: Plan, draw: Draw): Plan {
  const plan = compacting(given, draw, 2 * SECOND);
  const { autoPromote, forwardProposals, leaseReads, clockDriftBound } = plan.raft;
  return {
    ...plan,
    drill: true,
    raft: {
      ...CALM_RAFT,
      autoPromote,
      forwardProposals,
      leaseReads,
      clockDriftBound,
      snapshotChunkBytes: 64,
      maxInflightMessages: draw.pick('window', [1, 1, 1, 2, 16]),
    },
    snapshot: {
      ...plan.snapshot,
      everyEntries: draw.pick('period', [10, 20]),
      storedBytes: 1_000_000,
    },
    workload: { ...plan.workload, valueBytes: 100 },
  };
}

const forwarding = ({ raft }: Plan): Plan['raft'] => ({
  ...raft,
  forwardProposals: true,
  maxForwardHops: Math.max(1, raft.maxForwardHops),
});
const isUserMachine = ({ workload }: Plan): boolean => workload.kind === 'own';
const timeoutOf = (plan: Plan): Micros => longestTimeout(plan) * MILLISECOND;

/** The plan's workload with these changes, and with enough clients that write. */
function busy(plan: Plan, changes: Partial<WorkloadPlan>): WorkloadPlan {
  const { workload } = plan;
  const kind = isUserMachine(plan) ? 'own' : (changes.kind ?? workload.kind);
  const clients = Math.max(workload.clients, changes.clients ?? 5);
  return { ...workload, ...changes, kind, clients, readers: 0 };
}

/** Limits the length of a run whose situation needs many events. */
function shortened(plan: Plan, most: Micros): Plan {
  return withFaults([], { ...plan, duration: Math.min(plan.duration, most) });
}
