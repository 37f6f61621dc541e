/** Sends requests to one member after another, until one answers. */
import { culpritIn, RejectedError, Rejection } from '../rejection.ts';
import type { CallOptions, QueryOptions } from '../types.ts';
import { fromJson, toJson } from '../values/json.ts';
import { Attempts, type Body, type Outcome } from './attempts.ts';
import { CommandQueue, type Place } from './command-queue.ts';
import { Connection } from './connection.ts';
import { isPage, mayBeRenewal } from './users.ts';

export interface ConnectOptions {
  /** The HTTP ports of the members, or a load balancer in front of them. */
  readonly urls: readonly string[];
  /**
   * A function is called for each request and each update of the live queries, so it can renew the
   * token or return that of another user. It should cache the token.
   */
  readonly token?: string | (() => string | undefined | Promise<string | undefined>);
  /** The timeout of a call including all its retries, in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /**
   * Whether commands are sent one at a time, and so take effect in the order of the calls. By
   * default they are, unless `token` returns the tokens of several users at the same time.
   */
  readonly ordered?: boolean;
}

/** A request has failed, and not because the machine has rejected it. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly code: string;
  /** With `unknown`, the command may have taken effect: repeat it with the same idempotency key. */
  readonly outcome: Outcome;
  /** The idempotency key, if the request was a command. */
  readonly idempotencyKey: string | undefined;

  constructor(code: string, message: string, outcome: Outcome, idempotencyKey?: string) {
    super(`${code}: ${message}`);
    this.code = code;
    this.outcome = outcome;
    this.idempotencyKey = idempotencyKey;
  }
}

/** A command or query, with what all its attempts share. */
interface Call {
  readonly name: string;
  readonly path: string;
  readonly attempts: Attempts;
  /** Only a command has an idempotency key. */
  readonly key: string | undefined;
  readonly place: Place | null;
  /** This is aborted by the caller's signal, by `close()`, or with the reason `TIMED_OUT`. */
  readonly signal: AbortSignal;
  readonly firstToken: Promise<string>;
  nextToken(): Promise<string>;
  timeLeft(): number;
  /** Gets the log index of the machine's answer. */
  onIndex(index: number): void;
}

const TIMED_OUT = 'timed out';

const DEFAULT_TIMEOUT = 30_000;
const FIRST_BACKOFF = 50;
const LAST_BACKOFF = 2000;

/** Whether another member, or a later attempt, may do better. */
export function isTransient(status: number, { error }: Body): boolean {
  if (status === 408 || status === 503) return true;
  if (error === undefined) return status >= 500 || status === 429;
  return error.outcome === 'unknown' || error.code === 'OVERLOADED';
}

/** The message of a rejection begins with the name of its operation. */
export function errorOf(
  name: string,
  error: NonNullable<Body['error']>,
  outcome = error.outcome,
  key?: string,
): Error {
  const { code, message, details } = error;
  if (outcome === 'not applied' && message.startsWith(`${name} was rejected`))
    return new RejectedError(
      name,
      new Rejection(code, fromJson(details, 'details'), culpritIn(error)),
    );
  return new RequestError(code, message, outcome, key);
}

export function badReply(url: string, status: number): NonNullable<Body['error']> {
  const message = `${url} answered with status ${status}. Is it the HTTP port of a member?`;
  return { code: 'BAD_REPLY', message, outcome: 'not applied' };
}

export function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : milliseconds);
    signal?.addEventListener('abort', end);
  });
}

function unlessAborted<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    void promise.then(resolve, reject).then(() => signal?.removeEventListener('abort', abort));
  });
}

/**
 * Builds the headers of a request. It throws for a token or key that no header can hold, which must
 * not count as a lost request.
 */
export function requestHeaders(token: string, key?: string): Headers {
  return new Headers({
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${token}` }),
    ...(key !== undefined && { 'idempotency-key': JSON.stringify(key) }),
  });
}

const withoutSlash = (url: string): string => url.replace(/\/$/, '');

export class Members {
  readonly connection: Connection;
  isClosed = false;
  /** This listener gets the token of each attempt of a call. */
  onToken: ((token: string) => void) | undefined;
  /** This listener gets the index of an answered command, which resolves when the listener has. */
  onCommand: ((index: number, signal: AbortSignal, mayWait: boolean) => Promise<void>) | undefined;
  /** This adds a request for a mark to a command. Its result is called if the member agrees. */
  requestMark: ((headers: Headers) => ((index: number) => void) | undefined) | undefined;
  readonly onUserChange = new Set<() => void>();
  /** These listeners are called when the machine has answered a command. */
  readonly onAnswer = new Set<() => void>();
  readonly #options: ConnectOptions;
  /** Each function aborts one call in flight. */
  readonly #aborts = new Set<() => void>();
  readonly #queue: CommandQueue;
  #isInTokenFunction = false;
  #userChanges = 0;
  /** The last queued command that reached the machine, by the token of its call. */
  #accepted = { token: '', wasRenewed: false };
  /** This counter selects the member. Requests stay with one member for as long as it answers. */
  #current: number;

  constructor(options: ConnectOptions) {
    if (!Array.isArray(options.urls) || options.urls.length === 0)
      throw new TypeError("urls: name at least one member, such as ['http://127.0.0.1:8080']");
    // A relative URL would resolve against the page, and `host:port` would parse as a scheme.
    const wrong = options.urls.findIndex((url) => !/^(https?:\/\/[^/]|\/|$)/i.test(url));
    if (wrong >= 0)
      throw new TypeError(`urls: ${options.urls[wrong]} must begin with http://, https:// or /`);
    if (options.ordered !== undefined && typeof options.ordered !== 'boolean')
      throw new TypeError('ordered: give true or false, or leave it out');
    this.#options = options;
    this.connection = new Connection(new Set(options.urls.map(withoutSlash)).size);
    this.#queue = new CommandQueue(options.ordered);
    this.#current = Math.floor(Math.random() * options.urls.length);
  }

  /**
   * Returns the current token, which is empty if there is none. The signal ends the wait for it.
   */
  async token(signal?: AbortSignal): Promise<string> {
    const token = this.#askForToken();
    if (typeof token === 'string') return token;
    return (await unlessAborted(Promise.resolve(token), signal)) || '';
  }

  #askForToken(): string | Promise<string | undefined> {
    const { token } = this.#options;
    if (typeof token !== 'function') return token || '';
    const wasInside = this.#isInTokenFunction;
    this.#isInTokenFunction = true;
    try {
      return token() || '';
    } finally {
      this.#isInTokenFunction = wasInside;
    }
  }

  userChanged(): void {
    this.#userChanges += 1;
    for (const listener of [...this.onUserChange]) listener();
  }

  close(): void {
    this.isClosed = true;
    this.connection.setStatus('closed');
    for (const abort of this.#aborts) abort();
  }

  /** The member to ask, and a function that moves on from it unless another request has. */
  choose(): { readonly url: string; leave(): void } {
    const { urls } = this.#options;
    const chosen = this.#current;
    const leave = (): void => {
      if (this.#current === chosen) this.#current += 1;
    };
    return { url: withoutSlash(urls[chosen % urls.length]!), leave };
  }

  /** In ms. Each member is tried once before the first wait. */
  backoff(failures: number): number {
    const rounds = failures - this.#options.urls.length;
    return rounds < 0
      ? 0
      : Math.min(FIRST_BACKOFF * 2 ** rounds, LAST_BACKOFF) * (0.5 + Math.random() / 2);
  }

  command(
    name: string,
    input: unknown,
    options: CallOptions & { readonly idempotencyKey?: string } = {},
  ): Promise<unknown> {
    // `randomUUID` is missing on pages without TLS.
    const key = options.idempotencyKey ?? crypto.getRandomValues(new Uint32Array(4)).join('-');
    return this.#call(name, `/commands/${encodeURIComponent(name)}`, input, options, key);
  }

  query(name: string, input: unknown, options: QueryOptions = {}): Promise<unknown> {
    const mode = options.mode === undefined ? '' : `?mode=${options.mode}`;
    return this.#call(name, `/queries/${encodeURIComponent(name)}${mode}`, input, options);
  }

  async #call(
    name: string,
    path: string,
    input: unknown,
    options: CallOptions,
    key?: string,
  ): Promise<unknown> {
    const body = input === undefined ? '' : JSON.stringify(toJson(input));
    const controller = new AbortController();
    const { signal } = controller;
    const attempts = new Attempts(body, this.#options.urls.length);
    signal.addEventListener('abort', () => attempts.abort());
    const abort = (): void => controller.abort();
    if (this.isClosed || options.signal?.aborted) abort();
    options.signal?.addEventListener('abort', abort);
    this.#aborts.add(abort);

    const hasOwnToken = 'token' in Object(options);
    const ownToken = options.token || '';
    const askToken = hasOwnToken ? async () => ownToken : this.#tokensOfCall(key, signal);
    // A command that renews the token must not wait for the one that needs the token.
    const isQueued =
      key !== undefined && !this.#isInTokenFunction && (!hasOwnToken || this.#options.ordered);
    const nextToken = isQueued ? () => this.#queue.awaitToken(name, askToken) : askToken;
    // The token is taken now, since the user may have changed by the command's turn.
    const firstToken = signal.aborted ? Promise.resolve('') : nextToken();
    const place = isQueued ? this.#queue.enter(name, firstToken, () => this.token(signal)) : null;

    const timeLeft = this.#countdown(options.timeout, place);
    let timer: ReturnType<typeof setTimeout> | undefined;
    const checkTime = (): void => {
      if (timeLeft() > 0) timer = setTimeout(checkTime, Math.min(timeLeft(), DEFAULT_TIMEOUT));
      else controller.abort(TIMED_OUT);
    };
    checkTime();
    // Live queries need the token, so a command that may be renewing it cannot wait for them.
    const mayWait = !this.#isInTokenFunction && !hasOwnToken;
    let index = -1;
    if (key !== undefined) this.connection.addCommands(1);
    try {
      return await this.#retry({
        name,
        path,
        attempts,
        key,
        place,
        signal,
        firstToken,
        nextToken,
        timeLeft,
        onIndex(answered) {
          index = answered;
        },
      });
    } finally {
      attempts.abort();
      place?.leave();
      if (key !== undefined) {
        if (index >= 0) {
          for (const listener of this.onAnswer) listener();
          await this.onCommand?.(index, signal, mayWait);
        }
        this.connection.addCommands(-1);
      }
      clearTimeout(timer);
      this.#aborts.delete(abort);
      options.signal?.removeEventListener('abort', abort);
    }
  }

  /**
   * Returns a function for the ms that a call has left. The client's timeout begins again whenever
   * the queue advances, or else a long queue on a slow network would lose its last commands.
   */
  #countdown(own: number | undefined, place: Place | null): () => number {
    const began = performance.now();
    const timeout = own ?? this.#options.timeout ?? DEFAULT_TIMEOUT;
    const restarts = own === undefined && place !== null;
    return () =>
      (restarts ? Math.max(began, this.#queue.answeredAt) : began) + timeout - performance.now();
  }

  /** Returns a function that gives the token for each attempt of one call. */
  #tokensOfCall(key: string | undefined, signal: AbortSignal): () => Promise<string> {
    const userChanges = this.#userChanges;
    // With the next user's token, an attempt would run the command in that user's name.
    const isSameUser = (): boolean => userChanges === this.#userChanges;
    let token: string | undefined;
    return async () => {
      if (isSameUser()) {
        const current = await this.token(signal);
        this.onToken?.(current);
        if (isSameUser() && (key === undefined || mayBeRenewal(token ?? '', current)))
          token = current;
      }
      if (token !== undefined) return token;
      const message =
        'the user changed before the call had its token. Await it before userChanged()';
      throw new RequestError('ABORTED', message, 'not applied', key);
    };
  }

  /**
   * On a server, the token function may by now return the token of another request, which must not
   * replace one that was never valid. So outside a page, a renewal needs an outage, or an earlier
   * command that had the same token or was renewed too.
   */
  #mayHaveExpired(token: string, memberAtCall: number): boolean {
    if (token === '') return false;
    if (isPage() || this.#current !== memberAtCall) return true;
    return this.#accepted.token === token || this.#accepted.wasRenewed;
  }

  async #retry(call: Call): Promise<unknown> {
    const { name, path, attempts, key, place, signal } = call;
    const memberAtCall = this.#current;
    let firstToken = '';
    try {
      firstToken = await call.firstToken;
      if (place?.turn) await unlessAborted(place.turn, signal);
    } catch (thrown) {
      if (!signal.aborted) throw thrown;
    }
    const mayRenew = Boolean(place?.turn) && this.#mayHaveExpired(firstToken, memberAtCall);
    let wasRenewed = false;
    let outcome: Outcome = 'not applied';
    let last: NonNullable<Body['error']> = {
      code: 'TIMEOUT',
      message: 'no member has answered',
      outcome,
    };

    for (let failures = 1; !signal.aborted && call.timeLeft() > 0; failures += 1) {
      let headers: Headers;
      try {
        headers = requestHeaders(failures === 1 ? firstToken : await call.nextToken(), key);
      } catch (thrown) {
        if (signal.aborted) break;
        if (outcome === 'not applied') throw thrown;
        // An earlier attempt may have run, so the caller needs its key.
        throw new RequestError('UNAUTHORIZED', `no token: ${String(thrown)}`, outcome, key);
      }
      if (signal.aborted) break;
      const { url, leave } = this.choose();
      const expectMark = key === undefined ? undefined : this.requestMark?.(headers);
      const answer = await attempts.next(url, path, headers, expectMark);
      // The token may have expired in the queue, and the next attempt asks for a new one.
      if (answer?.status === 401 && failures === 1 && mayRenew) {
        wasRenewed = true;
        continue;
      }
      if (answer !== null && !isTransient(answer.status, answer.body)) {
        const {
          status,
          index,
          body: { result, error },
        } = answer;
        if (place !== null) this.#queue.answeredAt = performance.now();
        if (place !== null && index >= 0) this.#accepted = { token: firstToken, wasRenewed };
        if (index >= 0 || error !== undefined) this.connection.noteAnswer();
        else this.connection.noteFailure(url);
        call.onIndex(index);
        if (status === 200) return fromJson(result, 'result');
        // An answer that is kept under the key is that of every attempt.
        const isKept = index >= 0 && ![423, 429, 507].includes(status);
        throw errorOf(name, error ?? badReply(url, status), isKept ? 'not applied' : outcome, key);
      }

      const isCancelled = signal.aborted && signal.reason !== TIMED_OUT;
      if (!isCancelled && (answer?.index ?? -1) < 0) this.connection.noteFailure(url);
      last = answer?.body.error ?? last;
      if (key !== undefined && answer?.body.error?.outcome !== 'not applied') outcome = 'unknown';
      leave();
      await sleep(this.backoff(failures), signal);
    }
    if (this.isClosed)
      throw new RequestError('ABORTED', 'the client is closed. Call connect() again', outcome, key);
    if (signal.aborted && signal.reason !== TIMED_OUT)
      throw new RequestError('ABORTED', 'the call was aborted by its signal', outcome, key);
    throw errorOf(name, last, outcome, key);
  }
}
