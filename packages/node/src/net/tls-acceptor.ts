/**
 * Serves TLS and plain text on one port, told apart by the first byte. TLS clients send first and
 * at once, so a connection that stays silent for a while counts as plain text.
 */
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { secureContext, type TlsMaterial } from './secure-context.ts';

/** First byte of a TLS handshake. No protocol that members serve begins with it. */
const HANDSHAKE = 0x16;
const TIMEOUT_MS = 5000;

export interface TlsAcceptorOptions {
  readonly material: TlsMaterial;
  /**
   * If set, clients must present a certificate; connections with an invalid one are passed to this
   * function.
   */
  readonly onUntrusted?: (socket: TLSSocket, reason: string) => void;
  onSecure(socket: TLSSocket): void;
  onPlain(socket: Socket): void;
  /** A handshake failed; the connection is already closed. */
  onFailed?(socket: TLSSocket, reason: string): void;
}

export class TlsAcceptor {
  readonly #server: Server;
  readonly #onPlain: (socket: Socket) => void;
  /** Connections that have not sent their first byte. */
  readonly #undecided = new Set<Socket>();

  constructor({ material, onSecure, onPlain, onUntrusted, onFailed }: TlsAcceptorOptions) {
    this.#onPlain = onPlain;
    // This server never listens; accepted connections are passed to it.
    this.#server = createServer({
      ...secureContext(material),
      requestCert: onUntrusted !== undefined,
      // Checked below instead, so that refused clients can be told why.
      rejectUnauthorized: false,
      handshakeTimeout: TIMEOUT_MS,
    });

    this.#server.on('secureConnection', (socket) => {
      if (onUntrusted === undefined || isAuthenticated(socket)) onSecure(socket);
      else onUntrusted(socket, String(socket.authorizationError ?? 'it presented no certificate'));
    });
    this.#server.on('tlsClientError', ({ message }, socket) => onFailed?.(socket, message));
  }

  /** Uses new certificates for further connections. */
  renew(material: TlsMaterial): void {
    this.#server.setSecureContext(secureContext(material));
  }

  /** Closes the connections that have sent nothing yet. */
  close(): void {
    for (const socket of this.#undecided) socket.destroy();
  }

  accept(socket: Socket): void {
    this.#undecided.add(socket);
    const end = (): void => void socket.destroy();

    const settle = (): void => {
      this.#undecided.delete(socket);
      socket.off('close', settle).off('readable', read).off('timeout', silent).off('error', end);
      socket.setTimeout(0);
    };
    const read = (): void => {
      const first = socket.read() as Buffer | null;
      settle();
      // The connection ended without data.
      if (first === null) {
        end();
        return;
      }
      socket.unshift(first);
      if (first[0] === HANDSHAKE) this.#server.emit('connection', socket);
      else this.#onPlain(socket);
    };
    const silent = (): void => {
      settle();
      this.#onPlain(socket);
    };

    socket.on('close', settle).on('readable', read).on('timeout', silent).on('error', end);
    socket.setTimeout(TIMEOUT_MS);
  }
}

/** Resumed sessions present no certificate again, and members never resume sessions. */
function isAuthenticated(socket: TLSSocket): boolean {
  return socket.authorized && !socket.isSessionReused();
}
