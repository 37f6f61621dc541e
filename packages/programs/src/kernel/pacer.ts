/**
 * TCP on links with limited bandwidth. The engine's transmitter lets segments leave at the link's
 * rate. The pacer keeps its queue short, as Linux does: bytes wait in their connection's buffer,
 * and the connections to one peer take turns. So a full queue blocks writers and loses nothing.
 */
import type { Micros } from '../../../../sim/src/index.ts';
import { type Link, SLICE, sliceBytes, transmissionTime } from '../../../../sim/src/index.ts';
import type { Timers } from './timers.ts';

/** The size of a connection's buffers, in each direction. */
export const BUFFER_BYTES = 256 * 1024;
/** Linux lets a receive buffer grow to this size. */
const MAX_RECEIVE_BYTES = 6 * 1024 * 1024;
/**
 * How much sending time the link's queue may hold, in units of SLICE. Two are enough to keep the
 * link busy until the pacer refills the queue.
 */
const QUEUED_SLICES = 2;

export interface PacerHost {
  readonly id: number;
  readonly timers: Timers;
  /** Returns undefined for loopback traffic and for an unknown address. */
  link(from: number, to: number): Link | undefined;
}

interface Sender {
  /** Called when it is this connection's turn to send as many bytes as the pacer allows. */
  takeTurn(): void;
}

/** Paces all connections of one host to one peer. */
export class Pacer {
  readonly #timers: Timers;
  readonly #outgoing: Link | undefined;
  readonly #incoming: Link | undefined;
  /** The senders that wait for the link, in the order of their turns. */
  readonly #waiting = new Set<Sender>();
  /** How many more bytes the sender whose turn it is may send, or null between turns. */
  #turnBytes: number | null = null;
  #hasTimer = false;

  constructor(host: PacerHost, peer: number) {
    this.#timers = host.timers;
    this.#outgoing = host.link(host.id, peer);
    this.#incoming = host.link(peer, host.id);
  }

  /** The bits per second to the peer, or undefined without a limit. */
  get bandwidth(): number | undefined {
    return this.#outgoing?.knobs.bandwidth;
  }

  /** Whether either direction has a limit. */
  get isLimited(): boolean {
    return (this.bandwidth ?? this.#incoming?.knobs.bandwidth) !== undefined;
  }

  /** How long a segment that is sent now waits in the link's queue. */
  get queueTime(): Micros {
    return queueTimeOf(this.#outgoing);
  }

  /** The bytes that the host accepts from a program before they can be sent. */
  get sendBufferBytes(): number {
    if (this.bandwidth === undefined) return BUFFER_BYTES;
    return this.#outgoing!.knobs.queueBytes ?? BUFFER_BYTES;
  }

  /**
   * The receive buffer grows with the bandwidth-delay product, so that it never limits the rate.
   */
  get receiveBufferBytes(): number {
    const bandwidth = this.#incoming?.knobs.bandwidth;
    if (bandwidth === undefined) return BUFFER_BYTES;
    const inFlight = Math.ceil((bandwidth / 8000) * this.roundTripMs);
    return Math.min(MAX_RECEIVE_BYTES, BUFFER_BYTES + inFlight);
  }

  /**
   * A generous estimate of the round trip, which a real TCP would measure. It is 0 without a
   * bandwidth limit, since a needless retransmission then costs nothing.
   */
  get roundTripMs(): number {
    if (!this.isLimited) return 0;
    return Math.ceil((longestDelayOf(this.#outgoing!) + longestDelayOf(this.#incoming!)) / 1000);
  }

  /** Returns how many of `length` bytes may be sent now. If none, queues the sender for a turn. */
  admit(sender: Sender, length: number): number {
    const { bandwidth } = this;
    if (bandwidth === undefined) return length;
    const isFree = this.#waiting.size === 0 && this.#hasRoom();
    const admitted = Math.min(length, this.#turnBytes ?? (isFree ? sliceBytes(bandwidth) : 0));
    if (this.#turnBytes !== null) this.#turnBytes -= admitted;
    if (admitted === 0) {
      this.#waiting.add(sender);
      this.#arm();
    }
    return admitted;
  }

  #hasRoom(): boolean {
    return this.queueTime < QUEUED_SLICES * SLICE;
  }

  #arm(): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#timers.set(() => this.#giveTurns(), SLICE / 1000);
  }

  #giveTurns(): void {
    // A sender that has more to send joins the set again, and so is visited again.
    for (const sender of this.#waiting) {
      if (!this.#hasRoom()) break;
      this.#waiting.delete(sender);
      const { bandwidth } = this;
      this.#turnBytes = bandwidth === undefined ? null : sliceBytes(bandwidth);
      sender.takeTurn();
    }
    this.#turnBytes = null;
    this.#hasTimer = false;
    if (this.#waiting.size > 0) this.#arm();
  }
}

function queueTimeOf(link: Link | undefined): Micros {
  return transmissionTime(link?.transmitter?.backlog ?? 0, link?.knobs.bandwidth);
}

function longestDelayOf(link: Link): Micros {
  const { minimum, mean } = link.knobs.latency;
  const latency = ((2 * mean - minimum) * link.factor) / 1_000_000;
  return latency + Math.max(queueTimeOf(link), (QUEUED_SLICES + 1) * SLICE);
}
