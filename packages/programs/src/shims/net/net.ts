/** `node:net` for one thread. */
import realNet from 'node:net';
import { assertInteger, assertType } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import { MIN_ATTEMPT_MS } from './connect.ts';
import { type LegacyClass, legacyClass } from './legacy-class.ts';
import { NETWORK, type Network, normalizeArguments, publish } from './network.ts';
import { Server as BaseServer, SOCKET } from './server.ts';
import { Socket as BaseSocket, initSocket } from './socket.ts';

/** What the other network modules use. */
export interface Net {
  readonly Socket: LegacyClass<BaseSocket>;
  readonly Server: LegacyClass<BaseServer>;
  connect(...args: unknown[]): BaseSocket;
}

export const netIn = (host: ThreadHost): Net => host.builtin('net') as Net;

export function netOf(host: ThreadHost): object {
  const network: Network = { host, autoSelectFamily: true, attemptTimeout: 500 };
  const Socket = legacyClass<BaseSocket>('Socket', { base: BaseSocket, init: initSocket });
  const Server = legacyClass<BaseServer>('Server', {
    base: BaseServer,
    init: (server, args) => Reflect.apply(realNet.Server, server, args),
  });
  Object.defineProperty(Socket.prototype, NETWORK, { value: network });
  // HTTP/2 shows programs a socket of Node's class (http2-session.ts).
  Object.defineProperty(Socket, Symbol.hasInstance, {
    value(this: { prototype: object }, value: object) {
      if (Object.prototype.isPrototypeOf.call(this.prototype, value)) return true;
      return this === Socket && value instanceof realNet.Socket;
    },
  });
  Object.defineProperties(Server.prototype, {
    [NETWORK]: { value: network },
    [SOCKET]: { value: Socket },
  });

  function connect(...args: unknown[]): BaseSocket {
    const normalized = normalizeArguments(args);
    const [options] = normalized;
    const socket = new Socket(options);
    publish(network, 'net.client.socket', { socket });
    if (options.timeout) socket.setTimeout(options.timeout as number);
    return socket.connect(normalized);
  }

  return {
    Socket,
    Stream: Socket,
    Server,
    connect,
    createConnection: connect,
    createServer: (...args: unknown[]) => new Server(...args),
    _normalizeArgs: normalizeArguments,
    getDefaultAutoSelectFamily: () => network.autoSelectFamily,
    setDefaultAutoSelectFamily: (value: boolean) => {
      assertType('value', value, 'boolean');
      network.autoSelectFamily = value;
    },
    getDefaultAutoSelectFamilyAttemptTimeout: () => network.attemptTimeout,
    setDefaultAutoSelectFamilyAttemptTimeout: (value: number) => {
      assertInteger('value', value, 1, 2 ** 31 - 1);
      network.attemptTimeout = Math.max(value, MIN_ATTEMPT_MS);
    },
  };
}
