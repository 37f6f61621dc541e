/**
 * What a search has learned about the fields of inputs and callers: where their values come from.
 */
import { encodeKey, endOfKey } from '../../../../machine/src/index.ts';
import type { Domain } from '../inputs/dice.ts';
import {
  type Column,
  type Known,
  type KnownRecord,
  prefixOfName,
  type Source,
  type SourceList,
} from './known.ts';
import { isIdField, type Leaf, stemOf } from './leaves.ts';

/** Old observations are dropped, so that a coincidence (the amount 1 and the id 1) is forgotten. */
const MAX_OBSERVATIONS = 16;
/** Only the last word of a name is matched, so `times` and `startLevel` are not taken for dates. */
const TIME_NAME =
  /(^|_)(at|on|from|to|now|time|timestamp|date|until|since|start|end|expires|expiry|due|deadline|before|after)$/;

export class Field {
  readonly name: string;
  readonly mayBeTime: boolean;
  readonly #isNamedLikeId: boolean;
  /** For each recent call, the key columns in which the handler looked up this field's value. */
  readonly lookups: (readonly Column[])[] = [];
  /** For each recent success without a lookup, the columns of the rows read that held the value. */
  readonly #matches: (readonly Column[])[] = [];
  /** Whether the handler has looked the value up in any of the recent calls. */
  isLookedUp = false;
  /** The table in which the handler has last looked the value up. */
  #table: Source | undefined;
  /** The columns in which the value must occur without being a key, as the id of an order's line. */
  innerColumns: readonly Column[] = [];
  readonly #sources: SourceList;
  readonly #stem: string;
  readonly #alike: Column[] = [];
  #compared = 0;
  /** Counts the successful calls in which the value was, or was not, an existing key. */
  readonly #successes = { found: 0, missing: 0 };

  constructor(name: string, sources: SourceList) {
    this.name = name;
    this.mayBeTime = TIME_NAME.test(name.replace(/[A-Z]/g, (one) => `_${one.toLowerCase()}`));
    this.#isNamedLikeId = /(^id|Id|_id)s?$/.test(name);
    this.#sources = sources;
    this.#stem = stemOf(name);
  }

  /** The columns with a similar name. A key, id or bare result is matched by its source's name. */
  get alike(): readonly Column[] {
    const { columns } = this.#sources;
    for (; this.#compared < columns.length; this.#compared += 1) {
      const column = columns[this.#compared]!;
      const { source, field } = column;
      const isNameless = /^(#|(id|result|value)$)/.test(field);
      const label = (isNameless ? source.name : field === 'caller' ? 'user' : field).toLowerCase();
      const isAlike = this.#stem === '' ? isNameless : label.includes(this.#stem);
      if (source.kind !== 'index' && (isAlike || field === this.name)) this.#alike.push(column);
    }
    return this.#alike;
  }

  mayBeInnerId({ format }: Domain): boolean {
    return (this.#isNamedLikeId || format === 'uuid') && !this.isLookedUp;
  }

  /** Returns the newest keys of the table or index in which the handler first looks it up. */
  keysIn(known: Known): Leaf[] {
    const [column] = this.lookups.findLast(({ length }) => length > 0) ?? [];
    const records = column ? known.of(column.source).slice(-MAX_OBSERVATIONS) : [];
    return records.flatMap(({ values, fields }) => values[fields.indexOf(column!.field)] ?? []);
  }

  /** Returns the row whose whole key is this value, in a table in which the handler looks it up. */
  rowFor(value: Leaf, known: Known): KnownRecord | undefined {
    return (
      this.#table &&
      known
        .of(this.#table)
        .findLast(({ values, fields }) => values[0] === value && fields[1] !== '#1')
    );
  }

  /** Whether a call has succeeded with a value that was no key yet. */
  get takesNewKeys(): boolean {
    return this.#successes.missing > 0;
  }

  #addLookup(columns: readonly Column[]): void {
    if (this.lookups.push(columns) > MAX_OBSERVATIONS) this.lookups.shift();
    const latest = this.lookups.findLast(({ length }) => length > 0);
    this.isLookedUp = latest !== undefined;
    this.#table = latest?.find(({ source }) => source.kind === 'table')?.source;
  }

  #observeMatches(value: Leaf, rows: readonly KnownRecord[]): void {
    const columns = rows.flatMap(({ source, values, fields }) => {
      const field = fields.find(
        (one, at) =>
          values[at] === value && (typeof value === 'string' || (isIdField(one) && one[0] !== '#')),
      );
      return field === undefined ? [] : this.#sources.column(source, field);
    });
    if (this.#matches.push(columns) > MAX_OBSERVATIONS) this.#matches.shift();
    const matched = this.#matches.filter(({ length }) => length > 0);
    this.innerColumns = matched.length >= 0.9 * this.#matches.length ? matched.flat() : [];
  }

  /** The fraction of this field's values that should not be existing keys. */
  get shareOfNewKeys(): number {
    const { found, missing } = this.#successes;
    if (missing === 0) return found === 0 ? 0.15 : 0.05;
    return found === 0 ? 0.5 : 0.25;
  }

  /** Returns the table or index in which the handler first looked the value up, if any. */
  observe(
    value: Leaf,
    names: readonly string[],
    known: Known,
    hasSucceeded: boolean,
  ): { readonly source: Source; readonly isFound: boolean } | undefined {
    if (typeof value !== 'string' && typeof value !== 'number') return undefined;
    const encoded = encodeKey(value);
    const columns = new Set<Column>();
    for (const name of names) {
      const part = name.includes(encoded) ? partOfKey(name, encoded) : -1;
      const source = part < 0 ? null : this.#sources.ofPrefix(prefixOfName(name));
      if (source !== null) columns.add(this.#sources.column(source, `#${part}`));
    }
    const [first] = columns;
    // A rejected call without a lookup proves nothing, since it may have returned early.
    if (first !== undefined || hasSucceeded) this.#addLookup([...columns]);
    if (first === undefined) {
      if (hasSucceeded && (typeof value === 'string' || this.#isNamedLikeId))
        this.#observeMatches(value, known.rowsNamed(new Set(names)));
      return undefined;
    }
    const { source, field } = first;
    const isFound = known
      .of(source)
      .some(({ values, fields }) => values[fields.indexOf(field)] === value);
    if (hasSucceeded) this.#successes[isFound ? 'found' : 'missing'] += 1;
    return { source, isFound };
  }
}

const TUPLE = encodeKey([])[0];

/**
 * Returns which part of the key in `name` equals `encoded`, or -1. The key may be only a prefix.
 */
function partOfKey(name: string, encoded: string): number {
  const start = prefixOfName(name).length;
  if (name[start] !== TUPLE) return name.startsWith(encoded, start) ? 0 : -1;
  for (
    let [at, part] = [start + 1, 0];
    at > start && at < name.length && name[at] !== '\0';
    part += 1
  ) {
    if (name.startsWith(encoded, at)) return part;
    at = endOfKey(name, at);
  }
  return -1;
}
