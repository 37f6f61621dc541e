/**
 * Limits the size of answers. Answers are replicated too (each member remembers them in the
 * session) and must fit into one frame. Without a limit, one small batch of reads of one large
 * value could answer with gigabytes.
 */

import type { KvItem } from '../contract/result.ts';
import type { Entry } from '../storage/table.ts';
import { itemOf } from '../values/item.ts';
import { Refusal } from '../values/refusal.ts';

/** Half of a frame. A single larger value is still returned, alone. */
export const MAX_ANSWER_BYTES = 8 * 1024 * 1024;
/** Upper estimate of the bytes that an item takes besides its key and value. */
const ITEM_BYTES = 64;

export class Answers {
  readonly #maxBytes: number;
  #index = 0;
  #spent = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Starts the answer to the entry at `index`; the commands of one batch share its limit. */
  forEntry(index: number): this {
    if (index !== this.#index) {
      this.#index = index;
      this.#spent = 0;
    }
    return this;
  }

  forQuery(): this {
    return this.forEntry(0).#reset();
  }

  /** The bytes of the items in the current answer. */
  get spent(): number {
    return this.#spent;
  }

  hasRoomFor(entry: Entry): boolean {
    return this.#spent === 0 || this.#spent + costOf(entry) <= this.#maxBytes;
  }

  /**
   * Returns an item, or throws a Refusal (TOO_LARGE) when the answer is full. Call it before
   * anything is changed.
   */
  item(entry: Entry): KvItem {
    if (!this.hasRoomFor(entry)) {
      throw new Refusal(
        'TOO_LARGE',
        `the answer to one request holds at most ${this.#maxBytes} bytes of items: ask for fewer at a time`,
      );
    }
    this.#spent += costOf(entry);
    return itemOf(entry);
  }

  itemOrNull(entry: Entry | undefined): KvItem | null {
    return entry === undefined ? null : this.item(entry);
  }

  #reset(): this {
    this.#spent = 0;
    return this;
  }
}

function costOf({ key, bytes, type }: Entry): number {
  // Rings are stored as runs and returned as lists, which are longer.
  const content = type === 'ring' ? 8 * bytes.length : bytes.length;
  return ITEM_BYTES + 3 * key.length + content;
}
