/** A raw Redis connection. Replies are returned as bytes, with no library in between. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { waitFor } from '../tools/until.ts';

export type Argument = string | number | Uint8Array;

export class RedisPeer {
  readonly socket: Socket;
  #held = Buffer.alloc(0);
  readonly #waiting: ((reply: string) => void)[] = [];
  readonly #replies: string[] = [];
  isClosed = false;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#held = Buffer.concat([this.#held, chunk]);
      this.#take();
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      this.isClosed = true;
      for (const resolve of this.#waiting.splice(0)) resolve('closed');
    });
  }

  static async connect({ port, host = '127.0.0.1' }: { port: number; host?: string }) {
    const socket = connect({ port, host, noDelay: true });
    await waitFor(`a connection to port ${port}`, once(socket, 'connect'));
    return new RedisPeer(socket);
  }

  /** Returns the reply with one character per byte, or `closed` if the connection has ended. */
  ask(...args: Argument[]): Promise<string> {
    this.socket.write(encoded(args));
    return this.reply();
  }

  /** Sends all commands in one write, and returns the replies in order. */
  pipeline(commands: readonly (readonly Argument[])[]): Promise<string[]> {
    this.socket.write(Buffer.concat(commands.map(encoded)));
    return Promise.all(commands.map(() => this.reply()));
  }

  reply(): Promise<string> {
    const reply = this.#replies.shift();
    if (reply !== undefined) return Promise.resolve(reply);
    if (this.isClosed) return Promise.resolve('closed');
    return waitFor('a reply of Redis', new Promise((resolve) => this.#waiting.push(resolve)));
  }

  /** Closes only this direction; replies still arrive. */
  endWriting(): void {
    this.socket.end();
  }

  end(): void {
    this.socket.destroy();
  }

  #take(): void {
    for (let from = 0; ;) {
      const end = replyEnd(this.#held, from);
      if (end < 0) {
        this.#held = this.#held.subarray(from);
        return;
      }
      const reply = this.#held.toString('latin1', from, end);
      const resolve = this.#waiting.shift();
      if (resolve === undefined) this.#replies.push(reply);
      else resolve(reply);
      from = end;
    }
  }
}

export function encoded(args: readonly Argument[]): Buffer {
  const pieces: Uint8Array[] = [Buffer.from(`*${args.length}\r\n`)];
  for (const argument of args) {
    const bytes = argument instanceof Uint8Array ? argument : Buffer.from(String(argument));
    pieces.push(Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n'));
  }
  return Buffer.concat(pieces);
}

/** Returns the end offset of the reply that begins at `from`, or -1 if it is incomplete. */
export function replyEnd(bytes: Buffer, from: number): number {
  const line = bytes.indexOf('\r\n', from);
  if (line < 0) return -1;
  const mark = String.fromCharCode(bytes[from]!);
  const count = Number(bytes.toString('latin1', from + 1, line));
  const end = line + 2;
  if (mark === '$' || mark === '=') {
    if (count < 0) return end;
    return bytes.length < end + count + 2 ? -1 : end + count + 2;
  }
  if (mark !== '*' && mark !== '%') return end;
  let at = end;
  for (let left = (mark === '%' ? 2 : 1) * Math.max(0, count); left > 0 && at >= 0; left -= 1) {
    at = replyEnd(bytes, at);
  }
  return at;
}

/** A bulk string as a reply. */
export function bulk(text: string): string {
  return `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
}
