/** What a step has read and written, and which earlier steps it therefore depends on. */
import { FIELDS } from '../../../../machine/src/index.ts';
import type { OnRead } from '../runner/rows.ts';
import type { Taken } from '../runner/steps.ts';
import type { DrawnCall } from './guide.ts';
import { prefixOfName } from './known.ts';
import type { Leaf } from './leaves.ts';
import { mapStep, productsOf } from './products.ts';

/** A scan may read thousands of rows, and its first ones say enough. */
const MAX_READS = 48;
/** Shorter waits only pace the calls, and no step is taken to depend on them. */
export const MAX_PACE = 1000;

export class ReadSet {
  /** The names that were asked for, and the starts of ranges. */
  readonly sought: string[] = [];
  readonly found = new Set<string>();
  /**
   * For each table and index, whether a lookup has hit or missed. This approximates the branches
   * taken.
   */
  readonly outcomes = new Set<string>();

  /** Counts the tables and indexes in which a row was found. */
  hits = 0;

  readonly add: OnRead = (name, found) => {
    if ((name[0] !== 't' && name[0] !== 'x') || this.sought.length === MAX_READS) return;
    this.sought.push(name);
    const outcome = prefixOfName(name) + (found === undefined ? '-' : '+');
    if (found !== undefined && !this.outcomes.has(outcome)) this.hits += 1;
    // A second row of a table, such as the membership of another user, is a case of its own.
    const isSecond = found === name && !this.found.has(name) && this.outcomes.has(outcome);
    this.outcomes.add(isSecond ? `${outcome}+` : outcome);
    if (found !== undefined) this.found.add(found);
  };
}

export interface Trace {
  readonly taken: Taken;
  /** The first handler that the step has run, or '' if it has run none. */
  readonly handler: string;
  readonly drawn: DrawnCall | undefined;
  readonly reads: ReadSet;
  readonly written: readonly string[];
  /** The last earlier step that has changed the state. */
  readonly previous: Trace | undefined;
}

export function traceOf(taken: Taken, reads: ReadSet, previous?: Trace, drawn?: DrawnCall): Trace {
  const written: string[] = [];
  for (const one of taken.transactions) for (const { name } of one.written) written.push(name);
  const handler = taken.transactions[0]?.task.name ?? '';
  return { taken, handler, drawn, reads, written, previous };
}

export const rejectionOf = ({ taken }: Trace): string | undefined => taken.answer?.[1];

/** A search returns to the same steps many times. */
const slices = new WeakMap<Trace, readonly Trace[]>();
const trimmedSlices = new WeakMap<readonly Trace[], readonly Trace[]>();

/**
 * Returns the backward slice of a step: the steps that wrote what it read, and so on, oldest first.
 * A step may also depend on the time, so `keepsTime` adds all long waits.
 */
export function sliceOf(last: Trace, keepsTime = false): readonly Trace[] {
  return keepsTime ? findSlice(last, true) : slices.getOrInsertComputed(last, findSlice);
}

function findSlice(last: Trace, keepsTime = false): Trace[] {
  const [slice, needed] = [[] as Trace[], new Set<string>()];
  for (let at: Trace | undefined = last; at !== undefined; at = at.previous) {
    const { taken, reads, written } = at;
    // A step that also writes rows mostly uses the fields as a counter, on which nothing depends.
    const isSetting = written.length === 1 && written[0] === FIELDS;
    const isNeeded = at === last || isSetting || written.some((name) => needed.has(name));
    if (isNeeded || 'upgrade' in taken.step || (keepsTime && taken.waited > MAX_PACE))
      slice.push(at);
    if (!isNeeded) continue;
    for (const name of reads.sought) needed.add(name);
    for (const name of reads.found) needed.add(name);
  }
  return slice.reverse();
}

/**
 * Drops the steps of a slice that are probably needless, such as all but the last edit of a row.
 * Without this, slices would grow with each mutation.
 */
export const trimmed = (slice: readonly Trace[]): readonly Trace[] =>
  trimmedSlices.getOrInsertComputed(slice, trim);

function trim(slice: readonly Trace[]): Trace[] {
  const [kept, handlers, rows, makers] = [
    [] as Trace[],
    new Set<string>(),
    new Set<string>(),
    new Set<Trace | undefined>(),
  ];
  const origins = new Map<Leaf, Trace>();
  for (const trace of slice.toReversed())
    for (const { value } of productsOf(trace.taken).values())
      if (typeof value === 'string') origins.set(value, trace);
  for (const trace of slice.toReversed()) {
    const { taken, reads, written, handler } = trace;
    const { transactions } = taken;
    const changes =
      transactions.length === 1
        ? transactions[0]!.written
        : transactions.flatMap((one) => one.written);
    const inserted = changes.filter(({ before }) => before === undefined).map(({ name }) => name);
    const isNeeded =
      kept.length === 0 ||
      !('f' in taken.step || 'effect' in taken.step) ||
      (!handlers.has(handler) &&
        written.some((name) => rows.has(name) || (written.length === 1 && name === FIELDS))) ||
      inserted.some((name) => rows.has(name)) ||
      makers.has(trace);
    if (!isNeeded) continue;
    kept.push(trace);
    handlers.add(handler);
    mapStep(taken.step, (leaf) => makers.add(origins.get(leaf)));
    for (const name of inserted) rows.delete(name);
    // A step that replaces a row by a new one, as a second invitation does, also works without it.
    const replaced = changes.filter(
      ({ name, after }) =>
        after === undefined &&
        'f' in taken.step &&
        inserted.some((one) => prefixOfName(one) === prefixOfName(name)),
    );
    for (const name of reads.found) if (!replaced.some((one) => one.name === name)) rows.add(name);
  }
  return kept.reverse();
}
