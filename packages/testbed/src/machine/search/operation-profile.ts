/** What a search has learned about one command or query, by watching what it reads and writes. */
import type { Written } from '../tables/changes.ts';
import { Field } from './fields.ts';
import { type Known, prefixOfName, type Source, type SourceList } from './known.ts';
import type { Leaf } from './leaves.ts';

/**
 * The weight of an inserting operation, by the current size of its table. Tables are kept small, so
 * that operations collide on the same rows.
 */
const WEIGHT_OF_CREATING = [4, 2, 0.7, 0.4, 0.15];
const WEIGHT_OF_DELETING = 0.25;

export class OperationProfile {
  /** Whether the operation was ever accepted without a caller, as a sign-up is. */
  isOpen = false;
  /** Whether the operation has called a blocking function, such as a password hash. */
  isSlow = false;
  /** The tables and indexes in which the operation must find a row to succeed. */
  needs: readonly Source[] = [];
  /** The traits that nearly all of its successful callers have had. */
  callerNeeds: readonly string[] = [];
  /** The tables that the operation has written. */
  readonly writes = new Set<Source>();
  /** The tables that it has read, also through an index. */
  readonly reads = new Set<string>();
  readonly #sources: SourceList;
  readonly #fields = { input: new Map<string, Field>(), caller: new Map<string, Field>() };
  #successes = 0;
  /** For each source, the number of successful calls that found a row in it. */
  readonly #found = new Map<Source, number>();
  /** Counts the successful calls for each trait of their callers. */
  readonly #traits = new Map<string, number>();
  #creates: Source | null = null;
  #deletes = false;

  constructor(sources: SourceList) {
    this.#sources = sources;
  }

  field(part: 'input' | 'caller', name: string): Field {
    const fields = this.#fields[part];
    return fields.get(name) ?? fields.getOrInsert(name, new Field(name, this.#sources));
  }

  /** `names` are what the handler has read for these values, and `known` is the state before. */
  observeLookups(
    values: readonly { readonly field: Field; readonly value: Leaf }[],
    names: readonly string[],
    known: Known,
    hasSucceeded: boolean,
  ): void {
    for (const name of names) {
      const table = this.#sources.ofPrefix(prefixOfName(name))?.name;
      if (table) this.reads.add(table);
    }
    const rows = hasSucceeded ? [] : known.rowsNamed(new Set(names));
    // A wrong guess may equal an id that the handler has from elsewhere, and so seem to be looked
    // up.
    const isAmbiguous = (value: Leaf, at: number): boolean => {
      if (hasSucceeded || typeof value !== 'string') return false;
      const row = rows.find((one) => one.values.includes(value));
      return (
        values.findIndex((one) => one.value === value) < at ||
        (row !== undefined && row.fields[row.values.indexOf(value)]![0] !== '#')
      );
    };
    const lookups = values.flatMap(({ field, value }, at) =>
      isAmbiguous(value, at) ? [] : (field.observe(value, names, known, hasSucceeded) ?? []),
    );
    if (!hasSucceeded) {
      if (this.#successes === 0 && lookups.length >= this.needs.length)
        this.needs = lookups.map(({ source }) => source);
      return;
    }
    this.#successes += 1;
    for (const source of new Set(lookups.filter(({ isFound }) => isFound).map((one) => one.source)))
      this.#found.set(source, (this.#found.get(source) ?? 0) + 1);
    // The threshold allows for missed lookups, as when the schema changes the case of a key.
    this.needs = this.#usual(this.#found);
  }

  /** Takes the traits of the caller of a successful call. */
  observeCaller(traits: ReadonlySet<string>): void {
    for (const trait of traits) this.#traits.set(trait, (this.#traits.get(trait) ?? 0) + 1);
    this.callerNeeds = this.#usual(this.#traits);
  }

  isLikelyCaller(caller: unknown, known: Known): boolean {
    if (this.callerNeeds.length === 0) return true;
    const traits = known.traitsOf(caller);
    return this.callerNeeds.every((trait) => traits.has(trait));
  }

  /** Whether it writes a table that the other operation reads. */
  feeds({ reads }: OperationProfile): boolean {
    for (const { name } of this.writes) if (reads.has(name)) return true;
    return false;
  }

  #usual<Key>(counts: ReadonlyMap<Key, number>): Key[] {
    return [...counts.keys()].filter((key) => counts.get(key)! >= 0.8 * this.#successes);
  }

  observeWrites(written: readonly Written[]): void {
    const tableOf = ({ name }: Written): Source | null =>
      name[0] === 't' ? this.#sources.ofPrefix(prefixOfName(name)) : null;
    const rows = written.filter((one) => tableOf(one) !== null);
    for (const row of rows) this.writes.add(tableOf(row)!);
    // If a command also updates a row, its insert is usually a log record, whose table may grow.
    const isUpdate = rows.some(({ before, after }) => before !== undefined && after !== undefined);
    const added = rows.find(({ before }) => before === undefined);
    this.#creates = added === undefined || isUpdate ? null : tableOf(added);
    this.#deletes = added === undefined && rows.some(({ after }) => after === undefined);
  }

  /**
   * Returns false if the operation needs a table that is empty, so it would probably be rejected.
   */
  isEnabled(known: Known): boolean {
    // A slow operation such as a sign-up creates only the first rows, which checkpoints then keep.
    if (this.isSlow && (this.#creates === null || known.of(this.#creates).length > 1)) return false;
    return this.needs.every((source) => known.of(source).length > 0);
  }

  /** Returns a weight that steers the search towards a few rows in every table. */
  weightForBalance(known: Known): number {
    if (this.#creates === null) return this.#deletes ? WEIGHT_OF_DELETING : 1;
    return WEIGHT_OF_CREATING[known.of(this.#creates).length] ?? WEIGHT_OF_CREATING.at(-1)!;
  }
}
