/** Builds a member's peer connections, client connections and driver, and connects them. */

import { randomBytes } from 'node:crypto';
import { type Event, type MemberId, memberOf } from '../../core/src/index.ts';
import {
  announcementOf,
  type DataDirectory,
  type LeasePromise,
  type ReplicaOptions,
  recordOf,
  replaysUsersCode,
} from '../../replica/src/index.ts';
import type { MemberStatus, PeerRefusal } from '../../wire/src/index.ts';
import { ClientConnections } from './clients/clients.ts';
import { archiveOptions, watchArchive } from './driver/archive-driver.ts';
import { type Requests, withCallers } from './driver/callers.ts';
import { ReplicaDriver, type ReplicaDriverOptions } from './driver/driver.ts';
import { servedMachine } from './driver/served-machine.ts';
import type { TableSupervisor } from './driver/supervisor.ts';
import { describeOtherResults, stuckWatch } from './health/machine-guards.ts';
import { entriesOf } from './health/status.ts';
import { addressesOf, announcedFacts } from './join/advertised-addresses.ts';
import { beginningOf } from './join/beginning.ts';
import type { NodeEnvironment } from './node-environment.ts';
import { Prover } from './peers/peer-handshake.ts';
import { Peers } from './peers/peers.ts';
import { SILENCE_MS } from './peers/silence.ts';
import { VERSION } from './runtime/version.ts';
import { startWatchdog } from './runtime/watchdog.ts';
import { stateCapacity } from './settings/memory-limits.ts';
import { ReplayFile } from './storage/replay-file.ts';
import type { OpenedStorage } from './storage/storage.ts';
import { VerdictFiles } from './storage/verdict-files.ts';

/** What the parts need from their member. None of the functions is called during construction. */
export interface WiringContext {
  readonly environment: NodeEnvironment;
  readonly storage: OpenedStorage;
  readonly leasePromise: LeasePromise;
  readonly dataDirectory: DataDirectory;
  readonly seed: ReplicaOptions['seed'];
  status(): MemberStatus;
  whyNoLeader(): string | null;
  onRefused(by: MemberId, refusal: PeerRefusal): void;
  onRaftEvent(event: Event): void;
  /** Called with each new role, and with the current one when the members change. */
  onChange(role: MemberStatus['role']): void;
  onRestored(): void;
  onFatalError(thrown: unknown): void;
}

export class Wiring {
  readonly peers: Peers;
  readonly clients: ClientConnections;
  readonly driver: ReplicaDriver;
  /** Takes the requests of clients, and of the program that runs the member. */
  readonly requests: Requests;
  /** While true, nothing passes between the replica and its peers. */
  isIsolated = false;

  constructor(context: WiringContext) {
    this.peers = this.#createPeers(context);
    this.clients = this.#createClients(context);
    this.driver = this.#createDriver(context);

    const { environment } = context;
    this.requests = withCallers(
      this.driver,
      environment.machine.evaluation,
      environment.settings.credentials,
    );
    if (environment.supervisor !== null) this.#connect(environment.supervisor, context);
    const { codeTracer, archive, scheduledBackups: backups } = environment.options;
    if (backups) {
      const { problems } = environment;
      problems.watch('BACKUP_NEEDED', () => backups.problems('BACKUP_NEEDED'));
      problems.watch('BACKUP_FAILED', () => backups.problems('BACKUP_FAILED'));
      problems.watch('BACKUP_STORE', () => backups.problems('BACKUP_STORE'));
    }
    if (archive)
      watchArchive(environment.problems, archive, this.driver.replica, () =>
        environment.clock.now(),
      );
    codeTracer?.begin();
    if (codeTracer) environment.problems.watch('STRAY_ERROR', () => codeTracer.problems());
    environment.driver = this.driver;
    environment.onPeer = (socket) => this.peers.accept(socket);
    environment.onClient = (socket) => this.clients.accept(socket);
  }

  #connect(supervisor: TableSupervisor, { environment, onFatalError }: WiringContext): void {
    const { turn } = environment;
    supervisor.stop = onFatalError;
    supervisor.wake = (): void => turn.request();
    supervisor.propose = (command, done): void => this.driver.propose(command, done);
  }

  #createPeers({ environment, storage, onRefused }: WiringContext): Peers {
    const { options, settings, runningClock: clock, log, problems, peerSockets } = environment;
    const { clusterId, id, incarnation } = storage.identity;
    const parts = {
      own: { clusterId, id, incarnation, address: environment.peerAddress },
      prover: new Prover(settings.credentials.peers, clusterId),
      limits: settings.limits,
      silence: Math.max(SILENCE_MS, settings.raft.electionTimeoutMin),
      clock,
      socketContext: environment.socketContext(peerSockets),
      log,
      problems,
      tls: () => settings.credentials.peerTls,
      addresses: addressesOf(options),
      machine: environment.machineIdentity,
    };

    return new Peers(parts, {
      configuration: () => {
        const { raft } = this.driver.replica;
        const committed = raft.configurationAt(raft.commitIndex).configuration;
        return { latest: raft.configuration, committed };
      },
      receive: (from, message) => {
        if (!this.isIsolated) this.driver.receive(from, message);
      },
      arriving: (incarnation, from, bytes) => {
        if (!this.isIsolated) this.driver.arriving(incarnation, from, bytes);
      },
      about: (to) => this.driver.replica.peers.introduction(to),
      isBootstrapping: () => this.driver.replica.bootstrap !== null,
      onConnected: (peer) => this.driver.peerConnected(peer),
      onLeft: (peer) => {
        if (!this.isIsolated) this.driver.peerLeft(peer);
      },
      onDown: (peer) => {
        if (!this.isIsolated) this.driver.peerDown(peer);
      },
      onRefused,
    });
  }

  #createClients({ environment, storage, status, whyNoLeader }: WiringContext): ClientConnections {
    const { settings, runningClock: clock, log, clientSockets } = environment;
    const { clusterId, id } = storage.identity;
    return new ClientConnections({
      clusterId,
      id,
      limits: settings.limits,
      credentials: settings.credentials,
      clock,
      socketContext: environment.socketContext(clientSockets),
      log,
      leader: () => this.driver.replica.raft.leader,
      isLeaderAlive: () =>
        this.driver.replica.raft.status().electionElapsed < 2 * settings.raft.heartbeatInterval,
      clientAddressOf: (member) => this.driver.clientAddressOf(member),
      clientAddresses: () => this.driver.clientAddresses(),
      replica: () => this.driver.replica,
      status,
      whyNoLeader,
      machineIdentity: recordOf(environment.machineIdentity),
      definition: environment.machine.definedMachine,
      senderOf: environment.machine.evaluation?.senderOf,
      isKeyValueStore: environment.machine.isKeyValueStore === true,
      resumeReads: () => this.driver.resumeReads(),
      entries: (range) => entriesOf(this.driver.replica.raft.log, range),
      ask: (request, asker, tag) => this.requests.request(request, asker, tag),
    });
  }

  #watchForStuckCode({ environment }: WiringContext): Pick<ReplicaDriverOptions, 'watched'> {
    if (!replaysUsersCode(environment.machine)) return {};
    startWatchdog();
    return { watched: stuckWatch(environment, () => this.driver.replica) };
  }

  #createDriver(context: WiringContext): ReplicaDriver {
    const { clock, runningClock, inbox, log, turn } = context.environment;
    return new ReplicaDriver({
      ...replicaOptions(context),
      ...this.#watchForStuckCode(context),
      clock,
      runningClock,
      inbox,
      log: (event) => {
        log(event);
        if (event.type === 'Raft') context.onRaftEvent(event.event);
      },
      wake: () => turn.request(),
      host: {
        send: (message) => {
          if (!this.isIsolated) this.peers.send(message);
        },
        discard: () => this.peers.discard(),
        onConfiguration: () => {
          this.peers.reconfigure();
          this.clients.broadcastCluster();
          context.onChange(this.driver.replica.raft.role);
        },
        onRole: context.onChange,
        onLeader: () => this.clients.broadcastCluster(),
        onRestored: context.onRestored,
        // A quick repair could end between two polls, and would then be missing from the log.
        onCorruption: () => context.environment.problems.list(),
        onOnlyResultsDiffer: (id) => {
          const sentence = describeOtherResults(this.driver.replica, id);
          context.environment.log({ type: 'MachineFailed', sentence });
        },
        onFatalError: context.onFatalError,
      },
    });
  }
}

function replicaOptions(
  context: WiringContext,
): Pick<ReplicaDriverOptions, keyof ReplicaOptions & keyof ReplicaDriverOptions> {
  const { environment, leasePromise, seed } = context;
  const { options, settings } = environment;
  const { identity, recovered, store, rows } = context.storage;
  const isOnDisk = options.state === 'disk';
  const beginning = beginningOf(options.directory, context.storage);

  return {
    id: identity.id,
    raft: leasePromise.raft,
    recovered: leasePromise.recall(recovered),
    seed,
    machine: servedMachine(environment, environment.options.codeTracer?.around),
    openReplayLog: () =>
      new ReplayFile(options.directory, identity, recovered.core.snapshot?.lastIncludedIndex ?? 0),
    verdicts: new VerdictFiles(options.directory, identity),
    wallClock: () => Date.now(),
    skipEntries: options.skipEntries ?? [],
    archive:
      options.archive &&
      archiveOptions(options.archive, identity.clusterId, context.dataDirectory, environment.inbox),
    store,
    ...(rows && {
      rows: {
        ...options.thresholds?.rows,
        store: rows,
        isUsed: isOnDisk,
        cacheBytes: settings.stateCacheBytes,
      },
    }),
    snapshot: settings.snapshot,
    maxStateBytes: settings.maxStateBytes,
    isDiskNearlyFull: environment.isDiskNearlyFull,
    maxHeapBytes: settings.maxHeapBytes,
    capacity: stateCapacity(),
    maxOpenRequests: settings.maxOpenRequests,
    raiseLevelAfter: settings.raiseLevelAfter,
    effectGrace: settings.effectGrace,
    facts: (configuration) => ({
      process: randomBytes(16).toString('hex'),
      version: VERSION,
      machineIdentity: announcementOf(environment.machineIdentity),
      ...(beginning !== undefined && { beginning }),
      ...announcedFacts(options, environment, memberOf(configuration, identity.id)),
    }),
  };
}
