/** Turns the outcome of a transaction into the answer for its caller. */
import { isError } from '../../../../codec/src/index.ts';
import { refusalMessage } from '../../../../replica/src/index.ts';
import { type Answer, encodeAnswer, tryAgain } from '../../protocol.ts';
import { Rejection, reject } from '../../rejection.ts';
import type { Outcome } from './executor.ts';
import { Postponed } from './failure.ts';

export const MAX_MESSAGE_LENGTH = 300;
/** A caller that needs an unfinished index retries after this many ms. */
const INDEX_RETRY = 250;

export const isPostponed = ({ failure }: Outcome): boolean => failure?.kind === 'postponed';

/** The ms for which the task is held back, or 0. */
export const holdOf = ({ failure }: Outcome): number =>
  failure?.kind === 'postponed' ? failure.thrown.delay : 0;

/** A command that does not fit into the current log entry is deferred to a later one. */
export const ENTRY_FULL = new Postponed('the leader is busy');

/**
 * A task has timed out in several attempts. An overloaded host may be the cause, so this answer is
 * not stored under the call's idempotency key.
 */
export class RetriesExhausted extends Rejection<'LIMIT_EXCEEDED', string> {
  constructor(message: string) {
    super('LIMIT_EXCEEDED', message);
  }
}

export const STATE_LIMIT = reject(
  'STATE_LIMIT',
  'the state has reached its size limit, and the transaction would add to it. Delete rows, enlarge the data volume if it is nearly full, or raise --max-state on every member. `npx seedraft status` shows what takes the room',
);

export const COMMANDS_PAUSED = reject('COMMANDS_PAUSED', refusalMessage('COMMANDS_PAUSED'));

/** The leader keeps the result of an effect, and proposes it again until commands are resumed. */
export const RESULT_WAITS = new Postponed('commands are paused', 1000);

/** Begins the error if the schema of a command refuses the outcome of an effect. */
export const MISFIT = 'the result of an effect does not fit';

/** A caller gets the message of an exception, but not its stack. */
export function answerOf({ answer, failure }: Outcome): Answer {
  if (failure === null) return answer!;
  const { kind, thrown } = failure;
  if (kind === 'index not built') return tryAgain(INDEX_RETRY, thrown.message);
  if (kind === 'postponed') return tryAgain(thrown.delay, thrown.reason);
  const isBuiltIn = thrown instanceof Rejection && typeof thrown.details === 'string';
  const [code, message, culprit] = isBuiltIn
    ? [thrown.code, thrown.details as string, thrown.culprit]
    : ['MACHINE_ERROR', describeThrown(thrown)];
  return encodeAnswer(new Rejection(code, message.slice(0, MAX_MESSAGE_LENGTH), culprit));
}

export function describeThrown(thrown: unknown): string {
  try {
    if (thrown instanceof Rejection) return `${thrown.code}: ${String(thrown.details)}`;
    return isError(thrown) ? `${thrown.name}: ${thrown.message}` : String(thrown);
  } catch {
    return 'a value that is no Error';
  }
}
