/**
 * Paces the retries of writes that were refused because the leader's queue was full. Each retry
 * uploads its value again, so it waits until earlier writes of this client have left that queue.
 * New writes of a similar size wait behind the refused ones, and other calls continue meanwhile.
 */
import { sizeOf } from './batching.ts';
import type { Connection } from './connection.ts';
import type { Unit } from './unit.ts';

/** A request below this size is cheap to repeat, so it is retried after the usual backoff. */
const MIN_BYTES = 1024;
/** The leader has one quota for entries up to this size, and another for larger ones. */
const MEDIUM_BYTES = 64 * 1024;
/** Each successful write releases this many retries, so retries speed up as the queue drains. */
const RETRIES_PER_SUCCESS = 2;
/** The next write may stay in the leader's queue this many times as long as the last one. */
const LATENCY_MARGIN = 1.2;

/** The writes that wait for one of the leader's quotas. */
interface Line {
  /** In the order of their calls. */
  units: Unit[];
  allowed: number;
  /** How long the leader took for the last write of this size that had waited, in ms. */
  latency: number;
}

function isPaced(unit: Unit): boolean {
  return unit.kind === 'write' && unit.bytes >= MIN_BYTES && !unit.isUrgent;
}

/** Whether a write is in flight whose reply can trigger a retry. */
export function hasOpenWrite({ open }: Connection): boolean {
  for (const unit of open.values()) if (isPaced(unit)) return true;
  return false;
}

export class RefusedWrites {
  /** Whether the latest refused request was a large write that found the leader's queue full. */
  isLeaderBusy = false;
  readonly #medium: Line = { units: [], allowed: 0, latency: 0 };
  readonly #large: Line = { units: [], allowed: 0, latency: 0 };

  /** One of the waiting writes, of the larger size if there is one. */
  get first(): Unit | undefined {
    return this.#large.units[0] ?? this.#medium.units[0];
  }

  #lineOf({ bytes }: Unit): Line {
    return bytes > MEDIUM_BYTES ? this.#large : this.#medium;
  }

  /** Holds back a write that was refused by a full queue. Returns whether it was held back. */
  hold(unit: Unit, code: string): boolean {
    this.isLeaderBusy = code === 'UNCOMMITTED_LIMIT' && isPaced(unit);
    if (this.isLeaderBusy) this.#insert(unit);
    return this.isLeaderBusy;
  }

  /** Holds back a new write if others of its size wait. Returns whether it was held back. */
  holdNew(unit: Unit): boolean {
    if (this.first === undefined) return false;
    unit.bytes = unit.calls.reduce((sum, call) => sum + sizeOf(call), 0);
    if (!isPaced(unit) || this.#lineOf(unit).units.length === 0) return false;
    this.#insert(unit);
    return true;
  }

  #insert(unit: Unit): void {
    const { units } = this.#lineOf(unit);
    units.splice(units.findLastIndex(({ place }) => place <= unit.place) + 1, 0, unit);
    unit.hasWaited = true;
  }

  onWritten(at: number, unit: Unit): void {
    if (this.first === undefined || !isPaced(unit)) return;
    const own = this.#lineOf(unit);
    if (unit.hasWaited) own.latency = at - unit.sentAt;
    for (const line of [this.#medium, this.#large]) {
      const allowed = line === own ? line.allowed + RETRIES_PER_SUCCESS : line.allowed || 1;
      line.allowed = Math.min(allowed, line.units.length);
    }
  }

  /** Takes the next write that may be retried now. */
  next(at: number, connection: Connection): Unit | undefined {
    if (this.first === undefined) return undefined;
    const lines = [this.#medium, this.#large].filter(({ units }) => units.length > 0);
    const released = lines.find(({ allowed }) => allowed > 0);
    if (released !== undefined) {
      released.allowed -= 1;
      return take(at, released);
    }
    if (hasOpenWrite(connection)) return undefined;
    // Each line gets a try, since only one of the leader's quotas may be full.
    if (lines.length > 1) this.#large.allowed = 1;
    return take(at, lines[0]!);
  }

  sweep(keep: (unit: Unit) => boolean): void {
    for (const line of [this.#medium, this.#large]) line.units = line.units.filter(keep);
  }
}

/**
 * Takes the oldest write that can still succeed before its timeout, or else the newest. Under a
 * lasting overload the oldest of all is about to time out, and so every write would.
 */
function take(at: number, line: Line): Unit {
  const { units, latency } = line;
  const isInTime = ({ calls }: Unit): boolean =>
    calls.some(({ deadline }) => deadline - at > LATENCY_MARGIN * latency);
  const [unit] = units.splice(units.findIndex(isInTime), 1);
  if (units.length === 0) line.latency = 0;
  return unit!;
}
