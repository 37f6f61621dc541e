/**
 * Compares the records in a member's database with those that it still needs, whichever boot wrote
 * them (S22.records). The store may delete a record with a later write, so time is counted in
 * writes. The store's own list of garbage is not consulted.
 */

import type { Index } from '../../../packages/core/src/index.ts';
import { type Batch, parseKey, type Resumption } from '../../../packages/store/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { type Audited, storeViolation } from './store-violation.ts';

type Parsed = NonNullable<ReturnType<typeof parseKey>>;

/** Audits one boot. */
export class RecordAudit {
  readonly #member: Audited;
  readonly #chain: Resumption['chain'];
  /** The most deletions in one batch. */
  readonly #deletes: number;
  readonly #records = new Map<string, Parsed>();
  /** The sizes of the snapshots that the member has not dropped. */
  readonly #sizes = new Map<string, number>();
  /** The last index of the log after each group. The groups of earlier boots count as one. */
  readonly #ends: { readonly seq: number; readonly lastIndex: Index }[] = [];
  /** By snapshot: the index up to which it replaces the log, once it is durable. */
  readonly #replaces = new Map<string, Index>();
  #firstGroup = 0;
  #newestBase = 0;
  /** The records that the last audit found to be needless, and the writes since. */
  #suspects: Set<string>;
  #writes = 0;
  #hasWritten = false;

  constructor(member: Audited, keys: Iterable<string>, { chain }: Resumption, deletes: number) {
    this.#member = member;
    this.#chain = chain;
    this.#deletes = deletes;
    for (const key of keys) this.#add(key);
    if (chain.snapshot !== null) this.#sizes.set(chain.snapshot.id, chain.snapshot.size);
    this.#noteEnd();
    this.#suspects = this.#needless();
  }

  onSnapshotWrite(id: string, end: number): void {
    this.#sizes.set(id, end);
  }

  onReplace(id: string, upTo: Index): void {
    this.#replaces.set(id, upTo);
  }

  onDrop(id: string): void {
    this.#sizes.delete(id);
  }

  /** Records a durable batch, after the store was notified. */
  onWritten({ deletes, puts }: Batch): void {
    this.#hasWritten = true;
    for (const key of deletes) {
      this.#records.delete(key);
      this.#suspects.delete(key);
    }
    for (const { key } of puts) {
      this.#add(key);
      this.#suspects.delete(key);
    }
    this.#noteEnd();

    // A full batch had no room for more deletions.
    if (deletes.length < this.#deletes) this.#writes += 1;
    if (this.#writes <= BOUNDS.writesUntilDeleted) return;
    const needless = this.#needless();
    this.#reject([...this.#suspects].filter((key) => needless.has(key)));
    this.#suspects = needless;
    this.#writes = 0;
  }

  /** An idle store may leave deletions for its next write: compacted groups, and a few others. */
  checkAtRest(): void {
    const chunks = [...this.#needless()].filter((key) => this.#records.get(key)!.kind !== 'group');
    if (this.#hasWritten && chunks.length >= this.#deletes) this.#reject(chunks);
  }

  #add(key: string): void {
    const record = parseKey(key);
    if (record === null) return;
    this.#records.set(key, record);
    if (record.kind === 'base') this.#newestBase = Math.max(this.#newestBase, record.seq);
  }

  #noteEnd(): void {
    const { nextSeq, lastIndex, snapshot } = this.#chain;
    const ends = this.#ends;
    if (ends.at(-1)?.seq !== nextSeq - 1) ends.push({ seq: nextSeq - 1, lastIndex });
    const upTo = snapshot === null ? undefined : this.#replaces.get(snapshot.id);
    if (upTo === undefined) return;
    this.#replaces.delete(snapshot!.id);
    // The newest group holds the term and the vote.
    while (ends.length > 1 && ends[0]!.lastIndex <= upTo) this.#firstGroup = ends.shift()!.seq + 1;
  }

  #needless(): Set<string> {
    const keys = new Set<string>();
    this.#records.forEach((record, key) => {
      if (!this.#isNeeded(record)) keys.add(key);
    });
    return keys;
  }

  #isNeeded(record: Parsed): boolean {
    if (record.kind === 'chunk') {
      const { snapshot } = this.#chain;
      const inForce = record.id === snapshot?.id ? snapshot.size : 0;
      return record.offset < Math.max(inForce, this.#sizes.get(record.id) ?? 0);
    }
    if (record.seq < this.#newestBase) return false;
    return record.kind === 'base' || record.seq >= this.#firstGroup;
  }

  #reject([first, ...more]: readonly string[]): void {
    if (first === undefined) return;
    const others = more.length > 0 ? ` and ${more.length} more` : '';
    throw storeViolation(
      this.#member,
      'S22.records',
      `keeps the record ${first}${others}, which nothing needs`,
    );
  }
}
