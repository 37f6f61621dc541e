/**
 * Sends the SDK's requests. The SDK's own handlers differ by version in what they time out, and
 * none of them detects a stalled upload or a truncated XML response.
 */
import http, { type ClientRequest, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import { lookupWhile } from '../../../client/src/resolver.ts';
import { DIAL_OPTIONS } from '../../../wire/src/index.ts';
import { GarbledAnswer, rootOf } from './answer.ts';

/** The idle timer restarts only after this many bytes, so that a mere trickle still times out. */
export const PROGRESS_BYTES = 4096;

const SLICE_BYTES = 64 << 10;
/** Bodies of this size are sent with `Expect: 100-continue`, so that the store can refuse early. */
const LARGE_BODY_BYTES = 1 << 20;
const CONTINUE_MS = 1000;
/** The limit for a buffered response: about ten times a listing of 1,000 keys of maximum length. */
const MAX_ANSWER_BYTES = 16 << 20;
/** S3 sends whitespace as a keep-alive while it completes an upload. Wait at most this long. */
const MAX_COMPLETION_MS = 30 * 60_000;
/**
 * S3 sends its keep-alive whitespace infrequently, so the idle timeout is multiplied by `slowness`,
 * up to a minute.
 */
const WHITE_SPACE = { slowness: 8, maxSilence: 60_000 };
/** Timeouts for the requests that the SDK makes on its own, to fetch credentials. */
const DEFAULT_TIMEOUTS = { connect: 5000, silence: 30_000 };

/** One request to the store. The caller sets the options; the handler sets `status` and `error`. */
export interface Exchange {
  readonly connect: number;
  readonly silence: number;
  /** Whether a successful answer is an object, which is streamed and not collected. */
  readonly isDownload: boolean;
  status?: number;
  /** Why a download ended early. Its stream just ends, so that no received byte is lost. */
  error?: Error;
}

export interface SdkRequest {
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly method: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string | null>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

interface SdkResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Readable;
}

export class HttpHandler {
  readonly metadata = { handlerProtocol: 'http/1.1' };
  /** Keyed by abort signal, the only request option that every SDK version passes to a handler. */
  readonly exchanges = new WeakMap<AbortSignal, Exchange>();
  readonly #agents = new Map<string, http.Agent>();

  async handle(
    request: SdkRequest,
    { abortSignal }: { readonly abortSignal?: AbortSignal } = {},
  ): Promise<{ readonly response: SdkResponse }> {
    abortSignal?.throwIfAborted();
    const exchange = abortSignal && this.exchanges.get(abortSignal);
    const body = typeof request.body === 'string' ? Buffer.from(request.body) : request.body;
    const outgoing = this.#open(request, body?.length ?? 0);
    const watchdog = new Watchdog(outgoing, exchange ?? DEFAULT_TIMEOUTS, abortSignal);
    const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on('response', resolve).on('error', reject);
      sendBody(outgoing, body, watchdog);
    });

    const statusCode = incoming.statusCode!;
    const entries = Object.entries(incoming.headers);
    const headers = Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
    const outcome: Pick<Exchange, 'status' | 'error'> = exchange ?? {};
    outcome.status = statusCode;
    const isCompletion = request.method === 'POST' && request.query?.uploadId !== undefined;
    if (isCompletion && statusCode === 200) watchdog.allowWhiteSpace(incoming);
    const response = { statusCode, headers, body: bodyOf(outgoing, incoming, watchdog, outcome) };
    const isSuccess = exchange !== undefined && statusCode < 300;
    const isPage = /^text\/html/.test(headers['content-type'] ?? '') && !('etag' in headers);
    if (isSuccess && (exchange.isDownload || request.method === 'HEAD')) {
      if (!isPage) return { response };
      response.body.destroy();
      throw new GarbledAnswer('the response is a web page');
    }

    const bytes = await collect(response.body);
    if (outcome.error) throw outcome.error;
    // S3 may fail after it has sent the status 200.
    if (isSuccess && bytes.length > 0 && rootOf(bytes.toString()) === 'Error') outcome.status = 500;
    const collected = Readable.from([bytes], { objectMode: false });
    return { response: { statusCode: outcome.status, headers, body: collected } };
  }

  destroy(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #open(request: SdkRequest, bodyBytes: number): ClientRequest {
    const { protocol, hostname, port, method, path, query = {} } = request;
    const { Agent, request: open } = protocol === 'https:' ? https : http;
    if (!this.#agents.has(protocol))
      this.#agents.set(protocol, new Agent({ keepAlive: true, ...DIAL_OPTIONS }));
    const search = Object.entries(query)
      .map(([name, value]) => (value === null ? encode(name) : `${encode(name)}=${encode(value)}`))
      .join('&');
    // Set `Expect` here, since SDK versions differ in when they add it. It is never signed.
    const { Expect: _, ...headers } = request.headers;
    const outgoing: ClientRequest = open({
      agent: this.#agents.get(protocol),
      host: hostname.replace(/^\[(.*)\]$/, '$1'),
      lookup: lookupWhile(() => !outgoing.destroyed),
      port,
      method,
      path: search === '' ? path : `${path}?${search}`,
      headers: bodyBytes < LARGE_BODY_BYTES ? headers : { ...headers, expect: '100-continue' },
    });
    return outgoing;
  }
}

/** Percent-encodes text in the same way as AWS request signing. */
function encode(text: string): string {
  const hex = (mark: string): string => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(text).replace(/[!'()*]/g, hex);
}

/** Ends a request that does not connect, makes no progress or is aborted. */
class Watchdog {
  /** Why the watchdog has ended the request, if it has. */
  reason: Error | undefined;
  readonly #request: ClientRequest;
  silence: number;
  #timer: NodeJS.Timeout | undefined;
  #bytes = 0;

  constructor(
    request: ClientRequest,
    { connect, silence }: typeof DEFAULT_TIMEOUTS,
    signal: AbortSignal | undefined,
  ) {
    this.#request = request;
    this.silence = silence;
    const awaitConnection = (): void => this.#endAfter(connect, 'no connection');
    awaitConnection();
    request.once('socket', (socket) => {
      if (socket.connecting) {
        // Restart the connect timeout for each address of a host name.
        socket.on('connectionAttemptTimeout', awaitConnection).once('connect', () => {
          socket.off('connectionAttemptTimeout', awaitConnection);
          this.restart();
        });
      } else this.restart();
    });
    const abort = (): void => this.#end(new Error('it was interrupted'));
    signal?.addEventListener('abort', abort);
    request.once('close', () => {
      this.pause();
      signal?.removeEventListener('abort', abort);
    });
  }

  allowWhiteSpace(response: IncomingMessage): void {
    const { slowness, maxSilence } = WHITE_SPACE;
    this.silence = Math.max(this.silence, Math.min(slowness * this.silence, maxSilence));
    const end = performance.now() + MAX_COMPLETION_MS;
    response.on('data', (piece: Buffer) => {
      if (performance.now() < end && /\s$/.test(piece.toString('latin1'))) this.restart();
    });
  }

  moved(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= PROGRESS_BYTES) this.restart();
  }

  restart(): void {
    this.#bytes = 0;
    this.#endAfter(this.silence, 'no progress');
  }

  pause(): void {
    clearTimeout(this.#timer);
  }

  #endAfter(ms: number, what: string): void {
    this.pause();
    if (this.#request.destroyed) return;
    this.#timer = setTimeout(() => {
      const error = new Error(`${what} within ${Math.round(ms / 100) / 10} s`);
      this.#end(Object.assign(error, { name: 'TimeoutError' }));
    }, ms);
  }

  #end(reason: Error): void {
    this.reason ??= reason;
    this.#request.destroy(reason);
  }
}

/** Sends the body in slices, since progress is visible only when a write completes. */
function sendBody(request: ClientRequest, body: Uint8Array | undefined, watchdog: Watchdog): void {
  const sendFrom = (from: number): void => {
    const to = from + SLICE_BYTES;
    if (body === undefined || to >= body.length) request.end(body?.subarray(from));
    else {
      request.write(body.subarray(from, to), (error) => {
        if (error || request.destroyed) return;
        watchdog.moved(SLICE_BYTES);
        sendFrom(to);
      });
    }
  };
  if (!request.hasHeader('expect')) {
    sendFrom(0);
    return;
  }

  const stopWaiting = (): void => {
    clearTimeout(timer);
    request.off('continue', begin);
  };
  const begin = (): void => {
    stopWaiting();
    sendFrom(0);
  };
  // Some proxies never send `100 Continue`, so send the body anyway after a short wait.
  const timer = setTimeout(begin, Math.min(CONTINUE_MS, watchdog.silence / 2));
  request.once('continue', begin).once('response', stopWaiting).once('close', stopWaiting);
}

/** Streams the response body. The idle timer is paused while the reader applies back-pressure. */
function bodyOf(
  request: ClientRequest,
  response: IncomingMessage,
  watchdog: Watchdog,
  outcome: Pick<Exchange, 'error'>,
): Readable {
  const body = new Readable({
    highWaterMark: SLICE_BYTES,
    read() {
      if (!response.isPaused()) return;
      watchdog.restart();
      response.resume();
    },
    destroy(error, done) {
      // A connection cannot be used again while either body is unfinished.
      if (!response.readableEnded || !request.writableEnded) request.destroy();
      done(error);
    },
  });
  watchdog.restart();
  response.on('data', (piece: Buffer) => {
    watchdog.moved(piece.length);
    if (body.push(piece)) return;
    watchdog.pause();
    response.pause();
  });
  response.on('error', (error) => {
    outcome.error = error;
  });
  response.on('close', () => {
    if (!response.readableEnded) outcome.error ??= new GarbledAnswer('the response is cut short');
    if (watchdog.reason) outcome.error = watchdog.reason;
    body.push(null);
  });
  return body;
}

async function collect(body: Readable): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of body as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > MAX_ANSWER_BYTES) throw new GarbledAnswer('the response is too large');
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
