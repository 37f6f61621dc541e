/**
 * The built-in key-value store as methods. Every method is one command or query of
 * docs/key-value/key-value.md. If one throws, the error's `outcome` tells whether it may have had
 * an effect. Commands for different keys that are called in the same turn share a request.
 */

import { assertOptions, firstFrom, type OptionNames } from '../../basics/src/index.ts';
import type {
  BloomOptions,
  KvBloomFacts,
  KvChange,
  KvDescribed,
  KvElement,
  KvExpectation,
  KvExpireWhen,
  KvItem,
  KvResult,
  KvRing,
  KvRingStrategy,
  KvValue,
  PutOptions,
} from '../../kv/src/index.ts';
import { MAX_LIST_LENGTH } from '../../kv/src/lock.ts';
import type { ReadMode } from '../../replica/src/index.ts';
import { CALL_OPTIONS, type CallOptions, type Driver } from './driver.ts';
import type { Answered } from './engine/index.ts';
import { failure } from './error.ts';
import {
  answeredAs,
  type KvConflict,
  type KvDone,
  type KvLives,
  type KvRinged,
  type KvStep,
  type KvStored,
  type KvUnmet,
  resultsOf,
  unlessMissing,
} from './kv-answers.ts';
import { commandsOf, doneOrUnmet, keysToShareBy, transactionOf } from './transaction.ts';
import { keepWatching, type Watcher } from './watch.ts';

export interface ReadOptions extends CallOptions {
  /**
   * Default `linearizable`. `lease` if the cluster allows it; `stale`: from any member, perhaps an
   * older state.
   */
  readonly mode?: ReadMode;
}

export interface KvPage {
  readonly items: readonly KvItem[];
  /** Whether there are more items after the last one. */
  readonly more: boolean;
  /** The index of the last entry that is reflected in the result. */
  readonly index: number;
}

/** The events of a watch: first, and whenever changes were missed, all items; then each change. */
export type KvEvent =
  /** All current items. Also sent after the namespace was flushed. */
  | { readonly type: 'reset'; readonly items: readonly KvItem[]; readonly index: number }
  | { readonly type: 'put'; readonly item: KvItem; readonly index: number }
  /** The key was deleted or has expired. */
  | { readonly type: 'delete'; readonly key: string; readonly index: number };

/**
 * Number of items per page of a complete scan. Such a page fits in a frame with values of some
 * kilobytes.
 */
const PAGE = 1000;

const PUT_OPTIONS: OptionNames<PutOptions> = {
  ttl: true,
  keepTtl: true,
  ifAbsent: true,
  ifPresent: true,
  previous: true,
  anyType: true,
};
const READ_OPTIONS: OptionNames<ReadOptions> = { mode: true, ...CALL_OPTIONS };
/** The options of the methods that take more than other writes or reads. */
const OPTIONS_OF = {
  put: { ...PUT_OPTIONS, ...CALL_OPTIONS },
  cas: { ttl: true, ...CALL_OPTIONS },
  expire: { when: true, ...CALL_OPTIONS },
  ringSize: { strategy: true, ...CALL_OPTIONS },
  scan: { limit: true, after: true, ...READ_OPTIONS },
};

export class Kv {
  readonly namespace: string;
  readonly #driver: Driver;

  /** Created by `client.kv(namespace)`. */
  constructor(driver: Driver, namespace: string) {
    this.#driver = driver;
    this.namespace = namespace;
  }

  /** `conflict` is only possible with `ifAbsent` or `ifPresent`. */
  put(
    key: string,
    value: KvValue,
    options?: PutOptions & { readonly ifAbsent?: false; readonly ifPresent?: false } & CallOptions,
  ): Promise<KvStored>;
  put(
    key: string,
    value: KvValue,
    options: PutOptions & CallOptions,
  ): Promise<KvStored | KvConflict>;
  put(
    key: string,
    value: KvValue,
    options?: PutOptions & CallOptions,
  ): Promise<KvStored | KvConflict> {
    const own = options === undefined ? null : putOptionsOf(options);
    const command: unknown[] = ['put', this.namespace, key, value];
    if (own !== null) command.push(own);
    return this.#write(key, command, options, STORED, OPTIONS_OF.put);
  }

  /**
   * Compare and set: stores `value` only if the key is as expected: absent, with this value, or
   * with this revision.
   */
  cas(
    key: string,
    expected: KvExpectation,
    value: KvValue,
    options: { readonly ttl?: number } & CallOptions = {},
  ): Promise<KvStored | KvConflict> {
    const command: unknown[] = ['cas', this.namespace, key, expected, value];
    if (options.ttl !== undefined) command.push({ ttl: options.ttl });
    return this.#write(key, command, options, STORED, OPTIONS_OF.cas);
  }

  /** Deletes a key. Returns the deleted item, or null if there was none. */
  delete(key: string, options?: CallOptions): Promise<KvItem | null> {
    return this.#write(key, ['delete', this.namespace, key], options, deletedOf);
  }

  /** Returns the number of deleted keys. */
  deleteMany(keys: readonly string[], options?: CallOptions): Promise<number> {
    return this.#write(null, ['deleteMany', this.namespace, keys], options, countOf);
  }

  /** Deletes all keys of this namespace at once. Returns their number. */
  flush(options?: CallOptions): Promise<number> {
    return this.#write(null, ['flush', this.namespace], options, countOf);
  }

  get(key: string, options?: ReadOptions): Promise<KvItem | null> {
    return this.#read(['get', this.namespace, key], options, itemOf);
  }

  /** An item, or null, for each key, all read at the same index. */
  getMany(keys: readonly string[], options?: ReadOptions): Promise<readonly (KvItem | null)[]> {
    return this.#read(['getMany', this.namespace, keys], options, itemsOf);
  }

  /** The number of these keys that exist; a key that is named twice counts twice. */
  exists(keys: readonly string[], options?: ReadOptions): Promise<number> {
    return this.#read(['exists', this.namespace, keys], options, countOf);
  }

  /** The number of keys in this namespace. */
  count(options?: ReadOptions): Promise<number> {
    return this.#read(['count', this.namespace], options, countOf);
  }

  /**
   * Returns everything about a key except its value, or null if it does not exist. The remaining
   * time to live does not decrease while there are no writes.
   */
  describe(key: string, options?: ReadOptions): Promise<KvDescribed | null> {
    return this.#read(['describe', this.namespace, key], options, DESCRIBED);
  }

  /**
   * Keys that begin with `prefix`, in order, after `after`; at most `limit` (default 1000). One
   * consistent view.
   */
  scan(
    prefix = '',
    options: ReadOptions & { readonly limit?: number; readonly after?: string } = {},
  ): Promise<KvPage> {
    const { limit = PAGE, after = null } = options;
    const query = ['scan', this.namespace, prefix, limit, after];
    return this.#read(query, options, pageOf, OPTIONS_OF.scan);
  }

  // --- counters and deadlines

  /**
   * Adds to a 64-bit integer and returns the result. An absent key counts as 0, and the expiry does
   * not change. Fails with NOT_AN_INTEGER if the value is not one, and with OVERFLOW beyond 64
   * bits.
   */
  increment(key: string, by: number | bigint = 1, options?: CallOptions): Promise<bigint> {
    const amount = typeof by === 'bigint' ? `${by}` : by;
    return this.#write(key, ['increment', this.namespace, key, amount], options, integerOf);
  }

  /**
   * Appends to a text or to bytes; an absent key counts as empty. Returns the new length in bytes.
   */
  append(key: string, tail: string | Uint8Array, options?: CallOptions): Promise<number> {
    return this.#write(key, ['append', this.namespace, key, tail], options, lengthOf);
  }

  /**
   * Expires the key after `ttl` ms of cluster time from now. Returns null if it does not exist.
   * With `when`, returns a conflict unless the key has no expiry (`unset`), has one (`set`), or the
   * new expiry is `later` or `earlier`.
   */
  expire(
    key: string,
    ttl: number,
    options?: CallOptions & { readonly when?: undefined },
  ): Promise<KvLives | null>;
  expire(
    key: string,
    ttl: number,
    options: CallOptions & { readonly when?: KvExpireWhen },
  ): Promise<KvLives | KvConflict | null>;
  expire(
    key: string,
    ttl: number,
    options?: CallOptions & { readonly when?: KvExpireWhen | undefined },
  ): Promise<KvLives | KvConflict | null> {
    const command: unknown[] = ['expire', this.namespace, key, ttl];
    if (options?.when !== undefined) command.push(options.when);
    return this.#write(key, command, options, LIVES_OR_NOT, OPTIONS_OF.expire);
  }

  /** Removes the expiry of a key. Returns null if the key does not exist. */
  persist(key: string, options?: CallOptions): Promise<KvLives | null> {
    return this.#write(key, ['persist', this.namespace, key], options, LIVES);
  }

  // --- sketches

  /**
   * HyperLogLog: estimates the number of distinct elements (standard error 0.81 %), in 16 KiB at
   * most. Returns whether anything changed.
   */
  hllAdd(key: string, elements: readonly KvElement[], options?: CallOptions): Promise<boolean> {
    return this.#write(key, ['hllAdd', this.namespace, key, elements], options, changedOf);
  }

  /** The estimate for one key, or for the union of several; absent keys count as empty. */
  hllCount(keys: string | readonly string[], options?: ReadOptions): Promise<number> {
    const all = typeof keys === 'string' ? [keys] : keys;
    return this.#read(['hllCount', this.namespace, all], options, countOf);
  }

  /** Merges the sources into `key`. Returns whether anything changed. */
  hllMerge(key: string, sources: readonly string[], options?: CallOptions): Promise<boolean> {
    return this.#write(null, ['hllMerge', this.namespace, key, sources], options, changedOf);
  }

  /**
   * Creates a Bloom filter, or returns a conflict if the key exists. Without this, the first
   * `bloomAdd` creates a growing filter for 100 elements at 1 %.
   */
  bloomReserve(
    key: string,
    bloom: BloomOptions,
    options?: CallOptions,
  ): Promise<KvStored | KvConflict> {
    return this.#write(key, ['bloomReserve', this.namespace, key, bloom], options, STORED);
  }

  /**
   * Returns for each element whether it was certainly new. Fails with FULL if a filter of fixed
   * size is at its capacity.
   */
  bloomAdd(
    key: string,
    elements: readonly KvElement[],
    options?: CallOptions,
  ): Promise<readonly boolean[]> {
    return this.#write(key, ['bloomAdd', this.namespace, key, elements], options, addedOf);
  }

  /**
   * Returns for each element whether it may have been added. False means that it certainly was not.
   */
  bloomHas(
    key: string,
    elements: readonly KvElement[],
    options?: ReadOptions,
  ): Promise<readonly boolean[]> {
    return this.#read(['bloomHas', this.namespace, key, elements], options, containedOf);
  }

  /**
   * Merges the sources into `key`. Fails with MISMATCH if they were reserved with different
   * options, or can grow.
   */
  bloomMerge(key: string, sources: readonly string[], options?: CallOptions): Promise<KvStored> {
    const command = ['bloomMerge', this.namespace, key, sources];
    return this.#write(null, command, options, STORED_ONLY);
  }

  /** Describes a Bloom filter. Returns null if it does not exist. */
  bloomInfo(key: string, options?: ReadOptions): Promise<KvBloomFacts | null> {
    return this.#read(['bloomInfo', this.namespace, key], options, BLOOM);
  }

  // --- rings

  /** Returns the assignment of vnodes to nodes, or null if there is no such ring. */
  ring(name: string, options?: ReadOptions): Promise<KvRing | null> {
    return this.#read(['ring', this.namespace, name], options, ringOf);
  }

  /**
   * Creates a ring with `size` vnodes (1 to 16,384) and no nodes. Returns a conflict if the ring
   * already exists.
   */
  ringSize(
    name: string,
    size: number,
    options: CallOptions & { readonly strategy?: KvRingStrategy } = {},
  ): Promise<KvRinged | KvConflict> {
    const command: unknown[] = ['ringSize', this.namespace, name, size];
    if (options.strategy !== undefined) command.push(options.strategy);
    return this.#write(name, command, options, RING_OR_NOT, OPTIONS_OF.ringSize);
  }

  /**
   * Adds a node and returns the vnodes that move to it, which are none if it was already in the
   * ring. Returns null if the ring has no size yet.
   */
  ringAdd(name: string, node: string, options?: CallOptions): Promise<KvRinged | null> {
    return this.#write(name, ['ringAdd', this.namespace, name, node], options, RING);
  }

  /**
   * Removes a node and returns the vnodes that move to the others, which are none if it was not in
   * the ring. Returns null if the ring has no size yet.
   */
  ringRemove(name: string, node: string, options?: CallOptions): Promise<KvRinged | null> {
    return this.#write(name, ['ringRemove', this.namespace, name, node], options, RING);
  }

  // --- several at once, and watches

  /**
   * Executes all steps in order, with no other command in between, if all guards are true (`[key,
   * expected]`, as in `cas`); otherwise none. If a step is refused or conflicts, no step is applied,
   * and the call throws.
   */
  transact(
    guards: readonly (readonly [key: string, expected: KvExpectation])[],
    steps: readonly KvStep[],
    options?: CallOptions,
  ): Promise<KvDone | KvUnmet> {
    const held = guards.map(([key, expected]) => [this.namespace, key, expected] as const);
    const transaction = transactionOf(held, this.namespace, steps);
    return this.#write(keysToShareBy(transaction), transaction, options, doneOrUnmet);
  }

  /**
   * Executes the steps in one entry, in order, and returns a result for each. A step that is
   * refused or conflicts does not undo the others.
   */
  batch(steps: readonly KvStep[], options?: CallOptions): Promise<KvResult[]> {
    if (steps.length > MAX_LIST_LENGTH) {
      const reason = `a batch has at most ${MAX_LIST_LENGTH} steps, and this one has ${steps.length}. Send several batches`;
      return Promise.reject(failure('BAD_COMMAND', reason));
    }
    const commands = commandsOf(this.namespace, steps);
    return this.#driver.ask({ type: 'batch', commands }, options, resultsOf);
  }

  /**
   * Watches the keys that begin with `prefix`, through outages, until the loop is left or the
   * client is closed: first a `reset` with all existing items, then each change once, in order;
   * another `reset` whenever changes may have been missed.
   */
  watch(prefix = '', ...none: never[]): AsyncGenerator<KvEvent, undefined> {
    assertOptions(none[0], {});
    const query = ['watch', this.namespace, prefix];
    return keepWatching(this.#driver, query, undefined, (changes) => this.#events(prefix, changes));
  }

  async *#events(prefix: string, changes: Watcher): AsyncGenerator<KvEvent, undefined> {
    const readAll = await this.#readAll(prefix);
    yield { type: 'reset', items: readAll.all(), index: readAll.index };
    for await (const { index, value } of changes) {
      const { kind, key, item } = value as KvChange;
      if (index > readAll.index) readAll.release();
      if (kind === 'flush') {
        yield { type: 'reset', items: readAll.since(index), index };
        continue;
      }
      if (index <= readAll.index && readAll.covers(key, index)) continue;
      yield item === null ? { type: 'delete', key, index } : { type: 'put', item, index };
    }
  }

  /**
   * Reads all items page by page; each page reflects its own log index. In the result, `covers`
   * tells whether the pages already include a change, `since` returns the items read at a given
   * index or later, and `release` frees the items once the watch has passed the last page's index.
   */
  async #readAll(prefix: string) {
    let items: KvItem[] = [];
    const pages: { readonly last: string; readonly index: number }[] = [];
    let after: string | null = null;
    for (;;) {
      const page = await this.scan(prefix, { timeout: Infinity, ...(after !== null && { after }) });
      for (const item of page.items) items.push(item);
      if (!page.more) {
        const indexOf = (key: string) =>
          pages[firstFrom(pages.length, (at) => pages[at]!.last < key)]?.index ?? page.index;
        const covers = (key: string, index: number) => index <= indexOf(key);
        const since = (index: number) => items.filter(({ key }) => index <= indexOf(key));
        const release = (): void => {
          if (items.length > 0) items = [];
        };
        return { all: () => items, index: page.index, covers, since, release };
      }
      after = page.items.at(-1)!.key;
      pages.push({ last: after, index: page.index });
    }
  }

  /** Sends a command that touches only `keys`. With null, the command gets its own log entry. */
  #write<T>(
    keys: string | readonly string[] | null,
    command: readonly unknown[],
    options: CallOptions | undefined,
    read: (answer: Answered) => T,
    known: object = CALL_OPTIONS,
  ): Promise<T> {
    const qualified = (key: string): string => `${this.namespace}\u0000${key}`;
    const apart = typeof keys === 'string' ? qualified(keys) : (keys?.map(qualified) ?? null);
    return this.#driver.ask(
      { type: 'command', command, apart, retryAlone: isTooLarge },
      options,
      read,
      known,
    );
  }

  #read<T>(
    query: readonly unknown[],
    options: ReadOptions | undefined,
    read: (answer: Answered) => T,
    known: object = READ_OPTIONS,
  ): Promise<T> {
    const mode = options?.mode ?? 'linearizable';
    return this.#driver.ask({ type: 'query', mode, query }, options, read, known);
  }
}

const PUT_NAMES = Object.keys(PUT_OPTIONS) as (keyof PutOptions)[];

/** Picks the options that the state machine needs. Returns null if there are none. */
function putOptionsOf(options: PutOptions): PutOptions | null {
  const given = PUT_NAMES.filter((name) => options[name] !== undefined);
  if (given.length === 0) return null;
  return Object.fromEntries(given.map((name) => [name, options[name]]));
}

// --- answers

const STORED = answeredAs('stored', 'conflict');
const STORED_ONLY = answeredAs('stored');
const DESCRIBED = unlessMissing('described');
const LIVES = unlessMissing('lives');
const LIVES_OR_NOT = unlessMissing('lives', 'conflict');
const BLOOM = unlessMissing('bloom');
const RING = unlessMissing('ring');
const RING_OR_NOT = answeredAs('ring', 'conflict');
const DELETED = unlessMissing('deleted');
const FOUND = unlessMissing('found');
const SCANNED = answeredAs('scanned');
const COUNTED = answeredAs('counted');
const ITEMS = answeredAs('items');
const INCREMENTED = answeredAs('incremented');
const APPENDED = answeredAs('appended');
const SKETCHED = answeredAs('sketched');
const ADDED = answeredAs('added');
const CONTAINED = answeredAs('contained');

const deletedOf = (answer: Answered) => DELETED(answer)?.previous ?? null;
const itemOf = (answer: Answered) => FOUND(answer)?.item ?? null;
const itemsOf = (answer: Answered) => ITEMS(answer).items;
const countOf = (answer: Answered) => COUNTED(answer).count;
const integerOf = (answer: Answered) => BigInt(INCREMENTED(answer).value);
const lengthOf = (answer: Answered) => APPENDED(answer).length;
const changedOf = (answer: Answered) => SKETCHED(answer).changed;
const addedOf = (answer: Answered) => ADDED(answer).added;
const containedOf = (answer: Answered) => CONTAINED(answer).contained;
const ringOf = (answer: Answered) => RING(answer)?.ring ?? null;

function pageOf(answer: Answered): KvPage {
  const { items, more } = SCANNED(answer);
  return { items, more, index: answer.index };
}

/** The commands of one entry share a limit for the size of their answers. */
function isTooLarge(result: unknown): boolean {
  const known = result as KvResult | null;
  const failure = known?.status === 'undone' ? known.result : known;
  return failure?.status === 'refused' && failure.code === 'TOO_LARGE';
}
