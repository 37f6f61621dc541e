/** Explains a history that the model does not allow. */

import { differencesOf, pathText } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import { clipped } from '../../values/show.ts';
import type { ImpossibleHistory } from '../../violations/impossible.ts';
import type {
  EventNumber,
  HistoryBar,
  RecordedOperation,
  StateComparison,
} from '../format/recording.ts';
import { leavesOf } from '../subject/news.ts';
import type { Evidence, Findings } from './evidence.ts';
import { eventOf, indexesOf, onSameKey, operationSteps, outcomeText } from './operations.ts';
import { beforeAndAfter, lastTransition } from './state-history.ts';
import { code, operationText, valueText } from './text.ts';

const MAX_EXPECTED = 3;
const MAX_BARS = 12;
/** Results longer than this are hard to compare by eye. */
const LONG_RESULT = 40;

export function wrongAnswer(evidence: Evidence, impossible: ImpossibleHistory): Findings {
  const { recording, system } = evidence;
  const failing = recording.operations.find(({ invoked }) => invoked === impossible.failing);
  if (failing === undefined) return {};

  const related = recording.operations.filter(({ invoked }) =>
    impossible.related.includes(invoked),
  );
  const suspects = suspectsOf(evidence, failing);
  const origin = system === 'protocol' ? writerOf(recording.operations, failing, impossible) : [];
  const others = [...new Set([...origin, ...related, ...suspects])].filter(
    (one) => one !== failing,
  );
  const shown = [...others.slice(1 - MAX_BARS), failing];
  const event = eventOf(evidence, failing);
  const found = {
    event,
    subject: impossible.partition,
    steps: operationSteps(evidence, shown),
    history: shown
      .toSorted((a, b) => a.invoked - b.invoked)
      .map((one) => barOf(evidence, one, failing)),
  };
  if (!impossible.isOutput) return found;

  const isMachine = system === 'class' || system === 'definition';
  // The wrong answer never reached the client, so it appears only in the message of the violated
  // rule. Keep that message.
  if (isMachine && failing.outcome !== 'ok' && impossible.expected.length > 0) return found;
  return {
    ...found,
    headline: headlineOf(evidence, failing, impossible),
    details: [
      ...suspects.map((one) => `${outcomeText(evidence, one)}.`),
      ...differenceOf(evidence, failing.output, impossible.expected),
      ...statesOf(impossible),
    ],
    isComplete: isMachine && suspects.length === 0,
    states: isMachine ? changeBy(evidence, failing, event) : [],
  };
}

/** The illegal part of a history may begin long after the write whose value is missing. */
function writerOf(
  operations: readonly RecordedOperation[],
  failing: RecordedOperation,
  { expected }: ImpossibleHistory,
): RecordedOperation[] {
  const writes = operations.filter(
    ({ readOnly, invoked }) => !readOnly && invoked < failing.invoked,
  );
  return writes
    .filter(({ input }) => leavesOf(input, '').some(({ value }) => expected.includes(value)))
    .slice(-1);
}

function headlineOf(
  { inspector }: Evidence,
  failing: RecordedOperation,
  { expected }: ImpossibleHistory,
): string {
  const outcome =
    failing.outcome === 'ok' ? `returned ${inspector.result(failing.output)}` : 'took effect';
  const call = `${operationText(failing, inspector)} ${outcome}`;
  if (expected.length === 0) return `${call}, which the model does not allow`;
  const more = expected.length > MAX_EXPECTED ? ', or others' : '';
  const results = expected.slice(0, MAX_EXPECTED).map((one) => inspector.result(one));
  return `${call}; the model expects ${results.join(' or ')}${more}`;
}

/**
 * Returns the writes that the history misrepresents: those that took effect twice, or although they
 * failed. If there are none, the write whose value was read.
 */
function suspectsOf(evidence: Evidence, failing: RecordedOperation): RecordedOperation[] {
  const { system, recording } = evidence;
  if (system === 'protocol') return [];
  const candidates = system === 'store' ? onSameKey(evidence, failing) : recording.operations;
  const wrong = candidates.filter((one) => {
    const indexes = indexesOf(evidence, one).filter((index) => index <= failing.index);
    return indexes.length > (one.outcome === 'fail' ? 0 : 1);
  });
  if (wrong.length > 0 || system !== 'store') return wrong.slice(-1);

  const wrote = ({ input }: RecordedOperation): boolean =>
    [input].flat().some((one) => (one as { value?: unknown }).value === failing.output);
  return candidates.filter(wrote).slice(0, 1);
}

function differenceOf(
  { inspector }: Evidence,
  actual: unknown,
  expected: readonly unknown[],
): string[] {
  if (expected.length !== 1 || inspector.result(actual).length <= LONG_RESULT) return [];
  const [first] = differencesOf(copyOf(actual), copyOf(expected[0]));
  if (first === undefined || first.path.length === 0) return [];
  const [one, other] = first.values.map((value) => valueText(value));
  return [`${code(pathText('result', first.path))} is ${one}, and should be ${other}.`];
}

function statesOf({ states, partition }: ImpossibleHistory): string[] {
  if (states.length !== 1) return [];
  const of = partition === null ? '' : ` of ${partition}`;
  return [`The model's state${of} before it: ${clipped(states[0]!, 180)}`];
}

/** The state of the machine that computed the answer, before and after it. */
function changeBy(
  evidence: Evidence,
  failing: RecordedOperation,
  event: EventNumber,
): StateComparison[] {
  const { recording, inspector, machines } = evidence;
  const { index, readOnly } = failing;
  const first = machines.first.get(index);
  const last = first && lastTransition(evidence, { ...first, index });
  if (!last) return [];

  const server = readOnly ? recording.events[event]?.where : first.member;
  const what = `${server} runs ${operationText(failing, inspector)}`;
  return beforeAndAfter({ ...last, what, before: readOnly ? last.after : last.before });
}

function barOf(
  evidence: Evidence,
  operation: RecordedOperation,
  failing: RecordedOperation,
): HistoryBar {
  const { inspector } = evidence;
  const { client, invoked, returned, f, input, output, outcome } = operation;
  const result =
    outcome === 'ok' ? inspector.result(output) : outcome === 'fail' ? 'failed' : 'unknown';
  const text = `${inspector.call(f, input)} → ${result}`;
  const isFailing = operation === failing;
  return { client, invoked, returned, text, event: eventOf(evidence, operation), isFailing };
}
