/** A TCP proxy over links with a rate, a delay and a buffer. The links lose nothing. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const HOST = '127.0.0.1';
/** Connections that share a link take turns, each sending at most this many bytes at a time. */
const SLICE_BYTES = 4096;

export const bytesPerMs = (megabits: number): number => megabits * 125;

/** One direction of a link, which several connections may share. */
export class SlowLink {
  /** The bandwidth in Mbit/s. It may be changed at any time, also to Infinity. */
  megabits: number;
  /** The one-way latency in ms. It may be raised at any time. */
  delay: number;
  /** The bytes that have entered the link. */
  bytes = 0;
  readonly #bufferBytes: number;
  readonly #queue: { readonly at: number; deliver(): void }[] = [];
  #freeAt = 0;

  constructor(megabits: number, delay: number, bufferBytes = 64 * 1024) {
    this.megabits = megabits;
    this.delay = delay;
    this.#bufferBytes = bufferBytes;
  }

  /** Calls `deliver` when the bytes arrive, and resolves when the buffer has room for more. */
  async carry(bytes: number, deliver: () => void): Promise<void> {
    const now = performance.now();
    const rate = bytesPerMs(this.megabits);
    this.bytes += bytes;
    this.#freeAt = Math.max(now, this.#freeAt) + bytes / rate;
    if (this.#queue.push({ at: this.#freeAt + this.delay, deliver }) === 1) this.#deliverLater();
    const excess = this.#freeAt - now - this.#bufferBytes / rate;
    if (excess > 0) await sleep(excess);
  }

  #deliverLater(): void {
    const deliverDue = (): void => {
      const queue = this.#queue;
      while (queue.length > 0 && queue[0]!.at <= performance.now()) queue.shift()!.deliver();
      if (queue.length > 0) this.#deliverLater();
    };
    setTimeout(deliverDue, Math.max(1, Math.ceil(this.#queue[0]!.at - performance.now())));
  }
}

export interface SlowProxy {
  readonly port: number;
  readonly address: string;
  close(): void;
}

/** The links to the server and back. */
type Route = readonly [there: SlowLink, back: SlowLink];

/**
 * Listens on `port`, or on any free one. A new connection costs a round trip, as in TCP. The client
 * must speak first, and its first bytes may choose the route.
 */
export async function slowProxy(
  target: number,
  route: Route | ((first: Buffer) => Route),
  port = 0,
): Promise<SlowProxy> {
  const sockets = new Set<Socket>();
  const options = { noDelay: true, allowHalfOpen: true };
  const track = (socket: Socket): Socket => {
    sockets.add(socket);
    return socket.on('error', () => {}).on('close', () => sockets.delete(socket));
  };
  const server = createServer(options, (near) => {
    track(near).once('readable', () => {
      const first = near.read() as Buffer | null;
      if (first === null) return void near.destroy();
      near.unshift(first);
      const [there, back] = typeof route === 'function' ? route(first) : route;
      const far = track(connect({ host: HOST, port: target, ...options }));
      void sleep(there.delay + back.delay).then(() => forward(near, far, there));
      void forward(far, near, back);
    });
  }).listen(port, HOST);
  await once(server, 'listening');

  const bound = (server.address() as AddressInfo).port;
  return {
    port: bound,
    address: `${HOST}:${bound}`,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function forward(from: Socket, to: Socket, link: SlowLink): Promise<void> {
  try {
    for await (const chunk of from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      for (let at = 0; at < chunk.length; at += SLICE_BYTES) {
        if (to.writableNeedDrain) await drained(to);
        if (to.destroyed) throw new Error('the receiver is gone');
        const slice = chunk.subarray(at, at + SLICE_BYTES);
        await link.carry(slice.length, () => to.write(slice));
      }
    }
    await link.carry(0, () => to.end());
  } catch {
    await link.carry(0, () => {
      from.destroy();
      to.destroySoon();
    });
  }
}

function drained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      socket.off('drain', done).off('close', done);
      resolve();
    };
    socket.on('drain', done).on('close', done);
  });
}
