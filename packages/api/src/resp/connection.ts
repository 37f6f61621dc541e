/**
 * A connection of a Redis client. Replies keep the order of the commands. Pipelined commands are
 * limited to the size of one request; the rest waits in the kernel. Unread replies are limited too,
 * and a client that reads nothing for a while is disconnected. Timeouts for silence apply only
 * before AUTH or within a command, since Redis clients keep idle connections for hours.
 */
import type { Socket } from 'node:net';
import { endAndLinger, isStillReading, waitForDrain } from '../backpressure.ts';
import { UnfinishedRequest } from '../unfinished-request.ts';
import { Failure, type Reply, ReplyWriter, type RespVersion } from './codec/reply.ts';
import { type Arguments, type Parsed, RequestParser } from './codec/request-parser.ts';
import { Pipeline, type ReplySink } from './pipeline.ts';
import { type RedisServer, RedisSession } from './session.ts';

/** Maximum number of pipelined commands that are executed as one batch. */
const MAX_BATCH = 512;
/** The same limit as in Redis. The limit on the size of a request applies first. */
const MAX_ARGUMENTS = 1024 * 1024;
/** Replies are sent when this many bytes have accumulated. */
const SEND_BYTES = 64 * 1024;
const THROTTLE_MS = 5;

export class RedisConnection implements ReplySink {
  readonly #socket: Socket;
  readonly #session: RedisSession;
  readonly #parser: RequestParser;
  readonly #pipeline: Pipeline;
  readonly #replies = new ReplyWriter();
  readonly #unfinished: UnfinishedRequest;
  #isBusy = false;
  /** Bytes have arrived since the parser last ran. */
  #hasUnparsed = false;
  #isDraining = false;
  #isClosing = false;

  constructor(socket: Socket, id: number, server: RedisServer, onClosed: () => void) {
    const { maxRequestBytes, idle } = server.context.limits;
    this.#unfinished = new UnfinishedRequest(idle);
    this.#socket = socket;
    this.#session = new RedisSession(id, `${socket.remoteAddress}:${socket.remotePort}`, server);
    this.#parser = new RequestParser({ maxRequestBytes, maxArguments: MAX_ARGUMENTS });
    this.#pipeline = new Pipeline(this.#session, this);
    server.sessions.add(this.#session);

    socket.on('timeout', () => this.#onTimeout());
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('end', () => this.#onEnd());
    socket.on('close', () => {
      this.#session.hasDisconnected = true;
      server.sessions.delete(this.#session);
      onClosed();
    });
    this.#armTimeout();
  }

  /** Closes the connection as soon as the current commands are answered. */
  drain(): void {
    this.#isDraining = true;
    if (!this.#isBusy) this.#end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  write(reply: Reply, version: RespVersion): void {
    this.#replies.write(reply, version);
  }

  async drained(): Promise<boolean> {
    if (this.#replies.length >= SEND_BYTES) this.#send();
    await waitForDrain(this.#socket, this.#session.server.context.limits);
    return !this.#socket.destroyed;
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosing) return;
    this.#parser.append(chunk);
    this.#hasUnparsed = true;
    if (!this.#isBusy && this.#unfinished.received(chunk.length) < 0) this.#end();
    else if (!this.#isBusy) this.#work();
    else if (this.#parser.length > this.#session.server.context.limits.maxRequestBytes) {
      this.#socket.pause();
    }
  }

  #work(): void {
    this.#isBusy = true;
    this.#socket.setTimeout(0);
    this.#execute().then(
      () => this.#onDone(),
      // Only a bug gets here. The process continues, and the client gets an error.
      (thrown: unknown) => this.#onInternalError(thrown),
    );
  }

  /** Executes all complete commands. `#onDone` calls it again for those that arrive meanwhile. */
  async #execute(): Promise<void> {
    while (!this.#isClosing && !this.#socket.destroyed) {
      const { commands, last } = this.#parse();
      const hasEnded = commands.length > 0 || last.at !== 'more';
      if (hasEnded || this.#parser.length === 0) this.#unfinished.reset();
      if (commands.length > 0) {
        await this.#throttle(commands.length);
        this.#session.reauthorize();
        await this.#pipeline.run(commands);
      }

      if (last.at === 'refused' && !this.#session.shouldClose) {
        if (this.#session.queue !== null) this.#session.queue.hasError = true;
        this.write(new Failure(`ERR ${last.message}`), this.#session.version);
      }
      if (last.at === 'invalid' && !this.#session.shouldClose) {
        this.write(new Failure(`ERR ${last.message}`), this.#session.version);
      }

      this.#send();
      if (last.at === 'invalid' || this.#session.shouldClose || this.#isDraining) this.#end();
      else if (last.at === 'more') return;
    }
  }

  #parse(): { readonly commands: Arguments[]; readonly last: Parsed } {
    this.#hasUnparsed = false;
    const commands: Arguments[] = [];
    for (;;) {
      const parsed = this.#parser.next();
      if (parsed.at !== 'command') return { commands, last: parsed };
      commands.push(parsed.command);
      if (commands.length === MAX_BATCH) return { commands, last: parsed };
    }
  }

  /**
   * Waits until the rate limit admits `count` commands. They are delayed instead of refused,
   * because Redis clients do not expect such a refusal.
   */
  async #throttle(count: number): Promise<void> {
    const { gate } = this.#session.server.context;
    const address = this.#socket.remoteAddress ?? '';
    for (let throttle = 0; throttle < count && !this.#socket.destroyed;) {
      if (gate.admit(address)) throttle += 1;
      else await new Promise((resolve) => setTimeout(resolve, THROTTLE_MS));
    }
  }

  #onDone(): void {
    this.#isBusy = false;
    if (this.#isClosing || this.#socket.destroyed) return;
    if (this.#hasUnparsed) {
      this.#work();
      return;
    }
    if (this.#session.hasDisconnected || this.#isDraining) {
      this.#end();
      return;
    }
    this.#armTimeout();
    if (this.#socket.isPaused()) this.#socket.resume();
  }

  #onInternalError(thrown: unknown): void {
    this.#isBusy = false;
    this.write(new Failure(`ERR internal error: ${String(thrown)}`), this.#session.version);
    this.#send();
    this.#end();
  }

  #send(): void {
    if (this.#replies.length === 0 || this.#socket.destroyed) return;
    this.#socket.cork();
    for (const part of this.#replies.take()) this.#socket.write(part);
    this.#socket.uncork();
  }

  #armTimeout(): void {
    const { firstRequest, idle } = this.#session.server.context.limits;
    const isMidCommand = this.#parser.length > 0;
    this.#socket.setTimeout(
      this.#session.access === 'none' ? firstRequest : isMidCommand ? idle : 0,
    );
  }

  #onTimeout(): void {
    if (isStillReading(this.#socket, this.#session.server.context.limits))
      this.#socket.setTimeout(this.#socket.timeout ?? 0);
    else if (this.#isBusy || this.#socket.writableLength > 0) this.#socket.destroy();
    else this.#end();
  }

  /** Handles the end of the client's input. Commands that have arrived are still answered. */
  #onEnd(): void {
    this.#session.hasDisconnected = true;
    if (!this.#isBusy) this.#end();
  }

  #end(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    endAndLinger(this.#socket, this.#session.server.context.limits);
  }
}
