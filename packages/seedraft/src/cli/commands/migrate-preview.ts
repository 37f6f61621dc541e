/** What `seedraft migrate` shows once its dry run has passed: the changes, and the invariants. */
import { inspect } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import {
  type CheckedInvariant,
  checkInvariants,
  describeRows,
  type Preview,
  type TableMachine,
  toJson,
} from '../../../../machine/src/index.ts';
import { sanitizeLine, timeLimit } from '../../../../support/src/index.ts';
import { plural, type Untested } from '../../../../testbed/src/index.ts';
import { warn } from '../output.ts';

/** In ms. */
const INVARIANT_TIMEOUT = 60_000;
/** An invariant may hold all rows decoded, beside the stored ones. */
const HEAP_PER_BYTE = 20;
const MAX_SHOWN = 1000;

function show(value: unknown): string {
  const text = inspect(value, { depth: 8, breakLength: Infinity, compact: true });
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}...` : text;
}

export function previewLines(preview: Preview): string[] {
  const { name, isField, hasMigration, rows, changedRows, example } = preview;
  const ofTable = `the migration changes ${changedRows.toLocaleString('en')} of ${plural(rows, 'row')}`;
  const ofField = `the migration ${changedRows === 0 ? 'keeps' : 'changes'} this field`;
  const without = `${isField ? 'a field' : plural(rows, 'row')}, unchanged: there is no migrate.${name}`;
  const lines = [`${name}: ${hasMigration ? (isField ? ofField : ofTable) : without}`];
  if (example !== null) {
    const { key, before, after } = example;
    if (!isField) lines.push(`  key     ${show(key)}`);
    if (changedRows === 0) lines.push(`  stays   ${show(before)}`);
    else lines.push(`  before  ${show(before)}`, `  after   ${show(after)}`);
  }
  return lines.map((line) => sanitizeLine(line));
}

export function warnOfLostValues({ name, isField, lostValues }: Preview): void {
  for (const [lost, rows] of lostValues) {
    const where = isField ? `${name}${lost}` : `row${lost} in ${plural(rows, 'row')}`;
    warn(
      sanitizeLine(
        `after migrate.${name}, ${where}, and was not before. Look for a misspelled property before you deploy, since a migration cannot be undone.`,
      ),
    );
  }
}

export function previewJson({ example, lostValues, ...counts }: Preview): object {
  return {
    ...counts,
    example: example && {
      key: toJson(example.key),
      before: toJson(example.before),
      after: toJson(example.after),
    },
    lostValues: Array.from(lostValues, ([problem, rows]) => ({ problem: `row${problem}`, rows })),
  };
}

/** Returns those that it cannot check as `untested`. Throws SnapshotError. */
export function checkedInvariants(
  machine: TableMachine,
  chunks: Iterable<unknown>,
  bytes: number,
  changedIndexes: readonly string[],
): { readonly checked: CheckedInvariant[]; readonly untested: Untested[] } {
  const unchecked = (name: string, why: string): Untested => {
    const sentence = `the invariant "${name}" was not checked, since ${why}`;
    return { kind: 'rule', name, item: `rule ${name}`, sentence, fails: true };
  };
  const names = [...machine.spec.invariants.keys()];
  const heap = HEAP_PER_BYTE * bytes;
  if (names.length === 0 || heap > getHeapStatistics().heap_size_limit) {
    const why = `that needs all rows in memory. If you have enough, set NODE_OPTIONS=--max-old-space-size=${Math.ceil(heap / 2 ** 20)}`;
    return { checked: [], untested: names.map((name) => unchecked(name, why)) };
  }
  const all = checkInvariants(machine, chunks, changedIndexes, timeLimit(INVARIANT_TIMEOUT));
  const why = `it has not returned within ${INVARIANT_TIMEOUT / 1000} s. Let it read fewer rows`;
  return {
    checked: all.filter(({ outcome }) => outcome !== 'timeout'),
    untested: all.flatMap(({ name, outcome }) =>
      outcome === 'timeout' ? unchecked(name, why) : [],
    ),
  };
}

/** Returns null if it holds. Without a migration, the backup itself breaks the invariant. */
export function describeBroken(checked: CheckedInvariant, isMigrated: boolean): string | null {
  const where = isMigrated ? 'the migrated rows' : 'the rows of the backup';
  const subject = `the invariant "${checked.name}"`;
  if (checked.outcome === 'threw') return `${subject} threw on ${where}: ${checked.error}`;
  if (checked.outcome !== 'broken') return null;
  const read = isMigrated
    ? 'The last rows that it read'
    : 'The last rows that it read, which need not be the cause';
  const rows = checked.rows.length > 0 ? ` ${read}: ${describeRows(checked.rows, show)}` : '';
  return `${subject} does not hold on ${where}.${rows}`;
}
