/** What a search has learned about one command or query, by watching what it reads and writes. */
import type { Written } from '../tables/changes.ts';
import { Field } from './fields.ts';
import { type Known, prefixOfName, type Source, type SourceList } from './known.ts';
import type { Leaf } from './leaves.ts';

/** By the size of the table that it adds to. Operations meet on the same rows in a small world. */
const WEIGHT_OF_CREATING = [4, 2, 0.7, 0.4, 0.15];
const WEIGHT_OF_DELETING = 0.25;

export class OperationProfile {
  /** It was accepted without a caller, as a sign-up is. */
  isOpen = false;
  /** It has called a blocking function, such as a password hash. */
  isSlow = false;
  /** The tables and indexes in which it must find a row. */
  needs: readonly Source[] = [];
  /** The tables that it has written. */
  readonly writes = new Set<Source>();
  readonly #sources: SourceList;
  readonly #fields = { input: new Map<string, Field>(), caller: new Map<string, Field>() };
  #successes = 0;
  /** By source: the successes that have found a row in it. */
  readonly #found = new Map<Source, number>();
  #creates: Source | null = null;
  #deletes = false;

  constructor(sources: SourceList) {
    this.#sources = sources;
  }

  field(part: 'input' | 'caller', name: string): Field {
    const fields = this.#fields[part];
    if (!fields.has(name)) fields.set(name, new Field(name, this.#sources));
    return fields.get(name)!;
  }

  /** `names` are what the handler has read for these values, and `known` is the state before. */
  observeLookups(
    values: readonly { readonly field: Field; readonly value: Leaf }[],
    names: readonly string[],
    known: Known,
    hasSucceeded: boolean,
  ): void {
    const lookups = values.flatMap(
      ({ field, value }) => field.observe(value, names, known, hasSucceeded) ?? [],
    );
    if (!hasSucceeded) {
      if (this.#successes === 0 && lookups.length >= this.needs.length)
        this.needs = lookups.map(({ source }) => source);
      return;
    }
    this.#successes += 1;
    for (const source of new Set(lookups.filter(({ isFound }) => isFound).map((one) => one.source)))
      this.#found.set(source, (this.#found.get(source) ?? 0) + 1);
    // A lookup is missed now and then, as when the schema changes the case of a key.
    this.needs = [...this.#found.keys()].filter(
      (source) => this.#found.get(source)! >= 0.8 * this.#successes,
    );
  }

  observeWrites(written: readonly Written[]): void {
    const tableOf = ({ name }: Written): Source | null =>
      name[0] === 't' ? this.#sources.ofPrefix(prefixOfName(name)) : null;
    const rows = written.filter((one) => tableOf(one) !== null);
    for (const row of rows) this.writes.add(tableOf(row)!);
    // A command that also changes a row mostly adds to a log, which may grow.
    const isUpdate = rows.some(({ before, after }) => before !== undefined && after !== undefined);
    const added = rows.find(({ before }) => before === undefined);
    this.#creates = added === undefined || isUpdate ? null : tableOf(added);
    this.#deletes = added === undefined && rows.some(({ after }) => after === undefined);
  }

  /** False if a table that it needs is empty, so that it would most likely be rejected. */
  isEnabled(known: Known): boolean {
    // A slow sign-up is needed for the first users, whom the checkpoints then keep.
    if (this.isSlow && (this.#creates === null || known.of(this.#creates).length > 1)) return false;
    return this.needs.every((source) => known.of(source).length > 0);
  }

  /** This weight leads to a few rows in every table. */
  weightForBalance(known: Known): number {
    if (this.#creates === null) return this.#deletes ? WEIGHT_OF_DELETING : 1;
    return WEIGHT_OF_CREATING[known.of(this.#creates).length] ?? WEIGHT_OF_CREATING.at(-1)!;
  }
}
