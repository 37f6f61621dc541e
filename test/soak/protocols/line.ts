/** A raw TCP connection, which gives an attack full control of the bytes. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

/**
 * A member must answer or close within this time: the five seconds that the protocols promise, plus
 * one for a busy machine. `--short` runs all attacks at once and beside other tests, so it only
 * detects answers that never come.
 */
export const ANSWER_MS = process.argv.includes('--short') ? 60_000 : 6000;
/** How much of the response is kept for checking. */
const KEPT = 64 * 1024;

export class Line {
  readonly socket: Socket;
  /** The response so far, with one character per byte. */
  received = '';
  isClosed = false;
  #onNews: () => void = () => {};

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (bytes: Buffer) => {
      if (this.received.length < KEPT) this.received += bytes.toString('latin1');
      this.#onNews();
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      this.isClosed = true;
      this.#onNews();
    });
  }

  /** Rejects when nobody listens. */
  static async open(port: number): Promise<Line> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    const line = new Line(socket);
    await once(socket, 'connect');
    return line;
  }

  send(bytes: Uint8Array | string): void {
    this.socket.write(bytes);
  }

  /** Resolves to true if the condition holds within the answer timeout. */
  async until(holds: () => boolean, within = ANSWER_MS): Promise<boolean> {
    const deadline = performance.now() + within;
    while (!holds()) {
      const left = deadline - performance.now();
      if (left <= 0) return false;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        this.#onNews = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return true;
  }

  /** Resolves to true if the response matches. */
  async hears(expected: RegExp): Promise<boolean> {
    await this.until(() => expected.test(this.received) || this.isClosed);
    return expected.test(this.received);
  }

  end(): void {
    this.socket.destroy();
  }
}
