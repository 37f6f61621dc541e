/** A queue without duplicates, from which any item can also be deleted, all in constant time. */
export class Line<T> {
  readonly #items = new Set<T>();
  /** This iterator is kept, since a new one would first pass over the places of deleted items. */
  readonly #front = this.#items.values();

  get size(): number {
    return this.#items.size;
  }

  /** An item that is already in the line keeps its place. */
  add(item: T): void {
    this.#items.add(item);
  }

  delete(item: T): void {
    this.#items.delete(item);
  }

  shift(): T | undefined {
    // An iterator that has reached the end would not see later items.
    if (this.#items.size === 0) return undefined;
    const item = this.#front.next().value as T;
    this.#items.delete(item);
    return item;
  }
}
