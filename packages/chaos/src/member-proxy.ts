/**
 * A proxy in front of one member's peer port. The member advertises the proxy's address, and each
 * connection is forwarded according to the rules of its link.
 *
 * The proxy learns who is dialing from the handshake (packages/wire/PROTOCOL.md, Handshake). There
 * cannot be one proxy per link, because a configuration has one address per member, and the id of a
 * joining member is not known before it dials. So members in chaos runs use neither TLS nor a
 * secret.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { MemberId } from '../../core/src/index.ts';
import { FrameDecoder, readHandshakeFrame } from '../../wire/src/index.ts';
import type { LinkRules } from './link-rules.ts';
import { ProxyConnection, type ProxyConnectionOptions } from './proxy-connection.ts';

const HOST = '127.0.0.1';

export class MemberProxy {
  /** The id of the member behind the proxy. It is 0 until a joining member has one. */
  id: MemberId;
  readonly #rules: LinkRules;
  readonly #random: () => number;
  readonly #target: number;
  readonly #server: Server;
  /** The state of each incoming link, keyed by the member that connects. */
  readonly #links = new Map<MemberId, ProxyConnectionOptions['link']>();
  readonly #sockets = new Set<Socket>();

  /**
   * `target` is the member's real port. `random` returns numbers in [0, 1) for losses and delays.
   */
  constructor(id: MemberId, target: number, rules: LinkRules, random: () => number) {
    this.id = id;
    this.#target = target;
    this.#rules = rules;
    this.#random = random;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
  }

  /** Returns the address to advertise. */
  async listen(): Promise<string> {
    this.#server.listen(0, HOST);
    await once(this.#server, 'listening');
    return `${HOST}:${(this.#server.address() as { port: number }).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => this.#sockets.delete(socket));
    socket.setNoDelay(true);

    const decoder = new FrameDecoder();
    const received: Buffer[] = [];
    const readHandshake = (chunk: Buffer): void => {
      received.push(chunk);
      const { frames, error } = decoder.push(chunk);
      const [first] = frames;
      if (first === undefined && error === null) return;
      socket.off('data', readHandshake);
      const handshake = first === undefined ? null : readHandshakeFrame(first);
      if (handshake === null || !handshake.ok) {
        socket.destroy();
        return;
      }

      const source = handshake.message.id;
      const link = this.#links.get(source) ?? { freeAt: 0 };
      this.#links.set(source, link);
      new ProxyConnection({
        link,
        incoming: socket,
        received: Buffer.concat(received),
        port: this.#target,
        random: this.#random,
        state: () => this.#rules.stateOf(source, this.id),
        watch: (listener) => this.#rules.watch(listener),
      });
    };
    socket.on('data', readHandshake);
  }
}
