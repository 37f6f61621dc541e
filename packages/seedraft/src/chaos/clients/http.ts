/**
 * Sends each HTTP request on a new connection. An agent that reuses connections would silently retry
 * a request that may already have been executed.
 */
import { request as begin } from 'node:http';
import { NotDone } from '../store.ts';
import { dial, within } from './dial.ts';

const MAX_HOPS = 5;

export interface HttpAsked {
  readonly endpoint: string;
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: string;
  readonly type?: string;
}

export interface HttpAnswered {
  readonly status: number;
  readonly text: string;
  /** The target of a redirect, or null. */
  readonly location: string | null;
}

export async function exchange(asked: HttpAsked, patience: number): Promise<HttpAnswered> {
  const { endpoint, method, path, body, type } = asked;
  const socket = await dial(endpoint, patience);

  const answer = new Promise<HttpAnswered>((resolve, reject) => {
    const lost = (error: Error): void => reject(new NotDone('unknown', error.message));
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
    const answered = await within(patience, socket, answer);
    // The member's clock jumped before the request was complete.
    if (answered.status === 408) throw new NotDone('not applied', answered.text);
    return answered;
  } finally {
    socket.destroy();
  }
}

/**
 * Follows redirects like `curl -L`. A member that redirects has not executed the request, so losing
 * the connection on the way has no effect.
 */
export async function follow(asked: HttpAsked, patience: number): Promise<HttpAnswered> {
  let next = asked;
  for (let hops = 0; hops < MAX_HOPS; hops += 1) {
    const answered = await exchange(next, patience);
    if (answered.location === null) return answered;
    const { host, pathname, search } = new URL(answered.location);
    next = { ...next, endpoint: host, path: pathname + search };
  }
  throw new NotDone('not applied', 'too many redirects');
}

export function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
