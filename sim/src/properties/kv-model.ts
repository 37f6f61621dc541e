/**
 * A reference model of KvMachine, slow and obvious: one plain Map, linear scans, nothing
 * incremental. It knows neither hashes nor sizes in bytes, so it accepts the machine's answer where
 * that depends on them. Sketches have a workload with their own model.
 */
import { utf8Encode } from '../../../packages/codec/src/index.ts';
import {
  isAtomic,
  type KvChangeKind,
  type KvCommand,
  type KvExpectation,
  type KvGuard,
  type KvItem,
  type KvResult,
  type KvRing,
  type KvType,
  type KvValue,
  keysGuard,
} from '../../../packages/kv/src/index.ts';
import { ringAfter } from './ring-model.ts';
import type { Change } from './watch-oracle.ts';

interface Cell {
  readonly namespace: string;
  readonly key: string;
  readonly type: KvType;
  /** The value, or null for a sketch. */
  readonly value: KvValue;
  readonly revision: number;
  readonly expires: number | null;
}

type KeyRef = Pick<Cell, 'namespace' | 'key'>;
type Named<Word> = Extract<KvCommand, readonly [Word, ...unknown[]]>;

/** The context of one command. */
interface Context {
  readonly keyRef: KeyRef;
  readonly cell: Cell | undefined;
  readonly index: number;
  readonly time: number;
  /** The answer of the real machine. */
  readonly actual: KvResult;
}

/** Returns a canonical text, which is equal for equal values. */
export function show(value: unknown): string {
  return JSON.stringify(value, (_, v) => {
    if (v instanceof Uint8Array) return { bytes: [...v] };
    if (v === null || typeof v !== 'object' || Array.isArray(v)) return v;
    return {
      object: Object.keys(v)
        .sort()
        .map((k) => [k, v[k]]),
    };
  });
}

/** Removes the messages of refusals, which the model does not produce. */
export function withoutReasons(answer: KvResult): KvResult {
  if (answer.status === 'refused') return { ...answer, reason: '' };
  if (answer.status === 'undone' && answer.result.status === 'refused')
    return { ...answer, result: { ...answer.result, reason: '' } };
  if (answer.status !== 'done') return answer;
  return { ...answer, results: answer.results.map(withoutReasons) };
}

/** Commands that are never too large: their answers have no items, and no run appends megabytes. */
const NEVER_TOO_LARGE: ReadonlySet<string> = new Set([
  'append',
  'increment',
  'persist',
  'deleteMany',
  'flush',
  'exists',
  'count',
  'describe',
  'keys',
]);

const MISSING = { status: 'missing' } as const;
const counted = (count: number): KvResult => ({ status: 'counted', count });
const refused = (code: 'WRONG_TYPE' | 'NOT_AN_INTEGER' | 'OVERFLOW'): KvResult => ({
  status: 'refused',
  code,
  reason: '',
});
const WRONG_TYPE = refused('WRONG_TYPE');
const conflict = (cell: Cell | undefined): KvResult => ({
  status: 'conflict',
  current: cell ? item(cell) : null,
});
const isOther = (cell: Cell | undefined, type: KvType): boolean =>
  cell !== undefined && cell.type !== type;

export class KvModel {
  readonly cells = new Map<string, Cell>();
  /** The changes that watchers must receive. The reader empties the list. */
  readonly changes: Change[] = [];
  /** Whether the cluster has reached the feature level `ISOLATION_LEVEL`. */
  isIsolated = false;
  /** The last revision of each key that was deleted since then. */
  #deleted = new Map<string, number>();

  /** Returns the expected answer. `actual` is the machine's answer, without messages. */
  apply(command: KvCommand, index: number, time: number, actual: KvResult = MISSING): KvResult {
    const isTooLarge = actual.status === 'refused' && actual.code === 'TOO_LARGE';
    if (isTooLarge && !NEVER_TOO_LARGE.has(command[0])) return actual;
    if (command[0] === 'transact') return this.#transact(command, index, time, actual);
    const keyRef = { namespace: command[1], key: typeof command[2] === 'string' ? command[2] : '' };
    const context = { keyRef, cell: this.#at(keyRef), index, time, actual };
    switch (command[0]) {
      case 'put':
        return this.#put(command, context);
      case 'cas':
        return this.#cas(command, context);
      case 'delete':
      case 'deleteMany':
      case 'flush':
        return this.#delete(command, context);
      case 'increment':
        return this.#increment(command, context);
      case 'append':
        return this.#append(command, context);
      case 'expire':
      case 'persist':
        return this.#moveDeadline(command, context);
      case 'ringSize':
        return this.#sizeRing(command, context);
      case 'ringAdd':
      case 'ringRemove':
        return this.#changeRing(command, context);
      case 'hllAdd':
      case 'hllMerge':
        return this.#sketch('hyperloglog', command[0] === 'hllMerge' ? command[3] : [], context);
      case 'bloomReserve':
        return context.cell ? conflict(context.cell) : this.#sketch('bloom', [], context);
      case 'bloomAdd':
      case 'bloomMerge':
        return this.#sketch('bloom', command[0] === 'bloomMerge' ? command[3] : [], context);
      default:
        return this.#query(command, context);
    }
  }

  onTime(time: number): void {
    for (const cell of this.cells.values()) {
      if (cell.expires !== null && cell.expires <= time) this.#remove(cell, 'expire');
    }
  }

  nextDeadline(): number {
    let first = Infinity;
    for (const { expires } of this.cells.values()) first = Math.min(first, expires ?? Infinity);
    return first;
  }

  /** The whole state as one text. */
  state(): string {
    return show([...this.cells.values()].map(show).sort());
  }

  #transact(command: Named<'transact'>, index: number, time: number, actual: KvResult): KvResult {
    for (const [guard, condition] of command[1].entries()) {
      const cell = this.#at({ namespace: condition[0], key: condition[1] });
      if (!this.#holds(condition, cell, actual.status === 'unmet' && actual.guard === guard)) {
        return { status: 'unmet', guard, current: cell ? item(cell) : null };
      }
    }
    if (this.isIsolated && isAtomic(command))
      return this.#allOrNothing(command[2], index, time, actual);
    const each = actual.status === 'done' ? actual.results : [];
    const results = command[2].map((step, position) =>
      this.apply(step, index, time, each[position]),
    );
    return { status: 'done', results };
  }

  /** `hasFailed` tells whether the machine has found the guard unmet. */
  #holds([namespace, key, expected]: KvGuard, cell: Cell | undefined, hasFailed: boolean): boolean {
    const cells = this.#in({ namespace, key });
    switch (expected[0]) {
      case 'absentSince': {
        const isHidden = (this.#deleted.get(cellName({ namespace, key })) ?? 0) > expected[1];
        // The machine may also blame the key for the deletion of another.
        const mayFail = this.#deleted.size > 0;
        return cell === undefined && !isHidden && !(hasFailed && mayFail);
      }
      case 'count':
        return cells.length === expected[1];
      case 'keys': {
        // Workloads guard the whole namespace, and expect at most one key, so no order is needed.
        const found = cells.map((one) => one.key);
        return keysGuard(namespace, key, 0, 0, found)[2][4] === expected[4];
      }
      default:
        return holds(cell, expected);
    }
  }

  #allOrNothing(
    steps: Named<'transact'>[2],
    index: number,
    time: number,
    actual: KvResult,
  ): KvResult {
    const each: KvResult[] = actual.status === 'done' ? [...actual.results] : [];
    if (actual.status === 'undone') {
      // The answer lacks the results of earlier steps, which the model needs for sketches.
      if (steps.slice(0, actual.step).some(([name]) => /^(hll|bloom)/.test(name))) return actual;
      each[actual.step] = actual.result;
    }
    const [cells, deleted, changes] = [
      [...this.cells],
      new Map(this.#deleted),
      this.changes.length,
    ];
    const results: KvResult[] = [];
    for (const [step, command] of steps.entries()) {
      const result = this.apply(command, index, time, each[step]);
      results.push(result);
      if (result.status !== 'refused' && result.status !== 'conflict') continue;
      this.cells.clear();
      for (const [name, cell] of cells) this.cells.set(name, cell);
      this.#deleted = deleted;
      this.changes.length = changes;
      return { status: 'undone', step, result };
    }
    return { status: 'done', results };
  }

  #put([, , , value, options]: Named<'put'>, { keyRef, cell, index, time }: Context): KvResult {
    if (cell ? options?.ifAbsent : options?.ifPresent) return conflict(cell);
    if (isOther(cell, 'value') && (!options?.anyType || options.previous)) return WRONG_TYPE;
    const expires = options?.keepTtl ? (cell?.expires ?? null) : deadline(time, options?.ttl);
    const previous = options?.previous && cell ? item(cell) : null;
    this.#set(cellAt(keyRef, 'value', value, index, expires), 'put');
    return { status: 'stored', revision: index, previous };
  }

  #cas([, , , expected, value, options]: Named<'cas'>, context: Context): KvResult {
    const { keyRef, cell, index, time } = context;
    if (!holds(cell, expected)) {
      const found = cell ? item(cell) : null;
      this.changes.push({
        kind: 'conflict',
        ...keyRef,
        item: found,
        previous: found,
        wanted: value,
      });
      return conflict(cell);
    }
    if (isOther(cell, 'value')) return WRONG_TYPE;

    const expires = deadline(time, options?.ttl);
    this.#set(cellAt(keyRef, 'value', value, index, expires), 'cas');
    return { status: 'stored', revision: index, previous: null };
  }

  #delete(command: Named<'delete' | 'deleteMany' | 'flush'>, { keyRef, cell }: Context): KvResult {
    if (command[0] === 'flush') {
      const count = this.#in(keyRef).map((one) => this.#forget(one)).length;
      if (count > 0) this.changes.push({ kind: 'flush', ...keyRef, item: null });
      return counted(count);
    }
    if (command[0] === 'deleteMany') {
      return counted(
        command[2].filter((key) => this.#remove({ namespace: keyRef.namespace, key }, 'delete'))
          .length,
      );
    }
    if (!cell) return MISSING;
    if (command[3]?.valueOnly && cell.type !== 'value') return WRONG_TYPE;
    this.#remove(keyRef, 'delete');
    return { status: 'deleted', previous: item(cell) };
  }

  #increment([, , , by]: Named<'increment'>, context: Context): KvResult {
    const { cell, index } = context;
    if (isOther(cell, 'value')) return WRONG_TYPE;
    const before = cell === undefined ? 0n : integer(cell.value);
    if (before === null) return refused('NOT_AN_INTEGER');
    const sum = before + integer(by)!;
    if (BigInt.asIntN(64, sum) !== sum) return refused('OVERFLOW');
    this.#replace(context, 'value', written(sum, cell?.value ?? null));
    return { status: 'incremented', value: `${sum}`, revision: index };
  }

  #append([, , , tail]: Named<'append'>, context: Context): KvResult {
    const head = context.cell === undefined ? undefined : stringOrBytes(context.cell.value);
    if (head === null) return WRONG_TYPE;
    const value = joined(head, tail);
    this.#replace(context, 'value', value);
    return { status: 'appended', length: bytesOf(value).length, revision: context.index };
  }

  #moveDeadline(command: Named<'expire' | 'persist'>, { cell, index, time }: Context): KvResult {
    if (!cell) return MISSING;
    let expires: number | null = null;
    if (command[0] === 'expire') {
      expires = time + command[3];
      const from = cell.expires ?? Infinity;
      const may = { unset: cell.expires === null, set: cell.expires !== null };
      const moves = { later: expires > from, earlier: expires < from, ...may };
      if (command[4] !== undefined && !moves[command[4]]) return conflict(cell);
    } else if (cell.expires === null) return { status: 'lives', expires, revision: cell.revision };
    this.#set(cellAt(cell, cell.type, cell.value, index, expires), 'deadline');
    return { status: 'lives', expires, revision: index };
  }

  #sizeRing([, , , size, strategy]: Named<'ringSize'>, context: Context): KvResult {
    if (isOther(context.cell, 'ring')) return WRONG_TYPE;
    if (context.cell) return conflict(context.cell);
    const ring: KvRing = { size, strategy: strategy ?? 'continuous', nodes: [] };
    this.#replace(context, 'ring', ring);
    return { status: 'ring', ring, relocations: [], revision: context.index };
  }

  #changeRing([word, , , node]: Named<'ringAdd' | 'ringRemove'>, context: Context): KvResult {
    const { cell } = context;
    if (!cell) return MISSING;
    if (cell.type !== 'ring') return WRONG_TYPE;
    const { ring, relocations } = ringAfter(cell.value as KvRing, word, node);
    const isSame = show(ring) === show(cell.value);
    if (!isSame) this.#replace(context, 'ring', ring);
    return { status: 'ring', ring, relocations, revision: isSame ? cell.revision : context.index };
  }

  #sketch(type: KvType, sources: readonly string[], context: Context): KvResult {
    const { keyRef, cell, actual } = context;
    const all = [cell, ...sources.map((key) => this.#at({ namespace: keyRef.namespace, key }))];
    if (all.some((one) => isOther(one, type))) return WRONG_TYPE;
    if (actual.status === 'refused' || actual.status === 'missing') return actual;
    const isChanged =
      actual.status === 'stored' ||
      (actual.status === 'sketched' && actual.changed) ||
      (actual.status === 'added' && actual.added.includes(true));
    if (isChanged || !cell) this.#replace(context, type, null);
    return actual;
  }

  #query(query: Exclude<KvCommand, Named<'transact'>>, context: Context): KvResult {
    const { keyRef, cell, actual } = context;
    switch (query[0]) {
      case 'get':
        if (!cell) return MISSING;
        return cell.type === 'value' ? { status: 'found', item: item(cell) } : WRONG_TYPE;
      case 'getMany': {
        const cells = query[2].map((key) => this.#at({ namespace: keyRef.namespace, key }));
        return { status: 'items', items: cells.map((c) => (c?.type === 'value' ? item(c) : null)) };
      }
      case 'exists':
        return counted(
          query[2].filter((key) => this.#at({ namespace: keyRef.namespace, key })).length,
        );
      case 'count':
        return counted(this.#in(keyRef).length);
      case 'describe':
        return cell ? described(cell, context.time) : MISSING;
      case 'scan':
        return this.#scan(query, context);
      case 'keys':
        return this.#keys(query, context);
      case 'ring':
        if (!cell) return MISSING;
        if (cell.type !== 'ring') return WRONG_TYPE;
        return {
          status: 'ring',
          ring: cell.value as KvRing,
          relocations: [],
          revision: cell.revision,
        };
      case 'hllCount':
        return query[2].some((key) =>
          isOther(this.#at({ namespace: keyRef.namespace, key }), 'hyperloglog'),
        )
          ? WRONG_TYPE
          : actual;
      default:
        return isOther(cell, 'bloom') ? WRONG_TYPE : actual;
    }
  }

  #scan([, , prefix, limit, after]: Named<'scan'>, { keyRef, actual }: Context): KvResult {
    const items = this.#in(keyRef)
      .filter((c) => c.key.startsWith(prefix) && (after === null || c.key > after))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .map(item);
    // A page also ends when it has enough bytes.
    const length = actual.status === 'scanned' ? Math.min(limit, actual.items.length || 1) : limit;
    return { status: 'scanned', items: items.slice(0, length), more: items.length > length };
  }

  /**
   * Accepts a page whose keys all exist, and that is full unless it is the last. A page that is
   * both first and last must have all keys.
   */
  #keys([, , cursor, limit]: Named<'keys'>, { keyRef, actual }: Context): KvResult {
    const all = this.#in(keyRef).map(({ key }) => key);
    if (actual.status === 'keys') {
      const found = all.filter((key) => actual.keys.includes(key)).length;
      const min = actual.cursor !== 0 ? limit : cursor === 0 ? all.length : 0;
      if (found === actual.keys.length && found >= min) return actual;
    }
    return { status: 'keys', keys: all.slice(0, limit), cursor: -1 };
  }

  #at(keyRef: KeyRef): Cell | undefined {
    return this.cells.get(cellName(keyRef));
  }

  #in({ namespace }: KeyRef): Cell[] {
    return [...this.cells.values()].filter((c) => c.namespace === namespace);
  }

  /** Replaces a value and keeps its expiry. */
  #replace({ keyRef, cell, index }: Context, type: KvType, value: KvValue): void {
    const next = cellAt(keyRef, type, value, index, cell?.expires ?? null);
    this.#set(next, type === 'ring' ? 'ring' : 'put');
  }

  #set(cell: Cell, kind: KvChangeKind): void {
    const { namespace, key } = cell;
    const old = this.#at(cell);
    this.cells.set(cellName(cell), cell);
    this.changes.push({ kind, namespace, key, item: item(cell), previous: old ? item(old) : null });
  }

  /** Removes a key. Returns false if it did not exist. */
  #remove({ namespace, key }: KeyRef, kind: KvChangeKind): boolean {
    const old = this.#at({ namespace, key });
    if (old === undefined) return false;
    this.#forget(old);
    this.changes.push({ kind, namespace, key, item: null, previous: item(old) });
    return true;
  }

  #forget(cell: Cell): void {
    this.cells.delete(cellName(cell));
    if (this.isIsolated) this.#deleted.set(cellName(cell), cell.revision);
  }
}

function cellAt(
  { namespace, key }: KeyRef,
  type: KvType,
  value: KvValue,
  revision: number,
  expires: number | null,
): Cell {
  return { namespace, key, type, value, revision, expires };
}

function cellName({ namespace, key }: KeyRef): string {
  return `${namespace.length} ${namespace}${key}`;
}

function described({ type, revision, expires, value }: Cell, time: number): KvResult {
  const remaining = expires === null ? null : expires - time;
  const text = stringOrBytes(value);
  const length = text === null ? null : bytesOf(text).length;
  return { status: 'described', type, revision, expires, remaining, length };
}

/** Returns a value as text or bytes, or null if it is not a string, bytes or a number. */
function stringOrBytes(value: KvValue): string | Uint8Array | null {
  if (typeof value === 'number') return `${value}`;
  return typeof value === 'string' || value instanceof Uint8Array ? value : null;
}

function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? utf8Encode(text) : text;
}

function holds(cell: Cell | undefined, [kind, operand]: KvExpectation): boolean {
  if (kind === 'absent') return cell === undefined;
  if (kind === 'revision') return cell?.revision === operand;
  return cell?.type === 'value' && show(cell.value) === show(operand);
}

function integer(value: KvValue): bigint | null {
  const text =
    value instanceof Uint8Array
      ? Array.from(value, (byte) => String.fromCharCode(byte)).join('')
      : `${value}`;
  if (typeof value === 'boolean' || value === null) return null;
  if (typeof value === 'number' && !Number.isSafeInteger(value)) return null;
  if (!/^-?\d+$/.test(text) || `${BigInt(text)}` !== text) return null;
  return BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? BigInt(text) : null;
}

function written(sum: bigint, like: KvValue): KvValue {
  if (like instanceof Uint8Array) return bytesOf(`${sum}`);
  if (typeof like === 'string') return `${sum}`;
  return Number.isSafeInteger(Number(sum)) ? Number(sum) : `${sum}`;
}

function joined(
  head: string | Uint8Array | undefined,
  tail: string | Uint8Array,
): string | Uint8Array {
  if (head === undefined) return tail;
  if (typeof head === 'string' && typeof tail === 'string') return head + tail;
  return Uint8Array.from([...bytesOf(head), ...bytesOf(tail)]);
}

function deadline(time: number, ttl: number | undefined): number | null {
  return ttl === undefined ? null : time + ttl;
}

function item({ key, value, revision, expires, type }: Cell): KvItem {
  return type === 'value'
    ? { key, value, revision, expires }
    : { key, value, revision, expires, type };
}
