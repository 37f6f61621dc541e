/**
 * Recognizes repeated texts by their 64-bit hashes. It needs at most 32 bytes for each, outside the
 * heap, whereas a Set keeps the texts and is limited to 16 million.
 */
import { hash64 } from '../../codec/src/index.ts';

export class SeenTexts {
  size = 0;
  /** An open-addressing table of pairs of words. The first word of a used slot is odd. */
  #slots = new Int32Array(256);

  /** Returns false if the text was added before. */
  add(text: string): boolean {
    const { hi, lo } = hash64(text);
    if (!this.#insert(hi | 1, lo | 0)) return false;
    this.size += 1;
    if (4 * this.size > this.#slots.length) this.#grow();
    return true;
  }

  #insert(hi: number, lo: number): boolean {
    const slots = this.#slots;
    const mask = slots.length - 2;
    let at = lo & mask;
    for (; slots[at] !== 0; at = (at + 2) & mask)
      if (slots[at] === hi && slots[at + 1] === lo) return false;
    slots[at] = hi;
    slots[at + 1] = lo;
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2)
      if (old[at] !== 0) this.#insert(old[at]!, old[at + 1]!);
  }
}
