/**
 * A minimal HTTP client for tests: sends one request, returns status and body, and follows no
 * redirects.
 */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { waitFor } from '../tools/until.ts';

export interface Answered {
  readonly status: number;
  readonly body: unknown;
  readonly headers: Headers;
}

/** Sends a request. An object as `body` is sent as JSON; text and bytes are sent unchanged. */
export async function ask(
  base: string,
  method: string,
  path: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answered> {
  const isText =
    typeof body === 'string' ||
    [URLSearchParams, FormData, Uint8Array].some((kind) => body instanceof kind);
  const type = isText || body === undefined ? {} : { 'content-type': 'application/json' };
  const response = await fetch(`http://${base}${path}`, {
    method,
    redirect: 'manual',
    headers: { ...type, ...headers },
    ...(body !== undefined && { body: isText ? (body as string) : JSON.stringify(body) }),
  });
  const text = await response.text();
  return { status: response.status, body: parsed(text), headers: response.headers };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Sends `METHOD URL` with any headers, also those that `fetch` would set itself, such as Host. */
export async function send(
  line: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ status: number; text: string }> {
  const [method, url] = line.split(' ') as [string, string];
  const sent = request(url, { method, headers, agent: false }).end();
  const [response] = (await waitFor(line, once(sent, 'response'))) as [IncomingMessage];
  return {
    status: response.statusCode!,
    text: await waitFor(`the body of ${line}`, readText(response)),
  };
}

/** Sends raw bytes that no HTTP client would send, and returns the whole response. */
export async function raw(base: string, bytes: string): Promise<string> {
  const [host, port] = base.split(':') as [string, string];
  const socket = connect(Number(port), host);
  let whole = '';
  socket.setEncoding('utf8');
  socket.on('data', (part) => {
    whole += part;
  });
  socket.write(bytes);
  await waitFor(`the end of the response of ${base}:`, once(socket, 'close'), () => whole);
  return whole;
}

/** Opens idle connections, and returns a function that closes them. */
export async function idleConnections(base: string, count: number): Promise<() => void> {
  const [host, port] = base.split(':') as [string, string];
  const sockets = await Promise.all(
    Array.from({ length: count }, async () => {
      const socket = connect(Number(port), host);
      await waitFor(`a connection to ${base}`, once(socket, 'connect'));
      return socket;
    }),
  );
  return () => {
    for (const socket of sockets) socket.destroy();
  };
}
