/**
 * A connection of a raftnode client. There are two modes, recognised by what follows an object. If
 * nothing follows, the connection ends with the answer, as in raftnode. If a newline follows, it
 * stays open, and answers are sent in order, one per line. Requests are handled one at a time, and
 * at most one is read ahead. Invalid JSON ends the connection, since the start of the next request
 * is unknown.
 */
import type { Socket } from 'node:net';
import type { KvValue } from '../../../kv/src/index.ts';
import { endAndLinger, isStillReading, waitForDrain } from '../backpressure.ts';
import { ByteQueue } from '../byte-queue.ts';
import { type ParsedJson, parseJsonBytes } from '../json-value.ts';
import type { ProtocolContext } from '../protocol.ts';
import { UnfinishedRequest } from '../unfinished-request.ts';
import { JsonScanner } from './json-scanner.ts';
import { type Answer, answer, errorAnswer, unreadable } from './requests.ts';

const NEWLINE = 0x0a;
const TOO_SLOW = 'The rest of the request did not arrive in time.';

export class RaftnodeConnection {
  readonly #socket: Socket;
  readonly #context: ProtocolContext;
  readonly #scanner = new JsonScanner();
  readonly #unread = new ByteQueue();
  readonly #unfinished: UnfinishedRequest;
  /** Number of bytes of #unread that were scanned. */
  #scanned = 0;
  #isBusy = false;
  #isLineMode = false;
  #isDraining = false;
  #isClosing = false;
  #hasInputEnded = false;

  constructor(socket: Socket, context: ProtocolContext, onClosed: () => void) {
    this.#socket = socket;
    this.#context = context;
    const { firstRequest, idle } = context.limits;
    this.#unfinished = new UnfinishedRequest(idle);
    socket.setTimeout(firstRequest).on('timeout', () => this.#onTimeout());
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('end', () => this.#onEnd());
    socket.on('close', onClosed);
  }

  /** Closes the connection as soon as the current request is answered. */
  drain(): void {
    this.#isDraining = true;
    if (!this.#isBusy) this.#end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosing) return;
    this.#unread.append(chunk);
    if (this.#isBusy) this.#pauseIfFull();
    else if (this.#unfinished.received(chunk.length) < 0) this.#refuse('TIMEOUT', TOO_SLOW);
    else this.#next();
  }

  /** Stops reading once a request's worth of input waits, so that the rest stays in the kernel. */
  #pauseIfFull(): void {
    if (this.#unread.length > this.#context.limits.maxRequestBytes) this.#socket.pause();
  }

  /** Handles the next object, if it is complete. */
  #next(): void {
    const scanned = this.#scanner.scan(this.#unread.view, this.#scanned);
    if (scanned.at === 'invalid') {
      this.#refuse('NOT_JSON', 'A request must be one JSON object.');
      return;
    }

    const { maxRequestBytes } = this.#context.limits;
    const length = scanned.at === 'end' ? scanned.end : this.#unread.length;
    if (length > maxRequestBytes) {
      this.#refuse('TOO_LARGE', `The request is too large: send at most ${maxRequestBytes} bytes.`);
      return;
    }

    if (scanned.at === 'more') {
      this.#scanned = this.#unread.length;
      if (this.#scanner.isBetweenObjects) this.#consume(this.#unread.length);
      if (this.#hasInputEnded) this.#onTruncated();
      return;
    }

    const parsed = parseJsonBytes(this.#unread.view.subarray(0, length));
    this.#consume(length);
    this.#isBusy = true;
    this.#answer(parsed).then(
      (response) => this.#onAnswered(response),
      // Only a bug gets here. The process continues, and the client gets an error.
      (thrown: unknown) => this.#onAnswered(errorAnswer('error', 'INTERNAL', String(thrown))),
    );
  }

  #consume(length: number): void {
    this.#unread.drop(length);
    this.#scanned = 0;
    this.#unfinished.reset();
  }

  async #answer(parsed: ParsedJson): Promise<Answer> {
    if (!parsed.ok) {
      // Waits for the newline that decides the mode, which may arrive just after the object.
      await new Promise((resolve) => setImmediate(resolve));
      return unreadable(parsed);
    }
    if (!this.#context.gate.admit(this.#socket.remoteAddress ?? '')) {
      return errorAnswer('error', 'OVERLOADED', 'Too many requests per second: send fewer.');
    }
    const [response] = await Promise.all([
      answer(parsed.value as { readonly [name: string]: KvValue }, this.#context),
      new Promise((resolve) => setImmediate(resolve)),
    ]);
    return response;
  }

  #onAnswered(response: Answer): void {
    this.#isBusy = false;
    this.#isLineMode ||= this.#hasNewline();
    const isLast = !this.#isLineMode || this.#isDraining || response.code === 'NOT_JSON';
    this.#send(response);
    if (isLast) {
      this.#end();
      return;
    }

    this.#isBusy = true;
    // The next request waits until the client has read its answers.
    void waitForDrain(this.#socket, this.#context.limits).then(() => this.#onDrained());
  }

  #onDrained(): void {
    this.#isBusy = false;
    if (this.#isClosing) return;
    if (this.#isDraining || this.#socket.destroyed) this.#end();
    else this.#resume();
  }

  #resume(): void {
    const { idle, stall } = this.#context.limits;
    this.#socket.setTimeout(this.#socket.writableLength > 0 ? stall : idle);
    if (this.#socket.isPaused()) this.#socket.resume();
    this.#next();
  }

  /** Whether a newline followed the last object. */
  #hasNewline(): boolean {
    for (const byte of this.#unread.view) {
      if (byte === NEWLINE) return true;
      if (byte !== 0x0d && byte !== 0x20) return false;
    }
    return false;
  }

  #send(response: Answer): void {
    if (this.#socket.destroyed) return;
    this.#socket.write(`${JSON.stringify(response)}${this.#isLineMode ? '\n' : ''}`);
  }

  #onTimeout(): void {
    // A request in progress has its own timeout. A client that does not read gets no more time.
    if (this.#isBusy && this.#socket.writableLength === 0) return;
    if (isStillReading(this.#socket, this.#context.limits))
      this.#socket.setTimeout(this.#socket.timeout ?? 0);
    else if (this.#socket.writableLength > 0) this.#socket.destroy();
    else if (this.#unread.length > 0) {
      this.#refuse('TIMEOUT', TOO_SLOW);
    } else this.#end();
  }

  /** Handles the end of the client's input. Requests that have arrived are still answered. */
  #onEnd(): void {
    this.#hasInputEnded = true;
    if (!this.#isBusy) this.#onTruncated();
  }

  #onTruncated(): void {
    if (this.#isClosing) return;
    if (this.#unread.length > 0)
      this.#refuse('NOT_JSON', 'The connection ended before the whole request had arrived.');
    else this.#end();
  }

  #refuse(code: string, message: string): void {
    this.#send(errorAnswer('error', code, message));
    this.#end();
  }

  #end(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.#unread.drop(this.#unread.length);
    endAndLinger(this.#socket, this.#context.limits);
  }
}
