/**
 * Detects an unresponsive peer: one that was sent a message that every live member answers, and has
 * sent nothing since. TCP alone would keep retransmitting on a connection cut by a network failure,
 * for about as long again as the failure lasted.
 */
import type { MemberMessage } from '../../../replica/src/index.ts';
import type { Cancel, Clock } from '../runtime/clock.ts';

/** The connect timeout in ms, and also the minimum timeout for an open connection. */
export const SILENCE_MS = 2000;
/**
 * If a peer accepts connections but never answers, the timeout grows up to this factor, so that it
 * is not reconnected constantly.
 */
const MAX_TIMEOUT_FACTOR = 8;

export class Silence {
  readonly #clock: Clock;
  readonly #timeout: () => number;
  readonly #onSilent: () => void;
  /** When the first unanswered message was sent, or Infinity if there is none. */
  #askedAt = Infinity;
  #timeoutFactor = 1;
  /** When the peer last failed to answer within the basic timeout. */
  #lateAt = 0;
  #cancel: Cancel | null = null;

  /** `timeout` returns the basic timeout in ms. */
  constructor(clock: Clock, timeout: () => number, onSilent: () => void) {
    this.#clock = clock;
    this.#timeout = timeout;
    this.#onSilent = onSilent;
  }

  /** True from the second connection in a row that timed out, until the back-off ends. */
  get keepsTimingOut(): boolean {
    return this.#timeoutFactor > 2;
  }

  sent(message: MemberMessage): void {
    if (this.#askedAt !== Infinity || !isAnsweredByAll(message)) return;
    this.#askedAt = this.#clock.now();
    this.#cancel ??= this.#clock.after(this.#timeout() * this.#timeoutFactor, this.#check);
  }

  onMessage(): void {
    const askedAt = this.#askedAt;
    this.#askedAt = Infinity;
    if (this.#timeoutFactor === 1) return;
    // One quick reply does not end the back-off: the first heartbeat on a new connection is
    // answered at once, even if the large message after it will time out again.
    const now = this.#clock.now();
    if (now - askedAt >= this.#timeout()) this.#lateAt = now;
    if (now - this.#lateAt < this.#timeout() * this.#timeoutFactor) return;
    this.#timeoutFactor = 1;
    // The timer was set with the longer timeout, and would notice the next silence too late.
    this.#cancel?.();
    this.#cancel = null;
  }

  /** Forgets the unanswered message, because its connection has closed. */
  reset(): void {
    this.#askedAt = Infinity;
    this.#cancel?.();
    this.#cancel = null;
  }

  readonly #check = (): void => {
    this.#cancel = null;
    if (this.#askedAt === Infinity) return;
    const left = this.#askedAt + this.#timeout() * this.#timeoutFactor - this.#clock.now();
    if (left > 0) {
      this.#cancel = this.#clock.after(left, this.#check);
      return;
    }
    this.#timeoutFactor = Math.min(2 * this.#timeoutFactor, MAX_TIMEOUT_FACTOR);
    this.#lateAt = this.#clock.now();
    this.#onSilent();
  };
}

/**
 * Whether every live member answers this message at once, whatever its role. A RequestVote is not
 * answered while a leader is known.
 */
function isAnsweredByAll(message: MemberMessage): boolean {
  switch (message.type) {
    case 'AppendEntries':
    case 'InstallSnapshot':
    case 'PreVote':
      return true;
    case 'Meet':
      return message.asks;
    default:
      return false;
  }
}
