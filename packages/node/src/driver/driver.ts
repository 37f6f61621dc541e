/**
 * Drives one Replica in real time, as the simulator does in virtual time. Each turn passes on the
 * inputs that have arrived, and carries out the results on sockets and disk.
 *
 * The clock is read immediately before each step. The store's completions arrive on later turns.
 * After an error, nothing enters or leaves any more.
 */
import type { Effects, MemberId, Message } from '../../../core/src/index.ts';
import {
  type AskedRequest,
  type ClientReply,
  type MemberMessage,
  OwnCommands,
  Replica,
  type ReplicaOptions,
  type StopOrder,
  type Tracer,
  type Transport,
} from '../../../replica/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import { Histogram } from '../runtime/histogram.ts';
import type { RunningClock } from '../runtime/running-clock.ts';
import { beginCall, endCall, type Watched } from '../runtime/watchdog.ts';
import type { ReplayFile } from '../storage/replay-file.ts';
import { describeBootstrap } from './bootstrap-progress.ts';
import { Delays } from './delays.ts';
import { FlightRecorder } from './flight-recorder.ts';
import { RequestQueue } from './request-queue.ts';
import type { Input, StoreInbox } from './store-inbox.ts';
import { StoreOutbox } from './store-outbox.ts';

/** The sender of a request. `tag` is its own id for the request. */
export interface Asker {
  /** If this is set, the connection's reads are deferred while it has too many unsent replies. */
  readonly output?: AskedRequest['connection'];
  /** The token of a client's connection. */
  readonly token?: string;
  answered(tag: number, reply: ClientReply): void;
}

type MemberRole = Replica['raft']['role'];

/** Events that the driver reports. */
export interface ReplicaDriverHost {
  send(message: MemberMessage): void;
  /** See `Transport.discard`. */
  discard(): void;
  /** Members were added, removed or changed. */
  onConfiguration(): void;
  /** The known leader changed, or was lost. */
  onLeader(): void;
  /** A snapshot replaced the state. */
  onRestored(): void;
  /** The rows have failed a check. */
  onCorruption?(): void;
  /** See `Tracer.onOnlyResultsDiffer`. */
  onOnlyResultsDiffer?(id: MemberId): void;
  /**
   * Called with each role that the member takes, even if it has lost it by the end of the turn. It
   * is also called when the state is found wrong, or is sound again.
   */
  onRole(role: MemberRole): void;
  /** The replica threw an error, and must not be used any more. */
  onFatalError(thrown: unknown): void;
}

interface Pending {
  readonly asker: Asker;
  readonly tag: number;
  /** The value of a successful reply passes through this function. */
  readonly filter: ((value: unknown) => unknown) | undefined;
}

interface IssuedWrite {
  readonly seq: number;
  /** When it began, by the host's clock and by the running clock. */
  readonly at: number;
  readonly runningAt: number;
  /** The running clock's `cpuWait` at that time. */
  readonly cpuWait: number;
}

/**
 * After these ms a turn leaves its other messages to the next, so that answers go out. A member
 * that catches up gets megabytes at once.
 */
const MAX_MESSAGE_TIME = 20;

export interface DriverMetrics {
  turns: number;
  steps: number;
  requests: number;
  commits: number;
  elections: number;
  refusedWrites: number;
  overloadHandovers: number;
}

export type ReplicaDriverOptions = Omit<
  ReplicaOptions,
  'at' | 'stopwatch' | 'transport' | 'tracer' | 'openReplayLog'
> & {
  readonly clock: HostClock;
  readonly runningClock: RunningClock;
  readonly inbox: StoreInbox;
  readonly host: ReplicaDriverHost;
  readonly log: EventLog;
  /** Requests a turn. */
  readonly wake: () => void;
  readonly openReplayLog: () => ReplayFile;
  /** Present if the member replays the user's code. */
  readonly watched?: Watched;
};

export class ReplicaDriver implements Transport, Tracer {
  readonly replica: Replica;
  readonly recorder = new FlightRecorder();
  readonly metrics: DriverMetrics = {
    turns: 0,
    steps: 0,
    requests: 0,
    commits: 0,
    elections: 0,
    refusedWrites: 0,
    overloadHandovers: 0,
  };
  readonly delays: Delays;
  /** Durations of writes until they are durable, without stalls, and of turns. */
  readonly persistTimes = new Histogram();
  readonly turnTimes = new Histogram();
  readonly #clock: HostClock;
  readonly #runningClock: RunningClock;
  readonly #inbox: StoreInbox;
  readonly #disk: StoreOutbox;
  readonly #host: ReplicaDriverHost;
  readonly #log: EventLog;
  readonly #wake: () => void;
  #replayLog: ReplayFile | undefined;
  readonly #watched: Watched | undefined;
  readonly #pending = new Map<number, Pending>();
  readonly #issued: IssuedWrite[] = [];
  /** The last write that had to wait for free space, which does not make a disk slow. */
  #failedSeq = 0;
  #level = 1;
  #messages: Input[] = [];
  /** What the last turn has left of its messages. */
  #leftMessages: Input[] = [];
  readonly #requests = new RequestQueue();
  readonly #ownCommands: OwnCommands;
  #lastRequest = 0;
  #resumesReads = false;
  #leader: MemberId = 0;
  #isFollowing = false;
  #isStateWrong = false;
  /** The last logged progress of the bootstrap, or null if none is in progress. */
  #bootstrap: string | null = null;
  #isConfigurationNew = true;
  #isConfigurationCommitted = false;
  #isStopped = false;
  #turnStartedAt = 0;

  constructor(options: ReplicaDriverOptions) {
    const { clock, runningClock, inbox, host, log, wake } = options;
    this.#clock = clock;
    this.#runningClock = runningClock;
    this.#inbox = inbox;
    this.#host = host;
    this.#log = log;
    this.#wake = wake;
    this.#watched = options.watched;
    this.#ownCommands = new OwnCommands(options.raft.maxEntryBytes, (commands) =>
      options.machine.evaluation!.usageOf(commands),
    );

    const { electionTimeoutMin, electionTimeoutMax } = options.raft;
    const configuration = () => this.replica.raft.configuration;
    this.delays = new Delays({
      clock,
      runningClock,
      log,
      electionTimeoutMin,
      electionTimeoutMax,
      configuration,
    });
    this.#disk = new StoreOutbox(options.store, () => !this.#isFollowing);
    this.replica = new Replica({
      ...options,
      at: clock.now(),
      stopwatch: () => performance.now(),
      openReplayLog: () => {
        this.#replayLog = options.openReplayLog();
        return this.#replayLog;
      },
      transport: this,
      store: this.#disk.store,
      tracer: this,
    });
    inbox.onInput(wake);
    wake();
  }

  get openRequests(): number {
    return this.#pending.size;
  }

  // --- inputs

  receive(incarnation: string, message: MemberMessage): void {
    this.#messages.push((replica, at) => replica.receive(at, incarnation, message));
    this.#wake();
  }

  /** See `Replica.arriving`. */
  arriving(incarnation: string, from: MemberId, bytes: number): void {
    this.#messages.push((replica, at) => replica.arriving(at, incarnation, from, bytes));
    this.#wake();
  }

  /** See `Replica.peerConnected`. */
  peerConnected(id: MemberId): void {
    this.delays.onConnected(id);
    this.#messages.push((replica, at) => replica.peerConnected(at, id));
    this.#wake();
  }

  /** Reports that a peer has disconnected. It is queued behind the peer's last messages. */
  peerLeft(id: MemberId): void {
    this.#messages.push((replica, at) => replica.peerLeft(at, id));
    this.#wake();
  }

  /** Reports that a peer's process has ended, as far as its socket shows. */
  peerDown(id: MemberId): void {
    this.#messages.push((replica, at) => replica.peerDown(at, id));
    this.#wake();
  }

  /** See `Replica.stop`. */
  beginStop(order: StopOrder): void {
    this.#messages.push((replica, at) => replica.stop(at, order));
    this.#wake();
  }

  /** See `Replica.clientsDrained`. */
  clientsDrained(): void {
    this.#messages.push((replica, at) => replica.clientsDrained(at));
    this.#wake();
  }

  /** Queues a request. It ends with one `asker.answered(tag, …)`, unless the member stops first. */
  request(
    request: AskedRequest['request'],
    asker: Asker,
    tag: number,
    filter?: Pending['filter'],
  ): void {
    const requestId = ++this.#lastRequest;
    this.#pending.set(requestId, { asker, tag, filter });
    this.#requests.add({ requestId, request, connection: asker.output }, asker);
    this.#wake();
  }

  /** See `Supervisor.propose`. The commands of one turn share their requests. */
  propose(command: unknown, done: (answer: unknown) => void): void {
    this.#ownCommands.add(command, done);
    this.#wake();
  }

  /** See `Replica.resumeReads`. */
  resumeReads(): void {
    this.#resumesReads = true;
    this.#wake();
  }

  /**
   * Handles completions and messages, then the requests (see `RequestQueue`), then the tick if it
   * is due. The tick comes last because, after a pause of the process, the heartbeats waiting in
   * the sockets must be read first.
   */
  turn(): void {
    if (this.#isStopped) return;
    this.#turnStartedAt = performance.now();
    // The member's start is no stall.
    if (this.metrics.turns === 0) this.delays.start();
    this.metrics.turns += 1;
    try {
      this.#deliver(this.#inbox.take());
      this.#notePersisted(this.#inbox.persistedSeq);
      if (this.#messages.length + this.#leftMessages.length > 0)
        this.replica.receiveTogether(() => this.#deliverMessages());
      if (!this.#ownCommands.isEmpty)
        for (const { request, answer } of this.#ownCommands.take())
          this.request(request, { answered: (_, reply) => answer(reply) }, 0);
      this.#deliverRequests();
      const mayTick = this.#leftMessages.length === 0 || this.#leader === this.replica.id;
      if (mayTick && this.replica.deadline <= this.#clock.now())
        this.replica.tick(this.#clock.now());

      this.#noteBootstrap();
      this.#noteConfiguration();
      this.#noteLeader();
      this.#noteLevel();
      this.#noteWrongState();
      this.#clock.arm(Math.min(this.replica.deadline, this.#requests.dueAt));
      this.#record();
    } catch (thrown) {
      this.#fail(thrown);
    } finally {
      endCall();
    }
  }

  #record(): void {
    this.#replayLog?.flush(this.replica.raft.snapshot?.lastIncludedIndex ?? 0);
  }

  /** Starts the writes of the turn, after its messages were sent. */
  endTurn(): void {
    if (this.#isStopped) return;
    try {
      this.#disk.flush();
    } catch (thrown) {
      this.#fail(thrown);
    }
    this.turnTimes.add(performance.now() - this.#turnStartedAt);
  }

  #fail(thrown: unknown): void {
    this.#isStopped = true;
    this.#host.onFatalError(thrown);
  }

  /** Stops the driver. Further inputs are ignored. */
  stop(): void {
    this.#isStopped = true;
    this.#record();
    this.#replayLog?.close();
    this.#clock.stop();
    this.delays.stop();
  }

  /**
   * Reports a new configuration, and reports it again when it is committed: only then are removed
   * members really gone.
   */
  #noteConfiguration(): void {
    const { commitIndex, configurationIndex } = this.replica.raft;
    const isCommitted = commitIndex >= configurationIndex;
    if (!this.#isConfigurationNew && isCommitted === this.#isConfigurationCommitted) return;
    this.#isConfigurationNew = false;
    this.#isConfigurationCommitted = isCommitted;
    this.#host.onConfiguration();
  }

  /** Logs the progress of the bootstrap, and its end. */
  #noteBootstrap(): void {
    const { bootstrap, raft } = this.replica;
    if (bootstrap === null && this.#bootstrap === null) return;
    const message = describeBootstrap(bootstrap, raft.configuration);
    if (message === this.#bootstrap) return;
    this.#bootstrap = message;
    this.#log(message === null ? { type: 'Founded' } : { type: 'Founding', sentence: message });
  }

  /** The level rises by itself, and an operator must be able to see when. */
  #noteLevel(): void {
    const { level } = this.replica;
    if (level <= this.#level) return;
    this.#level = level;
    this.#log({ type: 'FeatureLevel', sentence: `the cluster is at feature level ${level}` });
  }

  #noteWrongState(): void {
    const isWrong = this.replica.whyWrong !== null;
    if (isWrong === this.#isStateWrong) return;
    this.#isStateWrong = isWrong;
    this.#host.onRole(this.replica.raft.role);
  }

  #noteLeader(): void {
    const { leader } = this.replica.raft;
    if (leader === this.#leader) return;
    this.#leader = leader;
    this.#isFollowing = leader !== 0 && leader !== this.replica.id;
    this.#host.onLeader();
  }

  #deliverMessages(): void {
    if (this.#leftMessages.length === 0)
      [this.#leftMessages, this.#messages] = [this.#messages, this.#leftMessages];
    const messages = this.#leftMessages;
    let at = this.#clock.now();
    let done = 0;
    for (const end = at + MAX_MESSAGE_TIME; done < messages.length && at < end; done += 1) {
      messages[done]!(this.replica, at);
      at = this.#clock.now();
    }
    messages.splice(0, done);
    if (messages.length + this.#messages.length > 0) this.#wake();
  }

  #deliverRequests(): void {
    if (this.#resumesReads) {
      this.#resumesReads = false;
      this.replica.resumeReads(this.#clock.now());
    }
    const write = this.#isFollowing ? undefined : this.#issued[0];
    const requests = this.#requests.take(performance.now(), write?.at);
    if (requests.length === 0) return;
    this.metrics.requests += requests.length;
    this.replica.requestAll(this.#clock.now(), requests);
  }

  #deliver(inputs: readonly Input[]): void {
    for (const input of inputs) input(this.replica, this.#clock.now());
  }

  #notePersisted(seq: number): void {
    const issued = this.#issued;
    if (issued.length === 0 || issued[0]!.seq > seq) return;
    const at = performance.now();
    const now = this.#runningClock.convert(at);
    const first = issued[0]!;
    const withoutWaits = at - first.at - (this.#runningClock.cpuWait - first.cpuWait);
    if (first.seq > this.#failedSeq)
      this.delays.onWrite(Math.min(now - first.runningAt, withoutWaits));
    let done = 0;
    while (done < issued.length && issued[done]!.seq <= seq) {
      this.persistTimes.add(now - issued[done]!.runningAt);
      done += 1;
    }
    issued.splice(0, done);
  }

  // --- Transport, Tracer

  send(message: MemberMessage): void {
    this.#host.send(message);
  }

  discard(): void {
    this.#host.discard();
  }

  reply(requestId: number, reply: ClientReply): void {
    if (reply.type === 'Refused' && reply.code === 'UNCOMMITTED_LIMIT')
      this.metrics.refusedWrites += 1;
    const { asker, tag, filter } = this.#pending.get(requestId)!;
    this.#pending.delete(requestId);
    const isFiltered = filter !== undefined && reply.type === 'Ok';
    asker.answered(tag, isFiltered ? { ...reply, value: filter(reply.value) } : reply);
  }

  onStep(message: Message, effects: Effects): void {
    this.metrics.steps += 1;
    this.metrics.commits += effects.commits.length;
    this.recorder.note(message, effects);
    if (effects.persist !== null) {
      const at = performance.now();
      const runningAt = this.#runningClock.convert(at);
      const { cpuWait } = this.#runningClock;
      this.#issued.push({ seq: effects.persist.seq, at, runningAt, cpuWait });
    }
    if (message.type === 'PersistFailed') this.#failedSeq = this.#issued.at(-1)?.seq ?? 0;
    this.delays.onStep(message, effects, this.#runningClock.convert(message.at));

    for (const event of effects.events) {
      if (event.type === 'BecameRole') {
        if (event.role === 'candidate') this.metrics.elections += 1;
        this.#host.onRole(event.role);
      }
      if (event.type === 'LinksOverloaded') this.metrics.overloadHandovers += 1;
      if (event.type === 'ConfigurationInForce') this.#isConfigurationNew = true;
      this.#log({ type: 'Raft', event: this.delays.explain(event, message) });
    }
  }

  onFailedStep(message: Message): void {
    this.recorder.note(message, null);
  }

  onMachineCall(isRunning: boolean): void {
    if (this.#watched === undefined) return;
    if (isRunning) beginCall(this.#watched);
    else endCall();
  }

  onQueryError(thrown: unknown): void {
    const cause = thrown instanceof Error ? thrown.stack : thrown;
    this.#log({ type: 'MachineFailed', sentence: `A query failed: ${String(cause)}` });
  }

  onOnlyResultsDiffer(id: MemberId): void {
    this.#host.onOnlyResultsDiffer?.(id);
  }

  onRestore(): void {
    this.#isConfigurationNew = true;
    this.#host.onRestored();
  }

  onCorruption(): void {
    this.#host.onCorruption?.();
  }

  clientAddresses(): string[] {
    const { members } = this.replica.raft.configuration;
    return members.map(({ clientAddress }) => clientAddress).filter((address) => address !== '');
  }

  /** Returns a member's client address, or '' if it is unknown. */
  clientAddressOf(id: MemberId): string {
    if (id === 0) return '';
    const { members } = this.replica.raft.configuration;
    return members.find((member) => member.id === id)?.clientAddress ?? '';
  }
}
