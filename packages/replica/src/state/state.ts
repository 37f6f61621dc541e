/**
 * The replicated state: the user's state machine, the session table and cluster time. Only applied
 * entries change it. The same entries give the same state on every member (Figure 3, State Machine
 * Safety), which `digest` makes verifiable.
 */

import { type Digest, decodeOrThrow } from '../../../codec/src/index.ts';
import type {
  Configuration,
  Entry,
  Index,
  SnapshotMetadata,
  Term,
} from '../../../core/src/index.ts';
import { ownsDirectory, streamsRestore } from '../contract/classes.ts';
import {
  type ClusterState,
  type Fork,
  type SnapshotHeader,
  snapshotHeader,
} from '../contract/cluster-state.ts';
import {
  decodeEnvelope,
  type Envelope,
  entryId,
  JUMP,
  RAISE_LEVEL,
  SWITCH,
  type SwitchChange,
} from '../contract/envelope.ts';
import type { Evaluation } from '../contract/evaluation.ts';
import {
  EVALUATION_LEVEL,
  HIGHEST_LEVEL,
  HISTORY_LEVEL,
  ISOLATION_LEVEL,
  VALIDATION_LEVEL,
} from '../contract/levels.ts';
import type {
  Definition,
  RecoveredMember,
  SavedState,
  StateMachine,
  Tracer,
} from '../contract/ports.ts';
import type { Switch, SwitchRequest } from '../contract/request.ts';
import type { Row } from '../contract/rows.ts';
import { HEADER, MACHINE, type Piece, PieceReader, SESSIONS } from '../contract/snapshot-stream.ts';
import { MemberStopped } from '../contract/stopped.ts';
import { type Capacity, SnapshotMeter, UNLIMITED } from '../rows/capacity.ts';
import { combineDigests } from '../rows/snapshot-digest.ts';
import type { StateOnDisk } from '../rows/state-on-disk.ts';
import type { ClusterTime } from '../sessions/cluster-time.ts';
import { type FrozenSession, isUnexpired, Sessions } from '../sessions/sessions.ts';
import { Execution, NOTHING, type Outcome } from './execution.ts';
import { MachineCalls } from './machine-calls.ts';
import { OpenSnapshots } from './open-snapshots.ts';
import { machineChunks, piecesOf } from './pieces.ts';
import { restoreAtOnce } from './restore-steps.ts';
import { StreamedRestore } from './streamed-restore.ts';
import { pausedAfter, pausedFor, whyNoSwitch } from './switches.ts';
import { Watches } from './watches.ts';

/** The id suffix of a state in rows that this member has applied itself. */
export const OWN_ROWS = '-rows';

/** More elections than can pass between proposing a jump and committing it (index-jump.ts). */
const TERM_JUMP = 1_000_000;

const OTHER_SWITCHES =
  'this member was restored with another value of --pause than its leader, so their states would differ. Stop all members, and restore each into an empty directory with the same flags.';

const NO_DIGEST: Digest = { hi: 0, lo: 0 };

/** What is reported of a state machine while a streamed restore keeps it from being asked. */
interface Measures {
  readonly digest: Digest;
  readonly size: number;
  readonly heapBytes: number;
}

export class ReplicatedState {
  readonly sessions = new Sessions();
  readonly time: ClusterTime;
  readonly watches: Watches;
  readonly calls: MachineCalls;
  /** The rows of a state on disk, or null if the state is in memory. */
  readonly disk: StateOnDisk | null;
  readonly definition: Definition | undefined;
  /** Whether snapshots are restored by `beginRestore`. */
  readonly streamsRestore: boolean;
  readonly #evaluation: Evaluation | undefined;
  readonly #machine: StateMachine;
  readonly #execution: Execution;
  readonly #tracer: Tracer | undefined;
  readonly #highestLevel: number;
  /** The largest state that `restore` loads. */
  capacity: Capacity = UNLIMITED;
  /** The cluster's feature level (levels.ts). */
  level = 1;
  /** Undefined below feature level 5. It is replaced, never changed, since snapshots share it. */
  cluster: ClusterState | undefined;
  /** The ids of entries whose commands are not to be run (`entryId`). */
  skipped: readonly string[] = [];
  /** The entry being applied. It stays after an exception. */
  runningEntry: Entry | null = null;
  /** Index of the last applied entry, and its term. */
  index: Index = 0;
  term: Term = 0;
  /** The last entry that has begun to change the state. On disk it may still wait for rows. */
  startedIndex: Index = 0;
  /**
   * The configuration in force at `index`, which a snapshot must contain; the log may already hold
   * a later one.
   */
  configuration: Configuration;
  configurationIndex: Index = 0;
  /** True if the initial configuration may come from a lost snapshot instead of index 0. */
  isBootstrapDoubted = false;
  /** True while a snapshot is being obtained that is to replace a wrong state. */
  awaitsRepair = false;
  /** True while voters differ, and no majority has this state (guards/dispute.ts). */
  isDisputed = false;
  /**
   * Set while a state on disk is half changed: an entry waits for rows, or a snapshot is being
   * loaded. Holds the entry's results so far, and the digest from before the change.
   */
  #partial: { readonly results: unknown[]; readonly digest: Digest } | null = null;
  /** The snapshot that the rows hold and that the log does not name yet. */
  #filled: SnapshotMetadata | null = null;
  #restoring: { readonly restore: StreamedRestore; readonly before: Measures } | null = null;
  readonly #openSnapshots: OpenSnapshots | null;

  constructor(
    machine: StateMachine,
    time: ClusterTime,
    configuration: Configuration,
    tracer: Tracer | undefined,
    highestLevel = HIGHEST_LEVEL,
    disk: StateOnDisk | null = null,
  ) {
    this.disk = disk;
    if (disk !== null) this.sessions.recordChanges();
    this.#machine = machine;
    this.definition = machine.definedMachine;
    this.#evaluation = machine.evaluation;
    this.streamsRestore = streamsRestore(machine);
    this.#openSnapshots =
      this.streamsRestore || ownsDirectory(machine) ? new OpenSnapshots() : null;
    this.watches = new Watches(machine, this);
    this.#highestLevel = highestLevel;
    this.time = time;
    this.configuration = configuration;
    this.#tracer = tracer;
    this.calls = new MachineCalls(machine, time, disk, tracer);
    this.#setLevel(1);
    this.#execution = new Execution(
      this.calls,
      machine.evaluation,
      this.sessions,
      time,
      tracer,
      () => this.paused,
    );
  }

  /** Which of commands and timers are paused. */
  get paused(): readonly Switch[] {
    return pausedFor(this.#machine, this.cluster?.paused);
  }

  whyNoSwitch(request: SwitchRequest): string | null {
    return whyNoSwitch(this.#machine, this.paused, request);
  }

  /** The earliest cluster time at which a session or something in the state machine expires. */
  get nextDeadline(): number {
    return Math.min(this.sessions.nextDeadline, this.machineDeadline);
  }

  get machineDeadline(): number {
    if (this.paused.includes('timers') || this.#restoring !== null) return Infinity;
    return this.#machine.nextDeadline?.() ?? Infinity;
  }

  /**
   * Whether the state can be copied. A member that was added to a cluster first applies entries
   * from before its addition, and learns its configuration only from a later one.
   */
  get isComplete(): boolean {
    const isKnown = this.configurationIndex > 0 || !this.isBootstrapDoubted;
    return this.index > 0 && this.configuration.members.length > 0 && isKnown;
  }

  /** Approximate size of the state machine in bytes; 0 if it does not implement `size`. */
  get size(): number {
    return this.#restoring?.before.size ?? this.#machine.size?.() ?? 0;
  }

  /** The bytes that the sessions keep of large results, until their clients confirm them. */
  get resultBytes(): number {
    return this.sessions.resultBytes;
  }

  /** The size that the limit of the state applies to. */
  get limitedSize(): number {
    return this.size + this.resultBytes;
  }

  get heapBytes(): number {
    return this.#restoring?.before.heapBytes ?? this.#machine.heapBytes?.() ?? 0;
  }

  auditCaches(stored?: ReadonlyMap<string, Row>): string | null {
    const rows = stored && this.disk!.rows.over(stored);
    return (rows && this.disk!.rows.audit(rows)) ?? this.#machine.auditCaches?.(rows) ?? null;
  }

  neverGrows(command: unknown): boolean {
    return this.#machine.neverGrows?.(command) ?? false;
  }

  /** Whether `mostBytesOf` knows anything. */
  get boundsCommands(): boolean {
    return this.#machine.mostBytesOf !== undefined;
  }

  mostBytesOf(commands: readonly unknown[]): number {
    return this.#machine.mostBytesOf?.(commands) ?? 0;
  }

  /** Returns null if that depends on the state, which cannot be read now. */
  neededBytesOf(commands: readonly unknown[], room: number): number | null {
    if (!this.disk?.isReplacing) return this.#machine.neededBytesOf?.(commands, room) ?? 0;
    return this.mostBytesOf(commands) <= room ? 0 : null;
  }

  digest(): Digest {
    return this.#partial?.digest ?? this.#restoring?.before.digest ?? this.#digest();
  }

  #digest(): Digest {
    const machine = this.#machine.digest?.() ?? NO_DIGEST;
    return combineDigests(machine, this.sessions.digest(), this.time.now, this.level);
  }

  /**
   * Whether an operation is waiting for rows, or a restore for chunks. Nothing else may read or
   * change the state meanwhile, or members would diverge.
   */
  get isHeld(): boolean {
    return this.#partial !== null || this.#restoring !== null || this.disk?.rows.isLoading === true;
  }

  get isRestoring(): boolean {
    return this.#restoring !== null;
  }

  /** Whether the member knows that the state is wrong, or may be. It then answers nothing from it. */
  get isWrong(): boolean {
    return this.isDisputed || this.awaitsRepair || this.disk?.isCorrupt === true;
  }

  /** Whether no entry may be applied, because the state is wrong. A begun entry ends first. */
  get isSuspended(): boolean {
    return (this.awaitsRepair && this.#partial === null) || this.disk?.isUnusable === true;
  }

  /**
   * Whether the next entry must wait until rows are written. This is never so in the middle of an
   * entry or while the state is incomplete, since rows cannot be written then.
   */
  get isFull(): boolean {
    return this.disk?.isFull === true && this.#partial === null && this.isComplete;
  }

  /**
   * Applies the next committed entry. The state changes only here and in `restore`. Returns null if
   * the entry waits for rows; call again with the same entry once they are loaded.
   */
  apply(entry: Entry, at: number, leading?: boolean): Outcome | null {
    let outcome: Outcome | null = NOTHING;
    this.startedIndex = entry.index;

    if (entry.kind === 'command') {
      const envelope = decodeEnvelope(entry, this.#highestLevel);
      this.#execution.assertOwn(entry, envelope);
      if (this.disk !== null) this.#partial ??= { results: [], digest: this.digest() };
      this.time.advance(envelope.time, at, leading);
      if (envelope.validations !== undefined) this.#raiseLevel(VALIDATION_LEVEL);
      if (envelope.evaluated !== undefined) this.#raiseLevel(EVALUATION_LEVEL);
      this.runningEntry = entry;
      this.calls.begin(undefined);
      if (!this.#execution.expire(entry.index)) outcome = null;
      else if (this.isSkipped(entry)) outcome = this.#execution.skip(envelope);
      else if (envelope.kind === RAISE_LEVEL) {
        this.#raiseLevel(envelope.body as number);
        const { fork } = envelope;
        if (fork && (this.cluster === undefined || fork[3] === entry.term))
          this.#fork(fork, entry.index);
        outcome = { refused: null, value: this.level };
      } else if (envelope.kind === SWITCH) outcome = this.#switch(envelope, entry.index);
      else outcome = this.#execution.execute(envelope, entry.index, this.#partial?.results);
      this.runningEntry = null;
      this.calls.end();
      if (outcome === null) return null;
      this.#partial = null;
      if (envelope.kind === JUMP) {
        if (`${envelope.fork?.[4] ?? ''}` !== `${this.cluster?.paused ?? ''}`)
          throw new MemberStopped('IDENTITY_MISMATCH', OTHER_SWITCHES);
        this.index = envelope.body as Index;
        this.term = entry.term + TERM_JUMP;
        if (envelope.fork) this.#fork(envelope.fork, this.index);
        return outcome;
      }
    } else if (entry.kind === 'configuration') {
      this.configuration = entry.configuration!;
      this.configurationIndex = entry.index;
    }

    this.index = entry.index;
    this.term = entry.term;
    return outcome;
  }

  isSkipped(entry: Entry): boolean {
    return this.skipped.length > 0 && this.skipped.includes(entryId(entry));
  }

  #switch({ body, fork }: Envelope, index: Index): Outcome {
    this.#raiseLevel(HISTORY_LEVEL);
    if (this.cluster === undefined) this.#fork(fork!, index);
    this.cluster = { ...this.cluster!, paused: pausedAfter(this.paused, body as SwitchChange) };
    return { refused: null, value: this.paused };
  }

  #fork([id, parent, forkIndex]: Fork, firstIndex: Index): void {
    if (parent !== (this.cluster?.history.id ?? '')) return;
    this.cluster = { ...this.cluster, history: { id, parent, forkIndex, firstIndex } };
  }

  #raiseLevel(level: number): void {
    if (level > this.level) this.#setLevel(level);
  }

  #setLevel(level: number): void {
    this.level = level;
    this.definition?.setLevel(level);
    this.calls.isIsolated = level >= ISOLATION_LEVEL;
    this.#machine.setKeyIsolation?.(this.calls.isIsolated);
  }

  /** See `MachineCalls.query`. */
  query(query: unknown): unknown {
    return this.calls.query(query, this.index);
  }

  /**
   * The current state as pieces, which may be read while further entries are applied, to the end or
   * until `return()`: the state machine may record changes for it. On disk, this is
   * the saved state unless the disk is full, and a piece is null while it is being read.
   */
  freeze(): Iterator<Uint8Array | null> {
    if (this.disk?.isRefused) return this.disk.freezeUnsaved(this.sessions, this.#describe());
    if (this.disk !== null) return this.disk.freeze();
    const header = snapshotHeader(this.level, this.time.now, this.cluster);
    return piecesOf(header, this.sessions, this.openSnapshot());
  }

  /** The chunks of a state machine in memory. Read the first at once, and end them with `return`. */
  openSnapshot(): Iterator<unknown> {
    const chunks = this.#machine.snapshot();
    return this.#openSnapshots?.track(chunks) ?? chunks;
  }

  /** Starts from the state that the rows hold. */
  resume({ saved, sessions }: NonNullable<RecoveredMember['rows']>, at: number): void {
    this.#restoreHead(
      saved.snapshot,
      { kind: HEADER, value: [saved.level, saved.clusterTime, saved.cluster] },
      at,
    );
    for (const { value } of sessions) {
      const session = decodeOrThrow(value) as FrozenSession;
      if (isUnexpired(session, saved.clusterTime)) this.sessions.restore(session);
    }
    this.sessions.takeChanged();
    this.#settle(saved.snapshot);
    if (this.disk!.isUnusable) {
      this.#partial = { results: [], digest: saved.digest };
      return;
    }
    // Its totals vouch for all its other rows, and this for the totals.
    const { hi, lo } = this.#evaluation === undefined ? saved.digest : this.#digest();
    const damage =
      hi === saved.digest.hi && lo === saved.digest.lo ? undefined : this.disk!.rows.damaged('');
    if (damage !== undefined) throw damage;
  }

  /** Writes the rows that changed, if a batch is due. */
  save(at: number): void {
    this.disk?.retry(at);
    if (this.#filled === null && (this.#partial !== null || !this.isComplete)) return;
    this.disk?.write(
      at,
      this.sessions,
      () => this.#describe(),
      () => this.#machine.size?.(),
    );
  }

  /** The state that `freeze` freezes. */
  get frozen(): Omit<SavedState, 'dropped'> {
    return (!this.disk?.isRefused && this.disk?.saved) || this.#describe();
  }

  #describe(): Omit<SavedState, 'dropped'> {
    const { level, time, cluster } = this;
    return {
      snapshot: this.metadata,
      clusterTime: time.now,
      level,
      cluster,
      digest: this.#digest(),
    };
  }

  /** Describes the current state as a snapshot without bytes. */
  get metadata(): SnapshotMetadata {
    if (this.#filled !== null) return receivedRows(this.#filled);
    const { index, term, configuration, configurationIndex } = this;
    return {
      id: `${index}-${term}${OWN_ROWS}`,
      lastIncludedIndex: index,
      lastIncludedTerm: term,
      configuration,
      configurationIndex,
      size: 0,
      checksum: 0,
    };
  }

  /**
   * Deletes the state on disk. With `isFilling` a snapshot replaces it; otherwise `reset` must
   * follow.
   */
  empty(isFilling = true): void {
    this.#partial = { results: [], digest: this.digest() };
    this.#filled = null;
    this.disk!.clear(isFilling);
  }

  /** Starts again with empty rows, after a snapshot for an empty member was abandoned. */
  reset(at: number): void {
    this.disk!.restorer();
    this.#restoreHead(this.metadata, { kind: HEADER, value: [1, 0] }, at);
    this.#partial = null;
    this.watches.loseAll();
    this.#tracer?.onReset?.();
  }

  /**
   * Fills the empty state on disk from a snapshot, whose bytes are given in parts. `adopt` must
   * follow.
   */
  refill(snapshot: SnapshotMetadata, at: number): { take(bytes: Uint8Array): void; end(): void } {
    const pieces = new PieceReader(snapshot.size);
    const machine = this.disk!.restorer();
    return {
      take: (bytes) => {
        for (const piece of pieces.take(bytes)) {
          if (piece.kind === MACHINE) machine.take(piece.value);
          else this.#restoreHead(snapshot, piece, at);
        }
      },
      end: () => {
        pieces.end();
        machine.end();
        this.#filled = snapshot;
        this.disk!.filled();
      },
    };
  }

  /** Puts in force the snapshot with which the rows were filled. */
  adopt(snapshot: SnapshotMetadata): void {
    this.#partial = null;
    this.#filled = null;
    this.#settle(snapshot);
  }

  /** Measures a snapshot that is to be loaded into memory. */
  meter(): SnapshotMeter {
    return new SnapshotMeter(this.#machine, this.capacity);
  }

  /** Replaces the whole state with a snapshot whose checksum is verified. */
  restore(snapshot: SnapshotMetadata, parts: Iterable<Uint8Array>, at: number): void {
    const reader = new PieceReader(snapshot.size);
    const pieces = reader.takeAll(parts);
    let piece = pieces.next();
    for (; !piece.done && piece.value.kind !== MACHINE; piece = pieces.next()) {
      this.#restoreHead(snapshot, piece.value, at);
    }
    restoreAtOnce(this.#machine, machineChunks(piece, pieces, this.meter()));
    // A class may leave chunks unread, or catch the error that ends them.
    while (!pieces.next().done);
    reader.end();
    this.#settle(snapshot);
  }

  /**
   * Like `restore`, for parts that arrive one by one, if `streamsRestore`. It ends an unfinished
   * restore. Until its own end, everything but the state machine stays as it was.
   */
  beginRestore(snapshot: SnapshotMetadata, now: () => number): StreamedRestore {
    const before = { digest: this.digest(), size: this.size, heapBytes: this.heapBytes };
    const meter = this.meter();
    if (!ownsDirectory(this.#machine)) meter.addBytes(snapshot.size);
    this.release();
    const restore = new StreamedRestore(this.#machine, snapshot.size, meter, {
      check: (piece) => this.#assertReadable(snapshot, piece),
      restore: (pieces) => {
        for (const piece of pieces) this.#restoreHead(snapshot, piece, now());
        this.#restoring = null;
        this.#settle(snapshot);
      },
    });
    this.#restoring = { restore, before };
    return restore;
  }

  /** Ends the generators of a class that has files or streams its restore. */
  release(): void {
    this.#openSnapshots?.endAll();
    this.#restoring?.restore.abandon();
  }

  /** Restores the header or a piece of the session table. */
  #restoreHead(snapshot: SnapshotMetadata, piece: Piece, at: number): void {
    if (piece.kind === SESSIONS) {
      for (const session of piece.value as FrozenSession[]) this.sessions.restore(session);
      return;
    }

    this.#assertReadable(snapshot, piece);
    const [level, time, cluster] = piece.value as SnapshotHeader;
    this.#setLevel(level);
    this.cluster = cluster;
    this.time.restore(time, at);
    this.sessions.clear();
  }

  #assertReadable({ id }: SnapshotMetadata, { kind, value }: Piece): void {
    const [level] = value as SnapshotHeader;
    if (kind === SESSIONS || level <= this.#highestLevel) return;
    throw new MemberStopped(
      'NEWER_FORMAT',
      `snapshot ${id} has format ${level}; this version reads ${this.#highestLevel}: upgrade this member`,
    );
  }

  #settle(snapshot: SnapshotMetadata): void {
    this.index = snapshot.lastIncludedIndex;
    this.term = snapshot.lastIncludedTerm;
    this.configuration = snapshot.configuration;
    this.configurationIndex = snapshot.configurationIndex;
    this.isBootstrapDoubted = false;
  }
}

/**
 * Describes a received snapshot whose state is in rows. It gets a new id, since equal ids mean
 * equal bytes.
 */
export function receivedRows(snapshot: SnapshotMetadata): SnapshotMetadata {
  return { ...snapshot, id: `${snapshot.id}-received`, size: 0, checksum: 0 };
}
