/**
 * The first value that any member has had under each key. What only one member had does not outlast
 * its crash: it may never have left that member's memory, and otherwise it is claimed again.
 */
import { NOTHING_TO_CHECK } from '../protocol.ts';

export interface Claim<V> {
  readonly value: V;
  readonly member: string;
}

export class Claims<K, V> {
  readonly #first = new Map<K, Claim<V>>();
  /** By member: the keys that no other member has claimed. */
  readonly #private = new Map<string, Set<K>>();

  /** Returns the first claim under this key, which may be this one. */
  add(key: K, value: V, member: string): Claim<V> {
    const first = this.#first.get(key);
    if (first !== undefined) {
      if (first.member !== member) this.#private.get(first.member)?.delete(key);
      return first;
    }
    this.#private.getOrInsertComputed(member, () => new Set()).add(key);
    return this.#first.getOrInsert(key, { value, member });
  }

  forget(member: string): typeof NOTHING_TO_CHECK {
    for (const key of this.#private.get(member) ?? []) this.#first.delete(key);
    this.#private.delete(member);
    return NOTHING_TO_CHECK;
  }
}
