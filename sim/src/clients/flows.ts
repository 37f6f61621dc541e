/**
 * Runs the production flow control at both ends of a simulated connection, in runs with limited
 * bandwidth. Messages stay objects, tagged with their encoded size. If a message is split, its last
 * part carries the object, and the earlier parts are placeholders with only a size.
 */

import { CodecError } from '../../../packages/codec/src/index.ts';
import {
  type ClientFrame,
  encodeClient,
  Flow,
  type Lane,
  type RequestFrame,
  replyKindOf,
  SendQueue,
} from '../../../packages/wire/src/index.ts';
import type { Network } from '../engine/network.ts';
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Connection, FlowFrame, Submission, Submitted } from './connection.ts';
import { replyFrame } from './frame-codec.ts';

type Message = Submission | Submitted;

/** The header bytes of a `part` frame. */
const PART_HEADER =
  encodeClient({ type: 'part', lane: 0, bytes: new Uint8Array(256) }).length - 256;
/**
 * The size in bytes that is assumed for a message that cannot be encoded: a connection reset, or a
 * malformed request.
 */
const UNFRAMED = 40;

/**
 * Reads are deferred once a connection has this many bytes of unsent replies. A real member's limit
 * is far higher.
 */
const ROOM = 16 * 1024;

interface QueuedEvent {
  readonly submission: Submission;
  readonly value: unknown;
  readonly size: number;
}

export function hasBandwidth({ network, faults }: Plan): boolean {
  const limits = ({ parameters }: Plan['faults'][number]) => parameters.bandwidth !== undefined;
  return network.bandwidth !== undefined || faults.some(limits);
}

/** Returns how many bytes a message takes on the network. */
export function sizeOf(message: Message): number {
  if (message.size !== undefined) return message.size;
  try {
    const frame = frameOf(message);
    return frame === null ? UNFRAMED : encodeClient(frame).length;
  } catch (thrown) {
    if (thrown instanceof CodecError) return UNFRAMED;
    throw thrown;
  }
}

function frameOf(message: Message): ClientFrame | null {
  if ('submission' in message) {
    const { submission, reply } = message;
    if (reply.type === 'reset' || reply.type === 'part') return null;
    const isReply = reply.type === 'Ok' || reply.type === 'Refused' || reply.type === 'Unknown';
    return isReply ? replyFrame(submission.requestId, reply) : reply;
  }
  const { requestId, request, isMalformed } = message;
  if (isMalformed === true || request.type === 'part') return null;
  const isFrame =
    request.type === 'hello' || request.type === 'cancel' || request.type === 'receipt';
  return isFrame ? request : { type: 'request', requestId, request };
}

/** One end of a connection. */
class End<M extends Message> {
  readonly flow: Flow<M>;
  /** How many bytes of the partly received message have been counted so far. */
  #counted = 0;

  constructor(now: () => number, send: (message: M) => void, wrap: (frame: FlowFrame) => M) {
    const write = (message: M, size = sizeOf(message)): number => {
      message.size = size;
      send(message);
      return size;
    };
    this.flow = new Flow<M>({
      now,
      write: (message) => void write(message),
      writePart: (message, _lane, from, to) =>
        write(to === message.size ? message : wrap({ type: 'part' }), PART_HEADER + to - from),
      writeReceipt: (bytes) => write(wrap({ type: 'receipt', bytes })),
    });
  }

  /** Passes a message to flow control for sending, and returns its size in bytes. */
  send(message: M, lane: (size: number) => Lane | null): number {
    const size = sizeOf(message);
    message.size = size;
    this.flow.send(message, size, lane(size));
    return size;
  }

  /** Notes that the first `bytes` of a message have arrived, and returns how many are new. */
  onPart(bytes: number): number {
    const count = Math.max(0, bytes - this.#counted);
    this.#counted += count;
    this.flow.onBytes(count);
    return count;
  }

  /** Like `onPart`, for a whole message. */
  onMessage(message: Message): number {
    const count = this.onPart(sizeOf(message));
    this.#counted = 0;
    const frame = 'submission' in message ? message.reply : message.request;
    if (frame.type === 'receipt') this.flow.onReceipt(frame.bytes);
    return count;
  }
}

export class Flows {
  readonly client: End<Submission>;
  readonly member: End<Submitted>;
  readonly #connection: Connection;
  /** Null until the member has accepted the connection. */
  #queue: SendQueue<Submitted, QueuedEvent> | null = null;

  constructor(
    world: { readonly now: Micros; readonly network: Network },
    client: number,
    connection: Connection,
  ) {
    const { network } = world;
    this.#connection = connection;
    const now = (): number => Math.floor(world.now / 1000);
    const submitting = (request: FlowFrame): Submission => {
      return {
        client,
        operation: null,
        attempt: 0,
        request,
        connection,
        requestId: 0,
        isDuplicated: false,
      };
    };
    this.client = new End(
      now,
      (submission) => network.sendRequest(client, connection.member, submission),
      submitting,
    );
    this.member = new End<Submitted>(
      now,
      (submitted) => network.sendReply(connection.member, client, submitted),
      (reply) => ({ submission: submitting(reply), reply }),
    );
  }

  get room(): number {
    return ROOM - (this.#queue?.replyBytes ?? 0);
  }

  /** The member notices a broken connection only while it waits for that connection to drain. */
  get isClosed(): boolean {
    return this.room <= 0 && this.#connection.isBroken;
  }

  get isFull(): boolean {
    return this.room <= 0 && !this.#connection.isBroken;
  }

  accept(hasTables: boolean, currentIndex: (requestId: number) => number): void {
    this.#queue ??= new SendQueue<Submitted, QueuedEvent>(
      this.member.flow,
      {
        sizeOf: (message) => (message.size ??= sizeOf(message)),
        eventFrame: (requestId, index, { submission, value }) => ({
          submission,
          reply: { type: 'event', requestId, index, value },
        }),
        currentIndex,
      },
      hasTables,
    );
  }

  /** Notes that a message has reached the member. */
  onSubmission(submission: Submission): void {
    this.member.onMessage(submission);
    if (submission.request.type === 'receipt') this.#queue?.advance();
  }

  /** Sends a reply or event to the client, through the same `SendQueue` that real members use. */
  reply(submitted: Submitted): void {
    const { submission, reply } = submitted;
    const { request, requestId, isMalformed } = submission;
    if (reply.type === 'event' && reply.value !== null) {
      const event = { submission, value: reply.value, size: sizeOf(submitted) };
      this.#queue!.event(requestId, reply.index, event);
    } else if (reply.type !== 'Ok' && reply.type !== 'Refused' && reply.type !== 'Unknown')
      this.member.send(submitted, () => null);
    else if (request.type === 'Watch') this.#queue!.end(requestId, submitted);
    else {
      const kind = isMalformed ? 'other' : replyKindOf(request as RequestFrame['request']);
      this.#queue!.reply(submitted, reply, kind);
    }
    if (reply.type === 'welcome') this.member.flow.agree();
  }
}
