import type { Arriving, MemberId } from 'seedraft/core';
import { ArrivalMeter } from './arrival-meter.ts';

/**
 * The longest time between two receipts, in ms. A sender reconnects after two seconds of silence.
 */
const MAX_INTERVAL = 250;

/** Measures the unfinished message of each peer, and decides when the core hears of it. */
export class Arrivals {
  readonly #meters = new Map<MemberId, ArrivalMeter>();
  readonly #interval: number;

  constructor(heartbeatInterval: number) {
    this.#interval = Math.min(MAX_INTERVAL, Math.ceil(heartbeatInterval / 2));
  }

  /** Returns the input for the core, or null if none is due. */
  note(at: number, from: MemberId, bytes: number): Arriving | null {
    let meter = this.#meters.get(from);
    if (meter === undefined) {
      meter = new ArrivalMeter();
      this.#meters.set(from, meter);
    }
    const rate = meter.measure(at, bytes, this.#interval);
    return rate === 0 ? null : { type: 'Arriving', at, from, rate };
  }

  /** Notes that the peer's message is complete, or that its connection has closed. */
  end(from: MemberId): void {
    if (this.#meters.size > 0) this.#meters.delete(from);
  }
}
