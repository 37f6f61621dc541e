/** Checks the history of a user's system against the user's model. */

import { checkLinearizability, type Model, type Operation } from 'seedraft/check';
import { inconclusive, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import { runUserCode } from '../machine/system.ts';
import { notLinearizable } from '../properties/history.ts';

/** Bounds the search for a linearization, since each step calls the user's model. */
const SEARCH_STEPS = 500_000;

/** Throws a Violation of LIN if no order of the operations is legal. */
export function checkAgainstModel(model: Model, history: readonly Operation[]): RunOutcome {
  return runUserCode(`the model ${model.name}`, () => {
    const verdict = checkLinearizability(history, model, { maxSteps: SEARCH_STEPS });
    if (verdict.verdict === 'illegal') throw notLinearizable(verdict, model);
    return verdict.verdict === 'ok'
      ? PASS
      : inconclusive(`linearizability undecided: ${verdict.reason}`);
  });
}
