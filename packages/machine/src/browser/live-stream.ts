/**
 * All live queries of a client share one stream, since a browser opens only six connections to a
 * host. A member begins a stream with linearizable reads, so reopening it brings every query up to
 * date. The client reopens it after a failure, for a new query, and if a result does not yet
 * reflect the client's last command.
 *
 * A stream's results belong to the token with which it was opened. That token is compared with the
 * current one before a result is delivered, so that a page never gets the data of its previous
 * user.
 */
import { DONE, PendingReads } from '../pending-reads.ts';
import { fromJson, toJson } from '../values/json.ts';
import { onVisibilityChange, reserveConnection } from './connection-budget.ts';
import {
  type Body,
  badReply,
  bodyOf,
  errorOf,
  hasType,
  isTransient,
  type Members,
  RequestError,
  requestHeaders,
  sleep,
} from './members.ts';

/** A stream that is silent for this many ms is dead, since a member sends a heartbeat every 5 s. */
const SILENCE = 12_000;
/** How many ms to wait for a result that reflects the last command, before reopening the stream. */
const GRACE = 50;
/** The backoff is reset once a stream has lasted this many ms. */
const STABLE = 1000;
const MAX_QUERIES = 100;

interface Followed {
  readonly name: string;
  readonly input: unknown;
  readonly reads: PendingReads;
  /** The latest result while it has not been read, as JSON. */
  latest: { readonly index: number; readonly text: string } | null;
  lastRead: string | null;
  end: { readonly error: Error | null } | null;
}

interface StreamEvent {
  /** The position of the query in the request, or -1 if the event concerns the whole stream. */
  readonly at: number;
  readonly index: number;
  readonly body: Body;
}

/** Parses a server-sent event. A comment, such as a heartbeat, yields an empty list. */
function parseEvent(text: string): StreamEvent[] {
  const data = /(?:^|\n)data: ([^\n]*)/.exec(text)?.[1];
  if (data === undefined) return [];
  const { at = -1, ...body } = JSON.parse(data) as Body & { readonly at?: number };
  return [{ at, index: Number(/^id: (\d+)/.exec(text)?.[1]), body }];
}

export class LiveStream {
  readonly #members: Members;
  readonly #followed = new Set<Followed>();
  #controller: AbortController | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #mustReopen = false;
  /** The token of the latest stream, or null if its results were discarded. */
  #token: string | null = null;
  /** The number of consecutive checks at which the token had changed. */
  #tokenChanges = 0;

  constructor(members: Members) {
    this.#members = members;
    members.onToken = (token) => {
      if (token !== this.#token && !this.#isTokenAlwaysNew()) void this.#checkToken();
    };
  }

  /** Each query yields again, even an equal result, since the page may have cleared its view. */
  userChanged(): void {
    for (const one of this.#followed) one.lastRead = null;
    this.#restart();
  }

  /** Discards the stream and its unread results, and opens another with the current token. */
  #restart(): void {
    this.#controller?.abort();
    this.#useToken(null);
    this.#reopenSoon();
  }

  close(): void {
    for (const one of this.#followed) this.#end(one, null);
    this.#controller?.abort();
  }

  follow(
    name: string,
    input: unknown,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<unknown> {
    if (this.#followed.size >= MAX_QUERIES)
      throw new RequestError(
        'TOO_MANY_LIVE_QUERIES',
        `a client has at most ${MAX_QUERIES}. End some`,
        'not applied',
      );
    const json = input === undefined ? undefined : toJson(input);
    const one: Followed = {
      name,
      input: json,
      reads: new PendingReads(),
      latest: null,
      lastRead: null,
      end: null,
    };
    const stop = (): void => {
      signal?.removeEventListener('abort', stop);
      if (this.#end(one, null)) this.#reopenSoon();
    };
    this.#followed.add(one);
    this.#reopenSoon();
    signal?.addEventListener('abort', stop);
    if (signal?.aborted || this.#members.isClosed) stop();

    const serve = async (): Promise<void> => {
      // The user may have changed while the result waited to be read.
      if (one.latest !== null) await this.#checkToken();
      this.#serve(one);
    };
    const iterator: AsyncIterableIterator<unknown> = {
      [Symbol.asyncIterator]: () => iterator,
      next() {
        const next = one.reads.add();
        void serve();
        return next;
      },
      return: () => {
        stop();
        return Promise.resolve(DONE);
      },
    };
    return iterator;
  }

  #useToken(token: string | null): void {
    if (token !== this.#token) for (const one of this.#followed) one.latest = null;
    this.#token = token;
  }

  /** Restarts the stream if the token has changed, or if the current token cannot be obtained. */
  async #checkToken(signal?: AbortSignal): Promise<void> {
    const opened = this.#token;
    if (opened === null || this.#followed.size === 0) return;
    const current = await this.#members.token(signal).catch(() => null);
    if (opened !== this.#token || signal?.aborted) return;
    this.#tokenChanges = current === opened ? 0 : this.#tokenChanges + 1;
    if (current !== opened) this.#restart();
  }

  /**
   * Whether the token function seems to sign a new token on every call, so that tokens never
   * compare equal. In that case the first result of each query on a stream is delivered unchecked,
   * and every update or heartbeat opens a new stream.
   */
  #isTokenAlwaysNew(): boolean {
    return this.#tokenChanges > 2;
  }

  #serve(one: Followed): void {
    const { reads, latest, end } = one;
    if (end !== null) reads.end(end.error);
    if (latest === null || reads.isEmpty) return;
    if (this.#isBehind(one)) this.#timer ??= setTimeout(() => this.#onTimer(), GRACE);
    else {
      one.latest = null;
      one.lastRead = latest.text;
      reads.give(fromJson((JSON.parse(latest.text) as Body).result, 'result'));
    }
  }

  #isBehind({ latest }: Followed): boolean {
    return latest !== null && latest.index < this.#members.lastIndex;
  }

  #end(one: Followed, error: Error | null): boolean {
    if (!this.#followed.delete(one)) return false;
    one.end = { error };
    one.latest = null;
    this.#serve(one);
    return true;
  }

  /** Queries that begin or end together open one stream. */
  #reopenSoon(): void {
    this.#mustReopen = true;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#onTimer());
  }

  #onTimer(): void {
    this.#timer = undefined;
    const behind = [...this.#followed].filter((one) => this.#isBehind(one));
    if (!this.#mustReopen && behind.length === 0) return;
    this.#mustReopen = false;
    for (const one of behind) one.latest = null;
    this.#controller?.abort();
    this.#controller = new AbortController();
    void this.#keepOpen(this.#controller.signal);
  }

  async #keepOpen(signal: AbortSignal): Promise<void> {
    const stopListening = onVisibilityChange(() => this.#reopenSoon());
    let failures = 0;
    while (!signal.aborted && this.#followed.size > 0) {
      const { url, leave } = this.#members.choose();
      const { closeAfter, pause, release } = await reserveConnection(url);
      const [began, { lastIndex }] = [performance.now(), this.#members];
      const isComplete = !signal.aborted && (await this.#read(url, signal, closeAfter));
      release?.();
      if (signal.aborted) break;
      if (isComplete || performance.now() - began > STABLE) failures = 0;
      if (!isComplete) {
        leave();
        await sleep(this.#members.backoff(++failures), signal);
      } else if (lastIndex === this.#members.lastIndex) await this.#pause(pause, signal);
    }
    stopListening();
  }

  /** Waits for the next poll. A command from this client ends the wait early. */
  async #pause(milliseconds: number, signal: AbortSignal): Promise<void> {
    this.#members.onCommand = () => this.#reopenSoon();
    await sleep(milliseconds, signal);
    this.#members.onCommand = undefined;
  }

  /** Returns true if the stream has lasted until `closeAfter` ms after its first results. */
  async #read(url: string, closed: AbortSignal, closeAfter: number | null): Promise<boolean> {
    const all = [...this.#followed];
    const controller = new AbortController();
    const abort = (): void => controller.abort();
    let silence = setTimeout(abort, SILENCE);
    let closing: typeof silence | undefined;
    let isComplete = false;
    const complete = (): void => {
      isComplete = true;
      abort();
    };
    closed.addEventListener('abort', abort);
    try {
      const body = JSON.stringify(all.map(({ name, input }) => ({ name, input })));
      const headers = await this.#authorize(all, controller.signal);
      const { lastIndex } = this.#members;
      const response = await fetch(`${url}/live`, {
        method: 'POST',
        headers,
        body,
        signal: controller.signal,
      });
      if (!hasType(response, 'text/event-stream')) {
        const refusal = await bodyOf(response);
        // A refusal of the previous user's token must not end the queries of the current one.
        if (!this.#isTokenAlwaysNew()) await this.#checkToken(controller.signal);
        if (!controller.signal.aborted) this.#onRefusal(all, url, response.status, refusal);
        return false;
      }

      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
      const answered = new Set<number>();
      let rest = '';
      for (
        let read = await reader.read();
        !read.done && !closed.aborted;
        read = await reader.read()
      ) {
        clearTimeout(silence);
        silence = setTimeout(abort, SILENCE);
        rest += read.value;
        // A large result arrives in many parts, and is searched only once.
        if (!read.value.includes('\n')) continue;
        const events = rest.split('\n\n');
        rest = events.pop()!;
        const parsed = events.flatMap(parseEvent);
        const isOpening = answered.size < all.length && !parsed.some(({ at }) => answered.has(at));
        for (const { at } of parsed) answered.add(at);
        if (!isOpening || !this.#isTokenAlwaysNew()) await this.#checkToken(controller.signal);
        if (
          controller.signal.aborted ||
          !parsed.every((event) => this.#onEvent(all, event, lastIndex))
        )
          break;
        // A heartbeat also ends a poll, since a query may wait a long time for an index build.
        if (closeAfter === null || (answered.size < all.length && !events.includes(':'))) continue;
        // No timer is used, since a hidden tab would delay it and hold the connection for a second.
        if (closeAfter === 0) return true;
        closing ??= setTimeout(complete, closeAfter);
      }
    } catch {
      // The network or the token function has failed, or the stream was aborted here.
    } finally {
      clearTimeout(closing);
      clearTimeout(silence);
      closed.removeEventListener('abort', abort);
      abort();
    }
    return isComplete;
  }

  /** Returns the headers of a new stream. */
  async #authorize(all: readonly Followed[], closed: AbortSignal): Promise<Headers> {
    const token = await this.#members.token(closed);
    if (!closed.aborted) this.#useToken(token);
    try {
      return requestHeaders(token);
    } catch (error) {
      // The token is not valid in a header, so a retry would fail in the same way.
      if (!closed.aborted) for (const one of all) this.#end(one, error as Error);
      throw error;
    }
  }

  #onRefusal(all: readonly Followed[], url: string, status: number, body: Body): void {
    if (isTransient(status, body) || status === 429) return;
    const error = body.error ?? badReply(url, status);
    for (const one of all) this.#end(one, errorOf(one.name, error));
  }

  /** `lastIndex` was read before the stream opened. Returns false if it must be reopened. */
  #onEvent(all: readonly Followed[], { at, index, body }: StreamEvent, lastIndex: number): boolean {
    const one = all[at];
    // The whole stream has failed. A retry may succeed with a renewed token or another member.
    if (one === undefined) return false;
    if (one.end !== null) return true;
    if (body.error !== undefined) this.#end(one, errorOf(one.name, body.error));
    else {
      const text = JSON.stringify(body);
      // Only a cluster that was created anew, as in development, reads at a lower index.
      if (index < lastIndex) this.#members.lastIndex = Math.min(this.#members.lastIndex, index);
      one.latest = text === one.lastRead ? null : { index, text };
      this.#serve(one);
    }
    return true;
  }
}
