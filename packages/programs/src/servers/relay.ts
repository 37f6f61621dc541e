/** Joins one simulated connection to one real connection of a server. */
import type { Connection, ConnectionOwner } from '../kernel/tcp.ts';
import { creditFrame, frame } from './frames.ts';
import type { Session } from './sessions/session.ts';

/**
 * Whether a connection is cut before the server gets a commit, or before its client hears of it.
 */
export type CommitMoment = 'before' | 'after';

export interface RelayHost {
  /** Queues a frame for the server. */
  queue(frame: Buffer): void;
  /** Lets the server run. */
  step(): void;
  /** Asks whether a fault cuts this connection now. */
  cuts(connection: Connection, moment: CommitMoment): boolean;
  closed(relay: Relay): void;
}

/** Half of the driver's initial credit, so that a server that streams never runs out of it. */
const CREDIT_BATCH = 128 * 1024;

export class Relay implements ConnectionOwner {
  readonly id: number;
  readonly connection: Connection;
  readonly #host: RelayHost;
  /** Null if the server has dialed, to replicate. */
  readonly session: Session | null;
  #isClosed = false;
  #taken = 0;

  constructor(host: RelayHost, id: number, connection: Connection, session: Session | null) {
    this.id = id;
    this.connection = connection;
    this.#host = host;
    this.session = session;
    connection.owner = this;
  }

  // --- from the server

  send(bytes: Buffer): void {
    this.session?.reply(bytes);
    // The cut comes first, so that the confirmation is written and never arrives.
    if (this.session?.takeCommit()) this.#host.cuts(this.connection, 'after');
    this.connection.write(bytes, () => this.#grant(bytes.length));
  }

  #grant(length: number): void {
    this.#taken += length;
    if (this.#taken < CREDIT_BATCH) return;
    const taken = this.#taken;
    this.#taken = 0;
    this.#tell(creditFrame(this.id, taken));
  }

  close(): void {
    this.#forget();
    this.connection.close();
  }

  // --- from the network

  onOpen(): void {}

  onBytes(bytes: Uint8Array): boolean {
    const commits = this.session?.request(bytes).some((statement) => statement.commits) === true;
    if (commits && this.#host.cuts(this.connection, 'before')) return false;
    this.#tell(frame('data', this.id, bytes));
    return true;
  }

  onEnd(): void {
    this.#tell(frame('end', this.id));
  }

  onClosed(): void {
    this.#tell(frame('close', this.id));
    this.#forget();
  }

  onProgramEnded(): void {
    this.#isClosed = true;
  }

  #tell(request: Buffer): void {
    if (this.#isClosed) return;
    this.#host.queue(request);
    this.#host.step();
  }

  #forget(): void {
    this.#isClosed = true;
    this.#host.closed(this);
  }
}
