/**
 * The schema of scenario files: the cluster, the conditions, the workload, faults in order, and the
 * parts to draw from the seed. Unknown keys are errors. Its output (`Scenario`) holds integers in
 * the plan's units. Fields that a file leaves out stay absent, and draw-plan.ts fills them in.
 */

import { z } from 'zod';
import { knobFields, latencySchema } from '../faults/network.ts';
import { MEMBER_NAME } from '../faults/target.ts';
import { RACE_KINDS, STEADY_LOADS, WORKLOAD_KINDS } from '../plan/plan.ts';
import { FUTURE_LEVEL } from '../plan/settings.ts';
import { TABLE_LIMITS } from '../plan/table-limits.ts';
import { MAX_MEMBERS } from '../protocol/roster.ts';
import { range } from '../time/range.ts';
import { drift, duration, factor, ratio } from '../time/units.ts';
import type { FaultLineInput } from './fault-input.ts';
import { type FaultLine, faultLine, type WrittenLine } from './fault-line.ts';

const name = z.string().regex(MEMBER_NAME, 'expected a member: n1, n2, ...');
const terms = z.array(z.int().min(1)).max(1_000);
const weight = z.int().min(0).max(1_000);

/** Raft's settings take whole milliseconds: `150` or `150ms`. */
function milliseconds() {
  return z.union([
    z.int().min(1).max(3_600_000),
    duration().transform((micros) => Math.round(micros / 1000)),
  ]);
}

const raftSchema = z.strictObject({
  /** Drawn from [shortest, longest] for each wait. */
  electionTimeout: z
    .union(
      [
        z.tuple([milliseconds(), milliseconds()]),
        range().transform(
          (ends) => ends.map((micros) => Math.round(micros / 1000)) as [number, number],
        ),
      ],
      { error: 'expected the shortest and the longest timeout, as a list of two numbers' },
    )
    .optional(),
  heartbeatInterval: milliseconds().optional(),
  preVote: z.boolean().optional(),
  checkQuorum: z.boolean().optional(),
  leaseReads: z.boolean().optional(),
  clockDriftBound: ratio().optional(),
  maxInflightMessages: z.int().min(1).optional(),
  maxInflightBytes: z.int().min(1).optional(),
  maxAppendEntries: z.int().min(1).optional(),
  maxAppendBytes: z.int().min(1).optional(),
  maxEntryBytes: z.int().min(1).optional(),
  maxUncommittedBytes: z.int().min(1).optional(),
  maxLogBytes: z.int().min(1).optional(),
  snapshotChunkBytes: z.int().min(1).optional(),
  autoPromote: z.boolean().optional(),
  forwardProposals: z.boolean().optional(),
  maxForwardHops: z.int().min(0).optional(),
  transferTimeout: milliseconds().optional(),
});

/** A page holds lengths and counts in 15 bits. */
const MAX_TABLE_LIMIT = 32_767;

const clusterSchema = z.strictObject({
  voters: z.int().min(1).max(MAX_MEMBERS).optional(),
  learners: z.int().min(0).max(15).optional(),
  raft: raftSchema.optional(),
  /**
   * Settings or software versions are changed member by member: each start of a member uses the
   * next of these, in addition to `raft`. `level` is the feature level that its version supports: 6
   * is this version, and 7 a future one. A lower level is an old release, which a member runs only
   * until its first restart.
   */
  mixed: z
    .array(
      raftSchema
        .pick({ electionTimeout: true, leaseReads: true })
        .extend({ level: z.int().min(1).max(FUTURE_LEVEL).optional() }),
    )
    .min(1)
    .max(10)
    .optional(),
  snapshot: z
    .strictObject({
      everyEntries: z.int().min(1).optional(),
      everyBytes: z.int().min(1).optional(),
      keep: z.int().min(0).optional(),
      mostBytes: z.int().min(1).optional(),
      keepBytes: z.int().min(0).optional(),
      storedBytes: z.int().min(0).optional(),
    })
    .optional(),
  /** What each member accepts from clients. */
  limits: z
    .strictObject({
      maxStateBytes: z.int().min(1).optional(),
      maxOpenRequests: z.int().min(1).optional(),
    })
    .optional(),
  /** With tables: the sizes of pages, caches and steps of work. With it, the seed draws none. */
  tables: z
    .strictObject(
      Object.fromEntries(
        Object.entries(TABLE_LIMITS).map(([limit, [least]]) => [
          limit,
          z.int().min(least).max(MAX_TABLE_LIMIT).optional(),
        ]),
      ),
    )
    .optional(),
  /**
   * Members work in turns, like the production node: inputs that arrive within up to this long are
   * handled together.
   */
  turn: duration().optional(),
  /** Where members keep their state. With `mixed`, each start of a member chooses again. */
  state: z.enum(['memory', 'disk', 'mixed']).optional(),
  /**
   * No id is bound to a disk yet, as when a cluster is created from a list of addresses; the leader
   * binds each member when it hears from it.
   */
  unbound: z.boolean().optional(),
  /** Operators add `force` to their changes of members. */
  force: z.boolean().optional(),
  /** Terms of the entries in a member's initial log: `n1: [1, 1, 4]`. */
  logs: z.record(name, terms).optional(),
  /** A member's initial currentTerm; default: the term of its last entry. */
  terms: z.record(name, z.int().min(0)).optional(),
  /** Members with a higher priority are preferred as leader; default: 0. */
  priorities: z.record(name, z.int().min(0).max(1_000)).optional(),
});

const networkSchema = z.strictObject({
  ...knobFields,
  /** Each link's latency is multiplied by its own factor from [1/x, x]. */
  asymmetry: factor().optional(),
  /** For programs: whether TCP may deliver one small write in two reads. Default: true. */
  splitWrites: z.boolean().optional(),
});

const diskSchema = z.strictObject({
  write: latencySchema.optional(),
  fsync: latencySchema.optional(),
  read: latencySchema.optional(),
  crash: z.strictObject({ kept: weight, dropped: weight, torn: weight }).optional(),
});

const archiveSchema = z.strictObject({
  interval: duration().optional(),
  backupEvery: duration().optional(),
  retention: duration().optional(),
  latency: duration().optional(),
  failures: ratio().optional(),
  downtime: ratio().optional(),
  pageSize: z.int().min(1).optional(),
  refuses: z
    .array(z.enum(['all', 'writes', 'reads', 'deletions']))
    .min(1)
    .optional(),
  expireAfter: duration().optional(),
  clockJump: duration().optional(),
  keep: z.int().min(0).optional(),
});

export const storeMixSchema = z.object({
  get: weight.default(0),
  put: weight.default(0),
  cas: weight.default(0),
  delete: weight.default(0),
  expire: weight.default(0),
  batch: weight.default(0),
  increment: weight.optional(),
  transact: weight.optional(),
  any: weight.optional(),
  touch: weight.optional(),
  add: weight.optional(),
  remove: weight.optional(),
  merge: weight.optional(),
});

const workloadSchema = z.strictObject({
  kind: z.enum(WORKLOAD_KINDS).optional(),
  clients: z.int().min(0).max(1_000).optional(),
  /** How many clients share one connection and session; by default the seed decides. */
  callers: z.int().min(1).max(1_000).optional(),
  /** Operations per second, over all clients. */
  rate: z.int().min(0).max(100_000).optional(),
  keys: z.int().min(1).max(1_000_000).optional(),
  /** Share of the operations that use one key. */
  skew: ratio().optional(),
  /**
   * The mix may also name the operations of a user's system, which mix.ts moves to `operations`.
   */
  mix: storeMixSchema.catchall(weight).optional(),
  /**
   * The weights of the operations of a user's system. Unlike in `mix`, a name such as `get` is
   * never taken for an operation of the built-in key-value store.
   */
  operations: z.record(z.string(), weight).optional(),
  reads: z
    .strictObject({
      linearizable: weight.default(0),
      lease: weight.default(0),
      stale: weight.default(0),
    })
    .optional(),
  valueBytes: z.int().min(0).max(1_000_000).optional(),
  /** The sizes of values that are written and read once each, early in the run. */
  largeValues: z.array(z.int().min(1).max(8_388_608)).max(20).optional(),
  timeout: duration().optional(),
  retries: z.int().min(0).max(1_000).optional(),
  duplicates: ratio().optional(),
  sessionless: ratio().optional(),
  visitors: ratio().optional(),
  strangers: ratio().optional(),
  newcomers: ratio().optional(),
  /** Share of the operations with which all idle callers of the same client begin one too. */
  bursts: ratio().optional(),
  /** Share of the clients that stay with one member, whether it leads or not. */
  sticky: ratio().optional(),
  watchers: ratio().optional(),
  readers: ratio().optional(),
  /** For programs: clients and faults slow down while a service is down. */
  backoff: z.boolean().optional(),
  /**
   * For programs: random faults start later and last longer by this factor, and the run's default
   * duration grows by it too. Clients also slow down.
   */
  timeScale: z.int().min(1).max(100).optional(),
  /**
   * For programs: faults begin once an operation has succeeded, or after this time at the latest.
   */
  warmUp: duration().optional(),
  /**
   * For programs: extra time to recover after the last fault. The time limits for recovery start
   * only when it has passed.
   */
  grace: duration().optional(),
  /** For a protocol: share of the operations that begin at a random member. */
  roaming: ratio().optional(),
  sessionTimeout: duration().optional(),
  /** For a user's machine: a fixed list of calls to send instead of random ones. */
  calls: z
    .array(
      z.strictObject({
        at: duration().default(0),
        client: z.int().min(0).optional(),
        f: z.string(),
        input: z.unknown().optional(),
        caller: z.unknown().optional(),
        command: z.unknown().optional(),
        query: z.unknown().optional(),
        key: z.string().optional(),
        visitor: z.literal(true).optional(),
        operator: z.string().optional(),
        mode: z.enum(['linearizable', 'lease', 'stale']).optional(),
      }),
    )
    .max(100_000)
    .optional(),
  /** Duration of the safety phase, before the check of liveness. */
  for: duration().optional(),
});

/**
 * Parts that can be left to the seed. `cluster` draws the number of members; `raft` its settings.
 */
export const SWARM_GROUPS = [
  'cluster',
  'network',
  'partition',
  'process',
  'clock',
  'disk',
  'raft',
  'membership',
  'clients',
] as const;
export type SwarmGroup = (typeof SWARM_GROUPS)[number];

/**
 * Any step may set its random `seed` and a `skew`. The skew is the difference in ms between the
 * clock that a handler reads with `Date` and the `time` that the handler is passed.
 */
const ambient = { seed: z.int().optional(), skew: z.int().min(-1e12).max(1e12).optional() };
const json = z.unknown().optional();
/** A wait is in ms, up to a hundred years. */
const callSchema = z.union(
  [
    z.strictObject({
      f: z.string(),
      input: json,
      caller: json,
      client: z.int().min(0).optional(),
      ...ambient,
    }),
    z.strictObject({
      effect: z.string(),
      result: json,
      fails: z.literal(true).optional(),
      retryAfter: z.number().optional(),
      final: z.boolean().optional(),
      abandons: z.literal(true).optional(),
      ...ambient,
    }),
    z.strictObject({ wait: z.int().min(0).max(3.2e12), ...ambient }),
    z.strictObject({ upgrade: z.literal(true), ...ambient }),
  ],
  { error: 'expected { f, input, caller }, { effect, result }, { wait: ms } or { upgrade: true }' },
);

/**
 * Dates are limited because request ids are derived from the time since 2026 (protocol/ids.ts),
 * which works for only 69 years.
 */
const EXPECTED_DATE = 'expected a day from 2026 to 2089, such as 2027-01-01';

const NO_CLOCK_BEHIND =
  'an offset cannot be negative, since it moves a monotonic clock: give the other members a positive offset instead. To set a date back, use the fault { wall-clock-step: n1, by: -200ms }';

export const scenarioSchema = z.strictObject({
  name: z.string().min(1),
  story: z.string().min(1).optional(),
  /** The seeds under which the story happens. Tests run these unless they name others. */
  seeds: z
    .array(
      z
        .union([z.int().min(0), z.string().min(1)], {
          error: 'expected a whole number or a string',
        })
        .transform(String),
    )
    .min(1)
    .optional(),
  /** What this scenario need not test: the name that the verdict prints, and the reason. */
  waive: z
    .record(z.string(), z.string().regex(/\S/, 'expected the reason for the waiver, as a string'))
    .optional(),
  cluster: clusterSchema.default({}),
  network: networkSchema.default({}),
  disk: diskSchema.default({}),
  clocks: z
    .record(
      name,
      z.strictObject({
        offset: duration(1, NO_CLOCK_BEHIND).default(0),
        drift: drift().default(0),
      }),
    )
    .default({}),
  /** Members archive their log (see ArchivePlan). The seed draws the settings that are left out. */
  archive: archiveSchema.optional(),
  workload: workloadSchema.default({}),
  faults: z.array(faultLine()).default([]),
  /** Replaces time, faults and workload by single steps. */
  schedule: z.array(z.string()).max(100_000).optional(),
  /**
   * How each seed runs. `time` (the default) is one run in simulated time. `steps` is a search over
   * many short runs, which picks each delivery, tick and crash. For a protocol whose scenario has
   * only `swarm: all`, each seed picks one of the two.
   */
  search: z.enum(['steps', 'time']).optional(),
  /**
   * Members are Raft cores without replica, store or clients, which is much faster. If `swarm`
   * randomizes the scenario, each seed runs many such clusters, one after another.
   */
  bare: z.boolean().optional(),
  /** The day on which clocks start (see Plan.date). Scenarios with `swarm` get a default. */
  date: z.iso
    .date({ error: EXPECTED_DATE, abort: true })
    .refine((date) => date >= '2026' && date < '2090', { error: EXPECTED_DATE })
    .optional(),
  /** With tables: steps that run without a cluster, in place of workload and faults. */
  calls: z.array(callSchema).max(100_000).optional(),
  /** For programs: a search for races takes the place of workload and faults. */
  races: z
    .union([
      z.literal('all'),
      z.strictObject({
        kind: z.enum(RACE_KINDS),
        step: z.int().min(1),
        partner: z.int().min(1).optional(),
        order: z.int().min(1).optional(),
        afterOthers: z.boolean().optional(),
      }),
    ])
    .optional(),
  /** Limits `races` to those in which the step with this name takes part. */
  raceStep: z.string().optional(),
  /** `machine` draws only what can break a state machine (machine.ts). */
  swarm: z
    .union([z.enum(['all', 'none', 'machine']), z.array(z.enum(SWARM_GROUPS))])
    .default('none')
    .transform((written): readonly (SwarmGroup | 'machine')[] => {
      if (written === 'machine') return [written];
      return written === 'all' ? SWARM_GROUPS : written === 'none' ? [] : written;
    }),
  /**
   * Encodes messages as frames and stores bytes on simulated disks, instead of passing objects; by
   * default the seed decides.
   */
  bytes: z.boolean().optional(),
  /** Also checks the whole history for linearizability by search; by default the seed decides. */
  blackBox: z.boolean().optional(),
  /** For a user's machine (see Plan). Default: `sampled` with `swarm: machine`, or else `all`. */
  checks: z.enum(['all', 'sampled']).optional(),
  /** Checks the members' stores and caches after every change, and not only at intervals. */
  audits: z.literal('all').optional(),
  /** Checks afterwards that a healed majority works again. */
  liveness: z.boolean().default(true),
  /**
   * After the liveness phase, a drill heals all members, and demands that every request succeeds
   * under load.
   */
  drill: z.boolean().optional(),
  /**
   * Adds this load, checks that no temporary state lasts (L10), and ends the faults once nothing is
   * pending. With `drawn` and `swarm: all`, the seed draws a state, and faults that cause it.
   */
  steady: z.enum([...STEADY_LOADS, 'drawn']).optional(),
  /** The seed draws the cluster, the workload and the faults that bring this situation about. */
  situation: z.enum(['in-doubt']).optional(),
  expect: z
    .union(
      [
        z.literal('pass'),
        z.string().regex(/^violation \S.*$/, 'expected pass, or the word violation and a rule'),
      ],
      {
        error: 'expected pass, or the word violation and a rule',
      },
    )
    .default('pass')
    .transform((written) =>
      written === 'pass' ? ('pass' as const) : { violation: written.slice('violation '.length) },
    ),
});

/** A scenario as people write it, in YAML, JSON or TypeScript. */
export type ScenarioInput = Omit<z.input<typeof scenarioSchema>, 'faults'> & {
  readonly faults?: readonly FaultLineInput[];
};
/** A valid scenario, in the plan's units. */
export type Scenario = Omit<z.output<typeof scenarioSchema>, 'faults' | 'workload'> & {
  readonly workload: Omit<z.output<typeof workloadSchema>, 'mix'> & {
    mix?: z.output<typeof storeMixSchema> | undefined;
  };
  /** The faults after expanding repeats and lists, with every range at its lower bound. */
  readonly faults: readonly FaultLine[];
  /**
   * @internal The unexpanded lines of `faults:`. They are kept only if some have a range such as
   * `1s..3s`, from which each seed draws its own value.
   */
  readonly ranged?: readonly WrittenLine[];
};
