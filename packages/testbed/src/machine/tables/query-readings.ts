/**
 * Remembers the clock values that queries have read on their members. A query has no log entry, and
 * may run on several members, so its clock reading is looked up by its answer. Any reading that
 * produced this answer will do.
 */

import type { ClockReading } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  answerOf,
  decodeAnswer,
  decodeWritten,
  type Outcome,
  type Request,
  type Task,
} from '../../../../machine/src/index.ts';
import { agree } from '../model.ts';
import { isSameAnswer, isSameBytes } from './same.ts';

interface Answered {
  readonly request: Request;
  readonly index: number;
  readonly caller: unknown;
  readonly returned: unknown;
  /**
   * The encoded answer, which preserves the order of keys and entries. Absent if the query comes
   * from the clients' recorded history, which has only the decoded value.
   */
  readonly answer?: Answer;
}

export class QueryReadings {
  readonly #all: (Answered & { readonly reading: ClockReading })[] = [];

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  add({ subject, call }: Task, index: number, outcome: Outcome, reading: ClockReading): void {
    const caller = call?.caller && decodeWritten(call.caller);
    const answer = answerOf(outcome);
    const returned = decodeAnswer(answer);
    this.#all.push({ request: subject as Request, index, caller, returned, answer, reading });
  }

  /**
   * Returns the clock reading that produced this answer. Earlier indexes are searched too, since a
   * live query is not recomputed while its rows are unchanged.
   */
  find({
    request: [f, input],
    index,
    caller,
    returned,
    answer,
  }: Answered): ClockReading | undefined {
    const fits = (one: Answered): boolean =>
      one.request[0] === f &&
      isSameBytes(one.request[1] ?? null, input ?? null) &&
      agree(one.caller, caller) &&
      (answer === undefined ? agree(one.returned, returned) : isSameAnswer(one.answer, answer));
    const found =
      this.#all.findLast((one) => one.index === index && fits(one)) ??
      this.#all.findLast((one) => one.index < index && fits(one));
    return found?.reading;
  }
}
