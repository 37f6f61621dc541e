/** Commands on sketches (HyperLogLogs and Bloom filters). The algorithms are in values/. */

import type {
  KvBloomAdd,
  KvBloomMerge,
  KvBloomReserve,
  KvHllAdd,
  KvHllMerge,
  KvType,
} from '../contract/command.ts';
import type { KvResult } from '../contract/result.ts';
import { type Content, type Entry, NEVER } from '../storage/table.ts';
import { addToBloom, DEFAULT_BLOOM, emptyBloom, mergeBlooms } from '../values/bloom.ts';
import { addToHll, EMPTY_HLL, mergeHlls } from '../values/hyperloglog.ts';
import { assertType } from '../values/refusal.ts';
import { type CommandEnv, MISSING, stored } from './writes.ts';

export function addToSketch([, namespace, key, elements]: KvHllAdd, env: CommandEnv): KvResult {
  const old = find(env, namespace, key, 'hyperloglog');
  const content = addToHll(old ?? EMPTY_HLL, elements);
  return store(env, namespace, key, content, old);
}

export function mergeSketches([, namespace, key, names]: KvHllMerge, env: CommandEnv): KvResult {
  const old = find(env, namespace, key, 'hyperloglog');
  const sources = names.map((name) => find(env, namespace, name, 'hyperloglog'));
  const present = sources.filter((source) => source !== undefined);
  return store(env, namespace, key, mergeHlls([old ?? EMPTY_HLL, ...present]), old);
}

export function reserveBloom(command: KvBloomReserve, env: CommandEnv): KvResult {
  const [, namespace, key, options] = command;
  const { keys, answers, context } = env;
  const old = keys.find(namespace, key);
  if (old !== undefined) return { status: 'conflict', current: answers.item(old) };
  const content = emptyBloom(options);
  return stored(keys.write('put', namespace, key, content, NEVER, context.index), null);
}

export function addToFilter([, namespace, key, elements]: KvBloomAdd, env: CommandEnv): KvResult {
  const old = find(env, namespace, key, 'bloom');
  const { content, added } = addToBloom(old ?? emptyBloom(DEFAULT_BLOOM), elements);
  store(env, namespace, key, content, old);
  return { status: 'added', added };
}

export function mergeFilters([, namespace, key, names]: KvBloomMerge, env: CommandEnv): KvResult {
  const { keys, context } = env;
  const all = [key, ...names].map((name) => find(env, namespace, name, 'bloom'));
  const present = all.filter((source) => source !== undefined);
  if (present.length === 0) return MISSING;
  const expires = all[0]?.expires ?? NEVER;
  const { type, bytes, pages } = mergeBlooms(present);
  // A new key must not read its pages from the rows of a source, which a later step may change.
  const content = { type, bytes, pages: all[0] === undefined ? pages!.inMemory() : pages };
  return stored(keys.write('put', namespace, key, content, expires, context.index), null);
}

/** Finds a sketch, or returns undefined if the key is absent. Refuses a key of another type. */
function find(
  { keys }: CommandEnv,
  namespace: string,
  key: string,
  type: KvType,
): Entry | undefined {
  const entry = keys.find(namespace, key);
  if (entry !== undefined) assertType(entry, type);
  return entry;
}

/** Stores a sketch that is new or changed, and keeps its expiry. */
function store(
  { keys, context }: CommandEnv,
  namespace: string,
  key: string,
  content: Content,
  old: Entry | undefined,
): KvResult {
  const changed = content !== old;
  const expires = old?.expires ?? NEVER;
  if (changed) keys.write('put', namespace, key, content, expires, context.index);
  return { status: 'sketched', changed };
}
