/**
 * Opens and changes the streams of live queries, within their limits. One stream may carry several
 * queries, since a browser opens only six connections to a host.
 */
import {
  type Caller,
  encodeRequest,
  type LivePort,
  type LiveProgress,
  LiveQuery,
  type Spec,
  type TableMachine,
  VISITOR,
} from '../../../machine/src/index.ts';
import type { Gateway } from '../gateway.ts';
import { type HttpAnswer, type HttpContext, type HttpRequest, json } from '../http.ts';
import { mayDo } from '../protocol.ts';
import { Failure, failureOf } from './answers.ts';
import { EventStream, errorEvent, RETRY, type StreamOptions, type Wanted } from './event-stream.ts';
import { livePortOf } from './live-port.ts';
import { MarkedStream } from './marked-stream.ts';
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

const EVENT_STREAM = 'text/event-stream';
const WITH_MARKS = /^text\/event-stream\s*;\s*version=2\b/;
const STREAM_OF_COMMAND = /;\s*stream=([\w-]+)/;
const HEADERS = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' };

interface Change {
  readonly stream: string;
  /** The position of the first added query, which keeps a repeated request from adding it twice. */
  readonly at: number;
  readonly add: readonly Wanted[];
  readonly remove: readonly number[];
  readonly after: number;
}

interface Reservation {
  /** Changes the number of reserved queries, or throws Failure if there is no room for them. */
  resize?(queries: number): void;
  release(): void;
}

interface Changeable {
  readonly stream: MarkedStream;
  readonly token: string;
  readonly reservation: Reservation;
}

export class LiveStreams {
  readonly #spec: Spec;
  readonly #access: HttpContext['access'];
  readonly #port: LivePort;
  readonly #progress: LiveProgress;
  readonly #open = new Set<EventStream>();
  readonly #byId = new Map<string, Changeable>();
  readonly #ofCaller = new Map<string, number>();
  readonly #ofVisitors = { streams: 0, queries: 0 };

  constructor(
    { spec, liveProgress }: TableMachine,
    gateway: Gateway,
    access: HttpContext['access'],
  ) {
    this.#spec = spec;
    this.#progress = liveProgress;
    this.#access = access;
    // The client moves on to another member, and knows its own commands.
    this.#port = livePortOf(gateway, {
      lastIndex: () => 0,
      endFor: (refusal) => ({ error: failureOf(gateway, refusal) }),
    });
  }

  /**
   * With a null name, the body lists the queries or changes a stream. A single query that fails at
   * once has no stream.
   */
  async open(
    name: string | null,
    caller: Caller | null,
    request: HttpRequest,
  ): Promise<HttpAnswer> {
    const body = jsonOf(request);
    if (name === null && 'stream' in Object(body))
      return json(200, { result: this.#change(changeIn(body), request.token) });
    const wanted = name === null ? listIn(body) : [{ name, input: body }];
    const requester = identifyRequester(caller, request);
    const isPublic = requester === 'visitor' && this.#spec.restrictsVisitors;
    if (this.#open.size >= MAX_STREAMS)
      throw tooMany(
        `This member has reached its limit of ${MAX_STREAMS.toLocaleString('en-US')} streams of live queries: ask another member.`,
      );
    const reservation = isPublic ? this.#reserveForVisitor(wanted.length) : this.#reserve(caller);
    const { token } = request;
    const user = { server: undefined, caller: { token }, visitor: VISITOR }[requester];
    const options: StreamOptions = {
      port: this.#port,
      start: (one, port, onChange) => {
        assertOperation(this.#spec, 'queries', one.name, requester);
        const call = encodeRequest(one.name, inputFrom(one.input));
        return new LiveQuery(port, call, user, onChange);
      },
      isList: name === null,
      isAllowed: () => isPublic || caller !== null || mayDo(this.#access(token), 'read'),
      onEnd: () => {
        reservation.release();
        this.#open.delete(stream);
        if (stream instanceof MarkedStream) this.#byId.delete(stream.id);
      },
    };
    const hasMarks = name === null && WITH_MARKS.test(request.headers.accept ?? '');
    const stream = hasMarks ? new MarkedStream(options, this.#progress) : new EventStream(options);
    this.#open.add(stream);
    if (stream instanceof MarkedStream) this.#byId.set(stream.id, { stream, token, reservation });
    for (const one of wanted) stream.add(one);
    if (name !== null) await stream.firstResult();
    return {
      status: 200,
      type: EVENT_STREAM,
      headers: HEADERS,
      body: '',
      stream: (response) => stream.begin(response),
    };
  }

  /** Asks the stream that a command names for a mark. Returns false if there is no such stream. */
  markAfter(index: number, { headers, token }: HttpRequest): boolean {
    const found = this.#byId.get(STREAM_OF_COMMAND.exec(headers.accept ?? '')?.[1] ?? '');
    if (found?.token !== token) return false;
    found.stream.markAfter(index);
    return true;
  }

  /** A stream of another member is no error, since browsers would log each such answer. */
  #change({ stream: id, at, add, remove, after }: Change, token: string): boolean {
    const found = this.#byId.get(id);
    if (found?.token !== token || found.stream.nextAt !== at) return false;
    const { stream, reservation } = found;
    // A refused query stays in memory, with its name and input, until its error is written.
    if (add.length > 0 && stream.needsDrain) return false;
    const kept = [...stream.entries.keys()].filter((one) => !remove.includes(one));
    if (kept.length + add.length > MAX_QUERIES)
      throw new Failure(
        400,
        'BAD_REQUEST',
        `A stream may have at most ${MAX_QUERIES} queries. Remove some queries, or open another stream.`,
      );
    reservation.resize?.(kept.length + add.length);
    for (const one of remove) stream.remove(one);
    for (const one of add) stream.add(one);
    stream.markAfter(after);
    return true;
  }

  #reserveForVisitor(queries: number): Reservation {
    const used = this.#ofVisitors;
    const full = (): Failure =>
      tooMany(
        'This member has too many live queries of visitors, who have no token: log in, or ask another member.',
      );
    let own = 0;
    const resize = (count: number): void => {
      if (used.queries - own + count > MAX_OF_VISITORS.queries) throw full();
      used.queries += count - own;
      own = count;
    };
    if (used.streams >= MAX_OF_VISITORS.streams) throw full();
    resize(queries);
    used.streams += 1;
    return {
      resize,
      release() {
        used.streams -= 1;
        resize(0);
      },
    };
  }

  #reserve(caller: Caller | null): Reservation {
    if (caller === null) return { release() {} };

    const add = (amount: number): void => {
      const count = (this.#ofCaller.get(caller.id) ?? 0) + amount;
      if (count > MAX_STREAMS_OF_CALLER)
        throw tooMany(
          'You have 50 streams at this member, which is the limit. Close some streams, or put several queries into one stream with POST /live.',
        );
      if (count === 0) this.#ofCaller.delete(caller.id);
      else this.#ofCaller.set(caller.id, count);
    };
    add(1);
    return { release: () => add(-1) };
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

const isWanted = (one: unknown): boolean => typeof (one as Wanted | null)?.name === 'string';
const isCount = (one: unknown): boolean => Number.isSafeInteger(one) && (one as number) >= 0;
const isListOf = (list: unknown, fits: (one: unknown) => boolean): list is unknown[] =>
  Array.isArray(list) && list.length <= MAX_QUERIES && list.every(fits);

function listIn(body: unknown): readonly Wanted[] {
  if (isListOf(body, isWanted) && body.length > 0) return body as Wanted[];
  throw new Failure(
    400,
    'BAD_REQUEST',
    `The body must list 1 to ${MAX_QUERIES} queries: [{"name": "NAME", "input": ...}].`,
  );
}

function changeIn(body: unknown): Change {
  const { stream, at, add = [], remove = [], after = 0 } = body as Change;
  if (isCount(at) && isCount(after) && isListOf(add, isWanted) && isListOf(remove, isCount))
    return { stream, at, add, remove, after };
  throw new Failure(
    400,
    'BAD_REQUEST',
    'To change a stream, send {"stream": "ID", "at": POSITION, "add": [QUERY], "remove": [POSITION], "after": INDEX}.',
  );
}
