/**
 * The keys as the steps of a transaction see them: the keyspace, with the changes of the earlier
 * steps on top. Neither the table nor a watcher learns of a change before `commit`, so a draft that
 * is dropped leaves no trace.
 */
import type { KvChangeKind, KvRingChange } from '../contract/result.ts';
import { type Content, type Entry, type HashedKey, hashOfKey } from '../storage/table.ts';
import type { Keys, Keyspace } from './keyspace.ts';

interface DraftNamespace {
  readonly name: string;
  /** The keys that steps have written, and with undefined those that they have deleted. */
  readonly changed: Map<string, Entry | undefined>;
  /** Whether a step has deleted all keys that the table has. */
  isFlushed: boolean;
  /** The number of keys that steps have added since any flush, less those that they have deleted. */
  added: number;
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
    this.#changes.push(() => this.#keyspace.write(kind, name, key, entry, expires, index, ring));
    return entry;
  }

  remove({ namespace: { name }, key }: Entry, index: number): void {
    const namespace = this.#namespace(name);
    namespace.added -= 1;
    namespace.changed.set(key, undefined);
    this.#changes.push(() => this.#keyspace.remove(this.#keyspace.find(name, key)!, index));
  }

  flush(name: string, index: number): number {
    const count = this.count(name);
    const namespace = this.#namespace(name);
    namespace.changed.clear();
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

  inOrder(name: string, prefix: string, after: string | null, limit: number): Iterable<Entry> {
    const { changed, isFlushed } = this.#namespace(name);
    const written = writtenIn(changed).filter(
      ({ key }) => key.startsWith(prefix) && (after === null || key > after),
    );
    const { table } = this.#keyspace;
    const stored = isFlushed ? [] : table.inOrder(name, prefix, after, limit, [...changed.keys()]);
    return merged(stored, written, changed, byKey);
  }

  byHash(name: string, cursor: number, limit: number): Iterable<HashedKey> {
    const { changed, isFlushed } = this.#namespace(name);
    const written = writtenIn(changed)
      .map(({ key }) => ({ key, hash: hashOfKey(key) }))
      .filter(({ hash }) => hash >= cursor);
    const stored = isFlushed ? [] : this.#keyspace.byHash(name, cursor, limit + changed.size);
    return merged(stored, written, changed, (a, b) => a.hash - b.hash || byKey(a, b));
  }

  #namespace(name: string): DraftNamespace {
    let namespace = this.#namespaces.get(name);
    if (namespace === undefined) {
      namespace = { name, changed: new Map(), isFlushed: false, added: 0 };
      this.#namespaces.set(name, namespace);
    }
    return namespace;
  }
}

function writtenIn(changed: DraftNamespace['changed']): Entry[] {
  return [...changed.values()].filter((entry) => entry !== undefined);
}

function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return a.key < b.key ? -1 : 1;
}

/** Yields the written items and the stored ones that no step has changed, in the order `compare`. */
function* merged<Item extends { readonly key: string }>(
  stored: Iterable<Item>,
  written: Item[],
  changed: DraftNamespace['changed'],
  compare: (a: Item, b: Item) => number,
): Iterable<Item> {
  written.sort(compare);
  let next = 0;
  for (const item of stored) {
    if (changed.has(item.key)) continue;
    for (; next < written.length && compare(written[next]!, item) < 0; next += 1) {
      yield written[next]!;
    }
    yield item;
  }
  yield* written.slice(next);
}
