/** Commands on plain values. */
import {
  append,
  expire,
  get,
  getMany,
  increment,
  type KvResult,
  type PutOptions,
  persist,
  put,
  remove,
  textLength,
} from '../../../../kv/src/index.ts';
import { arityFailure, failure, integerOf, optionsOf, SYNTAX } from '../codec/arguments.ts';
import { EXPIRY_UNITS, type ExpiryUnit, optionTime } from '../codec/expiry.ts';
import { keyOf } from '../codec/redis-key.ts';
import { bytesOfItem, bytesOfValue } from '../codec/redis-value.ts';
import { OK, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult, wrongType } from '../kv/results.ts';
import { type Plan, read, type ToReply, write } from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory } from './command.ts';
import { chunksOf, readTogether } from './keyspace.ts';
import { readModifyWrite } from './read-modify-write.ts';

const SET_OPTIONS = { NX: 0, XX: 0, GET: 0, KEEPTTL: 0, EX: 1, PX: 1, EXAT: 1, PXAT: 1 } as const;

const onKey = commandFactory({ group: 'string', keys: [1, 1, 1] });
const onKeys = commandFactory({ group: 'string', keys: [1, -1, 1] });

export const STRINGS: CommandTable = {
  get: onKey('read', 2, 'Returns the value of a key.', ([, key], { namespace }) =>
    read([get(namespace, keyOf(key!))], ([found]) => foundValue(found)),
  ),
  set: onKey('write', -3, 'Sets the value of a key: EX PX EXAT PXAT KEEPTTL NX XX GET.', planSet),
  setnx: onKey(
    'write',
    3,
    'Sets the value of a key if the key does not exist.',
    ([, key, value], session) =>
      putPlan(session, key!, value!, { ifAbsent: true, anyType: true }, ({ status }) =>
        status === 'stored' ? 1 : 0,
      ),
  ),
  setex: onKey(
    'write',
    4,
    'Sets a value that expires after a number of seconds.',
    (args, session) => planSetFor(args, session, 'EX', 'setex'),
  ),
  psetex: onKey(
    'write',
    4,
    'Sets a value that expires after a number of milliseconds.',
    (args, session) => planSetFor(args, session, 'PX', 'psetex'),
  ),
  getset: onKey('write', 3, 'Sets a value; returns the old one.', ([, key, value], session) =>
    putPlan(session, key!, value!, { previous: true }, previousOf),
  ),
  getdel: onKey('write', 2, 'Deletes a key; returns its value.', ([, key], { namespace }) =>
    write([remove(namespace, keyOf(key!), { valueOnly: true })], ([result]) => {
      const done = expectResult(result, 'deleted', 'missing');
      return done.status === 'missing' ? null : bytesOfItem(done.previous);
    }),
  ),
  getex: onKey(
    'write',
    -2,
    'Returns the value of a key and sets its expiry: EX PX EXAT PXAT PERSIST.',
    planGetex,
  ),
  mget: onKeys('read', -2, 'Returns the values of several keys.', (args, { namespace }) =>
    readTogether(
      chunksOf(args.slice(1).map(keyOf)).map((keys) => getMany(namespace, keys)),
      (results) => results.flatMap((one) => expectResult(one, 'items').items.map(bytesOfItem)),
    ),
  ),
  mset: commandFactory({ group: 'string', keys: [1, -1, 2] })(
    'write',
    -3,
    'Sets several keys at once.',
    planMset,
  ),
  incr: counter('Adds 1 to an integer.', () => 1n),
  decr: counter('Subtracts 1 from an integer.', () => -1n),
  incrby: counter('Adds to an integer.', (by) => integerOf(by)),
  decrby: counter('Subtracts from an integer.', (by) => {
    const integer = integerOf(by);
    if (integer === -(2n ** 63n)) throw failure('ERR decrement would overflow');
    return -integer;
  }),
  append: onKey(
    'write',
    3,
    'Appends to a value; returns the new length.',
    ([, key, tail], { namespace }) =>
      write(
        [append(namespace, keyOf(key!), tail!)],
        ([result]) => expectResult(result, 'appended').length,
      ),
  ),
  strlen: onKey('read', 2, 'Returns the length of a value in bytes.', ([, key], { namespace }) =>
    planStrlen(namespace, keyOf(key!)),
  ),
};

function planStrlen(namespace: string, key: string): Plan {
  const toLength: ToReply = ([result]) =>
    result?.status === 'counted' ? result.count : (foundValue(result)?.length ?? 0);
  return { ...read([get(namespace, key)], toLength), queries: [textLength(namespace, key)] };
}

function planGetex(args: Arguments, session: RedisSession): Plan {
  const { namespace } = session;
  const key = keyOf(args[1]!);
  const options = optionsOf(args, 2, { EX: 1, PX: 1, EXAT: 1, PXAT: 1, PERSIST: 0 });
  if (options.size > 1) throw failure(SYNTAX);
  if (options.size === 0) return read([get(namespace, key)], ([found]) => foundValue(found));

  const unit = EXPIRY_UNITS.find((one) => options.has(one));
  return readModifyWrite(session, key, (execute) => {
    const value = foundValue(execute(get(namespace, key)));
    if (value === null) return null;
    if (unit === undefined) execute(persist(namespace, key));
    else execute(expire(namespace, key, optionTime(options.get(unit)!, unit, 'getex')));
    return value;
  });
}

function foundValue(result: KvResult | undefined): Uint8Array | null {
  const found = expectResult(result, 'found', 'missing');
  return found.status === 'missing' ? null : bytesOfValue(found.item.value);
}

type Stored = Extract<KvResult, { status: 'stored' | 'conflict' }>;

function putPlan(
  { namespace }: RedisSession,
  key: Buffer,
  value: Buffer,
  options: PutOptions,
  toReply: (result: Stored) => Reply,
): Plan {
  return write([put(namespace, keyOf(key), value, options)], ([result]) =>
    toReply(expectResult(result, 'stored', 'conflict')),
  );
}

/** The previous value, or the current one if a condition failed. */
function previousOf(result: Stored): Reply {
  const item = result.status === 'stored' ? result.previous : result.current;
  if (item?.type !== undefined) throw wrongType();
  return bytesOfItem(item);
}

function planSet(args: Arguments, session: RedisSession): Plan {
  const options = optionsOf(args, 3, SET_OPTIONS);
  const units = EXPIRY_UNITS.filter((unit) => options.has(unit));
  const expiries = units.length + Number(options.has('KEEPTTL'));
  if (expiries > 1 || (options.has('NX') && options.has('XX'))) throw failure(SYNTAX);

  const [unit] = units;
  const isGet = options.has('GET');
  const putOptions: PutOptions = {
    ...(isGet ? { previous: true } : { anyType: true }),
    ...(options.has('NX') && { ifAbsent: true }),
    ...(options.has('XX') && { ifPresent: true }),
    ...(options.has('KEEPTTL') && { keepTtl: true }),
    ...(unit !== undefined && { ttl: optionTime(options.get(unit)!, unit, 'set') }),
  };
  return putPlan(session, args[1]!, args[2]!, putOptions, (result) => {
    if (isGet) return previousOf(result);
    return result.status === 'stored' ? OK : null;
  });
}

function planSetFor(
  [, key, time, value]: Arguments,
  session: RedisSession,
  unit: ExpiryUnit,
  name: string,
): Plan {
  const ttl = optionTime(time!, unit, name);
  return putPlan(session, key!, value!, { ttl, anyType: true }, () => OK);
}

function planMset(args: Arguments, { namespace }: RedisSession): Plan {
  if (args.length % 2 === 0) throw arityFailure('mset');
  const puts = [];
  for (let at = 1; at < args.length; at += 2) {
    puts.push(put(namespace, keyOf(args[at]!), args[at + 1]!, { anyType: true }));
  }
  return write(puts, (results) => {
    for (const result of results) expectResult(result, 'stored');
    return OK;
  });
}

function counter(
  summary: string,
  byOf: (argument: Buffer | undefined) => bigint,
): CommandTable[string] {
  return onKey('write', byOf.length === 0 ? 2 : 3, summary, ([, key, by], { namespace }) =>
    write([increment(namespace, keyOf(key!), String(byOf(by)))], ([result]) =>
      BigInt(expectResult(result, 'incremented').value),
    ),
  );
}
