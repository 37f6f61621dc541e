/**
 * Watchers of keys. They are not part of the replicated state: neither in snapshots nor in the
 * digest, and without influence on answers.
 *
 * Invariant: a watcher receives each change of a key with its prefix exactly once, in log order.
 * Without watchers, a change costs one comparison. Watchers are found by the prefixes of the
 * changed key, of only those lengths that are watched, so that thousands of watchers of single keys
 * cost no more than one.
 */
import type { KvValue, WatchOptions } from '../contract/command.ts';
import type { KvChange, KvChangeKind, KvItem, KvRingChange } from '../contract/result.ts';
import type { Entry } from '../storage/table.ts';
import { itemOf } from '../values/item.ts';

export type Notify = (index: number, change: KvChange) => void;

/** A change as the table reports it; values are decoded only if somebody watches. */
export interface Happening {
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

  /** Without watchers, `tell` need not be called. */
  get isEmpty(): boolean {
    return this.#namespaces.size === 0;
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

  tell(index: number, happening: Happening): void {
    const { namespace, key, kind } = happening;
    const watched = this.#namespaces.get(namespace);
    if (watched === undefined) return;
    const telling = new Telling(happening);
    for (const length of watched.lengths.keys()) {
      if (length > key.length) continue;
      const group = watched.watchers.get(key.slice(0, length));
      if (group === undefined) continue;
      for (const { notify, previous, conflicts } of group) {
        if (kind === 'conflict' && !conflicts) continue;
        notify(index, previous ? telling.whole : telling.brief);
      }
    }
  }

  /** Notifies all watchers of the namespace, whatever their prefix. */
  tellFlush(index: number, namespace: string): void {
    const watched = this.#namespaces.get(namespace);
    if (watched === undefined) return;
    const change: KvChange = { kind: 'flush', namespace, key: '', item: null };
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
class Telling {
  readonly #happening: Happening;
  #brief: KvChange | null = null;
  #whole: KvChange | null = null;

  constructor(happening: Happening) {
    this.#happening = happening;
  }

  get brief(): KvChange {
    this.#brief ??= this.#told();
    return this.#brief;
  }

  get whole(): KvChange {
    this.#whole ??= { ...this.brief, previous: shown(this.#happening.previous) };
    return this.#whole;
  }

  #told(): KvChange {
    const { kind, namespace, key, item, wanted, ring } = this.#happening;
    const change = { kind, namespace, key, item: shown(item) };
    if (ring !== undefined) return { ...change, ring };
    return wanted === undefined ? change : { ...change, wanted };
  }
}

function shown(entry: Entry | undefined): KvItem | null {
  return entry === undefined ? null : itemOf(entry);
}
