/**
 * The rule `LIN`: the results that clients received must be linearizable. The order that the system
 * itself claims is checked on every run, in O(n log n). A search that trusts no claim runs if the
 * plan asks for it, and whenever the claimed order does not decide.
 *
 * A wrong claim is a failure too: the history might be linearizable in another order, but then the
 * system misreports what it did. An undecided history is `inconclusive`, and never passes.
 */

import {
  type ClaimedOrderVerdict,
  checkClaimedOrder,
  checkLinearizability,
  describe,
  explain,
  kv,
  type Model,
  type Operation,
  partitionOf,
  type Verdict,
} from '../../../packages/check/src/index.ts';
import { clipped, shown } from '../values/show.ts';
import { NotLinearizable } from '../violations/impossible.ts';
import { Text } from '../violations/text.ts';
import type { Violation } from '../violations/violation.ts';
import type { RuleDefinition } from './rule.ts';

export const LINEARIZABILITY: RuleDefinition = {
  id: 'LIN',
  name: 'Linearizability',
  definition:
    'Some order of all operations respects real time and is legal for the state machine, and the order by log index is such an order.',
  antecedent: 'operations checked',
  catches: [
    'M16',
    'M17',
    'M18',
    'M24',
    'M25',
    'M26',
    'M27',
    'RING-LOSS',
    'DEADLINE-KEPT',
    'HASTY-FAILURE',
    'SECOND-SESSION',
    'REFUSAL-ENDS-DOUBT',
    'SPLIT-IN-DOUBT',
    'REDIRECT-ENDS-DOUBT',
  ],
};

export type HistoryVerdict =
  | { readonly outcome: 'linearizable'; readonly operations: number; readonly steps: number }
  | { readonly outcome: 'inconclusive'; readonly reason: string };

/** Begins every reason and note about a history that the checker could not decide. */
export const UNDECIDED_HISTORY = 'linearizability undecided';

export const isUndecidedHistory = (reason: string): boolean => reason.includes(UNDECIDED_HISTORY);

export interface HistoryOptions {
  /** Also runs the search (`plan.blackBox`). */
  readonly blackBox: boolean;
  /** Default: the model of the key-value state machine. */
  readonly model?: Model;
  /** Number of steps after which the search gives up. */
  readonly maxSteps?: number;
}

/** The search gets more steps if the verdict depends on it alone. */
const MAX_STEPS = { confirming: 2_000_000, deciding: 20_000_000 };

/** Checks the history of a whole run (see workloads/history.ts). Throws a Violation of `LIN`. */
export function assertHistory(
  operations: readonly Operation[],
  options: HistoryOptions,
): HistoryVerdict {
  const model = options.model ?? (kv() as Model);
  const claimed = checkClaimedOrder(operations, model);
  if (claimed.verdict === 'illegal') {
    throw wrongClaim(claimed, operations, model);
  }

  const decided = claimed.verdict === 'ok';
  if (decided && !options.blackBox) {
    return { outcome: 'linearizable', operations: operations.length, steps: 0 };
  }

  const maxSteps = options.maxSteps ?? MAX_STEPS[decided ? 'confirming' : 'deciding'];
  const searched = checkLinearizability(operations, model, { maxSteps });
  if (searched.verdict === 'illegal') throw notLinearizable(searched, model);

  const { steps } = searched;
  if (searched.verdict === 'ok' || decided) {
    // The claimed order is valid, even if the search ended before it found one.
    return { outcome: 'linearizable', operations: operations.length, steps };
  }
  const reason = `${UNDECIDED_HISTORY}: ${claimed.verdict === 'unknown' ? claimed.reason : ''}; ${searched.reason}`;
  return { outcome: 'inconclusive', reason };
}

type Illegal<V> = Extract<V, { readonly verdict: 'illegal' }>;

/** The violation for a history that has no legal order. */
export function notLinearizable(verdict: Illegal<Verdict>, model: Model): Violation {
  const { window, blocking, expected, states, partition } = verdict;
  const operations = window.map(({ invoked }) => ({ invoked }));
  return new NotLinearizable(new Text(explain(verdict, model), { operations }), {
    failing: blocking.invoked,
    f: blocking.f,
    isOutput: true,
    expected,
    states,
    partition,
    related: window.map(({ invoked }) => invoked),
  });
}

/** How many operations of the same partition are shown before a wrong answer. */
const PREDECESSORS = 7;

function wrongClaim(
  verdict: Illegal<ClaimedOrderVerdict>,
  operations: readonly Operation[],
  model: Model,
): Violation {
  const { rule, first, second, expected, sentence } = verdict;
  const state = verdict.shownState ?? verdict.state;
  const isOutput = rule === 'output';
  const pair = first === null ? [second] : [second, first];
  const positions = (isOutput ? [second] : pair).map(({ witness }) => witness!.index);
  const wrong =
    expected === undefined
      ? `the operations are not linearizable in the order of their log indexes: ${sentence}`
      : `${describe(model, second)} at index ${Math.ceil(positions[0]!)}, but the model expects ${shown(expected)} in state ${clipped(state!, 300)}`;
  const message = new Text(wrong, {
    // The writes of a batch have fractional positions just below the index of their entry.
    indexes: positions.map(Math.ceil),
    operations: pair.map(({ invoked }) => ({ invoked })),
  });

  const partition = partitionOf(second, model);
  const earlier = operations
    .filter((one) => isOutput && one !== second && placeOf(one) <= placeOf(second))
    .filter((one) => partitionOf(one, model) === partition)
    .sort((one, other) => placeOf(one) - placeOf(other));
  return new NotLinearizable(message, {
    failing: second.invoked,
    f: second.f,
    isOutput,
    expected: expected === undefined ? [] : [expected],
    states: state === null ? [] : [state],
    partition,
    related: [...earlier.slice(-PREDECESSORS), ...pair].map(({ invoked }) => invoked),
  });
}

/** A read comes after the write at its index. */
function placeOf({ witness }: Operation): number {
  return witness === undefined ? Infinity : witness.index + (witness.read ? 1e-6 : 0);
}
