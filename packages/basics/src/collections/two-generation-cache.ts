/** A full cache admits one new item in eight. */
const ADMIT_ONE_IN = 8;

/** A map with a limit in bytes. */
export interface BoundedMap<T> {
  get(key: string): T | undefined;
  has(key: string): boolean;
  /**
   * Stores the item, or deletes the key if this kind of map cannot hold the item. Returns false if
   * there is no space for it until `clear`.
   */
  set(key: string, item: T): boolean;
  delete(key: string): void;
  clear(): void;
  /** @internal */
  keys?(): Iterable<string>;
}

/**
 * A cache with a limit in bytes, made of a young and an old generation. When the young one is full
 * it becomes the old one, and the items that were not used since the previous swap are evicted.
 */
export class Recent<T> {
  #young: BoundedMap<T>;
  #old: BoundedMap<T>;
  /** The first swap evicts nothing, since the old generation is still empty. */
  #swaps = 0;
  #draw = 0;

  constructor(createGeneration: () => BoundedMap<T>) {
    this.#young = createGeneration();
    this.#old = createGeneration();
  }

  get(key: string): T | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  /** @internal Like `get`, but it does not count as a use. */
  peek(key: string): T | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  /** @internal A key may come twice. */
  keys(): string[] {
    return [...(this.#young.keys?.() ?? []), ...(this.#old.keys?.() ?? [])];
  }

  has(key: string): boolean {
    return this.#young.has(key) || this.#old.has(key);
  }

  set(key: string, item: T): void {
    // A generation may leave the item out, and then the previous one must not show through.
    if (this.#swaps > 0) this.#old.delete(key);
    if (this.#young.set(key, item)) return;

    const old = this.#old;
    this.#old = this.#young;
    this.#young = old;
    this.#swaps += 1;
    old.clear();
    // The item may be too large for a generation. Then its previous value must go too.
    if (!old.set(key, item)) this.#old.delete(key);
  }

  /**
   * Adds a new item. Once the cache is full it admits only a few, so that items used once rarely
   * evict others.
   */
  add(key: string, item: T): void {
    // A counter could fall into step with keys that are used in a cycle, and never admit some.
    this.#draw = (Math.imul(this.#draw, 1664525) + 1013904223) | 0;
    if (this.#swaps < 2 || (this.#draw >>> 24) % ADMIT_ONE_IN === 0) this.set(key, item);
  }

  /** Updates an item only if it is cached, so that writes do not evict items that are read. */
  replace(key: string, item: T): void {
    if (this.#young.has(key) || this.#old.has(key)) this.set(key, item);
  }

  /** Like `replace`, but also stores a new item while the first generation has space for it. */
  offer(key: string, item: T): void {
    if (this.#swaps > 0 || !this.#young.set(key, item)) this.replace(key, item);
  }

  delete(key: string): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
    this.#swaps = 0;
  }
}

/** A bounded map for items of any type. `bytesOf` gives the size of an item. */
export class SizedMap<T> implements BoundedMap<T> {
  readonly #maxBytes: number;
  readonly #bytesOf: (key: string, item: T) => number;
  readonly #items = new Map<string, T>();
  #bytes = 0;

  constructor(bytes: number, bytesOf: (key: string, item: T) => number) {
    this.#maxBytes = bytes;
    this.#bytesOf = bytesOf;
  }

  get(key: string): T | undefined {
    return this.#items.get(key);
  }

  has(key: string): boolean {
    return this.#items.has(key);
  }

  /** @internal */
  keys(): Iterable<string> {
    return this.#items.keys();
  }

  set(key: string, item: T): boolean {
    const before = this.#items.get(key);
    const freed = before === undefined ? 0 : this.#bytesOf(key, before);
    const bytes = this.#bytes - freed + this.#bytesOf(key, item);
    if (bytes > this.#maxBytes) return false;
    this.#bytes = bytes;
    this.#items.set(key, item);
    return true;
  }

  delete(key: string): void {
    const before = this.#items.get(key);
    if (before === undefined) return;
    this.#bytes -= this.#bytesOf(key, before);
    this.#items.delete(key);
  }

  clear(): void {
    this.#items.clear();
    this.#bytes = 0;
  }
}
