/**
 * Watchers of keys. They are not part of the replicated state: neither in snapshots nor in the
 * digest, and without influence on answers.
 *
 * Invariant: a watcher receives each change of a key with its prefix exactly once, in log order.
 * Without watchers of its namespace, a change costs one lookup. A changed key is looked up once for each prefix
 * length that is watched, so thousands of watchers of single keys cost no more than one.
 */
import type { KvValue, WatchOptions } from '../contract/command.ts';
import type { KvChange, KvChangeKind, KvItem, KvRingChange } from '../contract/result.ts';
import type { Entry } from '../storage/table.ts';
import { itemOf } from '../values/item.ts';

export type Notify = (index: number, change: KvChange) => void;

/** A change as the table reports it; values are decoded only if somebody watches. */
export interface TableChange {
  readonly kind: KvChangeKind;
  readonly namespace: string;
  readonly key: string;
  /** The new entry, if there is one. */
  readonly item?: Entry | undefined;
  readonly previous?: Entry | undefined;
  readonly wanted?: KvValue;
  readonly ring?: KvRingChange | undefined;
}

interface Watcher {
  readonly notify: Notify;
  readonly previous: boolean;
  readonly conflicts: boolean;
}

interface Watched {
  readonly watchers: Map<string, Set<Watcher>>;
  /** Number of prefixes of each length. */
  readonly lengths: Map<number, number>;
}

export class Watchers {
  readonly #namespaces = new Map<string, Watched>();
  /** This gets the changes of all namespaces, with the previous items. */
  ofAll: Notify | null = null;

  /** Whether anybody watches the namespace. If not, `notify` need not be called. */
  has(namespace: string): boolean {
    return this.ofAll !== null || this.#namespaces.has(namespace);
  }

  /** Returns a function that ends the watch; further calls have no effect. */
  add(namespace: string, prefix: string, options: WatchOptions, notify: Notify): () => void {
    let watched = this.#namespaces.get(namespace);
    if (watched === undefined) {
      watched = { watchers: new Map(), lengths: new Map() };
      this.#namespaces.set(namespace, watched);
    }

    let group = watched.watchers.get(prefix);
    if (group === undefined) {
      group = new Set();
      watched.watchers.set(prefix, group);
      watched.lengths.set(prefix.length, (watched.lengths.get(prefix.length) ?? 0) + 1);
    }

    // A new object each time, because one function may watch twice.
    const { previous = false, conflicts = false } = options;
    const watcher = { notify, previous, conflicts };
    group.add(watcher);
    const joined = group;
    return () => {
      if (joined.delete(watcher) && joined.size === 0) this.#drop(namespace, prefix);
    };
  }

  notify(index: number, change: TableChange): void {
    const { namespace, key, kind } = change;
    if (kind !== 'conflict') this.ofAll?.(index, new ChangeViews(change).withPrevious);
    const watched = this.#namespaces.get(namespace);
    if (watched === undefined) return;

    const views = new ChangeViews(change);
    for (const length of watched.lengths.keys()) {
      if (length > key.length) continue;
      const group = watched.watchers.get(key.slice(0, length));
      if (group === undefined) continue;
      for (const { notify, previous, conflicts } of group) {
        if (kind === 'conflict' && !conflicts) continue;
        notify(index, previous ? views.withPrevious : views.brief);
      }
    }
  }

  /**
   * Tells all watchers of the namespace, whatever their prefix, that all its keys were deleted. The
   * `ofAll` listener also gets one change for each of the deleted `entries`.
   */
  notifyFlush(index: number, namespace: string, entries: readonly Entry[]): void {
    const change: KvChange = { kind: 'flush', namespace, key: '', item: null };
    this.ofAll?.(index, change);
    for (const entry of entries)
      this.ofAll?.(index, { ...change, key: entry.key, previous: itemOf(entry) });
    const watched = this.#namespaces.get(namespace);
    if (watched === undefined) return;
    for (const group of watched.watchers.values()) {
      for (const { notify } of group) notify(index, change);
    }
  }

  /** Removes all watchers: the state was replaced, so the changes are unknown. */
  clear(): void {
    for (const { watchers } of this.#namespaces.values()) {
      for (const group of watchers.values()) group.clear();
    }
    this.#namespaces.clear();
  }

  #drop(namespace: string, prefix: string): void {
    const { watchers, lengths } = this.#namespaces.get(namespace)!;
    watchers.delete(prefix);
    const left = lengths.get(prefix.length)! - 1;
    if (left > 0) lengths.set(prefix.length, left);
    else lengths.delete(prefix.length);
    if (watchers.size === 0) this.#namespaces.delete(namespace);
  }
}

/** The two forms of one change, each created once and only if needed. */
class ChangeViews {
  readonly #change: TableChange;
  #brief: KvChange | null = null;
  #withPrevious: KvChange | null = null;

  constructor(change: TableChange) {
    this.#change = change;
  }

  get brief(): KvChange {
    this.#brief ??= this.#build(false);
    return this.#brief;
  }

  get withPrevious(): KvChange {
    this.#withPrevious ??= this.#build(true);
    return this.#withPrevious;
  }

  #build(hasPrevious: boolean): KvChange {
    const { kind, namespace, key, item, previous, wanted, ring } = this.#change;
    const change: Writable<KvChange> = { kind, namespace, key, item: itemOrNull(item) };
    if (ring !== undefined) change.ring = ring;
    else if (wanted !== undefined) change.wanted = wanted;
    if (hasPrevious) change.previous = itemOrNull(previous);
    return change;
  }
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

function itemOrNull(entry: Entry | undefined): KvItem | null {
  return entry === undefined ? null : itemOf(entry);
}
