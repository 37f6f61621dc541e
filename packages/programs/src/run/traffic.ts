/**
 * Finds the messages in what programs write to each other, so that a fault can cut one of them.
 * HTTP/1, PostgreSQL and Redis are known by their syntax. Of any other protocol, a message is what
 * one side writes at one instant.
 */
import type { MemberView, StruckMessage, TrafficCut } from '../../../../sim/src/index.ts';
import type { Connection } from '../kernel/tcp.ts';
import { otherEnd } from '../kernel/tcp-segment.ts';
import type { Session } from '../servers/sessions/session.ts';
import type { Host } from './host.ts';
import { sessionFor } from './recording/payloads.ts';
import { shortSql } from './recording/sql-text.ts';
import type { ProgramWorld } from './world.ts';

/** A fault that waits for its message. */
export interface WaitingCut extends TrafficCut {
  readonly servers: readonly MemberView[];
  /** From 0 to 1: where within the message it strikes. */
  readonly position: number;
  /** `receiver` is the end at which the message stops. */
  strike(receiver: Host, connection: Connection, message: CutMessage): void;
}

type CutMessage = Pick<StruckMessage, 'asked' | 'arrived' | 'length'>;

/** Its offsets count the bytes of its direction. */
interface Message {
  readonly at: number;
  readonly start: number;
  /** Where the body of an HTTP message begins. Null for other protocols. */
  body: number | null;
  /** As far as it is written or announced. */
  end: number;
  /** False while chunks are to follow. */
  isComplete: boolean;
}

interface Direction {
  written: number;
  latest: Message | null;
}

interface Conversation {
  readonly session: Session | null;
  readonly directions: readonly [fromClient: Direction, fromServer: Direction];
  asked: string;
}

const REQUEST_LINE = /^([A-Z]+ \S+) HTTP\/1\.[01]\r\n/;
const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
const LAST_CHUNK = /(^|\n)0\r\n\r\n$/;
const MAX_HEAD = 16_384;
const MAX_ASKED = 80;
/** A body of unknown length is cut in one of its first segments. */
const STREAMED_SEGMENTS = 4;

export class Traffic {
  readonly #world: ProgramWorld;
  /** By the number of the client's end. */
  readonly #conversations = new Map<number, Conversation>();
  /** A cut takes the next message if its own is lost to another fault. */
  readonly #waiting = new Map<WaitingCut, { counted: number; isAimed: () => boolean }>();

  constructor(world: ProgramWorld) {
    this.#world = world;
    world.tcpObservers.push((host, connection, activity) => {
      if (activity.type !== 'wrote' || connection.peer === host.id || connection.peer === 0) return;
      const { buffer, byteOffset, length } = activity.bytes;
      if (length > 0) this.#wrote(host, connection, Buffer.from(buffer, byteOffset, length));
    });
  }

  /** Returns a function that cancels the cut, unless it has struck. */
  await(cut: WaitingCut): () => void {
    this.#waiting.set(cut, { counted: 0, isAimed: () => false });
    return () => void this.#waiting.delete(cut);
  }

  #wrote(host: Host, { id, peer }: Connection, bytes: Buffer): void {
    const side = id % 2;
    const conversation = this.#conversationOf(id - side, side === 0 ? bytes : null);
    const { session, directions } = conversation;
    const direction = directions[side]!;
    const start = direction.written;
    direction.written += bytes.length;

    const statements = side === 0 ? (session?.request(bytes) ?? []).map(({ text }) => text) : [];
    const isNew = !this.#continues(direction, bytes, start);
    if (isNew) direction.latest = messageOf(bytes, start, this.#world.now);
    const other = directions[1 - side]!;
    if (other.latest?.body === null) other.latest = null;

    if (side === 0 && session === null && isNew)
      conversation.asked = REQUEST_LINE.exec(headOf(bytes))?.[1] ?? '';
    conversation.asked = statements.at(-1) ?? conversation.asked;
    // A database's greeting is no result.
    const isCounted = isNew && (session === null || (side === 1 && conversation.asked !== ''));
    const kinds = session === null ? ['request', 'response'] : ['statement', 'result'];
    const receiver = this.#world.member(peer);
    const server = side === 0 ? receiver : host;

    for (const asked of isCounted ? [conversation.asked] : statements) {
      for (const [cut, progress] of this.#waiting) {
        const { message, servers, matching = '', nth } = cut;
        if (message !== kinds[side] || !servers.includes(server) || !asked.includes(matching))
          continue;
        progress.counted += 1;
        if (progress.counted < nth || progress.isAimed()) continue;
        progress.isAimed = () => host.tcp.isWorking(id);
        this.#aim(cut, receiver, otherEnd(id), direction.latest!, asked);
      }
    }
  }

  #conversationOf(id: number, firstRequest: Buffer | null): Conversation {
    const direction = (): Direction => ({ written: 0, latest: null });
    const known = this.#conversations.get(id) ?? {
      session: firstRequest && sessionFor(firstRequest),
      directions: [direction(), direction()],
      asked: '',
    };
    this.#conversations.set(id, known);
    return known;
  }

  /** Adds a write to the latest message, if it belongs there. */
  #continues({ latest, written }: Direction, bytes: Buffer, start: number): boolean {
    // The response to HEAD announces a body that never comes.
    if (latest === null || (start === latest.body && STATUS_LINE.test(headOf(bytes)))) return false;
    const isOver =
      latest.body === null
        ? latest.at !== this.#world.now
        : latest.isComplete && start >= latest.end;
    if (isOver) return false;
    latest.end = Math.max(latest.end, written);
    latest.isComplete ||= endsChunks(bytes);
    return true;
  }

  #aim(cut: WaitingCut, receiver: Host, id: number, message: Message, asked: string): void {
    const { when, position } = cut;
    let segments = Math.floor(position * STREAMED_SEGMENTS);
    const offsetIn = (from: number, to: number): number | null => {
      const { start, body, end, isComplete } = message;
      if (when === 'before') return to > start ? start : null;
      if (when === 'after') return isComplete && to >= end ? end : null;
      const first = body !== null && (body < end || !isComplete) ? body : start + 1;
      if (!isComplete)
        return to > first && segments-- === 0 ? Math.max(first, (from + to) >>> 1) : null;
      const offset = Math.min(
        end - 1,
        Math.max(from, first + Math.floor(position * (end - first))),
      );
      return to > offset ? offset : null;
    };

    receiver.tcp.intercept(id, (connection, from, to) => {
      const offset = this.#waiting.has(cut) ? offsetIn(from, to) : null;
      if (offset === null) return null;
      this.#waiting.delete(cut);
      const [arrived, length] = [offset - message.start, message.end - message.start];
      cut.strike(receiver, connection, { asked: shortSql(asked, MAX_ASKED), arrived, length });
      return offset;
    });
  }
}

const headOf = (bytes: Buffer): string => bytes.toString('latin1', 0, MAX_HEAD);
const endsChunks = (bytes: Buffer): boolean =>
  LAST_CHUNK.test(bytes.subarray(-6).toString('latin1'));

function messageOf(bytes: Buffer, start: number, at: number): Message {
  const message = { at, start, body: null, end: start + bytes.length, isComplete: true };
  const text = headOf(bytes);
  const headLength = text.indexOf('\r\n\r\n') + 4;
  if (headLength < 4 || !(REQUEST_LINE.test(text) || STATUS_LINE.test(text))) return message;

  const head = text.slice(0, headLength);
  const body = start + headLength;
  const length = Number(/^content-length: *(\d+)/im.exec(head)?.[1] ?? 0);
  const isChunked = /^transfer-encoding:.*chunked/im.test(head);
  const isComplete = !isChunked || (body < message.end && endsChunks(bytes));
  return { ...message, body, end: Math.max(message.end, body + length), isComplete };
}
