/** Checks rule S31 on committed commands, from its own record of the idempotency keys. */

import { BrokenRule, msg, ref } from '../../../../../sim/src/index.ts';
import {
  type Answer,
  answerOf,
  BuiltInAnswer,
  decodeAnswer,
  isOfOperator,
  type Outcome,
  type Request,
  type Requester,
  requesterOf,
  type Spec,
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
  /** Whether the definition let visitors share the server's keys then. */
  readonly isShared: boolean;
}

/** The lifetime of an idempotency key that the manual promises, in ms. */
const LIFETIME = 24 * 3_600_000;
/** These refusals are transient, so they do not use up the key. */
const TRANSIENT: readonly unknown[] = ['STATE_LIMIT', 'TOO_MANY_EFFECTS', 'TOO_MANY_KEYS'];
/** These refusals occur before the handler runs. */
const BEFORE_HANDLER: readonly unknown[] = [
  'COMMANDS_PAUSED',
  'INVALID_INPUT',
  'UNKNOWN_OPERATION',
  'UNAUTHORIZED',
  'TOO_MANY_KEYS',
];

export class Keys {
  /** The number of commands that reused a key. */
  checks = 0;
  readonly #firsts = new Map<string, First>();

  /** Call this when a command is applied. `text` describes the command. */
  follow(spec: Spec, { call, time }: Task, kept: Outcome, index: number, text: () => string): void {
    if (call?.key === undefined) return;
    const answer = answerOf(kept);
    if (kept.failure !== null && TRANSIENT.includes(answer[1])) return;
    const [scope, key] = call.key;
    const requester = requesterOf(call);
    // The server's keys are its own in every version, whatever scope a member gives them.
    const isOperator = isOfOperator({ ...call, key: call.key });
    const id = idOf(requester === 'caller' || isOperator ? scope : requester, key);
    const isShared = isOperator || !spec.restrictsVisitors;
    const request = requestKey(call.call as Request);
    // Tokens of one role share a key, but only for the same command and input.
    const ofRole = isOperator ? idOf(`${call.roles?.[scope]} ${request}`, key) : undefined;
    const own = this.#firsts.get(id);
    const other = ofRole ? this.#firsts.get(ofRole) : this.#ofOther(requester, key, isShared);
    const first = own && (time < own.time + LIFETIME || !other) ? own : other;
    const at = (): ReturnType<typeof msg> => msg`${text()} at index ${ref.index(index)}`;
    if (first !== undefined) this.checks += 1;

    if (!(kept.returned instanceof BuiltInAnswer)) {
      if (first !== undefined && time < first.time + LIFETIME) {
        const before = msg`its key was used at index ${ref.index(first.index)}`;
        throw new BrokenRule('S31.once', msg`${at()} runs, although ${before}`);
      }
      for (const one of [id, ofRole ?? id])
        this.#firsts.set(one, { request, answer, index, time, isShared });
      return;
    }

    const isRepeat = first?.request === request && (isShared || first === own);
    const isRight = isRepeat
      ? isSameAnswer(answer, first.answer)
      : first !== undefined && answer[1] === 'KEY_REUSED';
    // A key that has expired still counts until the leader deletes it.
    if (isOperator && own && own.request !== request && answer[1] === 'KEY_REUSED') return;
    const isFree = first === undefined || time >= first.time + LIFETIME;
    if (isRight || (isFree && BEFORE_HANDLER.includes(answer[1]))) return;
    const expected =
      first === undefined
        ? 'its caller has not used that key'
        : msg`its key was used at index ${ref.index(first.index)} ${isRepeat ? `with the answer ${shown(first.answer)}` : 'for another command or input'}`;
    throw new BrokenRule('S31.answer', msg`${at()} gets ${shown(answer)}, but ${expected}`);
  }

  /**
   * Visitors and the server share their keys while the definition does not restrict visitors. Once
   * it does, a visitor cannot have a key that the server has used before.
   */
  #ofOther(requester: Requester, key: string, isShared: boolean): First | undefined {
    if (requester === 'server')
      return isShared ? this.#firsts.get(idOf('visitor', key)) : undefined;
    const first = requester === 'visitor' ? this.#firsts.get(idOf('server', key)) : undefined;
    return first?.isShared ? first : undefined;
  }
}

const idOf = (owner: string, key: string): string => JSON.stringify([owner, key]);

const shown = (answer: Answer): string => showReturned(decodeAnswer(answer));
