/**
 * An HTTP proxy on loopback in front of an object store. It injects faults into the requests that a
 * test chooses.
 */
import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export type Operation =
  'list' | 'head' | 'get' | 'put' | 'delete' | 'create' | 'part' | 'complete' | 'abort';

/** Faults that strike before the store sees the request. */
const EARLY_FAULTS = [
  'reset before',
  'reset in the request',
  'silence before',
  '503',
  '429',
  '502 page',
  'RequestTimeout',
  'web page',
  'error in a 200',
] as const;

/** Faults that strike after the store has executed the request. */
const LATE_FAULTS = [
  'reset after',
  'reset in the answer',
  'closed in the answer',
  'silence after',
  'silence in the answer',
  'trickle',
  'half of the XML',
  'no XML',
] as const;

export const FAULTS = [...EARLY_FAULTS, ...LATE_FAULTS];
export type Fault = (typeof FAULTS)[number];

const PAGE = '<!DOCTYPE html><html><body>Please log in.<br></body></html>';
const HTML = { 'content-type': 'text/html' };
const TRICKLE_MS = 20;

const errorXml = (code: string): string => `<Error><Code>${code}</Code></Error>`;

/** Whether the fault applies: a client must be able to tell it from a valid response. */
export function canStrike(fault: Fault, operation: Operation): boolean {
  const hasXml = ['list', 'create', 'complete'].includes(operation);
  if (/XML/.test(fault)) return hasXml;
  if (/in the answer|trickle/.test(fault)) return hasXml || operation === 'get';
  if (fault === 'reset in the request') return ['put', 'part', 'complete'].includes(operation);
  if (fault === 'error in a 200') return !['get', 'head'].includes(operation);
  // The answer to HEAD has no body that could name the error.
  return fault !== 'RequestTimeout' || operation !== 'head';
}

function operationOf({ method, url }: IncomingMessage): Operation {
  const { searchParams: query } = new URL(url!, 'http://s3');
  const isUpload = query.has('uploadId');
  if (method === 'GET') return query.has('list-type') ? 'list' : 'get';
  if (method === 'PUT') return isUpload ? 'part' : 'put';
  if (method === 'POST') return isUpload ? 'complete' : 'create';
  if (method === 'DELETE') return isUpload ? 'abort' : 'delete';
  return 'head';
}

export class FaultyProxy {
  /** Returns the fault of a request, if it has one. */
  choose: (operation: Operation) => Fault | undefined = () => undefined;
  readonly struck: { readonly fault: Fault; readonly operation: Operation }[] = [];
  /**
   * Runs before the proxy answers a request to complete a multipart upload. The hook may send
   * headers and whitespace, as S3 does to keep the connection alive.
   */
  beforeCompletion: (response: ServerResponse) => unknown = () => {};
  requests = 0;
  readonly #target: string;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #server = createServer((incoming, response) => {
    this.#serve(incoming, response).catch(() => response.destroy());
  });

  constructor(target: string) {
    this.#target = target;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
    this.#agent.destroy();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const operation = operationOf(incoming);
    const fault = this.choose(operation);
    this.requests += 1;
    if (fault !== undefined) this.struck.push({ fault, operation });
    const reset = (): unknown => incoming.socket.resetAndDestroy();
    if (fault === 'reset before') return reset();
    if (fault === 'reset in the request') return incoming.once('readable', reset);
    if (fault === 'silence before') return;

    const sent = await buffer(incoming);
    if (fault === '503') return response.writeHead(503).end(errorXml('SlowDown'));
    if (fault === '429') return response.writeHead(429).end();
    if (fault === '502 page') return response.writeHead(502, HTML).end(PAGE);
    if (fault === 'RequestTimeout') return response.writeHead(400).end(errorXml(fault));
    if (fault === 'web page') return response.writeHead(200, HTML).end(PAGE);
    if (fault === 'error in a 200') return response.end(` \n${errorXml('InternalError')}`);

    // Forward the Host header unchanged, since the request's signature covers it.
    const { expect: _, ...headers } = incoming.headers;
    const options = { method: incoming.method, path: incoming.url, headers, agent: this.#agent };
    const [answer] = await once(request(this.#target, options).end(sent), 'response');
    const body = await buffer(answer);
    if (operation === 'complete') await this.beforeCompletion(response);
    if (response.headersSent) return response.end(body);
    const half = body.subarray(0, body.length >> 1);
    if (fault === 'reset after') return reset();
    if (fault === 'silence after') return;
    if (fault === 'half of the XML') return response.end(half);
    if (fault === 'no XML') return response.end();
    if (fault === 'closed in the answer') {
      const lines = ['etag', 'content-range'].flatMap((name) =>
        name in answer.headers ? [`${name}: ${answer.headers[name]}\r\n`] : [],
      );
      incoming.socket.write(`HTTP/1.1 ${answer.statusCode} OK\r\n${lines.join('')}\r\n`);
      return incoming.socket.end(half);
    }

    response.writeHead(answer.statusCode, answer.headers);
    if (fault === undefined) return response.end(body);
    if (fault === 'reset in the answer') return response.write(half, () => response.destroy());
    if (fault === 'silence in the answer') return response.write(half);
    // The last byte never comes.
    let at = 0;
    const drip = (): unknown => at < body.length - 1 && response.write(body.subarray(at, ++at));
    const timer = setInterval(drip, TRICKLE_MS);
    return response.once('close', () => clearInterval(timer));
  }
}
