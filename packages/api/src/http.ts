/**
 * The HTTP server that protocols share. It passes complete requests to a service, and reports
 * errors in the service's format. The listener hands it sockets, so that one port can serve several
 * protocols.
 */
import { isUtf8 } from 'node:buffer';
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { MIN_BANDWIDTH } from '../../core/src/index.ts';
import { isStillReading } from './backpressure.ts';
import { type Body, HttpBodies, REQUEST_TIMEOUT_MS } from './http-bodies.ts';
import { HttpRequestQueue } from './http-request-queue.ts';
import type { Dialect } from './listener.ts';
import {
  corsHeaders,
  isPreflight,
  NO_SNIFFING,
  type PageRefusal,
  type PageRules,
  validateRequest,
} from './origin.ts';
import type { Access, ProtocolContext } from './protocol.ts';

export interface HttpRequest {
  readonly method: string;
  /** Scheme of the connection. */
  readonly scheme: 'http' | 'https';
  /** Parts of the path between slashes, percent-decoded; none for '/'. */
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
  /** Path and query as they were sent. */
  readonly target: string;
  readonly contentType: string;
  readonly body: Buffer;
  /** The role of the token in `Authorization: Bearer`. */
  readonly access: Access;
  /** That token, or ''. */
  readonly token: string;
  readonly headers: IncomingHttpHeaders;
}

export type HttpContext = Pick<ProtocolContext, 'limits' | 'gate' | 'access'> & PageRules;

export interface HttpAnswer {
  readonly status: number;
  readonly type?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
  /**
   * In place of the body: takes over the response after its headers, also if it is closed by then.
   */
  readonly stream?: (response: ServerResponse) => void;
  /**
   * The rest of the body, if it comes later. Until then, the answer's own `body` is sent every
   * `heartbeat` ms.
   */
  readonly delayed?: { readonly body: Promise<string>; readonly heartbeat: number };
}

/** The role that a service gives to a token, and the function that answers its request. */
export interface Identified extends Pick<HttpService, 'answer'> {
  readonly access: Access;
}

export interface HttpService {
  /** This must not reject, whatever the client sent. A request with the role `none` has no body. */
  answer(request: HttpRequest): Promise<HttpAnswer>;
  /** Checks a token that is not an operator's, before the body is read. */
  identify?(token: string): Promise<Identified>;
  /** If present, this answers all requests without a token, regardless of the anonymous role. */
  readonly visitors?: Identified | undefined;
  /**
   * Formats an error for this protocol. The status is 400, 401, 403, 408, 413, 429, 431, 500 or
   * 503.
   */
  error(status: number, code: string, message: string): HttpAnswer;
  /** Takes over the socket and returns null, or returns a refusal. */
  upgrade?(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    token: string,
  ): HttpAnswer | null;
  /** Close the upgraded connections and streams: the first gracefully, the second at once. */
  drainUpgraded?(): Promise<void>;
  closeUpgraded?(): void;
}

export function json(status: number, value: unknown, headers?: HttpAnswer['headers']): HttpAnswer {
  const type = 'application/json';
  return { status, type, body: JSON.stringify(value), ...(headers && { headers }) };
}

const NO_BODY = Buffer.alloc(0);
const HEADERS_TIMEOUT_MS = 10_000;
const CHECK_EVERY_MS = 1000;
/**
 * After an early response such as 413, the rest of the request is read and dropped for this long,
 * because a TCP reset would destroy the response.
 */
const LINGER_MS = 1000;

/** Other offers than WebSocket, such as the `h2c` of `curl --http2`, are ignored (RFC 9110, 7.8). */
const asksForWebSocket = ({ headers }: IncomingMessage): boolean =>
  /\bwebsocket\b/i.test(headers.upgrade ?? '');

export class HttpDialect implements Dialect {
  readonly #context: HttpContext;
  readonly #service: HttpService;
  readonly #server: Server;
  readonly #bodies: HttpBodies;
  readonly #queue = new HttpRequestQueue();
  /** Connections whose request has arrived completely and is being executed. */
  readonly #busy = new Set<Duplex>();
  #open = 0;
  #isDraining = false;
  #onEmpty: () => void = () => {};

  constructor(context: HttpContext, service: HttpService) {
    this.#context = context;
    this.#service = service;
    this.#bodies = new HttpBodies(context.limits.maxRequestBytes);
    const { idle, stall, maxRequestBytes } = context.limits;
    const longestBody = Math.min(Math.ceil(maxRequestBytes / MIN_BANDWIDTH), 2 ** 30);
    this.#server = createServer(
      {
        shouldUpgradeCallback: asksForWebSocket,
        headersTimeout: HEADERS_TIMEOUT_MS,
        // This is only an upper bound: HttpBodies ends a request sooner if its body arrives too
        // slowly.
        requestTimeout: HEADERS_TIMEOUT_MS + REQUEST_TIMEOUT_MS + longestBody,
        connectionsCheckingInterval: CHECK_EVERY_MS,
        keepAliveTimeout: idle,
      },
      (request, response) => void this.#onRequest(request, response),
    );
    this.#server.timeout = stall;
    this.#server.on('timeout', (socket: Socket) => {
      // A client that waits for a slow request, such as a change of membership, has not stalled.
      const isWaiting = this.#busy.has(socket) && socket.writableLength === 0;
      if (isWaiting || isStillReading(socket, context.limits))
        socket.setTimeout(socket.timeout ?? stall);
      else socket.destroy();
    });

    // Clients that close their sending side early (`| nc -N`) still get their answers.
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.on('clientError', (error, socket) => this.#onClientError(error, socket));
    this.#server.on('upgrade', (request, socket, head) => this.#onUpgrade(request, socket, head));
    // The server never listens itself, but needs this event to start its timeouts for slow clients.
    this.#server.emit('listening');
  }

  accept(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  async drain(): Promise<void> {
    this.#isDraining = true;
    this.#server.closeIdleConnections();
    const upgraded = this.#service.drainUpgraded?.();
    if (this.#open > 0) {
      await new Promise<void>((resolve) => {
        this.#onEmpty = resolve;
      });
    }
    await upgraded;
  }

  close(): void {
    this.#service.closeUpgraded?.();
    this.#server.closeAllConnections();
    // Stops the timeouts.
    this.#server.close(() => {});
  }

  async #onRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#open += 1;
    await this.#queue.enqueue(request, response, async () => {
      let result: HttpAnswer;
      try {
        result = await this.#answer(request);
      } catch (thrown) {
        result = this.#service.error(500, 'INTERNAL', String(thrown));
      }
      this.#send(request, response, result);
      if (result.delayed !== undefined) await endWhenReady(response, result.body, result.delayed);
      this.#bodies.release(request);
    });
    this.#open -= 1;
    if (this.#open === 0) this.#onEmpty();
  }

  async #answer(request: IncomingMessage): Promise<HttpAnswer> {
    const { gate, limits } = this.#context;
    if (this.#isDraining) {
      return this.#service.error(503, 'STOPPING', 'This member is stopping: ask another one.');
    }
    if (!gate.admit(request.socket.remoteAddress ?? '')) {
      return this.#overloaded();
    }
    const refusal = this.#validatePage(request);
    if (refusal !== null) return this.#service.error(403, refusal.code, refusal.message);
    if (isPreflight(request.method ?? '', request.headers)) return { status: 204, body: '' };

    const length = Number(request.headers['content-length'] ?? 0);
    if (length > limits.maxRequestBytes) return this.#refuseBody('too large');

    const { token, isMalformed } = credentialsOf(request);
    const role = this.#context.access(token);
    if (role === 'none' && isMalformed) {
      const message =
        'The Authorization header is malformed. Send the word Bearer once, a space, and the token.';
      return this.#service.error(401, 'UNAUTHORIZED', message);
    }
    let identified = token === '' ? this.#service.visitors : undefined;
    if (role === 'none' && token !== '') identified = await this.#service.identify?.(token);
    const access = identified?.access ?? role;

    // A request without a body is read to its end in any case, which keeps its connection usable.
    const hasBody = length > 0 || request.headers['transfer-encoding'] !== undefined;
    const body = access === 'none' && hasBody ? NO_BODY : await this.#bodies.read(request);
    if (typeof body === 'string') return this.#refuseBody(body);
    // A socket that is no longer writable has already been answered with a timeout.
    if (!request.socket.writable) return this.#refuseBody('aborted');

    const target = readTarget(request.url ?? '/');
    if (target === null) {
      return this.#service.error(
        400,
        'BAD_PATH',
        'The path must begin with /, and the path and the query must be percent-encoded UTF-8.',
      );
    }

    this.#busy.add(request.socket);
    try {
      return await (identified ?? this.#service).answer({
        method: request.method ?? 'GET',
        scheme: 'encrypted' in request.socket ? 'https' : 'http',
        ...target,
        contentType: request.headers['content-type'] ?? '',
        body,
        access,
        token,
        headers: request.headers,
      });
    } finally {
      this.#busy.delete(request.socket);
    }
  }

  #refuseBody(reason: Exclude<Body, Buffer>): HttpAnswer {
    const service = this.#service;
    if (reason === 'aborted')
      return service.error(
        400,
        'ABORTED',
        'The connection closed before the whole request body had arrived.',
      );
    if (reason === 'too slow')
      return service.error(
        408,
        'TIMEOUT',
        'The request body arrived at less than 128 kbit/s. Send a smaller body, or use a faster link.',
      );
    if (reason === 'no room')
      return service.error(503, 'OVERLOADED', 'Too many large requests are under way: try again.');
    const message = `The request is too large: send at most ${this.#context.limits.maxRequestBytes} bytes.`;
    return service.error(413, 'TOO_LARGE', message);
  }

  #send(request: IncomingMessage, response: ServerResponse, result: HttpAnswer): void {
    const { status, type = 'text/plain; charset=utf-8', headers, body, stream, delayed } = result;
    if (response.destroyed) {
      stream?.(response);
      return;
    }
    // Otherwise the unread rest of the body would be taken for the next request.
    const isLast = this.#isDraining || !request.complete || stream !== undefined;
    response.writeHead(status, {
      ...headers,
      ...(status === 401 && { 'www-authenticate': 'Bearer' }),
      ...corsHeaders(request.headers, this.#context.origins),
      ...NO_SNIFFING,
      'content-type': type,
      ...((stream ?? delayed) === undefined && { 'content-length': Buffer.byteLength(body) }),
      ...(isLast && { connection: 'close' }),
    });

    const sent = request.method === 'HEAD' ? '' : body;
    if (stream !== undefined) stream(response);
    else if (delayed !== undefined) response.write(sent);
    else if (request.complete) response.end(sent);
    else {
      response.write(sent);
      endAfterRequest(request, response);
    }
  }

  #onUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const refusal = this.#upgrade(request, socket, head);
    if (refusal !== null) endWith(socket, rawAnswer(refusal));
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): HttpAnswer | null {
    if (this.#service.upgrade === undefined) {
      return this.#service.error(400, 'NO_UPGRADE', 'This port does not support WebSocket.');
    }
    if (!this.#context.gate.admit(request.socket.remoteAddress ?? '')) return this.#overloaded();
    const refusal = this.#validatePage(request);
    if (refusal !== null) return this.#service.error(403, refusal.code, refusal.message);
    return this.#service.upgrade(request, socket, head, credentialsOf(request).token);
  }

  #validatePage(request: IncomingMessage): PageRefusal | null {
    // Where any text passes for a token, a foreign page has one too.
    const isVerified =
      credentialsOf(request).token !== '' && this.#context.access(INVALID_TOKEN) === 'none';
    return validateRequest(request, this.#context, isVerified);
  }

  #overloaded(): HttpAnswer {
    return this.#service.error(429, 'OVERLOADED', 'Too many requests per second: send fewer.');
  }

  #onClientError(error: NodeJS.ErrnoException, socket: Duplex): void {
    // On a busy connection, the client would mistake an error for the response to its last request.
    if (error.code === 'ECONNRESET' || !socket.writable || this.#busy.has(socket)) {
      socket.destroy();
      return;
    }
    const [status, code] = CLIENT_ERRORS[error.code ?? ''] ?? [400, 'NOT_HTTP'];
    const message = `This is not a valid HTTP/1.1 request: ${error.message}.`;
    endWith(socket, rawAnswer(this.#service.error(status, code, message)));
  }
}

const INVALID_TOKEN = '\n';

/** Matches an absent header, an empty token, and the schemes of a browser's login to a proxy. */
const NO_TOKEN = /^(|Bearer|(Basic|Digest|Negotiate|NTLM) .*)$/i;

/** A malformed header yields an invalid token, so that its request is not treated as anonymous. */
function credentialsOf({ headers }: IncomingMessage): { token: string; isMalformed: boolean } {
  const { authorization = '' } = headers;
  const token = NO_TOKEN.test(authorization) ? '' : /^Bearer +(\S+)$/i.exec(authorization)?.[1];
  return { token: token ?? INVALID_TOKEN, isMalformed: token === undefined };
}

/**
 * Writes `filler` at intervals until the delayed body is ready. If the body's promise rejects, the
 * connection is destroyed.
 */
async function endWhenReady(
  response: ServerResponse,
  filler: string,
  { body, heartbeat }: NonNullable<HttpAnswer['delayed']>,
): Promise<void> {
  const timer = setInterval(() => response.write(filler), heartbeat);
  await body.then(
    (rest) => response.end(rest),
    () => response.destroy(),
  );
  clearInterval(timer);
}

/** Ends a response that was sent early, once the request has ended or after LINGER_MS. */
function endAfterRequest(request: IncomingMessage, response: ServerResponse): void {
  const end = (): void => {
    clearTimeout(timer);
    response.end();
  };
  const timer = setTimeout(end, LINGER_MS);
  request.once('end', end).once('close', end).resume();
}

/**
 * Sends the last response on a connection that Node's HTTP server has given up, and that must
 * therefore be read and closed here.
 */
function endWith(socket: Duplex, text: string): void {
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once('close', () => clearTimeout(timer));
  socket.end(text);
  socket.resume();
}

const CLIENT_ERRORS: Readonly<Record<string, readonly [number, string]>> = {
  HPE_HEADER_OVERFLOW: [431, 'TOO_LARGE'],
  ERR_HTTP_REQUEST_TIMEOUT: [408, 'TIMEOUT'],
};

function rawAnswer({ status, type = 'text/plain; charset=utf-8', body }: HttpAnswer): string {
  const length = Buffer.byteLength(body);
  return `HTTP/1.1 ${status} Error\r\ncontent-type: ${type}\r\ncontent-length: ${length}\r\nconnection: close\r\n\r\n${body}`;
}

/**
 * Whether the percent-encoded parts of a form or query are UTF-8. A single percent sign stands for
 * itself, as in URLSearchParams.
 */
export function areEscapesUtf8(form: string): boolean {
  const runs = form.match(/(?:%[0-9a-f]{2})+/gi) ?? [];
  return runs.every((run) => isUtf8(Buffer.from(run.replaceAll('%', ''), 'hex')));
}

/** Parses the request target. Returns null if it is not a path or has an invalid escape. */
function readTarget(url: string): Pick<HttpRequest, 'segments' | 'query' | 'target'> | null {
  // Proxies send the absolute form.
  const target = url.replace(/^https?:\/\/[^/?]*\/?/i, '/');
  // Redirects append the path to an address, where `*@elsewhere` would lead to another host.
  if (!target.startsWith('/')) return null;
  const [path, search] = split(target);
  if (!areEscapesUtf8(search)) return null;
  try {
    const segments = path === '/' ? [] : path.slice(1).split('/').map(decodeURIComponent);
    return { segments, query: new URLSearchParams(search), target };
  } catch {
    return null;
  }
}

function split(target: string): readonly [path: string, search: string] {
  const at = target.indexOf('?');
  return at === -1 ? [target, ''] : [target.slice(0, at), target.slice(at + 1)];
}
