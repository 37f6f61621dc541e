/**
 * The program of `loadBalancer`: a round-robin proxy with the timeouts of common ones. It repeats
 * nothing that an instance may have received.
 */
import type http from 'node:http';
import type net from 'node:net';
import type { LoadBalancerDefinition } from '../define.ts';

export interface Balancing extends Pick<LoadBalancerDefinition, 'port' | 'per'> {
  readonly instances: readonly string[];
}

const CONNECT_TIMEOUT_MS = 1000;
const RESPONSE_TIMEOUT_MS = 60_000;
const KEEP_ALIVE_MS = 75_000;

/** Calls `done` with a connection to the next instance that accepts one, or with null. */
type Connect = (done: (upstream: net.Socket | null) => void) => void;

/** `load` returns the modules of the simulated machine. */
export function balance(load: (name: string) => unknown, balancing: Balancing): void {
  const [sockets, web] = [load('node:net') as typeof net, load('node:http') as typeof http];
  const connect = roundRobin(sockets, balancing);
  if (balancing.per === 'connection') {
    sockets
      .createServer({ allowHalfOpen: true }, (socket) => tunnel(socket, connect, ''))
      .listen(balancing.port);
    return;
  }

  const server = web.createServer((request, response) =>
    connect((upstream) => {
      if (upstream === null) response.writeHead(502).end();
      else forward(web, request, response, upstream);
    }),
  );
  server.on('upgrade', (request: http.IncomingMessage, socket: net.Socket, rest: Buffer) => {
    const { method, url, rawHeaders } = request;
    const lines = rawHeaders.map((text, at) => `${text}${at % 2 === 0 ? ': ' : '\r\n'}`);
    const head = `${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`;
    tunnel(socket, connect, head + rest.toString('latin1'));
  });
  server.keepAliveTimeout = KEEP_ALIVE_MS;
  server.listen(balancing.port);
}

function roundRobin(sockets: typeof net, { instances, port }: Balancing): Connect {
  let turn = 0;
  const attempt = ([host, ...others]: readonly string[], done: Parameters<Connect>[0]): void => {
    if (host === undefined) {
      done(null);
      return;
    }
    const upstream = new sockets.Socket({ allowHalfOpen: true });
    const skip = (): void => {
      upstream.destroy();
      attempt(others, done);
    };
    upstream.once('error', skip).setTimeout(CONNECT_TIMEOUT_MS, skip);
    upstream.connect(port, host, () =>
      done(upstream.off('error', skip).off('timeout', skip).setTimeout(0)),
    );
  };

  return (done) => {
    const first = turn;
    turn = (turn + 1) % instances.length;
    attempt([...instances.slice(first), ...instances.slice(0, first)], done);
  };
}

/** Passes bytes, ends and resets on in both directions. */
function tunnel(socket: net.Socket, connect: Connect, head: string): void {
  socket.on('error', () => {});
  connect((upstream) => {
    if (upstream === null || socket.destroyed) {
      upstream?.destroy();
      socket.resetAndDestroy();
      return;
    }
    if (head !== '') upstream.write(head, 'latin1');
    socket.on('error', () => upstream.resetAndDestroy()).pipe(upstream);
    upstream.on('error', () => socket.resetAndDestroy()).pipe(socket);
  });
}

function forward(
  web: typeof http,
  request: http.IncomingMessage,
  response: http.ServerResponse,
  upstream: net.Socket,
): void {
  if (request.socket.destroyed) {
    upstream.destroy();
    return;
  }

  const fail = (status: number): void => {
    if (response.writableEnded) return;
    if (response.headersSent) response.destroy();
    else response.writeHead(status).end();
  };
  const { method, url: path, socket } = request;
  const headers = { ...endToEnd(request), 'x-forwarded-for': socket.remoteAddress };
  const passed = web.request({ method, path, headers, createConnection: () => upstream });
  passed.on('response', (answer) => {
    response.writeHead(answer.statusCode!, answer.statusMessage, endToEnd(answer));
    answer.on('error', () => fail(502)).pipe(response);
  });
  passed.on('error', () => fail(502));
  upstream.setTimeout(RESPONSE_TIMEOUT_MS, () => fail(504));
  response.on('close', () => passed.destroy());
  request.pipe(passed);
}

/** Without the headers that are about one connection only. */
function endToEnd({ headers }: http.IncomingMessage): http.IncomingHttpHeaders {
  const { connection: _connection, 'keep-alive': _keepAlive, ...others } = headers;
  return others;
}
