/**
 * Other readings of an illegal history that make it legal: a wrong assumption about the file must
 * not look like a violation.
 */
import { checkLinearizability, mayHaveKeys, type Operation } from 'seedraft/check';
import { shellWord } from '../../support/shell.ts';
import { arrange } from './arrange.ts';
import { beginAs, otherBeginning } from './beginnings.ts';
import type { Assumptions } from './check.ts';
import type { ModelChoice } from './models.ts';

interface Reading {
  /** The other way round than it was judged. */
  readonly hasOtherKeys: boolean;
  /** Knossos takes a read of nil for one whose value was not learned. */
  readonly hasUnlearned: boolean;
  readonly hasOtherBeginning: boolean;
}

const BOTH = [false, true];
const ALL: readonly Reading[] = BOTH.flatMap((hasOtherKeys) =>
  BOTH.flatMap((hasUnlearned) =>
    BOTH.map((hasOtherBeginning) => ({ hasOtherKeys, hasUnlearned, hasOtherBeginning })),
  ),
);
const sizeOf = (reading: Reading): number => Object.values(reading).filter(Boolean).length;

/** Sentences with the flags to give: the readings that change least, or that there are none. */
export function otherReadings(
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
): string[] {
  const isFree = assumed.keyed === undefined && choice.keys === 'beside';
  const mayDiffer = isFree && operations[0]?.key === undefined && mayHaveKeys(operations);
  const mayBegin = assumed.initial === undefined && choice.takes !== null;
  const possible = ALL.filter(
    (one) => (mayDiffer || !one.hasOtherKeys) && (mayBegin || !one.hasOtherBeginning),
  );
  for (const size of [1, 2, 3]) {
    const sentences = possible
      .filter((one) => sizeOf(one) === size)
      .flatMap((one) => explanation(one, operations, choice, assumed) ?? []);
    if (sentences.length > 0) return sentences;
  }
  const keys = mayDiffer ? ', with keys in the values or without' : '';
  return mayBegin ? [`No other initial state was found that explains it${keys}.`] : [];
}

/** Null: the history is illegal, or the same, in this reading. */
function explanation(
  { hasOtherKeys, hasUnlearned, hasOtherBeginning }: Reading,
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
): string | null {
  const conditions: string[] = [];
  const flags: string[] = [];
  let read = arrange(operations, choice, assumed.keyed);
  if (hasOtherKeys) {
    const keyed = read === operations;
    read = arrange(operations, choice, keyed);
    conditions.push(`${keyed ? 'each' : 'no'} value is [key value]`);
    flags.push(keyed ? '--keyed' : '--no-keyed');
  }
  const model = beginAs(choice, assumed.initial, read[0]?.key !== undefined);
  if (hasUnlearned) {
    const learned = read.filter((one) => one.output !== null || !model.isReadOnly(one));
    if (learned.length === read.length) return null;
    read = learned;
    conditions.push('reads that returned null learned nothing');
  }
  if (hasOtherBeginning) {
    const initial = otherBeginning(choice, read);
    if (initial === undefined) return null;
    const text = JSON.stringify(initial);
    conditions.push(`the ${model.name} began as ${text}`);
    flags.push(`--initial ${shellWord(text)}`);
  } else if (checkLinearizability(read, model, { ...assumed, windowSteps: 0 }).verdict !== 'ok') {
    return null;
  }
  const remedies = [
    ...(flags.length > 0 ? [`give ${flags.join(' ')}`] : []),
    ...(hasUnlearned ? ['record such reads as info'] : []),
  ];
  return `It is linearizable if ${conditions.join(' and ')}. If so, ${remedies.join(' and ')}.`;
}
