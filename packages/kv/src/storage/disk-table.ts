/**
 * The table on disk, as rows:
 *
 * | key | value |
 * | --- | --- |
 * | `d`, time, number, key | empty: the key expires then (deadlines.ts) |
 * | `n`, name | a namespace: its number, and the sums over its entries |
 * | `s`, number | the name again |
 * | `s`, number, `h`, hash | the keys with this hash |
 * | `s`, number, `k`, key | an entry (disk-entry.ts) |
 * | `s`, number, `p`, key | a sketch: the entry again, so that it is next to its pages |
 * | `s`, number, `p`, key, index | a page of a sketch, unless it is all zeros |
 * | `t` | totals |
 * | `w` | the slots of deleted keys, which `WATCH` needs (deletions.ts) |
 *
 * Rows are in the order that scans, cursors and expiry need, so only snapshots read all keys. All
 * rows of a namespace but the first two kinds begin with its number, which is never reused, so a
 * namespace can be dropped at once. The totals and the recently used namespaces are in memory;
 * `save` writes them.
 */
import { Recent, SizedMap } from '../../../basics/src/index.ts';
import { type Digest, decodeOrThrow, encode, sameBytes } from '../../../codec/src/index.ts';
import type { Row, RowRange, Rows } from '../../../replica/src/index.ts';
import type { KvType } from '../contract/command.ts';
import { type Deadline, Deadlines } from './deadlines.ts';
import { type DeletionSlot, Deletions } from './deletions.ts';
import { namespacesIn } from './disk-audit.ts';
import { decodeEntry, encodeMetadata, type Metadata, type StoredEntry } from './disk-entry.ts';
import { HashFilter } from './hash-filter.ts';
import { PAGE_BYTES, Pages } from './pages.ts';
import {
  AFTER_TEXT,
  DELETIONS_ROW,
  LAST,
  numberAt,
  numberPart,
  textAt,
  textPart,
} from './row-keys.ts';
import {
  addsUp,
  type Content,
  type Entry,
  type HashedKey,
  hashOfEntry,
  hashOfKey,
  NEVER,
  type Seed,
  type Skipped,
  seedOf,
  type Table,
} from './table.ts';

/** Bytes that an entry takes besides its key and value, with its part of the index by hash. */
const ENTRY_OVERHEAD = 100;
/** Size of the largest entry that is cached. */
const MAX_CACHED_BYTES = 4096;
/** Heap bytes of a cached entry's objects. */
const CACHE_OVERHEAD = 400;

export interface DiskTablePolicy {
  /** Maximum number of namespaces in memory. */
  readonly namespaces: number;
  /** Number of deadlines that are read at a time. */
  readonly deadlines: number;
}

const DEFAULTS: DiskTablePolicy = { namespaces: 1000, deadlines: 512 };

interface Namespace extends Seed {
  readonly name: string;
  /** Its number, encoded as in row keys. */
  readonly number: string;
  count: number;
  /** Its share of digest and size. */
  hi: number;
  lo: number;
  size: number;
  isSaved: boolean;
}

/** An entry whose bytes and pages are loaded on first use, which must be before the key changes. */
class DiskEntry implements Entry {
  readonly namespace: Namespace;
  readonly key: string;
  readonly metadata: Metadata;
  readonly #rows: Rows;
  readonly #cache: Recent<DiskEntry>;
  #bytes: Uint8Array | null;
  #pages: Pages | null = null;

  constructor(
    rows: Rows,
    cache: Recent<DiskEntry>,
    namespace: Namespace,
    key: string,
    metadata: Metadata,
    bytes: Uint8Array | null,
  ) {
    this.#rows = rows;
    this.#cache = cache;
    this.namespace = namespace;
    this.key = key;
    this.metadata = metadata;
    this.#bytes = bytes;
  }

  get type(): KvType {
    return this.metadata.type;
  }

  get revision(): number {
    return this.metadata.revision;
  }

  get expires(): number {
    return this.metadata.expires;
  }

  get bytes(): Uint8Array {
    if (this.#bytes !== null) return this.#bytes;
    const bytes = this.#rows.content(entryRow(this.namespace, this.key))!;
    this.keep(bytes);
    return bytes;
  }

  /**
   * Keeps small plain values in memory. The bytes are copied, since they may be a small part of a
   * larger buffer.
   */
  keep(bytes: Uint8Array): void {
    const { type, size } = this.metadata;
    const isSmall = type === 'value' && size <= MAX_CACHED_BYTES;
    this.#bytes = isSmall ? bytes.slice() : bytes;
    if (isSmall) this.#cache.set(this.key, this);
    else this.#cache.delete(this.key);
  }

  matches(stored: StoredEntry | undefined): boolean {
    if (stored?.hi !== this.metadata.hi || stored.expires !== this.expires) return false;
    return this.#bytes === null || sameBytes(this.#bytes, stored.bytes);
  }

  get pages(): Pages | null {
    if (this.#pages !== null || this.metadata.pages === null) return this.#pages;
    const { length, sums } = this.metadata.pages;
    const prefix = sketchRow(this.namespace, this.key) + AFTER_TEXT;
    // Callers read byte by byte. To keep all pages would keep those of all sources of a merge.
    let last = { index: -1, bytes: null as Uint8Array | null };
    const read = (index: number): Uint8Array | null => {
      if (index !== last.index)
        last = { index, bytes: this.#rows.get(prefix + numberPart(index)) ?? null };
      return last.bytes;
    };
    this.#pages = Pages.stored(length, sums, { prefix, read });
    return this.#pages;
  }
}

export class DiskTable implements Table {
  readonly deletions = new Deletions();
  readonly #rows: Rows;
  readonly #policy: DiskTablePolicy;
  /**
   * Bytes after which a scan stops reading: enough to fill an answer, even if the last value read,
   * which may be as large as a frame, does not fit.
   */
  readonly scanBytes: number;
  readonly #deadlines: Deadlines;
  readonly #namespaces = new Map<string, Namespace>();
  /**
   * Entries that were read, by key, for one namespace per key. Writes add nothing to it, or they
   * would evict what is read.
   */
  readonly #cache: Recent<DiskEntry>;
  /** The entry that was used last. Most commands read a key and then write it. */
  #last: DiskEntry | null = null;
  /** Number of the newest namespace. */
  #newest = 0;
  #hi = 0;
  #lo = 0;
  #size = 0;
  /**
   * A filter of all keys' hashes, so that a new key is written without a read: LevelDB would search
   * several tables for it in vain, and then merge them. It is null if the table was not empty when
   * opened.
   */
  readonly #hashes: HashFilter | null;

  constructor(rows: Rows, answerBytes: number, policy: Partial<DiskTablePolicy> = {}) {
    this.#rows = rows;
    this.scanBytes = 3 * answerBytes;
    this.#policy = { ...DEFAULTS, ...policy };
    const cachedSize = (_: string, { metadata }: DiskEntry): number =>
      metadata.size + CACHE_OVERHEAD;
    this.#cache = new Recent(() => new SizedMap(rows.cacheBytes / 2, cachedSize));

    const totals = rows.get('t');
    this.#hashes = totals === undefined ? new HashFilter() : null;
    let first: string | undefined;
    if (totals !== undefined) {
      [this.#newest, this.#hi, this.#lo, this.#size, first] = decodeOrThrow(totals) as Totals;
    }
    this.#deadlines = new Deadlines(rows, this.#policy.deadlines, first);
    const deletions = rows.get(DELETIONS_ROW);
    if (deletions !== undefined) this.deletions.restore(decodeOrThrow(deletions) as DeletionSlot[]);
  }

  save(): void {
    for (const namespace of this.#namespaces.values()) this.#save(namespace);
    const totals: Totals = [this.#newest, this.#hi, this.#lo, this.#size, this.#deadlines.first];
    this.#rows.put('t', encode(totals));
    if (!this.deletions.isSaved) this.#rows.put(DELETIONS_ROW, encode(this.deletions.slots()));
    this.deletions.isSaved = true;
  }

  get size(): number {
    return this.#size;
  }

  get heapBytes(): number {
    return 0;
  }

  get nextDeadline(): number {
    return this.#deadlines.next;
  }

  digest(): Digest {
    return this.deletions.digestWith(this.#hi, this.#lo);
  }

  get(name: string, key: string): DiskEntry | undefined {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return undefined;

    if (this.#last?.key === key && this.#last.namespace === namespace) return this.#last;
    const cached = this.#cache.get(key);
    if (cached?.namespace === namespace) return cached;
    if (this.#hashes?.mayHave(hashOfKey(key)) === false) return undefined;

    const value = this.#rows.get(entryRow(namespace, key));
    if (value === undefined) return undefined;
    const entry = decodeEntry(value);
    if (entry.size > 0) return this.#setLast(namespace, key, entry, null);

    const row = this.#rows.get(legacyRow(namespace, key));
    const { hi, lo, size } =
      row === undefined ? { ...entry, size: sizeOf(key, entry) } : decodeEntry(row);
    const metadata = { ...entry, hi, lo, size, isLegacy: true };
    return this.#setLast(namespace, key, metadata, entry.bytes);
  }

  /**
   * The bytes of a key's value, or of its sketch with all pages; 0 if the key is absent. Unlike
   * `get`, this never writes a row, so it may be called while ranges are being loaded.
   */
  fullSizeOf(name: string, key: string): number {
    const number = this.#namespaces.get(name)?.number ?? this.#savedNamespace(name)?.[0];
    const value = number === undefined ? undefined : this.#rows.get(entryRow({ number }, key));
    if (value === undefined) return 0;
    const { pages, size, bytes } = decodeEntry(value);
    // A legacy layout has the bytes in place of their size.
    return pages?.length ?? Math.max(size, bytes.length);
  }

  /** The row that `get` would read; none if memory has the answer, or lacks the namespace. */
  rowsOfKey(name: string, key: string): readonly string[] {
    const namespace = this.#namespaces.get(name);
    if (namespace === undefined || this.#cache.has(key)) return [];
    return this.#hashes?.mayHave(hashOfKey(key)) === false ? [] : [entryRow(namespace, key)];
  }

  put(name: string, key: string, content: Content, revision: number, expires: number): DiskEntry {
    const namespace = this.#namespace(name) ?? this.#create(name);
    const old = this.get(name, key);
    const { type, bytes, pages } = content;
    const hash = hashOfEntry(namespace, key, content, revision, expires);
    const size = sizeOf(key, content);
    const metadata = { type, revision, expires, hi: hash.hi | 0, lo: hash.lo | 0, size, pages };

    if (old === undefined) this.#updateHashIndex(namespace, key, (keys) => [...keys, key].sort());
    else this.#account(namespace, old.metadata, -1);
    this.#account(namespace, metadata, 1);
    if (old?.expires !== expires) {
      if (old !== undefined) this.#forgetDeadline(old);
      if (expires !== NEVER) this.#deadlines.add({ expires, namespace: namespace.number, key });
    }

    const value = encodeMetadata(metadata);
    this.#rows.put(entryRow(namespace, key), value, bytes);
    if (old?.metadata.isLegacy) this.#rows.delete(legacyRow(namespace, key));
    if (pages !== null || old?.pages) {
      this.#putPages(sketchRow(namespace, key), value, content, old?.pages ?? null);
    }

    const entry = this.#setLast(namespace, key, metadata, bytes);
    if (this.#cache.get(key)?.namespace === namespace) entry.keep(bytes);
    return entry;
  }

  remove({ namespace: { name }, key }: Entry): void {
    const namespace = this.#namespace(name)!;
    const entry = this.get(name, key)!;
    this.#last = null;
    this.#cache.delete(key);

    this.#account(namespace, entry.metadata, -1);
    if (entry.pages !== null) this.#deletePages(sketchRow(namespace, key), entry.pages);
    this.#rows.delete(entryRow(namespace, key));
    if (entry.metadata.isLegacy) this.#rows.delete(legacyRow(namespace, key));
    this.#updateHashIndex(namespace, key, (keys) => keys.filter((other) => other !== key));
    this.#forgetDeadline(entry);

    if (namespace.count > 0) return;
    this.#forget(namespace);
    this.#rows.delete(`s${namespace.number}`);
  }

  drop(name: string): number {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return 0;
    this.#hi = (this.#hi - namespace.hi) | 0;
    this.#lo = (this.#lo - namespace.lo) | 0;
    this.#size -= namespace.size;
    this.#forget(namespace);
    // Its deadlines are deleted when their time comes.
    this.#rows.drop(`s${namespace.number}`);
    return namespace.count;
  }

  count(name: string): number {
    return this.#namespace(name)?.count ?? 0;
  }

  *inOrder(
    name: string,
    prefix: string,
    after: string | null,
    limit: number,
    skipped: Skipped = { rows: 0, bytes: 0 },
  ): Iterable<Entry> {
    for (const narrow of this.rangesInOrder(name, prefix, after, limit)) {
      const range = widened(narrow, skipped.rows, skipped.bytes);
      const namespace = this.#namespace(name)!;
      const start = entryRow(namespace, '').length;
      for (const { key, value, content } of this.#rows.range(range)) {
        const entry = decodeEntry(value, content);
        yield new DiskEntry(
          this.#rows,
          this.#cache,
          namespace,
          textAt(key, start),
          entry,
          entry.bytes,
        );
      }
    }
  }

  /** At least the bytes that these keys take in a range. */
  bytesOf(name: string, keys: readonly string[]): number {
    return keys.reduce((sum, key) => sum + (this.get(name, key)?.metadata.size ?? 0), 0);
  }

  /** What `inOrder` reads: one range, or none. */
  rangesInOrder(name: string, prefix: string, after: string | null, limit: number): RowRange[] {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return [];
    const first = entryRow(namespace, prefix);
    const from = after !== null && after >= prefix ? `${entryRow(namespace, after)}\0` : first;
    const before = first + LAST;
    return from < before ? [{ from, before, limit: limit + 1, bytes: this.scanBytes }] : [];
  }

  *byHash(name: string, cursor: number, limit: number): Iterable<HashedKey> {
    for (const range of this.rangesByHash(name, cursor, limit)) {
      const start = hashRow(this.#namespace(name)!, '').length;
      for (const row of this.#rows.range(range)) {
        const hash = numberAt(row.key, start);
        for (const key of decodeOrThrow(row.value) as string[]) yield { key, hash };
      }
    }
  }

  /** What `byHash` reads: one range, or none. */
  rangesByHash(name: string, cursor: number, limit: number): RowRange[] {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return [];
    const from = hashRow(namespace, numberPart(cursor));
    return [{ from, before: hashRow(namespace, LAST), limit: limit + 1 }];
  }

  *due(time: number): Iterable<Entry> {
    this.#deadlines.load(time);
    for (let due = this.#deadlines.due(time); due !== null; due = this.#deadlines.due(time)) {
      const name = this.#rows.get(`s${due.namespace}`);
      const entry = name && this.get(decodeOrThrow(name) as string, due.key);
      // The namespace may have been dropped, or the database may have brought an old deadline back.
      if (entry?.expires === due.expires) yield entry;
      else this.#deadlines.delete(due);
    }
  }

  /** What `due` reads. */
  rangesDue(time: number): readonly RowRange[] {
    return this.#deadlines.ranges(time);
  }

  /**
   * The range where new namespaces will have their rows. A transaction may create one and read it.
   */
  get rangeOfNew(): RowRange {
    return { from: `s${numberPart(this.#newest + 1)}`, before: 't', limit: 1 };
  }

  audit(rows: ReadonlyMap<string, Row>): string | null {
    const stored = namespacesIn(rows);
    for (const entry of [this.#last, ...this.#cache.keys().map((key) => this.#cache.peek(key))]) {
      // An entry is used only while its namespace is the one in memory.
      if (!entry || this.#namespaces.get(entry.namespace.name) !== entry.namespace) continue;
      if (!entry.matches(stored.get(entry.namespace.number)?.entries.get(entry.key)))
        return `the cached key ${JSON.stringify(entry.key)}`;
    }

    const deadlines: Deadline[] = [];
    for (const [number, { name, entries, hashed }] of stored) {
      const sums = this.#namespaces.get(name) ?? savedSums(rows.get(namespaceRow(name)));
      if (sums?.count !== entries.size || !addsUp(entries.values(), sums))
        return `the total of ${JSON.stringify(name)}`;
      const isFound = (key: string): boolean =>
        entries.has(key) && this.#hashes?.mayHave(hashOfKey(key)) !== false;
      if (hashed.length !== entries.size || !hashed.every(isFound))
        return `the index by hash of ${JSON.stringify(name)}`;
      for (const [key, { expires }] of entries)
        if (expires !== NEVER) deadlines.push({ expires, namespace: number, key });
    }
    const all = [...stored.values()].flatMap(({ entries }) => [...entries.values()]);
    if (!addsUp(all, { hi: this.#hi, lo: this.#lo, size: this.#size }))
      return 'the total of all keys';
    return this.#deadlines.holds(deadlines, rows) ? null : 'the index of deadlines';
  }

  #setLast(
    namespace: Namespace,
    key: string,
    metadata: Metadata,
    bytes: Uint8Array | null,
  ): DiskEntry {
    this.#last = new DiskEntry(this.#rows, this.#cache, namespace, key, metadata, bytes);
    return this.#last;
  }

  /** Writes the pages that differ from those on disk, which are `old`. */
  #putPages(row: string, value: Uint8Array, { pages, bytes }: Content, old: Pages | null): void {
    const prefix = row + AFTER_TEXT;
    const isChanged = old !== null && pages?.stored?.prefix === prefix;
    if (old !== null && !isChanged) this.#deletePages(row, old);
    if (pages === null) return;
    this.#rows.put(row, value, bytes);
    const written = isChanged
      ? Array.from(pages.changed, (index) => [index, pages.page(index)!] as const)
      : pages.filled();
    for (const [index, page] of written) this.#rows.put(prefix + numberPart(index), page);
  }

  /** Each deletion takes memory until it is written, so the pages of a sparse sketch are looked up. */
  #deletePages(row: string, { count, sums }: Pages): void {
    this.#rows.delete(row);
    const isSparse = sums.size < (count * PAGE_BYTES) / 2;
    for (let index = 0, left = sums.size; left > 0 && index < count; index += 1) {
      const page = row + AFTER_TEXT + numberPart(index);
      const found = isSparse ? this.#rows.get(page) : null;
      if (found !== undefined) this.#rows.delete(page);
      left -= found?.length ?? 0;
    }
  }

  /** Changes the list of keys that have the hash of `key`: nearly always this key alone. */
  #updateHashIndex(
    namespace: Namespace,
    key: string,
    change: (keys: readonly string[]) => readonly string[],
  ): void {
    const hash = hashOfKey(key);
    const row = hashRow(namespace, numberPart(hash));
    const known = this.#hashes?.mayHave(hash) === false ? undefined : this.#rows.get(row);
    this.#hashes?.add(hash);
    const keys = change(known === undefined ? [] : (decodeOrThrow(known) as string[]));
    if (keys.length > 0) this.#rows.put(row, encode(keys));
    else this.#rows.delete(row);
  }

  #forgetDeadline({ namespace, key, expires }: DiskEntry): void {
    if (expires !== NEVER) this.#deadlines.delete({ expires, namespace: namespace.number, key });
  }

  /** Adds an entry to the sums (1), or subtracts it (-1). */
  #account(namespace: Namespace, { hi, lo, size }: Metadata, sign: 1 | -1): void {
    namespace.count += sign;
    namespace.hi = (namespace.hi + sign * hi) | 0;
    namespace.lo = (namespace.lo + sign * lo) | 0;
    namespace.size += sign * size;
    namespace.isSaved = false;
    this.#hi = (this.#hi + sign * hi) | 0;
    this.#lo = (this.#lo + sign * lo) | 0;
    this.#size += sign * size;
  }

  #namespace(name: string): Namespace | undefined {
    const known = this.#namespaces.get(name);
    if (known !== undefined) return known;
    const saved = this.#savedNamespace(name);
    if (saved === undefined) return undefined;
    const [number, count, hi, lo, size] = saved;
    return this.#remember({ name, number, ...seedOf(name), count, hi, lo, size, isSaved: true });
  }

  #savedNamespace(name: string): SavedNamespace | undefined {
    const row = this.#rows.get(namespaceRow(name));
    return row && (decodeOrThrow(row) as SavedNamespace);
  }

  #create(name: string): Namespace {
    this.#newest += 1;
    const number = numberPart(this.#newest);
    this.#rows.put(`s${number}`, encode(name));
    const sums = { count: 0, hi: 0, lo: 0, size: 0 };
    return this.#remember({ name, number, ...seedOf(name), ...sums, isSaved: false });
  }

  #remember(namespace: Namespace): Namespace {
    const [oldest] = this.#namespaces.values();
    if (this.#namespaces.size >= this.#policy.namespaces) {
      this.#save(oldest!);
      this.#namespaces.delete(oldest!.name);
    }
    this.#namespaces.set(namespace.name, namespace);
    return namespace;
  }

  #save(namespace: Namespace): void {
    if (namespace.isSaved) return;
    const { name, number, count, hi, lo, size } = namespace;
    const saved: SavedNamespace = [number, count, hi, lo, size];
    this.#rows.put(namespaceRow(name), encode(saved));
    namespace.isSaved = true;
  }

  #forget({ name }: Namespace): void {
    this.#namespaces.delete(name);
    this.#rows.delete(namespaceRow(name));
  }
}

/** Returns a range that reaches as far when so many of its rows and bytes do not count. */
export function widened(range: RowRange, rows: number, bytes: number): RowRange {
  const moreBytes = range.bytes === undefined ? {} : { bytes: range.bytes + bytes };
  return { ...range, limit: range.limit + rows, ...moreBytes };
}

type Totals = [newest: number, hi: number, lo: number, size: number, firstDeadline: string];
type SavedNamespace = [number: string, count: number, hi: number, lo: number, size: number];

function savedSums(row?: Row): Pick<Namespace, 'count' | 'hi' | 'lo' | 'size'> | undefined {
  if (row === undefined) return undefined;
  const [, count, hi, lo, size] = decodeOrThrow(row.value) as SavedNamespace;
  return { count, hi, lo, size };
}

function namespaceRow(name: string): string {
  return `n${textPart(name)}`;
}

function hashRow({ number }: Namespace, hash: string): string {
  return `s${number}h${hash}`;
}

function sizeOf(key: string, { bytes, pages }: Pick<StoredEntry, 'bytes' | 'pages'>): number {
  return ENTRY_OVERHEAD + 2 * key.length + bytes.length + (pages?.sums.size ?? 0);
}

/** The row in which a legacy layout has hash and size. */
function legacyRow({ number }: Namespace, key: string): string {
  return `s${number}f${textPart(key)}`;
}

function entryRow({ number }: Pick<Namespace, 'number'>, key: string): string {
  return `s${number}k${textPart(key)}`;
}

function sketchRow({ number }: Namespace, key: string): string {
  return `s${number}p${textPart(key)}`;
}
