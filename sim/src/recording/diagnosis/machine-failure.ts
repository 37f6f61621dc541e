/**
 * A user's machine threw, or broke its contract or an invariant. The steps are the commands that
 * made the rows concerned: those that an invariant read last, or that the failing command changed,
 * or else those that it names.
 */
import { compare, differencesOf, isSame, type Path, valueAt } from '../../values/compare.ts';
import type { MachineFinding } from '../../violations/machine.ts';
import { mentions } from '../subject/matcher.ts';
import type { Evidence, Findings } from './evidence.ts';
import { beforeAndAfter, historyOf, lastTransition, type Selector } from './state-history.ts';
import { code, keyIn } from './text.ts';

const MAX_ROWS = 3;

export function machineFailure(evidence: Evidence, finding: MachineFinding): Findings {
  const { recording } = evidence;
  const { problem, state, advice, operation, invariant } = finding;
  const { about, violation } = recording.header;
  const told = {
    headline: problem.replace(/\.$/, ''),
    details: [state && `State: ${state}`, advice].filter((line) => line !== undefined),
    isComplete: true,
  };
  // Its runs are the steps (effects.ts).
  if (finding.effect !== undefined) return told;

  const [member = ''] = about.members;
  const end = { member, event: violation!, failed: `${member} runs ${code(operation)}` };

  const last = lastTransition(evidence, end);
  const [root = ''] = last?.after.keys() ?? [];
  const before = last?.before.get(root);
  const changed = differencesOf(before, last?.after.get(root)).map(({ path }) => path);
  const paths = finding.rows ?? (changed.length > 0 ? changed : rowsNamedBy(operation, before));
  const parts = paths.slice(0, MAX_ROWS).map((path) => rowAt(path, before));
  // The result of an effect may come after the row that waited for it has gone from another table.
  if (operation.includes(' for the effect '))
    parts.push(...rowsWithSameKey(paths[0] ?? [], before));
  // An invariant relates several rows. Unless those are known, their neighbours matter too.
  if ((invariant !== undefined && (finding.rows?.length ?? 0) < 2) || parts.length === 0) {
    parts.push((one) => valueAt(one, changed[0]?.slice(0, -1) ?? []));
  }

  return {
    ...told,
    steps: last ? historyOf(evidence, end, root, parts) : [{ event: end.event, why: end.failed }],
    states: beforeAndAfter(last),
  };
}

/** Selects the entry of the outermost collection on the path. */
function rowAt(path: Path, state: unknown): Selector {
  const at = path.findIndex((step) => /^(\.get\(|\.has\(|\[)/.test(step));
  const row = path.slice(0, at < 0 ? 2 : at + 1);
  const listIn = (one: unknown): unknown => valueAt(one, row.slice(0, -1));
  const isListItem = /^\[\d+\]$/.test(row.at(-1) ?? '') && Array.isArray(listIn(state));
  if (!isListItem) return (one) => valueAt(one, row);

  // The items of a list move, so one is known by its id, or else by its value.
  const identity = (item: unknown): unknown => valueAt(item, ['.id']) ?? item;
  const wanted = identity(valueAt(state, row));
  return (one) => [listIn(one)].flat().find((item) => isSame(identity(item), wanted));
}

/** Selects the row with the key of this one in each other table. */
function rowsWithSameKey([table, key]: Path, state: unknown): Selector[] {
  if (!key?.startsWith('.get(')) return [];
  return Object.entries(state ?? {})
    .filter(([name, rows]) => rows instanceof Map && `.${name}` !== table)
    .map(
      ([name]) =>
        (one) =>
          valueAt(one, [`.${name}`, key]),
    );
}

/** The entries of the state's collections whose keys occur in the text of an operation. */
function rowsNamedBy(operation: string, state: unknown): Path[] {
  return compare(state, state).flatMap(({ path, values: [collection] }) =>
    compare(collection, collection)
      .flatMap((entry) => (Array.isArray(collection) ? [] : entry.path))
      .filter((step) => mentions(operation, keyIn(step)))
      .map((step) => [...path, step]),
  );
}
