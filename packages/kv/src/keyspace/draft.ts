/**
 * The keys as the steps of a transaction see them: the keyspace, with the changes of the earlier
 * steps on top. Neither the table nor a watcher learns of a change before `commit`, so a draft that
 * is dropped leaves no trace.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import type { KvChangeKind, KvRingChange } from '../contract/result.ts';
import {
  type Content,
  compareHashes,
  type Entry,
  type HashedKey,
  hashOfKey,
} from '../storage/table.ts';
import type { Keys, Keyspace } from './keyspace.ts';

interface DraftNamespace {
  readonly name: string;
  /** The keys that steps have written, and with undefined those that they have deleted. */
  readonly changed: Map<string, Entry | undefined>;
  /** Whether a step has deleted all keys that the table has. */
  isFlushed: boolean;
  /** The number of keys that steps have added since any flush, less those that they have deleted. */
  added: number;
  /** Computed when a step lists keys, and null again after a change. */
  listed: Listed | null;
}

interface Listed {
  readonly changedKeys: readonly string[];
  /** The keys that steps have written, in the two orders. */
  readonly inOrder: readonly Entry[];
  readonly byHash: readonly HashedKey[];
}

export class Draft implements Keys {
  readonly #keyspace: Keyspace;
  readonly #namespaces = new Map<string, DraftNamespace>();
  /** What `commit` does, in the order of the steps. */
  readonly #changes: (() => void)[] = [];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  commit(): void {
    for (const change of this.#changes) change();
  }

  find(name: string, key: string): Entry | undefined {
    const { changed, isFlushed } = this.#namespace(name);
    return isFlushed || changed.has(key) ? changed.get(key) : this.#keyspace.find(name, key);
  }

  write(
    kind: KvChangeKind,
    name: string,
    key: string,
    { type, bytes, pages }: Content,
    expires: number,
    index: number,
    ring?: KvRingChange,
  ): Entry {
    const namespace = this.#namespace(name);
    const entry: Entry = { namespace, key, type, bytes, pages, revision: index, expires };
    if (this.find(name, key) === undefined) namespace.added += 1;
    namespace.changed.set(key, entry);
    namespace.listed = null;
    this.#changes.push(() => this.#keyspace.write(kind, name, key, entry, expires, index, ring));
    return entry;
  }

  remove({ namespace: { name }, key }: Entry, index: number): void {
    const namespace = this.#namespace(name);
    namespace.added -= 1;
    namespace.changed.set(key, undefined);
    namespace.listed = null;
    this.#changes.push(() => this.#keyspace.remove(this.#keyspace.find(name, key)!, index));
  }

  flush(name: string, index: number): number {
    const count = this.count(name);
    const namespace = this.#namespace(name);
    namespace.changed.clear();
    namespace.listed = null;
    namespace.isFlushed = true;
    namespace.added = 0;
    this.#changes.push(() => this.#keyspace.flush(name, index));
    return count;
  }

  /** A conflict ends the transaction, and watchers see nothing of such a transaction. */
  notifyConflict(): void {}

  count(name: string): number {
    const { added, isFlushed } = this.#namespace(name);
    return added + (isFlushed ? 0 : this.#keyspace.count(name));
  }

  *inOrder(name: string, prefix: string, after: string | null, limit: number): Iterable<Entry> {
    const namespace = this.#namespace(name);
    const { changedKeys, inOrder } = listedOf(namespace);
    const { table } = this.#keyspace;
    const stored = namespace.isFlushed
      ? []
      : table.inOrder(name, prefix, after, limit, changedKeys);
    const isBefore = ({ key }: Entry): boolean => key < prefix || (after !== null && key <= after);
    for (const entry of merged(namespace, stored, inOrder, isBefore, compareKeys)) {
      if (!entry.key.startsWith(prefix)) return;
      yield entry;
    }
  }

  byHash(name: string, cursor: number, limit: number): Iterable<HashedKey> {
    const namespace = this.#namespace(name);
    const { changed, isFlushed } = namespace;
    const stored = isFlushed ? [] : this.#keyspace.byHash(name, cursor, limit + changed.size);
    const { byHash } = listedOf(namespace);
    return merged(namespace, stored, byHash, ({ hash }) => hash < cursor, compareHashes);
  }

  #namespace(name: string): DraftNamespace {
    let namespace = this.#namespaces.get(name);
    if (namespace === undefined) {
      namespace = { name, changed: new Map(), isFlushed: false, added: 0, listed: null };
      this.#namespaces.set(name, namespace);
    }
    return namespace;
  }
}

function listedOf(namespace: DraftNamespace): Listed {
  if (namespace.listed !== null) return namespace.listed;
  const written = [...namespace.changed.values()].filter((entry) => entry !== undefined);
  namespace.listed = {
    changedKeys: [...namespace.changed.keys()],
    inOrder: written.sort(compareKeys),
    byHash: written.map(({ key }) => ({ key, hash: hashOfKey(key) })).sort(compareHashes),
  };
  return namespace.listed;
}

function compareKeys(a: Entry, b: Entry): number {
  return a.key < b.key ? -1 : 1;
}

/**
 * Yields the stored items that no step has changed, and the written ones that are not `isBefore`
 * the start. Both lists and the result are in the order of `compare`.
 */
function* merged<Item extends { readonly key: string }>(
  { changed }: DraftNamespace,
  stored: Iterable<Item>,
  written: readonly Item[],
  isBefore: (item: Item) => boolean,
  compare: (a: Item, b: Item) => number,
): Iterable<Item> {
  let next = firstFrom(written.length, (at) => isBefore(written[at]!));
  for (const item of stored) {
    for (; next < written.length && compare(written[next]!, item) < 0; next += 1) {
      yield written[next]!;
    }
    if (!changed.has(item.key)) yield item;
  }
  for (; next < written.length; next += 1) yield written[next]!;
}
