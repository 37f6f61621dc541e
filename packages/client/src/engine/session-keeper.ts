/**
 * The client's current session for writes. It is opened when first needed, kept alive while in use,
 * and replaced when it has expired. An idle one is closed, since thousands of idle clients would
 * otherwise write keep-alives to the log all day. The engine decides which write uses which
 * session.
 */
import { Session } from './session.ts';
import { Unit } from './unit.ts';

/** A session is closed after this many timeouts without a write. */
const IDLE_TIMEOUTS = 5;

/** A large result counts towards the state's limit until a request confirms it. In ms. */
const CONFIRM_AFTER = 100;

export class SessionKeeper {
  /**
   * The session timeout in ms of cluster time. If null, there are no sessions, and unknown outcomes
   * stay unknown.
   */
  readonly timeout: number | null;
  /** Time limit for the answer to OpenSession, ms. */
  readonly #openTimeout: number;
  readonly #window: number | undefined;
  /** The open session, according to the last answers. */
  session: Session | null = null;
  #opening: Unit | null = null;
  /** The deadline of the current OpenSession request, or Infinity. */
  #overdueAt = Infinity;
  #keepingAlive: Unit | null = null;
  /** After a failed keep-alive, the next one is not sent before this time. */
  #notBefore = 0;
  /** A session last confirmed before this time may have expired while the client was suspended. */
  #trustedFrom = -Infinity;

  constructor(timeout: number | null, openTimeout: number, window?: number) {
    this.timeout = timeout;
    this.#openTimeout = openTimeout;
    this.#window = window;
  }

  /** Creates the request that opens a session. Returns null if one is already in progress. */
  open(at: number): Unit | null {
    if (this.#opening !== null) return null;
    this.#overdueAt = at + this.#openTimeout;
    this.#opening = new Unit('open session', []);
    this.#opening.session = new Session(this.timeout!, this.#window);
    return this.#opening;
  }

  /** Adopts the first session that the cluster opens, even if its request had been abandoned. */
  opened(at: number, unit: Unit, id: number): void {
    const session = unit.session!;
    const isRecent = unit === this.#opening || at - unit.firstSentAt < session.timeout / 2;
    this.notOpened(unit);
    if (this.session !== null || !isRecent || unit.firstSentAt < this.#trustedFrom) return;
    this.session = session;
    session.id = id;
    session.touch(at, unit.firstSentAt);
    session.usedAt = at;
  }

  /**
   * Handles a pause of `length` ms in which the client did not run; its clock did not count
   * `missed` ms of them. If the session was last confirmed more than half its timeout ago, it may
   * expire soon or have expired, so new writes get a new session. A write that was retried on an
   * expired session would end with an unknown outcome.
   */
  onGap(at: number, length: number, missed: number): void {
    const { timeout, session } = this;
    if (timeout === null || length <= timeout / 10) return;
    this.#trustedFrom = Math.max(this.#trustedFrom, at + Math.min(0, missed - timeout / 2));
    if (session !== null && session.aliveAt < this.#trustedFrom) this.retire();
  }

  /**
   * From now on, the session only retries writes of unknown outcome. Other writes use a new
   * session.
   */
  retire(): void {
    if (this.session !== null) this.session.isRetired = true;
    this.session = null;
    this.#keepingAlive = null;
  }

  /** Ends the attempt to open a session. If one was opened anyway, it expires by itself. */
  notOpened(unit: Unit): void {
    if (unit !== this.#opening) return;
    this.#opening = null;
    this.#overdueAt = Infinity;
  }

  /** When to call `overdue` next; Infinity if never. */
  get overdueAt(): number {
    return this.#overdueAt;
  }

  /**
   * Returns the request that was not answered in time, once. Every write waits for it, so another
   * one replaces it.
   */
  overdue(at: number): Unit | null {
    const unit = this.#opening;
    if (unit === null || at < this.#overdueAt) return null;
    this.notOpened(unit);
    return unit;
  }

  expired(session: Session): void {
    session.isExpired = true;
    if (session === this.session) this.session = null;
  }

  /** When the next keep-alive is due; Infinity if none is. */
  get dueAt(): number {
    if (this.session === null || this.#keepingAlive !== null) return Infinity;
    const { touchedAt, timeout, largeResultAt } = this.session;
    const dueAt = Math.min(touchedAt + Math.floor(timeout / 3), largeResultAt + CONFIRM_AFTER);
    return Math.max(dueAt, this.#notBefore);
  }

  /**
   * The request that is due now: an empty batch, or the end of the session if it was unused for
   * long.
   */
  due(at: number): Unit | null {
    const session = this.session;
    if (session === null || at < this.dueAt) return null;
    if (!session.hasIncomplete && at - session.usedAt >= IDLE_TIMEOUTS * session.timeout) {
      return this.end();
    }
    return this.keepAlive();
  }

  /** Creates a keep-alive. Returns null without a session, or if one is in progress. */
  keepAlive(): Unit | null {
    const session = this.session;
    if (session === null || this.#keepingAlive !== null) return null;
    const unit = new Unit('keep alive', []);
    unit.session = session;
    unit.sequence = session.take();
    this.#keepingAlive = unit;
    return unit;
  }

  /**
   * Ends a keep-alive that was answered, refused or lost. It is not repeated; the next one is sent
   * when it is due.
   */
  keptAlive(at: number, unit: Unit, isTouched: boolean): void {
    const session = unit.session!;
    session.complete(unit.sequence);
    if (unit === this.#keepingAlive) this.#keepingAlive = null;
    if (isTouched) session.touch(at, unit.firstSentAt);
    else this.#notBefore = at + Math.ceil(session.timeout / 30);
  }

  /** Creates the request that closes the session. Returns null if there is none. */
  end(): Unit | null {
    if (this.session === null) return null;
    const unit = new Unit('close session', []);
    unit.session = this.session;
    this.session = null;
    return unit;
  }
}
