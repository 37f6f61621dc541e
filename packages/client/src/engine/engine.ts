/**
 * The client without sockets, timers or promises. Calls and frames are inputs, frames and outcomes
 * are outputs, and the same inputs give the same outputs. `at` is a monotonic clock in whole
 * milliseconds. Inputs only record work and `flush` does it, so that the commands of one turn of
 * the driver can share a request.
 *
 * This file takes the inputs, and passes them on: replies to replies.ts, lost and silent connections
 * to failover.ts, and timeouts and aborts to give-ups.ts.
 *
 * Invariants:
 * - Each call is settled exactly once, by its deadline at the latest.
 * - A failure that says `not applied` remains true.
 * - A write is applied at most once, and exactly once if it is answered.
 * - The client never moves to another cluster, and ends once it has proved a rollback (identity.ts).
 * - A session is not used once the client suspects a rollback.
 */

import { Identity } from '../../../basics/src/index.ts';
import type { ClientFrame, ClusterNews, Goodbye, Welcome } from '../../../wire/src/index.ts';
import { AddressBook } from './address-book.ts';
import type { Batching } from './batching.ts';
import type { Call } from './call.ts';
import { ClusterGuard } from './cluster-guard.ts';
import type { Connection } from './connection.ts';
import { Failover } from './failover.ts';
import { GiveUps } from './give-ups.ts';
import { Ledger } from './ledger.ts';
import { type LinkOptions, Links } from './links.ts';
import { Outbox } from './outbox.ts';
import type { Parts } from './parts.ts';
import type { Port } from './port.ts';
import { Redial } from './redial.ts';
import { type Rejection, ROLLED_BACK, rejectionOf } from './rejection.ts';
import { Replies } from './replies.ts';
import { SessionKeeper } from './session-keeper.ts';
import { Unit } from './unit.ts';

export interface EngineOptions extends LinkOptions {
  /** At least one, `host:port`. */
  readonly endpoints: readonly string[];
  /**
   * The session timeout in ms of cluster time. If null, writes are sent once, without a session.
   */
  readonly sessionTimeout: number | null;
  /**
   * The maximum number of open requests in a session. Default: half the results that members store.
   */
  readonly window?: number;
  /**
   * Whether even the first member gets no call before its status has shown its release. Simulated
   * members have none.
   */
  readonly checksFirstMember?: boolean;
  readonly maxCalls: number;
  readonly batching: Batching;
}

/** Number of aborted calls after which they are removed from the queues. */
const SWEEP_AT = 1024;

export class Engine {
  readonly #options: EngineOptions & LinkOptions;
  readonly #book: AddressBook;
  readonly #links: Links;
  readonly #redial: Redial;
  readonly #sessions: SessionKeeper;
  readonly #ledger = new Ledger();
  readonly #identity = new Identity();
  readonly #outbox: Outbox;
  readonly #giveUps: GiveUps;
  readonly #failover: Failover;
  readonly #guard: ClusterGuard;
  readonly #replies: Replies;
  /** The last result of `deadline`. A much later tick means that the process was paused. */
  #dueAt = Infinity;
  #aborted = 0;
  #isClosing = false;
  #isEnded = false;

  constructor(port: Port, options: EngineOptions) {
    const { endpoints, random, sessionTimeout, window, timeouts } = options;
    this.#options = options;
    this.#book = new AddressBook(endpoints, Math.floor(random() * endpoints.length));
    this.#links = new Links(port, this.#book, this.#options);
    this.#redial = new Redial(this.#links, this.#options, (at, one) =>
      this.#outbox.identify(at, one),
    );
    this.#sessions = new SessionKeeper(sessionTimeout, 3 * timeouts.silence, window);
    this.#outbox = new Outbox(
      port,
      this.#links,
      this.#sessions,
      this.#identity,
      this.#ledger,
      options.batching,
    );

    const parts: Parts = {
      port,
      options,
      book: this.#book,
      links: this.#links,
      redial: this.#redial,
      sessions: this.#sessions,
      ledger: this.#ledger,
      identity: this.#identity,
      outbox: this.#outbox,
    };
    this.#giveUps = new GiveUps(parts);
    this.#failover = new Failover(parts, this.#giveUps);
    this.#guard = new ClusterGuard(parts, this.#giveUps, this.#failover);
    this.#replies = new Replies(parts, this.#failover, this.#guard);
  }

  /** Number of calls that are not settled yet. */
  get open(): number {
    return this.#ledger.size;
  }

  /** Whether all calls are settled and all connections closed. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** When to call `tick` and `flush` next if nothing else happens, in ms; Infinity if never. */
  deadline(at: number): number {
    if (this.#isEnded) return Infinity;
    const first = Math.min(
      this.#ledger.deadline,
      this.#links.deadline(),
      this.#redial.deadline,
      this.#outbox.deadline(at),
    );
    const next = Math.min(first, this.#sessions.overdueAt);
    this.#dueAt = Math.max(at, next);
    return next;
  }

  // --- inputs

  /** Begins a call. It is settled later, or immediately if it cannot be queued. */
  ask(at: number, call: Call): void {
    this.#ledger.add(call);
    if (this.#isClosing) this.#ledger.fail(call, 'CLOSED');
    else if (this.#guard.isRolledBack)
      this.#ledger.fail(call, ROLLED_BACK.code, ROLLED_BACK.reason);
    else if (this.#ledger.size > this.#options.maxCalls) this.#ledger.fail(call, 'QUEUE_FULL');
    else this.#outbox.put(at, call);
  }

  /** Aborts a call that its caller no longer waits for. */
  abort(call: Call): void {
    this.#giveUps.giveUp(call, 'ABORTED');
    if (++this.#aborted < SWEEP_AT) return;
    this.#aborted = 0;
    this.#outbox.sweep();
  }

  /** Reports that a connection can send frames. */
  opened(id: number, at?: number): void {
    const connection = this.#links.get(id);
    if (connection?.state !== 'dialing') return;
    if (at !== undefined) connection.openTime = at - connection.startedAt;
    this.#links.opened(connection);
    if (!this.#identity.isKnown && !this.#options.checksFirstMember) return;
    // The status request is sent right after the hello, so this check adds no round trip.
    this.#identity.challenge(connection);
    this.#outbox.submit(at ?? connection.startedAt, connection, new Unit('probe', []));
  }

  /** Reports that bytes arrived, even if not a complete frame. */
  heard(at: number, id: number, bytes?: number): void {
    const connection = this.#links.get(id);
    if (bytes === undefined) connection?.heard(at);
    else {
      connection?.meter.onBytes(at, bytes);
      connection?.moved(at, bytes);
    }
  }

  /** Reports that the machine was suspended for `length` ms, which the clock has not counted. */
  suspended(at: number, length: number): void {
    this.#sessions.onGap(at, length, length);
  }

  received(at: number, id: number, frame: ClientFrame): void {
    const connection = this.#links.get(id);
    if (connection === undefined) return;
    if (frame.type === 'receipt' && connection.state === 'ready') {
      connection.moved(at, connection.meter.onReceipt(at, frame.bytes));
      return;
    }
    connection.heard(at);
    connection.meter.onFrame();
    this.#onFrame(at, connection, frame);
  }

  /**
   * Reports that a connection has ended or could not be established. `reason` is for display. A
   * `rejection` means that the member will never accept this client. `systemCode` is the socket
   * error's code, if there was one.
   */
  closed(
    at: number,
    id: number,
    reason: string,
    rejection: Rejection | null = null,
    systemCode?: string,
  ): void {
    const connection = this.#links.get(id);
    if (connection !== undefined)
      this.#failover.onGone(at, connection, reason, rejection, systemCode);
  }

  tick(at: number): void {
    if (at > this.#dueAt) this.#sessions.onGap(at, at - this.#dueAt, 0);
    this.#dueAt = Infinity;
    if (this.#ledger.expire(at, (call) => this.#giveUps.onTimeout(at, call))) this.#outbox.sweep();
    for (const connection of this.#links.all) {
      const state = connection.check(at, this.#options.timeouts);
      if (state === 'dead') this.#failover.onDead(at, connection);
      else if (state === 'overdue') this.#failover.endWatches(connection);
      else if (state === 'silent') this.#failover.onSilent(at, connection);
      else if (state === 'probe') this.#outbox.probe(at, connection);
    }
    if (this.#giveUps.hasGivenUp) this.#failover.stopUploads(at);
    this.#links.retireIdle(at);
    const opening = this.#sessions.overdue(at);
    if (opening !== null) this.#failover.onNoSession(at, opening);
  }

  /** Accepts no more calls, and disconnects once the open ones are settled. */
  close(): void {
    this.#isClosing = true;
    for (const call of this.#ledger.calls) {
      if (call.ask.type === 'watch' || call.ask.type === 'greeting')
        this.#giveUps.giveUp(call, 'CLOSED');
    }
  }

  /** Ends immediately: open calls fail. */
  terminate(): void {
    this.#isClosing = true;
    for (const call of this.#ledger.calls) this.#giveUps.giveUp(call, 'CLOSED');
  }

  /** Sends everything that can be sent. */
  flush(at: number): void {
    if (this.#isEnded) return;
    // Without a session, a handover would leave the outcome of every released write unknown.
    if (this.#sessions.timeout !== null) this.#links.resumeWithLeader();
    const left = this.#redial.advance(at, this.#ledger.size > 0, this.#outbox.needsLeader(at));
    if (left !== undefined) this.#failover.endWatches(left);
    this.#outbox.pump(at);
    if (this.#isClosing && this.#ledger.size === 0) this.#finish(at);
  }

  // --- frames

  #onFrame(at: number, connection: Connection, frame: ClientFrame): void {
    if (connection.isTrusted) this.#identity.onHeard(at);
    const isGreeted = connection.state === 'ready';
    if (frame.type === 'goodbye') this.#onGoodbye(at, connection, frame);
    else if (frame.type === 'welcome' && connection.state === 'greeting')
      this.#onWelcome(at, connection, frame);
    else if (frame.type === 'reply' && isGreeted) this.#replies.onReply(at, connection, frame);
    else if (frame.type === 'event' && isGreeted) this.#replies.onEvent(at, connection, frame);
    else if (frame.type === 'credit' && isGreeted) connection.credits += frame.change;
    else if (frame.type === 'cluster' && isGreeted) this.#onClusterUpdate(at, connection, frame);
    else this.#failover.hangUp(at, connection, `received an unexpected ${frame.type} frame`);
    if (frame.type === 'welcome' || frame.type === 'cluster') this.#failover.onLeaderNamed(at);
  }

  #onWelcome(at: number, connection: Connection, welcome: Welcome): void {
    if (this.#identity.isKnown && !connection.isProbing) this.#identity.challenge(connection);
    if (this.#links.welcomed(at, connection, welcome)) this.#outbox.identify(at, connection);
    else this.#onGoodbye(at, connection, { type: 'goodbye', code: 'WRONG_CLUSTER', reason: '' });
  }

  #onGoodbye(at: number, connection: Connection, goodbye: Goodbye): void {
    const { code, reason } = goodbye;
    const message = reason === '' ? code : `${code}: ${reason}`;
    this.#failover.hangUp(at, connection, message, rejectionOf(connection.address, goodbye));
  }

  /**
   * Takes a member's update about leader and addresses. An unreachable leader's address is soon
   * ignored, so a stale update from an isolated member does little harm.
   */
  #onClusterUpdate(at: number, connection: Connection, news: ClusterNews): void {
    const { leader, leaderAddress, addresses } = news;
    if (this.#identity.onNews(connection, leader)) this.#outbox.identify(at, connection);
    if (leader !== connection.leader) this.#links.onLeaderChanged(connection);
    connection.leader = leader;
    connection.leaderAddress = leaderAddress;
    if (!connection.isTrusted) return;
    if (addresses.length > 0) this.#book.learn(addresses);
    if (leaderAddress !== '') this.#links.onLeaderHint(at, leaderAddress);
  }

  #finish(at: number): void {
    const { current } = this.#links;
    // If the log was replaced or rolled back, this session id may now belong to another client.
    const isSameHistory = current?.standing === 'own' && !this.#identity.takeRestart();
    if (isSameHistory && current.state === 'ready' && current.hasCredit) {
      const end = this.#sessions.end();
      if (end !== null) this.#outbox.submit(at, current, end);
    }
    this.#links.dismissAll();
    this.#isEnded = true;
  }
}
