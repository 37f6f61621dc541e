/**
 * The connections, and the search for the leader.
 *
 * The current connection is the one assumed to reach the leader, and gets all requests that only a
 * leader can answer. Others stay open for their pending requests, and as alternatives. If the
 * current member redirects, refuses or disconnects, the client switches to the named address, or
 * else to the next one. The first few switches are immediate (enough to try three members); later
 * ones back off exponentially, with jitter. Failures of several requests in the same attempt count
 * once (`epoch`).
 */
import { type Welcome, WIRE_VERSION } from '../../../wire/src/index.ts';
import { parseAddress } from './address.ts';
import type { AddressBook } from './address-book.ts';
import { Connection, type ConnectionTimeouts } from './connection.ts';
import { Estimates } from './link-meter.ts';
import type { Port } from './port.ts';
import type { Unit } from './unit.ts';

export interface Backoff {
  /**
   * The first delay in ms. It doubles up to `max`, and is multiplied by a random factor in [0.5,
   * 1].
   */
  readonly initial: number;
  readonly max: number;
}

export interface LinkOptions {
  /** The expected cluster. If empty, the first cluster that answers, and no other from then on. */
  readonly clusterId: string;
  readonly name: string;
  readonly token: string;
  /** Returns a number in [0, 1), for jitter and to choose the first member. */
  readonly random: () => number;
  readonly timeouts: ConnectionTimeouts;
  readonly backoff: Backoff;
  /** An unused connection is closed after this time, ms. Default: 30 s. */
  readonly idle?: number;
}

/** The number of switches without a delay. */
const IMMEDIATE_SWITCHES = 3;
const IDLE_MS = 30_000;
/**
 * A client that is connected to a follower tries the leader again after this time. The interval
 * doubles up to MAX_RETURN_MS.
 */
const RETURN_MS = 10_000;
const MAX_RETURN_MS = 40_000;

export class Links {
  readonly #port: Port;
  readonly #book: AddressBook;
  readonly #options: LinkOptions;
  readonly #connections = new Map<number, Connection>();
  readonly #byAddress = new Map<string, Connection>();
  readonly #estimates = new Estimates();
  /** When the client began to use a follower, and how long after that it tries the leader again. */
  #atFollowerSince = Infinity;
  #returnAfter = RETURN_MS;
  /** The current member, if it has named a new leader that the client has not tried yet. */
  #namesNewLeader: Connection | null = null;
  /** The connection that was opened in order to return to the leader. */
  #wayBack: Connection | null = null;
  /** The member whose silence began the search, until it responds or another serves the client. */
  #silentMember: Connection | null = null;
  #clusterId: string;
  #nextId = 1;
  #failures = 0;
  /** No request is sent to the leader before this time. */
  #blockedUntil = -Infinity;
  current: Connection | null = null;
  /** Counts the attempts to reach the leader. */
  epoch = 1;

  constructor(port: Port, book: AddressBook, options: LinkOptions) {
    this.#port = port;
    this.#book = book;
    this.#options = options;
    this.#clusterId = options.clusterId;
  }

  /** All connections, in the order in which they were dialed. */
  get all(): Iterable<Connection> {
    return this.#connections.values();
  }

  get(id: number): Connection | undefined {
    return this.#connections.get(id);
  }

  isBlocked(at: number): boolean {
    return at < this.#blockedUntil;
  }

  /** Whether no leader has answered since the last one was left. */
  get isSearching(): boolean {
    return this.#failures > 0;
  }

  /** The end of the current delay of the search, or Infinity if there is none. */
  blockedUntil(at: number): number {
    return this.isBlocked(at) ? this.#blockedUntil : Infinity;
  }

  /**
   * Returns the connection for requests that only a leader can answer, dialing it if necessary.
   * Returns null during a backoff.
   */
  steer(at: number): Connection | null {
    if (this.current === null && !this.isBlocked(at)) {
      this.current = this.#next(at);
    }
    this.#followHandover(at);
    return this.current;
  }

  /**
   * A former leader would go on forwarding requests, perhaps over the very links that made it hand
   * over. A client follows with its next request or keep-alive, so that not all dial at once.
   */
  #followHandover(at: number): void {
    const connection = this.#namesNewLeader;
    this.#namesNewLeader = null;
    if (connection === null || connection !== this.current) return;
    if (connection.leader !== connection.member) this.#tryLeader(at, connection.leaderAddress);
  }

  /**
   * Picks the next member to try. If one is silent, more may be unreachable, and each would cost
   * half a second. So all are then dialed at once, stopping at one that is already connected.
   */
  #next(at: number): Connection {
    let next = this.to(at, this.#book.take());
    if (![...this.all].some(({ isSilent }) => isSilent)) return next;
    for (let others = this.#book.size - 1; others > 0 && next.fitness < 2; others -= 1) {
      const other = this.to(at, this.#book.take());
      if (other.fitness > next.fitness) next = other;
    }
    return next;
  }

  /** A connection that is ready for requests that any member can answer. */
  anyReady(at: number): Connection | null {
    const isFit = (c: Connection) =>
      c.state === 'ready' && c.unfitUntil <= at && c.hasCredit && !c.isSilent && this.isListed(c);
    const { current } = this;
    if (current !== null && isFit(current)) {
      if (current.isTrusted) return current;
      // The current member is probably the leader, and its status is about to arrive. Without this
      // wait, a watch that begins right after connecting would stay on a follower.
      if (current.standing === 'unknown' && current.isProbing) return null;
    }
    for (const other of this.#connections.values())
      if (other.isTrusted && isFit(other)) return other;
    return null;
  }

  /** The earliest time at which a member that refused may be asked again, or Infinity. */
  fitAt(at: number): number {
    let first = Infinity;
    for (const { unfitUntil } of this.#connections.values()) {
      if (unfitUntil > at) first = Math.min(first, unfitUntil);
    }
    return first;
  }

  /** The connection that takes new requests for an address. */
  to(at: number, address: string): Connection {
    let connection = this.#byAddress.get(address);
    if (connection === undefined) {
      connection = this.dial(at, address);
      this.#byAddress.set(address, connection);
    }
    return connection;
  }

  /** Opens a connection that takes no requests before `moveTo`. */
  dial(at: number, address: string): Connection {
    const connection = new Connection(this.#nextId++, address, at, this.#estimates);
    this.#connections.set(connection.id, connection);
    this.#port.dial(connection.id, address);
    return connection;
  }

  /** Whether this is the connection that takes new requests for its address. */
  isListed(connection: Connection): boolean {
    return this.#byAddress.get(connection.address) === connection;
  }

  /** Whether this connection is the current one, or the search for the leader can choose it. */
  isCandidate(connection: Connection): boolean {
    if (!this.isListed(connection)) return false;
    return connection === this.current || this.#book.has(connection.address);
  }

  /** Makes a connection the current one. Returns the one that had its address so far. */
  moveTo(connection: Connection): Connection | undefined {
    const old = this.#byAddress.get(connection.address);
    this.#byAddress.set(connection.address, connection);
    this.#blockedUntil = -Infinity;
    this.current = connection;
    this.epoch += 1;
    return old;
  }

  opened(connection: Connection): void {
    connection.state = 'greeting';
    const { name, token } = this.#options;
    const clusterId = this.#clusterId;
    const hello = { type: 'hello', version: WIRE_VERSION, clusterId, client: name, token } as const;
    this.#port.send(connection.id, hello);
  }

  /** Handles a welcome. Returns false if the member's cluster has another name. */
  welcomed(at: number, connection: Connection, welcome: Welcome): boolean {
    if (this.#clusterId !== '' && welcome.clusterId !== this.#clusterId) return false;
    this.#clusterId = welcome.clusterId;
    connection.state = 'ready';
    connection.credits = welcome.credits;
    connection.member = welcome.id;
    connection.leader = welcome.leader;
    connection.leaderAddress = welcome.leaderAddress;
    connection.meter.onWelcome(at - connection.startedAt);
    this.#book.welcomed(connection.address);
    if (connection.isTrusted) this.admit(at, connection);
    return true;
  }

  /** Starts using a connection to a member of the client's cluster, and follows its leader hint. */
  admit(at: number, connection: Connection): void {
    if (!this.isListed(connection)) return;
    if (connection === this.#wayBack) this.#returnTo(at, connection);
    // The current member was slow, and others were dialed meanwhile: the first one to answer is
    // used.
    if (this.current !== null && this.current.state !== 'ready') this.current = connection;
    const { member, leader, leaderAddress } = connection;
    if (connection === this.current && leader !== 0 && leader !== member && leaderAddress !== '') {
      if (this.#suggest(at, leaderAddress)) this.#switchMember(at);
    }
  }

  /**
   * Takes a member's unsolicited report of the leader, which ends a search and its backoff. It is
   * ignored while the client's leader answers, so an isolated member cannot draw clients away.
   */
  onLeaderHint(at: number, leaderAddress: string): void {
    if (!this.isSearching || !this.#suggest(at, leaderAddress)) return;
    this.#blockedUntil = -Infinity;
    if (this.current === null || this.current.address === leaderAddress) return;
    this.current = null;
    this.epoch += 1;
  }

  /**
   * Notes that a member names another leader than before. The new leader's own report counts too,
   * since the client does not move while an open connection to that member denies that it leads.
   */
  onLeaderChanged(connection: Connection): void {
    const { current } = this;
    if (current === null || !current.isTrusted) return;
    if (connection === current || connection.member === current.leader)
      this.#namesNewLeader = current;
  }

  /** Ends the search, because the leader has answered. */
  progress(): void {
    this.#failures = 0;
  }

  /**
   * Notes an answer of the current member. A follower forwards the requests of a client that could
   * not reach the leader, which is slower. So the client tries to reconnect to the leader now and
   * then, in the background.
   */
  served(at: number, connection: Connection): void {
    if (connection !== this.current) return;
    this.#silentMember = null;
    const { member, leader, leaderAddress } = connection;
    if (leader === member) {
      this.#atFollowerSince = Infinity;
      this.#returnAfter = RETURN_MS;
    } else if (at < this.#atFollowerSince) this.#atFollowerSince = at;
    else if (at - this.#atFollowerSince >= this.#returnAfter) {
      this.#atFollowerSince = at;
      this.#returnAfter = Math.min(2 * this.#returnAfter, MAX_RETURN_MS);
      this.#tryLeader(at, leaderAddress);
    }
  }

  /** The client stays with its member until the leader has answered. */
  #tryLeader(at: number, address: string): void {
    if (parseAddress(address) === null) return;
    const leader = this.to(at, address);
    this.#wayBack = leader;
    // Otherwise `admit` moves the client, once the member's status has arrived.
    if (leader.isTrusted && !leader.isSilent) this.#returnTo(at, leader);
  }

  #returnTo(at: number, connection: Connection): void {
    this.#wayBack = null;
    if (connection.standing !== 'own') return;
    if (connection.leader !== connection.member || connection === this.current) return;
    this.#book.suggest(at, connection.address);
    this.current = connection;
    this.epoch += 1;
  }

  /** Whether some responsive member reports a different leader than the given connection did. */
  hasNewLeader({ leader }: Connection): boolean {
    for (const other of this.#connections.values()) {
      if (!other.isTrusted) continue;
      if (other.fitness === 2 && other.leader !== 0 && other.leader !== leader) return true;
    }
    return false;
  }

  /**
   * Moves on from a member that is not the leader or cannot lead now. `leaderAddress` is the
   * address that it named, or empty. Counts once per attempt.
   */
  leave(at: number, connection: Connection, unit: Unit, leaderAddress: string): void {
    this.#onRefusal(at, connection, unit);
    if (unit.epoch !== this.epoch) return;
    this.#book.forget(connection.address);
    if (leaderAddress !== '' && leaderAddress !== connection.address) {
      this.#suggest(at, leaderAddress);
    }
    if (connection === this.current) this.#switchMember(at);
  }

  /** Moves on from a silent member until it responds again. */
  silent(at: number, connection: Connection): void {
    this.#book.forget(connection.address);
    if (connection !== this.current) return;
    // Only a client with large requests returns early. Others are better off searching: a follower
    // can serve their reads, and a leader with a slow processor is spared their writes.
    const mayReturn = connection.isSilent && connection.isLoaded && !this.isSearching;
    if (mayReturn) this.#silentMember = connection;
    this.#switchMember(at);
  }

  /**
   * Ends the search if the silent member responds again, and all responsive members name it as the
   * leader. A full buffer on its uplink may only have delayed its replies. The search would hold
   * all calls until one is committed, so the leader would not see its load and hand over.
   */
  resumeWithLeader(): void {
    const leader = this.#silentMember;
    if (leader === null || leader.isSilent) return;
    this.#silentMember = null;
    if (!leader.isTrusted || !this.isListed(leader)) return;
    for (const one of this.all)
      if (one.isTrusted && !one.isSilent && one.leader !== leader.member) return;
    this.moveTo(leader);
    this.progress();
    // If the leader now refuses a request that it still has, the client must move on.
    for (const unit of leader.open.values())
      if (unit.connection === leader) unit.epoch = this.epoch;
  }

  /** Backs off from a member that is the right one but must be asked later. */
  pause(at: number, connection: Connection, unit: Unit): void {
    this.#onRefusal(at, connection, unit);
    // Do not back off for a refused watch. A member at its limit of watches refuses it repeatedly,
    // and each backoff would delay all other calls.
    if (unit.epoch !== this.epoch || unit.kind === 'watch') return;
    this.epoch += 1;
    this.#failures = Math.max(this.#failures, IMMEDIATE_SWITCHES) + 1;
    this.#block(at);
  }

  #onRefusal(at: number, connection: Connection, unit: Unit): void {
    if (unit.isLocal) connection.unfitUntil = at + this.#options.backoff.initial;
    if (connection === this.#silentMember) this.#silentMember = null;
  }

  /**
   * Removes a connection that has ended. Returns its open requests, and those that waited for it.
   */
  gone(at: number, connection: Connection): { open: readonly Unit[]; pinned: readonly Unit[] } {
    this.#remove(connection);
    this.#book.failed(at, connection.address);
    if (connection === this.current) this.#switchMember(at);
    return { open: connection.drop(), pinned: connection.pinned.splice(0) };
  }

  retireIdle(at: number): void {
    for (const connection of this.#connections.values()) {
      if (at >= this.#idleAt(connection)) this.dismiss(connection);
    }
  }

  dismissAll(): void {
    for (const connection of this.#connections.values()) this.dismiss(connection);
    this.current = null;
  }

  /** The time of the next check of the connections. */
  deadline(): number {
    let first = Infinity;
    for (const connection of this.#connections.values()) {
      first = Math.min(
        first,
        connection.deadline(this.#options.timeouts),
        this.#idleAt(connection),
      );
    }
    return first;
  }

  #idleAt(connection: Connection): number {
    const isSpare = connection !== this.current && connection.state === 'ready';
    const { idle = IDLE_MS } = this.#options;
    return isSpare && connection.isIdle ? connection.quietSince + idle : Infinity;
  }

  /**
   * Ignores a hint to a leader that is silent, or whose address now belongs to another cluster.
   * Followers keep naming such a leader until the next election.
   */
  #suggest(at: number, address: string): boolean {
    const known = this.#byAddress.get(address);
    return (
      known?.isSilent !== true && known?.standing !== 'stranger' && this.#book.suggest(at, address)
    );
  }

  #switchMember(at: number): void {
    this.#atFollowerSince = Infinity;
    this.current = null;
    this.epoch += 1;
    this.#failures += 1;
    this.#block(at);
  }

  #block(at: number): void {
    const waits = this.#failures - IMMEDIATE_SWITCHES;
    if (waits <= 0) return;
    const { initial, max } = this.#options.backoff;
    const longest = Math.min(max, initial * (1 << Math.min(waits - 1, 20)));
    this.#blockedUntil = at + Math.max(1, Math.ceil(longest * (0.5 + this.#options.random() / 2)));
  }

  dismiss(connection: Connection): void {
    if (connection.state === 'ready') {
      this.#port.send(connection.id, { type: 'goodbye', code: 'CLOSING', reason: '' });
    }
    this.#port.hangUp(connection.id, connection.isLoaded);
    this.#remove(connection);
    connection.drop();
  }

  #remove(connection: Connection): void {
    this.#connections.delete(connection.id);
    if (this.isListed(connection)) this.#byAddress.delete(connection.address);
  }
}
