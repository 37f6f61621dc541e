/** Builds the components of a replica from its options. */

import { type Configuration, type MemberId, Raft } from '../../core/src/index.ts';
import { Archiver } from './archive/archiver.ts';
import { type ClientOptions, Clients } from './clients/clients.ts';
import { StateLimits } from './clients/state-limits.ts';
import type { ArchiveOptions } from './contract/archive.ts';
import { replaysUsersCode } from './contract/classes.ts';
import { HIGHEST_LEVEL } from './contract/levels.ts';
import type { ProcessFacts, StateLimit } from './contract/messages.ts';
import type {
  RecoveredMember,
  ReplayLog,
  RowStore,
  Store,
  Tracer,
  Transport,
  VerdictStore,
} from './contract/ports.ts';
import { PRODUCTION, type ReplicaSettings, type RowsPolicy } from './contract/settings.ts';
import { Tables } from './evaluation/tables.ts';
import { GracefulStop } from './graceful-stop.ts';
import { AcceptOrder } from './guards/accept-order.ts';
import { hasCheckableRows } from './guards/comparable.ts';
import { Replacement } from './guards/replacement.ts';
import { ReplayCheck } from './guards/replay-check.ts';
import { RowRepair } from './guards/row-repair.ts';
import { StateComparison } from './guards/state-comparison.ts';
import { Verdicts } from './guards/verdicts.ts';
import { Lag } from './lag.ts';
import { Member } from './member.ts';
import { Bootstrap } from './membership/bootstrap.ts';
import { EarlyProposals } from './membership/early-proposals.ts';
import { IndexJump } from './membership/index-jump.ts';
import { KnownPeers } from './membership/known-peers.ts';
import { RaiseLevel } from './membership/raise-level.ts';
import { PeriodicTasks } from './periodic-tasks.ts';
import type { Capacity } from './rows/capacity.ts';
import { StateOnDisk } from './rows/state-on-disk.ts';
import { ClusterTime } from './sessions/cluster-time.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { ReplicatedState } from './state/state.ts';

export interface RowsOptions extends Partial<RowsPolicy> {
  readonly store: RowStore;
  readonly isUsed: boolean;
}

/**
 * Everything that a driver gives to a replica. No option turns a mechanism off, so a member behaves
 * alike in every driver.
 */
export interface ReplicaOptions extends ClientOptions, Omit<ReplicaSettings, 'rows'> {
  readonly id: MemberId;
  readonly recovered: RecoveredMember;
  /**
   * Four 32-bit words, new at each boot. The core draws random numbers from them, and snapshots are
   * named after them.
   */
  readonly seed: readonly [number, number, number, number];
  readonly at: number;
  readonly transport: Transport;
  readonly store: Store;
  /**
   * The rows of a state on disk. With `isUsed`, the state is kept there, which needs
   * `machine.disk`. Otherwise it moves into memory, and the rows are deleted once a snapshot has
   * replaced them. Default: the state is and was in memory.
   */
  readonly rows?: RowsOptions;
  readonly tracer?: Tracer;
  /**
   * Above this size of the state (`machine.size`, bytes), commands that may make it larger are
   * refused.
   */
  readonly maxStateBytes: number;
  /** The same limit for `machine.heapBytes`. */
  readonly maxHeapBytes: number;
  /** While this returns true, a leader treats the state as being at its limit. */
  readonly isDiskNearlyFull: () => boolean;
  /** The member stops (STATE_TOO_LARGE) instead of loading a larger state. */
  readonly capacity: Capacity;
  /**
   * Returns the facts that this member announces to its peers, given the configuration in the log
   * at the start. The replica adds its limit and its machine.
   */
  readonly facts: (logged: Configuration) => Omit<ProcessFacts, 'limit' | 'machine'>;
  /** The highest feature level of this build; other values simulate an older or a newer one. */
  readonly highestLevel?: number;
  /** The date in ms since 1970. */
  readonly wallClock: () => number;
  readonly verdicts: VerdictStore;
  /**
   * Called once, if a replay runs the user's code. The member stops if a replay differs from what
   * it has recorded there.
   */
  readonly openReplayLog: () => ReplayLog;
  /** The ids of entries whose commands are not run. */
  readonly skipEntries: readonly string[];
  /** Archives the log. */
  readonly archive?: ArchiveOptions | undefined;
}

export interface Components {
  readonly member: Member;
  readonly peers: KnownPeers;
  readonly jump: IndexJump;
  readonly snapshots: Snapshots;
  readonly raiseLevel: RaiseLevel;
  readonly early: EarlyProposals;
  readonly limits: StateLimits;
  readonly tables: Tables | null;
  readonly clients: Clients;
  readonly bootstrap: Bootstrap;
  readonly tasks: PeriodicTasks;
  readonly replay: ReplayCheck | null;
  readonly comparison: StateComparison;
  /** Present if keys or tables are on disk. */
  readonly repair: RowRepair | null;
  readonly replacement: Replacement;
  readonly verdicts: Verdicts;
  readonly acceptOrder: AcceptOrder;
  readonly archiver: Archiver | null;
  readonly lag: Lag;
  readonly stop: GracefulStop;
}

export function settingsIn(options: ReplicaOptions): ReplicaSettings {
  const { raft, snapshot, maxOpenRequests, raiseLevelAfter, effectGrace } = options;
  const { store: _, isUsed: __, ...rows }: Partial<RowsOptions> = options.rows ?? {};
  return {
    raft,
    snapshot,
    rows: { ...PRODUCTION.rows, ...rows },
    maxOpenRequests,
    raiseLevelAfter,
    effectGrace,
  };
}

export function createComponents(options: ReplicaOptions): Components {
  const { id, raft: config, recovered, seed, at } = options;
  const { highestLevel = HIGHEST_LEVEL } = options;

  const raft = new Raft({ id, config, recovered: recovered.core, seed, at });
  const facts = { ...options.facts(raft.configuration), limit: announcedLimit(options) };
  const peers = new KnownPeers(id, highestLevel, facts, () => raft.configuration);
  const { machine } = options;
  if (machine.machineInfo !== undefined) peers.setMachine(machine.machineInfo);
  const member = createMember(options, raft, highestLevel);

  const jump = new IndexJump(member, recovered);
  const snapshots = createSnapshots(options, member, jump);
  const archiver = createArchiver(options, member, jump);
  snapshots.compaction.archiver = archiver;

  const raiseLevel = new RaiseLevel(member, peers, options.raiseLevelAfter, archiver);
  raiseLevel.reconsider(at);
  const limit = { bytes: options.maxStateBytes, heapBytes: options.maxHeapBytes };
  const limits = new StateLimits(member, peers, limit, options.isDiskNearlyFull);
  const tables = createTables(options, { member, peers, snapshots, jump, raiseLevel, limits });
  const clients = new Clients(member, snapshots, options, raiseLevel, limits, jump, peers, tables);

  const bootstrap = new Bootstrap(id, recovered, config.heartbeatInterval, at, member);
  const { incarnation } = recovered;
  const tasks = new PeriodicTasks(member, snapshots, bootstrap, incarnation, raiseLevel, jump);

  const replay = replaysUsersCode(machine)
    ? new ReplayCheck(member, machine, options.openReplayLog())
    : null;
  const { disk } = member.state;
  const replacement = new Replacement(member, snapshots, jump);
  const repair = disk?.isCheckable ? new RowRepair(member, snapshots, replacement) : null;
  const comparison = new StateComparison(
    member,
    machine,
    peers,
    snapshots,
    replay,
    repair,
    replacement,
  );
  if (disk !== null) {
    disk.onCorruption = (mayBeStray): void => {
      repair?.onCorruption(mayBeStray);
      comparison.onCorruption();
      member.tracer?.onCorruption?.();
    };
  }

  return {
    member,
    peers,
    jump,
    snapshots,
    raiseLevel,
    early: new EarlyProposals(member, raiseLevel, jump),
    limits,
    tables,
    clients,
    bootstrap,
    tasks,
    replay,
    comparison,
    repair,
    replacement,
    verdicts: new Verdicts(member, comparison.dispute, repair, options.verdicts),
    acceptOrder: new AcceptOrder(member, options.verdicts, comparison, repair),
    archiver,
    lag: new Lag(member, () => clients.onLag()),
    stop: new GracefulStop({ member, peers, snapshots, clients, archiver, jump, tables }, machine),
  };
}

/** A state on disk takes little of the heap, whatever the same state takes of a peer's. */
function announcedLimit({ maxStateBytes, maxHeapBytes, rows }: ReplicaOptions): StateLimit {
  return {
    bytes: encodableLimit(maxStateBytes),
    heapBytes: encodableLimit(rows?.isUsed ? Infinity : maxHeapBytes),
  };
}

/** Rounds a limit to a safe integer for the wire. NaN, like Infinity, means no limit. */
function encodableLimit(limit: number): number {
  return limit < Number.MAX_SAFE_INTEGER ? Math.max(0, Math.floor(limit)) : Number.MAX_SAFE_INTEGER;
}

function createArchiver(options: ReplicaOptions, member: Member, jump: IndexJump): Archiver | null {
  const { archive, machine, wallClock, recovered } = options;
  if (archive === undefined) return null;
  const { incarnation } = recovered;
  const base = recovered.core.snapshot?.lastIncludedIndex ?? 0;
  const kept = recovered.core.entries.filter(({ index }) => index <= base);
  // A repaired log may end with entries that were overwritten before the rows were saved.
  const isCommitted = kept.at(-1)?.term === recovered.core.snapshot?.lastIncludedTerm;
  return new Archiver(
    member,
    { ...archive, machine, incarnation, wallClock, jump },
    isCommitted ? kept : [],
  );
}

function createMember(options: ReplicaOptions, raft: Raft, highestLevel: number): Member {
  const { raft: config, recovered, at, machine, transport, store, tracer, rows } = options;
  const { configuration, snapshot } = recovered.core;

  const saved = recovered.rows?.saved ?? null;
  const isUnusable = recovered.rows?.isUnusable;
  const disk = rows?.isUsed
    ? new StateOnDisk(rows.store, machine.disk!, saved, rows, isUnusable)
    : null;
  if (disk !== null) disk.isCheckable = hasCheckableRows(machine);
  const time = new ClusterTime(at);
  const state = new ReplicatedState(machine, time, configuration, tracer, highestLevel, disk);
  const member = new Member(raft, config, state, transport, store, tracer, at);
  member.seed = options.seed;

  state.capacity = options.capacity;
  state.skipped = options.skipEntries;
  state.isBootstrapDoubted = snapshot === null && !member.hasInitialConfiguration;
  if (disk !== null && saved !== null) state.resume(recovered.rows!, at);
  return member;
}

function createTables(
  { machine: { evaluation: machine, machineInfo: info }, wallClock, effectGrace }: ReplicaOptions,
  {
    member,
    peers,
    snapshots,
    jump,
    raiseLevel,
    limits,
  }: Pick<Components, 'member' | 'peers' | 'snapshots' | 'jump' | 'raiseLevel' | 'limits'>,
): Tables | null {
  if (machine === undefined || info === undefined) return null;
  const isFull = (): boolean => limits.fullMember !== 0;
  const freeBytes = (): number => limits.freeBytes;
  return new Tables(member, {
    machine,
    info,
    peers,
    snapshots,
    jump,
    raiseLevel,
    wallClock,
    effectGrace,
    isFull,
    freeBytes,
  });
}

function createSnapshots(options: ReplicaOptions, member: Member, jump: IndexJump): Snapshots {
  const { id, seed, recovered, rows, machine } = options;
  const boot = `${id}-${seed.map((word) => (word >>> 0).toString(16)).join('-')}`;
  const snapshots = new Snapshots(member, options.snapshot, boot, recovered.core.snapshot, jump);
  if (recovered.replacedSnapshot !== undefined) snapshots.inherit(recovered.replacedSnapshot);

  const saved = recovered.rows?.saved ?? null;
  if (rows?.isUsed === false && saved !== null)
    snapshots.loader.moveToMemory(rows.store, machine.disk!, saved, hasCheckableRows(machine));
  if (snapshots.loader.isMoving || recovered.isLeavingDisk) snapshots.endMove();
  return snapshots;
}
