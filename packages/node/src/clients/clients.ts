/**
 * All client connections of a member. Connections before and after the hello have separate limits.
 */
import type { Socket } from 'node:net';
import type { Entry, MemberId } from 'seedraft/core';
import type { AskedRequest, Replica } from 'seedraft/replica';
import { encodeClient } from 'seedraft/wire';
import type { Asker } from '../driver/driver.ts';
import { type SocketContext, turnAway } from '../net/frame-socket.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Credentials } from '../settings/credentials.ts';
import type { NodeLimits } from '../settings/options.ts';
import { ClientConnection } from './client-connection.ts';

export type Notify = (index: number, change: unknown) => void;

/** What a client connection needs from its member. */
export interface ClientContext {
  readonly clusterId: string;
  readonly id: MemberId;
  readonly limits: NodeLimits;
  readonly credentials: Credentials;
  readonly clock: HostClock;
  readonly socketContext: SocketContext;
  readonly figures: ClientMetrics;
  readonly log: EventLog;
  leader(): MemberId;
  /** Whether the leader sent a message within the last two heartbeat intervals. */
  hearsLeader(): boolean;
  clientAddressOf(id: MemberId): string;
  clientAddresses(): readonly string[];
  replica(): Replica;
  status(): unknown;
  /** Explains why no leader can be elected yet. Returns null if nothing prevents an election. */
  whyNoLeader(): string | null;
  /** Returns as many log entries of the range as fit into one reply. */
  entries(range: { readonly from: number; readonly to: number }): readonly Entry[];
  ask(request: AskedRequest['request'], asker: Asker, tag: number): void;
  beginBackup(): boolean;
  endBackup(): void;
  welcomed(connection: ClientConnection): void;
  closed(connection: ClientConnection): void;
}

export interface ClientMetrics {
  connections: number;
  accepted: number;
  refused: number;
  badFrames: number;
  slowClients: number;
}

type Own = 'figures' | 'welcomed' | 'closed' | 'beginBackup' | 'endBackup';

export class ClientConnections {
  readonly #context: ClientContext;
  readonly #welcome = new Set<ClientConnection>();
  readonly #strangers = new Set<ClientConnection>();
  readonly #endRenewals: () => void;
  readonly figures: ClientMetrics = {
    connections: 0,
    accepted: 0,
    refused: 0,
    badFrames: 0,
    slowClients: 0,
  };
  #isDraining = false;
  /** Only one backup at a time, since each makes the state machine record changes. */
  #isBackingUp = false;
  #onEmpty: () => void = () => {};

  constructor(parts: Omit<ClientContext, Own>) {
    this.#context = {
      ...parts,
      figures: this.figures,
      welcomed: (connection) => {
        this.#strangers.delete(connection);
        this.#welcome.add(connection);
        if (this.#isDraining) connection.drain();
      },
      closed: (connection) => this.#onClosed(connection),
      beginBackup: () => this.beginBackup(),
      endBackup: () => this.endBackup(),
    };
    this.#endRenewals = parts.credentials.onReplaced(() => {
      for (const connection of this.#welcome) connection.checkAgain();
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
    const isFull =
      this.#welcome.size >= limits.maxClientConnections ||
      this.#strangers.size >= limits.maxHandshakes * 4;
    if (isFull) {
      this.figures.refused += 1;
      const address = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? 0}`;
      const reason = 'too many connections';
      log({ type: 'ConnectionRefused', from: 'client', address, reason });
      turnAway(socket, encodeClient({ type: 'goodbye', code: 'OVERLOADED', reason }));
      return;
    }

    this.figures.accepted += 1;
    this.figures.connections += 1;
    this.#strangers.add(new ClientConnection(socket, this.#context));
  }

  /**
   * Sends all clients the current leader and the members' client addresses, so that they need not
   * search for the leader.
   */
  tellNews(): void {
    if (this.#welcome.size === 0) return;
    const leader = this.#context.leader();
    const leaderAddress = this.#context.clientAddressOf(leader);
    const addresses = this.#context.clientAddresses();
    const frame = encodeClient({ type: 'cluster', leader, leaderAddress, addresses });
    for (const connection of this.#welcome) connection.tell(frame);
  }

  /** Stops taking requests, and resolves when the last connection has closed. */
  drain(): Promise<void> {
    this.#isDraining = true;
    for (const connection of this.#strangers)
      connection.goodbye('STOPPING', 'this member is stopping; ask another one');
    for (const connection of this.#welcome) connection.drain();
    if (this.#welcome.size + this.#strangers.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
    });
  }

  close(code: string, reason: string): void {
    this.#endRenewals();
    for (const connection of [...this.#welcome, ...this.#strangers]) {
      connection.goodbye(code, reason);
    }
  }

  #onClosed(connection: ClientConnection): void {
    this.#welcome.delete(connection);
    this.#strangers.delete(connection);
    this.figures.connections -= 1;
    if (this.#welcome.size + this.#strangers.size === 0) this.#onEmpty();
  }
}
