/** Checks the history of a user's system against the user's model. */

import {
  checkLinearizability,
  type Model,
  type Operation,
  partitionOf,
  type Verdict,
} from '../../../packages/check/src/index.ts';
import { inconclusive, PASS, type RunOutcome } from '../engine/stop-reason.ts';
import { runUserCode } from '../machine/system.ts';
import { notLinearizable } from '../properties/history.ts';
import { guidesFor } from './history/guides.ts';
import { hasLikelyOrder } from './history/likely-order.ts';

/**
 * Bounds the last search for a linearization. Few histories need it, and one that it leaves
 * undecided fails the campaign, so it may take some seconds.
 */
const SEARCH_STEPS = 4_000_000;
/** The steps for the search of a reduced history, and for its explanation. */
const REDUCED = { maxSteps: SEARCH_STEPS, windowSteps: 500_000 };
/** The steps for a second search, whose only purpose is to name the possible states. */
const EXPLAINING_STEPS = 20_000;
/** The steps for each operation in a long search near a likely order. */
const GUIDED_STEPS = 16;

const REMEDY = 'Let the workload write unique values, read more often, or use more keys';

/**
 * Gives an operation a part of its interval, so that a legal order of the results is also one of
 * the history. Returns null for an unanswered operation that certainly had no effect.
 */
type Narrowing = (operation: Operation) => Operation | null;

/** Checks linearizability, and throws a Violation of LIN if no order of the operations is legal. */
export function checkAgainstModel(
  model: Model,
  history: readonly Operation[],
  narrow: Narrowing = (operation) => operation,
): RunOutcome {
  return runUserCode(`the model ${model.name}`, () => {
    const refused = history.find((one) => model.refuses?.(one));
    const verdict = refused
      ? checkLinearizability([refused], model)
      : decide(history, model, narrow);
    if (verdict.verdict === 'illegal') throw notLinearizable(verdict, model);
    if (verdict.verdict === 'ok') return PASS;
    return inconclusive(
      `linearizability undecided: ${verdict.reason}${refused ? '' : `. ${REMEDY}`}`,
    );
  });
}

/**
 * An illegal history makes every guided search fail, so a reduced one comes before the long ones.
 */
function decide(history: readonly Operation[], model: Model, narrow: Narrowing): Verdict {
  const open = unproven(history, model, narrow, 1);
  const verdict = searchReduced(open, model);
  if (verdict !== null && verdict.verdict !== 'unknown') return verdict;
  return checkLinearizability(unproven(open, model, narrow, GUIDED_STEPS), model, {
    maxSteps: SEARCH_STEPS,
  });
}

/** Returns the operations of the partitions for which no likely order is legal. */
function unproven(
  history: readonly Operation[],
  model: Model,
  narrow: Narrowing,
  steps: number,
): Operation[] {
  const partitions = new Map<string | null, Operation[]>();
  for (const operation of history) {
    if (narrow(operation) === null) continue;
    const name = partitionOf(operation, model);
    if (!partitions.has(name)) partitions.set(name, []);
    partitions.get(name)!.push(operation);
  }
  return [...partitions].flatMap(([name, operations]) => {
    const narrowed = operations
      .map((one) => narrow(one)!)
      .sort((one, other) => one.invoked - other.invoked);
    const guides = guidesFor(narrowed, model);
    const budget = steps * (operations.length + 100);
    const isLegal = guides.some((guide) =>
      hasLikelyOrder(narrowed, model, model.initial(name), guide, budget),
    );
    return isLegal ? [] : operations;
  });
}

function searchReduced(operations: readonly Operation[], model: Model): Verdict | null {
  const reduced = model.withFewerStates?.(operations);
  if (!reduced) return null;
  const verdict = checkLinearizability(reduced.operations, reduced.model, REDUCED);
  if (verdict.verdict !== 'illegal') return verdict;
  const until = verdict.blocking.returned;
  const failing = operations.filter(
    (one) => one.invoked < until && partitionOf(one, model) === verdict.partition,
  );
  const exact = checkLinearizability(failing, model, {
    maxSteps: EXPLAINING_STEPS,
    windowSteps: 10 * EXPLAINING_STEPS,
  });
  return exact.verdict === 'illegal' ? exact : verdict;
}
