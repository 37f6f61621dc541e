/**
 * The client's side of a live query, without promises, so that the simulator runs it too. It reads
 * linearizably, and then watches from the index of that read. It starts again whenever the watch is
 * lost, or has a result that is older than the client's last command.
 */
import { type Answer, type Request, retryDelayOf } from './protocol.ts';
import type { LiveRequest, User } from './tables/operations.ts';

export interface Indexed {
  readonly index: number;
  readonly value: unknown;
}

/** With a null error, the client was closed. */
export interface LiveEnd {
  readonly error: Error | null;
}

/** Each method returns a function that cancels it, and calls back only after it has returned. */
export interface LivePort {
  /** A linearizable query. */
  read(query: unknown, done: (outcome: Indexed | LiveEnd) => void): () => void;
  /** The first event has the value null. `onEnd` gets null if the watch is lost. */
  watch(
    query: unknown,
    onEvent: (index: number, value: unknown) => void,
    onEnd: (end: LiveEnd | null) => void,
  ): () => void;
  after(milliseconds: number, action: () => void): () => void;
  /** The index of the client's latest command that was answered. */
  lastIndex(): number;
  /** For a port whose reads and watches do not end by themselves when it closes. */
  beforeClose?(action: () => void): () => void;
}

/** Between losing a watch and reading again, in ms. It doubles while no watch has a result. */
const FIRST_BACKOFF = 5;
const LAST_BACKOFF = 1000;

export class LiveQuery {
  /** Set when no more results will come. */
  end: LiveEnd | null = null;
  readonly #port: LivePort;
  readonly #request: Request;
  readonly #user: User | undefined;
  readonly #onChange: () => void;
  /** Of the latest result that has arrived. */
  #index = 0;
  /** The latest result while it has not been taken, and whether it came from a read. */
  #latest: { readonly answer: Answer; readonly isRead: boolean } | null = null;
  #taken: Answer | null = null;
  #backoff = FIRST_BACKOFF;
  #cancel: () => void = () => {};
  readonly #forget: (() => void) | undefined;

  /** `onChange` is called when `take` may have a result, or `end` is set. */
  constructor(port: LivePort, request: Request, user: User | undefined, onChange: () => void) {
    this.#port = port;
    this.#request = request;
    this.#user = user;
    this.#onChange = onChange;
    this.#forget = port.beforeClose?.(() => this.stop());
    this.#read();
  }

  /** The latest result, if it differs from the one before and includes the client's commands. */
  take(): (Indexed & { readonly value: Answer }) | undefined {
    const latest = this.#latest;
    if (latest === null) return undefined;
    this.#latest = null;
    if (this.#index >= this.#port.lastIndex()) {
      this.#taken = latest.answer;
      return { index: this.#index, value: latest.answer };
    }
    // While commands go on, reads or a follower's watch may always be behind, so they take turns.
    if (latest.isRead) this.#watch();
    else this.#read();
    return undefined;
  }

  stop(end: LiveEnd = { error: null }): void {
    if (this.end !== null) return;
    this.end = end;
    this.#latest = null;
    this.#cancel();
    this.#forget?.();
    this.#onChange();
  }

  /** Cancels what is going on, whose callbacks are then ignored. */
  #begin(start: (isCurrent: () => boolean) => () => void): void {
    this.#cancel();
    let isCurrent = true;
    const cancel = start(() => isCurrent);
    this.#cancel = (): void => {
      if (!isCurrent) return;
      isCurrent = false;
      cancel();
    };
  }

  #requestAfter(after: number): LiveRequest {
    return { call: this.#request, after, ...this.#user };
  }

  #read(): void {
    this.#begin((isCurrent) =>
      this.#port.read(this.#requestAfter(0), (outcome) => {
        if (!isCurrent()) return;
        if (!('error' in outcome)) this.#onResult(outcome.index, outcome.value as Answer, true);
        else if (isUnchecked(outcome)) this.#readLater(LAST_BACKOFF);
        else this.stop(outcome);
      }),
    );
  }

  #watch(): void {
    const query = this.#requestAfter(Math.max(this.#index, this.#port.lastIndex()));
    this.#begin((isCurrent) =>
      this.#port.watch(
        query,
        (index, value) => {
          if (value !== null && isCurrent()) this.#onResult(index, value as Answer, false);
        },
        (end) => {
          if (!isCurrent()) return;
          if (end === null) this.#readLater(0);
          else this.stop(end);
        },
      ),
    );
  }

  #readLater(delay: number): void {
    const wait = Math.max(delay, this.#backoff);
    this.#backoff = Math.min(2 * this.#backoff, LAST_BACKOFF);
    this.#begin(() => this.#port.after(wait, () => this.#read()));
  }

  #onResult(index: number, answer: Answer, isRead: boolean): void {
    const delay = retryDelayOf(answer);
    if (delay !== undefined) {
      this.#readLater(delay);
      return;
    }
    this.#index = index;
    this.#latest = isSameAnswer(answer, this.#taken) ? null : { answer, isRead };
    if (isRead) this.#watch();
    else this.#backoff = FIRST_BACKOFF;
    if (this.#latest !== null) this.#onChange();
  }
}

/** The token may well be valid, so the query outlasts an outage of the identity provider. */
const isUnchecked = ({ error }: LiveEnd): boolean =>
  (error as { readonly code?: unknown } | null)?.code === 'TOKEN_UNCHECKED';

const isSameAnswer = (one: Answer, other: Answer | null): boolean =>
  other !== null && one[1] === other[1] && Buffer.compare(one[0], other[0]) === 0;
