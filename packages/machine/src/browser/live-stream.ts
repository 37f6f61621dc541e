/**
 * All live queries of a client share one stream, since a browser opens only six connections to a
 * host. A member begins a stream with linearizable reads, so opening it anew brings every query up
 * to date: after a failure, for a new query, and for a result that lacks the client's last command.
 */
import { DONE, PendingReads } from '../pending-reads.ts';
import { fromJson, toJson } from '../values/json.ts';
import {
  type Body,
  badReply,
  bodyOf,
  errorOf,
  hasType,
  isTransient,
  type Members,
  RequestError,
  sleep,
} from './members.ts';

/** A member sends a comment every 5 s. In ms. */
const SILENCE = 12_000;
/** The result that includes a command is usually just behind its answer. */
const GRACE = 50;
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

export class LiveStream {
  readonly #members: Members;
  readonly #followed = new Set<Followed>();
  #controller: AbortController | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #mustReopen = false;

  constructor(members: Members) {
    this.#members = members;
  }

  follow(
    name: string,
    input: unknown,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<unknown> {
    if (this.#followed.size >= MAX_QUERIES)
      throw new RequestError(
        'TOO_MANY_LIVE_QUERIES',
        'a client has at most 100. End some',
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
    if (signal?.aborted) stop();

    const serve = (): void => this.#serve(one);
    const iterator: AsyncIterableIterator<unknown> = {
      [Symbol.asyncIterator]: () => iterator,
      next() {
        const next = one.reads.add();
        serve();
        return next;
      },
      return: () => {
        stop();
        return Promise.resolve(DONE);
      },
    };
    return iterator;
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
    for (let failures = 1; !signal.aborted && this.#followed.size > 0; failures += 1) {
      const { url, leave } = this.#members.choose();
      const began = performance.now();
      await this.#read(url, signal).catch(() => {});
      if (signal.aborted) return;
      if (performance.now() - began > SILENCE) failures = 1;
      leave();
      await sleep(this.#members.backoff(failures), signal);
    }
  }

  async #read(url: string, closed: AbortSignal): Promise<void> {
    const all = [...this.#followed];
    const controller = new AbortController();
    const abort = (): void => controller.abort();
    let silence = setTimeout(abort, SILENCE);
    closed.addEventListener('abort', abort);
    try {
      const body = JSON.stringify(all.map(({ name, input }) => ({ name, input })));
      const headers = await this.#members.headers().catch((error: Error) => {
        for (const one of all) this.#end(one, error);
        throw error;
      });
      const { lastIndex } = this.#members;
      const response = await fetch(`${url}/live`, {
        method: 'POST',
        headers,
        body,
        signal: controller.signal,
      });
      if (!hasType(response, 'text/event-stream')) {
        this.#onRefusal(all, url, response.status, await bodyOf(response));
        return;
      }

      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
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
        if (!events.every((event) => this.#onEvent(all, event, lastIndex))) return;
      }
    } finally {
      clearTimeout(silence);
      closed.removeEventListener('abort', abort);
      abort();
    }
  }

  #onRefusal(all: readonly Followed[], url: string, status: number, body: Body): void {
    if (isTransient(status, body) || status === 429) return;
    const error = body.error ?? badReply(url, status);
    for (const one of all) this.#end(one, errorOf(one.name, error));
  }

  /** `lastIndex` is from before the stream. Returns false if that is to be opened again. */
  #onEvent(all: readonly Followed[], event: string, lastIndex: number): boolean {
    const data = /(?:^|\n)data: ([^\n]*)/.exec(event)?.[1];
    if (data === undefined) return true;
    const { at = -1, ...body } = JSON.parse(data) as Body & { readonly at?: number };
    const one = all[at];
    // An error of the whole stream: the token may have been renewed since, or another member has
    // room.
    if (one === undefined) return false;
    if (one.end !== null) return true;
    if (body.error !== undefined) this.#end(one, errorOf(one.name, body.error));
    else {
      const text = JSON.stringify(body);
      const index = Number(/^id: (\d+)/.exec(event)![1]);
      // Only a cluster that was created anew, as in development, reads at a lower index.
      if (index < lastIndex) this.#members.lastIndex = Math.min(this.#members.lastIndex, index);
      one.latest = text === one.lastRead ? null : { index, text };
      this.#serve(one);
    }
    return true;
  }
}
