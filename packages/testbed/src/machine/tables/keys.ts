/** Checks rule S31 on committed commands, from its own record of the idempotency keys. */

import { BrokenRule, msg, ref } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  answerOf,
  BuiltInAnswer,
  decodeAnswer,
  type Outcome,
  type Request,
  type Task,
} from '../../../../machine/src/index.ts';
import { showReturned } from '../view.ts';
import { isSameAnswer } from './same.ts';
import { requestKey } from './timeline.ts';

interface First {
  readonly request: string;
  readonly answer: Answer;
  readonly index: number;
  readonly time: number;
}

/** The lifetime of an idempotency key that the manual promises, in ms. */
const LIFETIME = 24 * 3_600_000;
/** These refusals are transient, so they do not use up the key. */
const TRANSIENT: readonly unknown[] = [
  'STATE_LIMIT',
  'TOO_MANY_EFFECTS',
  'TOO_MANY_KEYS',
  'LEVEL_TOO_LOW',
];
/** These refusals occur before the handler runs. */
const BEFORE_HANDLER: readonly unknown[] = [
  'COMMANDS_PAUSED',
  'INVALID_INPUT',
  'UNKNOWN_OPERATION',
  'TOO_MANY_KEYS',
];

export class Keys {
  /** The number of commands that reused a key. */
  checks = 0;
  readonly #firsts = new Map<string, First>();

  /** Call this when a command is applied. `text` describes the command. */
  follow({ call, time }: Task, kept: Outcome, index: number, text: () => string): void {
    if (call?.key === undefined) return;
    const answer = answerOf(kept);
    if (kept.failure !== null && TRANSIENT.includes(answer[1])) return;
    const id = JSON.stringify(call.key);
    const first = this.#firsts.get(id);
    const request = requestKey(call.call as Request);
    const at = (): ReturnType<typeof msg> => msg`${text()} at index ${ref.index(index)}`;
    if (first !== undefined) this.checks += 1;

    if (!(kept.returned instanceof BuiltInAnswer)) {
      if (first !== undefined && time < first.time + LIFETIME) {
        const before = msg`its key was used at index ${ref.index(first.index)}`;
        throw new BrokenRule('S31.once', msg`${at()} runs, although ${before}`);
      }
      this.#firsts.set(id, { request, answer, index, time });
      return;
    }

    const isRepeat = first?.request === request;
    const isRight = isRepeat
      ? isSameAnswer(answer, first.answer)
      : first !== undefined && answer[1] === 'KEY_REUSED';
    const isFree = first === undefined || time >= first.time + LIFETIME;
    if (isRight || (isFree && BEFORE_HANDLER.includes(answer[1]))) return;
    const expected =
      first === undefined
        ? 'its caller has not used that key'
        : msg`its key was used at index ${ref.index(first.index)} ${isRepeat ? `with the answer ${shown(first.answer)}` : 'for another command or input'}`;
    throw new BrokenRule('S31.answer', msg`${at()} gets ${shown(answer)}, but ${expected}`);
  }
}

const shown = (answer: Answer): string => showReturned(decodeAnswer(answer));
