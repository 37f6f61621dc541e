/** The commands that made the rows of a state which a failing step was about. */
import { compare, differencesOf, isSame, type Path, valueAt } from '../../values/compare.ts';
import type { Diagnosis } from '../format/recording.ts';
import type { Evidence } from './evidence.ts';
import { changesText, entryText } from './terms.ts';
import type { End, Stage } from './trail.ts';

/** Reads a row from a state. */
type Row = (state: unknown) => unknown;

const MAX_ROWS = 3;
const MAX_STEPS = 5;

/**
 * The rows are those that the last stage of `trail` changed, or else those whose keys `operation`
 * names. Returns the first step that changed one, and the latest ones, however long ago they were.
 */
export function rowHistory(
  { again, terms }: Evidence,
  end: End,
  trail: readonly Stage[],
  operation: string,
): Diagnosis['steps'] {
  const [root = ''] = trail.at(-1)?.held.keys() ?? [];
  const [before, after] = [trail.at(-2), trail.at(-1)].map((stage) => stage?.held.get(root));
  const changed = differencesOf(before, after).map(({ path }) => path);
  const paths = changed.length > 0 ? changed : namedIn(operation, before);
  const rows = paths.slice(0, MAX_ROWS).map((path) => rowAt(path, before));
  if (rows.length === 0) return [];

  const steps: Diagnosis['steps'][number][] = [];
  let last: unknown;
  again(({ choices }) => [
    {
      onBoot({ name, machine }) {
        if (name === end.member && machine) last = terms.held(machine).get(root);
      },
      onRestore({ name, machine }) {
        if (name === end.member && machine) last = terms.held(machine).get(root);
      },
      onApply({ name, machine }, entry) {
        const event = choices.events - 1;
        if (name !== end.member || event > end.event || !machine) return;
        const [previous, state] = [last, terms.held(machine).get(root)];
        last = state;
        if (previous === undefined || rows.every((row) => isSame(row(previous), row(state))))
          return;
        const changes = changesText(root, differencesOf(previous, state), terms);
        const why = `${name} runs ${entryText(entry, terms)}: ${changes}`;
        // A member that restarts applies entries again.
        if (!steps.some((step) => step.why === why)) steps.push({ event, why });
      },
    },
  ]);
  return steps.filter((_, at) => at === 0 || at > steps.length - MAX_STEPS);
}

const isKey = (step: string): boolean => /^(\.get\(|\.has\(|\[)/.test(step);

/**
 * The entry of the outermost collection on the path. An item of a list moves, so its value counts.
 */
function rowAt(path: Path, state: unknown): Row {
  const at = path.findIndex(isKey);
  const row = path.slice(0, at < 0 ? 2 : at + 1);
  const listPath = row.slice(0, -1);
  const item = valueAt(state, row);
  if (!/^\[\d+\]$/.test(row.at(-1) ?? '') || !Array.isArray(valueAt(state, listPath))) {
    return (one) => valueAt(one, row);
  }

  const identity = (value: unknown): unknown => valueAt(value, ['.id']) ?? value;
  return (one) => {
    const list = valueAt(one, listPath);
    return Array.isArray(list)
      ? list.find((other) => isSame(identity(other), identity(item)))
      : undefined;
  };
}

/** The entries of the state's collections whose keys occur in the text of an operation. */
function namedIn(operation: string, state: unknown): Path[] {
  const values = new Set(operation.match(/"(?:\\.|[^"\\])*"(?!:)|-?\d+/g));
  return compare(state, state).flatMap(({ path, values: [collection] }) =>
    compare(collection, collection)
      .map((part) => part.path[0] ?? '')
      .filter((step) => !Array.isArray(collection) && values.has(keyOf(step)))
      .map((step) => [...path, step]),
  );
}

function keyOf(step: string): string {
  return /^(?:\.get\(|\.has\(|\[)(.*).$/.exec(step)?.[1] ?? `"${step.slice(1)}"`;
}
