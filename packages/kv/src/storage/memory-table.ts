/**
 * The table in memory: a Map for each namespace, so that a write is one Map operation. Scans and
 * cursors read two orders of its keys. They exist from the first such read on, and change only when a
 * key is added or removed.
 *
 * Apart from `heapIndex`, an entry never changes: a put creates a new one. So freezing a
 * version costs nothing: it walks the live maps and takes the entries that are older than itself,
 * while every change hands it the entry that it replaces, if the walk has not reached that yet.
 * This is exact for two reasons: a key keeps its position in a Map while it exists, and a key that
 * was deleted and created again is newer than the version.
 *
 * Invariants: a frozen version yields every entry that existed at the freeze exactly once; equal
 * contents have equal digests whatever their history.
 */
import { Deletions } from './deletions.ts';
import { ExpiryQueue } from './expiry.ts';
import { KeyOrder, type OrderName, RANKS, rankOfHash } from './key-order.ts';
import {
  bytesBesideHeapOf,
  heapBytesOf,
  heapBytesOfNamespace,
  MemoryEntry,
  type Namespace,
} from './memory-entry.ts';
import {
  addsUp,
  type Content,
  type HashedKey,
  hashOfKey,
  NEVER,
  seedOf,
  type Table,
} from './table.ts';

/** A few namespaces belong to the fixed memory of a member, so a small state has the size of its keys. */
const UNCOUNTED_NAMESPACE_BYTES = 8192;
/** With fewer keys, the orders would take more memory than the size of the keys allows for. */
const MIN_KEYS_TO_KEEP_ORDERS = 8;
/**
 * Once this many keys have expired at once, and this share of a namespace, one pass over that
 * namespace costs less than finding each further key in the queue and in the orders.
 */
const MASS_EXPIRY = { keys: 1000, share: 1 / 32 };
/** If a smaller share of a namespace stays, storing that anew costs less than removing the rest. */
const MAX_STORED_ANEW = 1 / 5;
/** Storing a value hashes it, and this many bytes cost about as much as removing a key. */
const HASHED_PER_REMOVAL = 500;

export class MemoryTable implements Table {
  readonly deletions = new Deletions();
  readonly #namespaces = new Map<string, Namespace>();
  readonly #versions = new Set<FrozenVersion>();
  readonly #expiry = new ExpiryQueue();
  /** The namespace that a mass expiry has dropped, while the caller still removes its entries. */
  #expired: Namespace | null = null;
  #positions = 0;
  #generation = 0;
  #hi = 0;
  #lo = 0;
  #size = 0;
  #heapBytes = 0;
  /** The heap that the namespaces take besides their entries, less the part that is not counted. */
  #namespaceBytes = -UNCOUNTED_NAMESPACE_BYTES;

  /**
   * The sum of the hashes of all entries: independent of order and history, and updated by
   * subtraction when an entry is removed.
   */
  digest(): { readonly hi: number; readonly lo: number } {
    return this.deletions.digestWith(this.#hi, this.#lo);
  }

  /** Approximate bytes in memory. */
  get size(): number {
    return this.#size + Math.max(0, this.#namespaceBytes);
  }

  /** The part of `size` on the JavaScript heap, which has its own limit. */
  get heapBytes(): number {
    return this.#heapBytes + Math.max(0, this.#namespaceBytes);
  }

  get(namespace: string, key: string): MemoryEntry | undefined {
    return this.#namespaces.get(namespace)?.entries.get(key);
  }

  put(name: string, key: string, content: Content, revision: number, expires: number): MemoryEntry {
    const namespace = this.#namespaces.get(name) ?? this.#open(name);
    const old = namespace.entries.get(key);
    if (old !== undefined) this.#displace(old);

    const entry = new MemoryEntry(
      namespace,
      // Reuses the old string, which the orders hold too.
      old?.key ?? key,
      content,
      revision,
      expires,
      old?.position ?? ++this.#positions,
      this.#generation,
    );
    namespace.entries.set(key, entry);
    if (old === undefined) {
      namespace.byText?.add(key);
      namespace.byHash?.add(key);
    }
    this.#account(entry, 1);
    if (expires !== NEVER) this.#expiry.add(entry);
    return entry;
  }

  remove(entry: MemoryEntry): void {
    const { namespace, key } = entry;
    if (namespace === this.#expired) return;
    if (this.get(namespace.name, key) !== entry) {
      throw new Error(`invariant broken: ${key} is removed twice`);
    }
    this.#displace(entry);
    namespace.entries.delete(key);
    namespace.byText?.remove(key);
    namespace.byHash?.remove(key);
    if (namespace.entries.size < MIN_KEYS_TO_KEEP_ORDERS) dropOrders(namespace);
    if (namespace.entries.size === 0) this.#close(namespace);
  }

  /** Removes a namespace with all its keys, in constant time, and returns their number. */
  drop(name: string): number {
    const namespace = this.#namespaces.get(name);
    if (namespace === undefined) return 0;
    this.#close(namespace);
    this.#hi = (this.#hi - namespace.hi) | 0;
    this.#lo = (this.#lo - namespace.lo) | 0;
    this.#size -= namespace.size;
    this.#heapBytes -= namespace.heapBytes;
    for (const version of this.#versions) version.dropped(namespace);
    this.#expiry.drop(namespace);
    return namespace.entries.size;
  }

  count(name: string): number {
    return this.#namespaces.get(name)?.entries.size ?? 0;
  }

  *inOrder(name: string, prefix: string, after: string | null): Iterable<MemoryEntry> {
    const namespace = this.#namespaces.get(name);
    if (namespace === undefined) return;
    const from = after !== null && after > prefix ? after : prefix;
    for (const key of orderOf(namespace, 'byText').from(0, from)) {
      if (!key.startsWith(prefix)) return;
      if (key !== after) yield namespace.entries.get(key)!;
    }
  }

  *byHash(name: string, cursor: number): Iterable<HashedKey> {
    const namespace = this.#namespaces.get(name);
    if (namespace === undefined) return;
    for (const key of orderOf(namespace, 'byHash').from(rankOfHash(cursor), '')) {
      yield { key, hash: hashOfKey(key) };
    }
  }

  get nextDeadline(): number {
    return this.#expiry.first()?.expires ?? NEVER;
  }

  *due(time: number): Iterable<MemoryEntry> {
    for (let count = 1; ; count += 1) {
      const due = this.#expiry.first();
      if (due === null || due.expires > time) return;
      const { namespace } = due;
      if (count > MASS_EXPIRY.keys && count > MASS_EXPIRY.share * namespace.entries.size) {
        yield* this.#sweep(namespace, time);
        this.#expired = null;
        count = 0;
      } else yield due;
    }
  }

  /** Returns all due entries of a namespace, and prepares for their removal. */
  #sweep(namespace: Namespace, time: number): MemoryEntry[] {
    const { name, entries } = namespace;
    dropOrders(namespace);
    const due = this.#expiry.sweep(namespace, time);
    if (entries.size - due.length > MAX_STORED_ANEW * entries.size) return due;

    const isWhole = due.length === entries.size;
    const staying = isWhole ? [] : [...entries.values().filter(({ expires }) => expires > time)];
    const bytes = staying.reduce((sum, entry) => sum + entry.bytes.length, 0);
    if (bytes > HASHED_PER_REMOVAL * due.length || staying.some(({ pages }) => pages)) return due;

    this.drop(name);
    this.#expired = namespace;
    for (const entry of staying) this.put(name, entry.key, entry, entry.revision, entry.expires);
    return due;
  }

  /**
   * The current contents, to be read while the table changes. Read it to its end, or call
   * `return()`: until then, changes are recorded.
   */
  freeze(): FrozenVersion {
    const version = new FrozenVersion(
      ++this.#generation,
      this.#positions,
      this.#namespaces,
      this.#versions,
    );
    this.#versions.add(version);
    return version;
  }

  audit(): string | null {
    const expiring: MemoryEntry[] = [];
    for (const namespace of this.#namespaces.values()) {
      const { name, entries, byText, byHash } = namespace;
      if (byText?.holds(entries) === false || byHash?.holds(entries) === false)
        return `the order of the keys of ${JSON.stringify(name)}`;
      const shares = Array.from(entries.values(), (entry) => {
        if (entry.expires !== NEVER) expiring.push(entry);
        return { hi: entry.hi, lo: entry.lo, size: heapBytesOf(entry) + bytesBesideHeapOf(entry) };
      });
      if (!addsUp(shares, namespace)) return `the total of ${JSON.stringify(name)}`;
    }
    const total = { hi: this.#hi, lo: this.#lo, size: this.#size };
    if (!addsUp(this.#namespaces.values(), total)) return 'the total of all keys';
    return this.#expiry.holds(expiring) ? null : 'the queue of deadlines';
  }

  #open(name: string): Namespace {
    const position = ++this.#positions;
    const entries = new Map<string, MemoryEntry>();
    const namespace: Namespace = {
      name,
      entries,
      position,
      ...seedOf(name),
      byText: null,
      byHash: null,
      hi: 0,
      lo: 0,
      size: 0,
      heapBytes: 0,
      expiring: null,
      expires: 0,
      heapIndex: 0,
    };
    this.#namespaces.set(name, namespace);
    this.#namespaceBytes += heapBytesOfNamespace(name);
    return namespace;
  }

  #close({ name }: Namespace): void {
    this.#namespaces.delete(name);
    this.#namespaceBytes -= heapBytesOfNamespace(name);
  }

  #displace(entry: MemoryEntry): void {
    if (entry.expires !== NEVER) this.#expiry.remove(entry);
    this.#account(entry, -1);
    if (this.#versions.size > 0) for (const version of this.#versions) version.displaced(entry);
  }

  /** Adds an entry to digest and size (1), or subtracts it (-1). */
  #account(entry: MemoryEntry, sign: 1 | -1): void {
    const { namespace } = entry;
    const heapBytes = sign * heapBytesOf(entry);
    const size = heapBytes + sign * bytesBesideHeapOf(entry);
    const hi = sign * entry.hi;
    const lo = sign * entry.lo;
    namespace.hi = (namespace.hi + hi) | 0;
    namespace.lo = (namespace.lo + lo) | 0;
    namespace.size += size;
    namespace.heapBytes += heapBytes;
    this.#hi = (this.#hi + hi) | 0;
    this.#lo = (this.#lo + lo) | 0;
    this.#size += size;
    this.#heapBytes += heapBytes;
  }
}

function orderOf(namespace: Namespace, name: OrderName): KeyOrder {
  const { entries } = namespace;
  if (entries.size < MIN_KEYS_TO_KEEP_ORDERS) return new KeyOrder(RANKS[name], entries.keys());
  namespace.byText ??= new KeyOrder(RANKS.byText, entries.keys());
  namespace.byHash ??= new KeyOrder(RANKS.byHash, entries.keys());
  return namespace[name]!;
}

function dropOrders(namespace: Namespace): void {
  namespace.byText = null;
  namespace.byHash = null;
}

/** A frozen version, read entry by entry, in no defined order. */
export class FrozenVersion implements Iterator<MemoryEntry> {
  readonly #generation: number;
  /** The last position assigned before the freeze. Everything beyond it is newer. */
  readonly #lastPosition: number;
  readonly #open: Set<FrozenVersion>;
  readonly #namespaces: Iterator<Namespace>;
  /**
   * Namespaces that were dropped before the walk reached them. Their maps no longer change, and are
   * walked at the end.
   */
  readonly #dropped: Namespace[] = [];
  #entries: Iterator<MemoryEntry> | null = null;
  /** The walk has passed every live entry up to this position. */
  #namespacePosition = 0;
  #entryPosition = 0;
  /** Entries that were replaced before the walk reached them, and are still to be returned. */
  readonly #displaced: MemoryEntry[] = [];

  constructor(
    generation: number,
    lastPosition: number,
    namespaces: ReadonlyMap<string, Namespace>,
    open: Set<FrozenVersion>,
  ) {
    this.#generation = generation;
    this.#lastPosition = lastPosition;
    this.#namespaces = namespaces.values();
    this.#open = open;
  }

  next(): IteratorResult<MemoryEntry, undefined> {
    // Replaced entries first: nothing else refers to them, so their memory is released soonest.
    const displaced = this.#displaced.pop();
    if (displaced !== undefined) return { done: false, value: displaced };
    const value = this.#walk();
    if (value !== null) return { done: false, value };
    return this.return();
  }

  /** Ends the iteration early; changes are no longer recorded for it. */
  return(): IteratorResult<MemoryEntry, undefined> {
    this.#open.delete(this);
    this.#displaced.length = 0;
    this.#dropped.length = 0;
    return { done: true, value: undefined };
  }

  /** Called when the table replaces an entry. */
  displaced(entry: MemoryEntry): void {
    if (entry.generation >= this.#generation) return;
    const { position } = entry.namespace;
    const passed =
      position < this.#namespacePosition ||
      (position === this.#namespacePosition && entry.position <= this.#entryPosition);
    if (!passed) this.#displaced.push(entry);
  }

  /** Called when the table drops a namespace. If the walk is inside it, the walk continues. */
  dropped(namespace: Namespace): void {
    if (namespace.position > this.#namespacePosition) this.#dropped.push(namespace);
  }

  /** The next namespace that existed at the freeze, or null. */
  #nextNamespace(): Namespace | null {
    if (this.#namespacePosition !== Infinity) {
      const { done, value } = this.#namespaces.next();
      if (!done && value.position <= this.#lastPosition) {
        this.#namespacePosition = value.position;
        return value;
      }
      // Every live entry has been passed.
      this.#namespacePosition = Infinity;
    }
    return this.#dropped.pop() ?? null;
  }

  #walk(): MemoryEntry | null {
    for (;;) {
      if (this.#entries === null) {
        const value = this.#nextNamespace();
        if (value === null) return null;
        this.#entries = value.entries.values();
        this.#entryPosition = 0;
      }
      const { done, value } = this.#entries.next();
      if (done || value.position > this.#lastPosition) {
        this.#entries = null;
        continue;
      }
      this.#entryPosition = value.position;
      if (value.generation < this.#generation) return value;
    }
  }
}
