/**
 * Redis's protocol (RESP2), on a connection that is reused while it answers. A swap is done as
 * Redis's clients do it: SET NX if the key must be absent, otherwise WATCH, GET and a transaction,
 * which is not executed if the key was changed meanwhile.
 */
import type { Socket } from 'node:net';
import { anyOf, NotDone, type OpenStore, type Store, UnexpectedAnswer } from '../store.ts';
import { dial, within } from './dial.ts';

/** A reply, with null for Redis's nil. */
type Reply = string | number | null | RedisError | readonly Reply[];

export class RedisError {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

/** Number of operations on one connection, after which another member is used. */
const MAX_ON_ONE = 20;

export const openRedis: OpenStore = async (endpoints, patience) => {
  return new RedisStore(endpoints, patience);
};

class RedisStore implements Store {
  readonly #endpoints: () => readonly string[];
  readonly #patience: number;
  #connection: RedisConnection | null = null;
  #asked = 0;

  constructor(endpoints: () => readonly string[], patience: number) {
    this.#endpoints = endpoints;
    this.#patience = patience;
  }

  async get(key: string): Promise<string | null> {
    return text('GET', await this.#ask('GET', key));
  }

  async put(key: string, value: string): Promise<void> {
    exactly('SET', await this.#ask('SET', key, value), 'OK');
  }

  async cas(key: string, expected: string | null, value: string): Promise<boolean> {
    if (expected === null) {
      const said = await this.#ask('SET', key, value, 'NX');
      return said === null ? false : exactly('SET NX', said, 'OK') === 'OK';
    }

    const before = await this.#watched(key);
    if (before !== expected) {
      // A failure here does not change the answer, and the next command reports it.
      await this.#ask('UNWATCH').catch(() => {});
      return false;
    }

    const [, , done] = await this.#askAll([['MULTI'], ['SET', key, value], ['EXEC']]);
    if (done instanceof RedisError) throw failureOf('EXEC', done);
    if (done === null) throw new NotDone('not applied', 'the key was touched meanwhile');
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
  async #watched(key: string): Promise<string | null> {
    try {
      const [watched, value] = await this.#askAll([
        ['WATCH', key],
        ['GET', key],
      ]);
      exactly('WATCH', refusing('WATCH', watched!), 'OK');
      return text('GET', refusing('GET', value!));
    } catch (error) {
      if (!(error instanceof NotDone) || error instanceof UnexpectedAnswer) throw error;
      this.#drop();
      throw new NotDone('not applied', error.message, error.isSilence);
    }
  }

  async #ask(...words: string[]): Promise<Exclude<Reply, RedisError>> {
    const [reply] = await this.#askAll([words]);
    return refusing(words[0]!, reply!);
  }

  /** Sends all commands in one write. After an error the connection is not used again. */
  async #askAll(commands: readonly (readonly string[])[]): Promise<Reply[]> {
    const isWatching = commands[0]![0] === 'MULTI' || commands[0]![0] === 'UNWATCH';
    const connection = isWatching ? this.#watchingOne() : await this.#anyOne();
    try {
      return await within(this.#patience, connection.socket, connection.ask(commands));
    } catch (error) {
      this.#drop();
      throw error;
    }
  }

  async #anyOne(): Promise<RedisConnection> {
    this.#asked += 1;
    const isOver = this.#asked % MAX_ON_ONE === 0 || this.#connection?.socket.destroyed === true;
    if (isOver) this.#drop();
    this.#connection ??= new RedisConnection(await dial(anyOf(this.#endpoints), this.#patience));
    return this.#connection;
  }

  /** The current connection, which a transaction must use because its WATCH belongs to it. */
  #watchingOne(): RedisConnection {
    if (this.#connection?.socket.destroyed === false) return this.#connection;
    throw new NotDone('not applied', 'the connection ended before the transaction');
  }

  #drop(): void {
    this.#connection?.socket.destroy();
    this.#connection = null;
  }
}

/** A connection with one batch of commands in flight at a time. */
export class RedisConnection {
  readonly socket: Socket;
  #held = Buffer.alloc(0);
  #onBytes: () => void = () => {};

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#held = Buffer.concat([this.#held, chunk]);
      this.#onBytes();
    });
    socket.once('close', () => this.#onBytes());
  }

  /** Sends the commands `spacing` ms apart, or by default in one write, and returns their replies. */
  ask(commands: readonly (readonly string[])[], apart = 0): Promise<Reply[]> {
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
          reject(new NotDone('unknown', 'the connection ended before the answer'));
        }
      };

      if (apart === 0) this.socket.write(commands.map(encoded).join(''));
      for (const [at, command] of apart === 0 ? [] : commands.entries()) {
        setTimeout(() => this.socket.write(encoded(command)), at * apart);
      }
      this.#onBytes();
    });
  }

  /** Takes the next reply from the buffer. Returns undefined if it is not complete yet. */
  #take(): Reply | undefined {
    const read = readReply(this.#held, 0);
    if (read === null) return undefined;
    this.#held = this.#held.subarray(read.end);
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

function refusing(command: string, reply: Reply): Exclude<Reply, RedisError> {
  if (reply instanceof RedisError) throw failureOf(command, reply);
  return reply;
}

function failureOf(command: string, { message }: RedisError): NotDone {
  if (message.startsWith('UNKNOWN ')) return new NotDone('unknown', message);
  if (/^(CLUSTERDOWN|TRYAGAIN|EXECABORT) /.test(message))
    return new NotDone('not applied', message);
  return new UnexpectedAnswer('redis', command, message);
}

function text(command: string, reply: Exclude<Reply, RedisError>): string | null {
  if (reply === null || typeof reply === 'string') return reply;
  throw new UnexpectedAnswer('redis', command, JSON.stringify(reply));
}

function exactly(command: string, reply: Exclude<Reply, RedisError>, wanted: string): string {
  if (reply === wanted) return wanted;
  throw new UnexpectedAnswer('redis', command, JSON.stringify(reply));
}
