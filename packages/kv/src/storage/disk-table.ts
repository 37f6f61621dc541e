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
 * | `s`, number, `p`, key | a sketch: the entry again, so that it stands beside its pages |
 * | `s`, number, `p`, key, place | a page of a sketch, unless it is all zeros |
 * | `t` | totals |
 *
 * All rows of a namespace but the first two kinds begin with its number, and a number is used once:
 * so a namespace can be dropped at once. The totals and the namespaces that were used last are in
 * memory; `save` writes them.
 */
import { type Digest, decodeOrThrow, encode, Recent, SizedMap } from 'seedraft/codec';
import type { RowRange, Rows } from 'seedraft/replica';
import type { KvType } from '../contract/command.ts';
import { Deadlines } from './deadlines.ts';
import { decodeEntry, encodeFacts, type Facts, type StoredEntry } from './disk-entry.ts';
import { HashFilter } from './hash-filter.ts';
import { Pages } from './pages.ts';
import { AFTER_TEXT, LAST, numberAt, numberPart, textAt, textPart } from './row-keys.ts';
import {
  type Content,
  type Entry,
  type HashedKey,
  hashOfEntry,
  hashOfKey,
  NEVER,
  type Seed,
  seedOf,
  type Table,
} from './table.ts';

/** Bytes that an entry takes besides its key and value, with its part of the index by hash. */
const ENTRY_OVERHEAD = 100;
/** Largest entry that is kept in memory, and what its objects take there. */
const MAX_RECENT = 4096;
const OBJECTS = 400;

export interface DiskTablePolicy {
  /** Most namespaces that are in memory. */
  readonly namespaces: number;
  /** Deadlines that are read at a time. */
  readonly deadlines: number;
}

const DEFAULTS: DiskTablePolicy = { namespaces: 1000, deadlines: 512 };

interface Namespace extends Seed {
  readonly name: string;
  /** As it stands in row keys. */
  readonly number: string;
  count: number;
  /** Its share of digest and size. */
  hi: number;
  lo: number;
  size: number;
  isSaved: boolean;
}

/**
 * Its bytes and pages are read when they are first asked for, which must be before the key changes.
 */
class DiskEntry implements Entry {
  readonly namespace: Namespace;
  readonly key: string;
  readonly facts: Facts;
  readonly #rows: Rows;
  readonly #kept: Recent<DiskEntry>;
  #bytes: Uint8Array | null;
  #pages: Pages | null = null;

  constructor(
    rows: Rows,
    kept: Recent<DiskEntry>,
    namespace: Namespace,
    key: string,
    facts: Facts,
    bytes: Uint8Array | null,
  ) {
    this.#rows = rows;
    this.#kept = kept;
    this.namespace = namespace;
    this.key = key;
    this.facts = facts;
    this.#bytes = bytes;
  }

  get type(): KvType {
    return this.facts.type;
  }

  get revision(): number {
    return this.facts.revision;
  }

  get expires(): number {
    return this.facts.expires;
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
    const { type, size } = this.facts;
    const isSmall = type === 'value' && size <= MAX_RECENT;
    this.#bytes = isSmall ? bytes.slice() : bytes;
    if (isSmall) this.#kept.set(this.key, this);
    else this.#kept.delete(this.key);
  }

  get pages(): Pages | null {
    if (this.facts.pages === null) return null;
    const { length, sums } = this.facts.pages;
    const prefix = sketchRow(this.namespace, this.key) + AFTER_TEXT;
    const read = (place: number) => this.#rows.get(prefix + numberPart(place)) ?? null;
    this.#pages ??= Pages.stored(length, sums, { prefix, read });
    return this.#pages;
  }
}

export class DiskTable implements Table {
  readonly #rows: Rows;
  readonly #policy: DiskTablePolicy;
  /**
   * Ends a scan when its answer is full for certain: even if the last value, which came in one
   * frame, has no place in it.
   */
  readonly #scanBytes: number;
  readonly #deadlines: Deadlines;
  readonly #namespaces = new Map<string, Namespace>();
  /**
   * Values that were read, by key, each of one namespace. Those that are only written would
   * displace them.
   */
  readonly #kept: Recent<DiskEntry>;
  /** Most commands read a key, and then write it. */
  #last: DiskEntry | null = null;
  /** Number of the newest namespace. */
  #newest = 0;
  #hi = 0;
  #lo = 0;
  #size = 0;
  /**
   * The hashes of all keys, so that new ones are written without reading. Null: there were keys
   * when this object was made.
   */
  readonly #hashes: HashFilter | null;

  constructor(rows: Rows, answerBytes: number, policy: Partial<DiskTablePolicy> = {}) {
    this.#rows = rows;
    this.#scanBytes = 3 * answerBytes;
    this.#policy = { ...DEFAULTS, ...policy };
    const sizeOfKept = (_: string, { facts }: DiskEntry): number => facts.size + OBJECTS;
    this.#kept = new Recent(() => new SizedMap(rows.cacheBytes / 2, sizeOfKept));
    const totals = rows.get('t');
    this.#hashes = totals === undefined ? new HashFilter() : null;
    let first: string | undefined;
    if (totals !== undefined) {
      [this.#newest, this.#hi, this.#lo, this.#size, first] = decodeOrThrow(totals) as Totals;
    }
    this.#deadlines = new Deadlines(rows, this.#policy.deadlines, first);
  }

  save(): void {
    for (const namespace of this.#namespaces.values()) this.#save(namespace);
    const totals: Totals = [this.#newest, this.#hi, this.#lo, this.#size, this.#deadlines.first];
    this.#rows.put('t', encode(totals));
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
    return { hi: this.#hi >>> 0, lo: this.#lo >>> 0 };
  }

  get(name: string, key: string): DiskEntry | undefined {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return undefined;
    if (this.#last?.key === key && this.#last.namespace === namespace) return this.#last;
    const kept = this.#kept.get(key);
    if (kept?.namespace === namespace) return kept;
    if (this.#hashes?.mayHave(hashOfKey(key)) === false) return undefined;
    const value = this.#rows.get(entryRow(namespace, key));
    if (value === undefined) return undefined;
    const entry = decodeEntry(value);
    if (entry.size > 0) return this.#found(namespace, key, entry, null);
    const row = this.#rows.get(olderRow(namespace, key));
    const { hi, lo, size } =
      row === undefined ? { ...entry, size: sizeOf(key, entry) } : decodeEntry(row);
    const facts = { ...entry, hi, lo, size, isOlder: true };
    return this.#found(namespace, key, facts, entry.bytes);
  }

  /** The row that `get` would read; none if memory has the answer, or lacks the namespace. */
  rowsOfKey(name: string, key: string): readonly string[] {
    const namespace = this.#namespaces.get(name);
    if (namespace === undefined || this.#kept.has(key)) return [];
    return this.#hashes?.mayHave(hashOfKey(key)) === false ? [] : [entryRow(namespace, key)];
  }

  put(name: string, key: string, content: Content, revision: number, expires: number): DiskEntry {
    const namespace = this.#namespace(name) ?? this.#create(name);
    const old = this.get(name, key);
    const { type, bytes, pages } = content;
    const hash = hashOfEntry(namespace, key, content, revision, expires);
    const size = sizeOf(key, content);
    const facts = { type, revision, expires, hi: hash.hi | 0, lo: hash.lo | 0, size, pages };
    if (old === undefined) this.#changeHashed(namespace, key, (keys) => [...keys, key].sort());
    else this.#account(namespace, old.facts, -1);
    this.#account(namespace, facts, 1);
    if (old?.expires !== expires) {
      if (old !== undefined) this.#forgetDeadline(old);
      if (expires !== NEVER) this.#deadlines.add({ expires, namespace: namespace.number, key });
    }
    const value = encodeFacts(facts);
    this.#rows.put(entryRow(namespace, key), value, bytes);
    if (old?.facts.isOlder) this.#rows.delete(olderRow(namespace, key));
    if (pages !== null || old?.pages) {
      this.#putPages(sketchRow(namespace, key), value, content, old?.pages ?? null);
    }
    const entry = this.#found(namespace, key, facts, bytes);
    if (this.#kept.get(key)?.namespace === namespace) entry.keep(bytes);
    return entry;
  }

  remove({ namespace: { name }, key }: Entry): void {
    const namespace = this.#namespace(name)!;
    const entry = this.get(name, key)!;
    this.#last = null;
    this.#kept.delete(key);
    this.#account(namespace, entry.facts, -1);
    if (entry.pages !== null) this.#deletePages(sketchRow(namespace, key), entry.pages);
    this.#rows.delete(entryRow(namespace, key));
    if (entry.facts.isOlder) this.#rows.delete(olderRow(namespace, key));
    this.#changeHashed(namespace, key, (keys) => keys.filter((other) => other !== key));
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

  *inOrder(name: string, prefix: string, after: string | null, limit: number): Iterable<Entry> {
    for (const range of this.rangesInOrder(name, prefix, after, limit)) {
      const namespace = this.#namespace(name)!;
      const start = entryRow(namespace, '').length;
      for (const { key, value, content } of this.#rows.range(range)) {
        const entry = decodeEntry(value, content);
        yield new DiskEntry(
          this.#rows,
          this.#kept,
          namespace,
          textAt(key, start),
          entry,
          entry.bytes,
        );
      }
    }
  }

  /** What `inOrder` reads: one range, or none. */
  rangesInOrder(name: string, prefix: string, after: string | null, limit: number): RowRange[] {
    const namespace = this.#namespace(name);
    if (namespace === undefined) return [];
    const first = entryRow(namespace, prefix);
    const from = after !== null && after >= prefix ? `${entryRow(namespace, after)}\0` : first;
    const before = first + LAST;
    return from < before ? [{ from, before, limit: limit + 1, bytes: this.#scanBytes }] : [];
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
      if (name === undefined) this.#deadlines.delete(due);
      else yield this.get(decodeOrThrow(name) as string, due.key)!;
    }
  }

  /** What `due` reads. */
  rangesDue(time: number): readonly RowRange[] {
    return this.#deadlines.ranges(time);
  }

  /**
   * Where rows of namespaces will lie that do not exist yet: a transaction may create one, and read
   * it.
   */
  get rangeOfNew(): RowRange {
    return { from: `s${numberPart(this.#newest + 1)}`, before: 't', limit: 1 };
  }

  #found(namespace: Namespace, key: string, facts: Facts, bytes: Uint8Array | null): DiskEntry {
    this.#last = new DiskEntry(this.#rows, this.#kept, namespace, key, facts, bytes);
    return this.#last;
  }

  /** Writes the pages that differ from those on disk, which are `old`. */
  #putPages(row: string, value: Uint8Array, { pages, bytes }: Content, old: Pages | null): void {
    const prefix = row + AFTER_TEXT;
    const isChanged = old !== null && pages?.stored?.prefix === prefix;
    if (old !== null && !isChanged) this.#deletePages(row, old);
    if (pages === null) return;
    this.#rows.put(row, value, bytes);
    for (const place of isChanged ? pages.changed : Array(pages.count).keys()) {
      const bytes = pages.page(place);
      if (bytes !== null) this.#rows.put(prefix + numberPart(place), bytes);
    }
  }

  #deletePages(row: string, { count }: Pages): void {
    this.#rows.delete(row);
    for (let place = 0; place < count; place += 1) {
      this.#rows.delete(row + AFTER_TEXT + numberPart(place));
    }
  }

  /** Changes the list of keys that have the hash of `key`: nearly always this key alone. */
  #changeHashed(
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
  #account(namespace: Namespace, { hi, lo, size }: Facts, sign: 1 | -1): void {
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
    const saved = this.#rows.get(namespaceRow(name));
    if (saved === undefined) return undefined;
    const [number, count, hi, lo, size] = decodeOrThrow(saved) as SavedNamespace;
    return this.#keep({ name, number, ...seedOf(name), count, hi, lo, size, isSaved: true });
  }

  #create(name: string): Namespace {
    this.#newest += 1;
    const number = numberPart(this.#newest);
    this.#rows.put(`s${number}`, encode(name));
    const sums = { count: 0, hi: 0, lo: 0, size: 0 };
    return this.#keep({ name, number, ...seedOf(name), ...sums, isSaved: false });
  }

  #keep(namespace: Namespace): Namespace {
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

type Totals = [newest: number, hi: number, lo: number, size: number, firstDeadline: string];
type SavedNamespace = [number: string, count: number, hi: number, lo: number, size: number];

function namespaceRow(name: string): string {
  return `n${textPart(name)}`;
}

function hashRow({ number }: Namespace, hash: string): string {
  return `s${number}h${hash}`;
}

function sizeOf(key: string, { bytes, pages }: Pick<StoredEntry, 'bytes' | 'pages'>): number {
  return ENTRY_OVERHEAD + 2 * key.length + bytes.length + (pages?.sums.size ?? 0);
}

/** The row in which an earlier layout has hash and size. */
function olderRow({ number }: Namespace, key: string): string {
  return `s${number}f${textPart(key)}`;
}

function entryRow({ number }: Namespace, key: string): string {
  return `s${number}k${textPart(key)}`;
}

function sketchRow({ number }: Namespace, key: string): string {
  return `s${number}p${textPart(key)}`;
}
