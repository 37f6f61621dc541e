/** One end of a simulated TCP connection. */
import { BUFFER_BYTES, type Pacer } from './pacer.ts';
import type { Endpoint } from './ports.ts';
import { otherEnd, type Route, type Segment } from './tcp-segment.ts';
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

/**
 * As in Linux: the initial retransmission timeout (RTO), the longest one, and the number of
 * retransmissions before the connection fails.
 */
const INITIAL_RTO_MS = 200;
const MAX_RTO_MS = 120_000;
const MAX_RETRANSMISSIONS = 15;
/** The same for opening a connection. */
const INITIAL_OPEN_RTO_MS = 1000;
const MAX_OPEN_RETRANSMISSIONS = 6;
/** Small segments are acknowledged together with the answer, or after this delay. */
const DELAYED_ACK_MS = 100;
/** The TCP payload of one Ethernet packet. */
const PACKET_BYTES = 1460;
/** Number of duplicate acknowledgements that cause an immediate retransmission. */
const DUPLICATE_ACKS = 3;
const SEGMENT_BYTES = 64 * 1024;
/**
 * Interval of the probes on a silent connection once keepalive has begun, and the number of
 * unanswered ones before it fails. Node's defaults; Linux would wait eleven minutes.
 */
const PROBE_EVERY_MS = 1000;
const MAX_PROBES = 10;

/** A NAT or proxy has forgotten a connection. When that is over, it answers with resets. */
export interface Cut {
  isOver: boolean;
}

interface Unacknowledged {
  readonly kind: 'open' | 'data' | 'end';
  readonly sequence: number;
  readonly bytes: Uint8Array | null;
  readonly next: number;
  readonly isPartial: boolean;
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
  isOpen = false;

  // Sending.
  #sequence = 0;
  #sent: Unacknowledged[] = [];
  readonly #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  /**
   * An upper bound on the unsent bytes that the send buffer has not accepted yet. Accepted bytes
   * stay accepted even if the buffer shrinks.
   */
  #unacceptedBytes = 0;
  /** Writers that wait for space in the host's buffer. */
  readonly #writers: ((failure: CloseReason) => void)[] = [];
  #window = BUFFER_BYTES;
  /** The sequence number from which bytes are held back. */
  #heldFrom = Infinity;
  #hasEnded = false;
  #isEndSent = false;
  #retransmissions = 0;
  /** Probes since the window closed. They become rarer even if they are answered. */
  #windowProbes = 0;
  /**
   * The value that `#sequence` had when the oldest unacknowledged segment was retransmitted.
   * Segments below it were in flight then, and may be lost too. It is 0 outside loss recovery.
   */
  #recoveryPoint = 0;
  #duplicateAcks = 0;
  #timer: Timer | null = null;

  // Receiving.
  #expected = 0;
  /** The value of `#expected` that was last acknowledged to the other side. */
  #acknowledgedUpTo = 0;
  #ack: Timer | null = null;
  readonly #outOfOrder = new Map<number, Segment>();
  #unread: Uint8Array[] = [];
  /** Segments held back until the rest of their write arrives. They count as unread bytes. */
  readonly #partial: Uint8Array[] = [];
  #unreadBytes = 0;
  #receivedBytes = 0;
  #isPaused = false;
  /** A delivery waits for the program. */
  #isHeld = false;
  #hasReceivedEnd = false;
  #isEndDelivered = false;
  #isClosed = false;

  #keepAlive: Timer | null = null;
  #keepAliveAfter = 0;
  #probeEvery = PROBE_EVERY_MS;
  #maxProbes = MAX_PROBES;
  #probes = 0;

  constructor(stack: TcpStack, id: number, peer: number, port: number, route: Route) {
    this.#stack = stack;
    this.#pacer = stack.pacerTo(peer);
    this.#route = route;
    this.id = id;
    this.peer = peer;
    this.port = port;
  }

  set owner(owner: ConnectionOwner) {
    this.#owner = owner;
  }

  get hasOwner(): boolean {
    return this.#owner !== null;
  }

  /** Whether both ends could still use it, as far as this one knows. */
  get isInUse(): boolean {
    return this.isOpen && !this.#hasEnded && !this.#hasReceivedEnd;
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
    return this.#hasReceivedEnd;
  }

  /** The written bytes for which the host's buffer has no room yet. */
  get waitingBytes(): number {
    const excess = this.#unsentBytes - this.#pacer.sendBufferBytes;
    return Math.max(0, Math.min(excess, this.#unacceptedBytes));
  }

  open(): void {
    this.#send('open', null, 1);
  }

  // --- calls by the program

  /** Calls `onTaken` once the host has accepted the bytes, or has lost the connection. */
  write(bytes: Uint8Array, onTaken: (failure: CloseReason) => void): void {
    if (this.#isClosed) {
      onTaken('EPIPE');
      return;
    }
    this.#stack.report(this, { type: 'wrote', bytes });
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
    this.#unacceptedBytes += bytes.length;
    this.#fill();
    if (this.isOpen && this.#writers.length === 0 && this.waitingBytes === 0) onTaken(null);
    else this.#writers.push(onTaken);
  }

  /** Drops what the host has not accepted yet, as that is still in the program's memory. */
  cancelWrites(): void {
    this.#writers.length = 0;
    while (this.waitingBytes > 0) {
      const last = this.#unsent.pop()!;
      const kept = Math.max(0, last.length - this.waitingBytes);
      if (kept > 0) this.#unsent.push(last.subarray(0, kept));
      this.#unacceptedBytes = this.waitingBytes - (last.length - kept);
      this.#unsentBytes -= last.length - kept;
    }
  }

  /** Sends the end of the stream after all written bytes. */
  end(): void {
    if (!this.#hasEnded && !this.#isClosed) this.#stack.report(this, { type: 'closed' });
    this.#hasEnded = true;
    this.#fill();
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
    this.#unreadBytes = 0;
    return this.#unread.splice(0);
  }

  /**
   * The program closes its side. Bytes that it had written are still sent, unless it leaves
   * received bytes unread, which resets the connection.
   */
  close(): void {
    this.#owner = null;
    if (this.#isClosed) return;
    if (this.#unreadBytes > 0 || !this.isOpen) this.reset();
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
    this.#transmit('reset');
    this.#finish('ECONNRESET');
  }

  keepAlive(after: number, probeEvery = 0, maxProbes = 0): void {
    this.#keepAliveAfter = after;
    this.#probeEvery = probeEvery > 0 ? probeEvery : PROBE_EVERY_MS;
    this.#maxProbes = maxProbes > 0 ? maxProbes : MAX_PROBES;
    this.#keepAlive?.close();
    this.#resetKeepAlive();
  }

  // --- sending

  /** Delays all bytes that are written from now on, until `release`. */
  hold(): void {
    this.#heldFrom = Math.min(this.#heldFrom, this.#sequence + this.#unsentBytes);
  }

  release(): void {
    this.#heldFrom = Infinity;
    this.#fill();
  }

  takeTurn(): void {
    this.#fill();
  }

  get #receiveWindow(): number {
    return Math.max(0, this.#pacer.receiveBufferBytes - this.#unreadBytes);
  }

  #fill(): void {
    if (!this.isOpen || this.#isClosed) return;
    // After a timeout nothing new is sent until an acknowledgement arrives.
    const isPaced = this.#retransmissions === 0 && this.#sendUnsent();
    this.#unacceptedBytes = this.waitingBytes;
    while (this.#writers.length > 0 && this.waitingBytes === 0) {
      const onTaken = this.#writers.shift()!;
      this.#stack.backlog.call(() => onTaken(null));
    }
    // With a closed window no acknowledgement will arrive, so a timer probes the window.
    const isHeld = isPaced || this.#sequence >= this.#heldFrom;
    if (this.#unsent.length > 0 && this.#sent.length === 0 && !isHeld) this.#arm();
  }

  /**
   * Sends buffered bytes. Returns true if some must wait for this connection's turn on the link.
   */
  #sendUnsent(): boolean {
    while (this.#unsent.length > 0) {
      const inFlight = this.#sequence - (this.#sent[0]?.sequence ?? this.#sequence);
      const room = Math.min(this.#window - inFlight, this.#heldFrom - this.#sequence);
      if (room <= 0) return false;
      const bytes = this.#unsent[0]!;
      const admitted = this.#pacer.admit(this, Math.min(bytes.length, room, SEGMENT_BYTES));
      if (admitted === 0) return true;
      const length = this.#stack.cut(this.peer, admitted);
      if (length < bytes.length) this.#unsent[0] = bytes.subarray(length);
      else this.#unsent.shift();
      this.#unsentBytes -= length;
      if (this.#pacer.bandwidth !== undefined) {
        const { queueTime } = this.#pacer;
        this.#stack.report(this, { type: 'paced', length, unsent: this.#unsentBytes, queueTime });
      }
      // With `splitWrites: false` the same segments are sent, but are delivered together. So the
      // run keeps its timing, and only failures caused by split writes disappear.
      const whole = bytes.length <= Math.min(room, PACKET_BYTES) ? bytes.length : admitted;
      const isPartial = length < whole && !this.#stack.splitsWrites;
      this.#send('data', bytes.subarray(0, length), length, isPartial);
    }

    if (!this.#hasEnded || this.#isEndSent) return false;
    this.#isEndSent = true;
    this.#send('end', null, 1);
    return false;
  }

  #send(
    kind: Unacknowledged['kind'],
    bytes: Uint8Array | null,
    length: number,
    isPartial = false,
  ): void {
    const segment = {
      kind,
      sequence: this.#sequence,
      bytes,
      next: this.#sequence + length,
      isPartial,
    };
    this.#sequence = segment.next;
    this.#sent.push(segment);
    this.#transmit(kind, segment);
    if (this.#timer === null) this.#arm();
  }

  #transmit(
    kind: Segment['kind'],
    { sequence, bytes, isPartial }: Partial<Unacknowledged> = {},
  ): void {
    this.#acknowledgedUpTo = this.#expected;
    this.#ack?.close();
    this.#ack = null;
    this.#stack.send(this.peer, {
      type: 'Segment',
      connection: otherEnd(this.id),
      kind,
      port: kind === 'open' ? this.port : 0,
      sequence: sequence ?? this.#sequence,
      bytes: bytes ?? null,
      expected: this.#expected,
      window: this.#receiveWindow,
      route: kind === 'open' ? this.#route : undefined,
      isStale: kind === 'open' ? () => this.isOpen : undefined,
      early: this.#pacer.isLimited ? [...this.#outOfOrder.keys()] : undefined,
      isPartial,
    });
  }

  #arm(): void {
    this.#timer?.close();
    const first = this.isOpen ? INITIAL_RTO_MS : INITIAL_OPEN_RTO_MS;
    const doublings = Math.max(this.#retransmissions, this.#windowProbes);
    const wait = Math.min(MAX_RTO_MS, first * 2 ** doublings) + this.#pacer.roundTripMs;
    this.#timer = this.#stack.timers.set(() => this.#retransmit(), wait);
  }

  #retransmit(): void {
    this.#timer = null;
    const oldest = this.#sent[0];
    if (this.#isClosed || (oldest === undefined && this.#unsent.length === 0)) return;

    this.#retransmissions += 1;
    if (this.#retransmissions > (this.isOpen ? MAX_RETRANSMISSIONS : MAX_OPEN_RETRANSMISSIONS)) {
      this.#finish('ETIMEDOUT');
      return;
    }

    this.#recoveryPoint = oldest === undefined ? 0 : this.#sequence;
    if (oldest !== undefined) this.#transmit(oldest.kind, oldest);
    else {
      this.#windowProbes += 1;
      this.#probe();
    }
    this.#arm();
  }

  /** A sequence number that was acknowledged before makes the other side answer. */
  #probe(): void {
    this.#transmit('data', { sequence: this.#sequence - 1, bytes: new Uint8Array(0) });
  }

  // --- receiving

  receive(segment: Segment): void {
    if (this.#isClosed) return;
    this.#resetKeepAlive();
    if (segment.kind === 'reset') {
      this.#finish(this.isOpen ? 'ECONNRESET' : 'ECONNREFUSED');
      return;
    }
    this.#onAcknowledgement(segment);
    if (segment.kind !== 'ack') this.#take(segment);
    const isOpening = !this.isOpen && segment.expected > 0;
    this.isOpen ||= isOpening;
    this.#fill();
    this.#finishIfDone();

    // The program comes last, as it may throw.
    if (isOpening) {
      this.#deliverLater();
      this.#notify((owner) => owner.onOpen());
    } else this.#deliver();
  }

  /** A proxy has closed the connection in the name of the other side. */
  receiveEnd(): void {
    this.#hasReceivedEnd = true;
    this.#deliverLater();
  }

  #onAcknowledgement({ kind, expected, window, early }: Segment): void {
    const isUpdate = window > this.#window;
    // The window of an overtaken segment counts from an earlier byte.
    if (expected >= (this.#sent[0]?.sequence ?? this.#sequence)) this.#window = window;
    const { length } = this.#sent;
    if (length === 0 && this.#timer !== null) this.#onProbeAnswered();
    while (this.#sent.length > 0 && this.#sent[0]!.next <= expected) this.#sent.shift();
    if (this.#sent.length < length) this.#onProgress(early);
    else if (kind === 'ack' && length > 0 && !isUpdate && early?.length !== 0)
      this.#onDuplicateAck();
  }

  #onProbeAnswered(): void {
    this.#retransmissions = 0;
    if (this.#window === 0) return;
    this.#windowProbes = 0;
    this.#onProgress();
  }

  #onProgress(early?: Segment['early']): void {
    this.#retransmissions = 0;
    this.#duplicateAcks = 0;
    this.#timer?.close();
    this.#timer = null;
    if (this.#sent.length === 0) return;
    this.#arm();
    // Segments that were in flight with it are usually lost too.
    for (const segment of this.#recoveryPoint === 0 ? [] : this.#sent) {
      const { kind, sequence } = segment;
      const isSpared = early && (sequence >= this.#recoveryPoint || early.includes(sequence));
      if (!isSpared) this.#transmit(kind, segment);
    }
    this.#recoveryPoint = 0;
  }

  /**
   * The same sequence number is acknowledged repeatedly: that segment is lost, while later ones
   * arrive.
   */
  #onDuplicateAck(): void {
    this.#duplicateAcks += 1;
    if (this.#duplicateAcks !== DUPLICATE_ACKS) return;
    const oldest = this.#sent[0]!;
    this.#recoveryPoint = this.#sequence;
    this.#transmit(oldest.kind, oldest);
  }

  /**
   * Accepts bytes in order. Early segments are kept, as they fit into the window; duplicates are
   * dropped.
   */
  #take(segment: Segment): void {
    const { kind, sequence } = segment;
    const isInOrder = kind === 'data' && sequence === this.#expected && this.#outOfOrder.size === 0;
    if (sequence > this.#expected) this.#outOfOrder.set(sequence, segment);
    else {
      for (let next: Segment | undefined = segment; next !== undefined;) {
        if (next.sequence === this.#expected) this.#accept(next);
        this.#outOfOrder.delete(next.sequence);
        next = this.#outOfOrder.get(this.#expected);
      }
    }

    if (!isInOrder || this.#expected - this.#acknowledgedUpTo > PACKET_BYTES) this.#transmit('ack');
    else this.#ack ??= this.#stack.timers.set(() => this.#transmit('ack'), DELAYED_ACK_MS);
  }

  #accept({ kind, bytes, isPartial }: Segment): void {
    // A fault may have struck within the segment before this one.
    if (this.#stack.isCutOff(this.id)) return;
    if (kind === 'data') {
      if (bytes === null || bytes.length === 0 || bytes.length > this.#receiveWindow) return;
      const passed = this.#stack.passing(this, this.#receivedBytes, bytes);
      this.#expected += passed.length;
      this.#receivedBytes += passed.length;
      const isHeld = isPartial === true && passed.length === bytes.length;
      if (!isHeld && this.#partial.length > 0) this.#unread.push(...this.#partial.splice(0));
      if (passed.length > 0) (isHeld ? this.#partial : this.#unread).push(passed);
      this.#unreadBytes += passed.length;
      return;
    }
    this.#expected += 1;
    if (kind !== 'end') return;
    this.#unread.push(...this.#partial.splice(0));
    this.#hasReceivedEnd = true;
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
    if (this.#unread.length > 0) return !this.#isPaused || this.#owner === null;
    return this.#hasReceivedEnd && !this.#isEndDelivered;
  }

  #deliverLater(): void {
    if (this.#hasInput) this.#stack.timers.setImmediate(() => this.#deliver());
  }

  /** Calls the program once, since its promises settle between two reads. */
  #handOver(): void {
    if (this.#unread.length === 0) {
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
    const wasFull = this.#receiveWindow < SEGMENT_BYTES;
    const parts = [this.#unread.shift()!];
    let { length } = parts[0]!;
    while (length + (this.#unread[0]?.length ?? Infinity) <= SEGMENT_BYTES) {
      length += this.#unread[0]!.length;
      parts.push(this.#unread.shift()!);
    }

    this.#unreadBytes -= length;
    if (wasFull && this.#receiveWindow >= SEGMENT_BYTES) this.#transmit('ack');
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  #finishIfDone(): void {
    if (this.#isClosed || !this.#isEndSent || this.#sent.length > 0 || !this.#isEndDelivered)
      return;
    this.#finish(null);
  }

  #finish(reason: CloseReason): void {
    this.#isClosed = true;
    for (const timer of [this.#timer, this.#ack, this.#keepAlive]) timer?.close();
    this.#stack.forget(this.id, reason === null ? this.#expected : null);
    for (const onTaken of this.#writers.splice(0)) this.#stack.backlog.call(() => onTaken(reason));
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

  // --- keepalive

  #resetKeepAlive(): void {
    if (this.#keepAliveAfter === 0) return;
    this.#probes = 0;
    this.#waitForSilence(this.#keepAliveAfter);
  }

  #waitForSilence(ms: number): void {
    this.#keepAlive?.close();
    this.#keepAlive = this.#stack.timers.set(() => {
      if (this.#isClosed) return;
      // Retransmission decides while bytes are on their way.
      if (this.#sent.length > 0 || this.#unsent.length > 0) {
        this.#resetKeepAlive();
        return;
      }
      this.#probes += 1;
      if (this.#probes > this.#maxProbes) {
        this.#finish('ETIMEDOUT');
        return;
      }
      this.#probe();
      this.#waitForSilence(this.#probeEvery);
    }, ms);
  }
}
