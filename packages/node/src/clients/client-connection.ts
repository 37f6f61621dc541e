/**
 * One client connection (docs/reference/wire-protocol.md): a hello, then watches and pipelined
 * requests within the client's credits. Each request gets one reply, in any order. Open requests,
 * watches and unread bytes are limited, so a slow or faulty client does not affect others.
 */
import type { Socket } from 'node:net';
import { CodecError, encode } from '../../../codec/src/index.ts';
import {
  type ClientRefusalCode,
  type ClientReply,
  ClientWatches,
  type ReadMode,
  refusalMessage,
} from '../../../replica/src/index.ts';
import {
  type ClientFrame,
  encodeClient,
  FLOW_OFFER,
  FRAME_KIND,
  type Frame,
  type FrameError,
  HEADER_BYTES,
  type Hello,
  MAX_PAYLOAD_BYTES,
  type Part,
  PartDecoder,
  type ReplyKind,
  type RequestFrame,
  readClientFrame,
  replyKindOf,
  WIRE_VERSION,
} from '../../../wire/src/index.ts';
import { operationsOf } from '../driver/callers.ts';
import type { Asker } from '../driver/driver.ts';
import { FrameSocket, type SocketOwner } from '../net/frame-socket.ts';
import type { Cancel } from '../runtime/clock.ts';
import { VERSION } from '../runtime/version.ts';
import { isAllowed } from '../settings/client-roles.ts';
import type { ClientRole } from '../settings/options.ts';
import { BackupStream } from './backup-stream.ts';
import { ClientOutput } from './client-output.ts';
import type { ClientContext } from './clients.ts';
import { WriteForwarding } from './write-forwarding.ts';

const TOO_LARGE = `its result is larger than the ${MAX_PAYLOAD_BYTES / 2 ** 20} MiB of a reply`;
export const TOO_MANY_CONNECTIONS = 'too many connections';
/** Concurrent backup requests are normal, so this refusal is not reported as a health problem. */
const OTHER_BACKUP = 'This member is sending another backup; retry later, or ask another member.';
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

interface OpenRequest {
  readonly type: RequestFrame['request']['type'];
  readonly kind: ReplyKind;
  /**
   * The request if it is a query, or else null. A query has to run again if its answer does not fit
   * into the memory for replies.
   */
  readonly query: Extract<RequestFrame['request'], { type: 'Query' }> | null;
}

export class ClientConnection implements SocketOwner, Asker {
  readonly output: ClientOutput;
  readonly #context: ClientContext;
  readonly #socket: FrameSocket;
  #parts: PartDecoder | null = null;
  readonly #cancelHello: Cancel;
  readonly #open = new Map<number, OpenRequest>();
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
    this.#watches = new ClientWatches(
      context.replica(),
      {
        event: (requestId, index, value) => this.#sendEvent(requestId, index, value),
        reply: (requestId, reply) => this.#endWatch(requestId, reply),
      },
      context.senderOf === undefined ? limits.maxWatches : MAX_LIVE_QUERIES,
    );
    this.output = new ClientOutput(context, this.#socket, this.#watches, () =>
      this.#disconnectSlow(),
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
    this.output.flush();
    this.#socket.close(encodeClient({ type: 'goodbye', code, reason }));
  }

  /** Sends an encoded frame that goes to all clients. */
  sendEncoded(frame: Uint8Array): void {
    if (!this.#socket.isClosing) this.output.send(frame);
  }

  answered(requestId: number, reply: ClientReply): void {
    const open = this.#open.get(requestId);
    if (open === undefined || this.#socket.isClosing) return;
    const frame = this.#encodeReply(requestId, reply, open.type);
    if (open.query !== null && !this.output.admitsAnswer(frame.length)) {
      this.#context.ask(open.query, this, requestId);
      return;
    }
    this.#open.delete(requestId);
    if (open.type === 'Backup') this.output.send(frame);
    else this.output.reply(frame, reply, open.kind);
    if (this.#isDraining) this.#endIfDrained();
  }

  // --- socket events

  onBytes(count: number): void {
    this.output.flow.onBytes(count);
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
    this.output.check();
    this.#backup?.sendNext();
  }

  onClosed(error: string): void {
    this.#cancelHello();
    this.output.onClosed();
    this.#watches.close();
    if (this.#open.size > 0) this.#context.resumeReads();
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
          this.output.flow.agree();
        else this.#watches.cancel(message.requestId);
        break;
      case 'receipt':
      case 'part':
        if (!this.output.flow.isAgreed)
          this.#refuse(
            'BAD_FRAME',
            `the client sent a ${message.type} frame before it had offered flow control`,
          );
        else if (message.type === 'part') this.#onPart(message);
        else this.output.onReceipt(message.bytes);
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
      this.#refuse(
        'VERSION',
        `this member speaks version ${WIRE_VERSION} of the client protocol, not ${hello.version}: upgrade whichever of the client and the member is older`,
      );
      return;
    }
    if (hello.clusterId !== '' && hello.clusterId !== clusterId) {
      this.#refuse(
        'WRONG_CLUSTER',
        `this is cluster "${clusterId}", not "${hello.clusterId}": check the address. If a restore has renamed the cluster, connect again with its new name`,
      );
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

  get token(): string {
    return this.#token;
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
      const kind = this.#context.senderOf === undefined ? 'other' : replyKindOf(request);
      const query = request.type === 'Query' ? request : null;
      this.#open.set(requestId, { type: request.type, kind, query });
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
    const { clusterId, id, machineIdentity, limits, clock } = this.#context;
    if (!this.#context.beginBackup()) {
      this.#reply(requestId, { ...this.#refused('OVERLOADED'), reason: OTHER_BACKUP });
      return;
    }

    this.#open.set(requestId, { type: 'Backup', kind: 'other', query: null });
    this.#backup = new BackupStream({
      from: { clusterId, member: id, version: VERSION, machineIdentity },
      requestId,
      clock,
      stall: limits.stall,
      stalledFor: () => this.output.stalledFor,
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

  #sendEvent(requestId: number, index: number, value: unknown): ClientRefusalCode | null {
    if (requestId !== this.#beginning || value !== null)
      return this.output.event(requestId, index, value);
    this.#send({ type: 'event', requestId, index, value });
    return null;
  }

  #endWatch(requestId: number, reply: ClientReply): void {
    this.output.endWatch(requestId, encodeClient(this.#frameOf(requestId, reply)));
    if (this.#isDraining) this.#endIfDrained();
  }

  #refused(code: ClientRefusalCode): Extract<ClientReply, { type: 'Refused' }> {
    return { type: 'Refused', code, leader: this.#context.leader() };
  }

  // --- replies

  #reply(requestId: number, reply: ClientReply): void {
    this.output.reply(this.#encodeReply(requestId, reply), reply, 'other');
  }

  #encodeReply(requestId: number, reply: ClientReply, type?: OpenRequest['type']): Uint8Array {
    return (
      encodeOrNull(this.#frameOf(requestId, reply)) ??
      encodeClient(this.#frameOf(requestId, this.#unsendable(reply, type)))
    );
  }

  /** Replaces a reply whose result cannot be encoded, or is too large for a frame. */
  #unsendable(reply: ClientReply, type = 'Query'): ClientReply {
    if (type === 'Query' || type === 'Backup') {
      const reason = `The query was answered, but ${TOO_LARGE}, or holds a value that cannot be encoded. Query less data at a time, or correct the value that the query returns.`;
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
    if (code === 'OVERLOADED' && reply.reason !== OTHER_BACKUP)
      this.#context.metrics.refusedRequests += 1;
    // If something prevents an election, retrying does not help, so the reason names it.
    const isLeaderless =
      code === 'NO_LEADER' || code === 'NOT_LEADER' || (code === 'NOT_READY' && reply.leader === 0);
    const obstacle = isLeaderless ? this.#context.whyNoLeader() : null;
    const reason = obstacle ?? reply.reason ?? refusalMessage(code);
    return { type: 'reply', requestId, reply, reason, leaderAddress };
  }

  #send(frame: ClientFrame): void {
    this.output.send(encodeClient(frame));
  }

  #disconnectSlow(): void {
    if (this.#socket.isClosing) return;
    this.#context.onCutOff(this.#socket.remoteHost);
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
