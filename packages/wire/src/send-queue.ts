/**
 * Orders what a member sends to one client. Events are passed to flow control one at a time, so
 * that queued events can still be dropped, and queued results of live queries replaced.
 *
 * A client discards a live result whose index is below that of its last answered command. So the
 * reply to a command must not overtake a result that is already being sent. It may overtake queued
 * results, because those get their index only when they are sent.
 */
import type { ClientReply } from '../../replica/src/index.ts';
import type { RequestFrame } from './client.ts';
import { type Flow, laneOf, type Progress } from './client-flow.ts';

/** A connection whose frames have the type `T`, and whose events have values of the type `V`. */
interface SendPort<T, V> {
  sizeOf(frame: T): number;
  eventFrame(requestId: number, index: number, value: V): T;
  /**
   * Returns the member's applied index if this live query's latest result is still up to date.
   * Otherwise returns 0.
   */
  currentIndex(requestId: number): number;
  /** Called once for each event, when it is written, replaced or dropped. */
  release?(value: V): void;
}

/**
 * The kind of a reply decides whether it must stay in order with the results of live queries. A
 * reply of the kind `result` is itself the first answer to a live query.
 */
export type ReplyKind = 'command' | 'result' | 'other';

export function replyKindOf(request: RequestFrame['request']): ReplyKind {
  if (request.type === 'Command') return 'command';
  // An empty batch renews a session.
  if (request.type === 'Batch') return request.commands.length > 0 ? 'command' : 'other';
  return request.type === 'Query' && 'after' in Object(request.query) ? 'result' : 'other';
}

/**
 * A queued event (`value`), or the reply that ends a watch (`end`). If `value` and `end` are both
 * null, the event was dropped.
 */
interface Queued<T, V> {
  readonly requestId: number;
  index: number;
  value: V | null;
  readonly end: T | null;
  next: Queued<T, V> | null;
}

interface Result {
  readonly index: number;
}

interface Leaving extends Result {
  readonly progress: Progress;
}

interface HeldReply<T> {
  readonly frame: T;
  readonly index: number;
  /**
   * The sequence number of the last live query result that may have to be sent before this reply.
   */
  readonly lastResult: number;
}

/**
 * The reply to a command may be held back until a live query's first answer has been sent. It is
 * not held back if more than this many bytes of replies were queued ahead of that answer.
 */
const MAX_AHEAD = 64 * 1024;

export class SendQueue<T, V extends { readonly size: number }> {
  /** The total size of the events whose sending has not started. */
  eventBytes = 0;
  readonly #flow: Flow<T>;
  readonly #port: SendPort<T, V>;
  readonly #isLive: boolean;
  #first: Queued<T, V> | null = null;
  #last: Queued<T, V> | null = null;
  /** The waiting result of each live query, by its request id. */
  readonly #results = new Map<number, Queued<T, V>>();
  #event: (Leaving & { readonly value: V | null }) | null = null;
  /** The sequence number of the frame in `#event`. */
  #eventNumber = 0;
  #read: Leaving | null = null;
  readonly #held: HeldReply<T>[] = [];
  #heldBytes = 0;

  /**
   * Set `isLive` if every watch is a live query, which sends a new result whenever its data
   * changes. This is the case for applications that are built on tables.
   */
  constructor(flow: Flow<T>, port: SendPort<T, V>, isLive: boolean) {
    this.#flow = flow;
    this.#port = port;
    this.#isLive = isLive;
  }

  /** The bytes of replies that are not written yet. */
  get replyBytes(): number {
    return this.#flow.backlog - unwritten(this.#event) + this.#heldBytes;
  }

  reply(frame: T, reply: ClientReply, kind: ReplyKind): void {
    if (!this.#isLive || kind === 'other' || reply.type !== 'Ok') this.#sendReply(frame);
    else if (kind === 'command') {
      // The reply may have to wait for two live query results: the one being sent, and the next
      // one. The next one may also have been computed before this command was applied.
      const held = { frame, index: reply.index, lastResult: this.#eventNumber + 1 };
      this.#sendOrHold(held, this.#event, this.#eventNumber);
    } else {
      const isNext = unwritten(this.#read) === 0 && this.replyBytes <= MAX_AHEAD;
      const progress = this.#sendReply(frame);
      if (isNext) this.#read = progress && { progress, index: reply.index };
    }
  }

  /**
   * Queues an event. A new live result replaces the query's queued result at the same position, so
   * that frequent changes starve no query.
   */
  event(requestId: number, index: number, value: V): void {
    if (this.#event === null) {
      this.#begin(this.#port.eventFrame(requestId, index, value), index, value);
      return;
    }
    const queued = this.#results.get(requestId) ?? this.#append(requestId, null);
    this.#drop(queued);
    queued.index = index;
    queued.value = value;
    this.eventBytes += value.size;
    if (this.#isLive) this.#results.set(requestId, queued);
  }

  /** Sends the reply that ends a watch, after that watch's queued events. */
  end(requestId: number, frame: T): void {
    const result = this.#results.get(requestId);
    if (result !== undefined) this.#drop(result);
    this.#append(requestId, frame);
    this.#heldBytes += this.#port.sizeOf(frame);
    this.advance();
  }

  /** Drops the queued events. The caller must end all watches, since they now have a gap. */
  dropEvents(): void {
    let queued = this.#first;
    this.#first = null;
    this.#last = null;
    for (; queued !== null; queued = queued.next) {
      if (queued.end === null) this.#drop(queued);
      else this.#append(queued.requestId, queued.end);
    }
  }

  /**
   * Continues sending. Call this after flow control has handled a receipt, in which the client
   * acknowledges bytes.
   */
  advance(): void {
    if (unwritten(this.#read) === 0) this.#read = null;
    while (unwritten(this.#event) === 0) {
      this.#endEvent();
      const queued = this.#first;
      if (queued === null) break;
      this.#first = queued.next;
      if (queued.next === null) this.#last = null;
      this.#beginQueued(queued);
    }
    this.#releaseReplies(this.#event, this.#eventNumber);
  }

  /** Writes all queued frames. Call this before closing the connection. */
  flush(): void {
    do {
      this.#flow.flush();
      this.advance();
    } while (this.#flow.backlog > 0);
  }

  /** Releases all events, because the connection has ended. */
  close(): void {
    this.dropEvents();
    this.#endEvent();
  }

  #sendReply(frame: T): Progress | null {
    const size = this.#port.sizeOf(frame);
    return this.#flow.send(frame, size, laneOf(size, false));
  }

  /**
   * `result` is the live query result that is being sent, or is about to be. Sends each held reply
   * that no longer has to wait, and keeps holding the others.
   */
  #releaseReplies(result: Result | null, number: number): void {
    if (this.#held.length === 0) return;
    for (const held of this.#held.splice(0)) {
      this.#heldBytes -= this.#port.sizeOf(held.frame);
      this.#sendOrHold(held, result, number);
    }
  }

  #sendOrHold(reply: HeldReply<T>, result: Result | null, number: number): void {
    const event = number <= reply.lastResult ? result : null;
    if (isOutdatedBy(event, reply.index) || isOutdatedBy(this.#read, reply.index)) {
      this.#held.push(reply);
      this.#heldBytes += this.#port.sizeOf(reply.frame);
    } else this.#sendReply(reply.frame);
  }

  #append(requestId: number, end: T | null): Queued<T, V> {
    const queued: Queued<T, V> = { requestId, index: 0, value: null, end, next: null };
    if (this.#last === null) this.#first = queued;
    else this.#last.next = queued;
    this.#last = queued;
    return queued;
  }

  #drop(queued: Queued<T, V>): void {
    if (queued.value === null) return;
    this.eventBytes -= queued.value.size;
    this.#results.delete(queued.requestId);
    this.#port.release?.(queued.value);
    queued.value = null;
  }

  #beginQueued({ requestId, index, value, end }: Queued<T, V>): void {
    if (end !== null) {
      this.#heldBytes -= this.#port.sizeOf(end);
      this.#begin(end, Infinity, null);
    } else if (value !== null) {
      this.eventBytes -= value.size;
      this.#results.delete(requestId);
      const current = this.#isLive ? Math.max(index, this.#port.currentIndex(requestId)) : index;
      this.#releaseReplies({ index: current }, this.#eventNumber + 1);
      this.#begin(this.#port.eventFrame(requestId, current, value), current, value);
    }
  }

  #begin(frame: T, index: number, value: V | null): void {
    const size = this.#port.sizeOf(frame);
    const progress = this.#flow.send(frame, size, laneOf(size, true));
    if (progress !== null) {
      this.#event = { progress, index, value };
      this.#eventNumber += 1;
    } else if (value !== null) this.#port.release?.(value);
  }

  #endEvent(): void {
    if (this.#event?.value) this.#port.release?.(this.#event.value);
    this.#event = null;
  }
}

function unwritten(leaving: Leaving | null): number {
  return leaving === null ? 0 : leaving.progress.size - leaving.progress.written;
}

function isOutdatedBy(leaving: Result | null, index: number): boolean {
  return leaving !== null && leaving.index < index;
}
