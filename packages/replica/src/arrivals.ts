import type { Arriving, MemberId, Raft, Term } from '../../core/src/index.ts';
import { ArrivalMeter } from './arrival-meter.ts';

/**
 * The longest time between two receipts, in ms. A sender reconnects after two seconds of silence.
 */
const MAX_INTERVAL = 250;

interface Unfinished {
  readonly meter: ArrivalMeter;
  /** See `Arriving.ledTerm`. */
  readonly led: { readonly ledTerm: Term } | null;
}

/**
 * Measures each peer's partly received message, and decides when to report progress to the core.
 */
export class Arrivals {
  readonly #messages = new Map<MemberId, Unfinished>();
  readonly #raft: Pick<Raft, 'leader' | 'currentTerm'>;
  readonly #interval: number;

  constructor(raft: Pick<Raft, 'leader' | 'currentTerm'>, heartbeatInterval: number) {
    this.#raft = raft;
    this.#interval = Math.min(MAX_INTERVAL, Math.ceil(heartbeatInterval / 2));
  }

  /** Returns the input for the core, or null if none is due. */
  note(at: number, from: MemberId, bytes: number): Arriving | null {
    let message = this.#messages.get(from);
    if (message === undefined) {
      const { leader, currentTerm } = this.#raft;
      message = {
        meter: new ArrivalMeter(),
        led: leader === from ? { ledTerm: currentTerm } : null,
      };
      this.#messages.set(from, message);
    }
    const rate = message.meter.measure(at, bytes, this.#interval);
    return rate === 0 ? null : { type: 'Arriving', at, from, rate, ...message.led };
  }

  /** Notes that the peer's message is complete, or that its connection has closed. */
  end(from: MemberId): void {
    if (this.#messages.size > 0) this.#messages.delete(from);
  }
}
