/**
 * Checks rule S32 on one member: which live queries it runs, and which results it sends. A client
 * may skip results, so only the member's side sees all of them.
 */

import { BrokenRule, msg, ref } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  type Call,
  decodeAnswer,
  type Request,
  type Task,
} from '../../../../machine/src/index.ts';
import { showRequest, showReturned, showSent } from '../view.ts';
import type { LiveResult } from './live-results.ts';
import { isSameAnswer } from './same.ts';
import { isTimeout } from './slow-handlers.ts';
import { requestKey } from './timeline.ts';

interface Subscriber {
  readonly call: Call & { readonly after: number };
  readonly text: string;
  /** The expected result as of the last time that the member had no live query due. */
  known: LiveResult | null;
  isOutdated: boolean;
  sent: Answer | null;
}

interface Member {
  /**
   * A query with more reads may rerun for any write between the first and last row that it read.
   */
  readonly maxExactReads: number;
  name(): string;
  resultAt(index: number, call: Call, sent?: Answer): LiveResult;
  /** Checks whether the user's code explains a mismatch, and throws that finding if it does. */
  suspect(): void;
}

export class Subscribers {
  readonly #member: Member;
  readonly #all = new Set<Subscriber>();
  /** The requests that are allowed to rerun. Subscribers share runs, so they are not told apart. */
  readonly #due = new Set<string>();
  #sent: (readonly [Subscriber, Answer])[] = [];

  constructor(member: Member) {
    this.#member = member;
  }

  add(call: Subscriber['call']): { sends(answer: Answer): void; end(): void } {
    const subscriber = {
      call,
      text: requestKey(call.call),
      known: null,
      isOutdated: true,
      sent: null,
    };
    this.#all.add(subscriber);
    return {
      sends: (answer) => void this.#sent.push([subscriber, answer]),
      end: () => void this.#all.delete(subscriber),
    };
  }

  /** A change is `[date, name, value, ...]`. */
  written(change: readonly unknown[]): void {
    for (const subscriber of this.#all) {
      const { known } = subscriber;
      subscriber.isOutdated ||= change.some(
        (name, at) => at % 2 === 1 && known!.hasRead(name as string),
      );
    }
  }

  beforeRun(): void {
    for (const { known, isOutdated, text } of this.#all) {
      if (isOutdated || known!.isVolatile || known!.reads > this.#member.maxExactReads)
        this.#due.add(text);
    }
  }

  afterRun(index: number, ran: readonly Task[]): void {
    const sent = this.#sent;
    this.#sent = [];
    for (const [subscriber, answer] of sent) {
      subscriber.sent = answer;
      subscriber.isOutdated ||= isTimeout(answer);
      if (isTimeout(answer)) continue;
      const expected = this.#member.resultAt(index, subscriber.call, answer).answer;
      if (isSameAnswer(answer, expected)) continue;
      this.#member.suspect();
      throw new BrokenRule(
        'S32.result',
        msg`${this.#subject(subscriber, index)} gets ${shown(answer)}, but its result is ${shown(expected)}`,
      );
    }

    const texts = ran.map(({ subject }) => requestKey(subject as Request));
    // A query that depends on time or randomness may have read different rows in this run.
    for (const one of this.#all)
      one.isOutdated ||= one.known!.isVolatile && texts.includes(one.text);
    const needless = ran.find((_, at) => !this.#due.has(texts[at]!));
    if (needless === undefined) return;
    throw new BrokenRule(
      'S32.work',
      msg`${{ name: this.#member.name() }} runs the live query ${showRequest(needless.subject)} again at index ${ref.index(index)}, although nothing that it read was written`,
    );
  }

  /** Call this when no live query is due. Every subscriber must then have its current result. */
  settle(index: number): void {
    this.#due.clear();
    for (const subscriber of this.#all) {
      if (!subscriber.isOutdated || subscriber.call.after > index) continue;
      // After a timeout, the client ends the watch.
      if (subscriber.sent !== null && isTimeout(subscriber.sent)) continue;
      const known = this.#member.resultAt(index, subscriber.call);
      const { answer, isVolatile } = known;
      const { sent } = subscriber;
      const mayDiffer = answer === null || isVolatile || subscriber.known?.isVolatile === true;
      subscriber.known = known;
      subscriber.isOutdated = false;
      if (mayDiffer || isSameAnswer(answer, sent)) continue;
      this.#member.suspect();
      throw new BrokenRule(
        'S32.latest',
        msg`${this.#subject(subscriber, index)} stays at ${shown(sent)}, but its result is ${shown(answer)}`,
      );
    }
  }

  #subject({ call }: Subscriber, index: number): ReturnType<typeof msg> {
    const member = { name: this.#member.name() };
    return msg`on ${member} at index ${ref.index(index)}, the live query ${showSent(call.call, call)}`;
  }
}

const shown = (answer: Answer | null): string =>
  answer === null ? 'none' : showReturned(decodeAnswer(answer));
