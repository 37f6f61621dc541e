/**
 * What a search has learned about the fields of inputs and callers: where their values come from.
 */
import { encodeKey, endOfKey } from '#machine';
import { type Column, type Known, prefixOfName, type Source, type SourceList } from './known.ts';
import { type Leaf, stemOf } from './leaves.ts';

/** Old observations are dropped, so a coincidence such as the amount 1 and the id 1 fades. */
const MAX_OBSERVATIONS = 16;
/** It matches the last word of a name, so `times` and `startLevel` are no dates. */
const TIME_NAME =
  /(^|_)(at|on|from|to|now|time|timestamp|date|until|since|start|end|expires|expiry|due|deadline|before|after)$/;

export class Field {
  readonly name: string;
  readonly mayBeTime: boolean;
  /** For each of its latest calls: the keys in which the handler has looked the value up. */
  readonly lookups: (readonly Column[])[] = [];
  readonly #sources: SourceList;
  readonly #stem: string;
  readonly #alike: Column[] = [];
  #compared = 0;
  /**
   * Among the calls that have succeeded: how often the value was an existing key, and a new one.
   */
  readonly #successes = { found: 0, missing: 0 };

  constructor(name: string, sources: SourceList) {
    this.name = name;
    this.mayBeTime = TIME_NAME.test(name.replace(/[A-Z]/g, (one) => `_${one.toLowerCase()}`));
    this.#sources = sources;
    this.#stem = stemOf(name);
  }

  /** The columns with a similar name. A key, an id or a bare result has the name of its source. */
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

  /** The share of its values that should not be existing keys. */
  get shareOfNewKeys(): number {
    const { found, missing } = this.#successes;
    if (missing === 0) return found === 0 ? 0.15 : 0.05;
    return found === 0 ? 0.5 : 0.25;
  }

  /** Returns where the handler has first looked the value up, if it has. */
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
    // A rejected call may have ended before its lookup.
    if ((first !== undefined || hasSucceeded) && this.lookups.push([...columns]) > MAX_OBSERVATIONS)
      this.lookups.shift();
    if (first === undefined) return undefined;
    const { source, field } = first;
    const isFound = known
      .of(source)
      .some(({ values, fields }) => values[fields.indexOf(field)] === value);
    if (hasSucceeded) this.#successes[isFound ? 'found' : 'missing'] += 1;
    return { source, isFound };
  }
}

const TUPLE = encodeKey([])[0];

/** The position of an encoded value in the key that a name holds, or -1. The key may be cut off. */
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
