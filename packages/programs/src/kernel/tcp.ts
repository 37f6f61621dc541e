/**
 * TCP as programs experience it, over the simulated network: bytes in order, acknowledgements,
 * retransmission with a delay that doubles up to two minutes, a window that closes while the
 * receiver reads nothing, refused and reset connections, and half-open ones after a machine lost
 * its power. It belongs to the host, not to the program, so when a program dies the host tells the
 * other side.
 */
import type { Stream } from 'seedraft/sim';
import type { Timer, Timers } from './timers.ts';

/**
 * A segment on the network. `connection` is the number of the receiving end. The two ends of a
 * connection have adjacent numbers, and that of the dialing side is even.
 */
export interface Segment {
  readonly type: 'Segment';
  readonly connection: number;
  readonly kind: 'open' | 'data' | 'end' | 'ack' | 'reset';
  /** The destination port; only in `open`. */
  readonly port: number;
  /**
   * The sequence number in its direction: the opening uses one number, each byte one, and the end
   * one.
   */
  readonly place: number;
  readonly bytes: Uint8Array | null;
  /** Everything before this sequence number of the other direction has arrived. */
  readonly expected: number;
  /** The number of bytes that may follow `expected`. */
  readonly window: number;
}

/** The system's error code with which a connection ended; null: both sides closed it. */
export type CloseReason = 'ECONNREFUSED' | 'ECONNRESET' | 'ETIMEDOUT' | 'EPIPE' | null;

/** The program's side of a connection. */
export interface ConnectionOwner {
  onOpen(): void;
  /** False: deliver no more until `resume`. */
  onBytes(bytes: Uint8Array): boolean;
  /** The other side sends no more. */
  onEnd(): void;
  onClosed(ending: CloseReason): void;
  /** The program has ended, and hears of nothing any more. */
  forgotten(): void;
}

/**
 * As in Linux: the first delay until a retransmission, the longest one, and the number of
 * retransmissions before the connection fails.
 */
const FIRST_WAIT_MS = 200;
const LONGEST_WAIT_MS = 120_000;
const MAX_REPEATS = 15;
/** The same for opening a connection. */
const FIRST_OPEN_WAIT_MS = 1000;
const MAX_OPENS = 6;
/** Small segments are acknowledged together with the answer, or after this delay. */
const LATEST_ACK_MS = 100;
const MAX_UNACKNOWLEDGED_BYTES = 1460;
/** Number of duplicate acknowledgements that cause an immediate retransmission. */
const STANDSTILLS = 3;
const BUFFER_BYTES = 256 * 1024;
const SEGMENT_BYTES = 64 * 1024;
/**
 * Interval of the probes on a silent connection once keepalive has begun, and the number of
 * unanswered ones before it fails.
 */
const PROBE_EVERY_MS = 75_000;
const MAX_PROBES = 9;
const TIME_WAIT_MS = 60_000;
/**
 * Probability, in ppm, that a write is split at a random position, since parsers must not rely on
 * how bytes are grouped.
 */
const CUT = 50_000;

function otherEnd(id: number): number {
  return id % 2 === 0 ? id + 1 : id - 1;
}

interface Unacknowledged {
  readonly kind: 'open' | 'data' | 'end';
  readonly place: number;
  readonly bytes: Uint8Array | null;
  readonly next: number;
}

export class Connection {
  readonly id: number;
  /** The host on the other side. */
  readonly peer: number;
  readonly port: number;
  #owner: ConnectionOwner | null = null;
  readonly #stack: TcpStack;
  isOpen = false;

  // Sending.
  #place = 0;
  #sent: Unacknowledged[] = [];
  readonly #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  /** Writers that wait for space in the host's buffer. */
  readonly #writers: (() => void)[] = [];
  #window = BUFFER_BYTES;
  #hasEnded = false;
  #isEndSent = false;
  #repeats = 0;
  /** The oldest segment was retransmitted. */
  #isRecovering = false;
  #standstills = 0;
  #timer: Timer | null = null;

  // Receiving.
  #expected = 0;
  /** What the other side was last told to be expected. */
  #told = 0;
  #ack: Timer | null = null;
  readonly #early = new Map<number, Segment>();
  #unread: Uint8Array[] = [];
  #unreadBytes = 0;
  #isPaused = false;
  #hasReceivedEnd = false;
  #isEndTold = false;
  #isClosed = false;

  #keepAlive: Timer | null = null;
  #keepAliveAfter = 0;
  #probes = 0;

  constructor(stack: TcpStack, id: number, peer: number, port: number) {
    this.#stack = stack;
    this.id = id;
    this.peer = peer;
    this.port = port;
  }

  set owner(owner: ConnectionOwner) {
    this.#owner = owner;
  }

  open(): void {
    this.#send('open', null, 1);
  }

  // --- calls by the program

  /** `onTaken`: the host has accepted the bytes, or has lost the connection. */
  write(bytes: Uint8Array, onTaken: () => void): void {
    if (this.#isClosed) {
      onTaken();
      return;
    }
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
    this.#writers.push(onTaken);
    this.#fill();
  }

  /** Sends the end of the stream after all written bytes. */
  end(): void {
    this.#hasEnded = true;
    this.#fill();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    const wasFull = this.#room < SEGMENT_BYTES;
    this.#deliver();
    if (wasFull && this.#room >= SEGMENT_BYTES) this.#say('ack');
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
    this.#owner?.forgotten();
  }

  /** Closes the connection of a program that has died, and hears of nothing. */
  abandon(): void {
    this.#writers.length = 0;
    this.close();
  }

  /** Ends the connection immediately; the other side gets ECONNRESET. */
  reset(): void {
    this.#owner = null;
    if (this.#isClosed) return;
    this.#say('reset');
    this.#finish('ECONNRESET');
  }

  keepAlive(after: number): void {
    this.#keepAliveAfter = after;
    this.#heard();
  }

  // --- sending

  get #room(): number {
    return Math.max(0, BUFFER_BYTES - this.#unreadBytes);
  }

  #fill(): void {
    if (!this.isOpen || this.#isClosed) return;
    // After a timeout nothing new is sent until an acknowledgement arrives.
    if (this.#repeats === 0) this.#sendUnsent();
    while (this.#writers.length > 0 && this.#unsentBytes < BUFFER_BYTES) {
      this.#stack.wake();
      this.#writers.shift()!();
    }
    // With a closed window no acknowledgement will arrive, so a timer probes the window.
    if (this.#unsent.length > 0 && this.#sent.length === 0) this.#arm();
  }

  #sendUnsent(): void {
    while (this.#unsent.length > 0) {
      const inFlight = this.#place - (this.#sent[0]?.place ?? this.#place);
      const room = this.#window - inFlight;
      if (room <= 0) return;
      const bytes = this.#unsent[0]!;
      const length = this.#stack.cut(Math.min(bytes.length, room, SEGMENT_BYTES));
      if (length < bytes.length) this.#unsent[0] = bytes.subarray(length);
      else this.#unsent.shift();
      this.#unsentBytes -= length;
      this.#send('data', bytes.subarray(0, length), length);
    }
    if (!this.#hasEnded || this.#isEndSent) return;
    this.#isEndSent = true;
    this.#send('end', null, 1);
  }

  #send(kind: Unacknowledged['kind'], bytes: Uint8Array | null, length: number): void {
    const segment = { kind, place: this.#place, bytes, next: this.#place + length };
    this.#place = segment.next;
    this.#sent.push(segment);
    this.#say(kind, segment);
    if (this.#timer === null) this.#arm();
  }

  #say(kind: Segment['kind'], { place, bytes }: Partial<Unacknowledged> = {}): void {
    this.#told = this.#expected;
    this.#ack?.close();
    this.#ack = null;
    this.#stack.send(this.peer, {
      type: 'Segment',
      connection: otherEnd(this.id),
      kind,
      port: kind === 'open' ? this.port : 0,
      place: place ?? this.#place,
      bytes: bytes ?? null,
      expected: this.#expected,
      window: this.#room,
    });
  }

  #arm(): void {
    this.#timer?.close();
    const first = this.isOpen ? FIRST_WAIT_MS : FIRST_OPEN_WAIT_MS;
    const wait = Math.min(LONGEST_WAIT_MS, first * 2 ** this.#repeats);
    this.#timer = this.#stack.timers.set(() => this.#repeat(), wait);
  }

  #repeat(): void {
    this.#timer = null;
    const oldest = this.#sent[0];
    if (this.#isClosed || (oldest === undefined && this.#unsent.length === 0)) return;
    this.#repeats += 1;
    if (this.#repeats > (this.isOpen ? MAX_REPEATS : MAX_OPENS)) {
      this.#finish('ETIMEDOUT');
      return;
    }
    this.#isRecovering = oldest !== undefined;
    if (oldest !== undefined) this.#say(oldest.kind, oldest);
    else this.#probe();
    this.#arm();
  }

  /** A sequence number that was acknowledged before makes the other side answer. */
  #probe(): void {
    this.#say('data', { place: this.#place - 1, bytes: new Uint8Array(0) });
  }

  // --- receiving

  receive(segment: Segment): void {
    if (this.#isClosed) return;
    this.#heard();
    if (segment.kind === 'reset') {
      this.#finish(this.isOpen ? 'ECONNRESET' : 'ECONNREFUSED');
      return;
    }
    this.#acknowledged(segment);
    if (segment.kind !== 'ack') this.#take(segment);
    this.#deliver();
    this.#fill();
    this.#finishIfDone();
  }

  #acknowledged({ kind, expected, window }: Segment): void {
    this.#window = window;
    const { length } = this.#sent;
    while (this.#sent.length > 0 && this.#sent[0]!.next <= expected) this.#sent.shift();
    if (this.#sent.length < length) this.#onProgress();
    else if (kind === 'ack' && length > 0) this.#onStandstill();
    if (!this.isOpen && expected > 0) this.#opened();
  }

  #onProgress(): void {
    this.#repeats = 0;
    this.#standstills = 0;
    this.#timer?.close();
    this.#timer = null;
    if (this.#sent.length === 0) return;
    this.#arm();
    // Segments that were in flight with it are usually lost too.
    if (this.#isRecovering) for (const segment of this.#sent) this.#say(segment.kind, segment);
    this.#isRecovering = false;
  }

  /**
   * The same sequence number is acknowledged repeatedly: that segment is lost, while later ones
   * arrive.
   */
  #onStandstill(): void {
    this.#standstills += 1;
    if (this.#standstills !== STANDSTILLS) return;
    const oldest = this.#sent[0]!;
    this.#isRecovering = true;
    this.#say(oldest.kind, oldest);
  }

  #opened(): void {
    this.isOpen = true;
    this.#awake()?.onOpen();
  }

  /**
   * Accepts bytes in order. Early segments are kept, as they fit into the window; duplicates are
   * dropped.
   */
  #take(segment: Segment): void {
    const { kind, place } = segment;
    const isUsual = kind === 'data' && place === this.#expected && this.#early.size === 0;
    if (place > this.#expected) this.#early.set(place, segment);
    else {
      for (let next: Segment | undefined = segment; next !== undefined; ) {
        if (next.place === this.#expected) this.#accept(next);
        this.#early.delete(next.place);
        next = this.#early.get(this.#expected);
      }
    }
    if (!isUsual || this.#expected - this.#told > MAX_UNACKNOWLEDGED_BYTES) this.#say('ack');
    else this.#ack ??= this.#stack.timers.set(() => this.#say('ack'), LATEST_ACK_MS);
  }

  #accept({ kind, bytes }: Segment): void {
    if (kind === 'data') {
      if (bytes === null || bytes.length === 0 || bytes.length > this.#room) return;
      this.#expected += bytes.length;
      this.#unread.push(bytes);
      this.#unreadBytes += bytes.length;
      return;
    }
    this.#expected += 1;
    if (kind === 'end') this.#hasReceivedEnd = true;
  }

  #deliver(): void {
    while (this.#unread.length > 0 && !this.#isPaused && this.#owner !== null) {
      const bytes = this.#unread.shift()!;
      this.#unreadBytes -= bytes.length;
      if (!this.#awake()!.onBytes(bytes)) this.#isPaused = true;
    }
    if (this.#owner === null && this.#unreadBytes > 0) {
      // The program will not read these bytes.
      this.reset();
      return;
    }
    if (this.#unread.length > 0 || !this.#hasReceivedEnd || this.#isEndTold) return;
    this.#isEndTold = true;
    this.#awake()?.onEnd();
  }

  #finishIfDone(): void {
    if (this.#isClosed || !this.#isEndSent || this.#sent.length > 0 || !this.#isEndTold) return;
    this.#finish(null);
  }

  #finish(ending: CloseReason): void {
    this.#isClosed = true;
    for (const timer of [this.#timer, this.#ack, this.#keepAlive]) timer?.close();
    this.#stack.forget(this.id, ending === null ? this.#expected : null);
    if (this.#writers.length > 0) this.#stack.wake();
    for (const onTaken of this.#writers.splice(0)) onTaken();
    this.#awake()?.onClosed(ending);
  }

  /** The program, which is about to be called. */
  #awake(): ConnectionOwner | null {
    if (this.#owner !== null) this.#stack.wake();
    return this.#owner;
  }

  // --- keepalive

  #heard(): void {
    if (this.#keepAliveAfter === 0) return;
    this.#probes = 0;
    this.#waitForSilence(this.#keepAliveAfter);
  }

  #waitForSilence(ms: number): void {
    this.#keepAlive?.close();
    this.#keepAlive = this.#stack.timers.set(() => {
      if (this.#isClosed) return;
      this.#probes += 1;
      if (this.#probes > MAX_PROBES) {
        this.#finish('ETIMEDOUT');
        return;
      }
      this.#probe();
      this.#waitForSilence(PROBE_EVERY_MS);
    }, ms);
  }
}

/** The host's interface for its TCP stack. */
export interface TcpHost {
  readonly id: number;
  /** They continue when the program has died. */
  readonly timers: Timers;
  send(to: number, segment: Segment): void;
  /** Called before each call of the program's code. */
  wake(): void;
}

/** All connections and listening ports of one host, from its start until it loses its power. */
export class TcpStack {
  readonly #host: TcpHost;
  readonly #cuts: Stream;
  readonly #connections = new Map<number, Connection>();
  readonly #listeners = new Map<number, (connection: Connection) => void>();
  readonly #ended = new Map<number, number>();
  #dialed: number;

  constructor(host: TcpHost, boots: number, cuts: Stream) {
    this.#host = host;
    this.#cuts = cuts;
    this.#dialed = boots * 100_000;
  }

  get timers(): Timers {
    return this.#host.timers;
  }

  get connections(): number {
    return this.#connections.size;
  }

  send(to: number, segment: Segment): void {
    this.#host.send(to, segment);
  }

  wake(): void {
    this.#host.wake();
  }

  /** The number of these bytes that are sent in one segment. */
  cut(length: number): number {
    if (length < 2 || !this.#cuts.chance(CUT)) return length;
    return this.#cuts.between(1, length - 1);
  }

  /**
   * `expected`: the connection ended normally. If its last acknowledgement is lost, the other side
   * requests it again (TIME_WAIT).
   */
  forget(id: number, expected: number | null): void {
    this.#connections.delete(id);
    if (expected === null) return;
    this.#ended.set(id, expected);
    this.timers.set(() => this.#ended.delete(id), TIME_WAIT_MS);
  }

  dial(peer: number, port: number): Connection {
    this.#dialed += 1;
    // There are few hosts, and each dials fewer than 2^32 times.
    const id = this.#host.id * 2 ** 32 + 2 * this.#dialed;
    const connection = new Connection(this, id, peer, port);
    this.#connections.set(id, connection);
    return connection;
  }

  /** False: the port is in use. */
  listen(port: number, onConnection: (connection: Connection) => void): boolean {
    if (this.#listeners.has(port)) return false;
    this.#listeners.set(port, onConnection);
    return true;
  }

  freePort(): number {
    let port = 32_768;
    while (this.#listeners.has(port)) port += 1;
    return port;
  }

  unlisten(port: number): void {
    this.#listeners.delete(port);
  }

  receive(from: number, segment: Segment): void {
    const { connection: id, kind, port } = segment;
    const known = this.#connections.get(id);
    if (known !== undefined) {
      known.receive(segment);
      return;
    }
    if (kind === 'ack' || kind === 'reset') return;
    const expected = this.#ended.get(id);
    if (expected !== undefined) {
      const nothing = { port: 0, place: 0, bytes: null, expected, window: 0 };
      this.send(from, { type: 'Segment', connection: otherEnd(id), kind: 'ack', ...nothing });
      return;
    }
    const onConnection = kind === 'open' ? this.#listeners.get(port) : undefined;
    if (onConnection === undefined) {
      this.#refuse(from, segment);
      return;
    }
    const connection = new Connection(this, id, from, port);
    this.#connections.set(id, connection);
    connection.isOpen = true;
    connection.receive(segment);
    this.wake();
    onConnection(connection);
  }

  #refuse(to: number, { connection, place }: Segment): void {
    const nothing = { port: 0, place: 0, bytes: null, expected: place, window: 0 };
    this.send(to, {
      type: 'Segment',
      connection: otherEnd(connection),
      kind: 'reset',
      ...nothing,
    });
  }

  /** The program has ended. */
  forgetOwners(): void {
    for (const connection of this.#connections.values()) connection.forgetOwner();
  }

  /** The program has died while the host runs on: closes all its connections. */
  abandon(): void {
    this.#listeners.clear();
    for (const connection of [...this.#connections.values()]) connection.abandon();
  }
}
