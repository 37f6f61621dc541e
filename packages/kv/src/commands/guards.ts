/** Evaluates the guards of a transaction. */
import { Hash64 } from '../../../codec/src/index.ts';
import {
  END_OF_HASHES,
  type KvGuard,
  type KvKeysGuard,
  MAX_SCAN_LIMIT,
} from '../contract/command.ts';
import type { KvResult } from '../contract/result.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { meets } from '../values/value.ts';
import type { Answers } from './answers.ts';

/** Keys with other prefixes that may join a guarded range, besides as many as it had. */
const SPARE_KEYS = 100;
/** The most keys that one guard reads. */
export const MAX_GUARDED_KEYS = 2 * MAX_SCAN_LIMIT + SPARE_KEYS;

const hash = new Hash64();

/** Returns the result for the first guard that does not hold, or null if all hold. */
export function firstUnmet(
  guards: readonly KvGuard[],
  keys: Keyspace,
  answers: Answers,
): KvResult | null {
  const guard = guards.findIndex((one) => !holds(one, keys));
  if (guard < 0) return null;
  const [namespace, key] = guards[guard]!;
  return { status: 'unmet', guard, current: answers.itemOrNull(keys.find(namespace, key)) };
}

function holds([namespace, key, expected]: KvGuard, keys: Keyspace): boolean {
  switch (expected[0]) {
    case 'absentSince':
      return (
        keys.find(namespace, key) === undefined &&
        !keys.table.deletions.mayHide(namespace, key, expected[1])
      );
    case 'count':
      return keys.count(namespace) === expected[1];
    case 'keys': {
      const [, from, before, limit, digest] = expected;
      const inRange: string[] = [];
      for (const found of keys.table.byHash(namespace, from, limit)) {
        if (found.hash >= before) break;
        if (inRange.push(found.key) > limit) return false;
      }
      return digestOfKeys(inRange, key) === digest;
    }
    default:
      return meets(keys.find(namespace, key), expected);
  }
}

/**
 * Returns a guard that holds while no key with this prefix enters or leaves some pages of the query
 * `keys`. The pages began at the cursor `from`, had the keys `found`, and ended with `cursor`.
 */
export function keysGuard(
  namespace: string,
  prefix: string,
  from: number,
  cursor: number,
  found: readonly string[],
): KvKeysGuard {
  const limit = Math.min(2 * found.length + SPARE_KEYS, MAX_GUARDED_KEYS);
  const digest = digestOfKeys(found, prefix);
  return [namespace, prefix, ['keys', from, cursor || END_OF_HASHES, limit, digest]];
}

/** A digest of the keys that begin with `prefix`, as an integer of 53 bits. */
function digestOfKeys(keys: readonly string[], prefix: string): number {
  hash.reset();
  for (const key of keys) if (key.startsWith(prefix)) hash.text(key);
  return (hash.hi >>> 11) * 0x1_0000_0000 + (hash.lo >>> 0);
}
