/**
 * Writes the results of live queries as server-sent events. A result is taken only when the socket
 * has room, so nothing queues up.
 */
import type { ServerResponse } from 'node:http';
import {
  type Answer,
  type LivePort,
  type LiveQuery,
  resultOf,
} from '../../../machine/src/index.ts';
import { roleNeeded } from '../protocol.ts';
import { describeError, refused, resultBody, TABLE_STATUSES } from './answers.ts';

/** These three times are in ms. */
const KEEP_ALIVE = 5000;
const STALL = 60_000;
const FIRST_RESULT = 10_000;

const MAX_ETAG_LENGTH = 32;

/** These errors end the whole stream, since a retry with another token or member may succeed. */
const STREAM_STATUSES = [401, 429, 503];
export const RETRY = 'retry: 1000\n\n';

export const errorEvent = (json: string): string => `event: error\ndata: ${json}\n\n`;

/** Puts fields at the start of an object that is JSON already. */
export const withFields = (fields: string, json: string): string =>
  `{${fields}${json === '{}' ? '' : ','}${json.slice(1)}`;

/** The subscribers of one query get the same object. */
const converted = new WeakMap<Answer, string>();

/** Returns the result as JSON, converting each answer once. A rejection throws RejectedError. */
function jsonOfAnswer(name: string, answer: Answer): string {
  if (!converted.has(answer))
    converted.set(answer, JSON.stringify(resultBody(resultOf(name, answer))));
  return converted.get(answer)!;
}

export interface Wanted {
  readonly name: string;
  readonly input?: unknown;
  /** It identifies a result that the client has already. */
  readonly etag?: unknown;
}

export interface StreamOptions {
  readonly port: LivePort;
  /** Starts a live query, or throws if the requester may not follow it. */
  start(wanted: Wanted, port: LivePort, onChange: () => void): LiveQuery;
  readonly isList: boolean;
  /** Whether an operator's token still counts. The live queries check that of a caller. */
  isAllowed(): boolean;
  onEnd(): void;
}

/** A query, and what is to be sent for it: the first result, or its error. */
export interface Entry {
  readonly at: number;
  readonly name: string;
  etag: string | undefined;
  query?: LiveQuery;
  next?: Event | undefined;
}

export interface Result {
  readonly index: number;
  readonly answer: Answer;
  readonly json: string;
}

type Event = Result | { readonly error: unknown };

export class EventStream {
  /** The position that the next query gets. */
  nextAt = 0;
  /** The queries by their positions. */
  readonly entries = new Map<number, Entry>();
  /** In the order in which they have changed, so that none starves. */
  protected readonly changed = new Set<Entry>();
  protected response: ServerResponse | null = null;
  protected isEnded = false;
  readonly #options: StreamOptions;
  #onChange: () => void = () => {};
  #keepAlive: NodeJS.Timeout | undefined;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  add(wanted: Wanted): void {
    const { name, etag } = wanted;
    const isEtag = typeof etag === 'string' && etag.length <= MAX_ETAG_LENGTH;
    const entry: Entry = { at: this.nextAt++, name, etag: isEtag ? etag : undefined };
    this.entries.set(entry.at, entry);
    try {
      entry.query = this.#options.start(wanted, this.portOf(entry), () => {
        if (!this.entries.has(entry.at)) return;
        this.changed.add(entry);
        this.#onChange();
      });
    } catch (error) {
      entry.next = { error };
      this.changed.add(entry);
    }
  }

  remove(at: number): void {
    const entry = this.entries.get(at);
    if (entry === undefined) return;
    this.entries.delete(at);
    this.changed.delete(entry);
    entry.query?.stop();
  }

  /** Waits for the first result of the only query, and throws its error if that comes first. */
  async firstResult(): Promise<void> {
    const [entry] = this.entries.values();
    const timedOut = refused(
      'TRY_AGAIN',
      'The live query gave no first result in time: it needs an index that is being built, or the member is busy. Try again.',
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
    this.response = response;
    const { socket, req } = response;
    if (this.isEnded || response.destroyed || socket === null || req.method === 'HEAD') {
      response.end();
      this.end();
      return;
    }
    response.once('close', () => this.end()).on('drain', () => this.flush());
    // The server allows half-open connections, and would notice only at its next write.
    socket.setTimeout(STALL).once('end', () => this.end());
    this.#keepAlive = setInterval(() => this.keepAlive(), KEEP_ALIVE).unref();
    this.#onChange = (): void => this.flush();
    response.write(this.opening);
    this.flush();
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
      return (
        taken && { index: taken.index, answer: taken.value, json: jsonOfAnswer(name, taken.value) }
      );
    } catch (error) {
      return { error };
    }
  }

  protected get opening(): string {
    return RETRY;
  }

  protected portOf(_entry: Entry): LivePort {
    return this.#options.port;
  }

  protected onEmpty(): void {
    this.end();
  }

  protected eventOf(entry: Entry, { index, json }: Result): string {
    return `id: ${index}\ndata: ${this.#dataOf(entry, json)}\n\n`;
  }

  #dataOf({ at }: Entry, json: string): string {
    return this.#options.isList ? withFields(`"at":${at}`, json) : json;
  }

  protected flush(): void {
    for (const entry of this.changed) {
      if (this.isEnded || this.response!.writableNeedDrain) return;
      this.send(entry);
    }
  }

  protected send(entry: Entry): void {
    const hadNext = entry.next !== undefined;
    const event = this.#take(entry);
    this.changed.delete(entry);
    if (hadNext) this.changed.add(entry);
    if (event === undefined) return;
    if (!('error' in event)) {
      this.write(this.eventOf(entry, event));
      return;
    }

    const { status, body } = describeError(event.error, TABLE_STATUSES);
    const json = JSON.stringify(body);
    // If a visitor may not start a query, only that query fails, and the public ones continue.
    const isOfStream = entry.query !== undefined && STREAM_STATUSES.includes(status);
    this.write(errorEvent(isOfStream ? json : this.#dataOf(entry, json)));
    this.remove(entry.at);
    if (isOfStream) this.end();
    else if (this.entries.size === 0) this.onEmpty();
  }

  protected keepAlive(): void {
    if (!this.response!.writableNeedDrain || !this.#options.isAllowed()) this.write(':\n\n');
  }

  protected write(text: string): void {
    const response = this.response!;
    if (this.isEnded) return;
    if (this.#options.isAllowed()) {
      response.write(text);
      return;
    }
    const { body } = describeError(refused('UNAUTHORIZED', roleNeeded('read')), TABLE_STATUSES);
    response.write(errorEvent(JSON.stringify(body)));
    this.end();
  }

  end(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    clearInterval(this.#keepAlive);
    for (const { query } of this.entries.values()) query?.stop();
    this.response?.end();
    this.#options.onEnd();
  }
}
