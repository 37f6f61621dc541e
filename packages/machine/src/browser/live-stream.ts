/**
 * All live queries of a client share one stream, since a browser opens only six connections to a
 * host. Results are published together at the member's marks, and a command resolves at the first
 * mark that includes it. A member begins a stream with linearizable reads, so reopening it brings
 * every query up to date. The client does that whenever it cannot change the stream or get a mark.
 *
 * A stream's results belong to the token with which it was opened. That token is compared with the
 * current one before a result is delivered, so that a page never gets the data of its previous
 * user. A query goes on with another token only for the same user, or after `userChanged()`.
 */

import { DONE, PendingReads } from '../pending-reads.ts';
import { fromJson, toJson } from '../values/json.ts';
import { parseJsonText } from '../values/parse-json.ts';
import { type Body, bodyOf, hasType } from './attempts.ts';
import { onPageChange, reserveConnection } from './connection-budget.ts';
import { badReply, errorOf, RequestError, USER_CHANGED } from './errors.ts';
import { type Members, requestHeaders, sleep } from './members.ts';
import { OwnCommands } from './own-commands.ts';
import { isTransient } from './policy.ts';
import { type Query, type StreamEvent, Subscription } from './subscription.ts';

/**
 * If a command has reached another member than the stream's, its mark is asked for after these ms.
 */
const ASK_DELAY = 10;
/**
 * If the client must update a stream (for changed queries, or after a command) that has not started
 * yet, it normally waits for the start. If it requested the stream more than this many ms ago, it
 * opens a new one instead. Each such replacement doubles the limit, so that a stream can start on a
 * slow link too. The limit is reset when events arrive.
 */
const SLOW_START = 2000;
/** After this many ms, a heartbeat ends the wait for the first results. */
const STALLED_START = 4000;
/** How many ms to wait for a result that reflects the last command, before reopening the stream. */
const GRACE = 50;
/** A member that is slow to open a stream gets that long for a mark, up to this many ms. */
const MAX_GRACE = 300;
/** The backoff is reset once a stream has lasted this many ms. */
const STABLE = 1000;
const MAX_QUERIES = 100;
const OF_OTHER_USER =
  'this live query was started for another user. To keep live queries, call userChanged() at each login and logout';

interface Followed extends Query {
  readonly reads: PendingReads;
  /** The latest result while it has not been read, as JSON. */
  latest: { readonly index: number; readonly text: string } | null;
  lastRead: string | null;
  /** For whom the query was started. It is empty for a visitor, and while that is unknown. */
  user: string;
  end: { readonly error: Error | null } | null;
}

type Stream = Subscription<Followed>;

export class LiveStream {
  readonly #members: Members;
  readonly #followed = new Set<Followed>();
  readonly #commands = new OwnCommands();
  /** The latest stream, which may have ended. */
  #stream: Stream | null = null;
  /** This is false if the last stream that has brought events had no marks. */
  #hasMarks = true;
  #controller: AbortController | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #mustReopen = false;
  #slowStart = SLOW_START;
  /** The token of the latest stream, or null if its results were discarded. */
  #token: string | null = null;
  /** The number of consecutive checks at which the token had changed. */
  #tokenChanges = 0;

  constructor(members: Members) {
    this.#members = members;
    members.onToken = (token) => {
      if (token !== this.#token && !this.#isTokenAlwaysNew()) void this.#checkToken();
    };
    members.requestMark = (headers) => this.#stream?.requestMark(headers);
    members.onCommand = (index, signal, mayWait) => {
      const isShown = this.#followed.size === 0 || index <= (this.#stream?.mark ?? 0);
      if (!isShown) this.#syncAfter(ASK_DELAY);
      const getsMarks = this.#hasMarks && this.#stream?.mark !== null;
      return this.#commands.add(
        index,
        signal,
        mayWait && getsMarks && !isShown,
        this.#stream?.roundTrip,
      );
    };
  }

  /** Each query yields again, even an equal result, since the page may have cleared its view. */
  userChanged(): void {
    for (const one of this.#followed) [one.lastRead, one.user] = [null, ''];
    this.#restart();
  }

  /** If no member has seen the current token, the first result of the query decides its user. */
  async #noteUser(one: Followed): Promise<void> {
    const { tokens, policy } = this.#members;
    const { userChanges } = policy;
    const token = await tokens.current().catch(() => '');
    if (userChanges === policy.userChanges) one.user ||= policy.users.of(token) ?? '';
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
        `a client can have at most ${MAX_QUERIES} live queries at a time. End those that you no longer need`,
        'not applied',
      );
    const json = input === undefined ? undefined : toJson(input);
    const one: Followed = {
      name,
      input: json,
      reads: new PendingReads(),
      latest: null,
      lastRead: null,
      user: '',
      end: null,
    };
    const stop = (): void => {
      signal?.removeEventListener('abort', stop);
      if (this.#end(one, null)) this.#syncSoon();
    };
    this.#followed.add(one);
    this.#syncSoon();
    signal?.addEventListener('abort', stop);
    if (signal?.aborted || this.#members.isClosed) stop();
    else void this.#noteUser(one);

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
    const current = await this.#members.tokens.current(signal).catch(() => null);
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
    if (this.#isBehind(one)) this.#syncAfter(GRACE);
    else {
      one.latest = null;
      one.lastRead = latest.text;
      reads.give(fromJson((parseJsonText(latest.text) as Body).result, 'result'));
    }
  }

  #isBehind({ latest }: Followed): boolean {
    return latest !== null && latest.index < this.#commands.resolved;
  }

  #end(one: Followed, error: Error | null): boolean {
    if (!this.#followed.delete(one)) return false;
    one.end = { error };
    one.latest = null;
    this.#serve(one);
    return true;
  }

  #reopenSoon(): void {
    this.#mustReopen = true;
    this.#syncSoon();
  }

  /** Queries that begin or end together need only one request. */
  #syncSoon(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#syncAfter(0);
  }

  #syncAfter(milliseconds: number): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#sync();
    }, milliseconds);
  }

  /** Makes the stream carry the followed queries, and catch up with the client's commands. */
  #sync(): void {
    const stream = this.#stream;
    if (stream === null || this.#mustReopen || this.#needsNewStream(stream)) this.#reopen();
    else if (stream.id && !stream.isChanging && this.#isOutdated(stream)) void this.#change(stream);
  }

  #isOutdated(stream: Stream): boolean {
    return stream.after < this.#commands.answered || !stream.hasExactly(this.#followed);
  }

  #needsNewStream(stream: Stream): boolean {
    const followed = [...this.#followed];
    const hasEnded = stream.signal.aborted;
    const getsNoMarks = hasEnded || stream.id === null || stream.mark === null;
    if (followed.length === 0) return true;
    if (getsNoMarks && followed.some((one) => this.#isBehind(one))) return true;
    if (!this.#isOutdated(stream)) return false;
    if (hasEnded) return true;
    if (stream.id === null) return !stream.hasExactly(this.#followed);
    // Calls move on from a member only after it has failed.
    if (stream.url !== this.#members.urlOf()) return true;
    const isSlow = stream.id === undefined && performance.now() - stream.began > this.#slowStart;
    if (isSlow) this.#slowStart *= 2;
    return isSlow;
  }

  async #change(stream: Stream): Promise<void> {
    const { answered } = this.#commands;
    const isOnlyForMark = stream.hasExactly(this.#followed);
    stream.isChanging = true;
    const isChanged = await stream.change(this.#followed, answered);
    // The mark may still come unasked, since the stream's member may only be a little behind.
    const grace = Math.min(GRACE + (stream.startTime ?? 0), MAX_GRACE);
    if (!isChanged && isOnlyForMark) await sleep(grace, stream.signal);
    stream.isChanging = false;
    if (stream !== this.#stream) return;
    if (isChanged || (isOnlyForMark && stream.after >= answered)) this.#syncAfter(0);
    else this.#reopenSoon();
  }

  #reopen(): void {
    this.#mustReopen = false;
    for (const one of this.#followed) if (this.#isBehind(one)) one.latest = null;
    this.#controller?.abort();
    this.#controller = new AbortController();
    void this.#keepOpen(this.#controller.signal);
  }

  async #keepOpen(signal: AbortSignal): Promise<void> {
    const stopListening = onPageChange(() => this.#reopenSoon());
    const { policy } = this.#members;
    let failures = 0;
    while (!signal.aborted && this.#followed.size > 0) {
      const { member } = policy;
      const url = this.#members.urlOf(member);
      const { closeAfter, pause, release } = await reserveConnection(url);
      const [began, { answered }] = [performance.now(), this.#commands];
      const isComplete = !signal.aborted && (await this.#read(url, signal, closeAfter));
      release?.();
      if (signal.aborted || this.#followed.size === 0) break;
      if (isComplete || performance.now() - began > STABLE) failures = 0;
      if (!isComplete) {
        policy.leave(member);
        await sleep(policy.backoff(++failures), signal);
      } else if (answered === this.#commands.answered && !this.#hasNewQueries())
        await sleep(pause, signal);
    }
    if (this.#followed.size === 0) this.#commands.release();
    stopListening();
  }

  /** Whether a query has begun since the latest stream was opened. */
  #hasNewQueries(): boolean {
    return [...this.#followed].some((one) => !this.#stream!.firstQueries.includes(one));
  }

  /** Returns true if the stream has lasted until `closeAfter` ms after its first results. */
  async #read(url: string, closed: AbortSignal, closeAfter: number | null): Promise<boolean> {
    const { connection, guard } = this.#members;
    const stream = new Subscription(url, this.#followed, this.#commands.answered);
    const { signal, firstQueries } = stream;
    this.#stream = stream;
    let closing: ReturnType<typeof setTimeout> | undefined;
    let [isServed, isComplete] = [false, false];
    const complete = (): void => {
      isComplete = true;
      stream.close();
    };
    closed.addEventListener('abort', stream.close);
    try {
      const [token, headers] = await this.#authorize(firstQueries, signal);
      const { parameter, verdictOn } = guard.check(url, token);
      const response = await stream.open(headers, parameter);
      const verdict = verdictOn(response);
      stream.user = verdict.user;
      if (verdict.refusal || !hasType(response, 'text/event-stream')) {
        const { status } = verdict.refusal ?? response;
        const refusal = verdict.refusal?.body ?? (await bodyOf(response, stream.silence));
        const isFinal = !isTransient(status, refusal) && status !== 429;
        const isFull = refusal.error?.code === 'TOO_MANY_LIVE_QUERIES';
        if (isFull) this.#commands.release();
        isServed = isFull || (isFinal && refusal.error !== undefined);
        if (isServed) connection.noteAnswer();
        // A refusal of the previous user's token must not end the queries of the current one.
        if (!this.#isTokenAlwaysNew()) await this.#checkToken(signal);
        const error = refusal.error ?? badReply(url, status);
        if (isFinal && !signal.aborted)
          for (const one of firstQueries) this.#end(one, errorOf(one.name, error));
        return false;
      }

      const answered = new Set<number | undefined>();
      const hasFirstResults = (): boolean =>
        stream.id ? stream.mark !== undefined : answered.size >= firstQueries.length;
      for await (const { events, hasHeartbeat } of stream.read(response)) {
        for (const { index } of events) verdict.onIndex?.(index);
        const isOpening = !hasFirstResults() && !events.some(({ at }) => answered.has(at));
        if (!stream.id) for (const { at } of events) answered.add(at);
        if (!isOpening || !this.#isTokenAlwaysNew()) await this.#checkToken(signal);
        if (signal.aborted || !this.#onEvents(stream, events)) break;
        // A query may wait a long time for an index build, and then only heartbeats come.
        const hasWaited = hasHeartbeat && performance.now() - stream.began > STALLED_START;
        if (!hasFirstResults() && !hasWaited) continue;
        isServed = true;
        connection.noteAnswer();
        if (this.#followed.size === 0) return true;
        if (closeAfter === null || !(hasWaited || stream.hasServed(this.#followed))) continue;
        // No timer is used, since a hidden tab would delay it and hold the connection for a second.
        if (closeAfter === 0) return true;
        closing ??= setTimeout(complete, closeAfter);
      }
    } catch {
      // The network or the token function has failed, or the stream was aborted here.
    } finally {
      clearTimeout(closing);
      closed.removeEventListener('abort', stream.close);
      stream.close();
      if (stream.hasFallenSilent) connection.setStatus('offline');
      else if (!isServed && !closed.aborted) connection.noteFailure(url);
    }
    return isComplete;
  }

  /** Returns the token and the headers of a new stream. */
  async #authorize(all: readonly Followed[], closed: AbortSignal): Promise<[string, Headers]> {
    const token = await this.#members.tokens.current(closed);
    if (!closed.aborted) this.#useToken(token);
    try {
      return [token, requestHeaders(token)];
    } catch (error) {
      // The token is not valid in a header, so a retry would fail in the same way.
      if (!closed.aborted) for (const one of all) this.#end(one, error as Error);
      throw error;
    }
  }

  /**
   * Publishes the results up to the last mark. Returns false if the whole stream has failed: a
   * retry may succeed with a renewed token or another member.
   */
  #onEvents(stream: Stream, events: readonly StreamEvent[]): boolean {
    const commands = this.#commands;
    this.#hasMarks = stream.id !== null;
    this.#slowStart = SLOW_START + stream.roundTrip;
    let hasFailed = false;
    for (const event of events) {
      // Only a cluster that was created anew, as in development, reads at a lower index.
      if (event.index < stream.firstIndex) {
        commands.rewind(event.index);
        stream.firstIndex = event.index;
        stream.after = event.index;
      }
      if (event.at !== undefined) stream.hold(event);
      else hasFailed ||= event.error !== undefined;
      if (event.mark !== undefined || !this.#hasMarks) this.#onMark(stream, event.mark ?? null);
    }
    for (const one of this.#followed) this.#serve(one);
    commands.release(this.#hasMarks ? (stream.mark ?? 0) : Infinity);
    if (this.#isOutdated(stream)) this.#syncAfter(this.#hasMarks ? ASK_DELAY : GRACE);
    return !hasFailed;
  }

  #onMark(stream: Stream, mark: number | null): void {
    stream.after = Math.max(stream.after, mark ?? 0);
    if (mark !== null && mark < this.#commands.resolved) return;
    stream.mark = mark;
    stream.startTime ??= performance.now() - stream.began;
    for (const [one, update] of stream.updates) {
      one.user ||= stream.user ?? '';
      if (one.user !== (stream.user ?? one.user)) {
        if (this.#end(one, new RequestError(USER_CHANGED, OF_OTHER_USER, 'not applied')))
          this.#syncSoon();
      } else if ('code' in update) {
        stream.forget(one);
        this.#end(one, errorOf(one.name, update));
      } else if (one.end === null) one.latest = update.text === one.lastRead ? null : update;
    }
    stream.updates.clear();
    if (mark === null) return;
    for (const one of this.#followed)
      if (one.latest && stream.answered.has(one)) one.latest = { ...one.latest, index: mark };
  }
}
