/**
 * Paces the retries of writes for which the leader's queue had no room. Each retry uploads its value
 * again. So they wait until earlier writes of this client leave that queue, and other calls go on.
 */
import type { Connection } from './connection.ts';
import { Fifo } from './fifo.ts';
import type { Unit } from './unit.ts';

/** A smaller request costs little to repeat, and is retried after the usual backoff. */
const MIN_BYTES = 1024;
/** Each success allows this many retries, so that they speed up once there is room. */
const RETRIES_PER_SUCCESS = 2;

function isPaced(unit: Unit): boolean {
  return unit.kind === 'write' && unit.bytes >= MIN_BYTES && !unit.isUrgent;
}

function hasOpenWrite({ open }: Connection): boolean {
  for (const unit of open.values()) if (isPaced(unit)) return true;
  return false;
}

export class RefusedWrites {
  readonly waiting = new Fifo<Unit>();
  /** Whether the latest refusal was that of a value for which the queue had no room. */
  isLeaderBusy = false;
  #allowed = 0;

  /** Keeps a write that was refused for lack of room, if it can wait for another one's answer. */
  hold(unit: Unit, code: string, connection: Connection): boolean {
    this.isLeaderBusy = code === 'UNCOMMITTED_LIMIT' && isPaced(unit);
    if (!this.isLeaderBusy || !hasOpenWrite(connection)) return false;
    this.waiting.push(unit);
    return true;
  }

  onWritten(unit: Unit): void {
    if (this.waiting.length === 0 || !isPaced(unit)) return;
    this.#allowed = Math.min(this.#allowed + RETRIES_PER_SUCCESS, this.waiting.length);
  }

  /** Takes the next write that may be retried now. */
  next(connection: Connection): Unit | undefined {
    if (this.waiting.length === 0) return undefined;
    if (this.#allowed > 0) this.#allowed -= 1;
    else if (hasOpenWrite(connection)) return undefined;
    return this.waiting.shift();
  }
}
