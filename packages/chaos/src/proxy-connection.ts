/**
 * One connection through a proxy. Data to the dialed member is forwarded according to the rules of
 * the link: at once, late, or only when the link is restored. The only data in the other direction
 * is the end of the handshake, which is always forwarded.
 *
 * A partition behaves as it does with TCP: neither side notices it. A connection on which data was
 * sent stays silent afterwards for up to the same time again, since retransmissions back off. A
 * connection that is dialed during the partition works as soon as it ends.
 *
 * Bytes are never reordered, and nothing follows a lost byte: the connection ends instead.
 */
import { connect, type Socket } from 'node:net';
import { sliceBytes, transmissionTime } from '../../../sim/src/index.ts';
import { timerDelay } from '../../basics/src/index.ts';
import type { LinkState } from './link-rules.ts';

export interface ProxyConnectionOptions {
  /** The connection of the dialing member, after its handshake identified it. */
  readonly incoming: Socket;
  /** The bytes received so far. */
  readonly received: Buffer;
  readonly port: number;
  readonly random: () => number;
  readonly state: () => LinkState;
  readonly watch: (listener: () => void) => () => void;
  /**
   * Shared by all connections of a bandwidth-limited link. `freeAt` is the `performance.now()` at
   * which the link will have sent everything so far.
   */
  readonly link: { freeAt: number };
}

interface Chunk {
  bytes: Buffer;
  /** The earliest time to forward it, on `performance.now`. */
  readonly at: number;
}

/**
 * The default limit of waiting bytes above which the proxy stops reading, so that the sender
 * experiences back-pressure as on a real link.
 */
const MAX_WAITING = 1 << 20;
/** If a timer fires up to this many ms late, the link catches up and loses no bandwidth. */
const TIMER_SLACK = 5;

export class ProxyConnection {
  readonly #options: ProxyConnectionOptions;
  readonly #incoming: Socket;
  readonly #outgoing: Socket;
  readonly #queue: Chunk[] = [];
  readonly #unwatch: () => void;
  /** Whether it was dialed during a partition. */
  readonly #isNew: boolean;
  /** When the first byte met the current partition, on `performance.now`. Null if none did. */
  #lostAt: number | null = null;
  #silentUntil = 0;
  #waiting = 0;
  #timer: NodeJS.Timeout | undefined;
  /** True once the sender has closed the connection. */
  #isEnded = false;
  /** True once the dialed member has closed the connection. */
  #isRefused = false;

  constructor(options: ProxyConnectionOptions) {
    this.#options = options;
    this.#incoming = options.incoming;
    this.#outgoing = connect({ host: '127.0.0.1', port: options.port });
    this.#outgoing.setNoDelay(true);
    this.#outgoing.on('error', () => {});
    this.#isNew = options.state().lost;

    this.#outgoing.pipe(this.#incoming, { end: false });
    this.#outgoing.once('close', () => {
      this.#isRefused = true;
      this.#flush();
    });
    this.#outgoing.on('drain', () => this.#flush());
    this.#incoming.on('data', (bytes: Buffer) => this.#enqueue(bytes));
    this.#incoming.once('end', () => this.#onEnd());
    this.#incoming.once('close', () => this.#onEnd());
    this.#unwatch = options.watch(() => this.#flush());
    this.#enqueue(options.received);
  }

  #enqueue(bytes: Buffer): void {
    const { delay, loss } = this.#options.state();
    if (loss > 0 && this.#options.random() < loss) {
      this.#end();
      return;
    }
    const late = delay === 0 ? 0 : delay * (0.5 + this.#options.random());
    const at = Math.max(performance.now() + late, this.#queue.at(-1)?.at ?? 0);
    this.#queue.push({ bytes, at });
    this.#waiting += bytes.length;
    this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    const { held, bandwidth, queueBytes = MAX_WAITING } = this.#options.state();
    const { link } = this.#options;
    if (held) {
      this.#incoming.pause();
      return;
    }
    if (this.#isSilent()) {
      if (this.#waiting >= queueBytes) this.#incoming.pause();
      else this.#incoming.resume();
      return;
    }
    if (this.#isRefused) {
      this.#end();
      return;
    }

    while (!this.#outgoing.writableNeedDrain) {
      const [first] = this.#queue;
      if (first === undefined) break;
      const now = performance.now();
      const left = Math.max(first.at, bandwidth === undefined ? 0 : link.freeAt) - now;
      if (left > 0) {
        this.#timer = setTimeout(() => this.#flush(), timerDelay(Math.ceil(left)));
        break;
      }
      const bytes = first.bytes.subarray(0, bandwidth && sliceBytes(bandwidth));
      first.bytes = first.bytes.subarray(bytes.length);
      if (first.bytes.length === 0) this.#queue.shift();
      this.#waiting -= bytes.length;
      link.freeAt =
        Math.max(link.freeAt, now - TIMER_SLACK) + transmissionTime(bytes.length, bandwidth) / 1000;
      this.#outgoing.write(bytes);
    }

    if (this.#waiting >= queueBytes || this.#outgoing.writableNeedDrain) this.#incoming.pause();
    else this.#incoming.resume();
    if (this.#isEnded && this.#queue.length === 0) this.#outgoing.end();
  }

  /** Data that was in flight when the sender closed the connection still arrives. */
  #onEnd(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#flush();
  }

  /** Whether the link is partitioned, or was and the next retransmission is not due yet. */
  #isSilent(): boolean {
    const now = performance.now();
    if (this.#options.state().lost) {
      if (this.#queue.length > 0) this.#lostAt ??= now;
      return true;
    }
    if (this.#lostAt !== null) {
      const longest = this.#isNew ? 0 : now - this.#lostAt;
      this.#silentUntil = now + longest * this.#options.random();
      this.#lostAt = null;
    }
    const left = this.#silentUntil - now;
    if (left > 0) this.#timer = setTimeout(() => this.#flush(), timerDelay(Math.ceil(left)));
    return left > 0;
  }

  #end(): void {
    clearTimeout(this.#timer);
    this.#unwatch();
    this.#incoming.destroySoon();
    this.#outgoing.destroy();
  }
}
