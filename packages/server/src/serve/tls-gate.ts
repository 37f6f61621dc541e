/**
 * Uses the TLS certificate for clients on the ports of --api too. Clients without TLS are also
 * accepted, with one warning, unless --api-tls-only is set or the protocol is `http`.
 */
import type { Socket } from 'node:net';
import type { OpenGate } from 'seedraft/api';
import { TlsAcceptor, turnAway } from 'seedraft/node';
import type { ApiName } from './api-names.ts';
import type { ApiPorts } from './apis.ts';

const PLAIN_HTTP = 'This port speaks TLS: use https://\n';
const OVER_HTTP = `HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: ${PLAIN_HTTP.length}\r\nconnection: close\r\n\r\n${PLAIN_HTTP}`;
/** An error in each protocol's own format. */
const REFUSALS: Readonly<Record<ApiName, string>> = {
  http: OVER_HTTP,
  distraft: OVER_HTTP,
  raftify: OVER_HTTP,
  uring: OVER_HTTP,
  raftnode: '{"type":"error","code":"TLS_REQUIRED","error":"This port speaks TLS."}\n',
  redis: '-ERR this port speaks TLS: use rediss://\r\n',
};

export function tlsGate(
  protocol: ApiName,
  { credentials, ...ports }: Pick<ApiPorts, 'credentials' | 'isTlsOnly'>,
  warn: (message: string) => void,
): OpenGate {
  const isTlsOnly = ports.isTlsOnly || protocol === 'http';
  return (next) => {
    let isWarned = false;
    const onPlain = (socket: Socket): void => {
      if (!isWarned) {
        const done = isTlsOnly
          ? `refused${ports.isTlsOnly ? ' (--api-tls-only)' : ''}`
          : 'accepted; --api-tls-only would refuse it';
        warn(
          `${protocol}: ${socket.remoteAddress ?? 'a client'} connects without TLS, and is ${done}`,
        );
      }
      isWarned = true;
      if (isTlsOnly) turnAway(socket, Buffer.from(REFUSALS[protocol]));
      else next(socket);
    };

    const acceptor = new TlsAcceptor({ material: credentials.clientTls!, onSecure: next, onPlain });
    const end = credentials.onReplaced(() => acceptor.renew(credentials.clientTls!));
    const close = (): void => {
      end();
      acceptor.close();
    };
    return { accept: (socket) => acceptor.accept(socket), close };
  };
}
