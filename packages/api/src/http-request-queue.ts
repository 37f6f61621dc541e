/**
 * Handles the pipelined HTTP requests of a connection in order, each after the previous response
 * has been sent. Node would start all of them at once, so a client that reads nothing could fill
 * the memory with responses. If too many requests wait, the connection is not read.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Requests of one connection that may wait before reading stops. */
const MAX_WAITING = 64;

interface Queue {
  /** Resolves when the latest request is complete. */
  last: Promise<void>;
  waiting: number;
}

export class HttpRequestQueue {
  readonly #queues = new WeakMap<Socket, Queue>();

  /**
   * Runs `work`, which answers the request, after all earlier requests of the connection. Skips it
   * if the connection has closed by then.
   */
  async enqueue(
    { socket }: IncomingMessage,
    response: ServerResponse,
    work: () => Promise<void>,
  ): Promise<void> {
    const queue = this.#queueOf(socket);
    const previous = queue.last;
    const { promise, resolve: finish } = Promise.withResolvers<void>();
    queue.last = promise;

    queue.waiting += 1;
    if (queue.waiting === MAX_WAITING) socket.pause();
    await previous;
    queue.waiting -= 1;
    if (socket.isPaused() && queue.waiting < MAX_WAITING / 2) socket.resume();

    if (!socket.writable) finish();
    else {
      response.once('close', finish);
      await work();
    }
  }

  #queueOf(socket: Socket): Queue {
    let queue = this.#queues.get(socket);
    if (queue === undefined) {
      queue = { last: Promise.resolve(), waiting: 0 };
      this.#queues.set(socket, queue);
    }
    return queue;
  }
}
