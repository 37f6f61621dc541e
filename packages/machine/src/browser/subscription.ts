/**
 * One `POST /live` with its events, and the requests that change its queries. If a proxy replaces the
 * header `accept`, the stream gets no id and no marks, and its queries cannot be changed.
 */
import { parseJsonText } from '../values/parse-json.ts';
import type { Body } from './attempts.ts';
import { partsOf, Silence, timeToSend } from './silence.ts';

/** A stream that is silent for this many ms is dead, since a member sends a heartbeat every 5 s. */
const SILENCE = 12_000;
/** A change that has no answer after this many ms counts as failed. */
const CHANGE_TIMEOUT = 3000;
/** A member writes to the stream before it promises a mark. That may lag by this many ms. */
const ECHO_TIMEOUT = 400;
/**
 * Caps the round-trip time, in ms, that is estimated from how long a stream took to open. A longer
 * delay is assumed to have another cause than the network.
 */
const MAX_ROUND_TRIP = 2500;

export interface Query {
  readonly name: string;
  readonly input: unknown;
  /** The last result that has arrived, which a member need not send again. */
  cached?: { readonly etag: string | undefined; readonly text: string };
}

export interface StreamEvent extends Body {
  readonly index: number;
  /** The position of the query. An error without one concerns the whole stream. */
  readonly at?: number;
  readonly etag?: string;
  readonly unchanged?: true;
  readonly stream?: string;
  /** The index at which all results so far are current, or null if the member has found none. */
  readonly mark?: number | null;
}

/** A result is kept as JSON, so that it can be compared. */
export type Update = { readonly index: number; readonly text: string } | NonNullable<Body['error']>;

/** Parses a server-sent event. A comment, such as a heartbeat, yields an empty list. */
function parseEvent(text: string): StreamEvent[] {
  const data = /(?:^|\n)data: ([^\n]*)/.exec(text)?.[1];
  if (data === undefined) return [];
  return [{ ...(parseJsonText(data) as object), index: Number(/^id: (\d+)/.exec(text)?.[1]) }];
}

const requestOf = ({ name, input, cached }: Query): object => ({ name, input, etag: cached?.etag });

export class Subscription<One extends Query> {
  readonly url: string;
  readonly began = performance.now();
  /** The stream was opened with these queries, and after the command with this index. */
  readonly firstQueries: readonly One[];
  firstIndex: number;
  /** A mark concerns only these queries, for which the stream has had a result. */
  readonly answered = new WeakSet<One>();
  /** The queries by their positions. */
  readonly queries: Map<number, One>;
  /** The updates that wait for a mark. */
  readonly updates = new Map<One, Update>();
  /** It is undefined until the first event, and null for a stream without marks. */
  id: string | null | undefined;
  /** The latest mark. */
  mark: number | null | undefined;
  /** The member has sent a mark at this index or a later one, or owes one. */
  after: number;
  /** How many ms the first mark has taken, which is what another stream would cost. */
  startTime: number | undefined;
  /** How many ms the response headers took to arrive. It is added to the shorter timeouts. */
  roundTrip = 0;
  /** The `user` in the member's introduction, if it has sent one. */
  user: string | undefined;
  isChanging = false;
  hasFallenSilent = false;
  readonly #controller = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  #headers!: Headers;
  #nextAt: number;
  #parts = 0;
  #awaitsEcho = false;
  readonly silence = new Silence(() => {
    this.hasFallenSilent = !this.#awaitsEcho;
    this.close();
  });
  /**
   * The timeout of a request that updates the open stream. Bytes that arrive on the stream extend
   * it, since on a slow link the request's answer may be queued behind them.
   */
  readonly #changeSilence = new Silence(() => this.close());

  constructor(url: string, queries: Iterable<One>, after: number) {
    this.url = url;
    this.firstQueries = [...queries];
    this.firstIndex = after;
    this.queries = new Map(this.firstQueries.entries());
    this.#nextAt = this.queries.size;
    this.after = after;
    this.#expectData();
  }

  readonly close = (): void => {
    this.silence.stop();
    this.#controller.abort();
  };

  /** `parameter` is added to the header Accept. */
  async open(headers: Headers, parameter: string): Promise<Response> {
    this.#headers = headers;
    // Unlike a header of our own, this one needs no change to a proxy's rules for CORS.
    headers.set('accept', `text/event-stream; version=2${parameter}`);
    const response = await this.#post(this.firstQueries.map(requestOf), this.silence, SILENCE);
    this.roundTrip = Math.min(performance.now() - this.began, MAX_ROUND_TRIP);
    return response;
  }

  /** Yields the events that arrive together. */
  async *read(
    response: Response,
  ): AsyncGenerator<{ events: StreamEvent[]; hasHeartbeat: boolean }> {
    let rest = '';
    for await (const part of partsOf(response, this.silence, this.#changeSilence)) {
      if (this.signal.aborted) return;
      const hasLineEnd = part.includes('\n');
      this.#parts += 1;
      if (hasLineEnd || this.#awaitsEcho) this.#expectData();
      rest += part;
      // A large result arrives in many parts, and is searched only once.
      if (!hasLineEnd) continue;
      const texts = rest.split('\n\n');
      rest = texts.pop()!;
      if (texts.length === 0) continue;
      const events = texts.flatMap(parseEvent);
      this.id ??= events[0]?.stream ?? null;
      yield { events, hasHeartbeat: texts.includes(':') };
    }
  }

  /** Keeps the result or error of a query until the next mark. */
  hold({ at, index, result, error, etag, unchanged }: StreamEvent): void {
    const one = this.queries.get(at!);
    if (one === undefined) return;
    if (!error && !unchanged) one.cached = { etag, text: JSON.stringify({ result }) };
    this.answered.add(one);
    this.updates.set(one, error ?? { index, text: one.cached!.text });
  }

  /** Drops a query that the member has ended. */
  forget(ended: One): void {
    for (const [at, one] of this.queries) if (one === ended) this.queries.delete(at);
  }

  hasExactly(queries: ReadonlySet<One>): boolean {
    const own = [...this.queries.values()];
    return own.length === queries.size && own.every((one) => queries.has(one));
  }

  /**
   * Makes these the queries of the stream, and asks for a mark. Returns false if that has failed,
   * as it does when a load balancer picks another member.
   */
  async change(queries: ReadonlySet<One>, after: number): Promise<boolean> {
    const added = new Set(queries);
    const remove = [...this.queries].flatMap(([at, one]) => (added.delete(one) ? [] : at));
    const add = [...added].map(requestOf);
    const body = { stream: this.id, at: this.#nextAt, add, remove, after };
    for (const at of remove) this.queries.delete(at);
    for (const one of added) this.queries.set(this.#nextAt++, one);

    const parts = this.#parts;
    try {
      const response = await this.#post(body, this.#changeSilence, CHANGE_TIMEOUT + this.roundTrip);
      if (((await response.json()) as Body).result !== true) return false;
    } catch {
      return false;
    } finally {
      this.#changeSilence.stop();
    }
    this.#expectMark(after, parts);
    return true;
  }

  /** Names the stream in a command. In its URL, each new id would need another CORS preflight. */
  requestMark(headers: Headers): (index: number) => void {
    const parts = this.#parts;
    if (this.id && !this.signal.aborted)
      headers.set('accept', `application/json; stream=${this.id}`);
    return (index) => this.#expectMark(index, parts);
  }

  #expectMark(after: number, partsAtRequest: number): void {
    if (this.signal.aborted) return;
    this.after = Math.max(this.after, after);
    if (partsAtRequest === this.#parts && !this.#awaitsEcho) this.#expectData(true);
  }

  /**
   * Whether each query with which the stream was opened has ended, or got a result and its mark.
   */
  hasServed(followed: ReadonlySet<One>): boolean {
    return (
      this.updates.size === 0 &&
      this.firstQueries.every((one) => this.answered.has(one) || !followed.has(one))
    );
  }

  #post(request: object, silence: Silence, limit: number): Promise<Response> {
    const { signal } = this;
    const body = JSON.stringify(request);
    if (!signal.aborted) silence.start(limit, timeToSend(body));
    return fetch(`${this.url}/live`, { method: 'POST', headers: this.#headers, signal, body });
  }

  #expectData(isEcho = false): void {
    if (this.signal.aborted) return;
    this.#awaitsEcho = isEcho;
    this.silence.start(isEcho ? ECHO_TIMEOUT + this.roundTrip : SILENCE);
  }
}
