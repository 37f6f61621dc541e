/**
 * The values that exist in one state: its rows and index entries, and its latest calls and effects.
 * Inputs and callers are drawn from these.
 */
import { decodeKey, endOfKey, FIELDS, isBuiltInName, layoutOf } from '#machine';
import type { CallStep, WaitingEffect } from '../runner/steps.ts';
import { decodeRow } from '../tables/changes.ts';
import { type Leaf, visitLeaves } from './leaves.ts';

/** Values that belong together. It is immutable once its step has ended. */
export interface KnownRecord {
  readonly source: Source;
  /** Of a row or an index entry. */
  readonly name: string;
  readonly values: Leaf[];
  /** For each value: its field, or the part of the key as `#0`, `#1`. */
  readonly fields: string[];
  /** Who has created it, and who has written it last. */
  readonly creator: unknown;
  readonly writer: unknown;
  /** The values of the call that has written it, such as a session and the id of a parent. */
  readonly context: readonly Leaf[];
  /** Of a row: its value, and the handler that has written it. */
  readonly row: unknown;
  readonly handler: string;
  /** Of a row: a number for its table and its shape, which features.ts sets. */
  shape: number;
}

/** A table, an index, an operation or an effect. */
export interface Source {
  readonly id: number;
  readonly kind: 'table' | 'index' | 'call' | 'effect';
  readonly name: string;
  readonly columns: Map<string, Column>;
}

export interface Column {
  readonly source: Source;
  readonly field: string;
}

/** Longer texts and larger numbers would grow with each use. */
const MAX_TEXT = 300;
const MAX_NUMBER = 1e13;
const MAX_VALUES = 48;
const MAX_COLUMNS = 64;
const MAX_CALLS = 30;
const MAX_RECENT = 16;

/** What the names of one table's rows, or of one index's entries, begin with. */
export function prefixOfName(name: string): string {
  if (name[0] === 'x') return name.slice(0, name.indexOf('\0', name.indexOf('\0') + 1) + 1);
  return name[0] === 't' ? name.slice(0, name.indexOf('\0') + 1) : name === FIELDS ? name : '';
}

/** All sources and columns that any state of a search has had. */
export class SourceList {
  readonly all: Source[] = [];
  readonly columns: Column[] = [];
  readonly #byKey = new Map<string, Source | null>([['', null]]);

  /** Returns null for what is not the user's. */
  ofPrefix(prefix: string): Source | null {
    const known = this.#byKey.get(prefix);
    if (known !== undefined) return known;
    const name = prefix === FIELDS ? '' : (decodeKey(prefix, 1) as string);
    if (!isBuiltInName(name)) return this.#add(prefix, prefix[0] === 'x' ? 'index' : 'table', name);
    this.#byKey.set(prefix, null);
    return null;
  }

  of(kind: 'call' | 'effect', name: string): Source {
    return this.#byKey.get(kind + name) ?? this.#add(kind + name, kind, name);
  }

  column(source: Source, field: string): Column {
    const known = source.columns.get(field);
    if (known !== undefined) return known;
    const column = { source, field };
    if (source.columns.size >= MAX_COLUMNS) return column;
    source.columns.set(field, column);
    this.columns.push(column);
    return column;
  }

  #add(key: string, kind: Source['kind'], name: string): Source {
    const source = { id: this.all.length, kind, name, columns: new Map() };
    this.all.push(source);
    this.#byKey.set(key, source);
    return source;
  }
}

export const idOfCaller = (caller: unknown): Leaf => (caller as { readonly id: Leaf }).id;

export class Known {
  readonly sources: SourceList;
  /** The latest rows, calls and effects, oldest first. Some of the rows may be gone. */
  readonly recent: KnownRecord[];
  /** By id. A caller keeps its other fields, such as its role, once it has changed something. */
  readonly callers: Map<Leaf, unknown>;
  lastCall: KnownRecord | undefined;
  /** By the id of their source, oldest first. */
  readonly #records: KnownRecord[][];

  constructor(from: SourceList | Known) {
    const other = from instanceof Known ? from : undefined;
    this.sources = from instanceof Known ? from.sources : from;
    this.recent = other?.recent.slice() ?? [];
    this.callers = new Map(other?.callers);
    this.lastCall = other?.lastCall;
    this.#records = other ? other.#records.map((list) => list.slice()) : [];
  }

  of({ id }: Source): KnownRecord[] {
    while (this.#records.length <= id) this.#records.push([]);
    return this.#records[id]!;
  }

  /** The row to which an index entry leads. Any other record stands for itself. */
  rowOf(record: KnownRecord): KnownRecord {
    const { source, name } = record;
    if (source.kind !== 'index') return record;
    const prefix = layoutOf(source.name).rows;
    const wanted = prefix + name.slice(endOfKey(name, prefixOfName(name).length));
    return this.of(this.sources.ofPrefix(prefix)!).findLast((row) => row.name === wanted) ?? record;
  }

  /** Counts the tables that have a row, and once more those that have two. */
  get variety(): number {
    let variety = 0;
    for (const source of this.sources.all)
      if (source.kind === 'table') variety += Math.min(2, this.of(source).length);
    return variety;
  }

  /** The handlers that were the last to write one of the existing rows. */
  get handlers(): ReadonlySet<string> {
    const handlers = new Set<string>();
    for (const list of this.#records) for (const { handler } of list) handlers.add(handler);
    return handlers;
  }

  /** Returns the records of a table's row before and after the write, or null for other names. */
  write(
    name: string,
    bytes: Uint8Array | null,
    handler: string,
    writer: unknown,
  ): readonly [KnownRecord | undefined, KnownRecord | undefined] | null {
    const prefix = prefixOfName(name);
    const source = this.sources.ofPrefix(prefix);
    if (source === null) return null;
    const [list, isRow] = [this.of(source), source.kind === 'table'];
    const at = isRow || bytes === null ? list.findLastIndex((one) => one.name === name) : -1;
    const [old] = at < 0 ? [] : list.splice(at, 1);
    if (bytes === null) return isRow ? [old, undefined] : null;

    const row = isRow ? decodeRow(bytes) : undefined;
    const creator = old?.creator ?? writer;
    const record = {
      source,
      name,
      values: [],
      fields: [],
      creator,
      writer: writer ?? creator,
      row,
      handler,
      context: this.lastCall?.values ?? [],
      shape: -1,
    };
    // The name of an index entry holds the key in the index, and then the key of its row.
    for (let [from, part] = [prefix.length, 0]; from < name.length; from = endOfKey(name, from)) {
      const key = decodeKey(name, from);
      for (const one of typeof key === 'object' ? key : [key])
        this.#fill(record, one, `#${part++}`);
    }
    this.#fill(record, row, 'value');
    list.push(record);
    if (isRow && name !== FIELDS) append(this.recent, record, MAX_RECENT);
    return isRow ? [old, record] : null;
  }

  /**
   * It comes before the call's writes. `actor` is the caller, unless the handler has had no use for
   * one.
   */
  addCall(
    { f, input, caller }: CallStep,
    result: unknown,
    actor: unknown,
    hasWritten: boolean,
  ): void {
    const record = this.#add(this.sources.of('call', f), actor);
    if (actor !== undefined) this.#fill(record, idOfCaller(actor), 'caller');
    this.#fill(record, input, '');
    this.#fill(record, result, 'result');
    if (!hasWritten) return;
    this.lastCall = record;
    append(this.recent, record, MAX_RECENT);
    if (caller !== undefined) this.callers.set(idOfCaller(caller), caller);
  }

  addEffect({ name, input }: Pick<WaitingEffect, 'name' | 'input'>, actor: unknown): void {
    const record = this.#add(this.sources.of('effect', name), actor);
    this.#fill(record, input, 'result');
    append(this.recent, record, MAX_RECENT);
  }

  #add(source: Source, writer: unknown): KnownRecord {
    const record = {
      source,
      name: '',
      values: [],
      fields: [],
      creator: writer,
      writer,
      row: undefined,
      handler: '',
      context: [],
      shape: -1,
    };
    append(this.of(source), record, MAX_CALLS);
    return record;
  }

  #fill({ source, values, fields }: KnownRecord, value: unknown, root: string): void {
    const add = (leaf: Leaf, field: string): void => {
      const isSmall =
        typeof leaf === 'string' ? leaf.length <= MAX_TEXT : Math.abs(Number(leaf)) < MAX_NUMBER;
      if (values.length === MAX_VALUES || !(isSmall || field[0] === '#')) return;
      values.push(leaf);
      fields.push(this.sources.column(source, field).field);
    };
    visitLeaves(value, root, (leaf, field) => {
      add(leaf, field);
      // A mail carries its code inside a sentence or a link.
      if (source.kind === 'effect' && typeof leaf === 'string' && /[ /]/.test(leaf))
        for (const word of leaf.slice(0, 10 * MAX_TEXT).match(/[\w-]{4,}/g) ?? [])
          if (/\d/.test(word)) add(word, 'result');
    });
  }
}

function append<T>(list: T[], item: T, limit: number): void {
  if (list.push(item) > limit) list.shift();
}
