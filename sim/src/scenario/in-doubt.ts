/**
 * Plans a run in which writes are in doubt: their clients have no answer, and send them again. Each
 * round loses answers in one way, and changes what the retries meet before they arrive. Whatever
 * refuses a retry, the write must not take effect twice, nor be reported as not applied.
 */

import {
  type ClientRefusalCode,
  HIGHEST_LEVEL,
  HISTORY_LEVEL,
} from '../../../packages/replica/src/index.ts';
import type { Plan, WorkloadPlan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_RAFT } from './defaults.ts';
import { drawOldLevel } from './knobs.ts';
import { crash, crashAll, type Fault, fault, withFaults } from './planned-faults.ts';
import { touchesDisk } from './swarm.ts';

/** The seeds must bring about a retry for each of these refusals. A test holds them to that. */
export const REFUSALS_IN_DOUBT: readonly ClientRefusalCode[] = [
  'SESSION_EXPIRED',
  'STATE_LIMIT',
  'COMMANDS_PAUSED',
  'NOT_LEADER',
  'NO_LEADER',
  'TRANSFERRING',
  'UNCOMMITTED_LIMIT',
  'NO_SPACE',
  'OVERLOADED',
];

const MILLISECOND: Micros = 1_000;
/** The counters are small beside one value, so each put or delete can cross the state's limit. */
const VALUE_BYTES = 500;
const START = 600 * MILLISECOND;
const DURATION = 4_500 * MILLISECOND;
const SESSION_TIMEOUT = 600 * MILLISECOND;
/** Outlasts a session, although its client has renewed it just before. */
const LONG_ABSENCE = SESSION_TIMEOUT + 300 * MILLISECOND;
/** How long a change lasts after the answers arrive again. */
const AFTERMATH = 250 * MILLISECOND;

const cut = (at: Micros, target: string, direction: string, length: Micros): Fault =>
  fault(at, 'clients-cut', { target, direction }, length);

/** Each leaves the writes in doubt that are sent from `at` on, for `length`. */
const LOSSES: readonly ((at: Micros, length: Micros) => Fault[])[] = [
  // The writes are applied.
  (at, length) => [cut(at, 'all', 'outbound', length)],
  (at, length) => [cut(at, 'all', 'outbound', length)],
  (at, length) => [cut(at, 'leader', 'outbound', length)],
  (at, length) => [fault(at, 'slow-answers', { target: 'all', delay: 2 * length }, length)],
  (at, length) => [cut(at, 'all', 'outbound', length)],
  // The writes never arrive.
  (at, length) => [cut(at, 'all', 'inbound', length)],
  // The writes arrive, and are applied later or never.
  (at, length) => [fault(at, 'pause', { target: 'leader' }, length)],
  (at, length) => [
    fault(at, 'hold', { target: 'leader', direction: 'inbound' }, length),
    crash(at + length - MILLISECOND, 'leader', 20 * MILLISECOND),
  ],
];

/** The faults that the retries meet, if they begin to arrive at `at`. */
type Change = (at: Micros) => Fault[];

const shortly = (at: Micros): Micros => at - 20 * MILLISECOND;

const EXPIRIES: readonly Change[] = [
  (at) => [cut(shortly(at), 'all', 'symmetric', LONG_ABSENCE)],
  (at) => [fault(shortly(at), 'clients-frozen', { connections: 'kept' }, LONG_ABSENCE)],
  // The retries are first refused for another reason, and wait for a leader.
  (at) => [
    crash(shortly(at), 'leader', AFTERMATH),
    cut(at + AFTERMATH / 2, 'all', 'symmetric', LONG_ABSENCE + AFTERMATH),
  ],
];

/** A pause that begins early also refuses first attempts, whose answers are lost. */
const PAUSES: readonly Change[] = [60, 120, 180].map((lead) => (at) => [
  fault(
    at - lead * MILLISECOND,
    'switches',
    { paused: 'commands' },
    lead * MILLISECOND + AFTERMATH,
  ),
]);

const OTHER_CHANGES: readonly Change[] = [
  () => [],
  (at) => [crash(shortly(at), 'leader', AFTERMATH)],
  // The results of the sessions must come back from a snapshot.
  (at) => [
    fault(at - 60 * MILLISECOND, 'snapshot', { target: 'all' }),
    crashAll(shortly(at), MILLISECOND),
  ],
  (at) => [
    fault(shortly(at), 'hold', { target: 'leader', direction: 'outbound' }, AFTERMATH),
    fault(at - 10 * MILLISECOND, 'transfer', { to: 'follower' }),
  ],
  (at) => [fault(shortly(at), 'disk-full', { target: 'all' }, AFTERMATH)],
  // Nothing is committed, so the leader's queues fill up.
  (at) => [fault(shortly(at), 'hold', { target: 'leader', direction: 'inbound' }, AFTERMATH)],
];

export function withWritesInDoubt(given: Plan, draw: Draw): Plan {
  const { memberLimits: _, state: __, ...plan } = given;
  const isStore = plan.workload.kind !== 'own';
  const level = isStore ? drawOldLevel(draw) : undefined;
  const mayPause = isStore && (level ?? HIGHEST_LEVEL) >= HISTORY_LEVEL;
  const workload = drawWorkload(plan.workload, draw);
  const isPatient = workload.timeout * workload.retries > LONG_ABSENCE;
  const changes = [
    ...OTHER_CHANGES,
    ...(isPatient ? [...EXPIRIES, ...EXPIRIES] : []),
    ...(mayPause ? PAUSES : []),
  ];

  const faults: Fault[] = [];
  for (let at = START; at < DURATION - LONG_ABSENCE;) {
    const length = Math.floor((workload.timeout * draw.between('loss', 12, 20)) / 10);
    const round = [
      // Every client sends a write in time.
      fault(at, 'client-storm', { rate: 6_000_000 }, workload.timeout / 2),
      ...draw.pick('way', LOSSES)(at, length),
      ...draw.pick('change', changes)(at + length),
    ];
    faults.push(...round);
    const end = Math.max(at + length, ...round.map((one) => one.at + one.duration));
    at = end + draw.between('calm', 200, 400) * MILLISECOND;
  }

  const { forwardProposals, maxForwardHops, leaseReads, clockDriftBound } = plan.raft;
  const isFull = workload.kind === 'kv' && draw.chance('full state', 600_000);
  return withFaults(faults, {
    ...plan,
    members: plan.members.slice(0, 3),
    mixed: [level === undefined ? {} : { level }],
    raft: {
      ...CALM_RAFT,
      ...{ forwardProposals, maxForwardHops, leaseReads, clockDriftBound },
      ...(draw.chance('short queue', 300_000) && { maxUncommittedBytes: 2 * VALUE_BYTES }),
    },
    memberLimits: {
      ...(isFull && { maxStateBytes: draw.pick('values', [2, 3]) * VALUE_BYTES }),
      ...(isStore && draw.chance('few requests', 200_000) && { maxOpenRequests: 4 }),
    },
    turn: Math.min(plan.turn, MILLISECOND),
    network: CALM_NETWORK,
    disk: { ...CALM_DISK, crash: plan.disk.crash },
    // Many short runs find more than a few thorough ones, and other seeds test these.
    bytes: touchesDisk(faults),
    blackBox: false,
    workload,
    faults: [],
    duration: DURATION,
  });
}

/** Draws clients whose every write shows, if it is applied twice or against its answer. */
function drawWorkload(drawn: WorkloadPlan, draw: Draw): WorkloadPlan {
  const isStore = drawn.kind !== 'own';
  return {
    ...drawn,
    kind: isStore ? draw.pick('kind', ['kv', 'kv', 'kv', 'kv', 'locks'] as const) : 'own',
    clients: 12,
    // Callers that share a client also share requests.
    callers: draw.pick('callers', [1, 2, 3, 3, 4]),
    bursts: 500_000,
    rate: 30,
    keys: 4,
    skew: 0,
    mix: { get: 3, put: 3, cas: 1, delete: 2, expire: 0, batch: 1, increment: 4, transact: 1 },
    reads: { ...drawn.reads, stale: 0 },
    valueBytes: VALUE_BYTES,
    timeout: draw.pick('silence', [100, 150]) * MILLISECOND,
    // Some calls run out of time right after a refusal, and others outlast their session.
    retries: draw.pick('retries', [2, 4, 20, 20, 20, 20]),
    sessionTimeout: SESSION_TIMEOUT,
    // The driver hides each refusal of a request that the network has duplicated.
    duplicates: 0,
    readers: 0,
    visitors: 0,
    strangers: 0,
  };
}
