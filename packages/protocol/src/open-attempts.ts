/**
 * Tracks the attempts of one request that may still be answered. An attempt that has timed out
 * stays open, so that a late answer is accepted. If several attempts are waiting for a connection,
 * only the first to connect is sent.
 */
import { timerDelay } from '../../basics/src/index.ts';
import type { Channel, Question, Unanswered } from './channel.ts';
import type { Answer } from './packets.ts';

/** An operation may need a round trip to its member, and several between members. */
const ROUND_TRIPS = 4;

export interface Outcome {
  readonly member: string;
  readonly result: Answer | Unanswered;
  readonly isOverdue: boolean;
}

interface Attempt {
  readonly member: string;
  readonly channel: Channel;
  /** When the attempt was sent or, if it is not sent yet, when it was created. */
  since: number;
  wasSent: boolean;
  withdraw(): void;
}

export class OpenAttempts {
  readonly #question: Question;
  readonly #mayRepeat: boolean;
  readonly #open = new Set<Attempt>();
  /** The latest attempt, until its outcome has been returned to the caller. */
  #current: Attempt | null = null;
  #outcome: Outcome | null = null;
  #wake = (): void => {};

  constructor(question: Question, mayRepeat: boolean) {
    this.#question = question;
    this.#mayRepeat = mayRepeat;
  }

  /** Whether an attempt was sent or answered since the last outcome. */
  get hasNews(): boolean {
    return this.#current !== null || this.#outcome !== null;
  }

  begin(member: string, channel: Channel): void {
    const attempt = { member, channel, since: performance.now(), wasSent: false, withdraw() {} };
    this.#open.add(attempt);
    this.#current = attempt;
    attempt.withdraw = channel.ask(this.#question, {
      onSent: () => this.#onSent(attempt),
      onResult: (result) => this.#onResult(attempt, result),
    });
  }

  /** Waits for the next outcome. `deadline` is a time of `performance.now()`. */
  async next(timeout: number, deadline: number): Promise<Outcome> {
    while (this.#outcome === null) {
      const { member, wasSent } = this.#current!;
      const left = Math.min(this.#dueAt(timeout), deadline) - performance.now();
      if (left <= 0) {
        const result = {
          type: 'unanswered',
          reason: 'no answer',
          isRefusal: false,
          wasSent,
        } as const;
        this.#outcome = { member, result, isOverdue: true };
      } else await this.#sleep(left);
    }
    const outcome = this.#outcome;
    this.#outcome = null;
    this.#current = null;
    return outcome;
  }

  close(): void {
    for (const attempt of this.#open) attempt.withdraw();
  }

  /**
   * When the current attempt times out. A slow transfer postpones that, since a retry would compete
   * with it. Its duration counts twice, since the member may have to forward the data.
   */
  #dueAt(timeout: number): number {
    const { since, wasSent, channel } = this.#current!;
    if (wasSent && !this.#mayRepeat) return Infinity;
    let busyAt = since;
    for (const one of this.#open) if (one.wasSent) busyAt = Math.max(busyAt, one.channel.busyAt);
    return 2 * busyAt - since + timeout + ROUND_TRIPS * channel.roundTrip;
  }

  #sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, timerDelay(Math.ceil(milliseconds)));
      this.#wake = (): void => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #onSent(attempt: Attempt): void {
    attempt.wasSent = true;
    attempt.since = performance.now();
    this.#current = attempt;
    // An attempt has now been sent, so discard the failure of an earlier one that never was.
    if (this.#outcome?.result.type === 'unanswered') this.#outcome = null;
    for (const other of this.#open) {
      if (other.wasSent) continue;
      other.withdraw();
      this.#open.delete(other);
    }
    this.#wake();
  }

  #onResult(attempt: Attempt, given: Answer | Unanswered): void {
    // Treat a reply of "outcome unknown" like no reply at all.
    const result: typeof given =
      given.type === 'failed' && given.mayRetry === true
        ? { type: 'unanswered', reason: given.reason, isRefusal: false, wasSent: true }
        : given;
    this.#open.delete(attempt);
    const isFinal = result.type !== 'refused' && result.type !== 'unanswered';
    if (!isFinal && (attempt !== this.#current || this.#outcome !== null)) return;
    this.#outcome = { member: attempt.member, result, isOverdue: false };
    this.#wake();
  }
}
