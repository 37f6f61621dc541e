/**
 * One connection: its open requests, its credits, and whether the member still responds. It makes
 * no decisions about calls. Every member answers a Status request by itself, so one is sent after a
 * short silence (a probe). A member that does not answer it soon is silent: it may be slow or gone,
 * so the connection stays open while other members are asked. If it remains silent, the connection
 * is closed.
 */
import type { Unit } from './unit.ts';

export interface ConnectionTimeouts {
  /** Time until the welcome, ms. */
  readonly dial: number;
  /**
   * ms. A member that sends nothing for half of this time is silent, and after three times this
   * value its connection is closed.
   */
  readonly silence: number;
}

/**
 * If only watches are open, silence is normal: the probe is sent after this many times `silence`.
 */
const WATCHING_FACTOR = 2;
/**
 * A large request takes time to arrive. This is the assumed minimum bandwidth, bytes per
 * millisecond.
 */
const SLOWEST_LINK = 4096;

export class Connection {
  readonly id: number;
  readonly address: string;
  readonly startedAt: number;
  state: 'dialing' | 'greeting' | 'ready' | 'closed' = 'dialing';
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
   * The time when the member was last heard while requests were open, or when the connection was
   * last idle.
   */
  quietSince: number;
  /** Not heard for too long, but not closed yet. */
  isSilent = false;
  #probedAt = -1;
  /** Bytes sent since the member was last heard. */
  #unheardBytes = 0;
  #nextRequestId = 1;
  #watches = 0;

  constructor(id: number, address: string, at: number) {
    this.id = id;
    this.address = address;
    this.startedAt = at;
    this.quietSince = at;
  }

  get hasCredit(): boolean {
    return this.used < this.credits;
  }

  /** 0: silent; 1: it may answer; 2: it is connected. */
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
    this.#probedAt = -1;
    this.#unheardBytes = 0;
  }

  sent(bytes: number): void {
    this.#unheardBytes += bytes;
  }

  /** Uses a credit, and returns the request's id. */
  begin(at: number, unit: Unit): number {
    if (this.open.size === 0) this.heard(at);
    const requestId = this.#nextRequestId++;
    this.open.set(requestId, unit);
    unit.connection = this;
    this.used += 1;
    return requestId;
  }

  /** The first event of a watch arrived, which returns its credit. */
  watching(unit: Unit): void {
    unit.isWatching = true;
    this.used -= 1;
    this.#watches += 1;
  }

  /** Undefined: no such request is open here. */
  end(requestId: number): Unit | undefined {
    const unit = this.open.get(requestId);
    if (unit === undefined) return undefined;
    this.open.delete(requestId);
    if (unit.connection === this) unit.connection = null;
    if (unit.isWatching) this.#watches -= 1;
    else this.used -= 1;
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

  /** 0: it is not open here. */
  idOf(unit: Unit): number {
    for (const [requestId, open] of this.open) if (open === unit) return requestId;
    return 0;
  }

  /** The time of the next `check`, ms; Infinity: never. */
  deadline({ dial, silence }: ConnectionTimeouts): number {
    const short = Math.ceil(silence / 4);
    if (this.state !== 'ready') return this.startedAt + (this.isSilent ? dial : 2 * short);
    if (this.open.size === 0) return Infinity;
    const transfer = Math.floor(this.#unheardBytes / SLOWEST_LINK);
    if (this.#probedAt < 0) {
      const isWatching = this.open.size === this.#watches;
      return this.quietSince + transfer + (isWatching ? WATCHING_FACTOR * silence : short);
    }
    if (!this.isSilent) return this.#probedAt + transfer + short;
    return transfer + Math.max(this.quietSince + 3 * silence, this.#probedAt + 2 * silence);
  }

  /**
   * `probe`: send a Status request. `silent`: ask other members too. `dead`: close it. Each is
   * returned once.
   */
  check(at: number, patience: ConnectionTimeouts): 'fine' | 'probe' | 'silent' | 'dead' {
    if (at < this.deadline(patience)) return 'fine';
    if (this.isSilent) return 'dead';
    if (this.state !== 'ready' || this.#probedAt >= 0) {
      this.isSilent = true;
      return 'silent';
    }
    this.#probedAt = at;
    return 'probe';
  }
}
