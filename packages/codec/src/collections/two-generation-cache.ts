/** Of the items that are new to a full map, one of so many is kept. */
const KEPT = 8;

/** A map with a limit in bytes. */
export interface Half<T> {
  get(key: string): T | undefined;
  has(key: string): boolean;
  /** False: there is no space for the item until `clear`. */
  set(key: string, item: T): boolean;
  delete(key: string): void;
  clear(): void;
}

/**
 * A map with a limit in bytes. When half of it is used, the items that were not used since the last
 * time are given up.
 */
export class Recent<T> {
  #young: Half<T>;
  #old: Half<T>;
  #isFull = false;
  #added = 0;

  constructor(half: () => Half<T>) {
    this.#young = half();
    this.#old = half();
  }

  get(key: string): T | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  has(key: string): boolean {
    return this.#young.has(key) || this.#old.has(key);
  }

  set(key: string, item: T): void {
    if (this.#young.set(key, item)) return;
    const old = this.#old;
    this.#old = this.#young;
    this.#young = old;
    this.#isFull = true;
    old.clear();
    // It may be too large for half of the map. Then no earlier value may stay.
    if (!old.set(key, item)) this.#old.delete(key);
  }

  /**
   * Keeps a new item if there is space, and otherwise seldom: so items that are used once hardly
   * displace others, and cost nothing.
   */
  add(key: string, item: T): void {
    this.#added += 1;
    if (!this.#isFull || this.#added % KEPT === 0) this.set(key, item);
  }

  /**
   * Replaces an item that is here: those that are only written would displace those that are read.
   */
  replace(key: string, item: T): void {
    if (this.#young.has(key) || this.#old.has(key)) this.set(key, item);
  }

  delete(key: string): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
    this.#isFull = false;
  }
}

/** Items of any kind; `bytesOf` tells what each takes. */
export class SizedMap<T> implements Half<T> {
  readonly #most: number;
  readonly #bytesOf: (key: string, item: T) => number;
  readonly #items = new Map<string, T>();
  #bytes = 0;

  constructor(bytes: number, bytesOf: (key: string, item: T) => number) {
    this.#most = bytes;
    this.#bytesOf = bytesOf;
  }

  get(key: string): T | undefined {
    return this.#items.get(key);
  }

  has(key: string): boolean {
    return this.#items.has(key);
  }

  set(key: string, item: T): boolean {
    const before = this.#items.get(key);
    const freed = before === undefined ? 0 : this.#bytesOf(key, before);
    const bytes = this.#bytes - freed + this.#bytesOf(key, item);
    if (bytes > this.#most) return false;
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
