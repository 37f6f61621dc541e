/** What a transaction has to do with effects: those that it emits, and a result that it discards. */
import {
  abandonmentOf,
  BuiltInAnswer,
  decodeKey,
  decodeWritten,
  type EffectRow,
  encodeKey,
  inputOf,
  layoutOf,
  type Outcome,
  type RowView,
  type Task,
} from '../../../../machine/src/index.ts';
import type { RuledEffect } from '../config.ts';
import { showEffect } from '../view.ts';
import { abandonmentIn } from './abandonment.ts';
import { decodeRow } from './changes.ts';

const ROWS = layoutOf('$effects').rows;
/** This sorts after the name of every effect's row. */
const END_OF_ROWS = `${ROWS}\uffff`;

function effectOf(rowName: string, row: EffectRow): RuledEffect {
  const { name, input } = row;
  const key = decodeKey(rowName, ROWS.length) as string;
  return { name, input: decodeWritten(input), key, abandoned: abandonmentOf(row)?.reason };
}

/** `before` are the rows on which the transaction has run. */
export function emittedBy({ writes }: Outcome, before: RowView): RuledEffect[] {
  return writes.flatMap(([name, bytes]) =>
    bytes !== null && name.startsWith(ROWS) && before.get(name) === undefined
      ? effectOf(name, decodeRow(bytes) as EffectRow)
      : [],
  );
}

/** The oldest come first, but a row does not tell the order among the effects of one millisecond. */
export function pendingIn(rows: RowView): RuledEffect[] {
  const found: [string, EffectRow][] = [];
  const next = (from: string): string | undefined => rows.seek(from, END_OF_ROWS, false);
  for (let name = next(ROWS); name !== undefined; name = next(`${name}\0`))
    found.push([name, decodeRow(rows.get(name)) as EffectRow]);
  return found
    .sort(([, one], [, other]) => one.emittedAt - other.emittedAt)
    .map(([name, row]) => effectOf(name, row));
}

/**
 * Whether a result command has ended its effect, and left no trace of the result. A handler may
 * reject a result or simply return, and the rows cannot tell the one from the other.
 */
export function discardsResult({ call }: Task, { failure, returned, writes }: Outcome): boolean {
  if (call?.effect === undefined || failure !== null || returned instanceof BuiltInAnswer)
    return false;
  return writes.length === 0 && abandonmentIn(call.call) === null;
}

export function discardedBy(
  task: Task,
  outcome: Outcome,
  before: RowView,
): (RuledEffect & { readonly result: unknown }) | undefined {
  if (!discardsResult(task, outcome)) return undefined;
  const { effect, call } = task.call!;
  const name = ROWS + encodeKey(effect!);
  const { result } = inputOf(call) as { readonly result: unknown };
  return { ...effectOf(name, decodeRow(before.get(name)) as EffectRow), result };
}

/** Follows the text of a transaction: ` (emits the effect 3f40a204, charge(3))`. */
export function effectsText(emitted: readonly RuledEffect[], isDiscarded: boolean): string {
  if (isDiscarded) return ' (discards the result)';
  const names = [...new Set(emitted.map(({ name }) => name))].map((name) => {
    const [first, ...others] = emitted.filter((effect) => effect.name === name);
    return showEffect(first!) + (others.length > 0 ? `, and ${others.length} more of ${name}` : '');
  });
  return names.length === 0 ? '' : ` (emits ${names.join('; ')})`;
}
