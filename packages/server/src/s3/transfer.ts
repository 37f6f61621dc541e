/**
 * Retries the requests of one listing, download or upload until they succeed, are refused, or have
 * failed for too long. The SDK's own retries are off.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { isAbsent, isTransient, S3Failure, s3Failure } from './failure.ts';
import type { Exchange } from './http.ts';
import type { S3Connection } from './sdk.ts';

/** All times are in ms. */
export interface Limits {
  /** For how long a failing request is retried, beyond a minimum number of attempts. */
  readonly patience: number;
  readonly connect: number;
  /** For how long a request may make no progress. The limit doubles after a timeout. */
  readonly silence: number;
  /** The delay before the first retry. It doubles with each further retry. */
  readonly pause: number;
  /** After this many pages in a row without a new key, a listing counts as endless. */
  readonly emptyPages: number;
}

/** The default limits. They are short, since a member reports a failure and tries again later. */
export const LIMITS: Limits = {
  patience: 5000,
  connect: 5000,
  silence: 8000,
  pause: 50,
  emptyPages: 5000,
};

/**
 * The retry time for CLI commands, which nobody reruns automatically, and for long transfers, which
 * would lose much work.
 */
export const LONG_PATIENCE = 45_000;

const MIN_ATTEMPTS = 3;
const MAX_PAUSE_DOUBLINGS = 5;
const MAX_SILENCE_DOUBLINGS = 2;

export type Send<T> = (options: { readonly abortSignal: AbortSignal }) => Promise<T>;

/** Sends one request at a time, with retries. The caller must call `end` when it is done. */
export class Transfer {
  readonly connection: S3Connection;
  readonly limits: Limits;
  /** The object or prefix, as messages name it. */
  readonly url: string;
  readonly #signal: AbortSignal | undefined;
  readonly #ended = new AbortController();
  readonly #began = performance.now();
  #exchange: Exchange | undefined;
  #failures = 0;
  #pauses = 0;
  #timeouts = 0;
  #failingSince: number | undefined;

  constructor(connection: S3Connection, limits: Limits, url: string, signal?: AbortSignal) {
    this.connection = connection;
    this.limits = limits;
    this.url = url;
    this.#signal = signal;
    connection.transfers.add(this);
    // Many downloads share one signal, which would trigger Node's MaxListeners warning.
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener('abort', this.end);
    if (signal?.aborted) this.end();
  }

  /** Aborts the request or the pause that is under way. */
  readonly end = (): void => {
    this.#ended.abort();
    this.#signal?.removeEventListener('abort', this.end);
    this.connection.transfers.delete(this);
  };

  /** Sends a request with retries, or throws S3Failure. `slowness` multiplies its idle timeout. */
  async request<T>(send: Send<T>, slowness = 1): Promise<T> {
    for (;;) {
      try {
        const output = await this.attempt(send, slowness);
        this.progressed();
        return output;
      } catch (error) {
        await this.backOff(error);
      }
    }
  }

  /** Sends a request once. Errors are thrown as they are, not as S3Failure. */
  async attempt<T>(send: Send<T>, slowness = 1, isDownload = false): Promise<T> {
    const abortSignal = this.#ended.signal;
    abortSignal.throwIfAborted();
    const { connect, silence } = this.limits;
    const factor = slowness * 2 ** Math.min(this.#timeouts, MAX_SILENCE_DOUBLINGS);
    const exchange: Exchange = { connect, silence: silence * factor, isDownload };
    this.#exchange = exchange;
    this.connection.handler.exchanges.set(abortSignal, exchange);
    let abort = (): void => {};
    try {
      // The SDK ignores the signal while it looks for credentials.
      return await new Promise<T>((resolve, reject) => {
        abort = () => reject(abortSignal.reason);
        abortSignal.addEventListener('abort', abort);
        send({ abortSignal }).then(resolve, reject);
      });
    } finally {
      abortSignal.removeEventListener('abort', abort);
      if (exchange.status !== undefined) this.connection.hasAnswered = true;
    }
  }

  /** The HTTP status of the last request, if it was answered. */
  get status(): number | undefined {
    return this.#exchange?.status;
  }

  /** Why the body of the last download ended early, if it did. */
  get bodyError(): Error | undefined {
    return this.#exchange?.error;
  }

  /** Forgets the failures so far. */
  progressed(): void {
    this.#failures = 0;
    this.#failingSince = undefined;
    this.#pauses = 0;
    this.#timeouts = 0;
  }

  /** Resets the back-off delay, but does not extend the total time for retries. */
  hurry(): void {
    this.#pauses = 0;
  }

  /** Waits until the failed request may be repeated, or throws S3Failure. */
  async backOff(error: unknown): Promise<void> {
    this.throwIfEnded();
    const { status } = this;
    const now = performance.now();
    this.#failingSince ??= now;
    this.#failures += 1;
    if ((error as Error).name === 'TimeoutError') this.#timeouts += 1;
    const hasTime = now - this.#failingSince < this.#patience(error, this.#failingSince);
    if (!isTransient(error, status) || (this.#failures >= MIN_ATTEMPTS && !hasTime))
      throw s3Failure(error, this.url, this.connection.where, status);

    const longest = this.limits.pause * 2 ** Math.min(this.#pauses++, MAX_PAUSE_DOUBLINGS);
    const { signal } = this.#ended;
    await pause((longest * (1 + Math.random())) / 2, undefined, { signal }).catch(() => {});
    this.throwIfEnded();
  }

  throwIfEnded(): void {
    if (!this.#ended.signal.aborted) return;
    if ((this.#signal?.reason as Error | undefined)?.name !== 'TimeoutError')
      throw new S3Failure('ABORTED', 'it was interrupted');
    const message = `${this.connection.where} does not answer in time for ${this.url}: try again`;
    throw new S3Failure('S3_UNREACHABLE', message);
  }

  #patience(error: unknown, failingSince: number): number {
    const { patience } = this.limits;
    // Give up sooner if the endpoint has never answered, since it is probably misconfigured.
    if (!this.connection.hasAnswered)
      return isAbsent(error) ? 0 : Math.min(patience, LIMITS.patience);
    return patience && Math.max(patience, Math.min(failingSince - this.#began, LONG_PATIENCE));
  }
}
