/**
 * Commands on plain values, expiries and keys in general. Each throws its Refusal (refusal.ts)
 * before it changes anything.
 */
import type { ApplyContext } from '../../../replica/src/index.ts';
import {
  type KvAppend,
  type KvCas,
  type KvDelete,
  type KvDeleteMany,
  type KvExpire,
  type KvExpireWhen,
  type KvFlush,
  type KvIncrement,
  type KvPersist,
  type KvPut,
  MAX_APPENDED_BYTES,
  type PutOptions,
} from '../contract/command.ts';
import type { KvResult } from '../contract/result.ts';
import type { Keys } from '../keyspace/keyspace.ts';
import { type Content, type Entry, NEVER } from '../storage/table.ts';
import { integerOf, storedAs, sumOf } from '../values/integer.ts';
import { assertType, Refusal } from '../values/refusal.ts';
import { appended, contentOf, isString, meets, plainValue, textLengthOf } from '../values/value.ts';
import type { Answers } from './answers.ts';

/** Everything that a command needs. */
export interface CommandEnv {
  readonly keys: Keys;
  readonly answers: Answers;
  readonly context: ApplyContext;
}

export const MISSING: KvResult = Object.freeze({ status: 'missing' });

export function put(command: KvPut, env: CommandEnv): KvResult {
  const [, namespace, key, value, options = NO_OPTIONS] = command;
  const { keys, answers, context } = env;
  const old = keys.find(namespace, key);

  if (old === undefined ? options.ifPresent === true : options.ifAbsent === true) {
    return { status: 'conflict', current: answers.itemOrNull(old) };
  }
  if (old !== undefined && (options.anyType !== true || options.previous === true)) {
    assertType(old, 'value');
  }

  const content = contentOf(value);
  const expires =
    options.keepTtl === true ? (old?.expires ?? NEVER) : deadline(options.ttl, context.time);
  const previous = options.previous === true ? answers.itemOrNull(old) : null;
  return stored(keys.write('put', namespace, key, content, expires, context.index), previous);
}

export function cas(command: KvCas, env: CommandEnv): KvResult {
  const [, namespace, key, expected, value, options] = command;
  const { keys, answers, context } = env;
  const current = keys.find(namespace, key);
  const content = contentOf(value);

  if (!meets(current, expected)) {
    const conflict = { status: 'conflict', current: answers.itemOrNull(current) } as const;
    keys.notifyConflict(namespace, key, value, context.index);
    return conflict;
  }

  if (current !== undefined) assertType(current, 'value');
  const expires = deadline(options?.ttl, context.time);
  return stored(keys.write('cas', namespace, key, content, expires, context.index), null);
}

export function remove(command: KvDelete, { keys, answers, context }: CommandEnv): KvResult {
  const entry = keys.find(command[1], command[2]);
  if (entry === undefined) return MISSING;
  if (command[3]?.valueOnly === true) assertType(entry, 'value');
  const previous = answers.item(entry);
  keys.remove(entry, context.index);
  return { status: 'deleted', previous };
}

export function removeMany(command: KvDeleteMany, { keys, context }: CommandEnv): KvResult {
  let count = 0;
  for (const key of command[2]) {
    const entry = keys.find(command[1], key);
    if (entry === undefined) continue;
    keys.remove(entry, context.index);
    count += 1;
  }
  return { status: 'counted', count };
}

export function flush(command: KvFlush, { keys, context }: CommandEnv): KvResult {
  return { status: 'counted', count: keys.flush(command[1], context.index) };
}

export function increment(command: KvIncrement, env: CommandEnv): KvResult {
  const [, namespace, key, by] = command;
  const old = findPlain(env, namespace, key);
  const value = old === undefined ? null : plainValue(old);
  const before = old === undefined ? 0n : integerOf(value);
  if (before === null) {
    throw new Refusal('NOT_AN_INTEGER', 'the value is no integer of 64 bits, and stays as it is');
  }

  const sum = sumOf(before, integerOf(by)!);
  if (sum === null) {
    // Do not reword this: sessions store the answer, so its text is part of the replicated state.
    throw new Refusal('OVERFLOW', 'the sum has no place in 64 bits, and the value stays as it is');
  }

  const content = contentOf(storedAs(value, sum));
  const { revision } = replace(env, namespace, key, content, old);
  return { status: 'incremented', value: String(sum), revision };
}

export function append(command: KvAppend, env: CommandEnv): KvResult {
  const [, namespace, key, tail] = command;
  const old = findPlain(env, namespace, key);
  const content = old === undefined ? contentOf(tail) : appended(asString(old), tail);
  if (content.bytes.length > MAX_APPENDED_BYTES) {
    throw new Refusal(
      'TOO_LARGE',
      `what is appended to grows up to ${MAX_APPENDED_BYTES} bytes: use several keys`,
    );
  }
  const { revision } = replace(env, namespace, key, content, old);
  return { status: 'appended', length: textLengthOf(content)!, revision };
}

export function expire(command: KvExpire, env: CommandEnv): KvResult {
  const [, namespace, key, ttl, when] = command;
  const { keys, answers, context } = env;
  const entry = keys.find(namespace, key);
  if (entry === undefined) return MISSING;

  const expires = deadline(ttl, context.time);
  if (when !== undefined && !canChangeExpiry(entry.expires, expires, when)) {
    return { status: 'conflict', current: answers.item(entry) };
  }

  const { revision } = keys.write('deadline', namespace, key, entry, expires, context.index);
  return { status: 'lives', expires, revision };
}

export function persist(command: KvPersist, { keys, context }: CommandEnv): KvResult {
  const [, namespace, key] = command;
  const entry = keys.find(namespace, key);
  if (entry === undefined) return MISSING;
  if (entry.expires === NEVER) return { status: 'lives', expires: null, revision: entry.revision };
  const { revision } = keys.write('deadline', namespace, key, entry, NEVER, context.index);
  return { status: 'lives', expires: null, revision };
}

const NO_OPTIONS: PutOptions = {};

// Keys are in the codec's order, so that they need no sorting when the result is encoded for the
// session.
export function stored(
  { revision }: Entry,
  previous: Extract<KvResult, { status: 'stored' }>['previous'],
): KvResult {
  return { status: 'stored', previous, revision };
}

function deadline(ttl: number | undefined, time: number): number {
  if (ttl === undefined) return NEVER;
  const expires = time + ttl;
  if (Number.isSafeInteger(expires)) return expires;
  throw new Refusal('BAD_COMMAND', 'ttl reaches beyond the last millisecond there is');
}

function canChangeExpiry(from: number, to: number, when: KvExpireWhen): boolean {
  switch (when) {
    case 'unset':
      return from === NEVER;
    case 'set':
      return from !== NEVER;
    case 'later':
      return to > from;
    case 'earlier':
      return to < from;
  }
}

function findPlain({ keys }: CommandEnv, namespace: string, key: string): Entry | undefined {
  const entry = keys.find(namespace, key);
  if (entry !== undefined) assertType(entry, 'value');
  return entry;
}

/** Replaces the value, and keeps the expiry. */
function replace(
  { keys, context }: CommandEnv,
  namespace: string,
  key: string,
  content: Content,
  old: Entry | undefined,
): Entry {
  return keys.write('put', namespace, key, content, old?.expires ?? NEVER, context.index);
}

/** The value as a text or as bytes; a number becomes its decimal text. */
function asString(content: Content): Content {
  if (isString(content)) return content;
  const value = plainValue(content);
  if (typeof value === 'number') return contentOf(String(value));
  throw new Refusal('WRONG_TYPE', 'only a text, bytes or a number can be appended to');
}
