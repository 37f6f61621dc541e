/** The sending half of a TCP connection: its buffer, the other side's window, and retransmissions. */
import { BUFFER_BYTES, type Pacer } from './pacer.ts';
import type { CloseReason, Connection } from './tcp.ts';
import { PACKET_BYTES, SEGMENT_BYTES, type Segment } from './tcp-segment.ts';
import type { TcpStack } from './tcp-stack.ts';
import type { Timer } from './timers.ts';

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
/** Number of duplicate acknowledgements that cause an immediate retransmission. */
const DUPLICATE_ACKS = 3;

export interface Unacknowledged {
  readonly kind: 'open' | 'data' | 'end';
  readonly sequence: number;
  readonly bytes: Uint8Array | null;
  readonly next: number;
  readonly isPartial: boolean;
}

export class TcpSender {
  readonly #connection: Connection;
  readonly #stack: TcpStack;
  readonly #pacer: Pacer;
  /** The sequence number of the next new segment. */
  sequence = 0;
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
  /** Whether the program has written its last bytes. */
  hasEnded = false;
  #isEndSent = false;
  #retransmissions = 0;
  /** Probes since the window closed. They become rarer even if they are answered. */
  #windowProbes = 0;
  /**
   * The value that `sequence` had when the oldest unacknowledged segment was retransmitted.
   * Segments below it were in flight then, and may be lost too. It is 0 outside loss recovery.
   */
  #recoveryPoint = 0;
  #duplicateAcks = 0;
  #timer: Timer | null = null;

  constructor(connection: Connection, stack: TcpStack, pacer: Pacer) {
    this.#connection = connection;
    this.#stack = stack;
    this.#pacer = pacer;
  }

  /** Whether some bytes are unsent or unacknowledged. */
  get isBusy(): boolean {
    return this.#sent.length > 0 || this.#unsent.length > 0;
  }

  /** Whether the other side has acknowledged the end of the stream. */
  get isDone(): boolean {
    return this.#isEndSent && this.#sent.length === 0;
  }

  open(): void {
    this.#send('open', null, 1);
  }

  write(bytes: Uint8Array, onTaken: (failure: CloseReason) => void): void {
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
    this.#unacceptedBytes += bytes.length;
    this.fill();
    if (this.#connection.isOpen && this.#writers.length === 0 && this.waitingBytes === 0)
      onTaken(null);
    else this.#writers.push(onTaken);
  }

  end(): void {
    this.hasEnded = true;
    this.fill();
  }

  stopTimer(): void {
    this.#timer?.close();
  }

  /** Tells the waiting writers that the connection has ended. */
  failWriters(reason: CloseReason): void {
    for (const onTaken of this.#writers.splice(0)) this.#stack.backlog.call(() => onTaken(reason));
  }

  /** The written bytes for which the host's buffer has no room yet. */
  get waitingBytes(): number {
    const excess = this.#unsentBytes - this.#pacer.sendBufferBytes;
    return Math.max(0, Math.min(excess, this.#unacceptedBytes));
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

  /** Delays all bytes that are written from now on, until `release`. */
  hold(): void {
    this.#heldFrom = Math.min(this.#heldFrom, this.sequence + this.#unsentBytes);
  }

  release(): void {
    this.#heldFrom = Infinity;
    this.fill();
  }

  takeTurn(): void {
    this.fill();
  }

  /** Sends as many buffered bytes as the window allows, and wakes the writers that now fit. */
  fill(): void {
    if (!this.#connection.isOpen || this.#connection.isClosed) return;
    // After a timeout nothing new is sent until an acknowledgement arrives.
    const isPaced = this.#retransmissions === 0 && this.#sendUnsent();
    this.#unacceptedBytes = this.waitingBytes;
    while (this.#writers.length > 0 && this.waitingBytes === 0) {
      const onTaken = this.#writers.shift()!;
      this.#stack.backlog.call(() => onTaken(null));
    }
    // With a closed window no acknowledgement will arrive, so a timer probes the window.
    const isHeld = isPaced || this.sequence >= this.#heldFrom;
    if (this.#unsent.length > 0 && this.#sent.length === 0 && !isHeld) this.#arm();
  }

  /**
   * Sends buffered bytes. Returns true if some must wait for this connection's turn on the link.
   */
  #sendUnsent(): boolean {
    while (this.#unsent.length > 0) {
      const inFlight = this.sequence - (this.#sent[0]?.sequence ?? this.sequence);
      const room = Math.min(this.#window - inFlight, this.#heldFrom - this.sequence);
      if (room <= 0) return false;
      const bytes = this.#unsent[0]!;
      const admitted = this.#pacer.admit(this, Math.min(bytes.length, room, SEGMENT_BYTES));
      if (admitted === 0) return true;
      const length = this.#stack.cut(this.#connection.peer, admitted);
      if (length < bytes.length) this.#unsent[0] = bytes.subarray(length);
      else this.#unsent.shift();
      this.#unsentBytes -= length;
      if (this.#pacer.bandwidth !== undefined) {
        const { queueTime } = this.#pacer;
        this.#stack.report(this.#connection, {
          type: 'paced',
          length,
          unsent: this.#unsentBytes,
          queueTime,
        });
      }
      // With `splitWrites: false` the same segments are sent, but are delivered together. So the
      // run keeps its timing, and only failures caused by split writes disappear.
      const whole = bytes.length <= Math.min(room, PACKET_BYTES) ? bytes.length : admitted;
      const isPartial = length < whole && !this.#stack.splitsWrites;
      this.#send('data', bytes.subarray(0, length), length, isPartial);
    }

    if (!this.hasEnded || this.#isEndSent) return false;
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
      sequence: this.sequence,
      bytes,
      next: this.sequence + length,
      isPartial,
    };
    this.sequence = segment.next;
    this.#sent.push(segment);
    this.#connection.transmit(kind, segment);
    if (this.#timer === null) this.#arm();
  }

  #arm(): void {
    this.#timer?.close();
    const first = this.#connection.isOpen ? INITIAL_RTO_MS : INITIAL_OPEN_RTO_MS;
    const doublings = Math.max(this.#retransmissions, this.#windowProbes);
    const wait = Math.min(MAX_RTO_MS, first * 2 ** doublings) + this.#pacer.roundTripMs;
    this.#timer = this.#stack.timers.set(() => this.#retransmit(), wait);
  }

  #retransmit(): void {
    this.#timer = null;
    const oldest = this.#sent[0];
    if (this.#connection.isClosed || (oldest === undefined && this.#unsent.length === 0)) return;

    this.#retransmissions += 1;
    if (
      this.#retransmissions >
      (this.#connection.isOpen ? MAX_RETRANSMISSIONS : MAX_OPEN_RETRANSMISSIONS)
    ) {
      this.#connection.timeOut();
      return;
    }

    this.#recoveryPoint = oldest === undefined ? 0 : this.sequence;
    if (oldest !== undefined) this.#connection.transmit(oldest.kind, oldest);
    else {
      this.#windowProbes += 1;
      this.probe();
    }
    this.#arm();
  }

  /** A sequence number that was acknowledged before makes the other side answer. */
  probe(): void {
    this.#connection.transmit('data', { sequence: this.sequence - 1, bytes: new Uint8Array(0) });
  }

  onAcknowledgement({ kind, expected, window, early }: Segment): void {
    const isUpdate = window > this.#window;
    // The window of an overtaken segment counts from an earlier byte.
    if (expected >= (this.#sent[0]?.sequence ?? this.sequence)) this.#window = window;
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
      if (!isSpared) this.#connection.transmit(kind, segment);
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
    this.#recoveryPoint = this.sequence;
    this.#connection.transmit(oldest.kind, oldest);
  }
}
