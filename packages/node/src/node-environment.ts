/**
 * What a node has before it is a member and until it has stopped: clock, turns, listeners, storage,
 * log and problems. A joining node needs these to request an id; the member is then built on them.
 */
import type { Socket } from 'node:net';
import {
  identityOf,
  isUsersClass,
  type MachineIdentity,
  ownsDirectory,
  type StateMachine,
  streamsRestore,
} from '../../replica/src/index.ts';
import { encodeClient, encodeRefusal } from '../../wire/src/index.ts';
import type { ReplicaDriver } from './driver/driver.ts';
import { GuardedClass } from './driver/guarded-class.ts';
import { watchHeadroom } from './driver/headroom.ts';
import { StoreInbox } from './driver/store-inbox.ts';
import { TableSupervisor } from './driver/supervisor.ts';
import { dialMember } from './join/ask-member.ts';
import type { Joining } from './join/join.ts';
import { formatAddress } from './net/address.ts';
import { connectionLimit } from './net/connection-limit.ts';
import {
  type Listener,
  listen,
  listeningFailed,
  type SocketMetrics,
  turnAway,
} from './net/frame-socket.ts';
import { retryUnresolved } from './net/name-retry.ts';
import type { TlsAcceptorOptions } from './net/tls-acceptor.ts';
import { HostClock } from './runtime/clock.ts';
import { type EventLog, eventLog } from './runtime/events.ts';
import { Problems } from './runtime/problems.ts';
import { RunningClock } from './runtime/running-clock.ts';
import { Turn } from './runtime/turn.ts';
import { limitsOfDefinition } from './settings/memory-limits.ts';
import {
  type JoinRequest,
  joinRequestOf,
  maxStateBytesOf,
  type NodeOptions,
  type Settings,
} from './settings/options.ts';
import { levelStorage } from './storage/level-storage.ts';
import { removeMachineFiles, resetMachineFiles } from './storage/machine-files.ts';
import type { Storage, StorageRefusal } from './storage/storage.ts';

/** How long a member waits for the `close` of a class. */
const CLOSE_TIMEOUT_MS = 1000;
const TLS_PORT = 'this port speaks TLS';
const CLIENT_GOODBYE = encodeClient({ type: 'goodbye', code: 'TLS_REQUIRED', reason: TLS_PORT });
const peerGoodbye = (message: string): Uint8Array =>
  encodeRefusal({ code: 'UNAUTHENTICATED', sentence: message });

function emptyMetrics(): SocketMetrics {
  return { bytesReceived: 0, bytesSent: 0, framesReceived: 0, framesSent: 0, writes: 0 };
}

export class NodeEnvironment {
  readonly options: NodeOptions;
  readonly settings: Settings;
  readonly log: EventLog;
  readonly problems: Problems;
  readonly machine: StateMachine;
  /** Present for a definition with tables. */
  readonly supervisor: TableSupervisor | null;
  /** The replica and the list of problems share this cached check, so that they always agree. */
  readonly isDiskNearlyFull: () => boolean;
  readonly inbox = new StoreInbox();
  readonly peerSockets = emptyMetrics();
  readonly clientSockets = emptyMetrics();
  /** Set once the member runs. */
  driver: ReplicaDriver | null = null;
  readonly turn = new Turn(
    () => {
      // A turn may inherit a handler's async context, but its errors are not that handler's.
      this.options.codeTracer?.leave();
      this.driver?.turn();
    },
    () => this.driver?.endTurn(),
  );
  readonly clock = new HostClock(() => this.turn.request());
  readonly runningClock = new RunningClock(this.clock);
  peerListener: Listener | null = null;
  clientListener: Listener | null = null;
  #isListening = false;
  #hasMachineFiles = false;
  #storage: Storage | undefined;
  #machineIdentity: MachineIdentity | undefined;
  readonly #unsubscribe: () => void;
  onPeer: (socket: Socket) => void = (socket) => socket.destroy();
  onClient: (socket: Socket) => void = (socket) => socket.destroy();

  constructor(given: NodeOptions, settings: Settings) {
    const machine = typeof given.machine === 'function' ? given.machine() : given.machine;
    const warn = (sentence: string): void => this.log({ type: 'MachineFailed', sentence });
    this.machine = isUsersClass(machine) ? new GuardedClass(machine, warn) : machine;
    const isInFiles = isUsersClass(machine) && ownsDirectory(machine) && streamsRestore(machine);
    const evaluation = this.machine?.evaluation;
    const options: NodeOptions = evaluation ? { ...given, state: given.state ?? 'disk' } : given;
    this.options = options;
    this.settings = this.machine?.definedMachine
      ? { ...settings, ...limitsOfDefinition(settings) }
      : { ...settings, maxStateBytes: maxStateBytesOf(options, settings, isInFiles) };
    this.log = eventLog(options.log);
    this.problems = new Problems(this.runningClock, this.log);
    this.supervisor = evaluation
      ? new TableSupervisor(settings.raft.electionTimeoutMin, evaluation, this)
      : null;
    if (this.supervisor !== null) evaluation?.supervise(this.supervisor);
    this.isDiskNearlyFull = watchHeadroom(options, this.machine, this.clock);
    this.#unsubscribe = settings.credentials.onReplaced(() => this.#renew());
  }

  /** Read this and `storage` only once `machine` is known to be a state machine. */
  get machineIdentity(): MachineIdentity {
    this.#machineIdentity ??= identityOf(this.machine, this.options.previousMachine);
    return this.#machineIdentity;
  }

  get storage(): Storage {
    const {
      storage,
      directory,
      durability = 'default',
      state = 'memory',
      thresholds,
    } = this.options;
    this.#storage ??=
      storage ?? levelStorage(directory, durability, state, this.machineIdentity, thresholds);
    return this.#storage;
  }

  /** Called once the data directory is locked. Throws if a class cannot open its directory. */
  async openMachine(): Promise<void> {
    const { machine, options } = this;
    if (!(machine instanceof GuardedClass) || !ownsDirectory(machine)) return;
    this.#hasMachineFiles = true;
    machine.open(await resetMachineFiles(options.directory));
  }

  /** Closes a class that owns a directory, and removes that. The lock must still be held. */
  async closeMachine(): Promise<void> {
    if (!this.#hasMachineFiles) return;
    this.#hasMachineFiles = false;
    try {
      this.driver?.replica.releaseMachine();
    } catch {
      // The member has stopped, and `close` gets its chance to free the rest.
    }
    await this.clock.waitFor((this.machine as GuardedClass).close(), CLOSE_TIMEOUT_MS);
    // The next start tries again, and reports the error.
    await removeMachineFiles(this.options.directory).catch(() => {});
  }

  get peerAddress(): string {
    const { options, peerListener } = this;
    const listened = peerListener?.address ?? options.peerListen;
    return options.advertise?.peer ?? (listened === null ? '' : formatAddress(listened));
  }

  get clientAddress(): string {
    const { options, clientListener } = this;
    const listened = clientListener?.address ?? options.clientListen;
    return options.advertise?.client ?? (listened === null ? '' : formatAddress(listened));
  }

  socketContext(metrics: SocketMetrics) {
    return { turn: this.turn, clock: this.runningClock, metrics };
  }

  /** Opens both ports, once. Connections are refused until the member runs. */
  async listen(): Promise<StorageRefusal | null> {
    if (this.#isListening) return null;
    this.#isListening = true;
    const { options, settings } = this;
    const { limits, credentials } = settings;
    const { peerTls, clientTls } = credentials;

    if (options.peerListen !== null) {
      const tls = peerTls && { material: peerTls, ...this.#refusals('peer') };
      const onPeer = (socket: Socket): void => this.onPeer(socket);
      const peers = await this.#open(options.peerListen, tls, 1024, onPeer);
      if ('outcome' in peers) return peers;
      this.peerListener = peers;
    }

    if (options.clientListen === null) return null;
    const tls = clientTls && { material: clientTls, ...this.#refusals('client') };
    const maxConnections = Math.min(
      limits.maxClientConnections + 1024,
      connectionLimit().metrics.mostConnections + 1,
    );
    const onClient = (socket: Socket): void => {
      if (connectionLimit().admit(socket)) this.onClient(socket);
    };
    const clients = await this.#open(options.clientListen, tls, maxConnections, onClient);
    if ('outcome' in clients) return clients;
    this.clientListener = clients;
    return null;
  }

  #open(...port: Parameters<typeof listen>): Promise<Listener | StorageRefusal> {
    const [address] = port;
    const warn = (sentence: string): void => this.log({ type: 'NameUnresolved', sentence });
    const retry = { signal: this.options.signal, warn };
    return retryUnresolved(address.host, () => listen(...port), retry).catch(
      (error: NodeJS.ErrnoException) => ({
        ...listeningFailed(address, error),
        outcome: 'refused',
      }),
    );
  }

  /**
   * Handles connections to a TLS port that fail before the first frame: logs the reason and sends
   * it to the other side.
   */
  #refusals(from: 'peer' | 'client'): Omit<TlsAcceptorOptions, 'material' | 'onSecure'> {
    const refused = ({ remoteAddress = '?', remotePort = 0 }: Socket, reason: string): void =>
      this.log({
        type: 'ConnectionRefused',
        from,
        address: `${remoteAddress}:${remotePort}`,
        reason,
      });
    const refuse = (socket: Socket, reason: string, last: Uint8Array): void => {
      refused(socket, reason);
      turnAway(socket, last);
    };

    const isPeer = from === 'peer';
    return {
      onFailed: refused,
      onPlain: (socket) =>
        refuse(socket, 'it does not speak TLS', isPeer ? peerGoodbye(TLS_PORT) : CLIENT_GOODBYE),
      ...(isPeer && {
        onUntrusted: (socket, error) => {
          const reason = `its certificate is not accepted: ${error}`;
          refuse(socket, reason, peerGoodbye(`refused by ${this.peerAddress}: ${reason}`));
        },
      }),
    };
  }

  /** Uses replaced certificates for new connections. */
  #renew(): void {
    const { peerTls, clientTls } = this.settings.credentials;
    if (peerTls !== null) this.peerListener?.reload(peerTls);
    if (clientTls !== null) this.clientListener?.reload(clientTls);
  }

  close(): void {
    this.problems.stop();
    this.#unsubscribe();
    this.clock.stop();
    this.peerListener?.close();
    this.clientListener?.close();
  }
}

const REQUEST_TIMEOUT_MS = 5000;

export function joiningOf(environment: NodeEnvironment): Joining {
  const { options, settings, clock, log, storage } = environment;
  const { start } = options;
  const requested: Partial<JoinRequest> = joinRequestOf(start) ?? {};
  const { credentials } = settings;
  const socketContext = environment.socketContext(emptyMetrics());

  return {
    storage,
    endpoints: requested.endpoints ?? [],
    clusterId: requested.clusterId ?? '',
    name: requested.name ?? '',
    ticket: requested.id ?? 0,
    machine: environment.machineIdentity,
    peerAddress: environment.peerAddress,
    clientAddress: environment.clientAddress,
    clock,
    log,
    within: requested.within ?? Infinity,
    signal: options.signal,
    dial: (address, clusterId, connectWithin) =>
      dialMember({
        address,
        clusterId,
        token: requested.token ?? credentials.adminToken,
        tls: credentials.clientTls,
        socketContext,
        within: REQUEST_TIMEOUT_MS,
        connectWithin,
      }),
  };
}
