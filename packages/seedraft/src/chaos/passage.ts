/**
 * One connection through a proxy. Data to the dialed member is forwarded according to the rules of
 * the link: immediately, late, or not before the link is restored. The only data in the other
 * direction is the end of the handshake, which is always forwarded. A partition behaves as with
 * TCP: neither side notices it, and a connection on which data was sent remains silent after it,
 * for up to the same time again, since retransmissions become less frequent. A connection that is
 * dialed during it is retried each second, so it works immediately afterwards. Invariants: bytes
 * are never reordered, and after a lost byte nothing follows: the connection ends instead.
 */
import { connect, type Socket } from 'node:net';
import { timerDelay } from 'seedraft/wire';
import type { LinkState } from './link-rules.ts';

export interface PassageOptions {
  /** The connection of the dialing member, after its handshake identified it. */
  readonly incoming: Socket;
  /** The bytes received so far. */
  readonly heard: Buffer;
  readonly port: number;
  readonly chance: () => number;
  readonly state: () => LinkState;
  readonly watch: (listener: () => void) => () => void;
}

interface Piece {
  readonly bytes: Buffer;
  /** The earliest time to forward it, on `performance.now`. */
  readonly at: number;
}

/**
 * Limit of waiting bytes above which the proxy stops reading, so that the sender experiences
 * back-pressure as on a real link.
 */
const MAX_WAITING = 1 << 20;

export class Passage {
  readonly #options: PassageOptions;
  readonly #incoming: Socket;
  readonly #outgoing: Socket;
  readonly #queue: Piece[] = [];
  readonly #unwatch: () => void;
  /** Whether it was dialed while the link was interrupted. */
  readonly #isNew: boolean;
  /**
   * The time of the first byte on an interrupted link, on `performance.now`; null: there was none,
   * or the link is restored.
   */
  #lostAt: number | null = null;
  #silentUntil = 0;
  #waiting = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The sender closed it. */
  #isEnded = false;
  /** The dialed member closed it. */
  #isRefused = false;

  constructor(options: PassageOptions) {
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
    this.#incoming.on('data', (bytes: Buffer) => this.#take(bytes));
    this.#incoming.once('end', () => this.#onEnd());
    this.#incoming.once('close', () => this.#onEnd());
    this.#unwatch = options.watch(() => this.#flush());
    this.#take(options.heard);
  }

  #take(bytes: Buffer): void {
    const { delay, loss } = this.#options.state();
    if (loss > 0 && this.#options.chance() < loss) {
      this.#end();
      return;
    }
    const late = delay === 0 ? 0 : delay * (0.5 + this.#options.chance());
    const at = Math.max(performance.now() + late, this.#queue.at(-1)?.at ?? 0);
    this.#queue.push({ bytes, at });
    this.#waiting += bytes.length;
    this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    if (this.#options.state().held) {
      this.#incoming.pause();
      return;
    }
    if (this.#isSilent()) {
      if (this.#waiting >= MAX_WAITING) this.#incoming.pause();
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
      const left = first.at - performance.now();
      if (left > 0) {
        this.#timer = setTimeout(() => this.#flush(), timerDelay(Math.ceil(left)));
        break;
      }
      this.#queue.shift();
      this.#waiting -= first.bytes.length;
      this.#outgoing.write(first.bytes);
    }
    if (this.#waiting >= MAX_WAITING || this.#outgoing.writableNeedDrain) this.#incoming.pause();
    else this.#incoming.resume();
    if (this.#isEnded && this.#queue.length === 0) this.#outgoing.end();
  }

  /** Data that was in flight when the sender closed the connection still arrives. */
  #onEnd(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#flush();
  }

  /**
   * Nothing is forwarded: the link is interrupted, or was, and the next retransmission is not due.
   */
  #isSilent(): boolean {
    const now = performance.now();
    if (this.#options.state().lost) {
      if (this.#queue.length > 0) this.#lostAt ??= now;
      return true;
    }
    if (this.#lostAt !== null) {
      const longest = this.#isNew ? 0 : now - this.#lostAt;
      this.#silentUntil = now + longest * this.#options.chance();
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
