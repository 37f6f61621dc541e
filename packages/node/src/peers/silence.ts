/**
 * Detects that a peer is silent: it received a message that every live member answers, and sent
 * nothing since. TCP alone would continue to send into a connection that a network failure has cut,
 * for about as long as the failure lasted.
 */
import type { MemberMessage } from 'seedraft/replica';
import type { Cancel, HostClock } from '../runtime/clock.ts';

/** Time without an answer after which a connection, or an attempt to connect, is given up, ms. */
export const SILENCE_MS = 2000;
/**
 * If a peer accepts connections but never answers, the time limit grows up to this factor, so that
 * it is not reconnected ever faster.
 */
const MAX_TIMEOUT = 8;

export class Silence {
  readonly #clock: HostClock;
  readonly #onSilent: () => void;
  /** Time of the first unanswered message; Infinity: none. */
  #askedAt = Infinity;
  #patience = 1;
  #cancel: Cancel | null = null;

  constructor(clock: HostClock, onSilent: () => void) {
    this.#clock = clock;
    this.#onSilent = onSilent;
  }

  sent(message: MemberMessage): void {
    if (this.#askedAt !== Infinity || !isAnsweredByAll(message)) return;
    this.#askedAt = this.#clock.now();
    this.#cancel ??= this.#clock.after(SILENCE_MS * this.#patience, this.#look);
  }

  heard(): void {
    this.#askedAt = Infinity;
    if (this.#patience === 1) return;
    this.#patience = 1;
    // The timer was set with more patience, and would notice the next silence too late.
    this.#cancel?.();
    this.#cancel = null;
  }

  /** The connection on which the message was sent is closed. */
  reset(): void {
    this.#askedAt = Infinity;
    this.#cancel?.();
    this.#cancel = null;
  }

  readonly #look = (): void => {
    this.#cancel = null;
    if (this.#askedAt === Infinity) return;
    const left = this.#askedAt + SILENCE_MS * this.#patience - this.#clock.now();
    if (left > 0) {
      this.#cancel = this.#clock.after(left, this.#look);
      return;
    }
    this.#patience = Math.min(2 * this.#patience, MAX_TIMEOUT);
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
