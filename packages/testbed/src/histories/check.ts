/**
 * Checks a history file. A file may leave open the order of its events, whether values contain
 * keys, and the initial state. Any assumption that affects the verdict is reported in a note.
 */
import {
  type CheckOptions,
  checkLinearizability,
  type Model,
  ModelError,
  type Operation,
  partitionOf,
  type Verdict,
} from '../../../check/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { arrange } from './arrange.ts';
import { modelWithInitial } from './initial-state.ts';
import { otherInterpretations } from './interpretations.ts';
import { type ModelChoice, modelsWith } from './models.ts';
import type { ReadHistory } from './read.ts';

export interface Assumptions {
  readonly order?: 'lines' | 'time';
  /** Whether each value is `[key value]`. Default: inferred from the reads. */
  readonly keyed?: boolean;
  /** The initial state. Default: the model's own. */
  readonly initial?: unknown;
  readonly maxSteps?: number;
}

export interface CheckResult {
  readonly verdict: Verdict;
  readonly model: Model;
  /** Notes on what was assumed, and on the verdict under other assumptions. */
  readonly notes: readonly string[];
  /**
   * Searches for assumptions under which an illegal history is legal, and returns further notes.
   * That can take longer than the verdict did.
   */
  readonly findHints?: () => readonly string[];
}

/**
 * Checks a parsed history. Throws UsageError if an assumption does not fit or the model is faulty.
 */
export function checkHistory(
  parsed: ReadHistory,
  choice: ModelChoice,
  assumed: Assumptions,
): CheckResult {
  const result = checkAsWritten(parsed, choice, assumed);
  const { verdict, steps } = result.verdict;
  if (verdict === 'unknown') return result;
  const opposite = verdict === 'ok' ? 'illegal' : 'ok';
  const alias = parsed.aliases?.find((one) => verdictWith(one, choice, assumed) === opposite);
  if (alias === undefined) return result;

  const { name, field } = alias;
  const hint = `The field ${name} is ignored, but if it is read as the ${field}, the history is ${VERDICT_TEXT[opposite]}. If ${name} does hold the ${field}, record it in the field ${field}`;
  if (verdict === 'illegal') return { ...result, notes: [`${hint}.`, ...result.notes] };
  const reason = `${hint}; otherwise ${field === 'time' ? 'give --order lines' : 'remove it'}`;
  return { model: result.model, verdict: { verdict: 'unknown', steps, reason }, notes: [] };
}

/** The verdict if an ignored field is the value or the time. Null if it cannot be that. */
function verdictWith(
  alias: NonNullable<ReadHistory['aliases']>[number],
  choice: ModelChoice,
  assumed: Assumptions,
): Verdict['verdict'] | null {
  const order = alias.field === 'time' ? (assumed.order ?? 'time') : assumed.order;
  if (alias.field === 'time' && order === 'lines') return null;
  const parsed = alias.parse();
  if (!parsed.ok) return null;
  const operations = (order === 'time' && parsed.byTime?.operations) || parsed.operations;
  try {
    return search(operations, choice, assumed, NO_WINDOW).verdict.verdict;
  } catch (error) {
    if (error instanceof ModelError || error instanceof UsageError) return null;
    throw error;
  }
}

function checkAsWritten(
  parsed: ReadHistory,
  choice: ModelChoice,
  assumed: Assumptions,
): CheckResult {
  try {
    const { byTime, order } = parsed;
    if (assumed.order === 'time' || (assumed.order === undefined && !parsed.areTimesInOrder))
      expectTimes(parsed);
    if (assumed.order === 'time')
      return checkOrder(byTime?.operations ?? parsed.operations, choice, assumed);

    const result = checkOrder(parsed.operations, choice, assumed);
    if (order === 'time') {
      const note =
        'The order of the lines is not a valid history, so the order of the times was used.';
      return { ...result, notes: [note, ...result.notes] };
    }

    if (byTime === null || assumed.order === 'lines') return result;
    const other = search(byTime.operations, choice, assumed, NO_WINDOW).verdict;
    return combineOrders(result, other, byTime.events);
  } catch (error) {
    if (error instanceof ModelError) throw new UsageError(`${error.message}.`);
    throw error;
  }
}

const UNTIMED = {
  absent: 'has no time',
  unreadable: 'has a time that cannot be read',
  'other kind': 'has another form of time than the first event',
};

/** Requires a timestamp on every event, since line order is misleading in concatenated logs. */
function expectTimes({ untimed, untimedCause }: ReadHistory): void {
  if (untimed === null) return;
  throw new UsageError(
    `The event in line ${untimed.line} ${UNTIMED[untimedCause!]}. Give each event a number, or each a date such as "2026-01-31T12:00:00.123Z", or each a time of day such as "12:00:00.123". If one program wrote the lines as the events happened, give --order lines.`,
  );
}

/** Skips the search for a minimal counterexample, where only the verdict matters. */
const NO_WINDOW: CheckOptions = { windowSteps: 0 };
const VERDICT_TEXT = { ok: 'linearizable', illegal: 'not linearizable', unknown: 'undecided' };

/** Combines the verdicts of both orders. If they differ, the history is undecided. */
function combineOrders(
  byLines: CheckResult,
  times: Verdict,
  [first, second]: NonNullable<ReadHistory['byTime']>['events'],
): CheckResult {
  const contradiction = `Lines and times contradict each other: line ${first.line} comes before line ${second.line}, but has the later time.`;
  const lines = byLines.verdict;
  if (lines.verdict === times.verdict) {
    return {
      ...byLines,
      notes: [`${contradiction} The verdict is the same in both orders.`, ...byLines.notes],
    };
  }

  const reason =
    `${contradiction} The history is ${VERDICT_TEXT[lines.verdict]} in the order of the lines, but ${VERDICT_TEXT[times.verdict]} in the order of the times. ` +
    'Give --order time if all clients share one clock, or --order lines if one program wrote the lines as the events happened';
  return {
    model: byLines.model,
    verdict: { verdict: 'unknown', steps: lines.steps + times.steps, reason },
    notes: [],
  };
}

function search(
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
  options: CheckOptions = {},
) {
  const arranged = arrange(operations, choice, assumed.keyed);
  const isKeyed = choice.keys === 'inside' || arranged[0]?.key !== undefined;
  const model = modelWithInitial(choice, assumed.initial, isKeyed);
  const verdict = checkLinearizability(arranged, model, { ...assumed, ...options });
  return { arranged, model, verdict };
}

function checkOrder(
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
): CheckResult {
  const { arranged, model, verdict } = search(operations, choice, assumed);
  const notes: string[] = [];
  if (arranged !== operations && choice.keys === 'beside') {
    const keys = new Set(arranged.map((operation) => partitionOf(operation, model))).size;
    notes.push(`Each value is [key value]; checked by key (${keys}).`);
  }

  if (verdict.verdict === 'unknown') notes.push(...otherModels(operations, model));
  if (verdict.verdict !== 'illegal') return { verdict, model, notes };
  if (choice.keys === 'many') {
    notes.push(
      'Transactions are checked as single steps (strict serializability); for weaker levels of isolation use Elle.',
    );
  }
  const findHints = (): string[] => {
    try {
      return otherInterpretations(operations, choice, assumed, verdict);
    } catch (error) {
      // The model has given its verdict. That it fails under another assumption changes nothing.
      if (error instanceof ModelError) return [];
      throw error;
    }
  };
  return { verdict, model, notes, findHints };
}

function otherModels(operations: readonly Operation[], { operations: known }: Model): string[] {
  const names = new Set(operations.map(({ f }) => f));
  if (known === undefined || [...names].every((f) => known.includes(f))) return [];
  const fitting = modelsWith(names);
  if (fitting.length === 0) {
    return [
      'No built-in model has all these operations; write one (see docs/fuzzing/histories.md in the package) and give its file: --model ./lock.ts.',
    ];
  }
  return [`Models with all these operations: ${fitting.join(', ')}. Choose one with --model.`];
}
