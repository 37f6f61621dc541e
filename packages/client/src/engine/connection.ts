/**
 * One connection: its open requests, its credits, and whether the member still responds. It makes
 * no decisions about calls.
 *
 * After a short silence the client sends a probe: a Status request, which every member answers
 * locally. A member that does not answer it soon is *silent*. It may be slow or gone, so the
 * connection stays open, and late replies count, while other members are asked. If it remains
 * silent, the connection is closed, but not before the timeout of a call that needs this member.
 *
 * Bytes that move in either direction are a sign of life too, unless they only trickle.
 */
import type { Standing } from '../../../basics/src/index.ts';
import { aliveUntil } from '../../../wire/src/index.ts';
import type { Call } from './call.ts';
import { type Estimates, LARGE_BYTES, LinkMeter } from './link-meter.ts';
import type { Unit } from './unit.ts';

export interface ConnectionTimeouts {
  /** Time until the welcome, ms. */
  readonly dial: number;
  /**
   * A member that sends nothing for half this time (ms) is silent. After three times this value its
   * connection is closed.
   */
  readonly silence: number;
}

/**
 * If only watches are open, silence is normal: the probe is sent after this many times `silence`.
 */
const WATCHING_FACTOR = 2;
/**
 * One in this many flow-control credits is reserved for renewals of locks and sessions, and the
 * last credit for probes. Otherwise requests queued behind a large one could use up all credits:
 * locks would expire, and the member would seem unresponsive.
 */
const RESERVE = 16;
/**
 * A further 1/64 of the credits (slots for open requests) is reserved for commands. A member may
 * defer reads, which could otherwise occupy every slot.
 */
const FOR_COMMANDS = 64;

export class Connection {
  readonly id: number;
  readonly address: string;
  readonly startedAt: number;
  /**
   * How many ms the TCP and TLS handshakes took. The client waits that much longer for the member's
   * welcome frame.
   */
  openTime = 0;
  readonly meter: LinkMeter;
  /** The member's id, and the leader that it named last; 0 if unknown. */
  member = 0;
  leader = 0;
  leaderAddress = '';
  /** True if the address is not that of this member alone, as far as its status shows. */
  mayBeBalanced = false;
  state: 'dialing' | 'greeting' | 'ready' | 'closed' = 'dialing';
  /** A member is trusted unless `Identity.challenge` asks for its status first. */
  standing: Standing = 'own';
  /** Limit of open requests, and their current number. */
  credits = 0;
  used = 0;
  readonly open = new Map<number, Unit>();
  /** Requests for this specific member, which are submitted once it has sent its welcome. */
  readonly pinned: Unit[] = [];
  /**
   * Requests for any member skip this one until this time on the engine's clock, because it refused
   * one.
   */
  unfitUntil = 0;
  /**
   * When the member last sent something while requests were open, or when the connection was last
   * idle.
   */
  quietSince: number;
  /** True if the member has been unresponsive for too long, but the connection is still open. */
  isSilent = false;
  /**
   * The calls for which the connection was not closed. Later calls do not count, or a series of
   * them would keep a broken connection for ever.
   */
  #awaited: readonly Call[] = [];
  #probedAt = -1;
  #nextRequestId = 1;
  #watches = 0;
  #reads = 0;

  constructor(id: number, address: string, at: number, estimates: Estimates) {
    this.meter = new LinkMeter(estimates);
    this.id = id;
    this.address = address;
    this.startedAt = at;
    this.quietSince = at;
  }

  get hasCredit(): boolean {
    return this.used < this.credits - Math.floor(this.credits / RESERVE);
  }

  get hasReadCredit(): boolean {
    const { credits } = this;
    const reserved = Math.floor(credits / RESERVE) + Math.floor(credits / FOR_COMMANDS);
    return this.hasCredit && this.#reads < credits - reserved;
  }

  get hasUrgentCredit(): boolean {
    return this.used < this.credits - (this.credits >= RESERVE ? 1 : 0);
  }

  get mayProbe(): boolean {
    return this.used < this.credits;
  }

  get hasWatches(): boolean {
    return this.#watches > 0;
  }

  get isProbing(): boolean {
    for (const { kind } of this.open.values()) if (kind === 'probe') return true;
    return false;
  }

  /**
   * Whether the member belongs to the client's cluster, so that its leader hints can be followed.
   */
  get isTrusted(): boolean {
    return this.state === 'ready' && (this.standing === 'own' || this.standing === 'behind');
  }

  /** Ranks the connection: 0 if silent, 1 if still connecting, 2 if ready. */
  get fitness(): 0 | 1 | 2 {
    if (this.isSilent) return 0;
    return this.state === 'ready' ? 2 : 1;
  }

  /** Whether it can be closed without any effect. */
  get isIdle(): boolean {
    return this.open.size === 0 && this.pinned.length === 0;
  }

  heard(at: number): void {
    this.quietSince = at;
    this.isSilent = false;
    if (this.#awaited.length > 0) this.#awaited = [];
    this.#probedAt = -1;
    this.meter.onHeard();
  }

  /**
   * Counts bytes that have reached this client or the member as a sign that the member is alive.
   */
  moved(at: number, bytes: number): void {
    const until = aliveUntil(this.quietSince, bytes, at);
    if (until === at) {
      this.heard(at);
      return;
    }
    this.quietSince = until;
    if (this.#probedAt >= 0) this.#probedAt = aliveUntil(this.#probedAt, bytes, at);
  }

  /**
   * Whether the unanswered requests are so large that resending them could saturate a slow link.
   */
  get isLoaded(): boolean {
    let bytes = 0;
    for (const unit of this.open.values()) bytes += unit.bytes;
    return bytes > LARGE_BYTES;
  }

  /** Uses a credit, and returns the request's id. */
  begin(at: number, unit: Unit): number {
    if (this.open.size === 0 && this.state === 'ready') this.heard(at);
    const requestId = this.#nextRequestId++;
    this.open.set(requestId, unit);
    unit.connection = this;
    this.used += 1;
    if (unit.kind === 'query') this.#reads += 1;
    return requestId;
  }

  /** Marks a watch as started. Its first event returns its credit. */
  watching(unit: Unit): void {
    unit.isWatching = true;
    this.used -= 1;
    this.#watches += 1;
  }

  /** Ends a request and returns its unit, or undefined if it is not open here. */
  end(requestId: number): Unit | undefined {
    const unit = this.open.get(requestId);
    if (unit === undefined) return undefined;
    this.open.delete(requestId);
    if (unit.connection === this) unit.connection = null;
    if (unit.isWatching) this.#watches -= 1;
    else this.used -= 1;
    if (unit.kind === 'query') this.#reads -= 1;
    return unit;
  }

  /** Returns all open requests that were not submitted elsewhere since, in order of submission. */
  drop(): Unit[] {
    const units = [...this.open.values()].filter((unit) => unit.connection === this);
    this.open.clear();
    for (const unit of units) unit.connection = null;
    this.state = 'closed';
    return units;
  }

  /** Returns the unit's request id, or 0 if it is not open here. */
  idOf(unit: Unit): number {
    for (const [requestId, open] of this.open) if (open === unit) return requestId;
    return 0;
  }

  /** When to call `check` next, in ms; Infinity if never. */
  deadline({ dial, silence }: ConnectionTimeouts): number {
    if (this.#awaited.length > 0) {
      return this.#awaited.reduce((last, call) => Math.max(last, call.open ? call.deadline : 0), 0);
    }
    const short = Math.ceil(silence / 4);
    const { meter } = this;
    if (this.state !== 'ready') {
      const usual = Math.min(meter.dialTime(), dial);
      return (
        this.startedAt +
        (this.isSilent ? Math.max(dial, 2 * usual, 2 * this.openTime) : Math.max(2 * short, usual))
      );
    }
    if (this.open.size === 0) return Infinity;
    const transfer = meter.transferTime(short, this.isSilent);
    const reply = Math.max(short, meter.replyTime(silence));
    if (this.#probedAt < 0) {
      const isWatching = this.open.size === this.#watches;
      // Probe later on a high-latency link. Otherwise the wait for one probe's reply would count as
      // silence and trigger the next probe, endlessly.
      const quiet = reply > 3 * short ? Math.max(short, silence - short) : short;
      return this.quietSince + transfer + (isWatching ? WATCHING_FACTOR * silence : quiet);
    }
    if (!this.isSilent) return this.#probedAt + transfer + reply;
    return transfer + Math.max(this.quietSince + 3 * silence, this.#probedAt + 2 * silence);
  }

  /**
   * Returns what to do now, each verdict once: on `probe` send a Status request, on `silent` ask
   * other members too, on `overdue` end the watches, and on `dead` close the connection.
   */
  check(
    at: number,
    timeouts: ConnectionTimeouts,
  ): 'fine' | 'probe' | 'silent' | 'overdue' | 'dead' {
    if (at < this.deadline(timeouts)) return 'fine';
    if (this.isSilent) {
      const units = this.#awaited.length > 0 ? [] : [...this.open.values(), ...this.pinned];
      this.#awaited = units.filter((unit) => unit.isBound).flatMap((unit) => unit.calls);
      return this.#awaited.length > 0 ? 'overdue' : 'dead';
    }
    if (this.state !== 'ready' || this.#probedAt >= 0) {
      this.isSilent = true;
      return 'silent';
    }
    this.#probedAt = at;
    return 'probe';
  }
}
