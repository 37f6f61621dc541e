/**
 * The client without sockets, timers or promises. Calls and frames are inputs, frames and outcomes
 * are outputs, and the same inputs give the same outputs. `at` is a monotonic clock in whole
 * milliseconds. Inputs only record work and `flush` does it, so that the commands of one turn of
 * the driver can share a request.
 *
 * Invariants:
 * - Each call is settled exactly once, by its deadline at the latest.
 * - A failure that says `not applied` remains true.
 * - A write is applied at most once, and exactly once if it is answered.
 * - The client never moves to another cluster, and ends once it has proved a rollback (identity.ts).
 * - A session is not used once the client suspects a rollback.
 */
import type {
  ClientFrame,
  ClusterNews,
  EventFrame,
  Goodbye,
  MemberStatus,
  ReplyFrame,
  Welcome,
} from '#wire';
import { AddressBook } from './address-book.ts';
import type { Batching } from './batching.ts';
import type { Call, LocalCode } from './call.ts';
import type { Connection } from './connection.ts';
import { Identity, isIdentified } from './identity.ts';
import { Ledger } from './ledger.ts';
import { LARGE_BYTES } from './link-meter.ts';
import { type LinkOptions, Links } from './links.ts';
import { Outbox } from './outbox.ts';
import type { Port } from './port.ts';
import { Redial } from './redial.ts';
import { hasOpenWrite } from './refused-writes.ts';
import { OTHER_CLUSTER, type Rejection, ROLLED_BACK, rejectionOf } from './rejection.ts';
import { SessionKeeper } from './session-keeper.ts';
import { Unit } from './unit.ts';
import { verdictOn } from './verdict.ts';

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
  readonly maxCalls: number;
  readonly batching: Batching;
}

type Refusal = Extract<ReplyFrame['reply'], { type: 'Refused' }>;

/** Number of aborted calls after which they are removed from the queues. */
const SWEEP_AT = 1024;

const STRANGER = 'it belongs to another cluster of the same name';
const LACKS_ENTRIES = 'it lacks entries that were committed';

export class Engine {
  readonly #port: Port;
  readonly #options: EngineOptions & LinkOptions;
  readonly #book: AddressBook;
  readonly #links: Links;
  readonly #redial: Redial;
  readonly #sessions: SessionKeeper;
  readonly #ledger = new Ledger();
  readonly #identity = new Identity();
  readonly #outbox: Outbox;
  /** The last result of `deadline`. A much later tick means that the process was paused. */
  #dueAt = Infinity;
  #aborted = 0;
  /** Whether a call has timed out or been aborted since the last tick. */
  #hasGivenUp = false;
  /** Whether the client has proved a rollback. All calls fail from then on. */
  #isRolledBack = false;
  #isClosing = false;
  #isEnded = false;

  constructor(port: Port, options: EngineOptions) {
    const { endpoints, random, sessionTimeout, window, timeouts } = options;
    this.#port = port;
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
    else if (this.#isRolledBack) this.#ledger.fail(call, ROLLED_BACK.code, ROLLED_BACK.reason);
    else if (this.#ledger.size > this.#options.maxCalls) this.#ledger.fail(call, 'QUEUE_FULL');
    else this.#outbox.put(at, call);
  }

  /** Aborts a call that its caller no longer waits for. */
  abort(call: Call): void {
    this.#giveUp(call, 'ABORTED');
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
    if (!this.#identity.isKnown) return;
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
    if (connection !== undefined) this.#onGone(at, connection, reason, rejection, systemCode);
  }

  tick(at: number): void {
    if (at > this.#dueAt) this.#sessions.onGap(at, at - this.#dueAt, 0);
    this.#dueAt = Infinity;
    if (this.#ledger.expire(at, (call) => this.#onTimeout(at, call))) this.#outbox.sweep();
    for (const connection of this.#links.all) {
      const state = connection.check(at, this.#options.timeouts);
      if (state === 'dead') this.#onDead(at, connection);
      else if (state === 'overdue') this.#endWatches(connection);
      else if (state === 'silent') this.#onSilent(at, connection);
      else if (state === 'probe') this.#outbox.probe(at, connection);
    }
    if (this.#hasGivenUp) this.#stopUploads(at);
    this.#links.retireIdle(at);
    const opening = this.#sessions.overdue(at);
    if (opening !== null) this.#onNoSession(at, opening);
  }

  /** Accepts no more calls, and disconnects once the open ones are settled. */
  close(): void {
    this.#isClosing = true;
    for (const call of this.#ledger.calls) {
      if (call.ask.type === 'watch' || call.ask.type === 'greeting') this.#giveUp(call, 'CLOSED');
    }
  }

  /** Ends immediately: open calls fail. */
  terminate(): void {
    this.#isClosing = true;
    for (const call of this.#ledger.calls) this.#giveUp(call, 'CLOSED');
  }

  /** Sends everything that can be sent. */
  flush(at: number): void {
    if (this.#isEnded) return;
    // Without a session, a handover would leave the outcome of every released write unknown.
    if (this.#sessions.timeout !== null) this.#links.resumeWithLeader();
    const left = this.#redial.advance(at, this.#ledger.size > 0, this.#outbox.needsLeader(at));
    if (left !== undefined) this.#endWatches(left);
    this.#outbox.pump(at);
    if (this.#isClosing && this.#ledger.size === 0) this.#finish(at);
  }

  // --- connections

  #onFrame(at: number, connection: Connection, frame: ClientFrame): void {
    if (connection.isTrusted) this.#identity.onHeard(at);
    const isGreeted = connection.state === 'ready';
    if (frame.type === 'goodbye') this.#onGoodbye(at, connection, frame);
    else if (frame.type === 'welcome' && connection.state === 'greeting')
      this.#onWelcome(at, connection, frame);
    else if (frame.type === 'reply' && isGreeted) this.#onReply(at, connection, frame);
    else if (frame.type === 'event' && isGreeted) this.#onEvent(at, connection, frame);
    else if (frame.type === 'credit' && isGreeted) connection.credits += frame.change;
    else if (frame.type === 'cluster' && isGreeted) this.#onClusterUpdate(at, connection, frame);
    else this.#hangUp(at, connection, `received an unexpected ${frame.type} frame`);
    if (frame.type === 'welcome' || frame.type === 'cluster') this.#onLeaderNamed(at);
  }

  #onWelcome(at: number, connection: Connection, welcome: Welcome): void {
    if (this.#identity.isKnown && !connection.isProbing) this.#identity.challenge(connection);
    if (this.#links.welcomed(at, connection, welcome)) this.#outbox.identify(at, connection);
    else this.#onGoodbye(at, connection, { type: 'goodbye', code: 'WRONG_CLUSTER', reason: '' });
  }

  #onGoodbye(at: number, connection: Connection, goodbye: Goodbye): void {
    const { code, reason } = goodbye;
    const message = reason === '' ? code : `${code}: ${reason}`;
    this.#hangUp(at, connection, message, rejectionOf(connection.address, goodbye));
  }

  #hangUp(at: number, lost: Connection, reason: string, rejection: Rejection | null = null): void {
    this.#port.hangUp(lost.id, lost.isLoaded);
    this.#onGone(at, lost, reason, rejection);
  }

  #onGone(
    at: number,
    connection: Connection,
    reason: string,
    rejection: Rejection | null,
    systemCode?: string,
  ): void {
    this.#ledger.note(connection.address, reason);
    const isListed = this.#links.isListed(connection);
    const { open, pinned } = this.#links.gone(at, connection);
    for (const unit of open) this.#inDoubt(at, unit, 'CONNECTION_LOST');
    for (const unit of pinned) {
      const message = `${connection.address} could not be asked (${reason}). Check that this member runs, and that this is its address.`;
      this.#outbox.fail(unit, 'CONNECTION_LOST', unit.doubt ? '' : message, systemCode);
    }

    if (rejection?.code === 'WRONG_CLUSTER') this.#identity.hasMetOtherCluster = true;
    if (rejection !== null && isListed) this.#book.rejected(connection.address, rejection);
    const verdict = this.#book.verdict();
    if (verdict !== null) this.#failAll(verdict);
  }

  #failAll({ code, reason }: Rejection): void {
    for (const call of this.#ledger.calls) this.#ledger.fail(call, code, reason);
    this.#outbox.sweep();
  }

  #onDead(at: number, connection: Connection): void {
    this.#hangUp(at, connection, connection.meter.onDead(at, this.#options.timeouts.silence));
  }

  /**
   * Handles a member that has stopped responding. Large requests to a distant member may still be
   * in transit, and resending them would compete for the link. So they are resent only when the
   * connection ends, or when another member reports a new leader.
   */
  #onSilent(at: number, connection: Connection): void {
    this.#ledger.noteSilence(connection.address);
    this.#links.silent(at, connection);
    const mayCopy = !connection.isLoaded || connection.meter.isLocal;
    if (mayCopy || this.#links.hasNewLeader(connection)) this.#bypass(at, connection);
    else this.#links.steer(at);
  }

  #onLeaderNamed(at: number): void {
    for (const connection of this.#links.all) {
      const isHeld = connection.isSilent && connection.isLoaded;
      if (isHeld && this.#links.hasNewLeader(connection)) this.#bypass(at, connection);
    }
  }

  /** Sends requests that can be repeated to another member as well; the first answer counts. */
  #bypass(at: number, connection: Connection): void {
    for (const unit of connection.open.values()) {
      const isHere = unit.connection === connection && unit.address === null;
      if (!isHere || unit.isWatching || !unit.isRepeatable) continue;
      unit.connection = null;
      unit.doubt = true;
      this.#again(at, unit);
    }
  }

  /**
   * Ends the watches as a closed connection would, so that they are restarted at another member.
   */
  #endWatches(connection: Connection): void {
    for (const { isWatching, calls } of connection.open.values()) {
      if (isWatching) this.#giveUp(calls[0]!, 'WATCH_LOST');
    }
  }

  /** Ends the watches that need a leader, so that they are restarted at another member. */
  #onLeaderless(at: number, connection: Connection): void {
    for (const { isWatching, calls } of connection.open.values()) {
      const [call] = calls;
      if (!isWatching || call?.ask.type !== 'watch' || call.ask.needsLeader !== true) continue;
      this.#giveUp(call, 'WATCH_LOST');
      connection.unfitUntil = at + this.#options.timeouts.silence;
      this.#links.silent(at, connection);
    }
  }

  /**
   * Switches to another member if this one responds but does not answer OpenSession, since every
   * write needs a session. A late reply is still accepted.
   */
  #onNoSession(at: number, opening: Unit): void {
    const { connection } = opening;
    if (connection === null) return;
    this.#ledger.note(connection.address, 'OpenSession was not answered');
    this.#outbox.abandon(opening);
    this.#links.leave(at, connection, opening, '');
  }

  // --- the cluster's identity

  #onStatus(at: number, connection: Connection, probe: Unit, status: unknown): void {
    const { address, isTrusted: wasTrusted } = connection;
    if (isIdentified(status)) this.#judge(at, connection, probe, status);
    else connection.standing = 'own';
    if (!connection.isTrusted) return;

    this.#learn(status);
    if (!wasTrusted) {
      this.#links.admit(at, connection);
      this.#onLeaderNamed(at);
    }
    if (connection.standing !== 'behind') return;
    // Ask the leader too: its status can show that the entries which this member lacks still exist.
    for (const other of this.#links.all) {
      if (other.isTrusted && other.standing === 'own' && other.leader === other.member)
        this.#outbox.identify(at, other);
    }
    if (connection === this.#links.current) {
      this.#ledger.note(address, LACKS_ENTRIES);
      this.#links.leave(at, connection, probe, connection.leaderAddress);
    }
  }

  #judge(at: number, connection: Connection, probe: Unit, status: MemberStatus): void {
    const { address } = connection;
    const finding = this.#identity.judge(at, probe.sentAt, connection, status);
    // A stranger counts only if the search for the leader has led to it.
    const isReplaced =
      finding === 'stranger' ? connection === this.#links.current : finding !== 'own';
    if (isReplaced && this.#identity.mayStartAfresh(status)) this.#startAfresh(at, status);
    else if (finding === 'stranger') this.#onStranger(at, connection, probe, status);
    else if (finding === 'suspect') this.#onSuspect(at, connection);
    else if (finding === 'rolled back') this.#onRolledBack();
    else {
      connection.standing = finding;
      connection.mayBeBalanced = !isOwnAddress(address, status);
    }
  }

  #onStranger(at: number, connection: Connection, probe: Unit, status: MemberStatus): void {
    this.#ledger.note(connection.address, STRANGER);
    this.#distrust(at, connection, 'stranger');
    if (connection !== this.#links.current) return;
    // Close the connection if it is idle. The address may lead to a different host next time, and
    // that host may belong to the client's cluster.
    if (connection.state === 'ready' && connection.isIdle) {
      const rejection = this.#identity.isOfOtherCluster(status) ? OTHER_CLUSTER : null;
      this.#hangUp(at, connection, STRANGER, rejection);
    } else this.#links.leave(at, connection, probe, '');
  }

  /**
   * Handles a member whose leader has long lacked committed entries. The client goes on once some
   * leader has them. That may be a rolled-back log that has grown, so the sessions end.
   */
  #onSuspect(at: number, connection: Connection): void {
    this.#hangUp(at, connection, LACKS_ENTRIES);
    this.#forgetLog();
  }

  #onRolledBack(): void {
    this.#isRolledBack = true;
    this.#sessions.retire();
    // The calls fail first, while their units still show which of them were sent.
    this.#failAll(ROLLED_BACK);
    this.#links.dismissAll();
  }

  /**
   * Stops trusting a connection. It is closed if it has open requests that were meant for the
   * client's cluster, because their answers must be ignored.
   */
  #distrust(at: number, connection: Connection, standing: 'unknown' | 'stranger'): void {
    connection.standing = standing;
    const units = [...connection.open.values()];
    if (units.some(({ kind, address }) => kind !== 'probe' && address === null))
      this.#hangUp(
        at,
        connection,
        'its member may belong to another cluster, or have a rolled-back log',
      );
  }

  /** Takes this member's cluster and log for the client's own (see `Identity.mayStartAfresh`). */
  #startAfresh(at: number, status: MemberStatus): void {
    for (const connection of this.#links.all) {
      if (connection.state !== 'ready') continue;
      this.#distrust(at, connection, 'unknown');
      if (connection.state === 'ready') this.#outbox.identify(at, connection);
    }
    this.#identity.startAfresh(status);
    this.#forgetLog();
  }

  /** Ends the sessions and the live queries' watches, since both refer to indexes of the log. */
  #forgetLog(): void {
    this.#sessions.retire();
    for (const call of [...this.#ledger.calls]) {
      const { ask, unit } = call;
      if (unit?.session) this.#sessions.expired(unit.session);
      // End the watches of live queries, even those that have not started yet. Otherwise a live
      // query would wait for the new log to reach an index that came from the old log.
      if (ask.type === 'watch' && ask.needsLeader === true) this.#giveUp(call, 'WATCH_LOST');
    }
  }

  // --- replies

  #onReply(at: number, connection: Connection, frame: ReplyFrame): void {
    const isLatest = connection.open.get(frame.requestId)?.connection === connection;
    const unit = connection.end(frame.requestId);
    const { reply } = frame;
    if (isLatest && !unit!.isWatching) connection.meter.onReply(at, unit!);
    if (unit === undefined) this.#hangUp(at, connection, 'received a reply to an unknown request');
    else if (reply.type === 'Ok') {
      const isFromLeader = !unit.isLocal && unit.kind !== 'probe' && unit.address === null;
      if (isLatest && isFromLeader) {
        this.#links.progress();
        this.#links.served(at, connection);
      }
      // A member that was left for having no leader has one again.
      if (isFromLeader && unit.kind === 'query') connection.unfitUntil = -Infinity;
      if (isFromLeader && this.#identity.takeHistoryRequest())
        this.#outbox.identify(at, connection);
      if (unit.kind === 'probe') this.#onStatus(at, connection, unit, reply.value);
      if (connection.standing === 'own') this.#identity.onCommitted(at, reply.index, isFromLeader);
      this.#onOk(at, unit, reply.index, reply.value);
      if (unit.kind === 'probe' && knowsNoLeader(reply.value)) this.#onLeaderless(at, connection);
    }
    // The member was silent, and another one was asked since: only that answer counts.
    else if (!isLatest) return;
    else if (unit.kind === 'probe' && connection.standing !== 'own')
      this.#hangUp(at, connection, `it refused to give its status: ${frame.reason}`);
    else if (reply.type === 'Refused') this.#onRefused(at, connection, unit, reply, frame);
    else {
      this.#links.leave(at, connection, unit, '');
      this.#inDoubt(at, unit, 'UNKNOWN_OUTCOME');
    }
  }

  #onOk(at: number, unit: Unit, index: number, value: unknown): void {
    switch (unit.kind) {
      case 'write':
        this.#onWritten(at, unit, index, value);
        break;
      case 'open session':
        if (isSessionId(value)) this.#sessions.opened(at, unit, value);
        else this.#sessions.notOpened(unit);
        break;
      case 'keep alive':
        this.#sessions.keptAlive(at, unit, true);
        break;
      case 'close session':
      case 'probe':
        break;
      default:
        for (const call of unit.calls) this.#ledger.answer(call, index, value);
    }
  }

  #onWritten(at: number, unit: Unit, index: number, value: unknown): void {
    unit.session?.touch(at, unit.firstSentAt);
    this.#outbox.retire(unit);
    this.#outbox.refused.onWritten(at, unit);
    const { calls } = unit;
    if (calls.length === 1) {
      this.#ledger.answer(calls[0]!, index, value);
    } else if (Array.isArray(value) && value.length === calls.length) {
      for (let i = 0; i < calls.length; i += 1) {
        const call = calls[i]!;
        const isRetried = call.ask.type === 'command' && call.ask.retryAlone?.(value[i]) === true;
        if (isRetried) this.#outbox.enqueue(at, new Unit('write', [call]));
        else this.#ledger.answer(call, index, value[i]);
      }
    } else {
      unit.doubt = true;
      this.#outbox.fail(unit, 'BAD_REPLY', '');
    }
    // A bypassed member may still answer, and must not send a retried command a second time.
    unit.calls = [];
  }

  #onRefused(
    at: number,
    connection: Connection,
    unit: Unit,
    { code }: Refusal,
    { reason, leaderAddress }: ReplyFrame,
  ): void {
    const verdict = verdictOn(code);
    const isFromLeader = verdict !== 'elsewhere' && verdict !== 'later';
    if (isFromLeader && !unit.isLocal && unit.address === null) this.#links.progress();
    if (unit.kind !== 'probe') this.#ledger.note(connection.address, `${code}: ${reason}`);
    if (unit.address !== null || verdict === 'final') this.#onFinal(at, unit, code, reason);
    else if (verdict === 'session') this.#onSessionGone(at, unit, reason);
    else if (this.#outbox.refused.hold(unit, code)) {
      if (!hasOpenWrite(connection)) this.#links.pause(at, connection, unit);
    } else {
      if (code === 'NOT_LEADER' && unit.kind === 'admin') this.#redial.onRedirected(unit.calls[0]);
      if (verdict === 'elsewhere') this.#links.leave(at, connection, unit, leaderAddress);
      else if (verdict === 'later') this.#links.pause(at, connection, unit);
      else unit.isDowngraded = true;
      this.#again(at, unit);
    }
  }

  /**
   * Handles a permanent refusal. This submission had no effect; `doubt` records whether earlier
   * ones may have had one.
   */
  #onFinal(at: number, unit: Unit, code: Refusal['code'], reason: string): void {
    if (unit.kind === 'open session') this.#outbox.failWrites(code, reason);
    if (unit.calls.length > 0) this.#outbox.refuse(at, unit, code, reason);
    else this.#again(at, unit);
  }

  #onSessionGone(at: number, unit: Unit, reason: string): void {
    if (unit.session !== null) this.#sessions.expired(unit.session);
    if (unit.kind === 'write' && unit.doubt) this.#outbox.fail(unit, 'SESSION_EXPIRED', reason);
    else this.#again(at, unit);
  }

  /**
   * Queues a unit for another submission. The client's own requests are instead repeated when they
   * are next due.
   */
  #again(at: number, unit: Unit): void {
    if (unit.kind === 'open session') this.#sessions.notOpened(unit);
    else if (unit.kind === 'keep alive') this.#sessions.keptAlive(at, unit, false);
    else if (unit.calls.length > 0) this.#outbox.enqueue(at, unit);
  }

  /**
   * Handles a submission that may have had an effect. It is repeated only if members can recognise
   * the repetition.
   */
  #inDoubt(at: number, unit: Unit, code: LocalCode): void {
    unit.doubt = true;
    if (unit.isWatching) this.#outbox.fail(unit, 'WATCH_LOST', '');
    // A watch that has not begun ends with its connection, and has missed nothing.
    else if (unit.calls.length === 0 || unit.isRepeatable || unit.kind === 'watch')
      this.#again(at, unit);
    else this.#outbox.fail(unit, code, '');
  }

  #onEvent(at: number, connection: Connection, { requestId, index, value }: EventFrame): void {
    const unit = connection.open.get(requestId);
    const call = unit?.calls[0];
    if (unit === undefined || call?.ask.type !== 'watch') return;
    if (!unit.isWatching) {
      connection.watching(unit);
      call.deadline = Infinity;
    }
    if (connection.standing === 'own') this.#identity.onCommitted(at, index);
    if (call.open) call.ask.onEvent(index, value);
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

  #learn(value: unknown): void {
    const status = value as Partial<MemberStatus> | null;
    const members = status?.configuration?.members;
    if (!Array.isArray(members) || members.length === 0) return;
    this.#book.learn(members.map((member) => String(member?.clientAddress ?? '')));
  }

  // --- ending calls

  /**
   * Closes connections that are still uploading an abandoned request, which would delay new calls.
   */
  #stopUploads(at: number): void {
    this.#hasGivenUp = false;
    for (const connection of this.#links.all) {
      const isUploading = (this.#port.unconfirmed?.(connection.id) ?? 0) > LARGE_BYTES;
      if (isUploading && ![...connection.open.values()].some((unit) => unit.isWanted))
        this.#hangUp(at, connection, 'a large request was given up before it had arrived');
    }
  }

  /**
   * Fails a call that has timed out. If only another cluster has answered, or a slow link has
   * delayed the call, the error says so.
   */
  #onTimeout(at: number, call: Call): void {
    if (this.#reachesOnlyOtherCluster() && (call.unit?.address ?? null) === null) {
      this.#giveUp(call, 'WRONG_CLUSTER', this.#ledger.withLastErrors(OTHER_CLUSTER.reason));
      return;
    }
    const connection = call.unit?.connection ?? this.#links.current;
    const unconfirmed = connection === null ? 0 : (this.#port.unconfirmed?.(connection.id) ?? 0);
    const slowness = connection?.meter.slowness(at, unconfirmed) ?? null;
    const reason =
      slowness === null
        ? ''
        : `No answer came in time, and the link to ${connection!.address} ${slowness}. Allow more time with the option \`timeout\`, or use smaller values.`;
    this.#giveUp(call, 'TIMEOUT', reason);
  }

  #reachesOnlyOtherCluster(): boolean {
    if (!this.#identity.hasMetOtherCluster) return false;
    return ![...this.#links.all].some(({ isTrusted, isSilent }) => isTrusted && !isSilent);
  }

  /** Fails a call now. Its requests in flight are left to end by themselves. */
  #giveUp(call: Call, code: LocalCode | 'WATCH_LOST', reason = ''): void {
    if (!call.open) return;
    this.#hasGivenUp = true;
    this.#ledger.fail(call, code, reason);
    const { unit } = call;
    const connection = unit?.connection ?? null;
    if (call.ask.type !== 'watch' || connection === null) return;
    const requestId = connection.idOf(unit!);
    this.#port.send(connection.id, { type: 'cancel', requestId });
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

/** Whether this member, and no other, tells clients to use this address. */
function isOwnAddress(address: string, { id, configuration }: MemberStatus): boolean {
  const owners = configuration.members.filter(({ clientAddress }) => clientAddress === address);
  return owners.length === 1 && owners[0]!.id === id;
}

function knowsNoLeader(status: unknown): boolean {
  return (status as Partial<MemberStatus> | null)?.leader === 0;
}

function isSessionId(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}
