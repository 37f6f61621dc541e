/**
 * Uses the TLS certificate for clients on the ports of --api too, and refuses clients without TLS.
 * With `--api-tls-only=false`, the protocols of the key-value store accept those too, with one
 * warning.
 */
import type { Socket } from 'node:net';
import type { OpenGate } from '../../../api/src/index.ts';
import { TlsAcceptor, turnAway } from '../../../node/src/index.ts';
import type { ApiName } from './api-names.ts';
import type { ApiPorts } from './apis.ts';

const ALLOW_PLAIN_TEXT =
  'To accept plain text until all clients use TLS, start the member with --api-tls-only=false (for createNode: apiTlsOnly: false).';
const USE_HTTPS = 'This port speaks TLS: use https://';

const overHttp = (text: string): string =>
  `HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: ${text.length + 1}\r\nconnection: close\r\n\r\n${text}\n`;
const OVER_HTTP = overHttp(`${USE_HTTPS}\n${ALLOW_PLAIN_TEXT}`);
/** An error in each protocol's own format. */
const REFUSALS: Readonly<Record<ApiName, string>> = {
  http: overHttp(USE_HTTPS),
  distraft: OVER_HTTP,
  raftify: OVER_HTTP,
  uring: OVER_HTTP,
  raftnode: `{"type":"error","code":"TLS_REQUIRED","error":"This port speaks TLS. ${ALLOW_PLAIN_TEXT}"}\n`,
  redis: `-ERR this port speaks TLS: use rediss:// or redis-cli --tls. ${ALLOW_PLAIN_TEXT}\r\n`,
};

export function tlsGate(
  protocol: ApiName,
  { credentials, isTlsOnly = true }: Pick<ApiPorts, 'credentials' | 'isTlsOnly'>,
  warn: (message: string) => void,
): OpenGate {
  const mayAcceptPlain = protocol !== 'http';
  const acceptsPlain = mayAcceptPlain && isTlsOnly === false;
  const refused = mayAcceptPlain ? `refused. ${ALLOW_PLAIN_TEXT}` : 'refused';
  const outcome = acceptsPlain ? 'accepted; --api-tls-only would refuse this client' : refused;
  return (next) => {
    let isWarned = false;
    const onPlain = (socket: Socket): void => {
      const client = socket.remoteAddress ?? 'a client';
      if (!isWarned) warn(`${protocol}: ${client} connects without TLS, and is ${outcome}`);
      isWarned = true;
      if (acceptsPlain) next(socket);
      else turnAway(socket, Buffer.from(REFUSALS[protocol]));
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
