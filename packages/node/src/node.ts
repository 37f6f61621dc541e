/**
 * A running member in a process. This file connects the parts, each of which has its own file. A
 * member that cannot continue stops with a report and leaves its data unchanged. Stopping takes at
 * most `limits.stop`, whatever hangs.
 */

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Member as ConfiguredMember, MemberId } from 'seedraft/core';
import {
  type AskedRequest,
  type Capture,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  refusalMessage,
  type StateMachine,
} from 'seedraft/replica';
import type { MemberStatus, PeerRefusal } from 'seedraft/wire';
import { ClientConnections, type Notify } from './clients/clients.ts';
import { describeBootstrap } from './driver/bootstrap-progress.ts';
import { ReplicaDriver } from './driver/driver.ts';
import { Monitor } from './health/monitor.ts';
import { type ResourceWatch, watchResources } from './health/resources.ts';
import { entriesOf, metricsOf, type NodeMetrics, statusOf } from './health/status.ts';
import { addressesOf, factsOf } from './join/advertised-addresses.ts';
import { becomeVoter } from './join/join.ts';
import type { TlsMaterial } from './net/secure-context.ts';
import { joiningOf, type NodeEnvironment } from './node-environment.ts';
import { Prover } from './peers/peer-handshake.ts';
import { Peers } from './peers/peers.ts';
import { predecessorOf } from './peers/succession.ts';
import type { RunningNode } from './running-node.ts';
import { type StopReason, stopReasonOf, writeReport } from './runtime/fatal-error.ts';
import { VERSION } from './runtime/version.ts';
import { stateCapacity } from './settings/memory-limits.ts';
import { joinRequestOf } from './settings/options.ts';
import { StateMove } from './state-move.ts';
import { LeasePromise } from './storage/lease-promise.ts';
import { type LocalBackup, localBackup } from './storage/local-backup.ts';
import type { OpenedStorage } from './storage/storage.ts';

const UNKNOWN: ClientReply = { type: 'Unknown', index: 0, term: 0 };

export class Member implements RunningNode {
  readonly id: MemberId;
  readonly clusterId: string;
  readonly stopped: Promise<StopReason>;
  readonly #environment: NodeEnvironment;
  readonly #storage: OpenedStorage;
  readonly #machine: StateMachine;
  readonly #driver: ReplicaDriver;
  readonly #peers: Peers;
  readonly #clients: ClientConnections;
  readonly #resources: ResourceWatch;
  readonly #promise: LeasePromise;
  readonly #monitor: Monitor;
  readonly #move: StateMove;
  /** Resolves when a snapshot, or the state from disk, was first loaded into memory. */
  readonly loaded: Promise<void>;
  #resolveLoaded: () => void = () => {};
  readonly #startedAt: number;
  readonly #seed: readonly [number, number, number, number];
  readonly #changeListeners = new Set<(role: MemberStatus['role']) => void>();
  /** Authenticated members that have refused this one permanently. */
  readonly #refusedBy = new Map<MemberId, PeerRefusal>();
  #resolveStopped: (ending: StopReason) => void = () => {};
  #stopping: Promise<void> | null = null;
  #onAlone: () => void = () => {};
  #isOver = false;
  #takesPart = true;
  #openLocal = 0;
  /** `atEnd`: the reply if this member stops before it has another one. */
  readonly #unanswered = new Map<
    number,
    { readonly atEnd: ClientReply; readonly resolve: (reply: ClientReply) => void }
  >();

  constructor(environment: NodeEnvironment, storage: OpenedStorage) {
    const { options, clock, log } = environment;
    const { identity } = storage;
    this.#environment = environment;
    this.#storage = storage;
    this.id = identity.id;
    this.clusterId = identity.clusterId;
    this.#startedAt = clock.now();
    this.#machine = environment.machine;
    this.#seed = seedOfBoot();
    this.stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve;
    });
    this.loaded = new Promise((resolve) => {
      this.#resolveLoaded = resolve;
    });
    const { directory } = options;
    this.#promise = new LeasePromise(directory, environment.settings.raft, clock);
    try {
      this.#peers = this.#makePeers();
      this.#clients = this.#makeClients();
      this.#driver = this.#makeDriver();
      environment.driver = this.#driver;
      environment.onPeer = (socket) => this.#peers.accept(socket);
      environment.onClient = (socket) => this.#clients.accept(socket);
      if (storage.warning !== null) log({ type: 'StorageWarning', sentence: storage.warning });
      environment.problems.watch('DAMAGED', () => this.#damaged());
      environment.problems.watch('FOUNDING', () => this.#founding());
      this.#resources = watchResources(environment, this.#machine, () => this.#driver);
      this.#monitor = new Monitor({
        environment,
        replica: this.#driver.replica,
        peers: this.#peers,
        peerAddress: this.peerAddress,
        incarnation: identity.incarnation,
        request: (request) => this.request(request),
      });
      const { peerAddress, clientAddress } = this;
      const { id, clusterId } = this;
      const { incarnation } = identity;
      const seed = this.#seed;
      log({ type: 'Started', id, clusterId, incarnation, peerAddress, clientAddress, seed });
      this.#move = new StateMove(environment, storage, this.#driver.replica, () =>
        this.request({ type: 'Snapshot' }),
      );
      environment.turn.request();
      this.#becomeVoter();
    } catch (thrown) {
      this.#abandon();
      throw thrown;
    }
  }

  /** Stops the parts that a failed constructor has made. The caller closes ports and storage. */
  #abandon(): void {
    this.#isOver = true;
    this.#driver?.stop();
    this.#monitor?.stop();
    this.#move?.stop();
    this.#peers?.stop();
    this.#promise.stop();
  }

  get peerAddress(): string {
    return this.#environment.peerAddress;
  }

  get clientAddress(): string {
    return this.#environment.clientAddress;
  }

  // --- parts

  #makePeers(): Peers {
    const { options, settings, clock, log, problems, peerSockets } = this.#environment;
    const { incarnation } = this.#storage.identity;
    const { id, clusterId } = this;
    const parts = {
      own: { clusterId, id, incarnation, address: this.#environment.peerAddress },
      prover: new Prover(settings.credentials.peers, clusterId),
      limits: settings.limits,
      clock,
      socketContext: this.#environment.socketContext(peerSockets),
      log,
      problems,
      tls: () => settings.credentials.peerTls,
      addresses: addressesOf(options),
    };
    return new Peers(parts, {
      configuration: () => {
        const { raft } = this.#driver.replica;
        const committed = raft.configurationAt(raft.commitIndex).configuration;
        return { latest: raft.configuration, committed };
      },
      receive: (from, message) => {
        if (this.#takesPart) this.#driver.receive(from, message);
      },
      about: (to) => this.#driver.replica.peers.introduction(to),
      onDown: (id) => {
        if (this.#takesPart) this.#driver.peerDown(id);
        if (!this.#otherVoters().some((other) => this.#peers.isHeard(other.id))) this.#onAlone();
      },
      onRefused: (by, refusal) => this.#onRefused(by, refusal),
    });
  }

  #makeClients(): ClientConnections {
    const { settings, clock, log, clientSockets } = this.#environment;
    return new ClientConnections({
      clusterId: this.clusterId,
      id: this.id,
      limits: settings.limits,
      credentials: settings.credentials,
      clock,
      socketContext: this.#environment.socketContext(clientSockets),
      log,
      leader: () => this.#driver.replica.raft.leader,
      hearsLeader: () =>
        this.#driver.replica.raft.status().electionElapsed < 2 * settings.raft.heartbeatInterval,
      clientAddressOf: (id) => this.#driver.clientAddressOf(id),
      clientAddresses: () => this.#driver.clientAddresses(),
      replica: () => this.#driver.replica,
      status: () => this.status(),
      whyNoLeader: () => this.#founding() ?? this.#resources.whyFull(),
      entries: (range) => entriesOf(this.#driver.replica.raft.log, range),
      ask: (request, asker, tag) => this.#driver.request(request, asker, tag),
    });
  }

  #makeDriver(): ReplicaDriver {
    const { options, settings, clock, inbox, log, turn } = this.#environment;
    const { recovered, store, rows } = this.#storage;
    return new ReplicaDriver({
      ...(rows && {
        rows: {
          store: rows,
          isUsed: options.state === 'disk',
          cacheBytes: settings.stateCacheBytes,
        },
      }),
      id: this.id,
      raft: this.#promise.raft,
      snapshot: settings.snapshot,
      maxStateBytes: settings.maxStateBytes,
      maxHeapBytes: settings.maxHeapBytes,
      capacity: stateCapacity(),
      maxOpenRequests: settings.maxOpenRequests,
      raiseLevelAfter: settings.raiseLevelAfter,
      recovered: this.#promise.recall(recovered),
      seed: this.#seed,
      facts: ({ members }) => ({
        process: randomBytes(16).toString('hex'),
        version: VERSION,
        limit: {
          bytes: wholeBytes(settings.maxStateBytes),
          heapBytes: wholeBytes(options.state === 'disk' ? Infinity : settings.maxHeapBytes),
        },
        ...factsOf(
          options,
          this,
          members.find((member) => member.id === this.id),
        ),
      }),
      machine: this.#machine,
      store,
      clock,
      inbox,
      log: (event) => {
        log(event);
        if (event.type === 'Raft') this.#monitor.heard(event.event);
      },
      wake: () => turn.request(),
      host: {
        send: (message) => {
          if (this.#takesPart) this.#peers.send(message);
        },
        onConfiguration: () => {
          this.#peers.reconfigure();
          this.#clients.tellNews();
          this.#tellChange(this.#driver.replica.raft.role);
        },
        onRole: (role) => this.#tellChange(role),
        onLeader: () => this.#clients.tellNews(),
        onRestored: () => this.#resolveLoaded(),
        onDeath: (thrown) => this.fail(stopReasonOf(thrown), thrown),
      },
    });
  }

  #becomeVoter(): void {
    const request = joinRequestOf(this.#environment.options.start);
    if (request === null || request.promote === false) return;
    const { raft } = this.#driver.replica;
    const promotion = becomeVoter(joiningOf(this.#environment), {
      id: this.id,
      clusterId: this.clusterId,
      role: () => raft.configuration.members.find(({ id }) => id === this.id)?.role ?? null,
      predecessor: () => {
        const old = predecessorOf(raft.configuration, this.id);
        return old === null || this.#peers.isHeard(old.id) ? null : old.id;
      },
      leaderAddress: () => this.#driver.clientAddressOf(raft.leader),
      isStopped: () => this.#isOver || this.#stopping !== null,
    });
    promotion.catch((thrown: unknown) => this.fail(stopReasonOf(thrown), thrown));
  }

  // --- status

  status(): MemberStatus {
    const { replica } = this.#driver;
    const { identity } = this.#storage;
    const { clock, problems } = this.#environment;
    const uptime = clock.now() - this.#startedAt;
    const damaged = this.#damaged();
    return {
      ...statusOf(identity, replica, this.#machine, damaged, uptime),
      httpAddress: this.#environment.options.advertise?.http ?? '',
      // Looking for them takes several calls of the system.
      get problems() {
        return problems.list();
      },
    };
  }

  async metrics(): Promise<NodeMetrics> {
    const diskBytes = await this.#storage.bytesOnDisk();
    return metricsOf({
      driver: this.#driver,
      machine: this.#machine,
      peers: this.#peers,
      peerSockets: this.#environment.peerSockets,
      clientSockets: this.#environment.clientSockets,
      clients: this.#clients.figures,
      damaged: this.#damaged(),
      problems: this.#environment.problems.list(),
      resources: this.#resources.figures(),
      diskBytes,
      uptime: this.#environment.clock.now() - this.#startedAt,
    });
  }

  setIsolated(isolated: boolean): void {
    this.#takesPart = !isolated;
  }

  takePart(isPart: boolean): void {
    this.#takesPart = isPart;
  }

  accept(from: 'peer' | 'client', socket: Socket): void {
    if (this.#isOver) socket.destroy();
    else if (from === 'peer') this.#environment.onPeer(socket);
    else this.#environment.onClient(socket);
  }

  request(request: ClientRequest): Promise<ClientReply> {
    return this.#ask(request);
  }

  async backup(): Promise<LocalBackup> {
    if (!this.#clients.beginBackup()) return refusedBackup('OVERLOADED');
    const end = (): void => this.#clients.endBackup();
    const reply = await this.#ask({ type: 'Capture', mode: 'linearizable' });
    if (reply.type === 'Ok') {
      const from = { clusterId: this.clusterId, member: this.id, version: VERSION };
      return localBackup(from, reply.value as Capture, end);
    }
    end();
    return refusedBackup(reply.type === 'Refused' ? reply.code : 'NOT_READY');
  }

  #ask(request: AskedRequest['request']): Promise<ClientReply> {
    const refused = { type: 'Refused', code: 'NOT_READY', leader: 0 } as const;
    if (this.#isOver) return Promise.resolve(refused);
    const tag = ++this.#openLocal;
    const atEnd = request.type === 'Query' ? refused : UNKNOWN;
    return new Promise((resolve) => {
      this.#unanswered.set(tag, { atEnd, resolve });
      this.#driver.request(request, this, tag);
    });
  }

  answered(tag: number, reply: ClientReply): void {
    this.#unanswered.get(tag)?.resolve(reply);
    this.#unanswered.delete(tag);
  }

  watch(query: unknown, notify: Notify, onLost: () => void): (() => void) | null {
    const { watches } = this.#driver.replica;
    return watches.begin(query, { onChange: notify, onLost })?.cancel ?? null;
  }

  onChange(notify: (role: MemberStatus['role']) => void): () => void {
    this.#changeListeners.add(notify);
    return () => void this.#changeListeners.delete(notify);
  }

  #tellChange(role: MemberStatus['role']): void {
    for (const notify of this.#changeListeners) notify(role);
  }

  reloadTls(material: { readonly peers?: TlsMaterial; readonly clients?: TlsMaterial }): void {
    this.#environment.settings.credentials.replace(material);
  }

  /** Describes entries that were durable here and are missing until the cluster sends them. */
  #damaged(): string | null {
    const { warning, recovered } = this.#storage;
    const { repairUntil, commitIndex } = this.#driver.replica.raft;
    const found = recovered.core.repairUntil;
    if (commitIndex < found) return warning;
    if (repairUntil <= found) return null;
    return (
      `lacks entries up to ${repairUntil}, which it had acknowledged, and does not vote until the leader has sent them: was the data directory restored from a ` +
      "copy, or the machine from a snapshot? See 'Never restore a member's directory from a copy' in docs/disaster-recovery.md"
    );
  }

  #founding(): string | null {
    const { founding, raft } = this.#driver.replica;
    return describeBootstrap(founding, raft.configuration);
  }

  // --- end

  /**
   * A member without entries that is told that its id is removed or belongs to another one has lost
   * its disk, or was removed before it began, and must stop. A member with entries believes this
   * only from a majority of the others. A single member is enough to report that another process
   * runs with the same identity.
   */
  #onRefused(by: MemberId, refusal: PeerRefusal): void {
    if (refusal.code === 'TWO_PROCESSES') {
      this.fail({ code: refusal.code, sentence: `Member ${by} says: ${refusal.sentence}.` }, null);
      return;
    }
    if (refusal.code !== 'MEMBER_WIPED' && refusal.code !== 'UNKNOWN_MEMBER') return;
    this.#refusedBy.set(by, refusal);
    const { log, snapshot } = this.#driver.replica.raft;
    const others = this.#otherVoters();
    const against = others.filter(({ id }) => this.#refusedBy.has(id)).length;
    const isFresh = log.lastIndex === 0 && snapshot === null;
    if (!isFresh && against * 2 <= others.length) return;
    const code = refusal.code === 'MEMBER_WIPED' ? 'MEMBER_WIPED' : 'MEMBER_REMOVED';
    this.fail({ code, sentence: `Member ${by} says: ${refusal.sentence}.` }, null);
  }

  /** Stops at once with a report, and does not touch the data. */
  fail(ending: StopReason, thrown: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#driver.stop();
    const report = writeReport(this.#environment.options.directory, this.#report(ending, thrown));
    const { code, sentence } = ending;
    this.#closeSockets(code, sentence);
    const finish = () => {
      this.#environment.log({ type: 'Stopped', code, sentence, report });
      this.#resolveStopped(ending);
    };
    this.#within(this.#storage.close(), 2000).then(finish, finish);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    if (this.#isOver) return;
    const { log, clock, settings } = this.#environment;
    const until = clock.now() + settings.limits.stop;
    const left = () => Math.max(until - clock.now(), 0);
    const { finishing } = this.#move;
    if (finishing !== null) await this.#within(finishing, left() * 0.4);
    await this.#handOver(left() * 0.4);
    log({ type: 'Stopping', step: 'waiting for open requests of clients' });
    this.#environment.clientListener?.close();
    await this.#within(this.#clients.drain(), left() * 0.4);
    if (this.#isOver) return;
    this.#isOver = true;
    log({ type: 'Stopping', step: 'closing' });
    this.#driver.stop();
    this.#closeSockets('STOPPING', 'this member is stopping; ask another one');
    await this.#within(this.#storage.close(), left());
    const ending = { code: 'STOPPED', sentence: 'Shut down cleanly.' };
    log({ type: 'Stopped', ...ending, report: '' });
    this.#resolveStopped(ending);
  }

  #otherVoters(): readonly ConfiguredMember[] {
    const { members } = this.#driver.replica.raft.configuration;
    return members.filter(({ id, role }) => role === 'voter' && id !== this.id);
  }

  /**
   * Lets the leader choose the best successor, so that the cluster need not wait for an election
   * timeout. Once the processes of all other voters have ended there is none: usually all members
   * stop together.
   */
  async #handOver(within: number): Promise<void> {
    const { role } = this.#driver.replica.raft;
    if (role !== 'leader' || this.#otherVoters().length === 0) return;
    this.#environment.log({ type: 'Stopping', step: 'transferring leadership' });
    const isAlone = new Promise<void>((resolve) => {
      this.#onAlone = resolve;
    });
    const transferred = this.request({ type: 'TransferLeadership', target: 0 });
    await this.#within(Promise.race([transferred, isAlone]), within);
  }

  #closeSockets(code: string, reason: string): void {
    this.#monitor.stop();
    this.#move.stop();
    this.#environment.close();
    this.#promise.stop();
    this.#clients.close(code, reason);
    this.#peers.stop();
    for (const { atEnd, resolve } of this.#unanswered.values()) resolve(atEnd);
    this.#unanswered.clear();
    this.#driver.replica.watches.loseAll();
  }

  /** Resolves when `work` has ended, or after `ms`. */
  #within(work: Promise<unknown>, ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        cancel();
        resolve();
      };
      const cancel = this.#environment.clock.after(ms, done);
      work.then(done, done);
    });
  }

  /** Computing the status may fail, since it may use the broken part. */
  #lastStatus(): MemberStatus | string {
    try {
      return { ...this.status() };
    } catch (thrown) {
      return String(thrown);
    }
  }

  #report({ code, sentence }: StopReason, thrown: unknown): Record<string, unknown> {
    const stack = thrown instanceof Error ? thrown.stack : undefined;
    return {
      code,
      sentence,
      stack: stack ?? '',
      time: new Date().toISOString(),
      seed: this.#seed,
      status: this.#lastStatus(),
      lastMessages: this.#driver.recorder.lines(),
    };
  }
}

/** A limit as messages can carry it. What is not a number has never limited anything. */
function wholeBytes(limit: number): number {
  return limit < Number.MAX_SAFE_INTEGER ? Math.max(0, Math.floor(limit)) : Number.MAX_SAFE_INTEGER;
}

function refusedBackup(code: ClientRefusalCode): LocalBackup {
  return { ok: false, code, sentence: refusalMessage(code) };
}

/** Four random words for each boot, recorded in the Started event. */
function seedOfBoot(): [number, number, number, number] {
  const bytes = randomBytes(16);
  const word = (i: number) => bytes.readUInt32LE(4 * i);
  return [word(0), word(1), word(2), word(3)];
}
