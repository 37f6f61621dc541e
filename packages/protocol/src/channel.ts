/** A client's connection to one member. It is opened on demand, and matches answers to packets. */
import { timerDelay } from 'seedraft/codec';
import { type Closing, Connection, type Endpoint, type Target } from './connection.ts';
import { type Answer, encodePacket, type Packet } from './packets.ts';

export interface Unanswered extends Closing {
  readonly type: 'unanswered';
  /** False if the packet has not left, and never will. */
  readonly wasSent: boolean;
}

export type Question = Omit<Packet<'request'>, 'tag'> | Omit<Packet<'reserve'>, 'tag'>;

interface Pending {
  send(): void;
  answer(answer: Answer): void;
  giveUp(closing: Closing): void;
}

const NO_ANSWER: Closing = { reason: 'no answer', isRefusal: false };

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

  /** Both deadlines are times of `performance.now()`. */
  ask(question: Question, sendBy: number, answerBy: number): Promise<Answer | Unanswered> {
    this.#lastTag += 1;
    const tag = this.#lastTag;
    const frame = encodePacket({ ...question, tag });
    this.#connection ??= this.#dial();
    const connection = this.#connection;
    return new Promise((resolve) => {
      let wasSent = false;
      let timer: NodeJS.Timeout | undefined;
      const answer = (result: Answer | Unanswered): void => {
        clearTimeout(timer);
        this.#pending.delete(tag);
        resolve(result);
      };
      const giveUp = (closing: Closing): void =>
        answer({ ...closing, type: 'unanswered', wasSent });
      const waitUntil = (deadline: number): void => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, timerDelay(Math.ceil(deadline - performance.now())), NO_ANSWER);
      };
      const send = (): void => {
        wasSent = true;
        connection.send(frame);
        waitUntil(answerBy);
      };
      this.#pending.set(tag, { send, answer, giveUp });
      if (connection.isOpen) send();
      else waitUntil(sendBy);
    });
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
        else this.#connection?.refuseFrame(`a client takes no ${packet.type}`);
      },
      onClosed: (closing) => {
        this.#connection = null;
        for (const pending of this.#pending.values()) pending.giveUp(closing);
      },
    });
  }
}
