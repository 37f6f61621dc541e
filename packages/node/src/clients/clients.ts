/**
 * All client connections of a member. Connections before and after the hello have separate limits.
 */
import type { Socket } from 'node:net';
import type { Entry, MemberId } from '../../../core/src/index.ts';
import type { AskedRequest, Definition, Replica, Sender } from '../../../replica/src/index.ts';
import { encodeClient } from '../../../wire/src/index.ts';
import type { Asker } from '../driver/driver.ts';
import { PROBLEM_MS } from '../net/connection-limit.ts';
import { type SocketContext, turnAway } from '../net/frame-socket.ts';
import type { Clock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Credentials } from '../settings/credentials.ts';
import type { NodeLimits } from '../settings/options.ts';
import { ClientConnection, TOO_MANY_CONNECTIONS } from './client-connection.ts';
import { EventMemory } from './event-memory.ts';
import { ReplyMemory } from './reply-memory.ts';

/**
 * The client name in the CLI's hello. Such clients may exceed the connection limit slightly, so
 * that an operator can still query a member whose port is full. The name grants nothing else.
 */
const CLI_NAME = 'seedraft command';
const RESERVED_FOR_CLI = 32;
/** The memory limit for all unsent watch events, as a multiple of `clientQueueBytes`. */
const EVENT_BUDGET = 2;

export type Notify = (index: number, change: unknown) => void;

/** What a client connection needs from its member. */
export interface ClientContext {
  readonly clusterId: string;
  readonly id: MemberId;
  readonly limits: NodeLimits;
  readonly credentials: Credentials;
  readonly clock: Clock;
  readonly socketContext: SocketContext;
  readonly metrics: ClientMetrics;
  readonly log: EventLog;
  readonly events: EventMemory;
  readonly replies: ReplyMemory;
  readonly isKeyValueStore: boolean;
  /** What backups record of the state machine. */
  readonly machineIdentity: string;
  leader(): MemberId;
  /** Whether the leader sent a message within the last two heartbeat intervals. */
  isLeaderAlive(): boolean;
  clientAddressOf(id: MemberId): string;
  clientAddresses(): readonly string[];
  replica(): Replica;
  status(): unknown;
  /** Explains why no leader can be elected yet. Returns null if nothing prevents an election. */
  whyNoLeader(): string | null;
  /** Returns as many log entries of the range as fit into one reply. */
  entries(range: { readonly from: number; readonly to: number }): readonly Entry[];
  ask(request: AskedRequest['request'], asker: Asker, tag: number): void;
  resumeReads(): void;
  /**
   * These two methods report that a client at `host` read too slowly, and lost its connection or
   * watches.
   */
  onCutOff(host: string): void;
  onWatchesLost(host: string, count: number): void;
  beginBackup(): boolean;
  endBackup(): void;
  /**
   * Returns whether the port has room for another client, and counts a refusal if not. The client's
   * name matters because a few extra connections are reserved for the CLI.
   */
  admit(name: string): boolean;
  onEstablished(connection: ClientConnection): void;
  closed(connection: ClientConnection): void;
  readonly definition?: Definition | undefined;
  /** Present for a definition with tables. */
  readonly senderOf?: ((operation: unknown) => Sender) | undefined;
}

export interface ClientMetrics {
  connections: number;
  /** The number of connections that have completed the handshake, and its limit. */
  established: number;
  readonly maxEstablished: number;
  accepted: number;
  refused: number;
  /** The requests and watches that were refused with OVERLOADED. */
  refusedRequests: number;
  badFrames: number;
  slowClients: number;
  /** The watches that were ended because their clients were too far behind. */
  slowWatches: number;
  readonly deferredReads: number;
  /** The bytes of memory used by replies and by events that are not sent yet. */
  readonly replyBytes: number;
  readonly eventBytes: number;
}

type OwnFields =
  | 'metrics'
  | 'events'
  | 'replies'
  | 'onCutOff'
  | 'onWatchesLost'
  | 'admit'
  | 'onEstablished'
  | 'closed'
  | 'beginBackup'
  | 'endBackup';

interface Incident {
  readonly at: number;
  readonly message: string;
}

export class ClientConnections {
  readonly #context: ClientContext;
  readonly #established = new Set<ClientConnection>();
  readonly #handshaking = new Set<ClientConnection>();
  readonly #unsubscribe: () => void;
  readonly metrics: ClientMetrics;
  #refusal: Incident | null = null;
  #slowness: Incident | null = null;
  #isDraining = false;
  /** Only one backup at a time, since each makes the state machine record changes. */
  #isBackingUp = false;
  #onEmpty: () => void = () => {};

  constructor(parts: Omit<ClientContext, OwnFields>) {
    const { clientQueueBytes } = parts.limits;
    const isBuiltIn = parts.isKeyValueStore || parts.senderOf !== undefined;
    const events = new EventMemory(EVENT_BUDGET * clientQueueBytes, parts.clock, isBuiltIn);
    const replies = new ReplyMemory(clientQueueBytes, parts.resumeReads);
    this.metrics = {
      connections: 0,
      established: 0,
      maxEstablished: parts.limits.maxClientConnections,
      accepted: 0,
      refused: 0,
      refusedRequests: 0,
      badFrames: 0,
      slowClients: 0,
      slowWatches: 0,
      get deferredReads(): number {
        return parts.replica().deferredReads;
      },
      get replyBytes(): number {
        return replies.bytes;
      },
      get eventBytes(): number {
        return events.bytes;
      },
    };
    this.#context = {
      ...parts,
      metrics: this.metrics,
      events,
      replies,
      onCutOff: (host) => {
        this.metrics.slowClients += 1;
        this.#slowness = this.#incident(
          `A client at ${host} was disconnected, since it did not read its replies. Check that its process is not blocked, and that its link works.`,
        );
      },
      onWatchesLost: (host, count) => {
        this.metrics.slowWatches += count;
        this.#slowness = this.#incident(
          `A client at ${host} lost watches or live queries, since too many events waited to be sent. Watch less data, or give it a faster link.`,
        );
      },
      admit: (name) => this.#admit(name),
      onEstablished: (connection) => {
        this.#handshaking.delete(connection);
        this.#established.add(connection);
        this.metrics.established = this.#established.size;
        if (this.#isDraining) connection.drain();
      },
      closed: (connection) => this.#onClosed(connection),
      beginBackup: () => this.beginBackup(),
      endBackup: () => this.endBackup(),
    };
    this.#unsubscribe = parts.credentials.onReplaced(() => {
      for (const connection of this.#established) connection.reauthorize();
    });
  }

  /**
   * Takes the backup slot, which the caller releases with `endBackup`. Returns false if it is
   * taken.
   */
  beginBackup(): boolean {
    const isFree = !this.#isBackingUp;
    this.#isBackingUp = true;
    return isFree;
  }

  endBackup(): void {
    this.#isBackingUp = false;
  }

  accept(socket: Socket): void {
    const { limits, log } = this.#context;
    if (this.#handshaking.size >= limits.maxHandshakes * 4) {
      this.metrics.refused += 1;
      this.#refusal = this.#incident(
        `New clients are refused: ${this.#handshaking.size} connections to the client port have not sent their hello yet. Start fewer clients at once, and check that no other program connects to this port.`,
      );
      const address = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? 0}`;
      const reason = TOO_MANY_CONNECTIONS;
      log({ type: 'ConnectionRefused', from: 'client', address, reason });
      turnAway(socket, encodeClient({ type: 'goodbye', code: 'OVERLOADED', reason }));
      return;
    }

    this.metrics.accepted += 1;
    this.metrics.connections += 1;
    this.#handshaking.add(new ClientConnection(socket, this.#context));
  }

  #admit(name: string): boolean {
    const { limits } = this.#context;
    const reserve = name === CLI_NAME ? RESERVED_FOR_CLI : 0;
    if (this.#established.size < limits.maxClientConnections + reserve) return true;
    this.metrics.refused += 1;
    this.#refusal = this.#incident(
      `New clients are refused: the client port has reached its limit of ${limits.maxClientConnections} connections. Close unused clients, and share one client within each process.`,
    );
    return false;
  }

  /**
   * Returns a message for the operator if the port was recently full and refused clients, or null.
   */
  problem(): string | null {
    return this.#ifRecent(this.#refusal);
  }

  /** Describes recent problems with slow clients: disconnections, lost watches or delayed reads. */
  slowness(): string | null {
    const cut = this.#ifRecent(this.#slowness);
    if (cut !== null || !this.#context.replies.isFull) return cut;
    return 'Large reads wait, because the memory for replies is full of data that clients have not read yet. Read less at once, or give the clients faster links.';
  }

  #incident(message: string): Incident {
    return { at: this.#context.clock.now(), message };
  }

  #ifRecent(incident: Incident | null): string | null {
    const isRecent = incident !== null && this.#context.clock.now() - incident.at <= PROBLEM_MS;
    return isRecent ? incident.message : null;
  }

  /**
   * Sends all clients the current leader and the members' client addresses, so that they need not
   * search for the leader.
   */
  broadcastCluster(): void {
    if (this.#established.size === 0) return;
    const leader = this.#context.leader();
    const leaderAddress = this.#context.clientAddressOf(leader);
    const addresses = this.#context.clientAddresses();
    const frame = encodeClient({ type: 'cluster', leader, leaderAddress, addresses });
    for (const connection of this.#established) connection.sendEncoded(frame);
  }

  /** Stops taking requests, and resolves when the last connection has closed. */
  drain(): Promise<void> {
    this.#isDraining = true;
    for (const connection of this.#handshaking)
      connection.goodbye('STOPPING', 'this member is stopping; ask another one');
    for (const connection of this.#established) connection.drain();
    if (this.#established.size + this.#handshaking.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
    });
  }

  close(code: string, reason: string): void {
    this.#unsubscribe();
    for (const connection of [...this.#established, ...this.#handshaking]) {
      connection.goodbye(code, reason);
    }
  }

  #onClosed(connection: ClientConnection): void {
    this.#established.delete(connection);
    this.#handshaking.delete(connection);
    this.metrics.connections -= 1;
    this.metrics.established = this.#established.size;
    if (this.#established.size + this.#handshaking.size === 0) this.#onEmpty();
  }
}
