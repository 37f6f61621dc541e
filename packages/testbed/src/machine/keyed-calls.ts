/**
 * Gives some generated commands an idempotency key, and reuses keys as HTTP clients do, both
 * correctly and incorrectly. Any client may repeat a command, so the first request may still be in
 * flight, be lost, or have been answered.
 */
import type { UserDraw } from '../../../../sim/src/index.ts';
import type { Requester } from '../../../machine/src/index.ts';
import type { SimulatedCaller } from './callers.ts';

export interface Sending {
  readonly f: string;
  readonly input: unknown;
  readonly caller: SimulatedCaller | null;
  readonly key?: string;
  /** A visitor differs from the server only in what it may call, and in the scope of its key. */
  readonly isVisitor?: true | undefined;
  /** The server sends its key with this token of `OPERATORS`. */
  readonly operator?: string | undefined;
}

/** Two tokens of one role stand for a rotation. */
export const OPERATORS = [
  { token: 'write 1', role: 'write' },
  { token: 'admin', role: 'admin' },
  { token: 'write 2', role: 'write' },
] as const;

export function requesterOfSending({ caller, isVisitor }: Sending): Requester {
  if (caller !== null) return 'caller';
  return isVisitor ? 'visitor' : 'server';
}

/** These thresholds divide a roll from 0 to 99: no key, a new key, and three kinds of reuse. */
const NEW_FROM = 84;
/** From here on, a new key of the server has an operator's token. */
const OPERATOR_FROM = 89;
const REPEAT_FROM = 92;
const OTHER_INPUT_FROM = 97;
const OTHER_CALLER_FROM = 98;
/** Of the calls without a caller, one in this many is a visitor's. */
const AS_VISITOR = 3;
const MAX_RECENT = 8;

export class KeyedCalls {
  readonly #recent: Sending[] = [];
  #keys = 0;

  /** Returns what is sent in place of a drawn command. */
  next(drawn: Sending, draw: UserDraw): Sending {
    const roll = draw.integer(0, 99);
    if (roll < NEW_FROM) return drawn;
    if (roll < REPEAT_FROM || this.#recent.length === 0) {
      const sender = senderOf(drawn, draw);
      const hasToken = roll >= OPERATOR_FROM && sender.caller === null && !sender.isVisitor;
      const operator = hasToken ? OPERATORS[0].token : undefined;
      const keyed = { ...drawn, ...sender, operator, key: `key${++this.#keys}` };
      if (this.#recent.push(keyed) > MAX_RECENT) this.#recent.shift();
      return keyed;
    }

    const first = draw.pick(this.#recent);
    const operator = first.operator && OPERATORS[roll % OPERATORS.length]!.token;
    if (roll < OTHER_INPUT_FROM) return { ...first, operator };
    if (roll < OTHER_CALLER_FROM) return { ...first, operator, f: drawn.f, input: drawn.input };
    return { ...first, operator: undefined, ...senderOf(drawn, draw) };
  }
}

function senderOf({ caller }: Sending, draw: UserDraw): Pick<Sending, 'caller' | 'isVisitor'> {
  return { caller, isVisitor: (caller === null && draw.integer(1, AS_VISITOR) === 1) || undefined };
}
