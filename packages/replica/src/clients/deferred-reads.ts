/**
 * Queues reads whose read index is applied, but which must wait because the time budget is spent or
 * their connection has too many unsent replies. Connections are served round-robin. All requests
 * without a connection share one queue.
 */
import type { ReplyRoom } from '../contract/request.ts';
import { type OpenRead, oldest } from './reads.ts';

type Queues = Map<ReplyRoom | undefined, OpenRead[]>;

/** The reads of a closed connection do not wait, since they are refused without running. */
export function hasRoom(connection: ReplyRoom | undefined): boolean {
  return connection === undefined || connection.room > 0 || connection.isClosed;
}

export class DeferredReads {
  /** How many reads have been deferred since the start. */
  total = 0;
  /** The queues that may run, in round-robin order. */
  readonly #ready: Queues = new Map();
  readonly #blocked: Queues = new Map();

  get hasReady(): boolean {
    return this.#ready.size > 0;
  }

  /** The lowest request id among the reads that may run, or Infinity. */
  get oldestReady(): number {
    return oldest([...this.#ready.values()].map(([first]) => first!));
  }

  /** Whether a read must wait because its connection has a full send buffer or blocked reads. */
  blocks({ connection }: OpenRead): boolean {
    return !hasRoom(connection) || (this.#blocked.size > 0 && this.#blocked.has(connection));
  }

  add(read: OpenRead): void {
    const { connection } = read;
    if (!read.wasDeferred) this.total += 1;
    read.wasDeferred = true;
    const queue = this.#ready.get(connection) ?? this.#blocked.get(connection);
    if (queue !== undefined) queue.push(read);
    else (hasRoom(connection) ? this.#ready : this.#blocked).set(connection, [read]);
  }

  /** Removes and returns the first read of the next connection with space in its send buffer. */
  next(): OpenRead | undefined {
    for (const [connection, queue] of this.#ready) {
      this.#ready.delete(connection);
      if (hasRoom(connection)) {
        if (queue.length > 1) this.#ready.set(connection, queue);
        return queue.shift();
      }
      this.#blocked.set(connection, queue);
    }
    return undefined;
  }

  /** Unblocks the connections whose send buffers have space again. */
  resume(): void {
    for (const [connection, queue] of this.#blocked) {
      if (!hasRoom(connection)) continue;
      this.#blocked.delete(connection);
      this.#ready.set(connection, queue);
    }
  }

  takeAll(): OpenRead[] {
    const reads = [...this.#ready.values(), ...this.#blocked.values()].flat();
    this.#ready.clear();
    this.#blocked.clear();
    return reads;
  }
}
