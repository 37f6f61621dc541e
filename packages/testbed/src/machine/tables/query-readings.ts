/**
 * Remembers what queries have read from their members' clocks. A query has no log entry, and may run
 * on several members, so its reading is found by its answer. Any that gave this answer will do.
 */
import {
  answerOf,
  decodeAnswer,
  decodeWritten,
  type Outcome,
  type Request,
  type Task,
} from '#machine';
import type { ClockReading } from '#simulator';
import { agree } from '../model.ts';
import { isSameBytes } from './same.ts';

interface Answered {
  readonly request: Request;
  readonly index: number;
  readonly caller: unknown;
  readonly returned: unknown;
}

export class QueryReadings {
  readonly #all: (Answered & { readonly reading: ClockReading })[] = [];

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  add({ subject, call }: Task, index: number, outcome: Outcome, reading: ClockReading): void {
    const caller = call?.caller && decodeWritten(call.caller);
    const returned = decodeAnswer(answerOf(outcome));
    this.#all.push({ request: subject as Request, index, caller, returned, reading });
  }

  /** A live result may stem from an earlier index, if nothing that it read was written since. */
  find({ request: [f, input], index, caller, returned }: Answered): ClockReading | undefined {
    const fits = (one: Answered): boolean =>
      one.request[0] === f &&
      isSameBytes(one.request[1] ?? null, input ?? null) &&
      agree(one.caller, caller) &&
      agree(one.returned, returned);
    const found =
      this.#all.findLast((one) => one.index === index && fits(one)) ??
      this.#all.findLast((one) => one.index < index && fits(one));
    return found?.reading;
  }
}
