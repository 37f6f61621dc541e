/**
 * The sending end of a link with limited bandwidth. Messages wait in one queue, and leave it one
 * after the other, in slices. Each slice uses the bandwidth that is in force when it begins, so a
 * fault and its end also affect the messages that already wait.
 */

import type { Micros } from '../time/clock.ts';
import type { Flight, Link } from './link.ts';

/**
 * Messages are sent in time slices of at most this length. The receiver sees progress after each.
 */
export const SLICE: Micros = 20_000;

/** The most bytes that leave in one slice at `bandwidth` bits per second. */
export function sliceBytes(bandwidth: number): number {
  return Math.ceil((bandwidth * SLICE) / 8_000_000);
}

/** How long `bytes` take at `bandwidth` bits per second, rounded up. */
export function transmissionTime(bytes: number, bandwidth: number | undefined): Micros {
  return bandwidth === undefined ? 0 : Math.ceil((bytes * 8_000_000) / bandwidth);
}

/** What a transmitter needs from its network. */
export interface Medium {
  /**
   * Schedules a call of `Transmitter.onSliceEnd` at time `at`. Returns the token that the call will
   * pass, by which the transmitter recognises its current timer.
   */
  wakeAt(link: Link, at: Micros): Flight;
  /** The first `bytes` of the message have left the sender, and the others have not. */
  onPartSent(flight: Flight, bytes: number): void;
  /** The whole message has left the sender. */
  onSent(flight: Flight): void;
}

export class Transmitter {
  /** The bytes that have not left the sender yet. */
  backlog = 0;
  /** The total bytes and messages ever queued on this link. */
  bytes = 0;
  messages = 0;
  readonly #link: Link;
  readonly #medium: Medium;
  #queue: Flight[] = [];
  #head = 0;
  /** Of the message at the head of the queue: the bytes already sent, and those in this slice. */
  #sent = 0;
  #slice = 0;
  #token: Flight | null = null;

  constructor(link: Link, medium: Medium) {
    this.#link = link;
    this.#medium = medium;
  }

  push(flight: Flight, now: Micros): void {
    flight.queuedAt = now;
    this.#queue.push(flight);
    this.backlog += flight.size;
    this.bytes += flight.size;
    this.messages += 1;
    if (this.#token === null) this.#beginSlice(now);
  }

  /** Completes the current slice. Ignores the stale timer of a slice that `flush` has ended. */
  onSliceEnd(token: Flight, now: Micros): void {
    if (token !== this.#token) return;
    this.#token = null;
    const flight = this.#queue[this.#head]!;
    this.#sent += this.#slice;
    this.backlog -= this.#slice;
    if (this.#sent < flight.size) this.#medium.onPartSent(flight, this.#sent);
    else this.#finish(flight);
    if (this.backlog > 0) this.#beginSlice(now);
  }

  /** Sends all queued messages immediately, whatever the bandwidth. */
  flush(now: Micros): void {
    this.#token = null;
    this.backlog = 0;
    while (this.#head < this.#queue.length) {
      const flight = this.#queue[this.#head]!;
      if (this.#sent === 0) flight.waited = now - flight.queuedAt;
      this.#finish(flight);
    }
  }

  #beginSlice(now: Micros): void {
    const { bandwidth } = this.#link.knobs;
    if (bandwidth === undefined) {
      this.flush(now);
      return;
    }
    const flight = this.#queue[this.#head]!;
    if (this.#sent === 0) flight.waited = now - flight.queuedAt;
    this.#slice = Math.min(sliceBytes(bandwidth), flight.size - this.#sent);
    this.#token = this.#medium.wakeAt(this.#link, now + transmissionTime(this.#slice, bandwidth));
  }

  #finish(flight: Flight): void {
    this.#sent = 0;
    this.#head += 1;
    if (2 * this.#head >= this.#queue.length) {
      this.#queue = this.#queue.slice(this.#head);
      this.#head = 0;
    }
    this.#medium.onSent(flight);
  }
}
