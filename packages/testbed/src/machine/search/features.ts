/**
 * The coverage signal of the search, which needs no instrumented code. A feature
 * describes what a transaction did, coarsely enough that only a limited number exist. A state that
 * produces a new feature is worth exploring further.
 */

import { FIRST_DATE, isRecord } from '../../../../../sim/src/index.ts';
import { isDate } from '../../../../codec/src/index.ts';
import { answerOf } from '../../../../machine/src/index.ts';
import { hasWritten, type Transaction } from '../runner/steps.ts';
import type { FreeValue } from './guide.ts';
import { idOfCaller, type Known, type KnownRecord } from './known.ts';
import { isFieldName, isIdField, isLeaf } from './leaves.ts';
import { rejectionOf, type Trace } from './trace.ts';

/** A column with more distinct strings than this is treated as free text, not as an enum. */
const MAX_STATES = 16;
const MAX_FIELDS = 24;
const MAX_DEPTH = 3;
const STATE_NAME = /^[A-Za-z_ -]{2,24}$/;
/** A number above this, a year before the simulation starts, is treated as a date. */
const EARLIEST_DATE = FIRST_DATE - 365 * 86_400_000;
/** The product of two such numbers overflows 32 bits. */
const LARGE = 1 << 16;

/** The counts 0 to 4 have their own buckets, and larger counts are grouped by powers of two. */
const bucket = (count: number): number => (count < 5 ? count : 34 - Math.clz32(count));

/**
 * New rejection codes and new row states are the most informative. Sizes and pairs of rows produce
 * so many features that each has little weight.
 */
const WEIGHT = { limit: 4, state: 1, transition: 0.5, pair: 0.3, size: 0.15 };
const MAX_COMPARED = 12;
const [INSERT, UPDATE, DELETE] = [0, 1, 2];

/** A table's rows, or a field in them. */
class ColumnKind {
  /** The column holds inputs or free text, so its values do not indicate progress. */
  isFree = false;
  /** A handler has increased it by one, as it would a number of attempts. */
  isCounter = false;
  readonly states = new Set<string>();
  readonly #fields = new Map<unknown, ColumnKind>();

  field(name: unknown): ColumnKind {
    return this.#fields.get(name) ?? this.#fields.getOrInsert(name, new ColumnKind());
  }
}

export class Features {
  /** The largest number of rows that any table has had. */
  mostRows = 0;
  readonly #tables = new ColumnKind();
  readonly #add: (parts: readonly unknown[], weight: number) => void;
  readonly #shapes = new Map<string, number>();
  #free: readonly FreeValue[] = [];
  #time = 0;
  #handler = '';

  constructor(add: (parts: readonly unknown[], weight: number) => void) {
    this.#add = add;
  }

  /** Adds the rows of a transaction to `known`, and reports its features. */
  observe(
    { task, outcome, written }: Transaction,
    known: Known,
    actor: unknown,
    free: readonly FreeValue[],
  ): void {
    const { name: handler } = task;
    [this.#free, this.#time, this.#handler] = [free, task.time, handler];
    const changes = new Set<number>();
    for (const one of written) {
      const isNew = one.before === undefined;
      const [before, after] = known.write(one.name, one.after ?? null, handler, actor, isNew) ?? [];
      const source = (before ?? after)?.source;
      if (source === undefined) continue;
      changes.add(3 * source.id + (after ? (before ? UPDATE : INSERT) : DELETE));
      this.#observeRow(known, actor, before, after);
      if (outcome.writes.length <= 2 * MAX_COMPARED)
        this.#observePairs((after ?? before)!, after === undefined, known);
      if (before !== undefined) continue;
      const { length } = known.of(source);
      this.mostRows = Math.max(this.mostRows, length);
      this.#add(['has', source, bucket(length)], length > 16 ? WEIGHT.pair : WEIGHT.size);
    }
    if (changes.size > 0) this.#add(['variety', known.variety], 2 * WEIGHT.state);
    const code = task.kind === 'command' || task.kind === 'query' ? answerOf(outcome)[1] : '';
    // A new kind of rejection often means that the state has reached a limit of the application.
    if (code && task.kind === 'command') this.#add(['rejects', code], WEIGHT.limit);
    const changed = [...changes].sort((one, other) => one - other);
    this.#add(
      ['writes', handler, code, bucket(outcome.writes.length), ...changed],
      changes.size > 0 ? WEIGHT.transition : WEIGHT.size,
    );
    if (changes.size > 0)
      this.#add(['reads', handler, code, bucket(outcome.rowsRead), ...changed], WEIGHT.size);
  }

  /** Reports which lookups of a step have found a row. */
  observeReads(trace: Trace): void {
    const code = rejectionOf(trace);
    const weight = hasWritten(trace.taken) ? WEIGHT.state : WEIGHT.pair;
    this.#add(['finds', trace.handler, code, ...[...trace.reads.outcomes].sort()], weight);
  }

  #observeRow(known: Known, actor: unknown, before?: KnownRecord, after?: KnownRecord): void {
    if (after !== undefined) {
      const { id } = after.source;
      const shape = `${id} ${isNested(after, known)} ${this.#shape(after.row, before?.row, this.#tables.field(id), 0)}`;
      if (!this.#shapes.has(shape)) this.#shapes.set(shape, this.#shapes.size);
      after.shape = this.#shapes.get(shape)!;
      this.#add(['shape', after.shape], WEIGHT.state);
    }
    if (before === undefined) return;
    const isOwn = actor !== undefined && before.values.includes(idOfCaller(actor));
    const { source, handler, creator, shape } = before;
    this.#add(['from', this.#handler, source, shape], WEIGHT.transition);
    this.#add(
      ['after', this.#handler, source, handler, actor === creator, isOwn, after?.shape === shape],
      WEIGHT.transition,
    );
  }

  /**
   * Reports pairs of related rows, since most invariants relate two, such as a card and its board.
   */
  #observePairs(record: KnownRecord, isDeleted: boolean, known: Known): void {
    // A deleted row has only its table, which gets a number that no shape has.
    const own = isDeleted ? -2 - record.source.id : record.shape;
    const met = new Set<number>();
    const family: number[] = [];
    for (const source of known.sources.tables) {
      if (source.name === '') continue;
      const rows = known.of(source);
      for (let at = Math.max(0, rows.length - MAX_COMPARED); at < rows.length; at += 1) {
        const other = rows[at]!;
        if (other === record || !areRelated(record, other)) continue;
        if (source === record.source) family.push(other.shape);
        if (met.size === met.add(other.shape).size) continue;
        this.#add(
          ['beside', own, other.shape],
          source === record.source ? WEIGHT.transition : WEIGHT.pair,
        );
      }
    }
    // The smallest group beyond a pair, such as a job with two children, is worth its own feature.
    if (family.length === 2) this.#add(['group', ...[own, ...family].sort()], WEIGHT.pair);
  }

  /** Abstracts a value to its shape. Counters and lengths are reported as separate features. */
  #shape(value: unknown, before: unknown, column: ColumnKind, depth: number): string {
    if (typeof value === 'string') return this.#stateIn(column, value, before);
    if (typeof value === 'number' || typeof value === 'bigint' || isDate(value)) {
      const number = Number(value);
      const isEdge = number > EARLIEST_DATE ? new Date(number).getUTCDate() > 28 : number > LARGE;
      if (isEdge && value !== before) this.#add(['edge', column, this.#handler], WEIGHT.state);
      if (number > EARLIEST_DATE) return number > this.#time ? 'future' : 'past';
      if (
        isLeaf(before) &&
        number - Number(before) === 1 &&
        !this.#free.some((free) => free.value === value || free.value === 1)
      )
        column.isCounter = true;
      if (number > 1 && column.isCounter)
        this.#add(
          ['count', column, bucket(number), number < 8 ? this.#handler : ''],
          number < 8 ? WEIGHT.state : WEIGHT.size,
        );
      return `${Math.sign(number)}`;
    }
    if (typeof value !== 'object' || value === null) return `${value}`;
    if (depth === MAX_DEPTH) return '';

    const keys = isRecord(value) ? Object.keys(value) : null;
    if (keys !== null && keys.length <= MAX_FIELDS && keys.every(isFieldName)) {
      const [now, old] = [value, isRecord(before) ? before : {}] as [
        Record<string, unknown>,
        Record<string, unknown>,
      ];
      return keys
        .map((key) => this.#shape(now[key], old[key], column.field(key), depth + 1))
        .join();
    }
    const items = keys
      ? Object.values(value)
      : ArrayBuffer.isView(value)
        ? []
        : [...(value as Set<unknown>).values()];
    const shapes = new Set(
      items.slice(-4).map((item) => this.#shape(item, item, column, depth + 1)),
    );
    this.#add(['holds', column, bucket(items.length)], WEIGHT.pair);
    this.#add(['mixes', column, ...[...shapes].sort().slice(0, 2)], WEIGHT.transition);
    return `[${Math.min(items.length, 2)}]`;
  }

  #stateIn(kind: ColumnKind, text: string, before: unknown): string {
    if (!kind.isFree && !kind.states.has(text) && text !== '') {
      const isInput = text !== before && this.#free.some(({ value }) => value === text);
      kind.isFree = isInput || !STATE_NAME.test(text) || kind.states.add(text).size > MAX_STATES;
    }
    return kind.isFree ? 'text' : text;
  }
}

/** Whether one row holds the key of the other, or both have the same parent in one table. */
function areRelated(one: KnownRecord, other: KnownRecord): boolean {
  if (holdsKey(one, other) || holdsKey(other, one)) return true;
  return (
    one.source === other.source &&
    one.values.some((value, at) => value === other.values[at] && isIdField(one.fields[at]!))
  );
}

/** Either part of a pair counts, such as the team or the user of a membership. */
const holdsKey = ({ values }: KnownRecord, other: KnownRecord): boolean =>
  values.includes(other.values[0]!) ||
  (other.fields[1] === '#1' && values.includes(other.values[1]!));

/** Whether the key of a row is a path below that of another row, as `a/b` is below `a`. */
function isNested({ values: [key], source }: KnownRecord, known: Known): boolean {
  const end = typeof key === 'string' ? key.search(/[/:.][^/:.]+$/) : -1;
  if (end <= 0) return false;
  const parent = (key as string).slice(0, end);
  return known.of(source).some(({ values }) => values[0] === parent);
}
