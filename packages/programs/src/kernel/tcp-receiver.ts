/** The receiving half of a TCP connection: puts segments in order, and keeps their bytes until they are read. */
import type { Pacer } from './pacer.ts';
import type { Connection } from './tcp.ts';
import { SEGMENT_BYTES, type Segment } from './tcp-segment.ts';
import type { TcpStack } from './tcp-stack.ts';

export class TcpReceiver {
  readonly #connection: Connection;
  readonly #stack: TcpStack;
  readonly #pacer: Pacer;
  /** Everything before this sequence number has arrived. */
  expected = 0;
  hasReceivedEnd = false;
  readonly #outOfOrder = new Map<number, Segment>();
  readonly #unread: Uint8Array[] = [];
  /** Segments held back until the rest of their write arrives. They count as unread bytes. */
  readonly #partial: Uint8Array[] = [];
  #unreadBytes = 0;
  #receivedBytes = 0;

  constructor(connection: Connection, stack: TcpStack, pacer: Pacer) {
    this.#connection = connection;
    this.#stack = stack;
    this.#pacer = pacer;
  }

  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  get isReadable(): boolean {
    return this.#unread.length > 0;
  }

  /** The number of bytes for which the buffer has room. */
  get window(): number {
    return Math.max(0, this.#pacer.receiveBufferBytes - this.#unreadBytes);
  }

  /** The sequence numbers that have arrived beyond `expected`. */
  get early(): number[] {
    return [...this.#outOfOrder.keys()];
  }

  /**
   * Accepts bytes in order. Early segments are kept, as they fit into the window; duplicates are
   * dropped. Returns whether the segment is the next data, and no later segment has overtaken it.
   */
  take(segment: Segment): boolean {
    const { kind, sequence } = segment;
    const isInOrder = kind === 'data' && sequence === this.expected && this.#outOfOrder.size === 0;
    if (sequence > this.expected) this.#outOfOrder.set(sequence, segment);
    else {
      for (let next: Segment | undefined = segment; next !== undefined;) {
        if (next.sequence === this.expected) this.#accept(next);
        this.#outOfOrder.delete(next.sequence);
        next = this.#outOfOrder.get(this.expected);
      }
    }
    return isInOrder;
  }

  #accept({ kind, bytes, isPartial }: Segment): void {
    // A fault may have struck within the segment before this one.
    if (this.#stack.isCutOff(this.#connection.id)) return;
    if (kind === 'data') {
      if (bytes === null || bytes.length === 0 || bytes.length > this.window) return;
      const passed = this.#stack.passing(this.#connection, this.#receivedBytes, bytes);
      this.expected += passed.length;
      this.#receivedBytes += passed.length;
      const isHeld = isPartial === true && passed.length === bytes.length;
      if (!isHeld && this.#partial.length > 0) this.#unread.push(...this.#partial.splice(0));
      if (passed.length > 0) (isHeld ? this.#partial : this.#unread).push(passed);
      this.#unreadBytes += passed.length;
      return;
    }
    this.expected += 1;
    if (kind !== 'end') return;
    this.#unread.push(...this.#partial.splice(0));
    this.hasReceivedEnd = true;
  }

  /** Takes as many segments as fit into one read. */
  read(): Uint8Array {
    const parts = [this.#unread.shift()!];
    let { length } = parts[0]!;
    while (length + (this.#unread[0]?.length ?? Infinity) <= SEGMENT_BYTES) {
      length += this.#unread[0]!.length;
      parts.push(this.#unread.shift()!);
    }

    this.#unreadBytes -= length;
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  /**
   * Returns the bytes that arrived before the connection failed, which a program can still read.
   */
  takeUnread(): Uint8Array[] {
    this.#unreadBytes = 0;
    return this.#unread.splice(0);
  }
}
