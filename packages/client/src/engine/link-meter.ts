/**
 * Measures the link of one connection: its round trip, and the bytes that move in each direction.
 * The time limits in connection.ts follow these measurements.
 */
import { LEAST_BANDWIDTH } from '../../../wire/src/index.ts';
import type { Unit } from './unit.ts';

/** More bytes than this take a noticeable time on a slow link. */
export const LARGE_BYTES = 64 * 1024;

export const TRICKLES = `the link carries less than ${8 * LEAST_BANDWIDTH} kbit/s, which is too slow; use a faster one`;

/** The bandwidth that a link is assumed to have until it shows a lower one, in bytes per ms. */
const FAST_BANDWIDTH = 4096;
/** The assumed bandwidth is divided by this whenever a large request seems lost. */
const BACKOFF_FACTOR = 16;
/** A transfer has ended if nothing moves for this many ms. */
const PAUSE_MS = 1500;

/** A link with a shorter round trip, in ms, is local. */
const LOCAL_ROUND_TRIP = 10;

/** What a client has learned from all its connections. */
export class Estimates {
  /** The shortest time from a dial to its welcome, in ms. */
  dial = Infinity;
  /** The assumed bytes per ms to a member that has sent no receipt. */
  bandwidth = FAST_BANDWIDTH;
}

/** The bytes that have moved in one direction since the last pause. */
class Transfer {
  bytes = 0;
  lastAt = -Infinity;
  #since = 0;

  add(at: number, bytes: number): void {
    if (this.bytes === 0 || at - this.lastAt > PAUSE_MS) {
      this.#since = at;
      this.bytes = 0;
    }
    this.bytes += bytes;
    this.lastAt = at;
  }

  /** Returns the rate as text, or null if too little has moved lately. */
  rate(at: number): string | null {
    const elapsed = this.lastAt - this.#since;
    if (at - this.lastAt > PAUSE_MS || elapsed < 100 || this.bytes < LARGE_BYTES / 8) return null;
    return `about ${Math.round((8 * this.bytes) / elapsed)} kbit/s`;
  }
}

export class LinkMeter {
  readonly #estimates: Estimates;
  #hasReceipts = false;
  #sent = 0;
  /** The bytes known to have reached the member, from its receipts or else from its replies. */
  #arrived = 0;
  /** The bytes that were sent since the member last sent something. */
  #unheard = 0;
  /**
   * The shorter round trip of the last two probes, since a pause may have delayed one of them. A
   * faster reply to any request lowers it.
   */
  #roundTrip = 0;
  #lastProbe = 0;
  readonly #up = new Transfer();
  /** The download in progress. Only the bytes of a partly received frame are counted. */
  readonly #down = new Transfer();

  constructor(estimates: Estimates) {
    this.#estimates = estimates;
  }

  onWelcome(dialTime: number): void {
    this.#estimates.dial = Math.min(this.#estimates.dial, dialTime);
    this.#roundTrip = dialTime;
    this.#lastProbe = dialTime;
  }

  onSent(at: number, unit: Unit, bytes: number): void {
    this.#sent += bytes;
    this.#unheard += bytes;
    if (unit.firstSentAt < 0) unit.firstSentAt = at;
    unit.sentAt = at;
    unit.bytes = bytes;
    unit.endOffset = this.#sent;
  }

  /** Updates the measurements when the latest attempt of a request is answered. */
  onReply(at: number, { kind, sentAt, bytes, endOffset, doubt }: Unit): void {
    // If the request was resent, `sentAt` and `endOffset` may refer to another connection.
    if (doubt && bytes <= LARGE_BYTES) return;
    const elapsed = at - sentAt;
    if (kind === 'probe') {
      this.#roundTrip = Math.min(this.#lastProbe, elapsed);
      this.#lastProbe = elapsed;
    } else if (elapsed < this.#lastProbe) {
      this.#roundTrip = Math.min(this.#roundTrip, elapsed);
      this.#lastProbe = elapsed;
    }

    if (this.#hasReceipts) return;
    this.#arrived = Math.min(this.#sent, Math.max(this.#arrived, endOffset));
    if (bytes > LARGE_BYTES) this.#assume(bytes / (2 * Math.max(1, elapsed)));
  }

  /** Returns how many more bytes have reached the member. */
  onReceipt(at: number, bytes: number): number {
    const more = this.#hasReceipts ? Math.max(0, bytes - this.#arrived) : 0;
    this.#arrived = this.#hasReceipts ? this.#arrived + more : bytes;
    this.#hasReceipts = true;
    if (more > 0) this.#up.add(at, more);
    return more;
  }

  onBytes(at: number, bytes: number): void {
    this.#down.add(at, bytes);
  }

  onFrame(): void {
    this.#down.bytes = 0;
  }

  onHeard(): void {
    this.#unheard = 0;
  }

  /**
   * Returns the reason for closing an unresponsive connection. If a large request was unanswered,
   * also lowers the assumed bandwidth, so that the next connection waits longer.
   */
  onDead(at: number, silence: number): string {
    const unanswered = this.#unanswered();
    if (unanswered > LARGE_BYTES) {
      this.#assume(this.#estimates.bandwidth / BACKOFF_FACTOR);
      return `the member does not answer, or the link is too slow for ${kilobytes(unanswered)}`;
    }
    const movedAt = Math.max(this.#up.lastAt, this.#down.bytes > 0 ? this.#down.lastAt : -Infinity);
    return at - movedAt < silence ? TRICKLES : 'the member does not answer';
  }

  /** On a local link, silence means a failure, and not a slow transfer or a lost packet. */
  get isLocal(): boolean {
    return this.#roundTrip < LOCAL_ROUND_TRIP;
  }

  /** How many ms a handshake may take, judging by the fastest so far. 0 until one has completed. */
  dialTime(): number {
    const { dial } = this.#estimates;
    return dial === Infinity ? 0 : Math.ceil(1.5 * dial);
  }

  /** How many ms to wait for a probe's reply. The measured round trip is capped at `longest`. */
  replyTime(longest: number): number {
    return Math.ceil(1.5 * Math.min(this.#roundTrip, longest));
  }

  /**
   * How many extra ms the client waits for a reply because its requests take time to upload. If the
   * member acknowledges arriving bytes with receipts, the result is at most `short` ms.
   *
   * Without receipts, the client has to guess the bandwidth. It first assumes a fast link, so that
   * it soon tries other members. Once the member has missed a probe (`isSilent`), it uses its
   * possibly lower estimate, so that it does not close the connection in the middle of an upload.
   */
  transferTime(short: number, isSilent: boolean): number {
    if (this.#hasReceipts) return Math.min(short, Math.floor(this.#unheard / FAST_BANDWIDTH));
    return Math.floor(this.#unanswered() / (isSilent ? this.#estimates.bandwidth : FAST_BANDWIDTH));
  }

  /**
   * Describes a slow transfer in progress, for an error message, or returns null. `unconfirmed` is
   * the number of sent bytes that the member has not acknowledged.
   */
  slowness(at: number, unconfirmed: number): string | null {
    const up = this.#hasReceipts && unconfirmed > LARGE_BYTES / 8 ? this.#up.rate(at) : null;
    if (up !== null) return `is slow: it sends ${up}, and ${kilobytes(unconfirmed)} remain`;
    const down = this.#down.rate(at);
    if (down !== null) return `is slow: a large message is still arriving, at ${down}`;
    const unanswered = this.#unanswered();
    if (unanswered <= LARGE_BYTES) return null;
    return `may be slow: ${kilobytes(unanswered)} were sent, and are not known to have arrived`;
  }

  /** The bytes that may not have reached a member that sends no receipts. */
  #unanswered(): number {
    return this.#hasReceipts ? 0 : this.#sent - this.#arrived;
  }

  #assume(bandwidth: number): void {
    this.#estimates.bandwidth = Math.min(FAST_BANDWIDTH, Math.max(LEAST_BANDWIDTH, bandwidth));
  }
}

function kilobytes(bytes: number): string {
  return `${Math.round(bytes / 1000)} kB`;
}
