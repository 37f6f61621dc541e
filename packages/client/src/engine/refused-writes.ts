/**
 * Paces the retries of writes that were refused because the leader's queue was full. Each retry
 * uploads its value again, so it waits until earlier writes of this client have left that queue.
 * Other calls continue meanwhile.
 */
import type { Connection } from './connection.ts';
import { Fifo } from './fifo.ts';
import type { Unit } from './unit.ts';

/** A request below this size is cheap to repeat, so it is retried after the usual backoff. */
const MIN_BYTES = 1024;
/** Each successful write releases this many retries, so retries speed up as the queue drains. */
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
  /** Whether the latest refused request was a large write that found the leader's queue full. */
  isLeaderBusy = false;
  #allowed = 0;

  /**
   * Holds back a write that was refused by a full queue, provided that another write is in flight
   * whose reply can trigger the retry. Returns whether the write was held back.
   */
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
