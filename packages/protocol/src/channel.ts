/** A client's connection to one member. It is opened on demand, and matches answers to packets. */
import { type Closing, Connection, type Endpoint, type Target } from './connection.ts';
import { type Answer, encodePacket, type Packet } from './packets.ts';

export interface Unanswered extends Closing {
  readonly type: 'unanswered';
  /** False if the packet has not left, and never will. */
  readonly wasSent: boolean;
}

export type Question = Omit<Packet<'request'>, 'tag'> | Omit<Packet<'reserve'>, 'tag'>;

export interface Asker {
  onSent(): void;
  onResult(result: Answer | Unanswered): void;
}

interface Pending {
  send(): void;
  answer(answer: Answer): void;
  giveUp(closing: Closing): void;
}

export class Channel {
  readonly #endpoint: Endpoint;
  readonly #target: Target;
  readonly #pending = new Map<number, Pending>();
  #connection: Connection | null = null;
  #lastTag = 0;

  constructor(endpoint: Endpoint, target: Target) {
    this.#endpoint = endpoint;
    this.#target = target;
  }

  /** The connection's round-trip time in ms, or 0 if it is not measured yet. */
  get roundTrip(): number {
    return this.#connection?.roundTrip ?? 0;
  }

  /**
   * The `performance.now()` of the last slow transfer on this connection or at the remote member.
   */
  get busyAt(): number {
    return this.#connection?.busyAt ?? -Infinity;
  }

  /** Sends the question once the connection is open. Returns a function that withdraws it. */
  ask(question: Question, asker: Asker): () => void {
    this.#lastTag += 1;
    const tag = this.#lastTag;
    this.#connection ??= this.#dial();
    const connection = this.#connection;
    let wasSent = false;
    const answer = (result: Answer | Unanswered): void => {
      this.#pending.delete(tag);
      asker.onResult(result);
    };
    const giveUp = (closing: Closing): void => answer({ ...closing, type: 'unanswered', wasSent });
    const send = (): void => {
      wasSent = true;
      connection.send(encodePacket({ ...question, tag }));
      asker.onSent();
    };
    this.#pending.set(tag, { send, answer, giveUp });
    if (connection.isOpen) send();
    return () => void this.#pending.delete(tag);
  }

  close(): void {
    this.#connection?.close();
  }

  #dial(): Connection {
    return new Connection(this.#endpoint, this.#target, {
      onOpen: () => {
        for (const pending of this.#pending.values()) pending.send();
      },
      onPacket: (packet) => {
        if ('tag' in packet && packet.type !== 'request' && packet.type !== 'reserve')
          this.#pending.get(packet.tag)?.answer(packet);
        else this.#connection?.refuseFrame(`a client received an unexpected ${packet.type} packet`);
      },
      onClosed: (closing) => {
        this.#connection = null;
        for (const pending of this.#pending.values()) pending.giveUp(closing);
      },
    });
  }
}
