/**
 * Generates arbitrary commands and queries of the key-value store, on a few dedicated keys whose
 * types change. Whether its state is in memory or on disk, every member must give the same answers
 * as a reference copy of the state machine (S28), and must reach the same state.
 */
import { encode } from '../../../packages/codec/src/index.ts';
import * as kv from '../../../packages/kv/src/index.ts';
import {
  type BloomOptions,
  type KvCommand,
  type KvExpectation,
  type KvGuard,
  type KvQuery,
  type KvValue,
  MAX_KEY_LENGTH,
  MAX_RING_SIZE,
  MAX_SCAN_LIMIT,
  type PutOptions,
} from '../../../packages/kv/src/index.ts';
import type { Stream } from '../time/random.ts';

/** Several, so that namespaces come and go while others are used. */
const NAMESPACES = ['any', 'any more', ''];
/**
 * Some keys are prefixes of others. UTF-8 needs one more byte from U+0080 and from U+0800. The last
 * two sort differently in UTF-16 and in UTF-8.
 */
const KEYS = ['', 'a', 'ab', 'a\0', '\u0080', '\u0800a', 'b', 'counter', '\u{1f600}', '\uffff'];
const LONGEST_KEY = 'a'.repeat(MAX_KEY_LENGTH);
/** How often some key lists repeat a single key. */
const REPEATED = 40;

const RARE_VALUES: readonly KvValue[] = [
  null,
  false,
  0.5,
  Number.MAX_SAFE_INTEGER,
  '007',
  '-9223372036854775808',
  'größer \u{1f600}',
  Uint8Array.of(0x34, 0x32),
  Uint8Array.of(0xff),
  { b: [], a: { c: null } },
];

/**
 * The simulated state machine's limit on the size of an answer. Clients whose history is checked
 * ask for at most 30 values at a time, which fit.
 */
export const ANSWER_BYTES = 20_000;

/** The size that the store counts for one item of an answer. */
export function bytesOfItem(key: string, value: KvValue): number {
  return 64 + 3 * key.length + encode(value).length;
}

type TransactionCommand = Exclude<KvCommand, readonly ['transact', ...unknown[]]>;

/** A client's last write to one key. */
export interface Written {
  readonly namespace: string;
  readonly key: string;
  readonly revision: number;
}

/** Draws the operands of one command. */
class Operands {
  readonly #stream: Stream;
  readonly #bytes: number;
  /** Most commands of one transaction use this namespace and these two keys, so they interact. */
  readonly #namespace: string;
  readonly #keys: readonly string[];
  readonly #revision: number;

  /** Half of the commands reuse the key of the client's last write, whose revision is known. */
  constructor(stream: Stream, bytes: number, last?: Written) {
    this.#stream = stream;
    this.#bytes = bytes;
    const known = stream.chance(500_000) ? last : undefined;
    this.#namespace = known?.namespace ?? this.of(NAMESPACES);
    this.#keys = [known?.key ?? this.of(KEYS), this.of(KEYS)];
    this.#revision = known?.revision ?? 0;
  }

  of<T>(from: readonly T[]): T {
    return from[this.#stream.below(from.length)]!;
  }

  list<T>(most: number, make: () => T): T[] {
    return Array.from({ length: this.#stream.between(0, most) }, make);
  }

  get namespace(): string {
    return this.#isOutlier ? this.of(NAMESPACES) : this.#namespace;
  }

  get key(): string {
    if (!this.#isOutlier) return this.of(this.#keys);
    return this.#stream.chance(20_000) ? LONGEST_KEY : this.of(KEYS);
  }

  get #isOutlier(): boolean {
    return this.#stream.chance(150_000);
  }

  get keys(): string[] {
    const keys = this.list(4, () => this.key);
    return this.#stream.chance(100_000) ? Array<string>(REPEATED).fill(this.key) : keys;
  }

  get ttl(): number {
    return this.#isOutlier
      ? this.of([1, 0x1_0000_0000, 0x10_0000_0000_0000])
      : this.#stream.between(1, 3000);
  }

  /** An optional last operand. */
  maybe<T>(value: T): [] | [T] {
    return this.of<[] | [T]>([[], [value], [value]]);
  }

  /** Each of these options is absent, false or true. */
  flags<Name extends string>(...names: Name[]): { [N in Name]?: boolean } {
    const given = names.filter(() => this.of([true, false]));
    return Object.fromEntries(given.map((name) => [name, this.of([true, true, false])])) as never;
  }

  /** Any combination of options that do not exclude each other. */
  get putOptions(): PutOptions {
    const expiry = this.of([this.flags('keepTtl'), { ttl: this.ttl }]);
    const condition = this.flags(this.of(['ifAbsent', 'ifPresent']));
    return { ...expiry, ...condition, ...this.flags('previous', 'anyType') };
  }

  get expected(): KvExpectation {
    const revision = this.#revision + this.of([0, 0, 0, -1, 1]);
    return this.of<KvExpectation>([['absent'], ['value', this.value], ['revision', revision]]);
  }

  get guard(): KvGuard {
    return [this.namespace, this.key, this.expected];
  }

  get amount(): number | string {
    const extremes = [Number.MAX_SAFE_INTEGER, '9223372036854775807', '-9223372036854775808'];
    return this.of([1, -1, 0, '-7', this.of(extremes)]);
  }

  get limit(): number {
    return this.of([1, 2, 5, MAX_SCAN_LIMIT]);
  }

  get bloom(): BloomOptions {
    const error = this.of([1e-9, 0.01, 0.5]);
    return { capacity: 1 + this.size, error, ...this.flags('fixed') };
  }

  /** A size that is usually within that of the other clients' values. */
  get size(): number {
    return this.#stream.between(0, this.#stream.chance(100_000) ? 10 * this.#bytes : this.#bytes);
  }

  get text(): string {
    return 'x'.repeat(this.size);
  }

  get value(): KvValue {
    const number = this.#stream.between(-3, 3);
    if (this.#isOutlier) return this.of(RARE_VALUES);
    return this.of<KvValue>([number, String(number), this.text, new Uint8Array(9), [null, true]]);
  }

  get elements(): (string | Uint8Array)[] {
    if (this.#isOutlier) return this.list(3, () => this.of(['', '1', Uint8Array.of(0x31, 0xff)]));
    const first = this.#stream.between(0, 1000);
    return Array.from({ length: 2 + this.size }, (_, n) => `${first + n}`);
  }
}

type Maker<T> = (some: Operands) => T;

/** Commands that belong to one type of value. */
interface Family {
  readonly queries: readonly Maker<KvQuery>[];
  readonly writes: readonly Maker<TransactionCommand>[];
}

const ANY_TYPE: Family = {
  queries: [
    (some) => kv.exists(some.namespace, some.keys),
    (some) => kv.describe(some.namespace, some.key),
    (some) => kv.scan(some.namespace, some.key, some.limit, some.of([null, some.key])),
    (some) => kv.scan(some.namespace, '', some.limit),
    (some) => kv.scan('default', 'k', some.limit),
    (some) => kv.keys(some.namespace, some.of([0, 0, 1, 0x8000_0000, 0x1_0000_0000]), some.limit),
    (some) => kv.count(some.namespace),
  ],
  writes: [
    (some) => kv.remove(some.namespace, some.key, ...some.maybe(some.flags('valueOnly'))),
    (some) => kv.removeMany(some.namespace, some.keys),
    (some) => kv.flush(some.namespace),
    (some) => kv.flush(some.of(NAMESPACES)),
    (some) => kv.expire(some.namespace, some.key, some.ttl),
    (some) => kv.expire(some.namespace, some.key, some.ttl, some.of(['unset', 'set'])),
    (some) => kv.expire(some.namespace, some.key, some.ttl, some.of(['later', 'earlier'])),
    (some) => kv.persist(some.namespace, some.key),
  ],
};

const VALUES: Family = {
  queries: [
    (some) => kv.get(some.namespace, some.key),
    (some) => kv.getMany(some.namespace, some.keys),
  ],
  writes: [
    (some) => kv.put(some.namespace, some.key, some.value, { anyType: true, previous: true }),
    (some) => kv.put(some.namespace, some.key, some.value, { anyType: true, ttl: some.ttl }),
    (some) => kv.put(some.namespace, some.key, some.value, some.putOptions),
    (some) => kv.put(some.namespace, some.key, some.value, ...some.maybe(some.putOptions)),
    (some) => kv.cas(some.namespace, some.key, some.expected, some.value, { ttl: some.ttl }),
    (some) => kv.cas(some.namespace, some.key, some.expected, some.value, ...some.maybe({})),
    (some) => kv.increment(some.namespace, some.key, some.amount),
    (some) => kv.append(some.namespace, some.key, some.of([some.text, 'é', new Uint8Array(3)])),
  ],
};

const RINGS: Family = {
  queries: [(some) => kv.ring(some.namespace, some.key)],
  writes: [
    (some) =>
      kv.ringSize(
        some.namespace,
        some.key,
        some.of([1, 2, 7, 16]),
        ...some.maybe(some.of(['continuous', 'minimal'] as const)),
      ),
    (some) => kv.ringAdd(some.namespace, some.key, some.key),
    (some) => kv.ringRemove(some.namespace, some.key, some.key),
  ],
};

const COUNTERS: Family = {
  queries: [(some) => kv.hllCount(some.namespace, some.keys)],
  writes: [
    (some) => kv.hllAdd(some.namespace, some.key, some.elements),
    (some) => kv.hllMerge(some.namespace, some.key, some.keys),
  ],
};

const FILTERS: Family = {
  queries: [
    (some) => kv.bloomHas(some.namespace, some.key, some.elements),
    (some) => kv.bloomInfo(some.namespace, some.key),
  ],
  writes: [
    (some) => kv.bloomReserve(some.namespace, some.key, some.bloom),
    (some) => kv.bloomAdd(some.namespace, some.key, some.elements),
    (some) => kv.bloomMerge(some.namespace, some.key, some.keys),
  ],
};

const FAMILIES = [VALUES, VALUES, VALUES, RINGS, COUNTERS, FILTERS];

/** Commands that are almost valid, each with a different error. */
const MALFORMED: readonly unknown[] = [
  'get',
  ['got', '', ''],
  ['get', ''],
  ['get', '', '', ''],
  ['get', '', 1],
  kv.get('', 'x'.repeat(MAX_KEY_LENGTH + 1)),
  kv.scan('', '', 0),
  kv.scan('', '', MAX_SCAN_LIMIT + 1),
  kv.keys('', -1, 1),
  kv.keys('', 0x2_0000_0000, 1),
  kv.put('', '', 1, { ttl: 0 }),
  kv.put('', '', 1, { ttl: 1, keepTtl: true }),
  kv.put('', '', 1, { ifAbsent: true, ifPresent: true }),
  ['put', '', '', 1, { ttls: 1 }],
  ['put', '', '', 1, null],
  ['put', '', '', 1, { previous: 1 }],
  kv.increment('', '', 0.5),
  ['cas', '', '', ['absent', 1], 1],
  ['cas', '', '', ['revision', ''], 1],
  ['cas', '', '', ['value'], 1],
  ['cas', '', '', ['any', 1], 1],
  ['cas', '', '', '', 1],
  ['append', '', '', 1],
  ['expire', '', '', 1, 'soon'],
  ['exists', '', ''],
  ['exists', '', [1]],
  kv.ringSize('', '', 0),
  kv.ringSize('', '', MAX_RING_SIZE + 1),
  kv.bloomReserve('', '', { capacity: 0, error: 0.5 }),
  ['bloomReserve', '', '', { error: 0.5 }],
  kv.bloomReserve('', '', { capacity: 1, error: 0.6 }),
  ['bloomReserve', '', '', { capacity: 1 }],
  ['transact', [], [kv.transact([], [])]],
  ['transact', [], [['get']]],
  ['transact', [], ''],
  ['transact', [['', '']], []],
  ['transact', [['', '', ['value']]], []],
  ['watch', '', ''],
];

/** Draws a query. `bytes` is the usual size of a value. */
export function anyQuery(stream: Stream, bytes: number): KvQuery {
  const some = new Operands(stream, bytes);
  return some.of(some.of([ANY_TYPE, some.of(FAMILIES)]).queries)(some);
}

/**
 * Draws a command. Half are transactions, whose steps build on each other: they keep to one value
 * type, and some first delete their keys.
 */
export function anyCommand(stream: Stream, bytes: number, last?: Written): KvCommand {
  const some = new Operands(stream, bytes, last);
  const family = some.of(FAMILIES);
  const step = (): TransactionCommand => {
    const { writes, queries } = some.of([family, family, ANY_TYPE]);
    return some.of<Maker<TransactionCommand>>(some.of([writes, writes, queries]))(some);
  };

  if (stream.chance(30_000)) return atTheLimit(some);
  if (stream.chance(500_000)) return step();
  const clear = some.list(1, () => kv.removeMany(some.namespace, [some.key, some.key]));
  const guards = stream.chance(400_000) ? some.list(3, () => some.guard) : [];
  const steps = [...clear, ...some.list(10, step)];
  return stream.chance(500_000) ? kv.atomic(guards, steps) : kv.transact(guards, steps);
}

/**
 * Draws a write with a guard of a Redis script or of `WATCH`. Below feature level 6, the store
 * refuses it as malformed.
 */
export function isolatedCommand(stream: Stream, bytes: number, last?: Written): KvCommand {
  const some = new Operands(stream, bytes, last);
  const { namespace, key } = some;
  const guard = some.of<KvGuard>([
    [namespace, key, ['absentSince', some.of([0, last?.revision ?? 0])]],
    [namespace, '', ['count', stream.below(3)]],
    kv.keysGuard(namespace, key, 0, 0, some.of([[], [key]])),
  ]);
  return kv.transact([guard], [some.of(VALUES.writes)(some)]);
}

/**
 * Draws a batch with a scan in the middle: on disk, the entry waits for rows while half applied.
 */
export function anyBatch(stream: Stream, bytes: number): KvCommand[] {
  const some = new Operands(stream, bytes);
  const step = (): TransactionCommand => some.of(some.of([VALUES, VALUES, ANY_TYPE]).writes)(some);
  const scan = kv.scan(some.namespace, '', some.limit);
  return [step(), ...some.list(2, step), scan, ...some.list(2, step)];
}

/** Reads a value as many times as fit in one answer, or once more. */
function atTheLimit(some: Operands): KvCommand {
  const { namespace, key, text } = some;
  const times = Math.floor(ANSWER_BYTES / bytesOfItem(key, text)) + some.of([0, 1]);
  const put = kv.put(namespace, key, text, { anyType: true });
  return ['transact', [], [put, kv.getMany(namespace, Array<string>(times).fill(key))]];
}

export function malformedCommand(stream: Stream): unknown {
  if (stream.chance(400_000)) return MALFORMED[stream.below(MALFORMED.length)];
  return withWrongField(anyCommand(stream, 1), stream);
}

/** Draws an invalid query, which may also be a valid write. */
export function malformedQuery(stream: Stream): unknown {
  if (stream.chance(300_000)) return MALFORMED[stream.below(MALFORMED.length)];
  return stream.chance(200_000) ? kv.flush('any') : withWrongField(anyQuery(stream, 1), stream);
}

/** Invalid for every option, and for every field except a value. */
const WRONG: readonly unknown[] = [-0.5, [[0.5]], { unknown: true }];

/** Returns a copy in which one field, option or step is wrong, or that has an extra field. */
function withWrongField(command: KvCommand, stream: Stream): unknown {
  const tuple: readonly unknown[] = command;
  const wrong = WRONG[stream.below(WRONG.length)];
  const at = stream.below(tuple.length);
  const isValue = (command[0] === 'put' && at === 3) || (command[0] === 'cas' && at === 4);
  if (isValue) return [...tuple, wrong];

  if (command[0] === 'transact' && at === 2 && command[2].length > 0) {
    const step = stream.below(command[2].length);
    const steps: readonly unknown[] = command[2];
    return tuple.with(at, steps.with(step, withWrongField(command[2][step]!, stream)));
  }

  const field = tuple[at];
  const options = field?.constructor === Object ? Object.keys(field) : [];
  if (options.length === 0) return tuple.with(at, wrong);
  return tuple.with(at, { ...(field as object), [options[stream.below(options.length)]!]: wrong });
}
