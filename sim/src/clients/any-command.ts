/**
 * Any command or query of the key-value store, on a few keys of its own, which change their types. All members must give the
 * answers of a twin (S28), from states in memory and on disk, and must come to the same state.
 */
import { encode } from 'seedraft/codec';
import * as kv from 'seedraft/kv';
import {
  type BloomOptions,
  type KvCommand,
  type KvQuery,
  type KvValue,
  MAX_KEY_LENGTH,
  MAX_RING_SIZE,
  MAX_SCAN_LIMIT,
} from 'seedraft/kv';
import type { Stream } from '../time/random.ts';

/** Several, so that namespaces come and go while others are used. */
const NAMESPACES = ['any', 'any more', ''];
/** Some begin with another one, and UTF-8 needs more bytes from U+0080 and from U+0800 on. */
const KEYS = ['', 'a', 'ab', 'a\0', '\u0080', '\u0800a', 'b', 'counter'];
/** Names of one key in some lists. */
const REPEATED = 40;

/** The limit of the simulated machine. Clients that are judged ask for at most 30 values at a time, which fit. */
export const ANSWER_BYTES = 20_000;

/** What the store counts for an item of an answer. */
export function bytesOfItem(key: string, value: KvValue): number {
  return 64 + 3 * key.length + encode(value).length;
}

type Step = Exclude<KvCommand, readonly ['transact', ...unknown[]]>;

class Some {
  readonly #stream: Stream;
  readonly #bytes: number;
  /** Most commands of one transaction meet on two keys. */
  readonly #namespace: string;
  readonly #keys: readonly string[];

  constructor(stream: Stream, bytes: number) {
    this.#stream = stream;
    this.#bytes = bytes;
    this.#namespace = this.of(NAMESPACES);
    this.#keys = [this.of(KEYS), this.of(KEYS)];
  }

  of<T>(from: readonly T[]): T {
    return from[this.#stream.below(from.length)]!;
  }

  list<T>(most: number, make: () => T): T[] {
    return Array.from({ length: this.#stream.between(0, most) }, make);
  }

  get namespace(): string {
    return this.#strays ? this.of(NAMESPACES) : this.#namespace;
  }

  get key(): string {
    return this.of(this.#strays ? KEYS : this.#keys);
  }

  get #strays(): boolean {
    return this.#stream.chance(150_000);
  }

  get keys(): string[] {
    const keys = this.list(4, () => this.key);
    return this.#stream.chance(100_000) ? Array<string>(REPEATED).fill(this.key) : keys;
  }

  get ttl(): number {
    return this.#stream.between(1, 3000);
  }

  get limit(): number {
    return this.of([1, 2, 5, MAX_SCAN_LIMIT]);
  }

  get bloom(): BloomOptions {
    const error = this.of([1e-9, 0.01, 0.5]);
    return { capacity: 1 + this.size, error, fixed: this.of([true, false]) };
  }

  /** Most have the size of the other clients' values. */
  get size(): number {
    return this.#stream.between(0, this.#stream.chance(100_000) ? 10 * this.#bytes : this.#bytes);
  }

  get text(): string {
    return 'x'.repeat(this.size);
  }

  get value(): KvValue {
    const number = this.#stream.between(-3, 3);
    return this.of<KvValue>([number, String(number), this.text, new Uint8Array(9), [null, true]]);
  }

  get elements(): string[] {
    const first = this.#stream.between(0, 1000);
    return Array.from({ length: 2 + this.size }, (_, n) => `${first + n}`);
  }
}

type Maker<T> = (some: Some) => T;

/** Commands that belong to one type of value. */
interface Family {
  readonly queries: readonly Maker<KvQuery>[];
  readonly writes: readonly Maker<Step>[];
}

const ANY_TYPE: Family = {
  queries: [
    (some) => kv.exists(some.namespace, some.keys),
    (some) => kv.describe(some.namespace, some.key),
    (some) => kv.scan(some.namespace, some.key, some.limit, some.of([null, some.key])),
    (some) => kv.scan(some.namespace, '', some.limit),
    (some) => kv.scan('default', 'k', some.limit),
    (some) => kv.keys(some.namespace, some.of([0, 0x8000_0000]), some.limit),
    (some) => kv.count(some.namespace),
  ],
  writes: [
    (some) => kv.remove(some.namespace, some.key, { valueOnly: some.of([true, false]) }),
    (some) => kv.removeMany(some.namespace, some.keys),
    (some) => kv.flush(some.namespace),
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
    (some) => kv.put(some.namespace, some.key, some.value, { keepTtl: true, ifPresent: true }),
    (some) => kv.put(some.namespace, some.key, some.value, { ttl: some.ttl, ifAbsent: true }),
    (some) => kv.cas(some.namespace, some.key, ['absent'], some.value, { ttl: some.ttl }),
    (some) => kv.cas(some.namespace, some.key, ['value', some.value], some.value),
    (some) => kv.cas(some.namespace, some.key, ['revision', 1], some.value),
    (some) => kv.increment(some.namespace, some.key, some.of([1, -1, '9223372036854775807'])),
    (some) => kv.append(some.namespace, some.key, some.of([some.text, new Uint8Array(3)])),
  ],
};

const RINGS: Family = {
  queries: [(some) => kv.ring(some.namespace, some.key)],
  writes: [
    (some) => kv.ringSize(some.namespace, some.key, 16, some.of(['continuous', 'minimal'])),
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

/** Commands that are nearly right, each in another way. */
const MALFORMED: readonly unknown[] = [
  ...['get', ['got', '', ''], ['get', ''], ['get', '', '', ''], ['get', '', 1]],
  ...[kv.get('', 'x'.repeat(MAX_KEY_LENGTH + 1)), kv.scan('', '', 0)],
  ...[kv.scan('', '', MAX_SCAN_LIMIT + 1), kv.keys('', -1, 1), kv.keys('', 0x2_0000_0000, 1)],
  ...[kv.put('', '', 1, { ttl: 0 }), kv.put('', '', 1, { ttl: 1, keepTtl: true })],
  ...[kv.put('', '', 1, { ifAbsent: true, ifPresent: true }), ['put', '', '', 1, { ttls: 1 }]],
  ...[['put', '', '', 1, null], ['put', '', '', 1, { previous: 1 }], kv.increment('', '', 0.5)],
  ...[
    ['cas', '', '', ['absent', 1], 1],
    ['cas', '', '', ['revision', ''], 1],
  ],
  ...[
    ['cas', '', '', ['value'], 1],
    ['cas', '', '', ['any', 1], 1],
    ['cas', '', '', '', 1],
  ],
  ...[
    ['append', '', '', 1],
    ['expire', '', '', 1, 'soon'],
    ['exists', '', ''],
    ['exists', '', [1]],
  ],
  ...[kv.ringSize('', '', 0), kv.ringSize('', '', MAX_RING_SIZE + 1)],
  ...[
    kv.bloomReserve('', '', { capacity: 0, error: 0.5 }),
    ['bloomReserve', '', '', { error: 0.5 }],
  ],
  ...[
    kv.bloomReserve('', '', { capacity: 1, error: 0.6 }),
    ['bloomReserve', '', '', { capacity: 1 }],
  ],
  ...[
    ['transact', [], [kv.transact([], [])]],
    ['transact', [], [['get']]],
    ['transact', [], ''],
  ],
  ...[
    ['transact', [['', '']], []],
    ['transact', [['', '', ['value']]], []],
    ['watch', '', ''],
  ],
];

/** `bytes`: the usual size of a value. */
export function anyQuery(stream: Stream, bytes: number): KvQuery {
  const some = new Some(stream, bytes);
  return some.of(some.of([ANY_TYPE, some.of(FAMILIES)]).queries)(some);
}

/** Half are transactions, whose commands build on each other: they keep to one type, and some begin with keys of their own. */
export function anyCommand(stream: Stream, bytes: number): KvCommand {
  const some = new Some(stream, bytes);
  const family = some.of(FAMILIES);
  const step = (): Step => {
    const { writes, queries } = some.of([family, family, ANY_TYPE]);
    return some.of<Maker<Step>>(some.of([writes, writes, queries]))(some);
  };
  if (stream.chance(30_000)) return atTheLimit(some);
  if (stream.chance(500_000)) return step();
  const clear = some.list(1, () => kv.removeMany(some.namespace, [some.key, some.key]));
  return ['transact', [], [...clear, ...some.list(10, step)]];
}

/** A scan stands among the commands: on disk the entry is half applied while it waits for rows. */
export function anyBatch(stream: Stream, bytes: number): KvCommand[] {
  const some = new Some(stream, bytes);
  const step = (): Step => some.of(some.of([VALUES, VALUES, ANY_TYPE]).writes)(some);
  const scan = kv.scan(some.namespace, '', some.limit);
  return [step(), ...some.list(2, step), scan, ...some.list(2, step)];
}

/** Reads a value as often as an answer can hold it, or once more. */
function atTheLimit(some: Some): KvCommand {
  const { namespace, key, text } = some;
  const times = Math.floor(ANSWER_BYTES / bytesOfItem(key, text)) + some.of([0, 1]);
  const put = kv.put(namespace, key, text, { anyType: true });
  return ['transact', [], [put, kv.getMany(namespace, Array<string>(times).fill(key))]];
}

export function malformedCommand(stream: Stream): unknown {
  return MALFORMED[stream.below(MALFORMED.length)];
}
