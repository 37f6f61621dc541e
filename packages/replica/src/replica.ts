/**
 * One member without I/O: the core, the replicated state, and the loop that carries out each step
 * (persist, send, answer, apply). The simulator and the production node run this same loop, and
 * differ only in the four ports.
 *
 * Every public method puts one input into the loop. An input that arrives while another one is
 * handled (a port that answers at once, a client that sends again from within its reply) waits for
 * its turn, so nothing is re-entered. After a throw the member must not be used any more.
 */
import {
  type Configuration,
  type Effects,
  type Entry,
  type Index,
  InvariantError,
  type MemberId,
  type Message,
  type PeerMessage,
  type Persist,
  Raft,
  type RaftConfig,
  type Receive,
  type Reply,
  type Tick,
} from 'seedraft/core';
import { Backlog } from './backlog.ts';
import { type ClientLimits, Clients } from './clients/clients.ts';
import { StateLimits } from './clients/state-limits.ts';
import { Timestamps } from './clients/timestamps.ts';
import { HIGHEST_LEVEL } from './contract/levels.ts';
import type { ProcessFacts } from './contract/messages.ts';
import type {
  MemberMessage,
  RecoveredMember,
  RowStore,
  StateMachine,
  Store,
  Tracer,
  Transport,
} from './contract/ports.ts';
import type { AskedRequest, ClientRequest } from './contract/request.ts';
import type { Row } from './contract/rows.ts';
import { rowsUnreadable, stoppedBefore, writeFailed } from './contract/stopped.ts';
import { type Input, Member } from './member.ts';
import { Bootstrap, type BootstrapStatus } from './membership/bootstrap.ts';
import { IndexJump } from './membership/index-jump.ts';
import { KnownPeers } from './membership/known-peers.ts';
import { RaiseLevel } from './membership/raise-level.ts';
import { PeriodicTasks } from './periodic-tasks.ts';
import type { Capacity } from './rows/capacity.ts';
import { type RowsPolicy, StateOnDisk } from './rows/state-on-disk.ts';
import { ClusterTime } from './sessions/cluster-time.ts';
import type { SnapshotPolicy } from './snapshots/own-snapshots.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { ReplicatedState } from './state/state.ts';
import type { Watches } from './state/watches.ts';

export interface RowsOptions extends Partial<RowsPolicy> {
  readonly store: RowStore;
  readonly isUsed: boolean;
}

export interface ReplicaOptions extends ClientLimits {
  readonly id: MemberId;
  readonly raft: RaftConfig;
  readonly snapshot: SnapshotPolicy;
  readonly recovered: RecoveredMember;
  /**
   * Four 32-bit words, new at each boot. The core draws random numbers from them, and snapshots are
   * named after them.
   */
  readonly seed: readonly [number, number, number, number];
  readonly at: number;
  readonly machine: StateMachine;
  readonly transport: Transport;
  readonly store: Store;
  /**
   * The rows of a state on disk. With `isUsed`, the state lies there, and `machine.disk` is needed.
   * Otherwise it is in memory from now on, and the rows are deleted as soon as it was written
   * elsewhere. Default: the state is and was in memory.
   */
  readonly rows?: RowsOptions;
  readonly tracer?: Tracer;
  /** The member stops (STATE_TOO_LARGE) instead of loading a larger state. Default: no limit. */
  readonly capacity?: Capacity;
  /**
   * Returns the facts that this member announces to its peers, given the configuration in the log
   * at the start.
   */
  readonly facts?: (logged: Configuration) => ProcessFacts;
  /**
   * Raises the feature level by itself when every member has supported it for this many ms.
   * Default: only on request.
   */
  readonly raiseLevelAfter?: number;
  /** The highest feature level of this build; lower values simulate an older one. */
  readonly highestLevel?: number;
}

export class Replica {
  readonly raft: Raft;
  readonly id: MemberId;
  /** The facts that peers have announced. */
  readonly peers: KnownPeers;
  readonly #member: Member;
  readonly #state: ReplicatedState;
  readonly #clients: Clients;
  readonly #snapshots: Snapshots;
  readonly #founding: Bootstrap;
  readonly #chores: PeriodicTasks;
  readonly #raiseLevel: RaiseLevel;
  readonly #timestamps: Timestamps;
  readonly #limits: StateLimits;
  readonly #jump: IndexJump;
  readonly #transport: Transport;
  readonly #tracer: Tracer | undefined;
  readonly #backlog: Backlog;
  #busy = false;
  #death: unknown = null;

  /**
   * Starts at once: if there is a snapshot, its first bytes are requested. No port may call a
   * method before the constructor returns.
   */
  constructor(options: ReplicaOptions) {
    const { id, raft: config, recovered, seed, at, machine, transport, store, tracer } = options;
    const { highestLevel = HIGHEST_LEVEL, raiseLevelAfter = Infinity } = options;
    const { core } = recovered;
    const time = new ClusterTime(at);
    this.id = id;
    this.raft = new Raft({ id, config, recovered: core, seed, at });
    const facts = options.facts?.(this.raft.configuration);
    this.peers = new KnownPeers(id, highestLevel, facts, () => this.raft.configuration);
    this.#transport = transport;
    this.#tracer = tracer;
    const { rows } = options;
    const saved = recovered.rows?.saved ?? null;
    const disk = rows?.isUsed ? new StateOnDisk(rows.store, machine.disk!, saved, rows) : null;
    const { configuration } = core;
    this.#state = new ReplicatedState(machine, time, configuration, tracer, highestLevel, disk);
    if (options.capacity !== undefined) this.#state.capacity = options.capacity;
    this.#state.isBootstrapDoubted = core.snapshot === null && !this.#isUnchanged;
    if (disk !== null && saved !== null) this.#state.resume(recovered.rows!, at);
    this.#member = new Member(this.raft, config, this.#state, transport, store, tracer, at);
    this.#backlog = new Backlog(this.#member);
    const boot = `${id}-${seed.map((word) => (word >>> 0).toString(16)).join('-')}`;
    this.#jump = new IndexJump(this.#member, recovered);
    this.#snapshots = new Snapshots(
      this.#member,
      options.snapshot,
      boot,
      core.snapshot,
      this.#jump,
    );
    if (rows?.isUsed === false && saved !== null) {
      this.#snapshots.turn(rows.store, machine.disk!, saved);
    }
    this.#raiseLevel = new RaiseLevel(this.#member, this.peers, raiseLevelAfter);
    this.#raiseLevel.reconsider(at);
    this.#timestamps = new Timestamps(this.#member, this.peers);
    const limit = { bytes: options.maxStateBytes, heapBytes: options.maxHeapBytes ?? Infinity };
    this.#limits = new StateLimits(this.#member, this.peers, limit);
    this.#clients = new Clients(
      this.#member,
      this.#snapshots,
      options,
      this.#raiseLevel,
      this.#timestamps,
      this.#limits,
      this.#jump,
    );
    this.#founding = new Bootstrap(id, recovered, config.heartbeatInterval, at, this.#member);
    const { incarnation } = recovered;
    this.#chores = new PeriodicTasks(
      this.#member,
      this.#snapshots,
      this.#founding,
      incarnation,
      this.#raiseLevel,
      this.#jump,
    );
  }

  /** Index of the last entry that the state machine has applied. */
  get appliedIndex(): number {
    return this.#state.index;
  }

  /** Watches of the state machine. They are no inputs: they begin and end at once. */
  get watches(): Watches {
    return this.#state.watches;
  }

  /**
   * The cluster's feature level at appliedIndex. A feature of level N may be used only while this
   * is at least N (levels.ts).
   */
  get level(): number {
    return this.#state.level;
  }

  /** Members that keep the level from rising: not connected, or with an older build. */
  get levelHeldBackBy(): readonly MemberId[] {
    return this.#raiseLevel.heldBackBy;
  }

  /** Cluster time at appliedIndex, ms. */
  get clusterTime(): number {
    return this.#state.time.now;
  }

  /**
   * Number of peer messages refused because their sender's id is bound to another incarnation
   * (MEMBER_WIPED).
   */
  get refusedMessages(): number {
    return this.#chores.incarnations.refused;
  }

  /** Not null while this initial member must not make any promise (founding.ts). */
  get founding(): BootstrapStatus | null {
    return this.#founding.status;
  }

  /** When to call `tick` next, on the local clock in ms; Infinity: never. */
  get deadline(): number {
    if (this.#founding.isUnderWay) return this.#founding.dueAt;
    return Math.min(this.raft.deadline, this.#chores.dueAt);
  }

  /** Digest of state machine, sessions and cluster time at appliedIndex. */
  digest(): { readonly hi: number; readonly lo: number } {
    return this.#state.digest();
  }

  // --- inputs

  /**
   * Receives a peer's message, with the incarnation that its connection proved. It is refused and
   * counted if that is not the one bound to the sender's id.
   */
  receive(at: number, incarnation: string, message: MemberMessage): void {
    if (message.type === 'About') {
      this.peers.note(incarnation, message);
      this.#limits.heard(message.from, at);
      this.#limits.announced(message.from);
      this.#raiseLevel.reconsider(at);
      return;
    }
    if (message.type === 'Meet') {
      this.#enter({ type: 'Met', at, incarnation, meet: message });
      return;
    }
    // Members that are already founded do not need this one.
    if (this.#founding.isUnderWay) return;
    const { incarnations } = this.#chores;
    if (!incarnations.admit(message, incarnation, this.raft.configuration)) return;
    this.#limits.heard(message.from, at);
    this.#enter({ type: 'Receive', at, rpc: message });
  }

  /** The connection from a peer ended. */
  peerLeft(at: number, id: MemberId): void {
    this.peers.left(id);
    this.#raiseLevel.reconsider(at);
  }

  tick(at: number): void {
    this.#enter({ type: 'Tick', at });
  }

  /** An operator's order to start an election now. */
  campaign(at: number): void {
    if (this.#founding.isUnderWay) return;
    this.#enter({ type: 'Campaign', at });
  }

  /**
   * The process of member `id` seems to have ended (see `PeerDown` in the core for the evidence
   * needed).
   */
  peerDown(at: number, id: MemberId): void {
    if (this.#founding.isUnderWay) return;
    this.#enter({ type: 'PeerDown', at, id });
  }

  /** Handles a request, which ends with exactly one `transport.reply(requestId, …)`. */
  request(at: number, requestId: number, request: ClientRequest): void {
    this.#enter({ type: 'Request', at, asked: [{ requestId, request }] });
  }

  /**
   * Handles requests that arrived together, in order. Their commands share one step, and so one
   * write and one message to each follower.
   */
  requestAll(at: number, asked: readonly AskedRequest[]): void {
    this.#enter({ type: 'Request', at, asked });
  }

  persisted(at: number, seq: number): void {
    this.#enter({ type: 'Persisted', at, seq });
  }

  /**
   * `NO_SPACE`: writes are refused until there is free space again. Any other code throws
   * MemberStopped.
   */
  persistFailed(at: number, seq: number, code: string): void {
    this.#enter({ type: 'PersistFailed', at, seq, code });
  }

  snapshotWritten(at: number, id: string, offset: number): void {
    this.#enter({ type: 'SnapshotWritten', at, id, offset });
  }

  snapshotSealed(at: number, id: string): void {
    this.#enter({ type: 'SnapshotSealed', at, id });
  }

  snapshotRead(at: number, id: string, offset: number, bytes: Uint8Array): void {
    this.#enter({ type: 'SnapshotRead', at, id, offset, bytes });
  }

  /**
   * Throws MemberStopped if the write failed for a reason beyond this snapshot (see
   * `Store.writeSnapshot`).
   */
  snapshotFailed(at: number, id: string, code: string): void {
    this.#enter({ type: 'SnapshotFailed', at, id, code });
  }

  entriesRead(at: number, from: number, entries: readonly Entry[]): void {
    this.#enter({ type: 'EntriesRead', at, from, entries });
  }

  /** Rows were read. `isLast`: there are no more in the range. */
  rowsRead(at: number, token: number, rows: readonly Row[], isLast: boolean): void {
    this.#enter({ type: 'RowsRead', at, token, rows, isLast });
  }

  rowsWritten(at: number, token: number): void {
    this.#enter({ type: 'RowsWritten', at, token });
  }

  /** Throws MemberStopped for any code but NO_SPACE. */
  rowsFailed(at: number, token: number, code: string): void {
    this.#enter({ type: 'RowsFailed', at, token, code });
  }

  bootstrapWritten(at: number): void {
    this.#enter({ type: 'BootstrapWritten', at });
  }

  /** Throws MemberStopped for any code but NO_SPACE. */
  bootstrapFailed(at: number, code: string): void {
    this.#enter({ type: 'BootstrapFailed', at, code });
  }

  // --- the loop

  #enter(input: Input): void {
    const { inbox } = this.#member;
    if (this.#busy) {
      if (this.#death !== null) throw stoppedBefore(this.id, this.#death);
      inbox.push(input);
      return;
    }
    this.#busy = true;
    try {
      this.#handle(input);
      if (inbox.length > 0) {
        for (let i = 0; i < inbox.length; i += 1) this.#handle(inbox[i]!);
        // Faster than setting the length, which is a call into the engine, in each step that
        // applies entries.
        while (inbox.length > 0) inbox.pop();
      }
      if (this.#state.disk !== null) this.#useDisk(this.#state.disk);
    } catch (thrown) {
      this.#death = thrown;
      throw thrown;
    }
    this.#busy = false;
  }

  #handle(input: Input): void {
    if (input.at > this.#member.now) this.#member.now = input.at;
    switch (input.type) {
      case 'Receive':
        this.#step(this.#checked(this.#timestamps.onReceive(input)));
        break;
      case 'Request':
        this.#clients.ask(input.at, input.asked);
        break;
      case 'SnapshotWritten':
        this.#snapshots.written(input.id, input.offset);
        break;
      case 'SnapshotSealed':
        this.#onSealed(input.id);
        break;
      case 'SnapshotRead':
        this.#onRead(input.id, input.offset, input.bytes);
        break;
      case 'SnapshotFailed':
        this.#onFailed(input.id, input.code);
        break;
      case 'EntriesRead':
        this.#onEntriesRead(input.from, input.entries);
        break;
      case 'PersistFailed':
        if (input.code !== 'NO_SPACE') throw writeFailed(this.id, input.code);
        this.#chores.writes.failed(input.at);
        this.#step(input);
        this.#clients.onFullDisk();
        break;
      case 'Persisted':
        this.#chores.writes.done(input.seq);
        this.#step(input);
        if (this.#snapshots.persisted(input.seq)) this.#onRestored();
        break;
      case 'SnapshotStored':
        this.#step(input);
        if (input.complete) this.#snapshots.received();
        break;
      case 'RowsRead':
        this.#onRowsRead(input.token, input.rows, input.isLast);
        break;
      case 'RowsWritten':
        this.#onRowsWritten(input.token);
        break;
      case 'RowsFailed':
        this.#onRowsFailed(input.token, input.code, input.at);
        break;
      case 'Tick':
        this.#tick(input);
        break;
      case 'Met':
        this.#founding.receive(input.incarnation, input.meet);
        break;
      case 'BootstrapWritten':
        this.#founding.written();
        break;
      case 'BootstrapFailed':
        if (input.code !== 'NO_SPACE') throw writeFailed(this.id, input.code);
        this.#founding.refused();
        break;
      default:
        this.#step(input);
    }
  }

  /** Marks a forwarded proposal that the core must reject. Only the core knows if it is a copy. */
  #checked(input: Receive): Receive {
    const { rpc } = input;
    if (rpc.type !== 'ForwardProposal') return input;
    if (this.#jump.isPending) return { ...input, rpc: { ...rpc, refusal: 'NOT_READY' } };
    return this.#limits.refuses(rpc) ? { ...input, rpc: { ...rpc, refusal: 'LOG_LIMIT' } } : input;
  }

  #useDisk({ lookahead }: StateOnDisk): void {
    this.#state.save(this.#member.now);
    if (this.#snapshots.isReady) lookahead.advance(this.raft.log, this.#state.index);
  }

  #tick(input: Tick): void {
    if (this.#founding.isUnderWay) {
      if (this.#founding.dueAt <= input.at) this.#founding.introduce(input.at);
      return;
    }
    this.#step(input);
    this.#chores.doDue(input.at);
  }

  /**
   * Carries out one step of the core. Replies come before commits, because a reply names the index
   * whose result it waits for.
   */
  #step(message: Message): void {
    const effects = this.raft.step(message);
    const { persist, messages, snapshotChunk, replies, commits, events } = effects;
    this.#tracer?.onStep?.(message, effects);
    if (persist !== null) this.#persist(persist, message.at);
    for (let i = 0; i < messages.length; i += 1) this.#send(messages[i]!);
    if (snapshotChunk !== null) this.#snapshots.store(snapshotChunk);
    for (let i = 0; i < replies.length; i += 1) this.#onReply(replies[i]!);
    if (commits.length > 0) this.#commit(commits);
    if (events.length > 0) this.#onEvents(events);
    if (this.raft.leader === 0) this.#clients.failUncommittedRequests();
    if (this.#state.isBootstrapDoubted && this.#isUnchanged) this.#trustBootstrap();
  }

  /** Whether the log is whole and has no change of members, so that no snapshot had one. */
  get #isUnchanged(): boolean {
    return this.raft.repairUntil === 0 && this.raft.configurationIndex === 0;
  }

  #trustBootstrap(): void {
    this.#state.isBootstrapDoubted = false;
    if (this.#state.isComplete && this.#snapshots.isReady) this.#onStateChanged();
  }

  #persist(write: Persist, at: number): void {
    if (this.raft.role !== 'leader') this.#timestamps.onReplicated(write, at);
    if (write.snapshot !== null && this.#snapshots.install(write.seq, write.snapshot)) {
      this.#clients.onSnapshotFailed('NOT_READY');
    }
    this.#chores.writes.issue(write);
  }

  #send(message: PeerMessage): void {
    if (message.type === 'InstallSnapshot') this.#snapshots.send(message);
    else if (message.type === 'AppendEntries' && message.stored) {
      this.#snapshots.sendStored(message);
    } else this.#transport.send(message);
  }

  #onReply(reply: Reply): void {
    if (this.#chores.ended(reply.id) || this.#timestamps.onReply(reply)) return;
    this.#clients.onReply(reply);
  }

  #commit(entries: readonly Entry[]): void {
    const mustWait = !this.#backlog.isEmpty || !this.#isReady;
    this.#backlog.add(entries);
    this.#snapshots.committed();
    if (!mustWait) this.#apply(entries);
  }

  /** State on disk: an entry or a read may wait for rows, or too many changes are not durable. */
  get #isReady(): boolean {
    const { disk, isFull } = this.#state;
    return this.#snapshots.isReady && (disk === null || !(isFull || disk.rows.isHeld));
  }

  /**
   * Figure 2, All Servers: if commitIndex > lastApplied, apply. In log order, each entry once; the
   * requests that wait for it are then answered.
   */
  #apply(entries: Iterable<Entry>): void {
    const state = this.#state;
    for (const entry of entries) {
      // A snapshot that arrived since the commit already contains this entry.
      if (entry.index <= state.index) continue;
      if (entry.index !== state.index + 1) throw gap(state.index, entry.index);
      const outcome = state.isFull ? null : state.apply(entry, this.#member.now);
      if (outcome === null) break;
      const traced = outcome.refused === null ? outcome.value : outcome;
      this.#tracer?.onApply?.(entry, traced, state.digest());
      this.#snapshots.noteApplied(entry);
      this.#jump.noteApplied(entry);
      this.#clients.onApplied(entry, outcome);
    }
    this.#onStateChanged();
  }

  #onStateChanged(): void {
    this.#chores.onStateChanged();
    this.#timestamps.onStateChanged();
    this.#clients.serveReads();
    this.#limits.onStateChanged();
    const index = this.#member.isAheadOfLog ? this.raft.deliveredIndex : this.#state.index;
    this.#member.put({ type: 'Applied', at: this.#member.now, index });
    this.#snapshots.takeIfDue();
  }

  #onEvents(events: Effects['events']): void {
    for (const event of events) {
      if (event.type === 'SnapshotNeeded') this.#snapshots.want(event.reason);
      else if (event.type === 'BecameRole' || event.type === 'ConfigurationInForce') {
        this.#chores.incarnations.reconsider();
        this.#jump.reconsider();
        this.#raiseLevel.reconsider(this.#member.now);
      }
    }
  }

  #onSealed(id: string): void {
    const snapshot = this.#snapshots.sealed(id);
    if (snapshot !== null) this.#clients.onSnapshotTaken(snapshot);
  }

  #onRead(id: string, offset: number, bytes: Uint8Array): void {
    if (this.#snapshots.read(id, offset, bytes)) this.#onRestored();
  }

  #onRestored(): void {
    this.#clients.onRestored();
    this.#onStateChanged();
    if (this.#isReady) this.#apply(this.#backlog);
  }

  #onEntriesRead(from: Index, entries: readonly Entry[]): void {
    if (this.#backlog.arrived(from, entries)) this.#continue();
    else this.#snapshots.entriesRead(from, entries);
  }

  #onRowsRead(token: number, rows: readonly Row[], isLast: boolean): void {
    if (this.#snapshots.rowsRead(token, rows, isLast)) {
      this.#onRestored();
      return;
    }
    const { disk } = this.#state;
    if (disk === null) return;
    disk.read(token, rows, isLast);
    this.#continue();
  }

  #onRowsWritten(token: number): void {
    const { disk } = this.#state;
    if (disk === null || !disk.written(token)) return;
    this.#snapshots.saved();
    if (disk.saved !== null) {
      this.#clients.serveCaptures(disk.saved.snapshot.lastIncludedIndex);
    }
    this.#continue();
  }

  #onRowsFailed(token: number, code: string, at: number): void {
    const { disk } = this.#state;
    if (disk === null) {
      if (!this.#snapshots.isReady) throw rowsUnreadable(this.id, code);
      return;
    }
    disk.failed(this.id, token, code, at);
    if (!disk.isRefused) return;
    this.#clients.onRowsRefused();
    this.#clients.onSnapshotFailed('NO_SPACE');
  }

  /** Continues with the read or the entries that waited. */
  #continue(): void {
    this.#clients.serveHeld();
    const isLoading = this.#state.disk?.rows.isLoading === true;
    if (this.#backlog.isEmpty || isLoading || !this.#snapshots.isReady) this.#clients.serveReads();
    else this.#apply(this.#backlog);
  }

  #onFailed(id: string, code: string): void {
    if (!this.#snapshots.failed(id, code)) return;
    this.#clients.onSnapshotFailed(code === 'NO_SPACE' ? 'NO_SPACE' : 'NOT_READY');
  }
}

function gap(applied: number, index: number): InvariantError {
  return new InvariantError('S5', `entry ${index} was handed over to apply after entry ${applied}`);
}
