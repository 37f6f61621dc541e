/** `node:net` for one program. */
import * as realNet from 'node:net';
import type { NetHost } from './net-host.ts';
import { SimulatedServer } from './server.ts';
import { SimulatedSocket, type SocketOptions } from './socket.ts';

export function netOf(host: NetHost): Readonly<Record<string, unknown>> {
  class Socket extends SimulatedSocket {
    constructor(options?: SocketOptions) {
      super(host, options);
    }
  }
  class Server extends SimulatedServer {
    constructor(...args: unknown[]) {
      super(host, args);
    }
  }
  const connect = (...args: unknown[]): Socket => {
    const [options] = args;
    return new Socket(typeof options === 'object' ? (options as SocketOptions) : {}).connect(
      ...args,
    );
  };
  const { isIP, isIPv4, isIPv6, BlockList, SocketAddress } = realNet;
  return {
    isIP,
    isIPv4,
    isIPv6,
    BlockList,
    SocketAddress,
    Socket,
    Stream: Socket,
    Server,
    connect,
    createConnection: connect,
    createServer: (...args: unknown[]) => new Server(...args),
  };
}
