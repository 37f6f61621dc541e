/**
 * Searches for other interpretations under which an illegal history is legal, so that a wrong
 * assumption about the file is not mistaken for a violation.
 */
import { checkLinearizability, mayHaveKeys, type Operation } from '../../../check/src/index.ts';
import { shellWord } from '../../../support/src/index.ts';
import { arrange } from './arrange.ts';
import type { Assumptions } from './check.ts';
import { remainsFromAnyState, type Violation } from './excerpts.ts';
import { findInitialState, modelWithInitial } from './initial-state.ts';
import type { ModelChoice } from './models.ts';

interface Interpretation {
  /** The opposite choice of --keyed. */
  readonly hasOtherKeys: boolean;
  /** Knossos treats a read of nil as one whose result is unknown. */
  readonly ignoresNullReads: boolean;
  readonly hasOtherInitial: boolean;
}

const BOTH = [false, true];
const ALL: readonly Interpretation[] = BOTH.flatMap((hasOtherKeys) =>
  BOTH.flatMap((ignoresNullReads) =>
    BOTH.map((hasOtherInitial) => ({ hasOtherKeys, ignoresNullReads, hasOtherInitial })),
  ),
);
const sizeOf = (reading: Interpretation): number => Object.values(reading).filter(Boolean).length;

/** Returns notes on the smallest changes of interpretation that help, with the flags to use. */
export function otherInterpretations(
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
  violation: Violation,
): string[] {
  const isFree = assumed.keyed === undefined && choice.keys === 'beside';
  const mayChangeKeys = isFree && operations[0]?.key === undefined && mayHaveKeys(operations);
  const mayChangeInitial = assumed.initial === undefined && choice.takes !== null;
  const possible = ALL.filter(
    (one) => (mayChangeKeys || !one.hasOtherKeys) && (mayChangeInitial || !one.hasOtherInitial),
  );

  for (const size of [1, 2, 3]) {
    const notes = possible
      .filter((one) => sizeOf(one) === size)
      .flatMap((one) => explanation(one, operations, choice, assumed, violation) ?? []);
    if (notes.length > 0) return notes;
  }

  const keys = mayChangeKeys ? ', whether or not its values are read as [key value]' : '';
  return mayChangeInitial
    ? [`No other initial state was found that explains the history${keys}.`]
    : [];
}

/** Describes an interpretation. Returns null if it changes nothing or the history stays illegal. */
function explanation(
  { hasOtherKeys, ignoresNullReads, hasOtherInitial }: Interpretation,
  operations: readonly Operation[],
  choice: ModelChoice,
  assumed: Assumptions,
  violation: Violation,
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

  const model = modelWithInitial(choice, assumed.initial, read[0]?.key !== undefined);
  if (ignoresNullReads) {
    const learned = read.filter((one) => one.output !== null || !model.isReadOnly(one));
    if (learned.length === read.length) return null;
    read = learned;
    conditions.push('reads that returned null are treated as having an unknown result');
  }

  if (!hasOtherKeys && remainsFromAnyState(read, model, violation)) return null;
  if (hasOtherInitial) {
    const initial = findInitialState(choice, read);
    if (initial === undefined) return null;
    const text = JSON.stringify(initial);
    conditions.push(`the ${model.name} began as ${text}`);
    flags.push(`--initial ${shellWord(text)}`);
  } else if (checkLinearizability(read, model, { ...assumed, windowSteps: 0 }).verdict !== 'ok') {
    return null;
  }

  const remedies = [
    ...(flags.length > 0 ? [`give ${flags.join(' ')}`] : []),
    ...(ignoresNullReads ? ['record such reads as info'] : []),
  ];
  return `It is linearizable if ${conditions.join(' and ')}. If so, ${remedies.join(' and ')}.`;
}
