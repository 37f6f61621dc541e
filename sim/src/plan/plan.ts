/**
 * The plan of a run: everything that it will do, as plain JSON, decided by the seed before the run
 * starts. Times are integer microseconds of true time, and ratios are integers in parts per
 * million, since the text form of fractions could differ between engines.
 */

import type { RaftConfig } from '../../../packages/core/src/index.ts';
import type { ReplicaSettings } from '../../../packages/replica/src/index.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import type { PlannedCall } from './search.ts';
import type { TableLimits } from './table-limits.ts';

export interface NetworkKnobs {
  readonly latency: LatencyKnobs;
  /**
   * Each link's latency is multiplied by its own factor from [1/x, x]. x is in ppm, so 1_000_000
   * makes all links alike.
   */
  readonly asymmetry: number;
  readonly drop: number;
  readonly duplicate: number;
  /** Share (ppm) of messages that get an additional delay of up to `reorderWindow`. */
  readonly reorder: number;
  readonly reorderWindow: number;
  readonly corrupt: number;
  readonly truncate: number;
  /** The maximum of messages in transit per link. Beyond it a random one is dropped. */
  readonly capacity: number;
  /** The bits per second of each link in each direction. Default: no limit. */
  readonly bandwidth?: number | undefined;
  /**
   * The bytes that may wait for a link's bandwidth. Further messages are lost. Default: no limit.
   */
  readonly queueBytes?: number | undefined;
  /**
   * For programs (simulated Node services): whether TCP may deliver one small write in two reads.
   * Default: true.
   */
  readonly splitWrites?: boolean | undefined;
}

export interface DiskKnobs {
  readonly write: LatencyKnobs;
  readonly fsync: LatencyKnobs;
  readonly read: LatencyKnobs;
  /** Fate of unsynced data in a crash, as relative weights. */
  readonly crash: { readonly kept: number; readonly dropped: number; readonly torn: number };
}

export const WORKLOAD_KINDS = [
  'kv',
  'register',
  'ring',
  'expiry',
  'sketches',
  'locks',
  'own',
  'protocol',
  'programs',
  'none',
] as const;

/**
 * One call that a scenario lists in `workload.calls`: a command or query of a machine made with
 * `defineMachine`. Its input and caller are given as JSON.
 */
export interface WrittenCall {
  /** The client sends the call at this time, or later if its previous call has not ended. */
  readonly at: number;
  /** The index of the sending client, modulo the number of clients. Default: 0. */
  readonly client?: number | undefined;
  readonly f: string;
  readonly input?: unknown;
  readonly caller?: unknown;
  /** For a state machine class: the argument of `apply` or of `query`. */
  readonly command?: unknown;
  readonly query?: unknown;
  /** The idempotency key of a command. */
  readonly key?: string | undefined;
  /** Whether a call that has a key and no caller is a visitor's. Default: it is the server's. */
  readonly visitor?: true | undefined;
  /** The operator's token with which the server sends the key. Default: it has none. */
  readonly operator?: string | undefined;
  /** The consistency mode, if the call is a query. Default: random, by the weights in `reads`. */
  readonly mode?: keyof WorkloadPlan['reads'] | undefined;
}

export interface WorkloadPlan {
  /**
   * `ring`, `expiry`, `sketches` and `locks` exercise parts of the built-in state machine, each
   * with its own model (workloads/). `own` is a user's state machine, `protocol` a user's protocol
   * in place of Raft, and `programs` whole programs with their clients.
   */
  readonly kind: (typeof WORKLOAD_KINDS)[number];
  readonly clients: number;
  /** How many clients share one connection and session. Default: the run draws it. */
  readonly callers?: number;
  /** Operations per second, over all clients. */
  readonly rate: number;
  readonly keys: number;
  /** Share (ppm) of operations that use key 0. The others choose uniformly. */
  readonly skew: number;
  /** Relative weights of the operations, each of which may be 0. */
  readonly mix: {
    readonly get: number;
    readonly put: number;
    readonly cas: number;
    readonly delete: number;
    readonly expire: number;
    readonly batch: number;
    /** kv: counters. */
    readonly increment?: number | undefined;
    /** kv: a swap as a transaction with a guard. */
    readonly transact?: number | undefined;
    /** kv: any command of the store, on keys of its own. */
    readonly any?: number | undefined;
    /** expiry: sets and removes expiries. */
    readonly touch?: number | undefined;
    /** ring: adds nodes. sketches: adds elements. */
    readonly add?: number | undefined;
    /** ring: removes nodes. sketches: deletes whole ones. */
    readonly remove?: number | undefined;
    /** sketches: unions. */
    readonly merge?: number | undefined;
  };
  /** Relative weights of the operations of a user's system. Default: its workload decides. */
  readonly operations?: Readonly<Record<string, number>>;
  readonly reads: { readonly linearizable: number; readonly lease: number; readonly stale: number };
  readonly valueBytes: number;
  /**
   * For the key-value workload: the sizes in bytes of extra values, each of which is written once
   * and read back once, early in the run.
   */
  readonly largeValues?: readonly number[] | undefined;
  readonly timeout: number;
  /** A client gives up after one timeout and this many more. */
  readonly retries: number;
  /** Share (ppm) of writes in a session that the network delivers twice. */
  readonly duplicates: number;
  /**
   * Share (ppm) of clients without a session, whose writes are never repeated while their outcome
   * is unknown.
   */
  readonly sessionless: number;
  /** Share (ppm) of clients that only read. */
  readonly readers: number;
  /** Share (ppm) of clients that come and go. Default: 0. */
  readonly visitors?: number;
  /** Share (ppm) of clients that belong to another cluster, and are refused. Default: 0. */
  readonly strangers?: number;
  /** Share of the clients that are given one address, and must learn the others. */
  readonly newcomers?: number;
  /** Share of the operations with which all idle callers of the same client begin one too. */
  readonly bursts?: number;
  /** Share of the clients that stay with one member, whether it leads or not. */
  readonly sticky?: number;
  /** Share of the clients of the key-value store that also watch its keys. */
  readonly watchers?: number;
  readonly sessionTimeout: number;
  /** For programs: clients and faults slow down while a service is down, which extends the run. */
  readonly backoff?: boolean;
  /**
   * For simulated Node services: random faults last this many times longer, and the run's limit on
   * events is this many times higher. Clients slow down by half this factor. Default: 1.
   */
  readonly timeScale?: number;
  /**
   * For simulated Node services: faults start only after an operation has succeeded, or after this
   * much time.
   */
  readonly warmUp?: number;
  /**
   * For simulated Node services: the time limits for recovery start this long after the last fault
   * has ended.
   */
  readonly grace?: number;
  /** For a protocol: the share of the operations, in ppm, that begin at a random member. */
  readonly roaming?: number;
  /** For a `defineMachine` machine: a fixed list of calls to send instead of random ones. */
  readonly calls?: readonly WrittenCall[];
}

/** A fault that begins at `at` and is healed after `duration`. A duration of 0 means no healing. */
export interface FaultPlan {
  /**
   * Unique within the plan. Shrinking removes faults by id, and their random draws depend on it.
   */
  readonly id: number;
  readonly at: number;
  readonly duration: number;
  /** The name of a fault in faults/. */
  readonly fault: string;
  /**
   * In the form of that fault's schema. A target may be a word such as `leader`, which is resolved
   * when the fault begins.
   */
  readonly parameters: Readonly<Record<string, unknown>>;
  /** For a protocol: the fault waits from `at` on for this step, and lasts `duration` from then. */
  readonly trigger?: Trigger;
}

/** A step of a protocol's member. Exactly one of `reached`, `sent` and `received` is given. */
export interface Trigger {
  readonly reached?: string | undefined;
  readonly sent?: string | undefined;
  readonly received?: string | undefined;
  /** Only the steps of this member count. */
  readonly by?: string | undefined;
  /** The number of such steps that pass first. */
  readonly skip?: number | undefined;
  /** The longest wait, in µs. */
  readonly within?: number | undefined;
  /** The time from the step to the fault, in µs. */
  readonly delay?: number | undefined;
  /** Heals the faults of earlier triggers, so that one outage follows another without a gap. */
  readonly heals?: boolean | undefined;
}

export interface MemberPlan {
  readonly name: string;
  readonly learner: boolean;
  /** Members with a higher priority are preferred as leader. Default: 0. */
  readonly priority?: number;
  readonly clock: { readonly offset: number; readonly drift: number };
  /**
   * The terms of the entries in its initial log (for the paper's figures), or null for an empty
   * log.
   */
  readonly log: readonly number[] | null;
  readonly term: number;
}

/** Settings that may differ between members of one cluster. */
export type MixedSettings = Partial<
  Pick<RaftConfig, 'electionTimeoutMin' | 'electionTimeoutMax' | 'leaseReads'>
> & {
  /**
   * The feature level that this version of the software supports; default: that of this build. A
   * level below the floor holds only for a member's first start.
   */
  readonly level?: number;
};

export const RACE_KINDS = ['twice', 'pair', 'users', 'last', 'retry', 'job'] as const;

/**
 * Says what is sent together: one step twice; a step and the next one; the same step of two users,
 * also when only one item is left; a step whose answer was lost and its retry; or a step and the
 * job that an earlier request has set off.
 */
export type RaceKind = (typeof RACE_KINDS)[number];

/** Names one race of a search. */
export interface RacePlan {
  readonly kind: RaceKind;
  /** From 1, in the order in which the client's steps were first seen. */
  readonly step: number;
  /** For a pair of steps that are not neighbours: the position of the later one. */
  readonly partner?: number | undefined;
  /**
   * In a finding, this says which order failed, from 1. A run ignores it, and tries all orders of
   * the race.
   */
  readonly order?: number | undefined;
  /** Runs all earlier races too, so that the run is the beginning of the whole search. */
  readonly afterOthers?: boolean | undefined;
}

/** The archive of the log, and its object store. */
export interface ArchivePlan {
  readonly interval: number;
  readonly backupEvery: number;
  readonly retention: number;
  /** The longest time that a request takes to the store, and its answer back. */
  readonly latency: number;
  /** The share of the requests that fail, and that of the time for which all do. */
  readonly failures: number;
  readonly downtime: number;
  /** The most names in one listing. */
  readonly pageSize: number;
  /** Each outage refuses one of these kinds of requests. Default: all. */
  readonly refuses?: readonly ('all' | 'writes' | 'reads' | 'deletions')[];
  /** A lifecycle rule removes objects of this age, in any order. Default: 0, for no such rule. */
  readonly expireAfter?: number;
  /**
   * The size of each forward jump of the store's clock. Applies only if members' clocks are exact.
   */
  readonly clockJump?: number;
  /** How many backups to keep, as with a real member's `--backup-keep`. Default: 1. */
  readonly keep?: number;
}

export const STEADY_LOADS = ['writes', 'scans', 'none'] as const;

export interface Plan {
  readonly version: 1;
  readonly scenario: string;
  readonly seed: string;
  /** The expanded seed, on which all random draws of the run depend. */
  readonly root: readonly [number, number, number, number];
  /** Fault classes that the seed has enabled. */
  readonly swarm: readonly string[];
  readonly members: readonly MemberPlan[];
  readonly raft: RaftConfig;
  /**
   * Settings are changed member by member: each boot of a member uses the next of these, in
   * addition to `raft`.
   */
  readonly mixed?: readonly MixedSettings[];
  readonly snapshot: ReplicaSettings['snapshot'];
  /** What each member accepts from clients. Default: more than any run needs. */
  readonly memberLimits?: { readonly maxStateBytes?: number; readonly maxOpenRequests?: number };
  /** With tables: the sizes of pages, caches and steps of work. Default: those of a real member. */
  readonly tables?: TableLimits;
  /**
   * The longest turn. Like the production node, members collect inputs for a random time up to
   * this, and handle them together. With 0 each input is handled at once, which covers orders that
   * a turn hides.
   */
  readonly turn: number;
  /**
   * Keeps the members' state on disk; with `mixed` each boot draws whether it does. Default: in
   * memory.
   */
  readonly state?: 'disk' | 'mixed';
  /** The first configuration binds no id to a disk, so the first leader has to. */
  readonly unbound?: boolean;
  /** Operators add `force` to their changes of members, so the leader begins unsafe ones too. */
  readonly force?: boolean;
  readonly archive?: ArchivePlan;
  /** Encodes messages as frames and stores bytes on simulated disks, instead of passing objects. */
  readonly bytes: boolean;
  readonly network: NetworkKnobs;
  readonly disk: DiskKnobs;
  readonly workload: WorkloadPlan;
  readonly faults: readonly FaultPlan[];
  readonly duration: number;
  /** Whether the liveness phase follows. */
  readonly liveness: boolean;
  /** Whether a drill follows the liveness phase (raft/drill). */
  readonly drill?: boolean;
  /**
   * Adds this load to that of the clients, checks that no temporary state lasts (raft/steady), and
   * ends the faults before `duration` once nothing is pending.
   */
  readonly steady?: (typeof STEADY_LOADS)[number];
  /** Clocks drift further than leases assume, so lease reads need not be linearizable. */
  readonly beyondDriftBound: boolean;
  /** Also checks the whole history for linearizability by search. */
  readonly blackBox: boolean;
  /**
   * For a user's machine. With `sampled`, states are compared only at restores and at the end, and
   * the rules about Raft are left out. With `all`, even a large state is checked after every command.
   * Default: the checks of a large state are spaced by its size. See run/sampled.ts.
   */
  readonly checks?: 'sampled' | 'all';
  /**
   * Stores are read back after every batch, and caches are compared with their data after every
   * entry. The events stay the same. Default: both happen at intervals, which is faster.
   */
  readonly audits?: 'all';
  readonly limits: {
    readonly maxEvents: number;
    readonly maxSimulatedTime: number;
    readonly livelock: number;
  };
  /**
   * Steps (schedule/step.ts) that are executed one after another, in place of the plan's faults and
   * workload.
   */
  readonly schedule?: readonly string[];
  /**
   * Makes the seed a search: many short runs, in which the search picks each delivery, tick and
   * crash, replace the usual run in simulated time. The plan's faults and conditions then apply
   * only if the protocol cannot be searched. If the plan also has a `schedule`, this field only
   * records that a search found it.
   */
  readonly search?: 'steps';
  /**
   * If set, each member is only a Raft core. The run has no state machine, storage engine or
   * clients (see bare/).
   */
  readonly bare?: true;
  /**
   * @internal A scenario with `bare: true`. If it is set, the seed runs several clusters in a row,
   * and generates each from this scenario. The other fields of this object describe the first
   * cluster.
   */
  readonly series?: object;
  /**
   * For a protocol: the day on which its clocks start, such as 2027-01-01. Operations, requests and
   * clients are then numbered as in a deployment.
   */
  readonly date?: string;
  /** With tables: steps that run without a cluster, in place of workload and faults. */
  readonly calls?: readonly PlannedCall[];
  /** For programs: a search for races takes the place of workload and faults. */
  readonly races?: 'all' | RacePlan;
  /** Limits a search for races to those in which the step with this name takes part. */
  readonly raceStep?: string;
  readonly expect: 'pass' | { readonly violation: string };
}
