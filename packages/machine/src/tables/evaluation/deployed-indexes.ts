/** Compares the indexes and fields of this member's code with those of the applied rows. */
import type { Evaluation } from '../../../../replica/src/index.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import type { Catalog } from '../transactions/catalog.ts';
import { nameOfIndex } from '../transactions/declarations.ts';
import { IndexCheck } from './index-check.ts';
import type { Supervised } from './supervised.ts';

type Port = Evaluation['indexes'];

export class DeployedIndexes implements Port {
  readonly declared: readonly string[];
  readonly #supervised: Supervised;
  readonly #onCleared: () => void;
  #applied!: AppliedRows;
  #check!: IndexCheck;
  /** The unique indexes of the catalog. They are cached, since a leader asks after each input. */
  #recorded: readonly (readonly [table: string, index: string])[] | null = null;
  /** This is cached for the same reason. It is undefined until it is computed. */
  #conflict: string | null | undefined;

  constructor(supervised: Supervised, onCleared: () => void) {
    this.#supervised = supervised;
    this.#onCleared = onCleared;
    const { tables } = supervised.executor.declarations;
    this.declared = tables.flatMap((table) => [table.name, ...uniqueNames(table)]);
  }

  open(applied: AppliedRows): void {
    this.#applied = applied;
    this.#check = new IndexCheck(this.#supervised, applied, this.#onCleared);
    this.#forgetCatalog();
  }

  #forgetCatalog(): void {
    this.#recorded = null;
    this.#conflict = undefined;
  }

  readonly droppedBy = (declared: readonly string[]): readonly string[] => {
    this.#recorded ??= this.#supervised.executor
      .catalogOf(this.#applied)
      .tables.flatMap((table) => uniqueNames(table).map((name) => [table.name, name] as const));
    // If the code does not declare a table at all, the table's indexes are not dropped.
    return this.#recorded
      .filter(([table, index]) => declared.includes(table) && !declared.includes(index))
      .map(([, index]) => index);
  };

  conflict(): string | null {
    const { executor } = this.#supervised;
    const { version } = this.#applied.head;
    if (version === 0 || version > executor.declarations.version) return null;
    if (this.#conflict === undefined)
      this.#conflict = executor.conflictWith(executor.catalogOf(this.#applied));
    return this.#conflict;
  }

  #hasOwnVersion(): boolean {
    return this.#applied.head.version === this.#supervised.executor.declarations.version;
  }

  check(): IndexCheck | null {
    return this.#hasOwnVersion() && this.conflict() === null ? this.#check : null;
  }

  noteLeader(isSelf: boolean): void {
    this.#check.noteLeader(isSelf);
  }

  /** Call this after a change is applied. `before` is the old catalog if the change replaced it. */
  noteChange(change: readonly unknown[], before: Catalog | null): void {
    if (before !== null) this.#forgetCatalog();
    if (this.#hasOwnVersion()) this.#check.noteChange(change, before);
  }
}

function uniqueNames(table: {
  readonly name: string;
  readonly indexes: readonly { readonly name: string; readonly isUnique: boolean }[];
}): string[] {
  return table.indexes.filter(({ isUnique }) => isUnique).map((one) => nameOfIndex(table, one));
}
