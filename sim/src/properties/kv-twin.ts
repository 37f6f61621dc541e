/** A reference model of KvMachine, slow and obvious: one plain Map, linear scans, nothing incremental. It knows neither hashes nor sizes in bytes, so it accepts the machine's answer where that depends on them. Sketches have a workload with their own model. */
import { utf8Encode } from 'seedraft/codec';
import type {
  KvChangeKind,
  KvCommand,
  KvExpectation,
  KvItem,
  KvResult,
  KvRing,
  KvType,
  KvValue,
} from 'seedraft/kv';
import { ringAfter } from './ring-twin.ts';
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

type Spot = Pick<Cell, 'namespace' | 'key'>;
type Named<Word> = Extract<KvCommand, readonly [Word, ...unknown[]]>;

/** The context of one command. */
interface Turn {
  readonly spot: Spot;
  readonly cell: Cell | undefined;
  readonly index: number;
  readonly time: number;
  /** The answer of the real machine. */
  readonly told: KvResult;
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

export class Twin {
  readonly cells = new Map<string, Cell>();
  /** The changes that watchers must receive. The reader empties the list. */
  readonly changes: Change[] = [];

  /** Returns the expected answer. `actual` is the machine's answer, without messages. */
  apply(command: KvCommand, index: number, time: number, told: KvResult = MISSING): KvResult {
    const isTooLarge = told.status === 'refused' && told.code === 'TOO_LARGE';
    if (isTooLarge && !NEVER_TOO_LARGE.has(command[0])) return told;
    if (command[0] === 'transact') return this.#transact(command, index, time, told);
    const spot = { namespace: command[1], key: typeof command[2] === 'string' ? command[2] : '' };
    const turn = { spot, cell: this.#at(spot), index, time, told };
    switch (command[0]) {
      case 'put':
        return this.#put(command, turn);
      case 'cas':
        return this.#cas(command, turn);
      case 'delete':
      case 'deleteMany':
      case 'flush':
        return this.#delete(command, turn);
      case 'increment':
        return this.#increment(command, turn);
      case 'append':
        return this.#append(command, turn);
      case 'expire':
      case 'persist':
        return this.#moveDeadline(command, turn);
      case 'ringSize':
        return this.#sizeRing(command, turn);
      case 'ringAdd':
      case 'ringRemove':
        return this.#changeRing(command, turn);
      case 'hllAdd':
      case 'hllMerge':
        return this.#sketch('hyperloglog', command[0] === 'hllMerge' ? command[3] : [], turn);
      case 'bloomReserve':
        return turn.cell ? conflict(turn.cell) : this.#sketch('bloom', [], turn);
      case 'bloomAdd':
      case 'bloomMerge':
        return this.#sketch('bloom', command[0] === 'bloomMerge' ? command[3] : [], turn);
      default:
        return this.#query(command, turn);
    }
  }

  onTime(time: number): void {
    for (const cell of this.cells.values()) {
      if (cell.expires !== null && cell.expires <= time) this.#remove(cell, 'expire');
    }
  }

  nextDeadline(): number {
    return Math.min(...[...this.cells.values()].map((c) => c.expires ?? Infinity));
  }

  /** The whole state as one text. */
  state(): string {
    return show([...this.cells.values()].map(show).sort());
  }

  #transact(command: Named<'transact'>, index: number, time: number, told: KvResult): KvResult {
    for (const [guard, [namespace, key, expected]] of command[1].entries()) {
      const cell = this.#at({ namespace, key });
      if (!holds(cell, expected)) {
        return { status: 'unmet', guard, current: cell ? item(cell) : null };
      }
    }
    const each = told.status === 'done' ? told.results : [];
    const results = command[2].map((step, place) => this.apply(step, index, time, each[place]));
    return { status: 'done', results };
  }

  #put([, , , value, options]: Named<'put'>, { spot, cell, index, time }: Turn): KvResult {
    if (cell ? options?.ifAbsent : options?.ifPresent) return conflict(cell);
    if (isOther(cell, 'value') && (!options?.anyType || options.previous)) return WRONG_TYPE;
    const expires = options?.keepTtl ? (cell?.expires ?? null) : deadline(time, options?.ttl);
    const previous = options?.previous && cell ? item(cell) : null;
    this.#set({ ...spot, type: 'value', value, revision: index, expires }, 'put');
    return { status: 'stored', revision: index, previous };
  }

  #cas([, , , expected, value, options]: Named<'cas'>, turn: Turn): KvResult {
    const { spot, cell, index, time } = turn;
    if (!holds(cell, expected)) {
      const found = cell ? item(cell) : null;
      this.changes.push({ kind: 'conflict', ...spot, item: found, previous: found, wanted: value });
      return conflict(cell);
    }
    if (isOther(cell, 'value')) return WRONG_TYPE;
    const expires = deadline(time, options?.ttl);
    this.#set({ ...spot, type: 'value', value, revision: index, expires }, 'cas');
    return { status: 'stored', revision: index, previous: null };
  }

  #delete(command: Named<'delete' | 'deleteMany' | 'flush'>, { spot, cell }: Turn): KvResult {
    if (command[0] === 'flush') {
      const count = this.#in(spot).filter((c) => this.cells.delete(nameOf(c))).length;
      if (count > 0) this.changes.push({ kind: 'flush', ...spot, item: null });
      return counted(count);
    }
    if (command[0] === 'deleteMany') {
      return counted(command[2].filter((key) => this.#remove({ ...spot, key }, 'delete')).length);
    }
    if (!cell) return MISSING;
    if (command[3]?.valueOnly && cell.type !== 'value') return WRONG_TYPE;
    this.#remove(spot, 'delete');
    return { status: 'deleted', previous: item(cell) };
  }

  #increment([, , , by]: Named<'increment'>, turn: Turn): KvResult {
    const { cell, index } = turn;
    if (isOther(cell, 'value')) return WRONG_TYPE;
    const before = cell === undefined ? 0n : integer(cell.value);
    if (before === null) return refused('NOT_AN_INTEGER');
    const sum = before + integer(by)!;
    if (BigInt.asIntN(64, sum) !== sum) return refused('OVERFLOW');
    this.#replace(turn, 'value', written(sum, cell?.value ?? null));
    return { status: 'incremented', value: `${sum}`, revision: index };
  }

  #append([, , , tail]: Named<'append'>, turn: Turn): KvResult {
    const head = turn.cell === undefined ? undefined : textOf(turn.cell.value);
    if (head === null) return WRONG_TYPE;
    const value = joined(head, tail);
    this.#replace(turn, 'value', value);
    return { status: 'appended', length: bytesOf(value).length, revision: turn.index };
  }

  #moveDeadline(command: Named<'expire' | 'persist'>, { cell, index, time }: Turn): KvResult {
    if (!cell) return MISSING;
    let expires: number | null = null;
    if (command[0] === 'expire') {
      expires = time + command[3];
      const from = cell.expires ?? Infinity;
      const may = { unset: cell.expires === null, set: cell.expires !== null };
      const moves = { ...may, later: expires > from, earlier: expires < from };
      if (command[4] !== undefined && !moves[command[4]]) return conflict(cell);
    } else if (cell.expires === null) return { status: 'lives', expires, revision: cell.revision };
    this.#set({ ...cell, revision: index, expires }, 'deadline');
    return { status: 'lives', expires, revision: index };
  }

  #sizeRing([, , , size, strategy]: Named<'ringSize'>, turn: Turn): KvResult {
    if (isOther(turn.cell, 'ring')) return WRONG_TYPE;
    if (turn.cell) return conflict(turn.cell);
    const ring: KvRing = { size, strategy: strategy ?? 'continuous', nodes: [] };
    this.#replace(turn, 'ring', ring);
    return { status: 'ring', ring, relocations: [], revision: turn.index };
  }

  #changeRing([word, , , node]: Named<'ringAdd' | 'ringRemove'>, turn: Turn): KvResult {
    const { cell } = turn;
    if (!cell) return MISSING;
    if (cell.type !== 'ring') return WRONG_TYPE;
    const { ring, relocations } = ringAfter(cell.value as KvRing, word, node);
    const isSame = show(ring) === show(cell.value);
    if (!isSame) this.#replace(turn, 'ring', ring);
    return { status: 'ring', ring, relocations, revision: isSame ? cell.revision : turn.index };
  }

  #sketch(type: KvType, sources: readonly string[], turn: Turn): KvResult {
    const { spot, cell, told } = turn;
    const all = [cell, ...sources.map((key) => this.#at({ ...spot, key }))];
    if (all.some((one) => isOther(one, type))) return WRONG_TYPE;
    if (told.status === 'refused' || told.status === 'missing') return told;
    const isChanged =
      told.status === 'stored' ||
      (told.status === 'sketched' && told.changed) ||
      (told.status === 'added' && told.added.includes(true));
    if (isChanged || !cell) this.#replace(turn, type, null);
    return told;
  }

  #query(query: Exclude<KvCommand, Named<'transact'>>, turn: Turn): KvResult {
    const { spot, cell, told } = turn;
    switch (query[0]) {
      case 'get':
        if (!cell) return MISSING;
        return cell.type === 'value' ? { status: 'found', item: item(cell) } : WRONG_TYPE;
      case 'getMany': {
        const cells = query[2].map((key) => this.#at({ ...spot, key }));
        return { status: 'items', items: cells.map((c) => (c?.type === 'value' ? item(c) : null)) };
      }
      case 'exists':
        return counted(query[2].filter((key) => this.#at({ ...spot, key })).length);
      case 'count':
        return counted(this.#in(spot).length);
      case 'describe':
        return cell ? described(cell, turn.time) : MISSING;
      case 'scan':
        return this.#scan(query, turn);
      case 'keys':
        return this.#keys(query, turn);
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
        return query[2].some((key) => isOther(this.#at({ ...spot, key }), 'hyperloglog'))
          ? WRONG_TYPE
          : told;
      default:
        return isOther(cell, 'bloom') ? WRONG_TYPE : told;
    }
  }

  #scan([, , prefix, limit, after]: Named<'scan'>, { spot, told }: Turn): KvResult {
    const items = this.#in(spot)
      .filter((c) => c.key.startsWith(prefix) && (after === null || c.key > after))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .map(item);
    // A page also ends when it has enough bytes.
    const length = told.status === 'scanned' ? Math.min(limit, told.items.length || 1) : limit;
    return { status: 'scanned', items: items.slice(0, length), more: items.length > length };
  }

  /** Accepts a page whose keys all exist, and that is full unless it is the last. A page that is both first and last must have all keys. */
  #keys([, , cursor, limit]: Named<'keys'>, { spot, told }: Turn): KvResult {
    const all = this.#in(spot).map(({ key }) => key);
    if (told.status === 'keys') {
      const found = all.filter((key) => told.keys.includes(key)).length;
      const least = told.cursor !== 0 ? limit : cursor === 0 ? all.length : 0;
      if (found === told.keys.length && found >= least) return told;
    }
    return { status: 'keys', keys: all.slice(0, limit), cursor: -1 };
  }

  #at(spot: Spot): Cell | undefined {
    return this.cells.get(nameOf(spot));
  }

  #in({ namespace }: Spot): Cell[] {
    return [...this.cells.values()].filter((c) => c.namespace === namespace);
  }

  /** Replaces a value and keeps its expiry. */
  #replace({ spot, cell, index }: Turn, type: KvType, value: KvValue): void {
    const next = { ...spot, type, value, revision: index, expires: cell?.expires ?? null };
    this.#set(next, type === 'ring' ? 'ring' : 'put');
  }

  #set(cell: Cell, kind: KvChangeKind): void {
    const { namespace, key } = cell;
    const old = this.#at(cell);
    this.cells.set(nameOf(cell), cell);
    this.changes.push({ kind, namespace, key, item: item(cell), previous: old ? item(old) : null });
  }

  /** Removes a key. Returns false if it did not exist. */
  #remove({ namespace, key }: Spot, kind: KvChangeKind): boolean {
    const old = this.#at({ namespace, key });
    if (old === undefined) return false;
    this.cells.delete(nameOf(old));
    this.changes.push({ kind, namespace, key, item: null, previous: item(old) });
    return true;
  }
}

function nameOf({ namespace, key }: Spot): string {
  return `${namespace.length} ${namespace}${key}`;
}

function described({ type, revision, expires, value }: Cell, time: number): KvResult {
  const remaining = expires === null ? null : expires - time;
  const text = textOf(value);
  const length = text === null ? null : bytesOf(text).length;
  return { status: 'described', type, revision, expires, remaining, length };
}

/** Returns a value as text or bytes, or null if it is not a string, bytes or a number. */
function textOf(value: KvValue): string | Uint8Array | null {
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
