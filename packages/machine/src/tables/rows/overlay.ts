/**
 * A layer of writes over another view of the rows. It holds the writes of the leader's unapplied
 * entries, or those of one transaction.
 */

import { firstFrom } from '../../../../basics/src/index.ts';
import { assertInvariant } from './invariant.ts';
import {
  type Counted,
  countStep,
  type ListedRow,
  listRow,
  listStep,
  type RowView,
  type Write,
} from './layout.ts';
import { TUNING, type Tuning } from './tuning.ts';

/** A range without rows. */
interface Gap {
  readonly from: string;
  readonly before: string;
}

/** An overlay with more writes is not audited at each seek, which would take quadratic time. */
const MAX_AUDITED_WRITES = 32;

export class Overlay implements RowView {
  readonly #below: RowView;
  readonly #tuning: Tuning;
  #writes = new Map<string, Write>();
  /** The sorted names of the writes. They are sorted lazily, since most commands read no range. */
  #sorted: string[] | null = null;
  /** Known gaps let `seek` find the head of a queue without stepping over every deleted row. */
  #gaps: Gap[] = [];

  constructor(below: RowView, tuning = TUNING) {
    this.#tuning = tuning;
    this.#below = below;
  }

  get(name: string): Uint8Array | undefined {
    const write = this.#writes.size === 0 ? undefined : this.#writes.get(name);
    return write === undefined ? this.#below.get(name) : (write[1] ?? undefined);
  }

  put(write: Write): void {
    const [name, value] = write;
    if (this.#sorted !== null && !this.#writes.has(name))
      this.#sorted.splice(this.#positionOf(name), 0, name);
    this.#writes.set(name, write);
    if (value === null || this.#gaps.length === 0) return;
    this.#gaps = this.#gaps.filter(({ from, before }) => name < from || name >= before);
  }

  /** Removes writes that the underlying view now holds. Later writes to the same rows stay. */
  settle(writes: readonly Write[]): void {
    for (const write of writes) {
      const [name] = write;
      if (this.#writes.get(name) !== write) continue;
      this.#writes.delete(name);
      this.#sorted?.splice(this.#positionOf(name), 1);
    }
    if (this.#writes.size > 0) return;
    this.#sorted = null;
    // V8 keeps the outgrown tables of an old map, with their writes, until a full collection.
    this.#writes = new Map();
    this.#gaps = [];
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    if (this.#writes.size === 0) return this.#below.seek(from, before, isReverse);
    if (this.#tuning.isAudited && this.#writes.size <= MAX_AUDITED_WRITES) this.#auditOrder();
    let [low, high] = [from, before];
    const gap = this.#gaps.find((one) =>
      isReverse ? one.from < before && before <= one.before : one.from <= from && from < one.before,
    );
    if (gap !== undefined) [low, high] = isReverse ? [from, gap.from] : [gap.before, before];

    let name = this.#nearest(low, high, isReverse);
    if (!this.#isDeleted(name)) return name;
    do {
      if (isReverse) high = name!;
      else low = `${name}\0`;
      name = this.#nearest(low, high, isReverse);
    } while (this.#isDeleted(name));

    const passed = isReverse ? { from: high, before } : { from, before: low };
    this.#gaps = [passed, ...this.#gaps.filter((one) => one !== gap)].slice(
      0,
      this.#tuning.overlayGaps,
    );
    return name;
  }

  countStep(from: string, before: string, wanted: number): Counted {
    const below = countStep(this.#below, from, before, wanted);
    if (this.#writes.size === 0) return below;
    this.#sorted ??= [...this.#writes.keys()].sort();
    let { count } = below;
    for (const name of this.#sorted.slice(this.#positionOf(from), this.#positionOf(below.next))) {
      if (this.#below.get(name) !== undefined) count -= 1;
      if (!this.#isDeleted(name)) count += 1;
    }
    return { count, next: below.next };
  }

  /** The rows below come in steps as far as the next write, and from there one at a time. */
  listStep(from: string, before: string, isReverse: boolean, wanted: number): readonly ListedRow[] {
    const own = this.#writes.size === 0 ? undefined : this.#nearestWrite(from, before, isReverse);
    if (own === undefined) return listStep(this.#below, from, before, isReverse, wanted);
    const nearer = isReverse
      ? listStep(this.#below, `${own}\0`, before, true, wanted)
      : listStep(this.#below, from, own, false, wanted);
    return nearer.length > 0 ? nearer : listStep(this, from, before, isReverse, 1);
  }

  listRow(name: string): ListedRow | undefined {
    const write = this.#writes.size === 0 ? undefined : this.#writes.get(name);
    if (write === undefined) return listRow(this.#below, name);
    return write[1] === null ? undefined : { name, value: write[1], decoded: null };
  }

  /**
   * Asserts that the overlay holds just these writes. `below` are the names of the rows under it.
   */
  audit(writes: readonly Write[], below: readonly string[]): void {
    const last = new Map(writes.map((write) => [write[0], write]));
    const isHeld = [...last].every(([name, write]) => this.#writes.get(name) === write);
    assertInvariant(
      isHeld && last.size === this.#writes.size,
      'the overlay holds the pending writes',
    );
    this.#auditOrder();
    this.#auditGaps(below);
  }

  #auditOrder(): void {
    const isInOrder = (name: string, at: number, all: readonly string[]): boolean =>
      this.#writes.has(name) && (at === 0 || all[at - 1]! < name);
    assertInvariant(this.#sorted?.every(isInOrder) !== false, "the overlay's names are in order");
    if (this.#gaps.length > 0) this.#auditGaps([...this.#writes.keys()]);
  }

  #auditGaps(names: readonly string[]): void {
    for (const { from, before } of this.#gaps) {
      const isEmpty = names.every((name) => name < from || name >= before || this.#isDeleted(name));
      assertInvariant(isEmpty, 'a gap of the overlay has no rows');
    }
  }

  #isDeleted(name: string | undefined): boolean {
    return name !== undefined && this.#writes.get(name)?.[1] === null;
  }

  /** Like `seek`, but it may return a deleted row. */
  #nearest(from: string, before: string, isReverse: boolean): string | undefined {
    if (from >= before) return undefined;
    const own = this.#nearestWrite(from, before, isReverse);
    if (own === undefined) return this.#below.seek(from, before, isReverse);
    const nearer = isReverse
      ? this.#below.seek(own, before, true)
      : this.#below.seek(from, own, false);
    return nearer ?? own;
  }

  #nearestWrite(from: string, before: string, isReverse: boolean): string | undefined {
    this.#sorted ??= [...this.#writes.keys()].sort();
    assertInvariant(this.#sorted.length === this.#writes.size, 'the overlay sorts all its writes');
    const own = this.#sorted[isReverse ? this.#positionOf(before) - 1 : this.#positionOf(from)];
    return own !== undefined && own >= from && own < before ? own : undefined;
  }

  #positionOf(name: string): number {
    const sorted = this.#sorted!;
    return firstFrom(sorted.length, (at) => sorted[at]! < name);
  }
}
