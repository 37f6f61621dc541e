/** What a caller is told about a transaction. */
import { type Answer, encodeAnswer, tryAgain } from '../../protocol.ts';
import { Rejection, reject } from '../../rejection.ts';
import { IndexNotBuilt } from '../transactions/table-rows.ts';
import type { Outcome } from './executor.ts';

export const MAX_MESSAGE_LENGTH = 300;
/** How long a caller waits for an index, in ms. */
const INDEX_RETRY = 250;

/** A command that does not fit goes into another entry. */
export class EntryFull extends Error {}

export const STATE_LIMIT = reject(
  'STATE_LIMIT',
  'the state has reached its size limit, and the transaction would add to it. Delete rows, or raise --max-state on every member. `npx seedraft status` shows what takes the room',
);

/** A caller gets the message of an exception, but not its stack. */
export function answerOf({ answer, failure }: Outcome): Answer {
  if (failure === null) return answer!;
  const { thrown } = failure;
  if (thrown instanceof IndexNotBuilt) return tryAgain(INDEX_RETRY, thrown.message);
  const isBuiltIn = thrown instanceof Rejection && typeof thrown.details === 'string';
  const [code, message] = isBuiltIn
    ? [thrown.code, thrown.details as string]
    : ['MACHINE_ERROR', describeThrown(thrown)];
  return encodeAnswer(reject(code, message.slice(0, MAX_MESSAGE_LENGTH)));
}

export function describeThrown(thrown: unknown): string {
  try {
    if (thrown instanceof Rejection) return `${thrown.code}: ${String(thrown.details)}`;
    return thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : String(thrown);
  } catch {
    return 'a value that is no Error';
  }
}
