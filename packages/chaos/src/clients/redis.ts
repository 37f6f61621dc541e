/**
 * Redis's protocol (RESP2), on a connection that is reused while it answers. A swap is done as
 * Redis's clients do it: SET NX if the key must be absent, otherwise WATCH, GET and a transaction,
 * which is not executed if the key was changed meanwhile.
 */
import type { Socket } from 'node:net';
import {
  type OpenStore,
  OperationError,
  randomEndpoint,
  type Store,
  UnexpectedAnswer,
} from '../store.ts';
import { dial, withTimeout } from './dial.ts';

/** A reply, with null for Redis's nil. */
type Reply = string | number | null | RedisError | readonly Reply[];

export class RedisError {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

/** Number of operations on one connection, after which another member is used. */
const OPERATIONS_PER_CONNECTION = 20;

export const openRedis: OpenStore = async (endpoints, timeout) => {
  return new RedisStore(endpoints, timeout);
};

class RedisStore implements Store {
  readonly #endpoints: () => readonly string[];
  readonly #timeout: number;
  #connection: RedisConnection | null = null;
  #options = 0;

  constructor(endpoints: () => readonly string[], timeout: number) {
    this.#endpoints = endpoints;
    this.#timeout = timeout;
  }

  async get(key: string): Promise<string | null> {
    return text('GET', await this.#ask('GET', key));
  }

  async put(key: string, value: string): Promise<void> {
    expectExactly('SET', await this.#ask('SET', key, value), 'OK');
  }

  async cas(key: string, expected: string | null, value: string): Promise<boolean> {
    if (expected === null) {
      const reply = await this.#ask('SET', key, value, 'NX');
      return reply === null ? false : expectExactly('SET NX', reply, 'OK') === 'OK';
    }

    const before = await this.#watchAndGet(key);
    if (before !== expected) {
      // A failure here does not change the answer, and the next command reports it.
      await this.#ask('UNWATCH').catch(() => {});
      return false;
    }

    const [, , done] = await this.#askAll([['MULTI'], ['SET', key, value], ['EXEC']]);
    if (done instanceof RedisError) throw failureOf('EXEC', done);
    if (done === null) throw new OperationError('not applied', 'the key was touched meanwhile');
    if (Array.isArray(done) && done[0] === 'OK') return true;
    throw new UnexpectedAnswer('redis', 'EXEC', JSON.stringify(done));
  }

  async delete(key: string): Promise<boolean> {
    const removed = await this.#ask('DEL', key);
    if (removed === 0 || removed === 1) return removed === 1;
    throw new UnexpectedAnswer('redis', 'DEL', JSON.stringify(removed));
  }

  async close(): Promise<void> {
    this.#drop();
  }

  /** Watches and reads a key. Nothing has been written yet, so any failure means `not applied`. */
  async #watchAndGet(key: string): Promise<string | null> {
    try {
      const [watchAndGet, value] = await this.#askAll([
        ['WATCH', key],
        ['GET', key],
      ]);
      expectExactly('WATCH', throwIfError('WATCH', watchAndGet!), 'OK');
      return text('GET', throwIfError('GET', value!));
    } catch (error) {
      if (!(error instanceof OperationError) || error instanceof UnexpectedAnswer) throw error;
      this.#drop();
      throw new OperationError('not applied', error.message, error.isTimeout);
    }
  }

  async #ask(...words: string[]): Promise<Exclude<Reply, RedisError>> {
    const [reply] = await this.#askAll([words]);
    return throwIfError(words[0]!, reply!);
  }

  /** Sends all commands in one write. After an error the connection is not used again. */
  async #askAll(commands: readonly (readonly string[])[]): Promise<Reply[]> {
    const isWatching = commands[0]![0] === 'MULTI' || commands[0]![0] === 'UNWATCH';
    const connection = isWatching ? this.#watchingConnection() : await this.#anyConnection();
    try {
      return await withTimeout(this.#timeout, connection.socket, connection.ask(commands));
    } catch (error) {
      this.#drop();
      throw error;
    }
  }

  async #anyConnection(): Promise<RedisConnection> {
    this.#options += 1;
    const isSpent =
      this.#options % OPERATIONS_PER_CONNECTION === 0 ||
      this.#connection?.socket.destroyed === true;
    if (isSpent) this.#drop();
    this.#connection ??= new RedisConnection(
      await dial(randomEndpoint(this.#endpoints), this.#timeout),
    );
    return this.#connection;
  }

  /** The current connection, which a transaction must use because its WATCH belongs to it. */
  #watchingConnection(): RedisConnection {
    if (this.#connection?.socket.destroyed === false) return this.#connection;
    throw new OperationError('not applied', 'the connection ended before the transaction');
  }

  #drop(): void {
    this.#connection?.socket.destroy();
    this.#connection = null;
  }
}

/** A connection with one batch of commands in flight at a time. */
export class RedisConnection {
  readonly socket: Socket;
  #buffer = Buffer.alloc(0);
  #onBytes: () => void = () => {};

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
      this.#onBytes();
    });
    socket.once('close', () => this.#onBytes());
  }

  /**
   * Sends the commands `spacing` ms apart, or by default in one write, and returns their replies.
   */
  ask(commands: readonly (readonly string[])[], spacing = 0): Promise<Reply[]> {
    return new Promise((resolve, reject) => {
      const replies: Reply[] = [];
      this.#onBytes = () => {
        try {
          for (let next = this.#take(); next !== undefined; next = this.#take()) replies.push(next);
        } catch (unexpected) {
          reject(unexpected);
        }
        if (replies.length === commands.length) resolve(replies);
        else if (this.socket.destroyed) {
          reject(new OperationError('unknown', 'the connection ended before the answer'));
        }
      };

      if (spacing === 0) this.socket.write(commands.map(encoded).join(''));
      for (const [at, command] of spacing === 0 ? [] : commands.entries()) {
        setTimeout(() => this.socket.write(encoded(command)), at * spacing);
      }
      this.#onBytes();
    });
  }

  /** Takes the next reply from the buffer. Returns undefined if it is not complete yet. */
  #take(): Reply | undefined {
    const read = readReply(this.#buffer, 0);
    if (read === null) return undefined;
    this.#buffer = this.#buffer.subarray(read.end);
    return read.reply;
  }
}

function encoded(words: readonly string[]): string {
  const parts = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
  return `*${words.length}\r\n${parts.join('')}`;
}

/** Parses the reply at `from`. Returns null if it is not complete yet. */
function readReply(bytes: Buffer, from: number): { reply: Reply; end: number } | null {
  const lineEnd = bytes.indexOf('\r\n', from);
  if (lineEnd < 0) return null;
  const line = bytes.toString('utf8', from + 1, lineEnd);
  const end = lineEnd + 2;
  switch (String.fromCharCode(bytes[from]!)) {
    case '+':
      return { reply: line, end };
    case '-':
      return { reply: new RedisError(line), end };
    case ':':
      return { reply: Number(line), end };
    case '$': {
      if (line === '-1') return { reply: null, end };
      const after = end + Number(line);
      return bytes.length < after + 2
        ? null
        : { reply: bytes.toString('utf8', end, after), end: after + 2 };
    }
    case '*':
      return line === '-1' ? { reply: null, end } : readList(bytes, end, Number(line));
    default:
      throw new UnexpectedAnswer('redis', 'a command', bytes.toString('latin1', from, lineEnd));
  }
}

function readList(bytes: Buffer, from: number, count: number): ReturnType<typeof readReply> {
  const list: Reply[] = [];
  let end = from;
  while (list.length < count) {
    const read = readReply(bytes, end);
    if (read === null) return null;
    list.push(read.reply);
    end = read.end;
  }
  return { reply: list, end };
}

function throwIfError(command: string, reply: Reply): Exclude<Reply, RedisError> {
  if (reply instanceof RedisError) throw failureOf(command, reply);
  return reply;
}

function failureOf(command: string, { message }: RedisError): OperationError {
  if (message.startsWith('UNKNOWN ')) return new OperationError('unknown', message);
  if (/^(CLUSTERDOWN|TRYAGAIN|EXECABORT) /.test(message))
    return new OperationError('not applied', message);
  return new UnexpectedAnswer('redis', command, message);
}

function text(command: string, reply: Exclude<Reply, RedisError>): string | null {
  if (reply === null || typeof reply === 'string') return reply;
  throw new UnexpectedAnswer('redis', command, JSON.stringify(reply));
}

function expectExactly(command: string, reply: Exclude<Reply, RedisError>, wanted: string): string {
  if (reply === wanted) return wanted;
  throw new UnexpectedAnswer('redis', command, JSON.stringify(reply));
}
