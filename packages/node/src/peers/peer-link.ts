/**
 * The outgoing connection to one peer.
 *
 * After a refusal it reconnects with exponential backoff. After a timeout it reconnects at once, so
 * that it recovers within two seconds of a network failure, however long that lasted. Messages for
 * an unreachable peer are dropped, since Raft repeats the important ones. A few are queued while
 * the connection opens, so that the first election needs no second attempt.
 */
import type { MemberId } from '../../../core/src/index.ts';
import type { MemberMessage } from '../../../replica/src/index.ts';
import {
  type AddressUpdate,
  encodeAddressUpdate,
  encodePeer,
  encodeRefusal,
  type Frame,
  type FrameError,
  type Handshake,
  type PeerRefusal,
  readRefusalFrame,
} from '../../../wire/src/index.ts';
import { parseAddress } from '../net/address.ts';
import { describeFailure } from '../net/dial-failure.ts';
import { dial, FrameSocket, type SocketOwner } from '../net/frame-socket.ts';
import type { Cancel } from '../runtime/clock.ts';
import type { Flushable } from '../runtime/turn.ts';
import { Dialling } from './peer-introduction.ts';
import { PeerQueue } from './peer-queue.ts';
import type { PeerContext } from './peers.ts';
import { SILENCE_MS, Silence } from './silence.ts';

const FIRST_PAUSE_MS = 20;
/**
 * The delay after a broken connection. The next attempt shows whether the peer's process has ended.
 */
const IMMEDIATE_MS = 1;
/**
 * A connection that breaks sooner than this counts as a failed attempt. Otherwise two members that
 * close each other's connections would do so a hundred times a second.
 */
const MIN_LIFETIME_MS = 1000;
const MAX_PAUSE_MS = 1000;
/** How many messages may be queued while the connection opens. */
const MAX_WAITING_MESSAGES = 64;
/**
 * Beyond this socket backlog, messages stay in the queue, where urgent ones can overtake others.
 */
const SOCKET_BYTES = 1024 * 1024;

/** For how many ms the rate in a receipt counts as the link's current rate. */
const RECEIPT_VALID_MS = 2000;
/**
 * During a slow transfer in either direction, the peer's timeout is multiplied by this factor. TCP
 * pauses for seconds when a full link loses packets, and a new connection would have to begin the
 * message again.
 */
const TRANSFER_PATIENCE = 4;

/**
 * A link's rate in bytes per ms during a slow transfer; `silent` if the peer accepts connections
 * but does not answer; otherwise null.
 */
export type LinkHealth = number | 'silent' | null;

/** Why a connection was closed. */
interface CloseCause {
  readonly reason: string;
  /** The system's error code, or the closest one. It selects the remedy to show. */
  readonly code?: string;
  /** True if this side closed it only to dial again, which does not count as a failure. */
  readonly isRedial?: true;
}

const NO_ANSWER: CloseCause = { reason: 'no answer in time', code: 'ETIMEDOUT' };
const NO_HANDSHAKE: CloseCause = {
  reason:
    'no answer, although its port accepts connections: look for "did not run" in that member\'s log, and otherwise check the link in both directions',
};
const CLOSED: CloseCause = { reason: 'it closed the connection', code: 'ECONNRESET' };
const SUPERSEDED: CloseCause = {
  reason: 'it has opened a new connection, so the old connection may be dead',
  isRedial: true,
};
const DISCARDED: CloseCause = {
  reason: 'its queued entries were discarded, so that they do not delay the next leader',
  isRedial: true,
};

export class PeerLink implements SocketOwner, Flushable {
  readonly id: MemberId;
  readonly #context: PeerContext;
  readonly #queue: PeerQueue;
  #socket: FrameSocket | null = null;
  #introduction: Dialling | null = null;
  #address = '';
  /** Addresses that failed since the peer was last reached; the others are tried first. */
  readonly #failed = new Set<string>();
  /** The logged address, if the peer was found at a different one, and '' otherwise. */
  #staleAddress = '';
  #isOpen = false;
  readonly #silence: Silence;
  #dialledAt = 0;
  /** How long the last connection took to open, which is a few round trips, in ms. */
  handshakeTime = 0;
  /** When the peer last showed that it reads this connection. */
  #readAt = 0;
  #receipt = { at: -Infinity, rate: 0 };
  /** When bytes of a slowly arriving message from the peer were last received. */
  #bytesAt = -Infinity;
  #isUnreachable = false;
  /** True once the peer's operating system has accepted the connection. */
  #isReached = false;
  #isFlushing = false;
  #isStopped = false;
  #pause = FIRST_PAUSE_MS;
  /**
   * True from when a connection breaks until an attempt is refused. That may not be the first one:
   * a dying process closes its sockets one by one, and its port may still accept and then reset.
   */
  #isSuspect = false;
  #cancel: Cancel | null = null;
  /** Why this side is closing the connection, if it is. */
  #cause: CloseCause | null = null;
  /** The last refusal, until a connection succeeds. */
  refusal: PeerRefusal | null = null;

  constructor(id: MemberId, context: PeerContext) {
    this.id = id;
    this.#context = context;
    const { peerQueueBytes, peerQueueMessages } = context.limits;
    this.#queue = new PeerQueue(peerQueueBytes, peerQueueMessages);
    this.#silence = new Silence(
      context.clock,
      () => this.#timeout(),
      () => {
        this.#fail({ reason: 'it sent nothing for too long' });
      },
    );
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Age of the connection, ms. */
  get #age(): number {
    return this.#context.clock.now() - this.#dialledAt;
  }

  get #known(): readonly string[] {
    return this.#context.addressesOf(this.id);
  }

  get waitingBytes(): number {
    return this.#queue.bytes + (this.#socket?.backlog ?? 0);
  }

  /**
   * The peer's current address if it is connected somewhere other than at its logged one, and ''
   * otherwise.
   */
  get movedTo(): string {
    return this.#isOpen && this.#staleAddress !== '' && this.#staleAddress === this.#known[0]
      ? this.#address
      : '';
  }

  /** Notes that a message from the peer arrived, on any connection. */
  onMessage(message: MemberMessage): void {
    this.#silence.onMessage();
    if (message.type === 'Receipt')
      this.#receipt = { at: this.#context.clock.now(), rate: message.rate };
    if (isProofOfReading(message)) this.#readAt = this.#context.clock.now();
  }

  /** Counts part of a large message as a sign of life: the peer's replies are queued behind it. */
  #onBytes(): void {
    this.#silence.onMessage();
    this.#bytesAt = this.#context.clock.now();
    this.#readAt = this.#bytesAt;
  }

  /** For how many ms the peer may be silent. */
  #timeout(): number {
    const { silence, clock } = this.#context;
    const patient = TRANSFER_PATIENCE * silence;
    const isInTransfer = clock.now() - Math.max(this.#receipt.at, this.#bytesAt) < 2 * patient;
    return (isInTransfer ? patient : silence) + this.handshakeTime;
  }

  /** Meaningful only on the leader, since only a leader expects regular replies from its peers. */
  get health(): LinkHealth {
    if (this.#isUnreachable) return null;
    const now = this.#context.clock.now();
    if (now - this.#receipt.at < RECEIPT_VALID_MS) return this.#receipt.rate;
    // An open connection proves little: a follower that receives nothing starts elections, and its
    // vote requests keep the connection from timing out.
    const unanswered = Math.min(this.#age, now - this.#readAt);
    const isUnanswered = this.#isOpen && unanswered > this.#timeout();
    return isUnanswered || this.#silence.keepsTimingOut ? 'silent' : null;
  }

  /**
   * Called when the peer has connected and authenticated, which shows that it is reachable.
   *
   * The peer may have found its old connection dead, in which case this one is dead too. If the
   * logged address had failed, it is tried once more: another failure means that the peer has
   * moved.
   */
  onPeerConnected(): void {
    // This does not count as an answer: if one of two members could not answer, they would
    // otherwise reconnect for ever.
    this.#silence.reset();
    this.#failed.clear();

    const isElsewhere = this.#staleAddress === '' && this.#address !== this.#known[0];
    // The peer may have connected in response to our connection, so allow for both handshakes.
    const isOld = this.#age >= SILENCE_MS + 2 * this.handshakeTime;
    const isDoubtful = this.#isOpen ? isElsewhere || isOld : !this.#isReached;
    if (this.#socket !== null && isDoubtful && this.#age >= FIRST_PAUSE_MS) {
      this.#pause = IMMEDIATE_MS;
      this.#fail(SUPERSEDED);
    } else if (this.#socket === null && this.#cancel !== null) {
      this.#cancel();
      this.#cancel = null;
      this.#pause = FIRST_PAUSE_MS;
    }
    this.connect();
  }

  /** Connects, unless a connection exists or is planned. */
  connect(): void {
    if (this.#isStopped || this.#socket !== null || this.#cancel !== null) return;

    const untried = this.#known.find((one) => !this.#failed.has(one));
    if (untried === undefined) this.#failed.clear();
    const text = untried ?? this.#known[0] ?? '';
    const address = parseAddress(text);
    this.#address = text;
    if (address === null || address.port === 0) {
      this.#retryLater();
      return;
    }

    const { tls, socketContext, limits, own, prover, clock } = this.#context;
    const introduction = new Dialling(own, prover, this.id);
    const stream = dial(address, tls(), () => socket.send(introduction.first));
    const socket = new FrameSocket(stream, this, socketContext);
    this.#introduction = introduction;
    this.#socket = socket;
    this.#dialledAt = clock.now();
    this.#isReached = false;

    // The operating system repeats an unanswered attempt after 1, 3 and 7 s. A new attempt notices
    // sooner that the network is back.
    const awaitAnswer = (): void => {
      this.#cancel?.();
      this.#cancel = clock.after(SILENCE_MS, () => {
        this.#pause = IMMEDIATE_MS;
        this.#fail(NO_ANSWER);
      });
    };
    awaitAnswer();
    // Restart the timeout for each address of a host name. Node emits this event even for a
    // destroyed socket.
    stream.on('connectionAttemptTimeout', () => stream.destroyed || awaitAnswer());
    stream.once('connect', () => {
      this.#isReached = true;
      this.#cancel?.();
      this.#cancel = clock.after(limits.handshake, () => this.#fail(NO_HANDSHAKE));
    });
  }

  send(message: MemberMessage): void {
    if (message.type === 'Receipt') this.#onBytes();
    if (this.#socket === null) {
      this.connect();
      if (this.#socket === null) {
        this.#context.metrics.messagesDropped += 1;
        return;
      }
    }
    if (!this.#isOpen && this.#queue.length >= MAX_WAITING_MESSAGES) {
      this.#context.metrics.messagesDropped += 1;
      return;
    }
    if (!this.#queue.push(message) || this.#isStalled()) {
      this.#context.metrics.slowPeers += 1;
      this.#context.log({ type: 'PeerSlow', id: this.id, waitingBytes: this.waitingBytes });
      this.#fail({ reason: 'it does not read the messages sent to it' });
      return;
    }
    this.#flushLater();
  }

  /** Called at the end of a turn, and whenever the kernel has taken all bytes. */
  flush(): void {
    this.#isFlushing = false;
    const socket = this.#socket;
    if (!this.#isOpen || socket === null || this.#cause === DISCARDED) return;
    if (socket.backlog >= SOCKET_BYTES) return;

    for (const message of this.#queue.takeUrgent()) {
      socket.send(this.#context.encoder.encode(message));
      this.#silence.sent(message);
      this.#context.metrics.messagesSent += 1;
    }

    if (socket.backlog === 0) {
      const chunk = this.#queue.takeChunk();
      if (chunk !== null) {
        socket.send(this.#context.encoder.encode(chunk));
        this.#silence.sent(chunk);
      }
    }
  }

  sendAddressUpdate(update: AddressUpdate): void {
    if (this.#isOpen) this.#socket?.send(encodeAddressUpdate(update));
  }

  /** Reconnects, which is the only way to drop the bytes that the kernel has already buffered. */
  discard(): void {
    if (!this.#isOpen) return;
    this.#socket?.reset();
    this.#fail(DISCARDED);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#silence.reset();
    this.flush();
    this.#socket?.close();
    this.#setProblem(null);
  }

  // --- socket events

  onFrame(frame: Frame): void {
    const socket = this.#socket!;
    if (this.#introduction === null) {
      const read = readRefusalFrame(frame);
      if (read.ok) this.#onRefused(read.message, true);
      else this.onFrameError(read);
      socket.close();
      return;
    }

    const step = this.#introduction.receive(frame);
    switch (step.to) {
      case 'wait':
        if (step.send !== null) socket.send(step.send);
        break;
      case 'accept':
        this.#onAccepted(socket, step.peer);
        break;
      case 'refuse':
        this.#refuse(socket, step.refusal);
        break;
      case 'refused':
        this.#onRefused(step.refusal, false);
        socket.close();
        break;
      case 'error':
        this.onFrameError(step.error);
        socket.destroy();
        break;
    }
  }

  onFrameError(error: FrameError): void {
    this.#cause = { reason: `it sent bytes that are not a frame (${error.code})` };
    const { code, reason } = error;
    this.#context.metrics.badFrames += 1;
    this.#context.log({ type: 'BadFrame', from: 'peer', address: this.#address, code, reason });
  }

  onDrained(): void {
    if (this.#queue.length > 0) this.flush();
  }

  onClosed(error: string): void {
    const wasOpen = this.#isOpen;
    this.#socket = null;
    this.#introduction = null;
    this.#isOpen = false;
    this.#silence.reset();
    this.#cancel?.();
    this.#cancel = null;

    // If `discard` closed the connection, keep the queue. Its messages were added after that call,
    // and are meant for the next connection.
    if (this.#cause !== DISCARDED) this.#queue.clear();
    const cause = this.#cause ?? (error === '' ? CLOSED : { reason: error, code: error });
    this.#cause = null;
    if (this.#isStopped) return;

    // A refused reconnection means that the process has ended, so an election can start early. A
    // host that vanishes refuses nothing, and the election timeout applies.
    const isDown = this.#isSuspect && error === 'ECONNREFUSED';
    if (isDown) this.#context.down(this.id);
    this.#isSuspect = wasOpen || (this.#isSuspect && !isDown);
    if (wasOpen) {
      const address = this.#address;
      this.#context.log({ type: 'PeerDisconnected', id: this.id, address, reason: cause.reason });
      if (this.#age >= MIN_LIFETIME_MS || cause === DISCARDED) this.#pause = IMMEDIATE_MS;
      this.#retryLater();
    } else if (cause.isRedial) this.#retryLater();
    else this.#onFailed(cause);
  }

  /** Tries the next address at once. When all have failed, reports the problem and backs off. */
  #onFailed({ reason, code }: CloseCause): void {
    this.#failed.add(this.#address);
    const known = this.#known;
    if (known.some((one) => !this.#failed.has(one))) {
      this.#retryLater(IMMEDIATE_MS);
      return;
    }
    const host = parseAddress(this.#address)?.host ?? '';
    const why = this.refusal === null && code !== undefined ? describeFailure(code, host) : reason;
    this.#setProblem(`member ${this.id} cannot be reached at ${known.join(' or ')}: ${why}`);
    if (this.refusal !== null) this.#pause = MAX_PAUSE_MS;
    this.#retryLater();
  }

  /** Raises the problem for this peer, or clears it if `message` is null. */
  #setProblem(message: string | null): void {
    const { problems } = this.#context;
    const subject = String(this.id);
    this.#isUnreachable = message !== null;
    // Refusals were already logged as PeerRefused.
    const isRefused = this.refusal !== null;
    for (const code of ['PEER_UNREACHABLE', 'PEER_REFUSED'] as const) {
      const matches = message !== null && isRefused === (code === 'PEER_REFUSED');
      if (matches) problems.raise(code, subject, message);
      else problems.clear(code, subject);
    }
  }

  #onAccepted(socket: FrameSocket, peer: Handshake): void {
    const refusal = this.#context.refusalFor(peer);
    if (refusal !== null) {
      this.#refuse(socket, refusal);
      return;
    }

    const logged = this.#known[0] ?? '';
    if (this.#address !== logged && !this.#failed.has(logged)) {
      // The peer has returned during this attempt. Only another failure at the address in the log
      // shows that it has moved.
      this.#pause = IMMEDIATE_MS;
      this.#fail(SUPERSEDED);
      return;
    }

    this.#cancel?.();
    this.#cancel = null;
    this.#introduction = null;
    this.#isOpen = true;
    this.handshakeTime = this.#age;
    this.refusal = null;
    this.#staleAddress = this.#failed.has(logged) ? logged : '';

    this.#setProblem(null);
    this.#context.log({ type: 'PeerConnected', id: this.id, address: this.#address });
    socket.send(encodePeer(this.#context.about(this.id)));
    this.#flushLater();
    this.#context.opened();
  }

  #flushLater(): void {
    if (this.#isFlushing || !this.#isOpen) return;
    this.#isFlushing = true;
    this.#context.socketContext.turn.flushLater(this);
  }

  #refuse(socket: FrameSocket, refusal: PeerRefusal): void {
    this.refusal = refusal;
    this.#cause = { reason: refusal.sentence };
    this.#context.refused(this.id, this.#address, 'us', refusal, false);
    socket.close(encodeRefusal(refusal));
  }

  /** `proven` is true if the sender is authenticated as this peer. */
  #onRefused(refusal: PeerRefusal, proven: boolean): void {
    this.refusal = refusal;
    this.#cause = { reason: refusal.sentence };
    this.#context.refused(this.id, this.#address, 'them', refusal, proven);
  }

  /**
   * Whether the peer has stopped reading. A pending socket write alone does not show that, since it
   * completes only when the kernel has accepted all its frames.
   */
  #isStalled(): boolean {
    const { clock, limits } = this.#context;
    return (
      (this.#socket?.stalledFor ?? 0) > limits.stall && clock.now() - this.#readAt > limits.stall
    );
  }

  #fail(cause: CloseCause): void {
    this.#cause = cause;
    this.#queue.clear();
    this.#socket?.destroy();
  }

  /**
   * Schedules the next attempt. The delay doubles after each failure and has jitter, so that
   * members that lost the same peer do not reconnect simultaneously.
   */
  #retryLater(shortly = 0): void {
    if (this.#isStopped) return;
    const pause = shortly || this.#pause * (0.5 + Math.random());
    if (shortly === 0) {
      this.#pause = Math.min(Math.max(this.#pause * 2, FIRST_PAUSE_MS), MAX_PAUSE_MS);
    }
    this.#cancel = this.#context.clock.after(pause, () => {
      this.#cancel = null;
      this.connect();
    });
  }
}

function isProofOfReading({ type }: MemberMessage): boolean {
  return type === 'AppendEntriesReply' || type === 'InstallSnapshotReply' || type === 'Receipt';
}
