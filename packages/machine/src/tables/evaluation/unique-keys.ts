/**
 * Finds duplicates in the unique indexes of one table without holding their keys. It keeps a hash
 * of each entry, and of the row that had it last. An entry that appears in a second row is only a
 * suspect, since the first row may have changed. A further pass over the table decides.
 */
import { hash64 } from '../../../../codec/src/index.ts';

const SLOTS_PER_KEY = 1.5;

export class UniqueKeys {
  /**
   * Hash tables with linear probing, whose slots are two numbers each. A full table is followed by
   * a larger one, because rehashing would pause the member.
   */
  readonly #tables: Int32Array[] = [];
  #room = 0;
  #suspects = new Set<number>();
  /** The suspects that the current pass examines, and the last row in which it has seen each. */
  #examined = new Set<number>();
  readonly #rows = new Map<string, string>();

  constructor(keys: number) {
    this.#grow(keys);
  }

  get needsPass(): boolean {
    return this.#suspects.size > 0;
  }

  beginPass(): void {
    for (const suspect of this.#suspects) this.#examined.add(suspect);
    this.#suspects = new Set();
  }

  endPass(): void {
    this.#examined = new Set();
    this.#rows.clear();
  }

  /**
   * Returns another row that has had this entry in the running pass. With `isEnforced`, the leader
   * has checked the entry, so it does not become a suspect.
   */
  add(entry: string, id: string, isEnforced: boolean): string | undefined {
    const { hi, lo } = hash64(entry);
    // Zero marks a free slot.
    const [tag, row] = [hi | 1, hash64(id).lo | 0];
    const [slots, at] = this.#findSlot(lo >>> 0, tag);
    const isExamined = this.#examined.has(tag);
    if (slots[at] === 0) this.#room -= 1;
    else if (slots[at + 1] !== row && !isExamined && !isEnforced) this.#suspects.add(tag);
    slots[at + 1] = row;
    slots[at] = tag;
    if (this.#room <= 0) this.#grow(Math.ceil(slots.length / SLOTS_PER_KEY));

    if (!isExamined) return undefined;
    const other = this.#rows.get(entry);
    return other === id ? undefined : other;
  }

  /** Call this after `add`, once the row that it returned has turned out not to be a duplicate. */
  confirm(entry: string, id: string): void {
    if (this.#examined.size > 0 && this.#examined.has(hash64(entry).hi | 1))
      this.#rows.set(entry, id);
  }

  /** Returns the slot with this tag, or else a free one of the last table. */
  #findSlot(hash: number, tag: number): readonly [Int32Array, number] {
    let at = 0;
    for (const slots of this.#tables) {
      at = (2 * hash) % slots.length;
      while (slots[at] !== 0 && slots[at] !== tag) at = (at + 2) % slots.length;
      if (slots[at] === tag) return [slots, at];
    }
    return [this.#tables.at(-1)!, at];
  }

  #grow(keys: number): void {
    this.#tables.push(new Int32Array(2 * Math.ceil(SLOTS_PER_KEY * keys)));
    this.#room = keys;
  }
}
