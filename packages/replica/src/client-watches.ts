/**
 * The watches of one client connection (docs/reference/wire-protocol.md): a first event,
 * then the changes, then one reply. The node and the simulator only carry these frames.
 */
import type { Index } from '../../core/src/index.ts';
import type { ClientRefusalCode, ClientReply } from './contract/request.ts';
import type { Replica } from './replica.ts';
import type { Watch } from './state/watches.ts';

export interface WatchConnection {
  /**
   * Sends an event. Returns a code if it could not be sent, which ends the watch. Must not throw.
   */
  event(requestId: number, index: Index, value: unknown): ClientRefusalCode | null;
  /** Sends the reply that ends a watch. */
  reply(requestId: number, reply: ClientReply): void;
}

const UNKNOWN_WATCH =
  'The state machine does not support this watch. To follow a query of a definition with tables, use client.live.NAME(input).';
const BEHIND = 'This member is behind the cluster, so a watch would be stale. Ask another member.';

/** @internal */
export class ClientWatches {
  readonly #replica: Replica;
  readonly #connection: WatchConnection;
  readonly #maxWatches: number;
  readonly #open = new Map<number, Watch>();

  constructor(replica: Replica, connection: WatchConnection, maxWatches: number) {
    this.#replica = replica;
    this.#connection = connection;
    this.#maxWatches = maxWatches;
  }

  has(requestId: number): boolean {
    return this.#open.has(requestId);
  }

  begin(requestId: number, query: unknown): void {
    if (this.#open.size >= this.#maxWatches) {
      const reason = `This client has ${this.#maxWatches} watches and live queries open, which is the limit. End one, watch a shorter prefix in place of many, or connect a second client.`;
      this.#end(requestId, { ...this.#refusal('BAD_REQUEST'), reason });
      return;
    }
    const reason = this.#replica.whyWrong ?? (this.#replica.lag.admitWatch() ? null : BEHIND);
    if (reason !== null) {
      this.#end(requestId, { ...this.#refusal('NOT_READY'), reason });
      return;
    }

    const watch = this.#replica.watches.begin(query, {
      onChange: (index, change) => this.#send(requestId, index, change),
      onLost: () => this.#refuse(requestId, 'WATCH_LOST'),
    });
    if (watch === null) {
      const reason = this.#replica.watches.whyInvalid(query) ?? UNKNOWN_WATCH;
      this.#end(requestId, { ...this.#refusal('BAD_REQUEST'), reason });
      return;
    }

    this.#open.set(requestId, watch);
    this.#send(requestId, watch.index, null);
  }

  /**
   * Cancels a watch at the client's request. A watch that has already ended gets no second reply.
   */
  cancel(requestId: number): void {
    if (!this.#open.has(requestId)) return;
    this.#end(requestId, { type: 'Ok', index: this.#replica.appliedIndex, value: null });
  }

  /**
   * Returns the member's applied index if the latest result of this live query is still valid at
   * that index. Otherwise returns 0.
   */
  currentIndex(requestId: number): Index {
    return this.#open.get(requestId)?.isCurrent() ? this.#replica.appliedIndex : 0;
  }

  /** Ends all watches, tells the client that they were lost, and returns how many there were. */
  loseAll(): number {
    const { size } = this.#open;
    for (const requestId of this.#open.keys()) this.#refuse(requestId, 'WATCH_LOST');
    return size;
  }

  /** Cancels all watches without replies, because the connection has ended. */
  close(): void {
    for (const watch of this.#open.values()) watch.cancel();
    this.#open.clear();
  }

  #send(requestId: number, index: Index, value: unknown): void {
    const failure = this.#connection.event(requestId, index, value);
    if (failure !== null) this.#refuse(requestId, failure);
  }

  #refuse(requestId: number, code: ClientRefusalCode): void {
    this.#end(requestId, this.#refusal(code));
  }

  #refusal(code: ClientRefusalCode): Extract<ClientReply, { type: 'Refused' }> {
    return { type: 'Refused', code, leader: this.#replica.raft.leader };
  }

  #end(requestId: number, reply: ClientReply): void {
    this.#open.get(requestId)?.cancel();
    this.#open.delete(requestId);
    this.#connection.reply(requestId, reply);
  }
}
