/**
 * One simulated member of a Raft cluster: a process (engine/process.ts: inbox, ticks, pauses) that
 * runs a production Replica with a disk and a state machine. It implements the replica's Transport
 * and Tracer. It passes inputs to the replica and outputs to the world, and reports both to its
 * checks (checkers/member-checks.ts) and to the run's observers. It judges nothing itself.
 */

import type {
  Effects,
  Entry,
  MemberId,
  Message,
  Raft,
  RaftConfig,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import {
  type ArchiveAnswer,
  type AskedRequest,
  type ClientReply,
  type ClientRequest,
  HIGHEST_LEVEL,
  type MemberMessage,
  type OwnRequest,
  type ReadMode,
  type RecoveredMember,
  type ReplayRecord,
  type Replica,
  type Row,
  type StateMachine,
  type Tracer,
  type Transport,
  type Verdict,
} from '../../../packages/replica/src/index.ts';
import { MemberConnections, type Submission } from '../clients/connection.ts';
import type { Disk } from '../disk/disk.ts';
import type { HandlerFault } from '../engine/fault.ts';
import type { Flight, Part } from '../engine/link.ts';
import { Process } from '../engine/process.ts';
import { isMessage, isRequest, type Waiting } from '../engine/turn.ts';
import type { HostedMachine } from '../machine/application.ts';
import { closeMachine } from '../machine/checked-class.ts';
import type { Digest, MemberView, RowStep, StoreStep } from '../plan/observer.ts';
import type { MemberLimits } from '../plan/settings.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { EventKind } from '../time/choices.ts';
import type { Clock, Micros } from '../time/clock.ts';
import type { CheckDone, CheckedRows } from './checkers/checked-rows.ts';
import type { CheckedStore } from './checkers/checked-store.ts';
import { MemberChecks } from './checkers/member-checks.ts';
import { DiskEvents } from './disk-events.ts';
import { DiskFaults } from './disk-faults.ts';
import { MemberHost } from './member-host.ts';
import { Stopping } from './stopping.ts';
import { StoredPromises } from './stored-promises.ts';
import type { World } from './world.ts';

/** An operator's request to this member. */
export interface Order {
  readonly request: AskedRequest['request'];
  readonly answer: (reply: ClientReply) => void;
  /** It comes from the member's own machine, which gets the answer at once. */
  readonly isOwn?: boolean;
}

type ClientsRequest = AskedRequest & { readonly request: ClientRequest };

export class SimMember extends Process implements MemberView, Transport, Tracer {
  readonly #world: World;
  incarnation = '';
  disk: Disk | null = null;
  readonly diskEvents: DiskEvents;
  readonly checks: MemberChecks;
  /** The disk as the replica uses it. */
  store: CheckedStore | null = null;
  rows: CheckedRows | null = null;
  replica: Replica | null = null;
  machine: StateMachine | null = null;
  /** True if the member is lost for good, because its disk is lost or it ran with an empty one. */
  gone = false;
  /** True if it runs under an old id with an empty disk. */
  hasAmnesia = false;
  readonly diskFaultState = new DiskFaults();
  readonly handlerFaults = new Set<HandlerFault>();
  metDamage = false;
  /** After a rollback of the disk: the last index that the member had acknowledged. */
  forgotten = 0;
  /** What a replay must repeat. A real member keeps it in a file. */
  replayRecords: ReplayRecord[] = [];
  /** What it has found out about its state. A real member keeps that in files too. */
  verdicts: readonly Verdict[] = [];
  /** The limits of this boot, and what the fault `state-limit` changes of them. */
  limits!: MemberLimits;
  loweredLimits: Partial<MemberLimits> | null = null;
  isDiskLow = false;
  /** Whether the file `accept-state` is in its data directory. */
  hasAcceptOrder = false;
  /** Null unless it is in a graceful stop. */
  stopping: Stopping | null = null;
  boots = 0;
  settings: RaftConfig;
  /**
   * The feature level of the software that it runs, which also determines the messages that it can
   * send and read.
   */
  level = HIGHEST_LEVEL;
  /** True if it runs the newest version from its next boot on. */
  isUpgraded = false;
  startedAt: Micros = 0;
  readonly promises = new StoredPromises();
  /** By id: the boot of each peer that this member has last heard from. */
  readonly #peerBoots: number[] = [];
  readonly #requests = new Map<number, Submission | Order>();
  /** Null unless its machine has tables. */
  #host: MemberHost | null = null;
  readonly #connections = new MemberConnections(this, (submitted) =>
    this.#world.network.sendReply(this.id, submitted.submission.client, submitted),
  );

  constructor(world: World, id: MemberId, name: string, time: Clock) {
    super(world, id, name, time);
    this.#world = world;
    this.settings = world.plan.raft;
    this.diskEvents = new DiskEvents(this, world);
    this.checks = new MemberChecks(this, world, this.#connections, this.#requests);
  }

  get diskFaults(): MemberView['diskFaults'] {
    return this.diskFaultState.current;
  }
  get rowStep(): RowStep | null {
    return this.disk?.rowStep ?? null;
  }
  isAt(step: StoreStep): boolean {
    if (step === 'snapshot-partial') return this.store!.hasPartialSnapshot;
    if (step === 'deleting') return this.disk!.isDeleting === true;
    const { isInstalling } = this.checks;
    if (step === 'snapshot-sealing') return isInstalling || this.store!.isSealing;
    return (
      !isInstalling && this.replica!.appliedIndex < (this.raft!.snapshot?.lastIncludedIndex ?? 0)
    );
  }

  get raft(): Raft | null {
    return this.replica === null ? null : this.replica.raft;
  }
  get status(): 'up' | 'down' | 'paused' | 'gone' {
    if (this.replica === null) return this.gone ? 'gone' : 'down';
    return this.pauses > 0 ? 'paused' : 'up';
  }
  get auditsAll(): boolean {
    return this.#world.plan.audits === 'all';
  }
  get hasTables(): boolean {
    return this.machine?.evaluation !== undefined;
  }
  get isRunning(): boolean {
    return this.replica !== null;
  }
  get deadline(): number {
    try {
      const { deadline } = this.replica!;
      return this.#host === null ? deadline : Math.min(deadline, this.#host.deadline);
    } catch (thrown) {
      throw unhandledError(this.name, thrown);
    }
  }
  /**
   * Number of requests that it received since its boot and has not answered, including those that
   * are still waiting.
   */
  get unanswered(): number {
    return this.#requests.size + this.waitingRequests;
  }

  // --- life cycle

  started(
    replica: Replica,
    machine: StateMachine & Partial<HostedMachine>,
    recovered: RecoveredMember,
  ): void {
    this.replica = replica;
    this.machine = machine;
    this.#host = machine.evaluation ? new MemberHost(this, this.#world) : null;
    if (this.#host !== null) machine.connect?.(this.#host);
    this.checks.beginBoot(this.#host, recovered);
    this.busyUntil = this.#world.now;
    for (const observer of this.#world.observers.boot) observer.onBoot(this, recovered);
    this.rearm();
    this.#world.roster.versions.connect(this);
    this.checks.afterBoot();
  }

  override stopped(): void {
    super.stopped();
    this.replica?.releaseMachine();
    closeMachine(this.machine);
    this.replica = null;
    this.machine = null;
    this.stopping = null;
    this.promises.onStopped(this.clock());
    this.#requests.clear();
    this.#connections.close();
  }

  // --- inputs

  /** Drops operators' requests that are still waiting, as if they had never arrived. */
  forgetOrders(): void {
    this.forget(EventKind.Operator);
    this.forget(EventKind.Stop);
  }

  protected take(kind: number, _from: number, ordinal: number, item: unknown): void {
    const replica = this.replica!;
    const at = this.clock();
    this.checks.beforeInput(at, kind, ordinal, item);
    if (isMessage(kind)) {
      replica.receiveTogether(() => this.#takeMessage(replica, at, kind, ordinal, item));
    } else if (kind === EventKind.Tick) {
      this.#host?.runDue(at);
      replica.tick(at);
      // The checks of a tick must not see reads that only wait to be resumed.
      this.#resumeReads(at);
    } else if (kind === EventKind.Persisted) {
      replica.persisted(at, ordinal);
    } else {
      this.#takeRare(replica, at, kind, ordinal, item);
    }
    this.checks.afterInput(kind, ordinal);
    this.#endInput(at);
  }

  #takeMessage(replica: Replica, at: number, kind: number, ordinal: number, item: unknown): void {
    if (kind !== EventKind.Deliver) {
      this.#takeRare(replica, at, kind, ordinal, item);
      return;
    }
    const flight = item as Flight;
    const message = flight.message as MemberMessage;
    const { incarnation } = flight;
    this.#world.network.recycle(flight);
    this.checks.onReceive(message);
    this.#noteConnection(replica, at, message.from);
    const isDigest = message.type === 'StateDigest';
    replica.receive(at, incarnation, isDigest ? this.checks.wrongState.hear(message) : message);
    if (message.type === 'About') this.#host?.noteAnnouncement(message);
  }

  /** Simulated members have no connections, so the first message of a boot stands for one. */
  #noteConnection(replica: Replica, at: number, from: MemberId): void {
    const boots = this.#world.roster.member(from).boots;
    if (this.#peerBoots[from] === boots) return;
    this.#peerBoots[from] = boots;
    replica.peerConnected(at, from);
  }

  #resumeReads(at: number): void {
    while (this.#connections.takeRoom()) this.replica!.resumeReads(at);
  }

  #endInput(at: number): void {
    this.#resumeReads(at);
    this.stopping?.afterInput(at, () =>
      [...this.#requests.values()].some((one) => 'client' in one),
    );
    this.checks.onIdle(at);
  }

  /** Without tables, nothing waits for a turn's last message, so rules can check after each. */
  protected override takesTogether(kind: number): boolean {
    return isRequest(kind) || (this.#host !== null && isMessage(kind));
  }

  protected takeTogether(inputs: readonly Waiting[]): void {
    if (isRequest(inputs[0]!.kind)) this.#takeRequests(inputs);
    else this.#takeMessages(inputs);
  }

  #takeMessages(inputs: readonly Waiting[]): void {
    const replica = this.replica!;
    const world = this.#world;
    const at = this.clock();
    replica.receiveTogether(() => {
      for (const { kind, a, ordinal, item } of inputs) {
        world.executed(kind, a, this.id, ordinal);
        world.acting = this;
        this.#takeMessage(replica, at, kind, ordinal, item);
      }
    });
    this.#endInput(at);
  }

  #takeRequests(inputs: readonly Waiting[]): void {
    const world = this.#world;
    const asked: ClientsRequest[] = [];
    for (let n = 0; n < inputs.length; n += 1) {
      const { kind, a, ordinal, item } = inputs[n]!;
      world.executed(kind, a, this.id, ordinal);
      const opened = this.#open(this.#askedBy(kind, item));
      if (opened !== null) asked.push(opened);
    }

    if (asked.length === 0) {
      if (!this.#connections.takeRoom()) return;
      world.acting = this;
      this.replica!.resumeReads(this.clock());
      this.#endInput(this.clock());
      return;
    }
    const requests = asked.map(({ request }) => request);
    for (const observer of world.observers.requests) observer.onRequests(this, requests);
    world.acting = this;
    this.replica!.requestAll(this.time.millis(world.now), asked);
    this.#endInput(this.clock());
  }

  #takeRare(replica: Replica, at: number, kind: number, ordinal: number, item: unknown): void {
    if (kind === EventKind.Arriving) this.#connections.onPart(item as Part);
    switch (kind) {
      case EventKind.PersistFailed:
        replica.persistFailed(at, ordinal, item as string);
        return;
      case EventKind.SnapshotWritten:
        replica.snapshotWritten(at, item as string, ordinal);
        return;
      case EventKind.SnapshotSealed:
        this.#onSealed(replica, at, item as string);
        return;
      case EventKind.SnapshotRead: {
        const { id, bytes } = item as { id: string; bytes: Uint8Array };
        replica.snapshotRead(at, id, ordinal, bytes);
        return;
      }
      case EventKind.SnapshotFailed: {
        const { id, code } = item as { id: string; code: string };
        replica.snapshotFailed(at, id, code);
        return;
      }
      case EventKind.EntriesRead:
        replica.entriesRead(at, ordinal, item as readonly Entry[]);
        return;
      case EventKind.RowsRead: {
        const { rows, isLast } = item as { rows: readonly Row[]; isLast: boolean };
        replica.rowsRead(at, ordinal, rows, isLast);
        return;
      }
      case EventKind.RowsWritten:
        replica.rowsWritten(at, ordinal);
        return;
      case EventKind.RowsFailed:
        replica.rowsFailed(at, ordinal, item as string);
        return;
      case EventKind.RowsCheckDue:
        this.rows!.checkPage((done) => replica.rowsCheckDue(at, done), item as CheckDone);
        return;
      case EventKind.BootstrapWritten:
        replica.bootstrapWritten(at);
        return;
      case EventKind.BootstrapFailed:
        replica.bootstrapFailed(at, item as string);
        return;
      case EventKind.ClientRequest:
      case EventKind.Operator: {
        const asked = this.#open(this.#askedBy(kind, item));
        if (asked !== null) replica.requestAll(at, [asked]);
        return;
      }
      case EventKind.ArchiveAnswered:
        replica.archiveAnswered(at, item as ArchiveAnswer);
        return;
      case EventKind.Arriving:
        this.#onPart(replica, at, item as Part);
        return;
      case EventKind.Campaign:
        replica.campaign(at);
        return;
      case EventKind.Stop:
        if (this.stopping !== null) return;
        this.stopping = new Stopping(this, this.#world);
        this.stopping.begin(at, item as () => void);
        return;
      case EventKind.PeerDown:
        replica.peerDown(at, ordinal);
        return;
      default:
        throw new Error(`no member takes an input of kind ${kind}`);
    }
  }

  /** Sends a request of the member's own machine. */
  propose(own: OwnRequest): void {
    const { requestId, request } = this.#open({ ...own, isOwn: true })!;
    this.replica!.request(this.clock(), requestId, request);
  }

  /** Tells the replica that a peer's message has partly arrived. */
  #onPart(replica: Replica, at: number, { message, incarnation, bytes }: Part): void {
    if ('client' in (message as object)) return;
    replica.arriving(at, incarnation, (message as MemberMessage).from, bytes);
  }

  #onSealed(replica: Replica, at: number, id: string): void {
    replica.snapshotSealed(at, id);
    const { snapshot } = replica.raft;
    if (snapshot?.id !== id) {
      if (replica.dispute?.source && this.store!.snapshots.has(id)) this.checks.onCopy(id);
      return;
    }
    this.checks.onSnapshot(id);
    for (const observer of this.#world.observers.sealed) observer.onSealed(this, snapshot);
  }

  #askedBy(kind: number, item: unknown): Submission | Order {
    if (kind === EventKind.Operator) return item as Order;
    const flight = item as Flight;
    const submission = flight.message as Submission;
    this.#world.network.recycle(flight);
    return submission;
  }

  /**
   * Registers a request for the replica. Returns null if the member answered it without the
   * replica.
   */
  #open(asked: Submission | Order): ClientsRequest | null {
    if ('client' in asked && this.#connections.tryHandle(asked)) return null;
    // A real member refuses a malformed request when it decodes it, also while it drains.
    if ('client' in asked && this.stopping?.isDraining && !asked.isMalformed) {
      const { leader } = this.raft!;
      this.#connections.reply(asked, { type: 'Refused', code: 'NOT_READY', leader });
      return null;
    }
    const requestId = this.#world.nextRequestId();
    this.#requests.set(requestId, asked);
    this.checks.onRequest(requestId, asked);
    if (asked.request.type === 'Query')
      for (const observer of this.#world.observers.query) observer.onQuery(this, requestId);
    if (!('client' in asked) && !asked.isOwn) {
      for (const observer of this.#world.observers.order) observer.onOrder(this, asked.request);
    }
    const connection = ('client' in asked && asked.connection?.flows) || undefined;
    return { requestId, request: asked.request as ClientRequest, connection };
  }

  // --- Transport, Tracer

  // The code called here belongs to the simulator: `hosting` tells whether a thrown error is a
  // failure of the member.

  send(message: MemberMessage): void {
    this.checks.onSend(message);
    this.#world.hosting += 1;
    this.#world.network.sendPeer(this.id, this.incarnation, message);
    this.#world.hosting -= 1;
  }

  discard(): void {
    this.#world.network.discard(this.id);
  }

  reply(requestId: number, reply: ClientReply): void {
    this.checks.onReply(requestId, reply);
    const asked = this.#requests.get(requestId)!;
    this.#requests.delete(requestId);
    this.#world.hosting += 1;
    if ('client' in asked) {
      this.#connections.reply(asked, reply);
    } else if (asked.isOwn) asked.answer(reply);
    else this.#world.answered(asked, reply);
    this.#world.hosting -= 1;
  }

  onStep(message: Message, effects: Effects): void {
    this.#world.hosting += 1;
    this.#connections.broadcastChanges();
    if (effects.commits.length > 0) this.#world.committed(effects.commits);
    this.checks.onStep(message, effects);
    this.#world.roster.versions.noteProposals(message, this.raft!.configuration);
    const watching = this.#world.observers.step;
    for (let n = 0; n < watching.length; n += 1) watching[n]?.onStep(this, message, effects);
    this.#world.hosting -= 1;
  }

  onApply(entry: Entry, result: unknown, digest: Digest): void {
    this.#world.hosting += 1;
    this.#connections.watches.applied(entry.index);
    const watching = this.#world.observers.apply;
    for (let n = 0; n < watching.length; n += 1) watching[n]?.onApply(this, entry, result, digest);
    this.#world.hosting -= 1;
  }

  onRestore(snapshot: SnapshotMetadata, digest: Digest): void {
    this.#world.hosting += 1;
    this.checks.onRestore(snapshot);
    for (const observer of this.#world.observers.restore) {
      observer.onRestore(this, snapshot, digest);
    }
    this.#world.hosting -= 1;
  }

  onCorruption(): void {
    this.checks.onCorruption();
  }

  onReset(): void {
    this.#world.hosting += 1;
    for (const observer of this.#world.observers.reset) observer.onReset(this);
    this.#world.hosting -= 1;
  }

  onRead(requestId: number, mode: ReadMode, readIndex: number, appliedIndex: number): void {
    this.#world.hosting += 1;
    const asked = this.#requests.get(requestId);
    const operation = asked !== undefined && 'client' in asked ? asked.operation : null;
    for (const observer of this.#world.observers.read) {
      observer.onRead(this, operation, mode, readIndex, appliedIndex, requestId);
    }
    this.#world.hosting -= 1;
  }

  onSession(
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: number,
  ): void {
    this.#world.hosting += 1;
    for (const observer of this.#world.observers.session) {
      observer.onSession(this, sessionId, sequence, kind, index);
    }
    this.#world.hosting -= 1;
  }
}
