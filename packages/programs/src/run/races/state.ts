/**
 * Turns changed rows into facts that can be compared between trials, although each trial has other
 * users, ids and times.
 */
import { patternOf, type Row, type RowChange } from '../../servers/changes/changes.ts';
import { EPOCH_MS } from '../../shims/realm/date.ts';

/**
 * `rows`: added less removed. `amount`: by how much a number has changed. `value`: what was
 * written. `removed`: elements that a list or an object has lost. `repeats`: new rows share a short
 * value.
 */
export type Aspect = 'rows' | 'amount' | 'value' | 'removed' | 'repeats';

export interface Fact {
  readonly table: string;
  /** The table with the column, and the place in its JSON. */
  readonly path: string;
  readonly aspect: Aspect;
  /** Sorted. */
  readonly values: string[];
}

/** By aspect and path. */
export type Facts = ReadonlyMap<string, Fact>;

export const TIME = 'a time';
export const NULL = 'null';
const ISO_TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;
const DAY_MS = 86_400_000;
const NAME_OF_TIME = /[tT]ime|[dD]ate|[eE]xp|[uU]ntil|(_at|At)$/;
/** A number as text: a decimal in JSON, or the type `money`. */
const NUMBER = /^-?\$?\d{1,19}(,\d{3})*(\.\d+)?$/;
/** Shorter strings may equal an id by chance. */
const MIN_ID_LENGTH = 8;
/** A number, or a text with one at its end, such as that of an invoice. */
const SEQUENCE_NUMBER = /^"?\D{0,12}\d[\d/-]{0,11}"?$/;

/** A balance may be as large as a time in seconds, so a distant time needs the name of one. */
function isTime(value: unknown, path: string): boolean {
  if (typeof value === 'string' && ISO_TIME.test(value)) return true;
  const number = typeof value === 'string' || typeof value === 'number' ? Number(value) : 0;
  const within = (NAME_OF_TIME.test(path) ? 3650 : 400) * DAY_MS;
  return [1000, 1, 0.001].some((unit) => Math.abs(number * unit - EPOCH_MS) < within);
}

/** NaN for anything else. */
function numberIn(value: unknown): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && NUMBER.test(value)
    ? Number(value.replaceAll(/[$,]/g, ''))
    : NaN;
}

function parsed(value: unknown): unknown {
  if (typeof value !== 'string' || !/^[[{]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    return value;
  }
}

/** A scalar. `place` has the real keys and `path` their patterns; neither has indexes of lists. */
interface Leaf {
  readonly column: string;
  readonly place: string;
  readonly path: string;
  readonly value: unknown;
}

function leavesOf(table: string, row: Row | null): Leaf[] {
  const leaves: Leaf[] = [];
  for (const [column, top] of Object.entries(row ?? {})) {
    const start = column === '' ? table : `${table}.${column}`;
    const open: [string, string, unknown][] = [[start, start, top]];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      const [place, path] = next;
      const value = parsed(next[2]);
      if (Array.isArray(value))
        for (const one of value) open.push([`${place}[]`, `${path}[]`, one]);
      else if (typeof value !== 'object' || value === null)
        leaves.push({ column, place, path, value });
      else {
        for (const [key, one] of Object.entries(value))
          open.push([`${place}.${key}`, `${path}.${patternOf(key)}`, one]);
      }
    }
  }
  return leaves;
}

function without(leaves: readonly Leaf[], others: readonly Leaf[]): Leaf[] {
  const keyOf = ({ place, value }: Leaf): string => `${place} ${JSON.stringify(value)}`;
  const counts = new Map<string, number>();
  for (const key of others.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return leaves.filter((leaf) => {
    const key = keyOf(leaf);
    return counts.set(key, (counts.get(key) ?? 0) - 1).get(key)! < 0;
  });
}

export const signed = (number: number): string =>
  `${number > 0 ? '+' : ''}${Number(number.toPrecision(12))}`;

/** Ids of new rows get a name, so that a reference to the wrong row still shows. */
function namesOfIds(changes: readonly RowChange[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const { table, before, after, ids } of changes) {
    if (before !== null) continue;
    for (const column of Object.keys(ids).filter((one) => ids[one] === table)) {
      const id = after![column];
      if (id === null) continue;
      names.set(`${table} ${JSON.stringify(id)}`, `a new ${table}`);
      if (typeof id === 'string' && id.length >= MIN_ID_LENGTH) names.set(id, `a new ${table}`);
    }
  }
  return names;
}

export function factsOf(
  changes: readonly RowChange[],
  isIgnored: (path: string) => boolean,
): Facts {
  const facts = new Map<string, Fact>();
  const add = (table: string, path: string, aspect: Aspect, value: string): void => {
    if (isIgnored(path)) return;
    const key = `${aspect} ${path}`;
    if (!facts.has(key)) facts.set(key, { table, path, aspect, values: [] });
    facts.get(key)!.values.push(value);
  };
  const names = namesOfIds(changes);
  const rows = new Map<string, number>();
  const numbers = new Set<string>();

  for (const { table, before, after, ids } of changes) {
    rows.set(table, (rows.get(table) ?? 0) + Number(before === null) - Number(after === null));
    if (after === null) continue;
    const [earlier, later] = [leavesOf(table, before), leavesOf(table, after)];
    const lost = without(earlier, later);
    const replaced = new Map(
      lost.filter(({ place }) => !place.includes('[]')).map((one) => [one.place, one]),
    );

    for (const { column, place, path, value } of without(later, earlier)) {
      const old = replaced.get(place)?.value;
      replaced.delete(place);
      if (isTime(value, path) && isTime(old, path)) continue;
      const id = Object.hasOwn(ids, column) ? `${ids[column]} ${JSON.stringify(value)}` : null;
      const name = names.get(id ?? '') ?? names.get(value as string);
      const text = name ?? (isTime(value, path) ? TIME : JSON.stringify(value));
      add(table, path, 'value', text);
      const amount = numberIn(value) - numberIn(old);
      if (!Number.isNaN(amount) && id === null) add(table, path, 'amount', signed(amount));
      if (before !== null || id !== null || !SEQUENCE_NUMBER.test(text)) continue;
      if (numbers.has(`${path} ${text}`)) add(table, path, 'repeats', '');
      numbers.add(`${path} ${text}`);
    }
    for (const { path } of [
      ...replaced.values(),
      ...lost.filter(({ place }) => place.includes('[]')),
    ])
      add(table, path, 'removed', '');
  }

  for (const [table, count] of rows) if (count !== 0) add(table, table, 'rows', signed(count));
  for (const { values } of facts.values()) values.sort();
  return facts;
}
