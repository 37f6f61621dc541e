/**
 * `node:http2` for one program: Node's own sessions over simulated connections, with the host's
 * Date header.
 */
import type { EventEmitter } from 'node:events';
import realHttp2 from 'node:http2';
import { callbackOf, type NetHost } from './net-host.ts';
import { SimulatedServer } from './server.ts';
import { SimulatedSocket } from './socket.ts';
import type { Tls } from './tls.ts';

type Headers = Readonly<Record<string, unknown>>;
interface Stream {
  respond(headers?: Headers, options?: { readonly sendDate?: boolean }): void;
}
type Create = (options: object) => EventEmitter;

type OnPong = (error: Error | null, duration: number, payload: Buffer) => void;

/** Node would send the real time in a ping without a payload, and measure a real duration. */
function withOwnPings<T extends realHttp2.Http2Session>(host: NetHost, session: T): T {
  const ping = session.ping.bind(session) as (payload: unknown, done: unknown) => boolean;
  session.ping = (...args: unknown[]): boolean => {
    const began = host.micros();
    const time = Buffer.alloc(8);
    time.writeDoubleLE(began);
    const [payload, done] = typeof args[0] === 'function' ? [undefined, args[0]] : args;
    const onPong: OnPong = (error, _real, echoed) =>
      (done as OnPong)(error, (host.micros() - began) / 1000, echoed);
    return ping(payload ?? time, typeof done === 'function' ? onPong : done);
  };
  return session;
}

export function http2Of(host: NetHost, hostDate: DateConstructor, tls: Tls): object {
  const dated = (stream: Stream): void => {
    const respond = stream.respond.bind(stream);
    stream.respond = (headers = {}, options = {}) => {
      const date = options.sendDate === false ? {} : { date: new hostDate().toUTCString() };
      respond({ ...date, ...headers }, options);
    };
  };
  const create =
    (make: Create, connected: string, listen: (options: object) => SimulatedServer) =>
    (...args: unknown[]): EventEmitter => {
      const options = typeof args[0] === 'object' ? args[0]! : {};
      const server = make(options);
      server.on('stream', dated);
      server.on('session', (session: realHttp2.Http2Session) => withOwnPings(host, session));
      const onRequest = callbackOf(args);
      if (onRequest !== undefined) server.on('request', onRequest);
      return listen(options).serve(server, connected);
    };
  const createServer = create(
    realHttp2.createServer as unknown as Create,
    'connection',
    () => new SimulatedServer(host, [{ allowHalfOpen: true }]),
  );
  const createSecureServer = create(
    realHttp2.createSecureServer as unknown as Create,
    'secureConnection',
    (options) => {
      const { allowHTTP1 } = options as { allowHTTP1?: boolean };
      return tls.listen({ ALPNProtocols: allowHTTP1 ? ['h2', 'http/1.1'] : ['h2'], ...options });
    },
  );
  const connect = (authority: string | URL, ...rest: unknown[]) => {
    const { hostname, port, protocol } = new URL(authority);
    const isSecure = protocol === 'https:';
    const given = typeof rest[0] === 'object' ? rest[0] : {};
    const target = { host: hostname, port: port || (isSecure ? 443 : 80) };
    const createConnection = (): SimulatedSocket =>
      isSecure
        ? tls.connect({ ALPNProtocols: ['h2'], ...target, ...given })
        : new SimulatedSocket(host).connect(target);
    return withOwnPings(
      host,
      realHttp2.connect(authority, { createConnection, ...given }, callbackOf(rest)),
    );
  };
  return { ...realHttp2, createServer, createSecureServer, connect };
}
