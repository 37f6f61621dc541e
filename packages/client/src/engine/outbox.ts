/**
 * Queues and sends requests: within a connection's credits, to the leader or to any member that can
 * answer, repetitions first. A write gets its session and sequence number here, and keeps them as
 * long as its outcome is in doubt.
 */

import type { Identity } from '../../../basics/src/index.ts';
import { type Batching, nextGroup, sizeOf } from './batching.ts';
import type { Call, FailureCode } from './call.ts';
import type { Connection } from './connection.ts';
import { Fifo } from './fifo.ts';
import type { Ledger } from './ledger.ts';
import { LARGE_BYTES } from './link-meter.ts';
import type { Links } from './links.ts';
import type { Port } from './port.ts';
import { RefusedWrites } from './refused-writes.ts';
import type { Session } from './session.ts';
import type { SessionKeeper } from './session-keeper.ts';
import { Unit } from './unit.ts';

/** Refusals of a whole request that a single one of its commands can cause. */
const OF_ONE_COMMAND: ReadonlySet<FailureCode> = new Set([
  'BAD_REQUEST',
  'ENTRY_TOO_LARGE',
  'STATE_LIMIT',
]);

/**
 * If handshakes are faster than this, `connect` also waits for the connection to the leader, which
 * saves the first call that wait.
 */
const LONG_DIAL_MS = 1000;

export class Outbox {
  readonly #port: Port;
  readonly #links: Links;
  readonly #sessions: SessionKeeper;
  readonly #identity: Identity;
  readonly #ledger: Ledger;
  readonly #batching: Batching;
  /** Commands that were never sent. */
  readonly #writes = new Fifo<Call>();
  /** Requests for the leader: all others, and repeated writes. */
  readonly #units = new Fifo<Unit>();
  /**
   * Reads that reached the front of `#units` while the connection had too many open requests to
   * take another read. They wait here, so that they do not block retried writes.
   */
  readonly #reads = new Fifo<Unit>();
  /** Requests for any member. */
  readonly #locals = new Fifo<Unit>();
  readonly refused = new RefusedWrites();
  #greetings: Call[] = [];
  /**
   * During the search for a leader only this one request is sent, since the others would be refused
   * with it.
   */
  #searchRequest: Unit | null = null;
  /** Whether `#units` may contain an urgent request. */
  #hasUrgent = false;
  #begunWrites = 0;

  constructor(
    port: Port,
    links: Links,
    sessions: SessionKeeper,
    identity: Identity,
    ledger: Ledger,
    batching: Batching,
  ) {
    this.#port = port;
    this.#links = links;
    this.#sessions = sessions;
    this.#identity = identity;
    this.#ledger = ledger;
    this.#batching = batching;
  }

  /** When sending can continue if nothing else happens; Infinity if never. */
  deadline(at: number): number {
    const { dueAt } = this.#sessions;
    let first = dueAt > at ? dueAt : Infinity;
    if (this.#hasLocals() || this.needsLeader(at))
      first = Math.min(first, this.#links.blockedUntil(at));
    return this.#hasLocals() ? Math.min(first, this.#links.fitAt(at)) : first;
  }

  #hasLocals(): boolean {
    return this.#locals.length > 0;
  }

  /** Whether requests wait that only a leader can answer. */
  needsLeader(at: number): boolean {
    return (
      this.#writes.length > 0 ||
      this.#units.length > 0 ||
      this.#reads.length > 0 ||
      this.refused.first !== undefined ||
      this.#greetings.length > 0 ||
      this.#sessions.dueAt <= at
    );
  }

  // --- queues

  put(at: number, call: Call): void {
    const { type } = call.ask;
    if (type === 'command' && call.ask.isUrgent === true)
      this.enqueue(at, new Unit('write', [call]));
    else if (type === 'command' || type === 'batch') this.#writes.push(call);
    else if (type === 'greeting') this.#greetings.push(call);
    else this.enqueue(at, new Unit(type, [call]));
  }

  /** Queues a unit until its next submission. Drops it if no caller waits for it. */
  enqueue(at: number, unit: Unit): void {
    if (!unit.isWanted) this.retire(unit);
    else if (unit.address !== null) this.#links.to(at, unit.address).pinned.push(unit);
    else if (unit.isLocal) this.#locals.push(unit);
    else {
      this.#units.push(unit);
      this.#hasUrgent ||= unit.isUrgent;
    }
  }

  /** Releases the sequence number of a unit that will not be sent again. */
  retire(unit: Unit): void {
    if (unit.kind === 'write' && unit.session !== null) unit.session.complete(unit.sequence);
  }

  /** Removes settled calls from the queues. */
  sweep(): void {
    this.#writes.sweep((call) => call.open);
    this.#greetings = this.#greetings.filter((call) => call.open);
    for (const waiting of [this.#units, this.#reads, this.#locals, this.refused]) {
      waiting.sweep((unit) => {
        if (!unit.isWanted) this.retire(unit);
        return unit.isWanted;
      });
    }
  }

  /** Stops waiting for this unit's reply, so that it holds nothing back. */
  abandon(unit: Unit): void {
    if (this.#searchRequest === unit) this.#searchRequest = null;
  }

  /**
   * Handles a unit that was refused permanently or could not be sent. If one of several commands
   * may be the cause, each is retried alone.
   */
  refuse(at: number, unit: Unit, code: FailureCode, reason: string): void {
    const isShared = unit.kind === 'write' && unit.calls.length > 1 && !unit.doubt;
    if (isShared && OF_ONE_COMMAND.has(code)) {
      this.retire(unit);
      for (const call of unit.calls) if (call.open) this.enqueue(at, new Unit('write', [call]));
    } else {
      this.fail(unit, code, reason);
    }
  }

  fail(unit: Unit, code: FailureCode, reason: string, systemCode?: string): void {
    for (const call of unit.calls) this.#ledger.fail(call, code, reason, systemCode);
    this.retire(unit);
  }

  /** Fails all waiting writes, because no session can be opened. */
  failWrites(code: FailureCode, reason: string): void {
    for (let call = this.#writes.shift(); call !== undefined; call = this.#writes.shift()) {
      this.#ledger.fail(call, code, reason);
    }
    this.#units.sweep((unit) => {
      if (unit.kind !== 'write') return true;
      this.fail(unit, code, reason);
      return false;
    });
  }

  // --- sending

  pump(at: number): void {
    for (const connection of this.#links.all) this.#pumpPinned(at, connection);
    if (this.#hasLocals()) this.#pumpLocals(at);
    if (this.needsLeader(at)) this.#pumpLeader(at);
  }

  /** Sends a unit. The caller has checked that the connection has a credit. */
  submit(at: number, connection: Connection, unit: Unit): void {
    unit.epoch = this.#links.epoch;
    if (unit.doubt && connection.idOf(unit) !== 0) {
      // The member was silent for a while, and still has the request.
      unit.connection = connection;
      return;
    }

    const requestId = connection.begin(at, unit);
    const request = unit.request();
    const frame = { type: 'request', requestId, request } as const;
    const sent = this.#port.send(connection.id, frame, unit.isUrgent);
    if (typeof sent === 'number') {
      connection.meter.onSent(at, unit, sent);
      return;
    }
    connection.end(requestId);
    this.refuse(at, unit, sent.code, sent.reason);
  }

  /**
   * Sends a Status request. The answer shows that the member is alive, which cluster it belongs to,
   * and the members' addresses. If the connection is at its limit of open requests, nothing is
   * sent. The client can then detect a dead member only by how long it stays silent.
   */
  probe(at: number, connection: Connection): void {
    if (connection.mayProbe) this.submit(at, connection, new Unit('probe', []));
  }

  /** Requests a member's status, unless such a request is already open. */
  identify(at: number, connection: Connection): void {
    if (!connection.isProbing) this.probe(at, connection);
  }

  #pumpPinned(at: number, connection: Connection): void {
    const { pinned } = connection;
    while (connection.state === 'ready' && connection.hasCredit && pinned.length > 0) {
      const unit = pinned.shift()!;
      if (unit.isWanted) this.submit(at, connection, unit);
    }
  }

  #pumpLocals(at: number): void {
    while (this.#hasLocals()) {
      const connection = this.#links.anyReady(at);
      if (connection === null) {
        const next = this.#links.steer(at);
        if (next?.isTrusted === false) this.identify(at, next);
        return;
      }
      if (this.#locals.first()!.kind === 'query' && !connection.hasReadCredit) return;
      const unit = this.#locals.shift()!;
      if (unit.isWanted) this.submit(at, connection, unit);
    }
  }

  #pumpLeader(at: number): void {
    const connection = this.#links.steer(at);
    const isReady = connection?.state === 'ready';
    if (this.#greetings.length > 0 && (connection?.isTrusted || this.#isWelcomedFromAfar())) {
      for (const call of this.#greetings.splice(0)) this.#ledger.answer(call, 0, null);
    }
    if (!isReady || this.#links.isBlocked(at)) return;
    if (connection.standing !== 'own') {
      this.identify(at, connection);
      return;
    }
    if (this.#identity.takeRestart()) this.#sessions.retire();

    if (this.#links.isSearching) this.#searchCheaply(at, connection);
    this.#resumeAll(at, connection);
    this.#resumeRefused(at, connection);
    while (this.#writes.length > 0 && this.#mayAsk(connection)) {
      if (!this.#begin(at, connection)) break;
    }
    // Commands that have to be sent alone may have been queued meanwhile.
    this.#resumeAll(at, connection);
    if (this.#hasUrgent && !this.#mayAsk(connection)) this.#resumeUrgent(at, connection);
    const keepAlive = this.#mayAsk(connection, true) ? this.#sessions.due(at) : null;
    if (keepAlive !== null) this.#askLeader(at, connection, keepAlive);
  }

  /**
   * Whether a member has accepted this client after a slow handshake. A second handshake, with the
   * leader, might then exceed the timeout of `connect`.
   */
  #isWelcomedFromAfar(): boolean {
    return [...this.#links.all].some(
      ({ isTrusted, meter }) => isTrusted && meter.dialTime() > LONG_DIAL_MS,
    );
  }

  /** Sends urgent requests ahead of the others, using the credits that are reserved for them. */
  #resumeUrgent(at: number, connection: Connection): void {
    if (!this.#mayAsk(connection, true)) return;
    const urgent: Unit[] = [];
    this.#units.sweep((unit) => {
      if (unit.isUrgent) urgent.push(unit);
      return !unit.isUrgent;
    });
    this.#hasUrgent = false;
    for (const unit of urgent) {
      if (this.#mayAsk(connection, true)) this.#resume(at, connection, unit);
      else this.enqueue(at, unit);
    }
  }

  /**
   * If the next write is large, finds the leader with a small keep-alive first, so that the write
   * is not uploaded to the wrong member.
   */
  #searchCheaply(at: number, connection: Connection): void {
    if (!this.#mayAsk(connection)) return;
    const write = this.#writes.first();
    const retry = this.#units.first() ?? this.refused.first;
    const bytes = retry?.bytes ?? (write?.open === true ? sizeOf(write) : 0);
    const keepAlive = bytes > LARGE_BYTES && bytes < Infinity ? this.#sessions.keepAlive() : null;
    if (keepAlive !== null) this.#askLeader(at, connection, keepAlive);
  }

  #mayAsk(connection: Connection, isUrgent = false): boolean {
    // While the client looks for the leader, it sends only one request at a time. Session renewals
    // are exempt if the leader is merely overloaded, because it still accepts them.
    const isHeld = this.#links.isSearching && !(isUrgent && this.refused.isLeaderBusy);
    if (isHeld && this.#searchRequest?.connection === connection) return false;
    return isUrgent ? connection.hasUrgentCredit : connection.hasCredit;
  }

  #askLeader(at: number, connection: Connection, unit: Unit): void {
    this.#searchRequest = unit;
    this.submit(at, connection, unit);
  }

  /** Submits the next commands that were never sent. Returns false if they have to wait. */
  #begin(at: number, connection: Connection): boolean {
    const session = this.#sessionFor(at, connection);
    if (session === undefined) return false;
    const group = nextGroup(this.#writes, this.#batching);
    if (group.length === 0) return false;
    const unit = new Unit('write', group);
    this.#begunWrites += 1;
    unit.place = this.#begunWrites;
    if (this.refused.holdNew(unit)) return true;
    bind(at, unit, session);
    this.#askLeader(at, connection, unit);
    return true;
  }

  #resumeAll(at: number, connection: Connection): void {
    while (this.#reads.length > 0 && connection.hasReadCredit && this.#mayAsk(connection))
      this.#resume(at, connection, this.#reads.shift()!);
    for (let n = this.#units.length; n > 0 && this.#mayAsk(connection); n -= 1) {
      const unit = this.#units.shift()!;
      if (unit.kind === 'query' && !connection.hasReadCredit) this.#reads.push(unit);
      else this.#resume(at, connection, unit);
    }
  }

  #resumeRefused(at: number, connection: Connection): void {
    while (this.#mayAsk(connection)) {
      const unit = this.refused.next(at, connection);
      if (unit === undefined) return;
      this.#resume(at, connection, unit);
    }
  }

  /**
   * Submits a unit that waited for a leader. It continues to wait if it needs a session and there
   * is none.
   */
  #resume(at: number, connection: Connection, unit: Unit): void {
    if (!unit.isWanted) {
      this.retire(unit);
      return;
    }

    const { session: old } = unit;
    const isUnbound =
      unit.kind === 'write' && (old === null || old.isExpired || (old.isRetired && !unit.doubt));
    if (isUnbound && unit.doubt) {
      this.fail(unit, 'SESSION_EXPIRED', '');
      return;
    }
    if (isUnbound) {
      // No earlier submission is in doubt, so the write can start again in a new session.
      const session = this.#sessionFor(at, connection);
      if (session === undefined) {
        this.#units.push(unit);
        return;
      }
      bind(at, unit, session);
    }

    this.#askLeader(at, connection, unit);
  }

  /**
   * Returns the session for the next write, or null if sessions are off. Returns undefined if none
   * is available now, and requests one if there is none at all.
   */
  #sessionFor(at: number, connection: Connection): Session | null | undefined {
    if (this.#sessions.timeout === null) return null;
    const { session } = this.#sessions;
    if (session !== null) return session.hasRoom ? session : undefined;
    const opening = this.#sessions.open(at);
    if (opening !== null) this.#askLeader(at, connection, opening);
    return undefined;
  }
}

function bind(at: number, unit: Unit, session: Session | null): void {
  unit.session = session;
  unit.sequence = session === null ? 0 : session.take();
  if (session !== null) session.usedAt = at;
}
