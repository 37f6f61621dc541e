/**
 * Queries. None of them changes anything, whether sent as a query or as a command; answers.ts
 * limits their size.
 */

import type { KvDescribe, KvGetMany, KvQuery, KvScan, KvTextLength } from '../contract/command.ts';
import type { KvItem, KvKeysPage, KvResult } from '../contract/result.ts';
import type { Keys } from '../keyspace/keyspace.ts';
import { type Entry, type HashedKey, hashOfKey, NEVER } from '../storage/table.ts';
import { bloomFacts, bloomHas } from '../values/bloom.ts';
import { countHlls } from '../values/hyperloglog.ts';
import { assertType } from '../values/refusal.ts';
import { ringOf } from '../values/ring.ts';
import { textLengthOf } from '../values/value.ts';
import type { Answers } from './answers.ts';
import { MISSING } from './writes.ts';

/** Everything that a query needs. */
export interface QueryEnv {
  readonly keys: Keys;
  readonly answers: Answers;
  readonly time: number;
}

export function answer(query: KvQuery, env: QueryEnv): KvResult {
  const { keys, answers } = env;
  const [name, namespace] = query;
  switch (name) {
    case 'get': {
      const entry = keys.find(namespace, query[2]);
      if (entry === undefined) return MISSING;
      assertType(entry, 'value');
      return { status: 'found', item: answers.item(entry) };
    }
    case 'getMany':
      return getMany(query, env);
    case 'exists': {
      const present = query[2].filter((key) => keys.find(namespace, key) !== undefined);
      return { status: 'counted', count: present.length };
    }
    case 'describe':
      return describe(query, env);
    case 'scan':
      return scan(query, env);
    case 'keys':
      return pageOfKeys(keys.byHash(namespace, query[2], query[3]), query[3]);
    case 'count':
      return { status: 'counted', count: keys.count(namespace) };
    default:
      return answerTyped(query, env);
  }
}

/** Answers queries on keys that do not hold plain values. */
function answerTyped(
  query: Extract<KvQuery, readonly ['ring' | 'hllCount' | 'bloomHas' | 'bloomInfo', ...unknown[]]>,
  { keys }: QueryEnv,
): KvResult {
  const [name, namespace] = query;
  if (name === 'hllCount') {
    const entries = query[2].map((key) => keys.find(namespace, key));
    const present = entries.filter((entry) => entry !== undefined);
    for (const entry of present) assertType(entry, 'hyperloglog');
    return { status: 'counted', count: countHlls(present) };
  }

  const entry = keys.find(namespace, query[2]);
  if (name === 'bloomHas' && entry === undefined) {
    return { status: 'contained', contained: query[3].map(() => false) };
  }
  if (entry === undefined) return MISSING;

  assertType(entry, name === 'ring' ? 'ring' : 'bloom');
  switch (name) {
    case 'ring':
      return ringAnswer(entry);
    case 'bloomHas':
      return { status: 'contained', contained: bloomHas(entry, query[3]) };
    case 'bloomInfo':
      return bloomFacts(entry);
  }
}

export function textLength([, namespace, key]: KvTextLength, env: QueryEnv): KvResult {
  const entry = env.keys.find(namespace, key);
  const count = entry?.type === 'value' ? textLengthOf(entry) : null;
  return count === null ? answer(['get', namespace, key], env) : { status: 'counted', count };
}

export function ringAnswer(entry: Entry): KvResult {
  return { status: 'ring', ring: ringOf(entry), relocations: [], revision: entry.revision };
}

/** Keys of other types count as absent, as in MGET of Redis. */
function getMany([, namespace, names]: KvGetMany, { keys, answers }: QueryEnv): KvResult {
  const items = names.map((key) => {
    const entry = keys.find(namespace, key);
    return entry?.type === 'value' ? answers.item(entry) : null;
  });
  return { status: 'items', items };
}

function describe([, namespace, key]: KvDescribe, { keys, time }: QueryEnv): KvResult {
  const entry = keys.find(namespace, key);
  if (entry === undefined) return MISSING;
  const { type, revision } = entry;
  const expires = entry.expires === NEVER ? null : entry.expires;
  return {
    status: 'described',
    type,
    revision,
    expires,
    remaining: expires === null ? null : Math.max(0, expires - time),
    length: type === 'value' ? textLengthOf(entry) : null,
  };
}

function scan(query: KvScan, { keys, answers }: QueryEnv): KvResult {
  const [, namespace, prefix, limit, after] = query;
  const items: KvItem[] = [];
  for (const entry of keys.inOrder(namespace, prefix, after, limit)) {
    // A page ends when it has `limit` items or enough bytes.
    if (items.length === limit || (items.length > 0 && !answers.hasRoomFor(entry))) {
      return { status: 'scanned', items, more: true };
    }
    items.push(answers.item(entry));
  }
  return { status: 'scanned', items, more: false };
}

/**
 * Takes a page from keys in the order of their hashes. A cursor is a hash, and a page never ends
 * between two keys with the same hash.
 */
function pageOfKeys(sorted: Iterable<HashedKey>, limit: number): KvKeysPage {
  const page: string[] = [];
  let last = 0;
  for (const { key, hash } of sorted) {
    if (page.length >= limit && hash !== last) return { status: 'keys', keys: page, cursor: hash };
    page.push(key);
    last = hash;
  }
  return { status: 'keys', keys: page, cursor: 0 };
}

/** Cuts a page that began at `from` into pages of `limit` keys, and returns them by their cursors. */
export function splitPage(large: KvKeysPage, from: number, limit: number): Map<number, KvKeysPage> {
  const pages = new Map<number, KvKeysPage>();
  let taken = 0;
  function* rest(): Iterable<HashedKey> {
    for (let at = taken; at < large.keys.length; at += 1) {
      yield { key: large.keys[at]!, hash: hashOfKey(large.keys[at]!) };
    }
  }
  for (let cursor = from; ;) {
    const page = pageOfKeys(rest(), limit);
    if (page.cursor === 0) return pages.set(cursor, { ...page, cursor: large.cursor });
    pages.set(cursor, page);
    taken += page.keys.length;
    cursor = page.cursor;
  }
}
