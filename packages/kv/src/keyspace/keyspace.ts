/**
 * All keys of all namespaces, with their watchers. Every change of the state goes through the few
 * methods here, whether the table is in memory or on disk.
 *
 * Invariants: watchers are notified of every change, once, in order; only `expire` removes expired
 * keys.
 */
import type { KvValue } from '../contract/command.ts';
import type { KvChangeKind, KvRingChange } from '../contract/result.ts';
import { MemoryTable } from '../storage/memory-table.ts';
import type { Content, Entry, HashedKey, Table } from '../storage/table.ts';
import { Watchers } from './watchers.ts';

const NONE: readonly Entry[] = [];

/** What commands read and change: the keyspace itself, or the draft of a transaction. */
export type Keys = Pick<
  Keyspace,
  'find' | 'count' | 'inOrder' | 'byHash' | 'write' | 'remove' | 'flush' | 'notifyConflict'
>;

export class Keyspace {
  readonly watchers = new Watchers();
  /** Whether the cluster has reached the feature level `ISOLATION_LEVEL`. */
  isIsolated = false;
  #table: Table = new MemoryTable();

  get table(): Table {
    return this.#table;
  }

  /** Replaces the table and ends all watches, since they have missed changes. */
  replaceBy(table: Table): void {
    this.#table = table;
    this.watchers.clear();
  }

  find(namespace: string, key: string): Entry | undefined {
    return this.#table.get(namespace, key);
  }

  count(namespace: string): number {
    return this.#table.count(namespace);
  }

  inOrder(namespace: string, prefix: string, after: string | null, limit: number): Iterable<Entry> {
    return this.#table.inOrder(namespace, prefix, after, limit);
  }

  byHash(namespace: string, cursor: number, limit: number): Iterable<HashedKey> {
    return this.#table.byHash(namespace, cursor, limit);
  }

  /** Sets the content of a key until `expires` (cluster time, ms) or NEVER. */
  write(
    kind: KvChangeKind,
    namespace: string,
    key: string,
    content: Content,
    expires: number,
    index: number,
    ring?: KvRingChange,
  ): Entry {
    const isWatched = this.watchers.has(namespace);
    const old = isWatched ? preload(this.find(namespace, key)) : undefined;
    const entry = this.#table.put(namespace, key, content, index, expires);
    if (isWatched) {
      this.watchers.notify(index, { kind, namespace, key, item: entry, previous: old, ring });
    }
    return entry;
  }

  remove(entry: Entry, index: number, kind: 'delete' | 'expire' = 'delete'): void {
    const isWatched = this.watchers.has(entry.namespace.name);
    if (isWatched) preload(entry);
    this.#table.remove(entry);
    const { namespace, key, revision } = entry;
    if (this.isIsolated) this.#table.deletions.record(namespace.name, key, revision);
    if (!isWatched) return;
    this.watchers.notify(index, { kind, namespace: namespace.name, key, previous: entry });
  }

  /** Deletes every key of the namespace, in constant time. Returns their number. */
  flush(namespace: string, index: number): number {
    // List the entries only for an in-memory table: those on disk may not fit into memory.
    const isListed = this.watchers.ofAll !== null && this.#table instanceof MemoryTable;
    const entries = isListed ? [...this.#table.inOrder(namespace, '', null, Infinity)] : NONE;
    const count = this.#table.drop(namespace);
    if (count === 0) return 0;
    if (this.isIsolated) this.#table.deletions.record(namespace, null, index);
    this.watchers.notifyFlush(index, namespace, entries);
    return count;
  }

  /** Reports to watchers that a cas expected `wanted` and found something else. */
  notifyConflict(namespace: string, key: string, wanted: KvValue, index: number): void {
    if (!this.watchers.has(namespace)) return;
    const item = this.find(namespace, key);
    this.watchers.notify(index, { kind: 'conflict', namespace, key, item, previous: item, wanted });
  }

  /** Removes keys that expire at or before `time`: all, or a limited number from disk. */
  expire(time: number, index: number): void {
    if (this.#table.nextDeadline > time) return;
    for (const entry of this.#table.due(time)) this.remove(entry, index, 'expire');
  }
}

/** Loads the content of an entry on disk, which must happen before the key changes. */
function preload<T extends Entry | undefined>(entry: T): T {
  entry?.bytes;
  return entry;
}
