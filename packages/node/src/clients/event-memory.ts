/**
 * Accounts for the memory of the watch events queued for all clients of a member. A value is
 * encoded and counted once, however many clients watch it. Above the budget, the connections that
 * are furthest behind lose their watches.
 */
import { CodecError } from '../../../codec/src/index.ts';
import { encodeEventValue } from '../../../wire/src/index.ts';
import type { Clock } from '../runtime/clock.ts';

export interface EventValue {
  readonly bytes: Uint8Array;
  readonly size: number;
  /** The number of queued events that refer to this value. */
  holders: number;
}

export interface Watcher {
  /** The size of the events that `loseWatches` would drop. */
  readonly eventBytes: number;
  loseWatches(): void;
}

/** The memory that a queued event uses in addition to its value, in bytes. */
const OVERHEAD = 96;
/**
 * How many encoded values are cached. A change of the built-in store is sent in two forms: with and
 * without the previous value.
 */
const RECENT_VALUES = 2;
const FORGET_AFTER_MS = 1000;
/** A value or a backlog of up to this many bytes never causes a watch to be ended. */
const SMALL = 4096;

export class EventMemory {
  bytes = 0;
  readonly #budget: number;
  readonly #clock: Clock;
  readonly #areValuesImmutable: boolean;
  readonly #behind = new Set<Watcher>();
  #recent: { source: unknown; readonly value: EventValue }[] = [];
  #willForget = false;

  /**
   * If `areValuesImmutable`, an object that was just encoded is not encoded again. That is unsafe
   * for a user's state machine class, which may mutate an object between two events.
   */
  constructor(budget: number, clock: Clock, areValuesImmutable: boolean) {
    this.#budget = budget;
    this.#clock = clock;
    this.#areValuesImmutable = areValuesImmutable;
  }

  /** Returns null if the value cannot be encoded, or is too large for a frame. */
  encode(source: unknown): EventValue | null {
    if (this.#areValuesImmutable) {
      for (const recent of this.#recent) if (recent.source === source) return recent.value;
    }
    try {
      const bytes = encodeEventValue(source);
      return bytes && this.#share(source, bytes);
    } catch (thrown) {
      if (thrown instanceof CodecError) return null;
      throw thrown;
    }
  }

  /**
   * Counts a queued event and its value as memory in use. Returns false instead if the value is new
   * and large, has to wait, and the budget is already exceeded.
   */
  hold(value: EventValue, leavesAtOnce: boolean): boolean {
    if (value.holders === 0) {
      if (this.bytes > this.#budget && value.size > SMALL && !leavesAtOnce) return false;
      this.bytes += value.size;
    }
    value.holders += 1;
    this.bytes += OVERHEAD;
    return true;
  }

  release(value: EventValue): void {
    value.holders -= 1;
    this.bytes -= OVERHEAD + (value.holders === 0 ? value.size : 0);
  }

  /**
   * Call this after a connection has queued an event. If that exceeds the budget, watches are
   * ended, possibly those of another connection.
   */
  enforce(latest: Watcher): void {
    if (latest.eventBytes > SMALL) this.#behind.add(latest);
    if (this.bytes <= this.#budget) return;
    for (const watcher of [...this.#behind].sort((a, b) => b.eventBytes - a.eventBytes)) {
      this.#behind.delete(watcher);
      if (watcher.eventBytes > SMALL) watcher.loseWatches();
      if (this.bytes <= this.#budget) return;
    }
  }

  forget(watcher: Watcher): void {
    this.#behind.delete(watcher);
  }

  /**
   * Reuses a recent value with equal bytes. A live query notifies many subscribers in batches. It
   * runs again for each batch, and often produces the same bytes.
   */
  #share(source: unknown, bytes: Uint8Array): EventValue {
    if (bytes.length > SMALL) {
      this.#forgetValuesLater();
      const equal = this.#recent.find(({ value }) => Buffer.compare(value.bytes, bytes) === 0);
      if (equal !== undefined) {
        equal.source = source;
        return equal.value;
      }
    }
    const value: EventValue = { bytes, size: bytes.length, holders: 0 };
    if (this.#recent.push({ source, value }) > RECENT_VALUES) this.#recent.shift();
    return value;
  }

  #forgetValuesLater(): void {
    if (this.#willForget) return;
    this.#willForget = true;
    this.#clock.after(FORGET_AFTER_MS, () => {
      this.#willForget = false;
      this.#recent = [];
    });
  }
}
