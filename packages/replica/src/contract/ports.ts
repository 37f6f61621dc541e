/**
 * The ports of a member. The simulator connects them to a simulated network and disk, the
 * production node to TCP and classic-level. Calls to a port return at once; the driver reports
 * their completion through a method of the replica.
 */
import type { Schema } from '../../../codec/src/index.ts';
import type {
  Configuration,
  Effects,
  Entry,
  Index,
  MemberId,
  Message,
  PeerMessage,
  Persist,
  Recovered,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { ClusterState } from './cluster-state.ts';
import type { Evaluation } from './evaluation.ts';
import type { About, FetchSnapshot, Meet, StateDigest } from './messages.ts';
import type { ClientReply } from './request.ts';
import type { MachineOnDisk, Row } from './rows.ts';
import type { MemberStopped } from './stopped.ts';

/** All messages between members: those of Raft, of the bootstrap, and announcements. */
export type MemberMessage = PeerMessage | Meet | About | StateDigest | FetchSnapshot;

/** Connection to peers and clients. Sending may fail silently; Raft repeats messages. */
export interface Transport {
  /** Sends to the peer `message.to`. An InstallSnapshot already contains its bytes. */
  send(message: MemberMessage): void;
  /**
   * Discards all undelivered messages to peers, so that later messages do not queue behind them.
   */
  discard(): void;
  /** Sends the one final answer to `request(at, requestId, …)`. */
  reply(requestId: number, reply: ClientReply): void;
}

/**
 * The disk of one member. Calls become durable in the order in which they are made: when one
 * completes, all earlier ones are durable. No port may call a method of the replica before its
 * constructor has returned; later it may, even from within a call to the port. Completions are
 * reported by persisted / persistFailed, snapshotWritten / snapshotFailed, snapshotRead /
 * snapshotFailed and bootstrapWritten / bootstrapFailed.
 */
export interface Store {
  /**
   * Writes atomically and durably; the driver then calls `replica.persisted(at, seq)`. If the disk
   * is full, it calls `persistFailed(at, seq, 'NO_SPACE')`: then nothing of `seq` or of any later
   * write issued so far is or will be written, and the replica issues all of them again, in order.
   */
  persist(write: Persist): void;
  /**
   * Writes bytes of a snapshot, own or received; offset 0 starts over. The driver answers with
   * `snapshotWritten(at, id, offset + bytes.length)`, or `snapshotFailed`: NO_SPACE, GAP and
   * SNAPSHOT_INCOMPLETE (also for `sealSnapshot`) concern this snapshot alone. Any other code means
   * that the store has failed, and the member stops.
   */
  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void;
  /**
   * All bytes of an own snapshot are written: verifies `metadata.checksum` and records the snapshot
   * durably as the base. Log entries up to `compactTo` may then be dropped. The driver answers with
   * `snapshotSealed(at, id)`. A received snapshot is sealed by the Persist that contains it. Until
   * the next call, `readEntries` finds the entries from `storedFrom` on, although a recovery leaves
   * out those up to `compactTo`.
   */
  sealSnapshot(metadata: SnapshotMetadata, compactTo: Index, storedFrom?: Index): void;
  /**
   * The driver answers with `snapshotRead(at, id, offset, bytes)`, with fewer bytes only at the
   * end. Checksums are verified.
   */
  readSnapshot(id: string, offset: number, length: number): void;
  /**
   * Reads entries that are no longer in memory: at least two, and more within the limits. The
   * driver answers with `entriesRead(at, from, entries)`, which is empty if the first cannot be
   * read.
   */
  readEntries(from: Index, maxEntries: number, maxBytes: number): void;
  /** Deletes the bytes of a snapshot that was replaced, or whose transfer was abandoned. */
  dropSnapshot(id: string): void;
  /**
   * Replaces the bootstrap configuration (index 0) durably; one call at a time. The driver answers
   * with `bootstrapWritten(at)` or `bootstrapFailed(at, code)`. After NO_SPACE nothing was written,
   * and the call may be repeated; after any other code the member stops.
   */
  writeBootstrap(configuration: Configuration): void;
}

/** Describes the state that the rows hold once a batch is written. */
export interface SavedState {
  /** Describes the state as a snapshot of size 0, since its bytes are the rows. */
  readonly snapshot: SnapshotMetadata;
  readonly clusterTime: number;
  /** The feature level of the cluster. */
  readonly level: number;
  /** @internal Present from feature level 5 on. A store must keep it like the other fields. */
  readonly cluster?: ClusterState | undefined;
  readonly digest: { readonly hi: number; readonly lo: number };
  /** Rows whose names begin with one of these are deleted, although they may still be there. */
  readonly dropped: readonly string[];
}

export interface RowBatch {
  readonly deletes: readonly string[];
  readonly puts: readonly Row[];
  /** The state that this batch completes, or null if the rows hold only part of a state. */
  readonly saved: SavedState | null;
  /** @internal The size of that state. It is absent while dropped rows await their deletion. */
  readonly stateBytes?: number | undefined;
}

/**
 * The database of a state on disk. Here the key of a row is its name, which begins with a letter
 * for its kind (row-table.ts). Calls are carried out in order. A damaged row is never returned:
 * `get` and `content` throw MemberStopped, and `read` ends with `rowsFailed`.
 */
export interface RowStore {
  /** The value that was written last. */
  get(name: string): Uint8Array | undefined;
  /** Begins to read rows for which `get` will soon be called. There is no answer. */
  prefetch(names: readonly string[]): void;
  /** The content that was written with the value. */
  content(name: string): Uint8Array | undefined;
  /**
   * Writes atomically and durably; one call at a time. The driver answers with `rowsWritten(at,
   * token)` or `rowsFailed(at, token, code)`. After NO_SPACE nothing was written, and the call may
   * be repeated; after any other code the member stops.
   */
  write(token: number, batch: RowBatch): void;
  /**
   * Deletes all rows durably. The state is then incomplete until the next batch with `saved`.
   * Answered like `write`.
   */
  clear(token: number): void;
  /**
   * Reads up to `most` rows from `from` (included) to `before` (excluded), in a frozen view, or in
   * the live rows if `view` is 0. The driver answers with `rowsRead(at, token, rows, isLast)` or
   * `rowsFailed`.
   */
  read(
    token: number,
    view: number,
    from: string,
    before: string,
    most: number,
    withContents?: boolean,
  ): void;
  /** Freezes everything that was written. Returns the number of the view. */
  freeze(): number;
  release(view: number): void;
  /** @internal See `Rows.damaged`. */
  damaged(name: string): MemberStopped;
}

/**
 * The result of the store's recovery, from which a member starts. Snapshot bytes are read through
 * `readSnapshot`.
 */
export interface RecoveredMember {
  readonly core: Recovered;
  readonly incarnation: string;
  /** Present if the rows hold the state at `core.applied`; `core.snapshot` is then theirs. */
  readonly rows?: {
    readonly saved: SavedState;
    readonly sessions: readonly Row[];
    /** @internal Present if an earlier start has stopped at one of them: see `Rows.damaged`. */
    readonly isUnusable?: true;
  };
  /** @internal The id of a snapshot whose bytes are still stored, although the rows replace it. */
  readonly replacedSnapshot?: string;
  /** @internal Present if the state has left the disk, but records of the log still name rows. */
  readonly isLeavingDisk?: true;
  /** Present if the directory was made by a restore or a forced configuration. */
  readonly jump?: PlannedJump;
}

/** The log of a new cluster ends at `from`, and is to continue at `to` before it takes commands. */
export interface PlannedJump {
  readonly from: Index;
  readonly to: Index;
}

/** Context of a command. All fields are deterministic: the same on every member. */
export interface ApplyContext {
  readonly index: Index;
  /** Cluster time in milliseconds; it never decreases along the log. */
  readonly time: number;
  /** The client's session, or 0 for none. */
  readonly sessionId: number;
}

/**
 * A deterministic, synchronous, replicated state machine. Commands, queries and results are plain
 * values that `seedraft/codec` can encode: null, booleans, finite numbers, strings, Uint8Array,
 * arrays and objects with string keys. A returned promise is refused. `apply` must not throw for
 * invalid commands, but return a value that says so.
 *
 * The type parameters reach callers through `connect<Machine>()` and `createNode`. Only
 * `inputSchemas` checks them at run time: without it, a client can send any value.
 */
export interface StateMachine<
  Command = unknown,
  Result = unknown,
  Query = unknown,
  Answer = unknown,
> {
  /**
   * The name under which a class's data is stored. Members, data directories and backups with
   * another name are refused. Default: the name of the class, which a minifier may change.
   */
  readonly machineName?: string;
  /**
   * Synchronous Standard Schemas, such as those of zod. The member that receives a request refuses
   * it with `BAD_REQUEST` unless its schema accepts it, and the method gets the schema's output.
   * Entries of the log are never validated again. The HTTP API needs this property.
   */
  readonly inputSchemas?:
    | { readonly command: Schema; readonly query: Schema; readonly watch?: Schema }
    | undefined;
  /**
   * Applies a committed command. The result goes to the client, and is remembered in the session
   * table.
   */
  apply(command: Command, context: ApplyContext): Result;
  /**
   * Answers a read without changing the state. `time` is the cluster time of the last applied
   * entry. If a query reads it and is not stale, the member first brings it up to date, and calls
   * this again.
   */
  query(query: Query, context: { readonly index: Index; readonly time: number }): Answer;
  /**
   * Iterates over a frozen version of the state, while further commands are applied. Each yielded
   * value is a chunk of moderate size (about 64 KiB).
   */
  snapshot(): Iterator<unknown>;
  /**
   * Replaces the whole state with the chunks of a snapshot. If it is a generator method that yields
   * after each chunk, the chunks are read one by one, and the member goes on meanwhile. A stop or a
   * newer snapshot ends such a generator at a `yield`.
   */
  restore(chunks: Iterable<unknown>): void;
  /**
   * The earliest cluster time at which something expires, or Infinity. At that time the leader
   * proposes an entry that advances the time.
   */
  nextDeadline?(): number;
  /**
   * Expires what is due: cluster time has reached `time` with the entry at `index`. Called before
   * the `apply` of that entry, and for entries that only advance the time.
   */
  onTime?(time: number, index: Index): void;
  /**
   * A digest of the whole state in two 32-bit lanes, updated incrementally. Equal states must have
   * equal digests. Without it, members compare their results, and then their snapshots.
   */
  digest?(): { readonly hi: number; readonly lo: number };
  /**
   * Members stop when a majority has another digest, unless their class has another text or another
   * value here. Change it when an upgrade changes the digest of a state by code outside the class.
   */
  readonly digestVersion?: number;
  /** Approximate size of the state in bytes, for the limit of the state. */
  size?(): number;
  /**
   * The part of the size that is on the JavaScript heap. The heap is smaller than the host's
   * memory, and the process dies when it is full. Default: not limited.
   */
  heapBytes?(): number;
  /**
   * What `restore` adds to `heapBytes` for one chunk of a snapshot. With it, a member refuses to
   * load a state that would exhaust its heap.
   */
  heapBytesOfChunk?(chunk: unknown): number;
  /**
   * True if applying this command can never make the state larger, whatever the state is. Must
   * depend only on the command. Such commands are accepted when the state has reached its limit, so
   * that clients can free space. Default: false.
   */
  neverGrows?(command: Command): boolean;
  /**
   * @internal The most memory that applying these commands as one entry may take, whatever the state
   * is. A member logs them only while that much is free.
   */
  mostBytesOf?(commands: readonly Command[]): number;
  /**
   * @internal The same in the present state, with what is loaded from disk. It need be exact only
   * above `room`. A member refuses commands that need more than that. It must write no row.
   */
  neededBytesOf?(commands: readonly Command[], room: number): number;
  /**
   * Calls `notify` with each change that `query` selects, in log order, as it is applied, until the
   * returned function is called. Returns null if the query is malformed. Watches are not part of
   * the state: `notify` must not throw, change its arguments or call the state machine. `restore`
   * ends all watches without notice, since their watchers have missed changes.
   */
  watch?(query: unknown, notify: (index: Index, change: unknown) => void): (() => void) | null;
  /** Allows the state to be kept on disk. Default: it is always in memory. */
  readonly disk?: MachineOnDisk;
  /** Gives each instance a directory for its state, such as the files of an embedded database. */
  readonly ownDirectory?: {
    /** Called once, before any method, with the absolute path of an empty directory. */
    open(directory: string): void;
    /** Called last, and then the directory is removed. A member waits for a returned promise. */
    close(): unknown;
  };
  /** @internal Present in the machines of `defineMachine`. */
  readonly machineInfo?: MachineInfo;
  /** @internal Present in the machines of `defineMachine`. */
  readonly definedMachine?: Definition;
  /** @internal The names of a definition's fields and tables, with those that they once had. */
  readonly fieldNames?: readonly string[];
  /** @internal Present if only the leader runs commands, as in a definition with tables. */
  readonly evaluation?: Evaluation;
  /**
   * @internal For the simulator: names a cache, an index or a total that disagrees with the data,
   * or returns null. It changes nothing, and reads a state on disk only from `rows`.
   */
  auditCaches?(rows?: ReadonlyMap<string, Row>): string | null;
  /** @internal Tells the key-value store whether the cluster has reached `ISOLATION_LEVEL`. */
  setKeyIsolation?(isIsolated: boolean): void;
  /** @internal True for the key-value store, whose results are the same in every version. */
  readonly isKeyValueStore?: boolean;
}

/** @internal What a member needs to guard a machine of `defineMachine`. */
export interface Definition {
  /** Called with the cluster's feature level before any entry, and whenever it changes. */
  setLevel(level: number): void;
  /**
   * Returns what the entry is to record about a command. `whoLacks` describes a voter whose version
   * lacks a command, or returns null. Unless `mayCopy` is false, the entry may ask that the handler
   * gets a copy of a constant of its schema.
   */
  validate(command: unknown, whoLacks: (name: string) => string | null, mayCopy?: boolean): unknown;
  /** Replaces `StateMachine.apply`. `validation` is undefined in an entry that has none. */
  apply(command: unknown, context: ApplyContext, validation: unknown): unknown;
  /** The result that replaces one that cannot be sent. */
  unsendable(reason: string): unknown;
  /** Equal on healthy members of one version, however they came by their state. Null: unknown. */
  digestOfState(): { readonly hi: number; readonly lo: number } | null;
  /** 32 bits for the result of a command or of a batch, which an upgrade must keep. */
  digestOfResult(result: unknown): number;
  /** Makes the next `size` exact. */
  measure(): void;
  /** Whether the state may come from an earlier version: by its snapshot, or by a replay. */
  isUpgraded(): boolean;
  /** The text of its commands and timers, by which a replay of the archive recognises them. */
  source(): string;
}

/** @internal The hash of a result or of the state at an index, which a replay must repeat. */
export interface ReplayRecord {
  readonly kind: 'result' | 'state';
  readonly index: Index;
  /** The checksum of the entry, or the version of the machine. Both have 32 bits, like `hash`. */
  readonly subject: number;
  readonly hash: number;
}

/** @internal Keeps records across restarts. It may lose the newest in a power loss. */
export interface ReplayLog {
  /** Those of earlier starts, oldest first. */
  take(): Iterable<ReplayRecord>;
  add(record: ReplayRecord): void;
}

/**
 * @internal What a member has found out about its state. `corrupt`: its rows have failed a check.
 * `disputed`: voters differ, and no majority has this state. `accepted`: an operator has chosen
 * this state, and no majority has it yet.
 */
export type Verdict = 'corrupt' | 'disputed' | 'accepted';

/** @internal Keeps verdicts across restarts, and receives an operator's answer to them. */
export interface VerdictStore {
  /** Those that were in force at the end of the previous start. */
  readonly kept: readonly Verdict[];
  /** Replaces all verdicts durably, before it returns. Returns false if that has failed. */
  keep(verdicts: readonly Verdict[]): boolean;
  /** Removes an operator's order to accept the state. Returns whether there was one. */
  takeAcceptOrder(): boolean;
}

/** Describes a machine of `defineMachine`. */
export interface MachineInfo {
  readonly name: string | null;
  readonly version: number;
  /** The names of its operations. */
  readonly commands: readonly string[];
  readonly queries: readonly string[];
  /** Present if its state holds tables. */
  readonly hasTables?: true;
}

/** Observes a member; must not influence it. All methods are optional. */
export interface Tracer {
  /** Called after each step of the core, before its effects are carried out. */
  onStep?(message: Message, effects: Effects): void;
  /** @internal Called instead of `onStep` if the core has thrown. */
  onFailedStep?(message: Message): void;
  /**
   * Called after an entry was applied. `result` is undefined for entries without a command, and `{
   * refused: code }` for a command that the session table refused.
   */
  onApply?(
    entry: Entry,
    result: unknown,
    digest: { readonly hi: number; readonly lo: number },
  ): void;
  /** @internal The state machine begins an entry, a command or a query, or has returned. */
  onMachineCall?(isRunning: boolean): void;
  /** A snapshot replaced the state. */
  onRestore?(
    snapshot: SnapshotMetadata,
    digest: { readonly hi: number; readonly lo: number },
  ): void;
  /**
   * A snapshot that was replacing an empty state was abandoned, and the state is empty again. As
   * after `onRestore`, the machine has no watchers.
   */
  onReset?(): void;
  /**
   * A read was answered at `appliedIndex`; `readIndex` is the index that it had to wait for (stale
   * reads: 0).
   */
  onRead?(requestId: number, mode: ReadMode, readIndex: Index, appliedIndex: Index): void;
  /** @internal The rows of a state on disk have failed a check. */
  onCorruption?(): void;
  /** @internal Called once for a member with other results, whose snapshot shows no other state. */
  onOnlyResultsDiffer?(id: MemberId): void;
  /** A query threw, which fails only that query. */
  onQueryError?(thrown: unknown): void;
  /**
   * Called when a session's command ran, when a repeated one was answered from the session table,
   * when a session expired (sequence 0), and when a command (sequence > 0) named an unknown or
   * expired session. `index` is that of the entry.
   */
  onSession?(
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: Index,
  ): void;
}

export type ReadMode = 'linearizable' | 'lease' | 'stale';
