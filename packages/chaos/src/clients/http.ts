/**
 * Sends each HTTP request on a new connection. An agent that reuses connections would silently
 * retry a request that may already have been executed.
 */
import { request as begin } from 'node:http';
import { OperationError } from '../store.ts';
import { dial, withTimeout } from './dial.ts';

const MAX_HOPS = 5;

export interface HttpRequest {
  readonly endpoint: string;
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: string;
  readonly type?: string;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** The target of a redirect, or null. */
  readonly location: string | null;
}

export async function exchange(options: HttpRequest, timeout: number): Promise<HttpResponse> {
  const { endpoint, method, path, body, type } = options;
  const socket = await dial(endpoint, timeout);

  const answer = new Promise<HttpResponse>((resolve, reject) => {
    const lost = (error: Error): void => reject(new OperationError('unknown', error.message));
    const headers = {
      host: endpoint,
      connection: 'close',
      ...(type !== undefined && { 'content-type': type }),
      ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    };
    const request = begin({ createConnection: () => socket, method, path, headers }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (part: string) => {
        text += part;
      });
      response.once('error', lost);
      response.once('end', () =>
        resolve({
          status: response.statusCode ?? 0,
          text,
          location: response.headers.location ?? null,
        }),
      );
    });
    request.once('error', lost);
    request.end(body);
  });

  try {
    const result = await withTimeout(timeout, socket, answer);
    // The member's clock jumped before the request was complete.
    if (result.status === 408) throw new OperationError('not applied', result.text);
    return result;
  } finally {
    socket.destroy();
  }
}

/**
 * Follows redirects like `curl -L`. A member that redirects has not executed the request, so losing
 * the connection on the way has no effect.
 */
export async function follow(options: HttpRequest, timeout: number): Promise<HttpResponse> {
  let next = options;
  for (let hops = 0; hops < MAX_HOPS; hops += 1) {
    const result = await exchange(next, timeout);
    if (result.location === null) return result;
    const { host, pathname, search } = new URL(result.location);
    next = { ...next, endpoint: host, path: pathname + search };
  }
  throw new OperationError('not applied', 'too many redirects');
}

export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
