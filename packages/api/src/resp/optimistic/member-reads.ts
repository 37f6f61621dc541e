/** Reads the data of a transaction from the local state, and caches it for the next run. */
import {
  count,
  describe,
  exists,
  getMany,
  type KvQuery,
  type KvResult,
} from '../../../../kv/src/index.ts';
import type { Gateway } from '../../gateway.ts';
import { ask, resultOf } from '../kv/ask.ts';
import { expectResult } from '../kv/results.ts';
import { KeyListing } from './key-listing.ts';
import { type KeyRef, keyId, type ReadData, type ReadKey } from './state.ts';
import type { TimeLimit } from './time-limit.ts';

const MAX_KEYS_PER_QUERY = 1000;

export class MemberReads implements ReadData {
  readonly found = new Map<string, ReadKey>();
  /** The answers to `count`, by namespace. */
  readonly #counts = new Map<string, KvResult>();
  readonly #listings = new Set<KeyListing>();
  readonly #gateway: Gateway;
  readonly #limit: TimeLimit;
  /** Whether `refresh` has brought the member's state and time up to date. */
  isRefreshed = false;
  /** The log indexes at which all but the listings were read. */
  readonly #indexes = new Set<number>();

  constructor(gateway: Gateway, limit: TimeLimit) {
    this.#gateway = gateway;
    this.#limit = limit;
  }

  /** Ensures that this member's state is at least as new as this call. */
  async refresh(): Promise<void> {
    await ask(this.#gateway, { type: 'Query', mode: 'linearizable', query: count('') });
    this.isRefreshed = true;
  }

  /** Whether all data is of one state, which is at least as new as the call of `refresh`. */
  get isCurrent(): boolean {
    const indexes = [...this.#indexes, ...Array.from(this.#listings, ({ index }) => index)];
    return this.isRefreshed && new Set(indexes).size <= 1;
  }

  /** Reads those of the keys that it does not have yet. */
  async readKeys(wanted: readonly KeyRef[]): Promise<void> {
    const refs = wanted.filter((ref) => !this.found.has(keyId(ref)));
    for (const namespace of new Set(refs.map((ref) => ref.namespace))) {
      const keys = refs.filter((ref) => ref.namespace === namespace).map(({ key }) => key);
      for (let at = 0; at < keys.length; at += MAX_KEYS_PER_QUERY) {
        if (at > 0) this.#limit.check();
        await this.#readBatch(namespace, keys.slice(at, at + MAX_KEYS_PER_QUERY));
      }
    }
  }

  answerTo(query: KvQuery): KvResult | undefined {
    if (query[0] !== 'keys') return this.#counts.get(query[1]);
    for (const listing of this.#listings) {
      const page = listing.pageFor(query);
      if (page !== undefined) return page;
    }
    return undefined;
  }

  /** Reads the answer to `count` or `keys`. */
  async readQuery(query: KvQuery): Promise<void> {
    if (query[0] !== 'keys') {
      this.#counts.set(query[1], await this.#ask(query));
      return;
    }
    let listing: KeyListing | null = null;
    for (const earlier of this.#listings) listing ??= earlier.continuedBy(query);
    listing ??= new KeyListing(query);
    const { result, index } = await this.#askLocally(listing.query);
    listing.fill(expectResult(result, 'keys'), index);
    this.#listings.add(listing);
  }

  async #readBatch(namespace: string, keys: readonly string[]): Promise<void> {
    const { items } = expectResult(await this.#ask(getMany(namespace, keys)), 'items');
    // These keys are absent or of another type. One query shows whether all are absent.
    const others = keys.filter((_, at) => items[at] === null);
    const areAbsent =
      others.length > 1 &&
      expectResult(await this.#ask(exists(namespace, others)), 'counted').count === 0;

    for (const [at, key] of keys.entries()) {
      const item = items[at]!;
      let known: ReadKey['known'] = null;
      if (item !== null) known = { type: 'value', revision: item.revision, expires: item.expires };
      else if (!areAbsent) known = await this.#describe(namespace, key);
      this.found.set(keyId({ namespace, key }), { namespace, key, known, item });
    }
  }

  /** Describes a key that held no plain value when the values were read. */
  async #describe(namespace: string, key: string): Promise<ReadKey['known']> {
    const result = await this.#ask(describe(namespace, key));
    return result.status !== 'described' || result.type === 'value' ? null : result;
  }

  async #ask(query: KvQuery): Promise<KvResult> {
    const { result, index } = await this.#askLocally(query);
    this.#indexes.add(index);
    return result;
  }

  async #askLocally(query: KvQuery): Promise<{ result: KvResult; index: number }> {
    const reply = await this.#gateway.ask({ type: 'Query', mode: 'stale', query });
    return { result: resultOf(this.#gateway, reply), index: reply.type === 'Ok' ? reply.index : 0 };
  }
}
