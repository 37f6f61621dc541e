/**
 * Open reads (dissertation 6.4). First the core finds an index that covers everything acknowledged
 * before the read began. The read then waits until the state machine has applied that index, and is
 * answered at once, unless it is deferred (deferred-reads.ts).
 */
import type { Index } from '../../../core/src/index.ts';
import type { ReadMode } from '../contract/ports.ts';
import type { ReplyRoom } from '../contract/request.ts';

/** The query that requests the whole state. */
export const WHOLE_STATE: unique symbol = Symbol('the whole state');

export interface OpenRead {
  readonly requestId: number;
  readonly mode: ReadMode;
  /** A query for the state machine, or WHOLE_STATE. */
  readonly query: unknown;
  readonly connection: ReplyRoom | undefined;
  wasDeferred?: true;
  /** The index to wait for; 0 until the core has found it. */
  readIndex: Index;
  /** True once it has waited for an entry that brings cluster time up to date. */
  hasTicked?: true;
  /** With tables: the local time at which the read became ready to run. */
  dueSince?: number | undefined;
}

const NONE: readonly OpenRead[] = [];

/** The lowest request id, or Infinity. */
export const oldest = (reads: readonly OpenRead[]): number =>
  reads.reduce((least, { requestId }) => Math.min(least, requestId), Infinity);

export class Reads {
  /** Reads that wait for the core, by their id in the core. */
  readonly #asked = new Map<number, OpenRead[]>();
  /** The reads of the latest request to the core, until the core can have seen that request. */
  #batch: OpenRead[] | null = null;
  /** Reads that have their index, in ascending order; the earlier read first among equals. */
  #waiting: OpenRead[] = [];

  /** Begins a batch, whose reads share the request `id` to the core. */
  ask(id: number, read: OpenRead): void {
    this.#batch = [read];
    this.#asked.set(id, this.#batch);
  }

  /** Returns false if the read needs a request of its own. */
  joinBatch(read: OpenRead): boolean {
    if (this.#batch === null || this.#batch[0]!.mode !== read.mode) return false;
    this.#batch.push(read);
    return true;
  }

  /** This must precede the core's step, whose index would be too old for a later read. */
  endBatch(): void {
    this.#batch = null;
  }

  /** Removes the reads that the core has finished, with any outcome. */
  take(id: number): readonly OpenRead[] {
    const reads = this.#asked.get(id)!;
    this.#asked.delete(id);
    return reads;
  }

  wait(read: OpenRead): void {
    const waiting = this.#waiting;
    let at = waiting.length;
    // Indexes nearly always arrive in order, so this loop rarely runs.
    while (at > 0 && waiting[at - 1]!.readIndex > read.readIndex) at -= 1;
    if (at === waiting.length) waiting.push(read);
    else waiting.splice(at, 0, read);
  }

  /** Removes and returns the reads that wait for more than `index`. */
  beyond(index: Index): readonly OpenRead[] {
    const waiting = this.#waiting;
    let at = waiting.length;
    while (at > 0 && waiting[at - 1]!.readIndex > index) at -= 1;
    return at === waiting.length ? NONE : waiting.splice(at);
  }

  /** The lowest request id among the reads that can be answered at `applied`, or Infinity. */
  oldestDue(applied: Index): number {
    return oldest(this.#waiting.filter(({ readIndex }) => readIndex <= applied));
  }

  hasDue(applied: Index): boolean {
    return this.#waiting.length > 0 && this.#waiting[0]!.readIndex <= applied;
  }

  /** Removes and returns the next read that can be answered at `applied`, if any. */
  next(applied: Index): OpenRead | undefined {
    return this.hasDue(applied) ? this.#waiting.shift() : undefined;
  }

  /** Removes and returns all reads that can be answered at `applied`. */
  takeDue(applied: Index): OpenRead[] {
    const later = [...this.beyond(applied)];
    const due = this.#waiting;
    this.#waiting = later;
    return due;
  }

  putBack(due: OpenRead[]): void {
    this.#waiting = due.sort((one, other) => one.readIndex - other.readIndex).concat(this.#waiting);
  }
}
