/**
 * The values that exist in one state: its rows and index entries, and its latest calls and effects.
 * Inputs and callers are drawn from these.
 */
import {
  decodeKey,
  endOfKey,
  FIELDS,
  isBuiltInName,
  layoutOf,
} from '../../../../machine/src/index.ts';
import type { CallStep, WaitingEffect } from '../runner/steps.ts';
import { decodeRow } from '../tables/changes.ts';
import { isFieldName, type Leaf, visitLeaves } from './leaves.ts';

/** The values of one row, index entry, call or effect. A record is immutable after its step. */
export interface KnownRecord {
  readonly source: Source;
  /** The stored name of a row or an index entry, and otherwise ''. */
  readonly name: string;
  readonly values: Leaf[];
  /** For each value: its field, or the part of the key as `#0`, `#1`. */
  readonly fields: string[];
  /** The callers that created the record and that last wrote it. */
  readonly creator: unknown;
  readonly writer: unknown;
  /** The values of the call that wrote the record, such as a session or the id of a parent. */
  readonly context: readonly Leaf[];
  /** For a row: its value, and the handler that wrote it. */
  readonly row: unknown;
  readonly handler: string;
  /** For a row: a number that identifies its table and shape. features.ts sets it. */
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

/** Longer strings and larger numbers are not recorded, since they could grow with each reuse. */
const MAX_TEXT = 300;
const MAX_NUMBER = 1e13;
const MAX_VALUES = 64;
const MAX_COLUMNS = 64;
const MAX_CALLS = 30;
const MAX_RECENT = 16;

/** Returns the prefix that a name shares with all rows of its table, or entries of its index. */
export function prefixOfName(name: string): string {
  if (name[0] === 'x') return name.slice(0, name.indexOf('\0', name.indexOf('\0') + 1) + 1);
  return name[0] === 't' ? name.slice(0, name.indexOf('\0') + 1) : name === FIELDS ? name : '';
}

const PART_NAMES = ['#0', '#1', '#2', '#3'];
const nameOfPart = (part: number): string => PART_NAMES[part] ?? `#${part}`;

/** All sources and columns that any state of a search has had. */
export class SourceList {
  readonly all: Source[] = [];
  readonly tables: Source[] = [];
  readonly columns: Column[] = [];
  readonly #byPrefix = new Map<string, Source | null>([['', null]]);
  readonly #byName = { call: new Map<string, Source>(), effect: new Map<string, Source>() };

  /** Returns null for built-in tables and other internal rows. */
  ofPrefix(prefix: string): Source | null {
    const known = this.#byPrefix.get(prefix);
    if (known !== undefined) return known;
    const name = prefix === FIELDS ? '' : (decodeKey(prefix, 1) as string);
    const kind = prefix[0] === 'x' ? 'index' : 'table';
    return this.#byPrefix.getOrInsert(prefix, isBuiltInName(name) ? null : this.#add(kind, name));
  }

  of(kind: 'call' | 'effect', name: string): Source {
    const known = this.#byName[kind];
    return known.get(name) ?? known.getOrInsert(name, this.#add(kind, name));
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

  #add(kind: Source['kind'], name: string): Source {
    const source = { id: this.all.length, kind, name, columns: new Map() };
    this.all.push(source);
    if (kind === 'table') this.tables.push(source);
    return source;
  }
}

export const idOfCaller = (caller: unknown): Leaf => (caller as { readonly id: Leaf }).id;

export class Known {
  readonly sources: SourceList;
  /** The latest rows, calls and effects, oldest first. Some of the rows may be gone. */
  readonly recent: KnownRecord[];
  /** The callers that have written rows, by id. Their other fields, such as a role, stay fixed. */
  readonly callers: Map<Leaf, unknown>;
  lastCall: KnownRecord | undefined;
  /** The records of each source, indexed by the source's id, oldest first. */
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

  /** Returns the existing rows among these stored names. */
  rowsNamed(names: ReadonlySet<string>): KnownRecord[] {
    const rows: KnownRecord[] = [];
    for (const name of names) {
      const source = name[0] === 't' ? this.sources.ofPrefix(prefixOfName(name)) : null;
      const row = source && this.of(source).findLast((one) => one.name === name);
      if (row) rows.push(row);
    }
    return rows;
  }

  /** Returns the row to which an index entry points. Any other record is returned unchanged. */
  rowOf(record: KnownRecord): KnownRecord {
    const { source, name } = record;
    if (source.kind !== 'index') return record;
    const prefix = layoutOf(source.name).rows;
    const wanted = prefix + name.slice(endOfKey(name, prefixOfName(name).length));
    return this.of(this.sources.ofPrefix(prefix)!).findLast((row) => row.name === wanted) ?? record;
  }

  /** Counts the first rows of each table, and their first shapes, such as the roles of users. */
  get variety(): number {
    let variety = 0;
    for (const table of this.sources.tables) {
      const rows = this.of(table);
      const shapes: number[] = [];
      for (let at = firstRecent(rows); at < rows.length && shapes.length < 4; at += 1)
        if (!shapes.includes(rows[at]!.shape)) shapes.push(rows[at]!.shape);
      variety += Math.min(4, rows.length) + shapes.length;
    }
    return variety;
  }

  /**
   * Names the kinds of row that have this caller in their key, such as a session or a role, and the
   * caller's own flags and words.
   */
  traitsOf(caller: unknown): Set<string> {
    const [id, traits] = [caller === undefined ? NaN : idOfCaller(caller), new Set<string>()];
    for (const [field, value] of Object.entries(caller ?? {}))
      if (
        field !== 'id' &&
        (typeof value === 'boolean' || (typeof value === 'string' && isFieldName(value)))
      )
        traits.add(`${field} is ${value}`);
    for (const { source, values, fields, shape } of this.#newestRows()) {
      const at = values.indexOf(id);
      if (at >= 0 && fields[at]![0] === '#') traits.add(`${source.id} ${fields[at]} ${shape}`);
    }
    return traits;
  }

  /**
   * Returns the keys of rows in other tables that share a text with this one, as a user shares the
   * address of an invitation.
   */
  keysJoinedWith({ source, values }: KnownRecord): Leaf[] {
    const isJoined = (row: KnownRecord): boolean =>
      row.source !== source &&
      row.values.some(
        (one, at) => typeof one === 'string' && row.fields[at]![0] !== '#' && values.includes(one),
      );
    return this.#newestRows()
      .filter(isJoined)
      .map((row) => row.values[0]!);
  }

  #newestRows(): KnownRecord[] {
    const newest: KnownRecord[] = [];
    for (const table of this.sources.tables) {
      const rows = this.of(table);
      for (let at = firstRecent(rows); at < rows.length; at += 1) newest.push(rows[at]!);
    }
    return newest;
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
    isNew = false,
  ): readonly [KnownRecord | undefined, KnownRecord | undefined] | null {
    const prefix = prefixOfName(name);
    const source = this.sources.ofPrefix(prefix);
    if (source === null) return null;
    const [list, isRow] = [this.of(source), source.kind === 'table'];
    const replaces = bytes === null || (isRow && !isNew);
    const at = replaces ? list.findLastIndex((one) => one.name === name) : -1;
    const old = at < 0 ? undefined : list.splice(at, 1)[0];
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
        this.#addValue(record, one, nameOfPart(part++));
    }
    if (isRow) this.#fill(record, row, 'value');
    list.push(record);
    if (isRow && name !== FIELDS) append(this.recent, record, MAX_RECENT);
    return isRow ? [old, record] : null;
  }

  /**
   * Call this before recording the call's writes. `actor` is the caller, or undefined if the
   * handler does not depend on one.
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

  #addValue({ source, values, fields }: KnownRecord, leaf: Leaf, field: string): void {
    const isSmall =
      typeof leaf === 'string' ? leaf.length <= MAX_TEXT : Math.abs(Number(leaf)) < MAX_NUMBER;
    if (values.length === MAX_VALUES || !(isSmall || field[0] === '#')) return;
    values.push(leaf);
    fields.push(this.sources.column(source, field).field);
  }

  #fill(record: KnownRecord, value: unknown, root: string): void {
    visitLeaves(value, root, (leaf, field, parent) => {
      // The ids in two lists of one row must not mix, so each is named after its list: `linesId`.
      this.#addValue(record, leaf, field === 'id' && parent !== root ? `${parent}Id` : field);
      // Words with digits are extracted, since an email embeds its code in a sentence or a link.
      if (record.source.kind === 'effect' && typeof leaf === 'string' && /[ /]/.test(leaf))
        for (const word of leaf.slice(0, 10 * MAX_TEXT).match(/[\w-]{4,}/g) ?? [])
          if (/\d/.test(word)) this.#addValue(record, word, 'result');
    });
  }
}

const firstRecent = ({ length }: readonly unknown[]): number => Math.max(0, length - MAX_RECENT);

function append<T>(list: T[], item: T, limit: number): void {
  if (list.push(item) > limit) list.shift();
}
