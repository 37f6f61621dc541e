import { type Plan, said } from '../plan.ts';
import { Failure, type Reply } from '../reply.ts';
import type { ScriptState } from './script-state.ts';

export const NOT_ALLOWED = 'ERR This Redis command is not allowed from script';

/**
 * Runs a plan inside an optimistic transaction. `refusal` is the error for commands that are not
 * allowed there. Returns undefined if data must be read first.
 */
export function replyIn(state: ScriptState, plan: Plan, refusal = NOT_ALLOWED): Reply | undefined {
  if (plan.kind === 'answer') return plan.reply;
  if (plan.kind === 'later') {
    if (plan.part === null) return new Failure(refusal);
    return 'run' in plan.part ? plan.part.run(state) : replyIn(state, plan.part, refusal);
  }
  const results = state.carryOut(plan.commands);
  if (results === undefined) return undefined;
  return results === null ? new Failure(refusal) : said(plan, results);
}
