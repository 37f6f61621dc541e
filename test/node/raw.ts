/**
 * A raw connection that sends any bytes and waits for frames. It knows only what the protocol's
 * README documents.
 */
import { connect, type Socket } from 'node:net';
import {
  type ClientFrame,
  encodeClient,
  FLOW_OFFER,
  type Frame,
  FrameDecoder,
  PartDecoder,
  readClientFrame,
  WIRE_VERSION,
} from '../../packages/wire/src/index.ts';

export class Raw {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  isClosed = false;
  readonly #decoder = new FrameDecoder();
  readonly #waiters = new Set<() => void>();

  constructor(address: string) {
    const [host, port] = address.split(':');
    this.socket = connect({ host: host!, port: Number(port) });
    this.socket.setNoDelay(true);
    this.socket.on('data', (chunk: Uint8Array) => {
      this.frames.push(...this.#decoder.push(chunk).frames);
      this.#wake();
    });
    this.socket.on('error', () => {});
    this.socket.on('close', () => {
      this.isClosed = true;
      this.#wake();
    });
  }

  send(...frames: Uint8Array[]): void {
    this.socket.write(Buffer.concat(frames));
  }

  /** Returns the next frame, or null if the connection ends first. */
  async next(): Promise<Frame | null> {
    await this.until(() => this.frames.length > 0 || this.isClosed);
    return this.frames.shift() ?? null;
  }

  closed(): Promise<void> {
    return this.until(() => this.isClosed);
  }

  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const attempt = () => {
        if (!holds()) return;
        clearTimeout(timer);
        this.#waiters.delete(attempt);
        resolve();
      };
      const timer = setTimeout(() => reject(new Error(`timed out waiting for: ${holds}`)), 60_000);
      this.#waiters.add(attempt);
      attempt();
    });
  }

  #wake(): void {
    for (const waiter of [...this.#waiters]) waiter();
  }
}

export class RawClient extends Raw {
  /** Sends hello, and resolves with the welcome or goodbye. */
  async hello(token = '', clusterId = '', version = WIRE_VERSION): Promise<ClientFrame | null> {
    this.send(encodeClient({ type: 'hello', version, clusterId, client: 'raw', token }));
    return this.message();
  }

  ask(requestId: number, request: (ClientFrame & { readonly type: 'request' })['request']): void {
    this.send(encodeClient({ type: 'request', requestId, request }));
  }

  /** Returns the next message, skipping cluster updates, which may come at any time. */
  async message(): Promise<ClientFrame | null> {
    for (;;) {
      const message = await this.anything();
      if (message?.type !== 'cluster') return message;
    }
  }

  async anything(): Promise<ClientFrame | null> {
    const frame = await this.next();
    if (frame === null) return null;
    const read = readClientFrame(frame);
    if (!read.ok) throw new Error(read.reason);
    return read.message;
  }
}

/**
 * A client that uses flow control, but acknowledges bytes only in `receive`. At other times its
 * link looks congested to the member.
 */
export class SlowClient extends RawClient {
  readonly #parts = new PartDecoder();

  static async connect(address: string): Promise<SlowClient> {
    const client = new SlowClient(address);
    await client.hello();
    client.send(encodeClient(FLOW_OFFER));
    return client;
  }

  /** Returns the next whole event or reply. */
  async take(beforeFrame = (): void => {}): Promise<ClientFrame> {
    for (;;) {
      beforeFrame();
      const message = await this.message();
      if (message === null) throw new Error('the member has closed the connection');
      if (message.type === 'receipt') continue;
      if (message.type !== 'part') return message;
      const joined = this.#parts.push(message);
      if (!joined.ok) throw new Error(joined.reason);
      this.frames.unshift(...joined.frames);
    }
  }

  async receive(count: number): Promise<ClientFrame[]> {
    const confirm = (): void =>
      this.send(encodeClient({ type: 'receipt', bytes: this.socket.bytesRead }));
    const messages: ClientFrame[] = [];
    while (messages.length < count) messages.push(await this.take(confirm));
    return messages;
  }
}
