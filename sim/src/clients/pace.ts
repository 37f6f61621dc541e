/**
 * The schedule of clients: arrival times are drawn in advance around the planned rate, which faults
 * can change temporarily. Each client has one timer. Setting it again makes the old timer's token
 * stale.
 */

import { once } from '../engine/network.ts';
import type { Micros } from '../time/clock.ts';
import { type LatencyKnobs, sampleLatency } from '../time/latency.ts';
import type { Stream } from '../time/random.ts';

export interface PacedClient {
  readonly index: number;
  readonly arrival: Stream;
  nextArrival: Micros;
  /**
   * The period of an intermittent client, which is active only in the first third of it, at three
   * times the rate. Absent or 0 for a client that is always active.
   */
  readonly activityPeriod?: Micros;
  token: number;
}

/** The interface for setting timers. */
export interface Timers {
  readonly now: Micros;
  scheduleClient(client: number, at: Micros, token: number): void;
}

const PLANNED = 1_000_000;

export class Pace {
  readonly #timers: Timers;
  readonly #gap: LatencyKnobs;
  /** The current request rate, in ppm of the planned rate. */
  #rate = PLANNED;

  /** `rate` is the operations per second of all clients together. With 0, no client acts. */
  constructor(timers: Timers, clients: number, rate: number) {
    this.#timers = timers;
    const mean = rate > 0 ? Math.max(1, Math.floor((1_000_000 * clients) / rate)) : 0;
    this.#gap = { distribution: 'exponential', minimum: 0, mean };
  }

  /**
   * Waits for the next arrival, drawn from the last one; at rate 0 it waits for a change of the
   * rate.
   */
  awaitArrival(client: PacedClient): void {
    this.silence(client);
    if (this.#rate === 0) return;
    const { activityPeriod: visits = 0 } = client;
    const gap = this.#nextGap(client);
    client.nextArrival += visits === 0 ? gap : Math.ceil(gap / 3);
    const since = visits === 0 ? 0 : client.nextArrival % visits;
    if (since > visits / 3) client.nextArrival += visits - since;
    this.wakeAt(client, client.nextArrival);
  }

  /** Like `awaitArrival`, but drawn from the current time. */
  awaitFromNow(client: PacedClient): void {
    client.nextArrival = this.#timers.now;
    this.awaitArrival(client);
  }

  wakeAt(client: PacedClient, at: Micros): void {
    client.token += 1;
    this.#timers.scheduleClient(client.index, Math.max(at, this.#timers.now), client.token);
  }

  /** Makes the client's current timer stale. */
  silence(client: PacedClient): void {
    client.token += 1;
  }

  /**
   * Sets the rate, in ppm of the planned one, and reschedules the `idle` clients; returns a
   * function that restores the previous rate.
   */
  tune(ratePpm: number, idle: () => Iterable<PacedClient>): () => void {
    const before = this.#rate;
    const set = (rate: number): void => {
      this.#rate = rate;
      for (const client of idle()) this.awaitFromNow(client);
    };
    set(Math.max(0, Math.round(ratePpm)));
    return once(() => set(before));
  }

  /** Returns to the planned rate. */
  reset(): void {
    this.#rate = PLANNED;
  }

  #nextGap({ arrival }: PacedClient): Micros {
    const gap = Math.max(1, sampleLatency(this.#gap, arrival.uint32()));
    return this.#rate === PLANNED ? gap : Math.floor((gap * PLANNED) / this.#rate);
  }
}
