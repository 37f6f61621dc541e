/**
 * The keys as the steps of a transaction see them: the keyspace, with the changes of the earlier
 * steps on top. Neither the table nor a watcher learns of a change before `commit`, so a draft that
 * is dropped leaves no trace.
 */
import type { KvChangeKind, KvRingChange } from '../contract/result.ts';
import { DiskTable } from '../storage/disk-table.ts';
import { type OrderName, RANKS, rankOfHash } from '../storage/key-order.ts';
import {
  type Content,
  type Entry,
  type HashedKey,
  hashOfKey,
  type Skipped,
} from '../storage/table.ts';
import { DraftOrder } from './draft-order.ts';
import type { Keys, Keyspace } from './keyspace.ts';

interface DraftNamespace {
  readonly name: string;
  /** The keys that steps have written, and with undefined those that they have deleted. */
  readonly changed: Map<string, Entry | undefined>;
  /** The entries of the table that `changed` hides. Only a table on disk needs to know. */
  readonly hidden: Skipped;
  /** Whether a step has deleted all keys that the table has. */
  isFlushed: boolean;
  /** The number of keys that steps have added since any flush, less those that they have deleted. */
  added: number;
  /** Each is made when a step first lists keys in that order. */
  orders: Partial<Record<OrderName, DraftOrder>>;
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
    this.#change(namespace, key, entry);
    this.#changes.push(() => this.#keyspace.write(kind, name, key, entry, expires, index, ring));
    return entry;
  }

  remove({ namespace: { name }, key }: Entry, index: number): void {
    const namespace = this.#namespace(name);
    namespace.added -= 1;
    this.#change(namespace, key);
    this.#changes.push(() => this.#keyspace.remove(this.#keyspace.find(name, key)!, index));
  }

  flush(name: string, index: number): number {
    const count = this.count(name);
    const namespace = this.#namespace(name);
    namespace.changed.clear();
    namespace.orders = {};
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
    const { changed, hidden } = this.#namespace(name);
    const stored = (last = after): Iterable<Entry> =>
      this.#keyspace.table.inOrder(name, prefix, last, limit, hidden);
    const from = after !== null && after >= prefix ? `${after}\0` : prefix;
    const written = (key: string): Entry => changed.get(key)!;
    for (const entry of this.#order(name, 'byText').from(0, from, stored, written)) {
      if (!entry.key.startsWith(prefix)) return;
      yield entry;
    }
  }

  byHash(name: string, cursor: number, limit: number): Iterable<HashedKey> {
    const { hidden } = this.#namespace(name);
    const stored = (last?: string): Iterable<HashedKey> =>
      this.#keyspace.byHash(
        name,
        last === undefined ? cursor : hashOfKey(last),
        limit + hidden.rows,
      );
    const written = (key: string): HashedKey => ({ key, hash: hashOfKey(key) });
    return this.#order(name, 'byHash').from(rankOfHash(cursor), '', stored, written);
  }

  #change({ name, changed, hidden, orders }: DraftNamespace, key: string, entry?: Entry): void {
    const { table } = this.#keyspace;
    if (table instanceof DiskTable && !changed.has(key) && table.get(name, key) !== undefined) {
      hidden.rows += 1;
      hidden.bytes += table.bytesOf(name, [key]);
    }
    const wasWritten = changed.get(key) !== undefined;
    changed.set(key, entry);
    if (wasWritten === (entry !== undefined)) return;
    orders.byText?.setWritten(key, !wasWritten);
    orders.byHash?.setWritten(key, !wasWritten);
  }

  #order(name: string, order: OrderName): DraftOrder {
    const { changed, isFlushed, orders } = this.#namespace(name);
    const isOnDisk = this.#keyspace.table instanceof DiskTable;
    orders[order] ??= new DraftOrder(RANKS[order], changed, { isFlushed, isOnDisk });
    return orders[order];
  }

  #namespace(name: string): DraftNamespace {
    let namespace = this.#namespaces.get(name);
    if (namespace === undefined) {
      namespace = {
        name,
        changed: new Map(),
        hidden: { rows: 0, bytes: 0 },
        isFlushed: false,
        added: 0,
        orders: {},
      };
      this.#namespaces.set(name, namespace);
    }
    return namespace;
  }
}
