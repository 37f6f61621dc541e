import { type Plan, replyFor } from '../plan.ts';
import { Failure, type Reply } from '../codec/reply.ts';
import type { TransactionState } from '../optimistic/state.ts';

export const NOT_ALLOWED = 'ERR This Redis command is not allowed from script';

/**
 * Runs a plan inside an optimistic transaction. `refusal` is the error for commands that are not
 * allowed there. Returns undefined if data must be read first.
 */
export function replyIn(state: TransactionState, plan: Plan, refusal = NOT_ALLOWED): Reply | undefined {
  if (plan.kind === 'answer') return plan.reply;
  if (plan.kind === 'later') {
    if (plan.nested === null) return new Failure(refusal);
    return 'run' in plan.nested ? plan.nested.run(state) : replyIn(state, plan.nested, refusal);
  }
  const results = state.execute(plan.commands);
  if (results === undefined) return undefined;
  return results === null ? new Failure(refusal) : replyFor(plan, results);
}
