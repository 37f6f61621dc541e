/** Messages over TCP. Raft repeats what is lost, so a broken or full connection just drops them. */
import { connect, createServer } from 'node:net';
import { encodeMessage, MessageDecoder } from 'seedraft/wire';

const CONNECT_TIMEOUT_MS = 1000;
const MAX_BUFFERED_BYTES = 16 << 20;

export class Transport {
  #addresses;
  #sockets = new Map();

  /** `addresses` maps the id of each member to its host and port. */
  constructor(addresses) {
    this.#addresses = addresses;
  }

  listen(address, onMessage) {
    return createServer({ keepAlive: true }, (socket) => {
      const decoder = new MessageDecoder();
      // The sender connects again after an error.
      socket.on('error', () => {});
      socket.on('data', (chunk) => {
        let messages = [];
        try {
          messages = decoder.push(chunk);
        } catch {
          socket.destroy();
        }
        for (const rpc of messages) onMessage(rpc);
      });
    }).listen(address);
  }

  send(rpc) {
    if (!this.#addresses.has(rpc.to)) return;
    const socket = this.#sockets.get(rpc.to) ?? this.#connect(rpc.to);
    if (socket.writableLength < MAX_BUFFERED_BYTES) socket.write(encodeMessage(rpc));
  }

  #connect(id) {
    const socket = connect({ ...this.#addresses.get(id), noDelay: true });
    setTimeout(() => socket.connecting && socket.destroy(), CONNECT_TIMEOUT_MS);
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(id));
    this.#sockets.set(id, socket);
    return socket.resume();
  }
}
