/**
 * Remembers the revisions of deleted keys, so that a guard can tell whether an absent key was
 * created and deleted again. It is part of the replicated state from feature level 6 on.
 *
 * Keys share a fixed number of slots. A slot keeps the newest deleted entry exactly, and one upper
 * bound for all its other keys. So the answer for a key is too high only if two other keys of its
 * slot were written and deleted, and one busy key delays nobody.
 *
 * Invariant: the result does not depend on the order of the deletions within one log entry, because
 * keys expire in another order on disk than in memory.
 */
import { type Digest, Hash64 } from '../../../codec/src/index.ts';

const SLOTS = 1024;

/** The key with the highest deleted revision, and the highest revision of the slot's other keys. */
export type DeletionSlot = readonly [keyHash: number, revision: number, otherRevision: number];

const hash = new Hash64();

export class Deletions {
  readonly #slots = new Map<number, DeletionSlot>();
  #hi = 0;
  #lo = 0;
  /** False after a change, until the table on disk has saved the slots. */
  isSaved = true;

  /** Records that an entry with this revision was deleted. A null key stands for all keys. */
  record(namespace: string, key: string | null, revision: number): void {
    const keyHash = hashOf(namespace, key);
    const slot = this.#slots.get(keyHash % SLOTS) ?? [keyHash, 0, 0];
    const [newestHash, newest, other] = slot;
    if (keyHash === newestHash) this.#set([keyHash, Math.max(newest, revision), other]);
    else if (revision > newest || (revision === newest && keyHash > newestHash))
      this.#set([keyHash, revision, newest]);
    else if (revision > other) this.#set([newestHash, newest, revision]);
  }

  /** Whether the key may have been written after the log index `index`, and then deleted. */
  mayHide(namespace: string, key: string, index: number): boolean {
    return [key, null].some((name) => {
      const keyHash = hashOf(namespace, name);
      const [newestHash, newest = 0, other = 0] = this.#slots.get(keyHash % SLOTS) ?? [];
      return (keyHash === newestHash ? newest : other) > index;
    });
  }

  /** The slots that are in use, as snapshots and rows store them. */
  slots(): DeletionSlot[] {
    return [...this.#slots.values()];
  }

  restore(slots: readonly DeletionSlot[]): void {
    for (const slot of slots) this.#set(slot);
  }

  /** Returns the digest of a table whose entries have the digest `hi`, `lo`. */
  digestWith(hi: number, lo: number): Digest {
    return { hi: (hi + this.#hi) >>> 0, lo: (lo + this.#lo) >>> 0 };
  }

  #set(slot: DeletionSlot): void {
    const old = this.#slots.get(slot[0] % SLOTS);
    if (old !== undefined) this.#account(old, -1);
    this.#account(slot, 1);
    this.#slots.set(slot[0] % SLOTS, slot);
    this.isSaved = false;
  }

  #account([keyHash, revision, otherRevision]: DeletionSlot, sign: 1 | -1): void {
    const { hi, lo } = hash.reset().number(keyHash).number(revision).number(otherRevision);
    this.#hi = (this.#hi + sign * hi) | 0;
    this.#lo = (this.#lo + sign * lo) | 0;
  }
}

function hashOf(namespace: string, key: string | null): number {
  hash.reset().text(namespace);
  return (key === null ? hash : hash.text(key)).lo >>> 0;
}
