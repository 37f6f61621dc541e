/**
 * Live queries as server-sent events. One stream may carry several, since a browser opens only six
 * connections to a host. A result is taken only when the socket has room, so nothing queues up.
 */
import type { ServerResponse } from 'node:http';
import {
  type Answer,
  type Caller,
  encodeRequest,
  type LivePort,
  LiveQuery,
  resultOf,
  type Spec,
} from '#machine';
import type { Gateway } from '../gateway.ts';
import type { HttpAnswer, HttpContext, HttpRequest } from '../http.ts';
import { mayDo, roleNeeded } from '../protocol.ts';
import {
  describeError,
  Failure,
  failureOf,
  refused,
  resultBody,
  TABLE_STATUSES,
} from './answers.ts';
import { livePortOf } from './live-port.ts';
import { assertOperation, identifyRequester } from './permissions.ts';
import { inputFrom, jsonOf } from './requests.ts';

/**
 * docs/applications/live-queries.md states these. The first leaves a quarter of the connections to
 * others.
 */
const MAX_STREAMS = 3000;
const MAX_STREAMS_OF_CALLER = 50;
const MAX_QUERIES = 100;
/** Visitors cannot be told apart, so they share these limits, which leave room for callers. */
const MAX_OF_VISITORS = { streams: 2000, queries: 25_000 };
/** These three times are in ms. */
const KEEP_ALIVE = 5000;
const STALL = 60_000;
const FIRST_RESULT = 10_000;

/** These errors end the whole stream, since a retry with another token or member may succeed. */
const STREAM_STATUSES = [401, 429, 503];
const EVENT_STREAM = 'text/event-stream';
const RETRY = 'retry: 1000\n\n';
const HEADERS = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' };

interface Wanted {
  readonly name: unknown;
  readonly input?: unknown;
}

export class LiveStreams {
  readonly #spec: Spec;
  readonly #access: HttpContext['access'];
  readonly #port: LivePort;
  readonly #open = new Set<Stream>();
  readonly #ofCaller = new Map<string, number>();
  readonly #ofVisitors = { streams: 0, queries: 0 };

  constructor(spec: Spec, gateway: Gateway, access: HttpContext['access']) {
    this.#spec = spec;
    this.#access = access;
    // The client moves on to another member, and knows its own commands.
    this.#port = livePortOf(gateway, {
      lastIndex: () => 0,
      endFor: (refusal) => ({ error: failureOf(gateway, refusal) }),
    });
  }

  /**
   * With a null name, the body lists the queries. A single query that fails at once has no stream.
   */
  async open(
    name: string | null,
    caller: Caller | null,
    request: HttpRequest,
  ): Promise<HttpAnswer> {
    const wanted = name === null ? listIn(request) : [{ name, input: jsonOf(request) }];
    const requester = identifyRequester(this.#spec, caller, request);
    const isVisitor = requester === 'visitor';
    if (this.#open.size >= MAX_STREAMS)
      throw tooMany(
        `This member has ${MAX_STREAMS.toLocaleString('en-US')} streams: ask another one.`,
      );
    const release = isVisitor ? this.#reserveForVisitor(wanted.length) : this.#reserve(caller);
    const stream: Stream = new Stream({
      isList: name === null,
      isAllowed: () => isVisitor || caller !== null || mayDo(this.#access(request.token), 'read'),
      onEnd: () => {
        release();
        this.#open.delete(stream);
      },
    });
    this.#open.add(stream);
    for (const one of wanted) {
      stream.add(String(one.name), (onChange) => {
        assertOperation(this.#spec, 'queries', one.name as string, requester);
        const call = encodeRequest(one.name as string, inputFrom(one.input));
        return new LiveQuery(
          this.#port,
          call,
          caller === null ? undefined : request.token,
          onChange,
        );
      });
    }
    if (name !== null) await stream.firstResult();
    return {
      status: 200,
      type: EVENT_STREAM,
      headers: HEADERS,
      body: '',
      stream: (response) => stream.begin(response),
    };
  }

  #reserveForVisitor(queries: number): () => void {
    const used = this.#ofVisitors;
    if (used.streams >= MAX_OF_VISITORS.streams || used.queries + queries > MAX_OF_VISITORS.queries)
      throw tooMany(
        'This member has too many live queries of visitors: log in, or ask another one.',
      );
    used.streams += 1;
    used.queries += queries;
    return () => {
      used.streams -= 1;
      used.queries -= queries;
    };
  }

  #reserve(caller: Caller | null): () => void {
    if (caller === null) return () => {};

    const add = (amount: number): void => {
      const count = (this.#ofCaller.get(caller.id) ?? 0) + amount;
      if (count > MAX_STREAMS_OF_CALLER)
        throw tooMany(
          'You have 50 streams at this member. End some, or put several queries into one with POST /live.',
        );
      if (count === 0) this.#ofCaller.delete(caller.id);
      else this.#ofCaller.set(caller.id, count);
    };
    add(1);
    return () => add(-1);
  }

  endAll(): void {
    for (const stream of [...this.#open]) stream.end();
  }
}

const tooMany = (message: string): Failure => new Failure(429, 'TOO_MANY_LIVE_QUERIES', message);

export const isFromEventSource = ({ method, headers }: HttpRequest): boolean =>
  method === 'GET' && headers.accept === EVENT_STREAM;

/** EventSource gives up for good at any status but 200, and connects again when a stream ends. */
export const errorStream = (body: object): HttpAnswer => ({
  status: 200,
  type: EVENT_STREAM,
  headers: HEADERS,
  body: RETRY + errorEvent(JSON.stringify(body)),
});

const errorEvent = (json: string): string => `event: error\ndata: ${json}\n\n`;

function listIn(request: HttpRequest): readonly Wanted[] {
  const list = jsonOf(request);
  const isWanted = (one: Wanted | null): boolean => typeof one?.name === 'string';
  if (Array.isArray(list) && list.length >= 1 && list.length <= MAX_QUERIES && list.every(isWanted))
    return list;
  throw new Failure(
    400,
    'BAD_REQUEST',
    `The body must list 1 to ${MAX_QUERIES} queries: [{"name": "NAME", "input": ...}].`,
  );
}

/** The subscribers of one query get the same object. */
const converted = new WeakMap<Answer, string>();

/** Throws RejectedError. */
function jsonOfAnswer(name: string, answer: Answer): string {
  if (!converted.has(answer))
    converted.set(answer, JSON.stringify(resultBody(resultOf(name, answer))));
  return converted.get(answer)!;
}

interface StreamOptions {
  readonly isList: boolean;
  /** Whether an operator's token still counts. The live queries check that of a caller. */
  isAllowed(): boolean;
  onEnd(): void;
}

/** A query, and what is to be sent for it: the first result, or its error. */
interface Entry {
  readonly at: number;
  readonly name: string;
  query?: LiveQuery;
  next?: Event | undefined;
}

type Event = { readonly index: number; readonly json: string } | { readonly error: unknown };

class Stream {
  readonly #options: StreamOptions;
  readonly #entries = new Set<Entry>();
  /** In the order in which they have changed, so that none starves. */
  readonly #changed = new Set<Entry>();
  #response: ServerResponse | null = null;
  #onChange: () => void = () => {};
  #keepAlive: NodeJS.Timeout | undefined;
  #isEnded = false;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  add(name: string, start: (onChange: () => void) => LiveQuery): void {
    const entry: Entry = { at: this.#entries.size, name };
    this.#entries.add(entry);
    try {
      entry.query = start(() => {
        this.#changed.add(entry);
        this.#onChange();
      });
    } catch (error) {
      entry.next = { error };
      this.#changed.add(entry);
    }
  }

  /** Throws the error of the only query, if that comes before a result. */
  async firstResult(): Promise<void> {
    const [entry] = this.#entries;
    const timedOut = refused(
      'TRY_AGAIN',
      'The query needs an index that is being built, or the member is busy.',
    );
    const timer = setTimeout(() => entry!.query?.stop({ error: timedOut }), FIRST_RESULT);
    const first = await new Promise<Event>((resolve) => {
      this.#onChange = (): void => {
        const event = this.#take(entry!);
        if (event === undefined) return;
        this.#onChange = (): void => {};
        resolve(event);
      };
      this.#onChange();
    });
    clearTimeout(timer);
    if ('error' in first) {
      this.end();
      throw first.error;
    }
    entry!.next = first;
  }

  begin(response: ServerResponse): void {
    this.#response = response;
    const { socket, req } = response;
    if (this.#isEnded || response.destroyed || socket === null || req.method === 'HEAD') {
      response.end();
      this.end();
      return;
    }
    response.once('close', () => this.end()).on('drain', () => this.#flush());
    // The server allows half-open connections, and would notice only at its next write.
    socket.setTimeout(STALL).once('end', () => this.end());
    this.#keepAlive = setInterval(() => this.#write(':\n\n'), KEEP_ALIVE).unref();
    this.#onChange = (): void => this.#flush();
    response.write(RETRY);
    this.#flush();
  }

  #take(entry: Entry): Event | undefined {
    const { next, query, name } = entry;
    entry.next = undefined;
    if (next !== undefined || query === undefined) return next;
    if (query.end !== null)
      return {
        error: query.end.error ?? refused('STOPPING', 'This member is stopping: ask another one.'),
      };
    const taken = query.take();
    try {
      return taken && { index: taken.index, json: jsonOfAnswer(name, taken.value) };
    } catch (error) {
      return { error };
    }
  }

  #flush(): void {
    for (const entry of this.#changed) {
      if (this.#isEnded || this.#response!.writableNeedDrain) return;
      const hadNext = entry.next !== undefined;
      const event = this.#entries.has(entry) ? this.#take(entry) : undefined;
      this.#changed.delete(entry);
      if (hadNext) this.#changed.add(entry);
      if (event !== undefined) this.#send(entry, event);
    }
  }

  #send(entry: Entry, event: Event): void {
    const dataOf = (json: string): string =>
      this.#options.isList ? `{"at":${entry.at}${json === '{}' ? '' : ','}${json.slice(1)}` : json;
    if (!('error' in event)) {
      this.#write(`id: ${event.index}\ndata: ${dataOf(event.json)}\n\n`);
      return;
    }

    const { status, body } = describeError(event.error, TABLE_STATUSES);
    const json = JSON.stringify(body);
    // If a visitor may not start a query, only that query fails, and the public ones continue.
    const isOfStream = entry.query !== undefined && STREAM_STATUSES.includes(status);
    this.#write(errorEvent(isOfStream ? json : dataOf(json)));
    this.#entries.delete(entry);
    entry.query?.stop();
    if (isOfStream || this.#entries.size === 0) this.end();
  }

  #write(text: string): void {
    const response = this.#response!;
    if (this.#isEnded) return;
    if (this.#options.isAllowed()) {
      if (!response.writableNeedDrain) response.write(text);
      return;
    }
    const { body } = describeError(refused('UNAUTHORIZED', roleNeeded('read')), TABLE_STATUSES);
    response.write(errorEvent(JSON.stringify(body)));
    this.end();
  }

  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearInterval(this.#keepAlive);
    for (const { query } of this.#entries) query?.stop();
    this.#response?.end();
    this.#options.onEnd();
  }
}
