/**
 * Detects an unresponsive peer: one that was sent a message that every live member answers, and has
 * sent nothing since. TCP alone would keep retransmitting on a connection cut by a network failure,
 * for about as long again as the failure lasted.
 */
import type { MemberMessage } from 'seedraft/replica';
import type { Cancel, HostClock } from '../runtime/clock.ts';

/** A connection or a connection attempt is given up after this long without an answer, in ms. */
export const SILENCE_MS = 2000;
/**
 * If a peer accepts connections but never answers, the timeout grows up to this factor, so that it
 * is not reconnected constantly.
 */
const MAX_TIMEOUT_FACTOR = 8;

export class Silence {
  readonly #clock: HostClock;
  readonly #onSilent: () => void;
  /** When the first unanswered message was sent, or Infinity if there is none. */
  #askedAt = Infinity;
  #timeoutFactor = 1;
  #cancel: Cancel | null = null;

  constructor(clock: HostClock, onSilent: () => void) {
    this.#clock = clock;
    this.#onSilent = onSilent;
  }

  sent(message: MemberMessage): void {
    if (this.#askedAt !== Infinity || !isAnsweredByAll(message)) return;
    this.#askedAt = this.#clock.now();
    this.#cancel ??= this.#clock.after(SILENCE_MS * this.#timeoutFactor, this.#check);
  }

  onMessage(): void {
    this.#askedAt = Infinity;
    if (this.#timeoutFactor === 1) return;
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
    const staleAddress = this.#askedAt + SILENCE_MS * this.#timeoutFactor - this.#clock.now();
    if (staleAddress > 0) {
      this.#cancel = this.#clock.after(staleAddress, this.#check);
      return;
    }
    this.#timeoutFactor = Math.min(2 * this.#timeoutFactor, MAX_TIMEOUT_FACTOR);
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
