/** Reads the data of a transaction from the local state, and caches it for the next run. */
import {
  count,
  describe,
  exists,
  getMany,
  type KvQuery,
  type KvResult,
  keys as keysFrom,
} from '#kv';
import type { Gateway } from '../../gateway.ts';
import { ask, resultOf } from '../kv/ask.ts';
import { expectResult } from '../kv/results.ts';
import { type KeyRef, keyId, type ReadData, type ReadKey } from './state.ts';
import type { TimeLimit } from './time-limit.ts';

const MAX_KEYS_PER_QUERY = 1000;

export class MemberReads implements ReadData {
  readonly found = new Map<string, ReadKey>();
  readonly answers = new Map<string, KvResult>();
  readonly #gateway: Gateway;
  readonly #limit: TimeLimit;
  #isRefreshed = false;
  /** The log indexes at which queries were answered. */
  readonly #indexes = new Set<number>();

  constructor(gateway: Gateway, limit: TimeLimit) {
    this.#gateway = gateway;
    this.#limit = limit;
  }

  /** Ensures that this member's state is at least as new as this call. */
  async refresh(): Promise<void> {
    await ask(this.#gateway, { type: 'Query', mode: 'linearizable', query: count('') });
    this.#isRefreshed = true;
  }

  /** Whether all data is of one state, which is at least as new as the call of `refresh`. */
  get isCurrent(): boolean {
    return this.#isRefreshed && this.#indexes.size <= 1;
  }

  async readKeys(refs: readonly KeyRef[]): Promise<void> {
    for (const namespace of new Set(refs.map((ref) => ref.namespace))) {
      const keys = refs.filter((ref) => ref.namespace === namespace).map(({ key }) => key);
      for (let at = 0; at < keys.length; at += MAX_KEYS_PER_QUERY) {
        if (at > 0) this.#limit.check();
        await this.#readBatch(namespace, keys.slice(at, at + MAX_KEYS_PER_QUERY));
      }
    }
  }

  /**
   * Reads a query. For SCAN, it also prefetches as many pages as were read before, to save runs.
   */
  async readQuery(first: KvQuery): Promise<void> {
    let query = first;
    for (let ahead = this.answers.size; ; ahead -= 1) {
      const result = await this.#ask(query);
      this.answers.set(JSON.stringify(query), result);
      if (ahead === 0 || query[0] !== 'keys' || result.status !== 'keys') return;
      query = keysFrom(query[1], result.cursor, query[3]);
      if (result.cursor === 0 || this.answers.has(JSON.stringify(query))) return;
      this.#limit.check();
    }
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
    const reply = await this.#gateway.ask({ type: 'Query', mode: 'stale', query });
    if (reply.type === 'Ok') this.#indexes.add(reply.index);
    return resultOf(this.#gateway, reply);
  }
}
