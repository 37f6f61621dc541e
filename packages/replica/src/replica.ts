/**
 * One member without I/O. The simulator and the production node run this same class, and differ
 * only in the four ports.
 *
 * Its methods pass their inputs to one loop (loop.ts), which handles them one at a time. After a
 * method has thrown, the replica must not be used any more.
 */

import {
  type Entry,
  type InstallSnapshot,
  isVoterIn,
  type MemberId,
  memberOf,
  type Raft,
  type TimeoutNow,
} from '../../core/src/index.ts';
import { Applier } from './applier.ts';
import { Arrivals } from './arrivals.ts';
import {
  type Components,
  createComponents,
  type ReplicaOptions,
  settingsIn,
} from './components.ts';
import type { ArchiveAnswer, ArchiveStatus } from './contract/archive.ts';
import type { History } from './contract/cluster-state.ts';
import { entryId } from './contract/envelope.ts';
import type { StopOrder } from './contract/graceful-stop.ts';
import type { FetchSnapshot, Meet, StateDigest } from './contract/messages.ts';
import type { MemberMessage } from './contract/ports.ts';
import type { AskedRequest, ClientRequest, Switch } from './contract/request.ts';
import type { Row } from './contract/rows.ts';
import type { ReplicaSettings } from './contract/settings.ts';
import { writeFailed } from './contract/stopped.ts';
import type { HeldState } from './contract/temporary-states.ts';
import type { Corruption } from './guards/row-repair.ts';
import type { Difference } from './guards/state-comparison.ts';
import { whyWrong } from './guards/wrong-state.ts';
import { heldStates } from './held-states.ts';
import type { Lag } from './lag.ts';
import { Loop } from './loop.ts';
import type { BootstrapStatus } from './membership/bootstrap.ts';
import type { KnownPeers } from './membership/known-peers.ts';
import type { ReplicatedState } from './state/state.ts';
import type { Watches } from './state/watches.ts';

export class Replica {
  readonly raft: Raft;
  readonly id: MemberId;
  /** What the peers have announced about themselves. */
  readonly peers: KnownPeers;
  /** @internal The settings that its driver has given it. */
  readonly settings: ReplicaSettings;
  readonly #components: Components;
  readonly #state: ReplicatedState;
  readonly #applier: Applier;
  readonly #loop: Loop;
  readonly #arrivals: Arrivals;
  #slowTransferAt = -Infinity;

  /**
   * Starts at once: if there is a snapshot, its first bytes are requested. No port may call a
   * method before the constructor returns.
   */
  constructor(options: ReplicaOptions) {
    const components = createComponents(options);
    this.raft = components.member.raft;
    this.id = options.id;
    this.peers = components.peers;
    this.settings = settingsIn(options);
    this.#components = components;
    this.#state = components.member.state;
    this.#applier = new Applier(components);
    this.#loop = new Loop(components, this.#applier);
    this.#arrivals = new Arrivals(this.raft, options.raft.heartbeatInterval);
  }

  /** The index of the last entry that the state machine has applied. */
  get appliedIndex(): number {
    return this.#state.index;
  }

  /** The approximate size that the limit of the state applies to, with the sessions' results. */
  get stateBytes(): number {
    return this.#state.limitedSize;
  }

  /** The watches of the state machine. They bypass the loop, and begin and end at once. */
  get watches(): Watches {
    return this.#state.watches;
  }

  /**
   * @internal Tells whether the member is too slow to apply committed entries. It also counts the
   * watches that the member has ended or refused for that reason.
   */
  get lag(): Lag {
    return this.#components.lag;
  }

  /**
   * The cluster's feature level at appliedIndex. A feature of level N may be used only while this
   * is at least N (contract/levels.ts).
   */
  get level(): number {
    return this.#state.level;
  }

  /**
   * The members that keep the level from rising, because they are disconnected or run an older
   * build.
   */
  get levelHeldBackBy(): readonly MemberId[] {
    return this.#components.raiseLevel.heldBackBy;
  }

  /** Which of commands and timers are paused at appliedIndex. */
  get paused(): readonly Switch[] {
    return this.#state.paused;
  }

  /** The cluster time at appliedIndex, in ms. */
  get clusterTime(): number {
    return this.#state.time.now;
  }

  /** The estimated cluster time when the local clock reads `at`, in ms. */
  clusterTimeAt(at: number): number {
    return Math.max(this.clusterTime, this.#state.time.stamp(at));
  }

  /**
   * The number of peer messages refused because their sender's id is bound to another incarnation
   * (MEMBER_WIPED).
   */
  get refusedMessages(): number {
    return this.#components.tasks.incarnations.refused;
  }

  /**
   * The progress of the bootstrap while this initial member may not vote yet, and null otherwise.
   */
  get bootstrap(): BootstrapStatus | null {
    return this.#components.bootstrap.status;
  }

  /** When to call `tick` next, on the local clock in ms; Infinity if never. */
  get deadline(): number {
    const { bootstrap, tasks, comparison, replacement, tables, archiver } = this.#components;
    const { clients, acceptOrder, stop } = this.#components;
    const readsAt = clients.queries.dueAt;
    if (bootstrap.isUnderWay) return Math.min(bootstrap.dueAt, readsAt, stop.dueAt);
    const dueAt = Math.min(
      readsAt,
      stop.dueAt,
      acceptOrder.dueAt,
      this.raft.deadline,
      tasks.dueAt,
      this.#components.early.dueAt,
      this.#components.clients.admin.guard.dueAt,
      comparison.dueAt,
      replacement.dueAt,
      archiver?.dueAt ?? Infinity,
    );
    return tables === null ? dueAt : Math.min(dueAt, tables.dueAt, this.#applier.dueAt);
  }

  /** @internal The members whose state differed from this one's when they were last compared. */
  get differences(): readonly Difference[] {
    return this.#components.comparison.differences;
  }

  /** @internal Null unless the rows of a state on disk have failed a check. */
  get corruption(): Corruption | null {
    return this.#components.repair?.corruption ?? null;
  }

  /** @internal Null unless voters differ, and no majority has this member's state. */
  get dispute(): { readonly source: MemberId } | null {
    return this.#state.isDisputed ? { source: this.#components.replacement.source } : null;
  }

  /** @internal Why the member answers nothing from its state, or null if it does. */
  get whyWrong(): string | null {
    return whyWrong(this.#state);
  }

  /** @internal Why the member refuses all reads, or null. That includes `whyWrong`. */
  get whyNoReads(): string | null {
    return this.#components.clients.queries.whyNoReads;
  }

  /** @internal The last index at which another member had the same state, or 0. */
  get comparedIndex(): number {
    return this.#components.comparison.agreedIndex;
  }

  /**
   * @internal What the state machine is running, or was when it threw: the id of an entry, a
   * command or query, or both.
   */
  get running(): { readonly entry: string | null; readonly operation: unknown } {
    const { runningEntry, calls } = this.#state;
    return { entry: runningEntry && entryId(runningEntry), operation: calls.runningOperation };
  }

  /** @internal Why this member's version of a definition with tables cannot serve, or null. */
  get whyNoQueries(): string | null {
    return this.#components.tables?.whyNoQueries ?? null;
  }

  /** @internal The temporary states that this member is in, and that must make progress. */
  heldStates(): Iterable<HeldState> {
    return heldStates(this.#components, this.#slowTransferAt);
  }

  /** @internal The cluster time that this member would give an entry at local time `at`. */
  estimatedTime(at: number): number {
    return this.#state.time.stamp(at);
  }

  /** The digest of state machine, sessions and cluster time at appliedIndex. */
  digest(): { readonly hi: number; readonly lo: number } {
    return this.#state.digest();
  }

  /** @internal See `StateMachine.auditCaches`. `stored` are the rows that the store was given. */
  auditCaches(stored?: ReadonlyMap<string, Row>): string | null {
    return this.#components.snapshots.isReady ? this.#state.auditCaches(stored) : null;
  }

  /** @internal Call this when the member has stopped, before its class is closed. */
  releaseMachine(): void {
    this.#state.release();
  }

  // --- peers, clock and clients

  /**
   * Receives a peer's message, with the incarnation that its connection proved. It is refused and
   * counted if that is not the one bound to the sender's id.
   */
  receive(at: number, incarnation: string, message: MemberMessage): void {
    const { member, bootstrap, limits, raiseLevel, tasks, tables } = this.#components;
    if (member.isIsolated) return;
    this.#arrivals.end(message.from);
    if (message.type === 'Receipt') this.#noteSlowTransfer(at, message.from);
    if (message.type === 'About') {
      this.peers.note(incarnation, message);
      limits.noteAlive(message.from, at);
      limits.announced(message.from);
      raiseLevel.reconsider(at);
      if (tables !== null && this.peers.isBound(message.from, incarnation)) {
        this.#loop.run(at, () => tables.onAbout(message, at));
      }
      return;
    }
    if (message.type === 'Meet') {
      this.#onMeet(at, incarnation, message);
      return;
    }

    // Members that have already bootstrapped do not need this one's vote.
    if (bootstrap.isUnderWay) return;
    if (message.type === 'StateDigest') {
      this.#onDigest(at, incarnation, message);
      return;
    }
    if (message.type === 'FetchSnapshot' || (message.type === 'InstallSnapshot' && !message.term)) {
      this.#onFetch(at, incarnation, message);
      return;
    }
    if (!tasks.incarnations.admit(message, incarnation, this.raft.configuration)) return;
    limits.noteAlive(message.from, at);
    if (message.type === 'TimeoutNow' && this.#outranks(message.from))
      this.#loop.run(at, () => this.#considerLead(at, message));
    else this.#loop.enter({ type: 'Receive', at, rpc: message });
  }

  #outranks(other: MemberId): boolean {
    const priority = (id: MemberId): number => memberOf(this.raft.configuration, id)?.priority ?? 0;
    return priority(this.id) > priority(other);
  }

  /**
   * The leader may offer the lead only because of this member's priority. A member that would hand
   * it back at once declines, or it would go back and forth.
   */
  #considerLead(at: number, rpc: TimeoutNow): void {
    const { tables, member } = this.#components;
    const { from: to, term } = rpc;
    if (tables?.wouldHandOverTo(to)) {
      const reason = 'NOT_READY';
      member.transport.send({ type: 'TimeoutNowReply', from: this.id, to, term, reason });
    } else this.#loop.enter({ type: 'Receive', at, rpc });
  }

  /**
   * Reports that only the first `bytes` bytes of a peer's next message have arrived so far. Without
   * these calls, a message that takes longer than an election timeout causes an election.
   */
  arriving(at: number, incarnation: string, from: MemberId, bytes: number): void {
    const { member, bootstrap, limits } = this.#components;
    if (member.isIsolated) return;
    const input = this.#arrivals.note(at, from, bytes);
    if (input === null || bootstrap.isUnderWay || !this.peers.isBound(from, incarnation)) return;
    limits.noteAlive(from, at);
    this.#noteSlowTransfer(at, from);
    this.#loop.enter(input);
  }

  /** Ignores transfers to and from learners, since commits do not wait for them. */
  #noteSlowTransfer(at: number, peer: MemberId): void {
    if (isVoterIn(this.raft.configuration, peer)) this.#slowTransferAt = at;
  }

  /** @internal When a slow transfer to or from a voter last made progress, or -Infinity. */
  get slowTransferAt(): number {
    return this.#slowTransferAt;
  }

  /** @internal The commands and queries that the messages of `receive` release run together. */
  receiveTogether(receive: () => void): void {
    const { tables, member } = this.#components;
    if (tables === null) receive();
    else {
      tables.gather(receive);
      this.#loop.run(member.now, () => {});
    }
  }

  #onDigest(at: number, incarnation: string, message: StateDigest): void {
    if (!this.peers.isBound(message.from, incarnation)) return;
    this.#loop.run(at, () => this.#components.comparison.receive(message));
  }

  #onFetch(at: number, incarnation: string, message: FetchSnapshot | InstallSnapshot): void {
    const { snapshots, replacement } = this.#components;
    if (!this.peers.isBound(message.from, incarnation)) return;
    this.#loop.run(at, () => {
      if (message.type === 'FetchSnapshot') snapshots.serve(message);
      else replacement.receive(message);
    });
  }

  #onMeet(at: number, incarnation: string, meet: Meet): void {
    this.#loop.run(at, () => this.#components.bootstrap.receive(incarnation, meet));
  }

  /**
   * @internal Reports a new connection from a peer, which may have restarted and so lost the
   * cluster time that has passed since the last entry. Read `deadline` again afterwards.
   */
  peerConnected(at: number, id: MemberId): void {
    this.#components.tasks.tickEntries.onPeerConnected(at, id);
  }

  /**
   * Reports that the connection from a peer has ended. It holds back the feature level until it
   * returns. A peer outside the configuration is forgotten: there may be any number of those.
   */
  peerLeft(at: number, id: MemberId): void {
    const { limits, raiseLevel, tables } = this.#components;
    this.#arrivals.end(id);
    this.peers.left(id);
    raiseLevel.reconsider(at);

    const { raft } = this;
    const committed = raft.configurationAt(raft.commitIndex).configuration;
    if (memberOf(raft.configuration, id) ?? memberOf(committed, id)) return;
    this.peers.forget(id);
    limits.forget(id);
    tables?.forget(id);
  }

  /**
   * Reports that a peer's process seems to have ended. See `PeerDown` in the core for the evidence
   * needed.
   */
  peerDown(at: number, id: MemberId): void {
    const { member, bootstrap, stop } = this.#components;
    if (bootstrap.isUnderWay || member.isIsolated) return;
    stop.onPeerDown(id);
    this.#loop.enter({ type: 'PeerDown', at, id });
  }

  tick(at: number): void {
    this.#loop.enter({ type: 'Tick', at });
  }

  /** Starts an election now, at an operator's request. */
  campaign(at: number): void {
    if (this.#components.bootstrap.isUnderWay) return;
    this.#loop.enter({ type: 'Campaign', at });
  }

  /** Handles a request, which ends with exactly one `transport.reply(requestId, …)`. */
  request(at: number, requestId: number, request: ClientRequest): void {
    this.#loop.enter({ type: 'Request', at, asked: [{ requestId, request }] });
  }

  /**
   * Handles requests that arrived together, in order. Their commands share one step, and so one
   * write and one message to each follower.
   */
  requestAll(at: number, asked: readonly AskedRequest[]): void {
    this.#loop.enter({ type: 'Request', at, asked });
  }

  /**
   * @internal Resumes deferred reads. Call this when a connection's send buffer has space again, or
   * the connection has closed.
   */
  resumeReads(at: number): void {
    this.#loop.run(at, () => this.#components.clients.queries.resume());
  }

  /** @internal How many reads have waited for send buffer space, or for their turn. */
  get deferredReads(): number {
    return this.#components.clients.queries.deferredTotal;
  }

  // --- a graceful stop

  /** @internal Begins a graceful stop. Go on driving the replica until the step `close`. */
  stop(at: number, order: StopOrder): void {
    this.#loop.run(at, () => this.#components.stop.begin(order));
  }

  /** @internal Reports that no request of a client is open any more, after the step `drain`. */
  clientsDrained(at: number): void {
    this.#loop.run(at, () => this.#components.stop.onClientsDrained());
  }

  // --- the archive of the log

  /** @internal Undefined below feature level 5, and until a restored cluster has its own. */
  get history(): History | undefined {
    return this.#components.jump.isPending ? undefined : this.#state.cluster?.history;
  }

  /** @internal Null without an archive, or below feature level 5. */
  archiveStatus(at: number): ArchiveStatus | null {
    return this.#components.archiver?.status(at) ?? null;
  }

  /** @internal Makes a leader begin a new history. Read `deadline` again afterwards. */
  forkHistory(): void {
    if (this.history !== undefined) this.#components.raiseLevel.requestFork();
  }

  /** @internal */
  archiveAnswered(at: number, answer: ArchiveAnswer): void {
    this.#loop.run(at, () => this.#components.archiver?.answered(answer));
  }

  // --- completions of the store (contract/ports.ts)

  persisted(at: number, seq: number): void {
    this.#loop.enter({ type: 'Persisted', at, seq });
  }

  /**
   * After NO_SPACE, writes are refused until there is free space. Any other code throws
   * MemberStopped.
   */
  persistFailed(at: number, seq: number, code: string): void {
    this.#loop.enter({ type: 'PersistFailed', at, seq, code });
  }

  snapshotWritten(at: number, id: string, offset: number): void {
    this.#loop.enter({ type: 'SnapshotWritten', at, id, offset });
  }

  snapshotSealed(at: number, id: string): void {
    const { snapshots, clients } = this.#components;
    this.#loop.run(at, () => {
      const snapshot = snapshots.sealed(id);
      if (snapshot !== null) clients.admin.onSnapshotTaken(snapshot);
    });
  }

  snapshotRead(at: number, id: string, offset: number, bytes: Uint8Array): void {
    this.#loop.run(at, () => {
      if (this.#components.snapshots.read(id, offset, bytes)) this.#applier.onRestored();
    });
  }

  /**
   * Reports a failed snapshot write. Throws MemberStopped if the failure concerns more than this
   * snapshot (see `Store.writeSnapshot`).
   */
  snapshotFailed(at: number, id: string, code: string): void {
    const { snapshots, clients } = this.#components;
    this.#loop.run(at, () => {
      if (!snapshots.failed(id, code)) return;
      clients.admin.onSnapshotFailed(code === 'NO_SPACE' ? 'NO_SPACE' : 'NOT_READY');
    });
  }

  entriesRead(at: number, from: number, entries: readonly Entry[]): void {
    this.#loop.run(at, () => this.#applier.onEntriesRead(from, entries));
  }

  /** `isLast` is true if the range has no more rows. */
  rowsRead(at: number, token: number, rows: readonly Row[], isLast: boolean): void {
    this.#loop.run(at, () => this.#applier.onRowsRead(token, rows, isLast));
  }

  rowsWritten(at: number, token: number): void {
    this.#loop.run(at, () => this.#applier.onRowsWritten(token));
  }

  /** Reports a failed read or write of rows. Any code but NO_SPACE throws MemberStopped. */
  rowsFailed(at: number, token: number, code: string): void {
    this.#loop.run(at, () => this.#applier.onRowsFailed(at, token, code));
  }

  /**
   * @internal Checks the next page of rows against the digest, for the store's verifier. It calls
   * `done` with whether the check is over.
   */
  rowsCheckDue(at: number, done: (isOver: boolean) => void): void {
    this.#loop.run(at, () => done(this.#components.repair?.step() ?? true));
  }

  /** @internal Reports that a point read has returned another row than a scan. */
  rowsMisread(at: number): void {
    if (this.#components.repair === null) return;
    this.#loop.run(at, () => this.#state.disk!.noteCorruption());
  }

  bootstrapWritten(at: number): void {
    this.#loop.run(at, () => this.#components.bootstrap.written());
  }

  /** Reports a failed bootstrap write. Any code but NO_SPACE throws MemberStopped. */
  bootstrapFailed(at: number, code: string): void {
    this.#loop.run(at, () => {
      if (code !== 'NO_SPACE') throw writeFailed(this.id, code);
      this.#components.bootstrap.refused();
    });
  }
}
