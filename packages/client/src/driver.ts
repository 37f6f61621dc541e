/**
 * Runs the engine with a real clock, one timer, connections, and a promise for each call. All
 * requests of one turn of the event loop are sent together at its end, including those that callers
 * make after the replies of that turn.
 */

import { assertOptions, type OptionNames, timerDelay } from '../../basics/src/index.ts';
import type { ReadMode } from '../../replica/src/index.ts';
import type { ClientFrame } from '../../wire/src/index.ts';
import {
  type Answered,
  type Ask,
  assertAddress,
  Call,
  Engine,
  type EngineOptions,
  type Outcome,
  type Port,
  type Rejection,
} from './engine/index.ts';
import { errorOf } from './error.ts';

/** Connection events. They must not be reported from within a call to the port. */
export interface PortEvents {
  opened(connection: number): void;
  /** Bytes arrived, perhaps not a complete frame yet. */
  heard(connection: number, bytes: number): void;
  received(connection: number, frame: ClientFrame): void;
  /** The connection has ended. With a `rejection`, retrying does not help. */
  closed(
    connection: number,
    reason: string,
    rejection: Rejection | null,
    systemCode?: string,
  ): void;
}

export interface DrivenPort extends Port {
  /** Sends everything that was written in this turn. */
  drain(): void;
}

export interface CallOptions {
  /** The timeout in ms, or Infinity for none. Default: the client's. */
  readonly timeout?: number;
  readonly signal?: AbortSignal;
}

export const CALL_OPTIONS: OptionNames<CallOptions> = { timeout: true, signal: true };

export class Driver {
  readonly #engine: Engine;
  readonly #port: DrivenPort;
  readonly timeout: number;
  /** The index of the latest write that was answered. */
  lastIndex = 0;
  readonly #turn = () => this.#onTurn();
  #isScheduled = false;
  #timer: NodeJS.Timeout | undefined;
  /** The time for which the timer is set. */
  #timerAt = Infinity;
  /** Wall-clock time minus monotonic time. The difference grows while the host is suspended. */
  #dateOffset = Date.now() - now();
  #onEnded: (() => void)[] = [];
  readonly #beforeClose = new Set<() => void>();

  constructor(options: EngineOptions, timeout: number, open: (events: PortEvents) => DrivenPort) {
    this.timeout = timeout;
    this.#port = open({
      opened: (connection) => {
        this.#engine.opened(connection, now());
        this.#schedule();
      },
      heard: (connection, bytes) => {
        this.#engine.heard(now(), connection, bytes);
        this.#schedule();
      },
      received: (connection, frame) => {
        this.#engine.received(now(), connection, frame);
        this.#schedule();
      },
      closed: (connection, reason, rejection, systemCode) => {
        this.#engine.closed(now(), connection, reason, rejection, systemCode);
        this.#schedule();
      },
    });
    this.#engine = new Engine(this.#port, options);
  }

  /**
   * Resolves with the result of `read` for the answer, or rejects with a SeedraftError or the error
   * that `read` throws. Creates only one promise per call, since at a hundred thousand calls per
   * second promises dominate the client's cost. Rejects with a TypeError if an option is not in
   * `known`.
   */
  ask<T>(
    ask: Ask,
    options: CallOptions | undefined,
    read: (answer: Answered) => T,
    known: object = CALL_OPTIONS,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      assertOptions(options, known);
      const signal = options?.signal;
      if (signal) {
        this.#askAbortable(ask, options, signal, (outcome) =>
          settle(outcome, read, resolve, reject),
        );
      } else this.#begin(ask, options, (outcome) => settle(outcome, read, resolve, reject));
    });
  }

  /** Begins a call without a time limit. The returned function aborts it. */
  begin(ask: Ask, onSettled: (outcome: Outcome) => void): () => void {
    const call = this.#begin(ask, { timeout: Infinity }, onSettled);
    return () => this.#abort(call);
  }

  /**
   * Runs `action`, which may begin final calls, when the client is closed. Returns a function that
   * cancels this.
   */
  beforeClose(action: () => void): () => void {
    this.#beforeClose.add(action);
    return () => this.#beforeClose.delete(action);
  }

  /**
   * Resolves when every open call is settled and every connection closed. After `within` ms open
   * calls fail.
   */
  close(within: number): Promise<void> {
    if (this.#engine.isEnded) return Promise.resolve();
    for (const action of this.#beforeClose) action();
    this.#engine.close();
    this.#schedule();
    const timer = setTimeout(() => {
      this.#engine.terminate();
      this.#schedule();
    }, timerDelay(within));
    return new Promise((resolve) => {
      this.#onEnded.push(() => {
        clearTimeout(timer);
        resolve();
      });
    });
  }

  #askAbortable(
    ask: Ask,
    options: CallOptions | undefined,
    signal: AbortSignal,
    onSettled: (outcome: Outcome) => void,
  ): void {
    // The call may be settled before `#begin` returns.
    const abort = () => {
      if (call !== null) this.#abort(call);
    };
    let call: Call | null = null;
    call = this.#begin(ask, options, (outcome) => {
      signal.removeEventListener('abort', abort);
      onSettled(outcome);
    });
    if (signal.aborted) abort();
    else if (call.open) signal.addEventListener('abort', abort, { once: true });
  }

  #abort(call: Call): void {
    this.#engine.abort(call);
    this.#schedule();
  }

  #begin(ask: Ask, options: CallOptions | undefined, onSettled: (outcome: Outcome) => void): Call {
    if ('address' in ask && ask.address !== null) assertAddress(ask.address);
    if (ask.type === 'query') assertReadMode(ask.mode);
    const at = now();
    const isWrite = ask.type === 'command' || ask.type === 'batch';
    const call = new Call(ask, at + Math.ceil(options?.timeout ?? this.timeout), (outcome) => {
      if (isWrite && outcome.ok && outcome.index > this.lastIndex) this.lastIndex = outcome.index;
      onSettled(outcome);
    });
    this.#engine.ask(at, call);
    this.#schedule();
    return call;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#turn);
  }

  #onTurn(): void {
    this.#isScheduled = false;
    const at = now();
    const dateOffset = Date.now() - at;
    if (dateOffset > this.#dateOffset) this.#engine.suspended(at, dateOffset - this.#dateOffset);
    this.#dateOffset = dateOffset;
    this.#engine.tick(at);
    this.#engine.flush(at);
    this.#port.drain();
    if (!this.#engine.isEnded) {
      this.#arm(at);
      return;
    }
    clearTimeout(this.#timer);
    for (const ended of this.#onEnded.splice(0)) ended();
  }

  /**
   * Sets the timer, unless it is already set to fire earlier. Firing early costs one idle turn,
   * which is cheaper than resetting the timer for each call.
   */
  #arm(at: number): void {
    const deadline = this.#engine.deadline(at);
    if (deadline >= this.#timerAt && this.#timerAt > at) return;
    clearTimeout(this.#timer);
    this.#timerAt = deadline;
    if (deadline === Infinity) return;
    this.#timer = setTimeout(
      () => {
        this.#timerAt = Infinity;
        this.#onTurn();
      },
      timerDelay(Math.max(1, deadline - at)),
    );
  }
}

const READ_MODES: readonly unknown[] = ['linearizable', 'lease', 'stale'] satisfies ReadMode[];

export function assertReadMode(mode: unknown): void {
  if (READ_MODES.includes(mode)) return;
  throw new TypeError(
    typeof mode === 'string'
      ? `${mode} is not a read mode. Use one of ${READ_MODES.join(', ')}.`
      : "query: give the mode before the options: query(value, 'stale', options)",
  );
}

function settle<T>(
  outcome: Outcome,
  read: (answer: Answered) => T,
  resolve: (value: T) => void,
  reject: (error: unknown) => void,
): void {
  if (!outcome.ok) {
    reject(errorOf(outcome));
    return;
  }
  try {
    resolve(read(outcome));
  } catch (thrown) {
    reject(thrown);
  }
}

function now(): number {
  return Math.floor(performance.now());
}
