/**
 * A running member: its public methods and its life cycle. A member that cannot continue stops with
 * a report and leaves its data unchanged. A graceful stop takes at most `limits.stop`, even if
 * something hangs. The replica decides on its steps, and this class closes sockets and files.
 */

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { type MemberId, memberOf } from '../../core/src/index.ts';
import {
  type Capture,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  type DataDirectory,
  LeasePromise,
  MemberStopped,
  ownsDirectory,
  PRODUCTION,
  type Replica,
  recordOf,
  refusalMessage,
  type StopStep,
} from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import { isSameCluster } from '../../wire/src/index.ts';
import type { Notify } from './clients/clients.ts';
import { LocalRequests } from './clients/local-requests.ts';
import { describeBootstrap } from './driver/bootstrap-progress.ts';
import { describeDamage } from './health/damage.ts';
import { withRemedy } from './health/machine-guards.ts';
import { Monitor } from './health/monitor.ts';
import { watchOverload } from './health/overload.ts';
import { type ResourceWatch, watchResources } from './health/resources.ts';
import { metricsOf, type NodeMetrics, statusOf } from './health/status.ts';
import { StatusDigest } from './health/status-digest.ts';
import { rowsStatus } from './health/tables.ts';
import { becomeVoter } from './join/become-voter.ts';
import { JoinRecord } from './join/join-record.ts';
import type { TlsMaterial } from './net/secure-context.ts';
import { joiningOf, type NodeEnvironment } from './node-environment.ts';
import { Expulsion } from './peers/expulsion.ts';
import { predecessorsOf } from './peers/succession.ts';
import type { RunningNode } from './running-node.ts';
import { type StopReason, stopReasonOf, writeReport } from './runtime/fatal-error.ts';
import { VERSION } from './runtime/version.ts';
import { joinRequestOf } from './settings/options.ts';
import { StateMove } from './state-move.ts';
import { recordDirectory } from './storage/directory-record.ts';
import { type LocalBackup, localBackup } from './storage/local-backup.ts';
import { promiseFiles } from './storage/promise-files.ts';
import type { OpenedStorage } from './storage/storage.ts';
import { Wiring } from './wiring.ts';

/** How long a failed member waits for its storage to close, in ms. */
const CLOSE_TIMEOUT_MS = 2000;

const STOP_STEPS: Readonly<Record<Exclude<StopStep, 'close'>, string>> = {
  effects: 'waiting for running effects',
  move: 'saving the state that has moved into memory',
  handover: 'transferring leadership',
  drain: 'waiting for open requests of clients',
  snapshot: 'taking a snapshot',
  archive: 'uploading the last entries to the archive',
};

export class Member implements RunningNode {
  readonly id: MemberId;
  readonly clusterId: string;
  readonly stopped: Promise<StopReason>;
  /** Resolves when a snapshot, or the state from disk, has first been loaded into memory. */
  readonly loaded: Promise<void>;
  readonly #environment: NodeEnvironment;
  readonly #storage: OpenedStorage;
  readonly #startedAt: number;
  readonly #seed = randomSeed();
  readonly #leasePromise: LeasePromise;
  readonly #joinRecord: JoinRecord;
  readonly #directory: DataDirectory;
  readonly #wiring: Wiring;
  readonly #replica: Replica;
  readonly #requests: LocalRequests;
  readonly #resources: ResourceWatch;
  readonly #monitor: Monitor;
  readonly #move: StateMove;
  readonly #statusDigest: StatusDigest;
  readonly #changeListeners = new Set<(role: MemberStatus['role']) => void>();
  readonly #loaded = Promise.withResolvers<void>();
  readonly #stopped = Promise.withResolvers<StopReason>();
  #stopping: Promise<void> | null = null;
  #closePorts: (() => Promise<void>) | undefined;
  #isStopped = false;

  constructor(environment: NodeEnvironment, storage: OpenedStorage) {
    const { options, settings, clock, log, problems, machine } = environment;
    const { id, clusterId, incarnation } = storage.identity;
    this.id = id;
    this.clusterId = clusterId;
    this.#environment = environment;
    this.#storage = storage;
    this.#statusDigest = new StatusDigest(environment);
    this.#startedAt = clock.now();
    this.stopped = this.#stopped.promise;
    this.loaded = this.#loaded.promise;
    this.#directory = options.scheduledBackups
      ? recordDirectory(options.directory, storage.recovered)
      : { id: '', copies: 0, recordedAt: 0 };
    this.#leasePromise = new LeasePromise(
      promiseFiles(options.directory),
      settings.raft,
      (ms, action) => clock.after(ms, action),
    );
    const mayJoin = joinRequestOf(options.start) !== null;
    this.#joinRecord = new JoinRecord(options.directory, incarnation, mayJoin);

    try {
      this.#wiring = this.#wire();
      const { driver, peers } = this.#wiring;
      const { replica } = driver;
      this.#replica = replica;
      this.#requests = new LocalRequests(this.#wiring.requests);
      options.scheduledBackups?.attach({
        directory: this.#directory,
        forkHistory() {
          replica.forkHistory();
          environment.turn.request();
        },
      });

      if (storage.warning !== null) log({ type: 'StorageWarning', sentence: storage.warning });
      problems.watch('DAMAGED', () => this.#describeDamage());
      problems.watch('FOUNDING', () => this.#describeBootstrap());
      this.#resources = watchResources(environment, machine, () => driver, this.#wiring.clients);
      watchOverload(problems, environment.clock, driver.metrics, this.#wiring.clients.metrics);
      const request = (change: ClientRequest): Promise<ClientReply> => this.request(change);
      this.#monitor = new Monitor({ environment, replica, peers, incarnation, request });

      const { peerAddress, clientAddress } = this;
      const seed = this.#seed;
      log({ type: 'Started', id, clusterId, incarnation, peerAddress, clientAddress, seed });
      this.#move = new StateMove(environment, storage, replica);
      environment.turn.request();
      this.#joinRecord.update(replica.raft);
      this.#becomeVoter();
    } catch (thrown) {
      this.#abandon();
      throw thrown;
    }
  }

  #wire(): Wiring {
    const expulsion = new Expulsion(joinRequestOf(this.#environment.options.start) !== null);
    return new Wiring({
      environment: this.#environment,
      storage: this.#storage,
      leasePromise: this.#leasePromise,
      dataDirectory: this.#directory,
      seed: this.#seed,
      status: () => this.status(),
      whyNoLeader: () => this.#describeBootstrap() ?? this.#resources.whyFull(),
      onRefused: (by, refusal) => {
        const reason = expulsion.note(this.#replica, by, refusal);
        if (reason !== null) this.fail(reason, null);
      },
      onRaftEvent: (event) => {
        if (event.type === 'ConfigurationInForce') this.#joinRecord.update(this.#replica.raft);
        this.#monitor.onRaftEvent(event);
      },
      onChange: (role) => this.#notifyChange(role),
      onRestored: () => {
        const refusal = this.#storage.onRestored?.();
        if (refusal) throw new MemberStopped('STORE_FAILED', refusal.sentence);
        this.#loaded.resolve();
      },
      onFatalError: (thrown) =>
        this.fail(
          withRemedy(stopReasonOf(thrown), this.#replica, this.#environment, thrown),
          thrown,
        ),
    });
  }

  #asksForVote(): boolean {
    const request = joinRequestOf(this.#environment.options.start);
    return request !== null && request.promote !== false;
  }

  #becomeVoter(): void {
    if (!this.#asksForVote()) return;

    const { driver, peers } = this.#wiring;
    const { raft } = this.#replica;
    const promotion = becomeVoter(joiningOf(this.#environment), {
      id: this.id,
      clusterId: this.clusterId,
      isOwn: (other) => isSameCluster(other, this.status({ digest: false })),
      role: () => memberOf(raft.configuration, this.id)?.role ?? null,
      configurationIndex: () => raft.configurationIndex,
      hasJoined: () => this.#joinRecord.update(raft),
      predecessors: () =>
        predecessorsOf(raft.configuration, this.id)
          .map(({ id }) => id)
          .filter((id) => !peers.isConnected(id)),
      leaderAddress: () => driver.clientAddressOf(raft.leader),
      isStopped: () => this.#isStopped || this.#stopping !== null,
    });
    promotion.catch((thrown: unknown) => this.fail(stopReasonOf(thrown), thrown));
  }

  // --- status

  get peerAddress(): string {
    return this.#environment.peerAddress;
  }

  get clientAddress(): string {
    return this.#environment.clientAddress;
  }

  status({ digest = true } = {}): MemberStatus {
    const status = this.#lastStatus(digest);
    if (!this.#isStopped) return status;
    return Object.assign(status, { role: 'follower', leader: 0, leaderAddress: '', progress: [] });
  }

  /** After a stop, this still has the role that the member had. */
  #lastStatus(digest: boolean): MemberStatus {
    const { options, clock, problems } = this.#environment;
    const uptime = clock.now() - this.#startedAt;
    const stateDigest = digest ? this.#statusDigest.of(this.#replica) : '';
    const { history } = this.#replica;
    const archived = {
      ...(history && { history }),
      ...(options.archive && { archive: this.#replica.archiveStatus(clock.now()) }),
    };
    return {
      ...statusOf(
        this.#storage.identity,
        this.#replica,
        this.#environment,
        this.#describeDamage(),
        uptime,
        stateDigest,
      ),
      joining: this.#asksForVote() ? this.#joinRecord.whyUnfinished(this.#replica.raft) : null,
      leaderCommitIndex: this.#replica.lag.leaderCommitIndex,
      keepsUp: this.#replica.lag.keepsUp,
      whyNoReads: this.#stopping === null ? this.#replica.whyNoReads : 'This member is stopping.',
      ...rowsStatus(this.#environment, this.#replica),
      ...archived,
      ...(options.isDev && { isDev: true }),
      backupSchedule: options.scheduledBackups?.status(archived) ?? null,
      httpAddress: options.advertise?.http ?? '',
      // A getter, because polling for problems takes several system calls.
      get problems() {
        return problems.list();
      },
    };
  }

  async metrics(): Promise<NodeMetrics> {
    const diskBytes = await this.#storage.bytesOnDisk();
    const { machine, peerSockets, clientSockets, problems, clock } = this.#environment;
    const { driver, peers, clients } = this.#wiring;
    return metricsOf({
      driver,
      machine,
      peers,
      peerSockets,
      clientSockets,
      clients: clients.metrics,
      damaged: this.#describeDamage(),
      problems: problems.list(),
      resources: this.#resources.metrics(),
      diskBytes,
      uptime: clock.now() - this.#startedAt,
    });
  }

  #describeDamage(): string | null {
    return describeDamage(this.#storage, this.#replica.raft);
  }

  #describeBootstrap(): string | null {
    return describeBootstrap(this.#replica.bootstrap, this.#replica.raft.configuration);
  }

  // --- requests

  request(request: ClientRequest): Promise<ClientReply> {
    return this.#requests.send(request);
  }

  async backup(): Promise<LocalBackup> {
    const { clients } = this.#wiring;
    if (!clients.beginBackup()) return refusedBackup('OVERLOADED');

    const reply = await this.#requests.send({ type: 'Capture', mode: 'linearizable' });
    if (reply.type === 'Ok') {
      const machineIdentity = recordOf(this.#environment.machineIdentity);
      const from = {
        clusterId: this.clusterId,
        member: this.id,
        version: VERSION,
        machineIdentity,
      };
      return localBackup(from, reply.value as Capture, () => clients.endBackup());
    }
    clients.endBackup();
    return refusedBackup(reply.type === 'Refused' ? reply.code : 'NOT_READY');
  }

  watch(query: unknown, notify: Notify, onLost: () => void): (() => void) | null {
    return this.#replica.watches.begin(query, { onChange: notify, onLost })?.cancel ?? null;
  }

  onChange(notify: (role: MemberStatus['role']) => void): () => void {
    this.#changeListeners.add(notify);
    return () => void this.#changeListeners.delete(notify);
  }

  #notifyChange(role: MemberStatus['role']): void {
    for (const notify of this.#changeListeners) notify(role);
  }

  get isStateWrong(): boolean {
    return this.#replica.whyWrong !== null;
  }

  clusterTimeNow(): number {
    return this.#replica.clusterTimeAt(this.#environment.clock.now());
  }

  // --- connections

  sinceSlowTransfer(): number {
    return this.#environment.clock.now() - this.#replica.slowTransferAt;
  }

  setIsolated(isolated: boolean): void {
    this.#wiring.isIsolated = isolated;
  }

  accept(from: 'peer' | 'client', socket: Socket): void {
    if (this.#isStopped) socket.destroy();
    else if (from === 'peer') this.#environment.onPeer(socket);
    else this.#environment.onClient(socket);
  }

  reloadTls(material: { readonly peers?: TlsMaterial; readonly clients?: TlsMaterial }): void {
    this.#environment.settings.credentials.replace(material);
  }

  // --- stopping

  /** Stops at once with a report, and does not touch the data. */
  fail(reason: StopReason, thrown: unknown): void {
    if (this.#isStopped) return;
    this.#halt();

    const { options, log } = this.#environment;
    const { code, sentence } = reason;
    if (code === 'REPLAY_DIFFERS') this.#storage.onReplayDiffers?.();
    const report = writeReport(options.directory, this.#report(reason, thrown));
    this.#close(code, sentence);

    void this.#closeFiles(() => CLOSE_TIMEOUT_MS).then(() => {
      log({ type: 'Stopped', code, sentence, report });
      this.#stopped.resolve(reason);
    });
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async stopWith(closePorts: () => Promise<void>): Promise<void> {
    // Commands go on while effects finish, so the ports then close with the client port.
    if (this.#environment.machine.evaluation?.effects.areRunning()) this.#closePorts = closePorts;
    else await closePorts();
    await this.stop();
    // A member that has failed has skipped the step that closes them.
    await closePorts();
  }

  async #stop(): Promise<void> {
    if (this.#isStopped) return;
    const { log, clock, settings } = this.#environment;
    const longerGrace = Math.max(0, settings.effectGrace - PRODUCTION.effectGrace);
    const deadline = clock.now() + settings.limits.stop + longerGrace;
    const remaining = () => Math.max(deadline - clock.now(), 0);

    const mayClose = Promise.withResolvers<void>();
    const onStep = (step: StopStep): void =>
      step === 'close' ? mayClose.resolve() : this.#onStopStep(step);
    this.#wiring.driver.beginStop({ deadline, onStep });
    await Promise.race([mayClose.promise, this.stopped]);
    if (this.#isStopped) return;

    this.#halt();
    this.#warnOfUnarchived();
    log({ type: 'Stopping', step: 'closing' });
    this.#close('STOPPING', 'this member is stopping; ask another one');
    await this.#closeFiles(remaining);
    this.#move.logIfComplete();

    const reason = { code: 'STOPPED', sentence: 'Shut down cleanly.' };
    log({ type: 'Stopped', ...reason, report: '' });
    this.#stopped.resolve(reason);
  }

  #onStopStep(step: keyof typeof STOP_STEPS): void {
    this.#environment.log({ type: 'Stopping', step: STOP_STEPS[step] });
    if (step !== 'drain') return;
    this.#environment.clientListener?.close();
    const { clients, driver } = this.#wiring;
    void Promise.allSettled([clients.drain(), this.#closePorts?.()]).then(() =>
      driver.clientsDrained(),
    );
  }

  #warnOfUnarchived(): void {
    const left = this.#replica.archiveStatus(0)?.pendingEntries;
    if (!left) return;
    this.#environment.log({
      type: 'StorageWarning',
      sentence: `${left} entries may be missing from the archive of the log. Keep this data directory until a member has uploaded them.`,
    });
  }

  /** Stops the replica. Nothing enters or leaves it afterwards. */
  #halt(): void {
    this.#isStopped = true;
    this.#wiring.driver.stop();
  }

  /** Closes everything but the storage. Clients are sent the code and the reason. */
  #close(code: string, reason: string): void {
    this.#requests.close(`This member has stopped (${code}): ${reason}`);
    this.#monitor.stop();
    this.#move.stop();
    this.#environment.close();
    this.#leasePromise.stop();
    this.#wiring.clients.close(code, reason);
    this.#wiring.peers.stop();
    this.#replica.watches.loseAll();
    this.#environment.machine.evaluation?.effects.stop();
    if (this.#replica.raft.role === 'follower') return;
    for (const notify of this.#changeListeners) {
      try {
        notify('follower');
      } catch {
        // The stop must go on, and this listener's error may be its very cause.
      }
    }
  }

  /** The files of a class go first, since the storage holds the lock. */
  async #closeFiles(timeout: () => number): Promise<void> {
    const environment = this.#environment;
    const { clock, machine } = environment;
    const closed = ownsDirectory(machine)
      ? environment.closeMachine().then(() => this.#storage.close())
      : this.#storage.close();
    await clock.waitFor(closed, timeout());
  }

  /**
   * Stops the parts that a failed constructor has made. The caller closes listeners and storage.
   */
  #abandon(): void {
    this.#isStopped = true;
    this.#wiring?.driver.stop();
    this.#requests?.close();
    this.#monitor?.stop();
    this.#move?.stop();
    this.#wiring?.peers.stop();
    this.#leasePromise.stop();
  }

  #report({ code, sentence }: StopReason, thrown: unknown): Record<string, unknown> {
    const stack = thrown instanceof Error ? thrown.stack : undefined;
    // For an error of the state machine, this leads into the user's code.
    const cause = thrown instanceof Error && thrown.cause instanceof Error && thrown.cause.stack;
    return {
      code,
      sentence,
      stack: stack ?? '',
      ...(cause && { cause }),
      time: new Date().toISOString(),
      seed: this.#seed,
      status: this.#statusOrError(),
      fatalInput: this.#wiring.driver.recorder.fatalInput(),
      lastMessages: this.#wiring.driver.recorder.lines(),
    };
  }

  /** Computing the status may throw, since it may use the part that has failed. */
  #statusOrError(): MemberStatus | string {
    try {
      return { ...this.#lastStatus(true) };
    } catch (thrown) {
      return String(thrown);
    }
  }
}

function refusedBackup(code: ClientRefusalCode): LocalBackup {
  return { ok: false, code, sentence: refusalMessage(code) };
}

/** Draws four random words. Each start has its own, which the Started event records. */
function randomSeed(): [number, number, number, number] {
  const bytes = randomBytes(16);
  const word = (i: number) => bytes.readUInt32LE(4 * i);
  return [word(0), word(1), word(2), word(3)];
}
