/**
 * A proxy in front of the port on which one member listens for the others. The member advertises
 * the proxy's address, and each connection is forwarded according to the rules of its link. The
 * proxy reads the dialing member from the handshake at the start of every connection between
 * members (docs/wire-protocol.md, Handshake): a configuration contains only one address per member
 * for all others, so there cannot be one for each source, and the id of a joining member is not
 * known before it dials. Therefore members in chaos runs do not use TLS.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { MemberId } from 'seedraft/core';
import { FrameDecoder, readHandshakeFrame } from 'seedraft/wire';
import type { LinkRules } from './link-rules.ts';
import { Passage } from './passage.ts';

const HOST = '127.0.0.1';

export class MemberProxy {
  /** The id of the member behind it; 0 until a joining member has one. */
  id: MemberId;
  readonly #rules: LinkRules;
  readonly #chance: () => number;
  readonly #target: number;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  /** `chance`: random numbers in [0, 1) for losses and delays. `target`: the member's real port. */
  constructor(id: MemberId, target: number, rules: LinkRules, chance: () => number) {
    this.id = id;
    this.#target = target;
    this.#rules = rules;
    this.#chance = chance;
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
    const heard: Buffer[] = [];
    const introduce = (chunk: Buffer): void => {
      heard.push(chunk);
      const { frames, flaw } = decoder.push(chunk);
      const [first] = frames;
      if (first === undefined && flaw === null) return;
      socket.off('data', introduce);
      const handshake = first === undefined ? null : readHandshakeFrame(first);
      if (handshake === null || !handshake.ok) {
        socket.destroy();
        return;
      }
      const source = handshake.message.id;
      new Passage({
        incoming: socket,
        heard: Buffer.concat(heard),
        port: this.#target,
        chance: this.#chance,
        state: () => this.#rules.stateOf(source, this.id),
        watch: (listener) => this.#rules.watch(listener),
      });
    };
    socket.on('data', introduce);
  }
}
