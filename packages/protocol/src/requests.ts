/** The requests that are open at a member, and the connections on which they came. */

import type { ProtocolReply } from '../../../sim/src/index.ts';
import { encode } from '../../codec/src/index.ts';
import type { Connection } from './connection.ts';
import { type Answer, encodePacket } from './packets.ts';

/** A member need not answer, so the oldest requests of a connection are forgotten. */
const MAX_OPEN = 16_384;

export class OpenRequests {
  readonly #byId = new Map<number, { readonly connection: Connection; readonly tag: number }>();
  readonly #byConnection = new Map<Connection, Set<number>>();

  open(id: number, connection: Connection, tag: number): void {
    if (!connection.isOpen) return;
    const ids = this.#byConnection.get(connection) ?? new Set();
    this.#byConnection.set(connection, ids.add(id));
    this.#byId.set(id, { connection, tag });
    if (ids.size <= MAX_OPEN) return;
    const [oldest] = ids;
    ids.delete(oldest!);
    this.#byId.delete(oldest!);
  }

  forget(connection: Connection): void {
    for (const id of this.#byConnection.get(connection) ?? []) this.#byId.delete(id);
    this.#byConnection.delete(connection);
  }

  reply(reply: ProtocolReply): void {
    if ('unknown' in reply) {
      const reason = textOf(reply.unknown);
      this.#answer(reply.request, (tag) => ({ type: 'failed', tag, reason, mayRetry: true }));
      return;
    }
    if ('refused' in reply) {
      const [reason, ask] = [textOf(reply.refused), textOf(reply.ask ?? '')];
      this.#answer(reply.request, (tag) => ({ type: 'refused', tag, reason, ask }));
      return;
    }
    const output = encode(reply.output ?? null);
    this.#answer(reply.request, (tag) => ({ type: 'output', tag, output }));
  }

  fail(id: number, reason: string): void {
    this.#answer(id, (tag) => ({ type: 'failed', tag, reason: textOf(reason) }));
  }

  #answer(id: number, answerOf: (tag: number) => Answer): void {
    const open = this.#byId.get(id);
    if (open === undefined) return;
    this.#byId.delete(id);
    this.#byConnection.get(open.connection)!.delete(id);
    open.connection.send(encodePacket(answerOf(open.tag)));
  }
}

/** The simulator takes any value as a reason, while the codec takes only well-formed text. */
const textOf = (value: unknown): string => Buffer.from(String(value).slice(0, 1000)).toString();
