/** Passes a machine's segments to its connections and listeners. */
import type { Stream } from '../../../../sim/src/index.ts';
import type { TcpActivity } from './activity.ts';
import type { Backlog } from './backlog.ts';
import { Pacer, type PacerHost } from './pacer.ts';
import {
  addressOf,
  type Binding,
  type Endpoint,
  HTTP_PORT,
  HTTPS_PORT,
  isLoopback,
  type Localhost,
  Ports,
} from './ports.ts';
import { Connection, type Cut } from './tcp.ts';
import { otherEnd, type Route, resetOf, type Segment } from './tcp-segment.ts';
import type { Timers } from './timers.ts';

const TIME_WAIT_MS = 60_000;
/**
 * Probability, in ppm, that a write is split at a random position, since parsers must not rely on
 * how bytes are grouped. Within a machine, Linux splits no small write.
 */
const SPLIT_PPM = 50_000;

/** The host's interface for its TCP stack. */
export interface TcpHost extends PacerHost {
  /** If true, its server on port 80 also serves port 443, unless that has one of its own. */
  readonly hasDomainName?: boolean;
  /** Whether a write that was cut into two segments may also arrive in two reads. */
  readonly splitsWrites: boolean;
  readonly localhost: Localhost | undefined;
  /** The host's timers, which continue when the program has died. */
  readonly timers: Timers;
  send(to: number, segment: Segment): void;
  /** All calls of the program's code go through this. */
  readonly backlog: Backlog;
  report(connection: Connection, activity: TcpActivity): void;
}

/**
 * Sees each segment of a connection by the offsets of its bytes. Returns the offset at which it has
 * cut the connection, or null.
 */
type Interceptor = (connection: Connection, from: number, to: number) => number | null;

interface Listener extends Binding {
  readonly onConnection: (connection: Connection) => void;
}

/** All connections and listening ports of one host, from its start until it loses its power. */
export class TcpStack {
  readonly #host: TcpHost;
  readonly #cuts: Stream;
  readonly #connections = new Map<number, Connection>();
  readonly #listeners: Ports<Listener>;
  readonly #ended = new Map<number, number>();
  readonly #forgotten = new Map<number, Cut>();
  readonly #interceptors = new Map<number, Interceptor[]>();
  readonly #pacers = new Map<number, Pacer>();
  #dialed: number;

  constructor(host: TcpHost, boots: number, cuts: Stream) {
    this.#host = host;
    this.#cuts = cuts;
    this.#listeners = new Ports(boots, host.localhost);
    this.#dialed = boots * 100_000;
  }

  get timers(): Timers {
    return this.#host.timers;
  }

  get splitsWrites(): boolean {
    return this.#host.splitsWrites;
  }

  get connections(): number {
    return this.#connections.size;
  }

  send(to: number, segment: Segment): void {
    this.#host.send(to, segment);
  }

  pacerTo(peer: number): Pacer {
    if (!this.#pacers.has(peer)) this.#pacers.set(peer, new Pacer(this.#host, peer));
    return this.#pacers.get(peer)!;
  }

  get backlog(): Backlog {
    return this.#host.backlog;
  }

  report(connection: Connection, activity: TcpActivity): void {
    this.#host.report(connection, activity);
  }

  /** The connections that the program has not closed. */
  held(): Connection[] {
    return [...this.#connections.values()].filter(({ hasOwner }) => hasOwner);
  }

  /** The connections that a fault can strike. */
  *working(): Generator<Connection> {
    for (const id of this.#connections.keys())
      if (this.isWorking(id)) yield this.#connections.get(id)!;
  }

  isWorking(id: number): boolean {
    return this.#connections.get(id)?.isInUse === true && !this.#forgotten.has(id);
  }

  isCutOff(id: number): boolean {
    return this.#forgotten.has(id);
  }

  intercept(id: number, interceptor: Interceptor): void {
    this.#interceptors.set(id, [...(this.#interceptors.get(id) ?? []), interceptor]);
  }

  /** Returns the part of the bytes at `offset` that gets through. */
  passing(connection: Connection, offset: number, bytes: Uint8Array): Uint8Array {
    for (const interceptor of this.#interceptors.get(connection.id) ?? []) {
      const end = interceptor(connection, offset, offset + bytes.length);
      if (end !== null) return bytes.subarray(0, Math.max(0, end - offset));
    }
    return bytes;
  }

  /** Cuts this end of a connection off. With `isReset` it is told so, in an event of its own. */
  cutOff(id: number, cut: Cut, isReset: boolean): void {
    const connection = this.#connections.get(id);
    // Its last bytes may arrive after it has ended.
    if (connection === undefined) return;
    this.#forgotten.set(id, cut);
    this.report(connection, { type: 'cut' });
    if (isReset) this.timers.setImmediate(() => connection.receive(resetOf(id, 0)));
  }

  /** Returns how many of `length` bytes to send in the next segment. */
  cut(peer: number, length: number): number {
    if (length < 2 || peer === this.#host.id || !this.#cuts.chance(SPLIT_PPM)) return length;
    return this.#cuts.between(1, length - 1);
  }

  /**
   * Removes a connection. `expected` is set if it ended normally, and is kept for a while in case
   * the last acknowledgement is lost (TIME_WAIT).
   */
  forget(id: number, expected: number | null): void {
    this.#connections.delete(id);
    this.#interceptors.delete(id);
    if (expected === null) return;
    this.#ended.set(id, expected);
    this.timers.set(() => this.#ended.delete(id), TIME_WAIT_MS);
  }

  dial(machine: number, port: number, route = this.#routeTo(machine)): Connection {
    const { destination: address } = route;
    const localhost = isLoopback(address) ? this.#host.localhost : undefined;
    const peer = localhost?.machineAt('tcp', { address, port }) ?? machine;
    this.#dialed += 1;
    // There are few hosts, and each dials fewer than 2^32 times.
    const id = this.#host.id * 2 ** 32 + 2 * this.#dialed;
    const connection = new Connection(this, id, peer, port, route);
    this.#connections.set(id, connection);
    this.report(connection, { type: 'dialed' });
    return connection;
  }

  #routeTo(peer: number): Route {
    const source = { address: addressOf(this.#host.id), port: this.freePort() };
    return { source, destination: addressOf(peer) };
  }

  /** Returns the function that stops listening, or null if the address is in use. */
  listen(
    port: number,
    onConnection: Listener['onConnection'],
    where: Omit<Binding, 'port'> = { address: '::' },
  ): (() => void) | null {
    this.#host.localhost?.onBind('tcp', { ...where, port });
    return this.#listeners.bind({ ...where, port, onConnection });
  }

  listens(port?: number): boolean {
    return this.#listeners.has(port);
  }

  get bindings(): readonly Binding[] {
    return this.#listeners.list();
  }

  listenerAt({ address, port }: Endpoint): Listener | undefined {
    const own = this.#listeners.find({ address, port });
    if (own !== undefined || port !== HTTPS_PORT || !this.#host.hasDomainName) return own;
    return this.#listeners.find({ address, port: HTTP_PORT });
  }

  isBound(endpoint: Endpoint): boolean {
    return this.#listeners.find(endpoint) !== undefined;
  }

  isFree(binding: Binding): boolean {
    return this.#listeners.isFree(binding);
  }

  freePort(): number {
    return this.#listeners.ephemeral();
  }

  receive(from: number, segment: Segment): void {
    const { connection: id, kind, port, route } = segment;
    const cut = this.#forgotten.get(id);
    if (cut !== undefined && (!cut.isOver || kind !== 'reset')) {
      if (cut.isOver) this.#refuse(from, segment);
      return;
    }

    const known = this.#connections.get(id);
    if (known !== undefined) {
      known.receive(segment);
      return;
    }
    if (kind === 'ack' || kind === 'reset') return;

    const expected = this.#ended.get(id);
    if (expected !== undefined) {
      const nothing = { port: 0, sequence: 0, bytes: null, expected, window: 0 };
      this.send(from, { type: 'Segment', connection: otherEnd(id), kind: 'ack', ...nothing });
      return;
    }

    const listener = route && this.listenerAt({ address: route.destination, port });
    if (route === undefined || listener === undefined) {
      this.#refuse(from, segment);
      return;
    }

    if (segment.isStale?.()) return;
    const connection = new Connection(this, id, from, port, route);
    this.#connections.set(id, connection);
    connection.isOpen = true;
    connection.receive(segment);
    this.backlog.call(() => {
      // A program that hung may have stopped to listen before it gets to this.
      const isListening = this.listenerAt(connection.local) === listener;
      this.report(connection, { type: 'accepted' });
      if (isListening) listener.onConnection(connection);
      else connection.reset();
    });
  }

  #refuse(to: number, { connection, sequence }: Segment): void {
    this.send(to, resetOf(otherEnd(connection), sequence));
  }

  /** Notifies the owners of all connections that the program has ended. */
  forgetOwners(): void {
    for (const connection of this.#connections.values()) connection.forgetOwner();
  }

  /** Closes all ports and connections of a program that has died while the host keeps running. */
  abandon(): void {
    this.#listeners.clear();
    for (const connection of [...this.#connections.values()]) connection.abandon();
  }
}
