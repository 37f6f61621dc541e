/**
 * One end of a simulated TCP connection: opens and closes it, and passes what arrives to the program.
 * tcp-sender.ts and tcp-receiver.ts hold the bytes of the two directions.
 */
import type { Pacer } from './pacer.ts';
import type { Endpoint } from './ports.ts';
import { KeepAlive } from './tcp-keepalive.ts';
import { TcpReceiver } from './tcp-receiver.ts';
import { otherEnd, PACKET_BYTES, type Route, SEGMENT_BYTES, type Segment } from './tcp-segment.ts';
import { TcpSender, type Unacknowledged } from './tcp-sender.ts';
import type { TcpStack } from './tcp-stack.ts';
import type { Timer } from './timers.ts';

/** The error code with which a connection ended, or null if both sides closed it. */
export type CloseReason = 'ECONNREFUSED' | 'ECONNRESET' | 'ETIMEDOUT' | 'EPIPE' | null;

/** The program's side of a connection. */
export interface ConnectionOwner {
  onOpen(): void;
  /** Delivers bytes. Return false to stop delivery until `resume`. */
  onBytes(bytes: Uint8Array): boolean;
  /** The other side sends no more. */
  onEnd(): void;
  onClosed(reason: CloseReason): void;
  /** Called when the program has ended. No further events follow. */
  onProgramEnded(): void;
}

/** Small segments are acknowledged together with the answer, or after this delay. */
const DELAYED_ACK_MS = 100;

/** A NAT or proxy has forgotten a connection. When that is over, it answers with resets. */
export interface Cut {
  isOver: boolean;
}

export class Connection {
  readonly id: number;
  /** The host on the other side. */
  readonly peer: number;
  /** The port of the listening side. */
  readonly port: number;
  readonly #route: Route;
  #owner: ConnectionOwner | null = null;
  readonly #stack: TcpStack;
  readonly #pacer: Pacer;
  readonly #sender: TcpSender;
  readonly #receiver: TcpReceiver;
  readonly #keepAlive: KeepAlive;
  isOpen = false;
  #isClosed = false;

  /** The receiver's `expected` that was last acknowledged to the other side. */
  #acknowledgedUpTo = 0;
  #ack: Timer | null = null;
  #isPaused = false;
  /** A delivery waits for the program. */
  #isHeld = false;
  #isEndDelivered = false;

  constructor(stack: TcpStack, id: number, peer: number, port: number, route: Route) {
    this.#stack = stack;
    this.#pacer = stack.pacerTo(peer);
    this.#route = route;
    this.id = id;
    this.peer = peer;
    this.port = port;
    this.#sender = new TcpSender(this, stack, this.#pacer);
    this.#receiver = new TcpReceiver(this, stack, this.#pacer);
    this.#keepAlive = new KeepAlive(this, stack, this.#sender);
  }

  set owner(owner: ConnectionOwner) {
    this.#owner = owner;
  }

  get hasOwner(): boolean {
    return this.#owner !== null;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether both ends could still use it, as far as this one knows. */
  get isInUse(): boolean {
    return this.isOpen && !this.#sender.hasEnded && !this.#receiver.hasReceivedEnd;
  }

  get local(): Endpoint {
    return this.#endpoint(this.id);
  }

  get remote(): Endpoint {
    return this.#endpoint(otherEnd(this.id));
  }

  #endpoint(id: number): Endpoint {
    const { source, destination } = this.#route;
    return id % 2 === 0 ? source : { address: destination, port: this.port };
  }

  get hasReceivedEnd(): boolean {
    return this.#receiver.hasReceivedEnd;
  }

  /** The written bytes for which the host's buffer has no room yet. */
  get waitingBytes(): number {
    return this.#sender.waitingBytes;
  }

  open(): void {
    this.#sender.open();
  }

  // --- calls by the program

  /** Calls `onTaken` once the host has accepted the bytes, or has lost the connection. */
  write(bytes: Uint8Array, onTaken: (failure: CloseReason) => void): void {
    if (this.#isClosed) {
      onTaken('EPIPE');
      return;
    }
    this.#stack.report(this, { type: 'wrote', bytes });
    this.#sender.write(bytes, onTaken);
  }

  /** Drops what the host has not accepted yet, as that is still in the program's memory. */
  cancelWrites(): void {
    this.#sender.cancelWrites();
  }

  /** Sends the end of the stream after all written bytes. */
  end(): void {
    if (!this.#sender.hasEnded && !this.#isClosed) this.#stack.report(this, { type: 'closed' });
    this.#sender.end();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliverLater();
  }

  /**
   * Returns the bytes that arrived before the connection failed, which a program can still read.
   */
  takeUnread(): Uint8Array[] {
    return this.#receiver.takeUnread();
  }

  /**
   * The program closes its side. Bytes that it had written are still sent, unless it leaves
   * received bytes unread, which resets the connection.
   */
  close(): void {
    this.#owner = null;
    if (this.#isClosed) return;
    if (this.#receiver.unreadBytes > 0 || !this.isOpen) this.reset();
    else this.end();
  }

  forgetOwner(): void {
    this.#owner?.onProgramEnded();
  }

  /** Closes the connection of a program that has died, without calling it back. */
  abandon(): void {
    this.cancelWrites();
    this.#isHeld = false;
    this.close();
  }

  /** Ends the connection immediately; the other side gets ECONNRESET. */
  reset(): void {
    this.#owner = null;
    if (this.#isClosed) return;
    this.#stack.report(this, { type: 'reset' });
    this.transmit('reset');
    this.#finish('ECONNRESET');
  }

  keepAlive(after: number, probeEvery = 0, maxProbes = 0): void {
    this.#keepAlive.configure(after, probeEvery, maxProbes);
  }

  /** Delays all bytes that are written from now on, until `release`. */
  hold(): void {
    this.#sender.hold();
  }

  release(): void {
    this.#sender.release();
  }

  // --- calls by the sender and the keepalive

  /** Ends a connection whose other side no longer answers. */
  timeOut(): void {
    this.#finish('ETIMEDOUT');
  }

  /** Sends a segment, which also acknowledges all that has arrived. */
  transmit(
    kind: Segment['kind'],
    { sequence, bytes, isPartial }: Partial<Unacknowledged> = {},
  ): void {
    this.#acknowledgedUpTo = this.#receiver.expected;
    this.#ack?.close();
    this.#ack = null;
    this.#stack.send(this.peer, {
      type: 'Segment',
      connection: otherEnd(this.id),
      kind,
      port: kind === 'open' ? this.port : 0,
      sequence: sequence ?? this.#sender.sequence,
      bytes: bytes ?? null,
      expected: this.#receiver.expected,
      window: this.#receiver.window,
      route: kind === 'open' ? this.#route : undefined,
      isStale: kind === 'open' ? () => this.isOpen : undefined,
      early: this.#pacer.isLimited ? this.#receiver.early : undefined,
      isPartial,
    });
  }

  // --- receiving

  receive(segment: Segment): void {
    if (this.#isClosed) return;
    this.#keepAlive.restart();
    if (segment.kind === 'reset') {
      this.#finish(this.isOpen ? 'ECONNRESET' : 'ECONNREFUSED');
      return;
    }
    this.#sender.onAcknowledgement(segment);
    if (segment.kind !== 'ack') this.#take(segment);
    const isOpening = !this.isOpen && segment.expected > 0;
    this.isOpen ||= isOpening;
    this.#sender.fill();
    this.#finishIfDone();

    // The program comes last, as it may throw.
    if (isOpening) {
      this.#deliverLater();
      this.#notify((owner) => owner.onOpen());
    } else this.#deliver();
  }

  /** A proxy has closed the connection in the name of the other side. */
  receiveEnd(): void {
    this.#receiver.hasReceivedEnd = true;
    this.#deliverLater();
  }

  /** Takes a segment, and acknowledges it at once or after a delay. */
  #take(segment: Segment): void {
    const isInOrder = this.#receiver.take(segment);
    if (!isInOrder || this.#receiver.expected - this.#acknowledgedUpTo > PACKET_BYTES)
      this.transmit('ack');
    else this.#ack ??= this.#stack.timers.set(() => this.transmit('ack'), DELAYED_ACK_MS);
  }

  /** The bytes stay in the buffer while the program hangs, so the window closes. */
  #deliver(): void {
    const { backlog } = this.#stack;
    if (this.#isHeld || this.#isClosed || !this.#hasInput) return;
    if (this.#owner === null && !backlog.isHolding) {
      this.#handOver();
      return;
    }

    this.#isHeld = true;
    backlog.call(() => {
      this.#isHeld = false;
      if (!this.#isClosed && this.#hasInput) this.#handOver();
    });
  }

  get #hasInput(): boolean {
    if (this.#receiver.isReadable) return !this.#isPaused || this.#owner === null;
    return this.#receiver.hasReceivedEnd && !this.#isEndDelivered;
  }

  #deliverLater(): void {
    if (this.#hasInput) this.#stack.timers.setImmediate(() => this.#deliver());
  }

  /** Calls the program once, since its promises settle between two reads. */
  #handOver(): void {
    if (!this.#receiver.isReadable) {
      this.#isEndDelivered = true;
      this.#stack.report(this, { type: 'ended' });
      try {
        this.#owner?.onEnd();
      } finally {
        this.#finishIfDone();
      }
    } else if (this.#owner === null) this.reset();
    else {
      const bytes = this.#read();
      this.#deliverLater();
      this.#stack.report(this, { type: 'read', bytes });
      if (!this.#owner.onBytes(bytes)) this.#isPaused = true;
    }
  }

  /** Takes as many segments as fit into one read, and tells the other side if the window opens. */
  #read(): Uint8Array {
    const wasFull = this.#receiver.window < SEGMENT_BYTES;
    const bytes = this.#receiver.read();
    if (wasFull && this.#receiver.window >= SEGMENT_BYTES) this.transmit('ack');
    return bytes;
  }

  #finishIfDone(): void {
    if (this.#isClosed || !this.#sender.isDone || !this.#isEndDelivered) return;
    this.#finish(null);
  }

  #finish(reason: CloseReason): void {
    this.#isClosed = true;
    this.#sender.stopTimer();
    this.#ack?.close();
    this.#keepAlive.stopTimer();
    this.#stack.forget(this.id, reason === null ? this.#receiver.expected : null);
    this.#sender.failWriters(reason);
    this.#notify((owner) => {
      if (reason !== null) this.#stack.report(this, { type: 'failed', code: reason });
      owner.onClosed(reason);
    });
  }

  /** A connection that waits to be accepted gets its owner before the call is made. */
  #notify(call: (owner: ConnectionOwner) => void): void {
    const { backlog } = this.#stack;
    if (this.#owner === null && !backlog.isHolding) return;
    backlog.call(() => {
      if (this.#owner !== null) call(this.#owner);
    });
  }
}
