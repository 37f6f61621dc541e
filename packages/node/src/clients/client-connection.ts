/**
 * One client connection (docs/reference/wire-protocol.md): a hello, then watches and pipelined
 * requests within the client's credits. Each request gets one reply, in any order. Open requests,
 * watches and unread bytes are limited, so a slow or faulty client is disconnected without
 * affecting others.
 */
import type { Socket } from 'node:net';
import { CodecError, encode } from 'seedraft/codec';
import {
  type ClientRefusalCode,
  type ClientReply,
  ClientWatches,
  type ReadMode,
  refusalMessage,
} from 'seedraft/replica';
import {
  bytePort,
  type ClientFrame,
  encodeClient,
  FLOW_OFFER,
  Flow,
  FRAME_KIND,
  type Frame,
  type FrameError,
  HEADER_BYTES,
  type Hello,
  type Lane,
  laneOf,
  MAX_PAYLOAD_BYTES,
  type Part,
  PartDecoder,
  type RequestFrame,
  readClientFrame,
  WIRE_VERSION,
} from 'seedraft/wire';
import { operationsOf } from '../driver/callers.ts';
import type { Asker } from '../driver/driver.ts';
import { FrameSocket, type SocketOwner } from '../net/frame-socket.ts';
import type { Cancel } from '../runtime/clock.ts';
import { VERSION } from '../runtime/version.ts';
import { isAllowed } from '../settings/client-roles.ts';
import type { ClientRole } from '../settings/options.ts';
import { BackupStream } from './backup-stream.ts';
import type { ClientContext } from './clients.ts';
import { WriteForwarding } from './write-forwarding.ts';

const TOO_LARGE = `its result is larger than the ${MAX_PAYLOAD_BYTES / 2 ** 20} MiB of a reply`;
export const TOO_MANY_CONNECTIONS = 'too many connections';
const NO_TOKEN =
  'This member requires a token, and none was given. Set SEEDRAFT_TOKEN for a command, or the option `token` in a program.';

/** Above the limit for the whole member, whose refusal is final, while clients retry this one. */
const MAX_LIVE_QUERIES = 65_536;

const WRITES: readonly RequestFrame['request']['type'][] = [
  'OpenSession',
  'CloseSession',
  'Command',
  'Batch',
];

export class ClientConnection implements SocketOwner, Asker {
  readonly #context: ClientContext;
  readonly #socket: FrameSocket;
  readonly #flow: Flow<Uint8Array>;
  #parts: PartDecoder | null = null;
  /**
   * Cancels the timer that checks for a stalled client while frames are queued. A timer is needed
   * because a client that stops reading triggers no event.
   */
  #cancelCheck: Cancel | null = null;
  readonly #cancelHello: Cancel;
  readonly #open = new Map<number, RequestFrame['request']['type']>();
  readonly #watches: ClientWatches;
  /**
   * The id of the watch that is starting. Its first event returns a flow-control credit to the
   * client, so that event must not be delayed.
   */
  #beginning = 0;
  #backup: BackupStream | null = null;
  #role: ClientRole | 'none' = 'none';
  #token = '';
  #name = '';
  #isEstablished = false;
  #isDraining = false;
  readonly #forwarding = new WriteForwarding();
  #reason = '';

  constructor(socket: Socket, context: ClientContext) {
    const { limits, socketContext, clock } = context;
    this.#context = context;
    this.#socket = new FrameSocket(socket, this, socketContext);
    this.#flow = new Flow(
      bytePort(
        () => clock.now(),
        (frame) => this.#socket.send(frame),
      ),
    );
    this.#watches = new ClientWatches(
      context.replica(),
      {
        event: (requestId, index, value) => this.#sendEvent(requestId, index, value),
        reply: (requestId, reply) => this.#endWatch(requestId, reply),
      },
      context.senderOf === undefined ? limits.maxWatches : MAX_LIVE_QUERIES,
    );
    this.#cancelHello = clock.after(limits.handshake, () => {
      this.#refuse('BAD_FRAME', 'the client sent no hello in time');
    });
  }

  /** Refuses new requests, and closes the connection when none is open. */
  drain(): void {
    this.#isDraining = true;
    this.#endIfDrained();
  }

  /** Looks up the client's role again after the tokens were replaced. */
  reauthorize(): void {
    this.#role = this.#context.credentials.roleOf(this.#token);
    if (this.#role === 'none') this.goodbye('UNAUTHORIZED', refusalMessage('UNAUTHORIZED'));
  }

  /** Sends the last frame. The outcome of open requests is then unknown. */
  goodbye(code: string, reason: string): void {
    this.#reason = reason;
    this.#flow.flush();
    this.#socket.close(encodeClient({ type: 'goodbye', code, reason }));
  }

  /** Sends an encoded frame that goes to all clients. */
  sendEncoded(frame: Uint8Array): void {
    if (!this.#socket.isClosing) this.#deliver(frame, null);
  }

  answered(requestId: number, reply: ClientReply): void {
    const type = this.#open.get(requestId);
    if (type === undefined || this.#socket.isClosing) return;
    this.#open.delete(requestId);
    this.#reply(requestId, reply, type);
    if (this.#isDraining) this.#endIfDrained();
  }

  // --- socket events

  onBytes(count: number): void {
    this.#flow.onBytes(count);
  }

  onFrame(frame: Frame): void {
    if (
      !this.#isEstablished &&
      frame.kind !== FRAME_KIND.hello &&
      frame.kind !== FRAME_KIND.goodbye
    ) {
      this.#refuse('BAD_FRAME', 'the first frame of a client must be a hello');
      return;
    }
    const read = readClientFrame(frame);
    if (!read.ok) this.onFrameError(read);
    else this.#onMessage(read.message);
  }

  onFrameError({ code, reason }: FrameError): void {
    this.#context.metrics.badFrames += 1;
    const address = this.#socket.remoteAddress;
    this.#context.log({ type: 'BadFrame', from: 'client', address, code, reason });
    this.goodbye(code === 'BAD_VERSION' ? 'VERSION' : 'BAD_FRAME', reason);
  }

  onDrained(): void {
    this.#backup?.sendNext();
  }

  onClosed(error: string): void {
    this.#cancelHello();
    this.#cancelCheck?.();
    this.#watches.close();
    this.#open.clear();
    this.#backup?.end();
    this.#context.closed(this);
    if (!this.#isEstablished) return;
    const address = this.#socket.remoteAddress;
    const reason = this.#reason || error || 'it closed the connection';
    this.#context.log({ type: 'ClientDisconnected', client: this.#name, address, reason });
  }

  #onMessage(message: ClientFrame): void {
    switch (message.type) {
      case 'request':
        this.#onRequest(message);
        break;
      case 'cancel':
        if (message.requestId === FLOW_OFFER.requestId && !this.#watches.has(message.requestId))
          this.#flow.agree();
        else this.#watches.cancel(message.requestId);
        break;
      case 'receipt':
      case 'part':
        if (!this.#flow.isAgreed)
          this.#refuse('BAD_FRAME', `a ${message.type} came before the offer`);
        else if (message.type === 'part') this.#onPart(message);
        else {
          this.#flow.onReceipt(message.bytes);
          this.#checkReader();
        }
        break;
      case 'hello':
        if (this.#isEstablished) this.#refuse('BAD_FRAME', 'the client sent a second hello');
        else this.#onHello(message);
        break;
      case 'goodbye':
        this.#reason = 'it said goodbye';
        this.#socket.close();
        break;
      default:
        this.#refuse('BAD_FRAME', `a client may not send ${message.type}`);
    }
  }

  #onPart(part: Part): void {
    this.#parts ??= new PartDecoder(this.#context.limits.maxClientFrame);
    const joined = this.#parts.push(part);
    if (!joined.ok) this.onFrameError(joined);
    else for (const frame of joined.frames) if (!this.#socket.isClosing) this.onFrame(frame);
  }

  #onHello(hello: Hello): void {
    const { clusterId, id, limits, credentials, log } = this.#context;
    if (hello.version !== WIRE_VERSION) {
      this.#refuse('VERSION', `this member speaks version ${WIRE_VERSION}, not ${hello.version}`);
      return;
    }
    if (hello.clusterId !== '' && hello.clusterId !== clusterId) {
      this.#refuse('WRONG_CLUSTER', `this is cluster "${clusterId}", not "${hello.clusterId}"`);
      return;
    }
    const role = credentials.roleOf(hello.token);
    if (role === 'none') {
      this.#refuse('UNAUTHORIZED', hello.token === '' ? NO_TOKEN : refusalMessage('UNAUTHORIZED'));
      return;
    }
    if (!this.#context.admit(hello.client)) {
      this.#refuse('OVERLOADED', TOO_MANY_CONNECTIONS);
      return;
    }

    this.#role = role;
    this.#token = hello.token;
    this.#name = copyPrefix(hello.client, 128);
    this.#isEstablished = true;
    this.#socket.trust(limits.maxClientFrame);
    this.#cancelHello();
    this.#context.onEstablished(this);

    const leader = this.#context.leader();
    const leaderAddress = this.#context.clientAddressOf(leader);
    const { credits } = limits;
    const version = WIRE_VERSION;
    this.#send({ type: 'welcome', version, clusterId, id, leader, leaderAddress, credits });
    log({ type: 'ClientConnected', client: this.#name, address: this.#socket.remoteAddress });
  }

  // --- requests

  #onRequest({ requestId, request }: RequestFrame): void {
    if (this.#open.has(requestId) || this.#watches.has(requestId)) {
      this.#refuse('BAD_FRAME', `request ${requestId} is already open`);
      return;
    }
    const refusal = this.#refusalOf(request);
    if (refusal !== null) {
      this.#reply(requestId, this.#refused(refusal));
      return;
    }

    if (request.type === 'Status') this.#replyLocally(requestId, this.#context.status());
    else if (request.type === 'Entries')
      this.#replyLocally(requestId, this.#context.entries(request));
    else if (request.type === 'Watch') this.#beginWatch(requestId, request.query);
    else if (request.type === 'Backup') this.#beginBackup(requestId, request.mode);
    else if (this.#mustRedirect(request.type)) {
      this.#reply(requestId, this.#refused('NOT_LEADER'));
    } else {
      this.#open.set(requestId, request.type);
      this.#context.ask(request, this, requestId);
    }
  }

  /** Whether to redirect a write to the leader instead of forwarding it. */
  #mustRedirect(type: RequestFrame['request']['type']): boolean {
    const { id, clock } = this.#context;
    const leader = this.#context.leader();
    if (leader === 0 || leader === id || !WRITES.includes(type)) return false;
    return !this.#forwarding.shouldForward(clock.now(), leader) || !this.#context.isLeaderAlive();
  }

  #refusalOf(request: RequestFrame['request']): ClientRefusalCode | null {
    if (this.#role === 'none' || !isAllowed(this.#role, request.type)) return 'UNAUTHORIZED';
    if (!this.#maySend(request)) return 'UNAUTHORIZED';
    if (this.#isDraining) return 'NOT_READY';
    return this.#open.size >= this.#context.limits.credits ? 'OVERLOADED' : null;
  }

  /** Not even an admin may name a caller, or send the result of an effect. */
  #maySend(request: RequestFrame['request']): boolean {
    const { senderOf } = this.#context;
    if (senderOf === undefined) return true;
    return operationsOf(request).every((operation) => {
      const sender = senderOf(operation);
      return sender === 'client' || (sender === 'admin' && this.#role === 'admin');
    });
  }

  /** Replies with this member's local data, without going through the replica. */
  #replyLocally(requestId: number, value: unknown): void {
    this.#reply(requestId, { type: 'Ok', index: this.#context.replica().appliedIndex, value });
  }

  #beginWatch(requestId: number, query: unknown): void {
    this.#beginning = requestId;
    this.#watches.begin(requestId, query);
    this.#beginning = 0;
  }

  #beginBackup(requestId: number, mode: ReadMode): void {
    const { clusterId, id, limits, clock } = this.#context;
    if (!this.#context.beginBackup()) {
      this.#reply(requestId, this.#refused('OVERLOADED'));
      return;
    }

    this.#open.set(requestId, 'Backup');
    this.#backup = new BackupStream({
      from: { clusterId, member: id, version: VERSION },
      requestId,
      clock,
      stall: limits.stall,
      stalledFor: () => this.#stalledFor(),
      send: (frame) => this.#send(frame),
      reply: (reply) => this.answered(requestId, reply),
      disconnect: () => this.#disconnectSlow(),
      ended: () => {
        this.#backup = null;
        this.#context.endBackup();
      },
    });
    this.#context.ask({ type: 'Capture', mode }, this.#backup, requestId);
  }

  /**
   * Sends a watch event, or returns why it cannot be sent. Runs while an entry is applied, so it
   * must not throw.
   */
  #sendEvent(requestId: number, index: number, value: unknown): ClientRefusalCode | null {
    if (this.#socket.isClosing) return null;
    if (this.#backlog() > this.#context.limits.clientQueueBytes / 2) return 'WATCH_LOST';
    const frame = encodeOrNull({ type: 'event', requestId, index, value });
    if (frame === null) return 'MACHINE_ERROR';
    this.#deliver(frame, laneOf(frame.length, requestId !== this.#beginning || value !== null));
    return null;
  }

  #endWatch(requestId: number, reply: ClientReply): void {
    const frame = encodeClient(this.#frameOf(requestId, reply));
    this.#deliver(frame, laneOf(frame.length, true));
    if (this.#isDraining) this.#endIfDrained();
  }

  #refused(code: ClientRefusalCode): ClientReply {
    return { type: 'Refused', code, leader: this.#context.leader() };
  }

  // --- replies

  #reply(requestId: number, reply: ClientReply, type?: RequestFrame['request']['type']): void {
    const frame =
      encodeOrNull(this.#frameOf(requestId, reply)) ??
      encodeClient(this.#frameOf(requestId, this.#unsendable(reply, type)));
    this.#deliver(frame, type === 'Backup' ? null : laneOf(frame.length, false));
  }

  /** Replaces a reply whose result cannot be encoded, or is too large for a frame. */
  #unsendable(reply: ClientReply, type = 'Query'): ClientReply {
    if (type === 'Query' || type === 'Backup') {
      const reason = `The query was answered, but ${TOO_LARGE}, or holds a value that cannot be encoded. Ask for it in parts.`;
      return { type: 'Refused', code: 'MACHINE_ERROR', leader: this.#context.leader(), reason };
    }
    const { definition } = this.#context;
    if (definition === undefined || reply.type !== 'Ok') return unknownOutcome(reply);
    const failure = definition.unsendable(TOO_LARGE);
    if (type !== 'Batch') return { ...reply, value: failure };

    let left = MAX_PAYLOAD_BYTES / 2;
    const value = (reply.value as unknown[]).map((result) => {
      const { length } = encode(result);
      if (length > left) return failure;
      left -= length;
      return result;
    });
    return { ...reply, value };
  }

  #frameOf(requestId: number, reply: ClientReply): ClientFrame {
    if (reply.type !== 'Refused') {
      return { type: 'reply', requestId, reply, reason: '', leaderAddress: '' };
    }

    const leaderAddress = this.#context.clientAddressOf(reply.leader);
    const { code } = reply;
    // If something prevents an election, retrying does not help, so the reason names it.
    const isLeaderless =
      code === 'NO_LEADER' || code === 'NOT_LEADER' || (code === 'NOT_READY' && reply.leader === 0);
    const obstacle = isLeaderless ? this.#context.whyNoLeader() : null;
    const reason = obstacle ?? reply.reason ?? refusalMessage(code);
    return { type: 'reply', requestId, reply, reason, leaderAddress };
  }

  #send(frame: ClientFrame): void {
    this.#deliver(encodeClient(frame), null);
  }

  #deliver(frame: Uint8Array, lane: Lane | null): void {
    this.#flow.send(frame, frame.length, lane);
    this.#checkReader();
  }

  /** The bytes that this member holds for the client. */
  #backlog(): number {
    return this.#flow.backlog + this.#socket.backlog;
  }

  /**
   * For how many ms the client has not read, or Infinity if it sends no receipts. If its receipts
   * are up to date, the socket decides, since a client could acknowledge bytes that it never read.
   */
  #stalledFor(): number {
    if (!this.#flow.isAgreed) return Infinity;
    return this.#flow.isOwedReceipt ? this.#flow.stalledFor : this.#socket.stalledFor;
  }

  /**
   * Disconnects a client that has stopped reading. The client's receipts show that more reliably
   * than the socket does, since the kernel accepts bytes in bursts.
   */
  #checkReader(): void {
    const backlog = this.#backlog();
    if (backlog === 0) return;
    const { clientQueueBytes, stall } = this.#context.limits;
    const isHeldUp = this.#flow.backlog > 0 || this.#socket.stalledFor > stall;
    const isStalled = isHeldUp && this.#stalledFor() > stall;
    if (backlog > clientQueueBytes || isStalled) this.#disconnectSlow();
    else if (this.#flow.backlog > 0 && !this.#socket.isClosing) {
      this.#cancelCheck ??= this.#context.clock.after(Math.ceil(stall / 4), () => {
        this.#cancelCheck = null;
        this.#checkReader();
      });
    }
  }

  #disconnectSlow(): void {
    if (this.#socket.isClosing) return;
    this.#context.metrics.slowClients += 1;
    this.#reason = 'the client does not read its replies, or its link is too slow for them';
    this.#socket.destroy();
  }

  #refuse(code: string, reason: string): void {
    const address = this.#socket.remoteAddress;
    this.#context.log({ type: 'ConnectionRefused', from: 'client', address, reason });
    this.goodbye(code, reason);
  }

  #endIfDrained(): void {
    if (this.#open.size > 0 || this.#socket.isClosing) return;
    this.goodbye('STOPPING', 'this member is stopping; ask another one');
  }
}

/** Copies the first characters; a slice would keep the whole text in memory. */
function copyPrefix(text: string, length: number): string {
  return Buffer.from(text.slice(0, length)).toString();
}

/**
 * The reply to a command that was applied but whose result cannot be sent. It must not be a
 * refusal, which would mean that the command had no effect.
 */
function unknownOutcome(reply: ClientReply): ClientReply {
  return { type: 'Unknown', index: reply.type === 'Refused' ? 0 : reply.index, term: 0 };
}

/** Encodes a frame. Returns null if it is too large or holds a value that cannot be encoded. */
function encodeOrNull(frame: ClientFrame): Uint8Array | null {
  try {
    const bytes = encodeClient(frame);
    return bytes.length - HEADER_BYTES > MAX_PAYLOAD_BYTES ? null : bytes;
  } catch (thrown) {
    if (thrown instanceof CodecError) return null;
    throw thrown;
  }
}
