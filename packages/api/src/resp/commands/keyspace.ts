/** Commands on keys of any type, and on databases. */
import {
  count,
  describe,
  exists,
  expire,
  flush,
  type KvDescribed,
  type KvExpireWhen,
  type KvQuery,
  type KvResult,
  MAX_LIST_LENGTH,
  persist,
  remove,
  removeMany,
} from '../../../../kv/src/index.ts';
import { excerpt, failure, SYNTAX, upperCase } from '../codec/arguments.ts';
import { type ExpiryUnit, timeLeft } from '../codec/expiry.ts';
import { keyOf } from '../codec/redis-key.ts';
import { Line, OK, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult } from '../kv/results.ts';
import { type Plan, read, type ToReply, write } from '../plan.ts';
import { DATABASES, namespaceOf, type RedisSession } from '../session.ts';
import { type CommandTable, commandFactory, type RedisCommand } from './command.ts';
import { TYPES } from './paging.ts';
import { readModifyWrite } from './read-modify-write.ts';

const onKey = commandFactory({ group: 'generic', keys: [1, 1, 1] });
const onDatabase = commandFactory({ group: 'server' });
const onKeys = commandFactory({ group: 'generic', keys: [1, -1, 1] });

export const KEYSPACE: CommandTable = {
  del: deleteCommand('Deletes keys; returns how many existed.'),
  unlink: deleteCommand('As DEL.'),
  exists: existsCommand('Returns how many of these keys exist; a key named twice counts twice.'),
  touch: existsCommand('As EXISTS.'),
  expire: expireCommand('EX', 'expire', 'Expires a key after a number of seconds: NX XX GT LT.'),
  pexpire: expireCommand(
    'PX',
    'pexpire',
    'Expires a key after a number of milliseconds: NX XX GT LT.',
  ),
  expireat: expireCommand(
    'EXAT',
    'expireat',
    'Expires a key at a Unix time in seconds: NX XX GT LT.',
  ),
  pexpireat: expireCommand(
    'PXAT',
    'pexpireat',
    'Expires a key at a Unix time in milliseconds: NX XX GT LT.',
  ),
  ttl: ttlCommand(
    'Returns the seconds until a key expires; -1: it never does; -2: there is no such key.',
    (ms) => Math.floor((ms + 500) / 1000),
  ),
  pttl: ttlCommand(
    'Returns the milliseconds until a key expires; -1: it never does; -2: there is no such key.',
    (ms) => ms,
  ),
  persist: onKey('write', 2, 'Removes the expiry of a key.', planPersist),
  type: onKey(
    'read',
    2,
    'Returns the type of a value: string, hyperloglog, MBbloom--, ring, none.',
    ([, key], { namespace }) =>
      read([describe(namespace, keyOf(key!))], ([result]) => {
        const found = expectResult(result, 'described', 'missing');
        return new Line(found.status === 'missing' ? 'none' : TYPES[found.type]);
      }),
  ),
  dbsize: onDatabase('read', 1, 'Returns the number of keys in the database.', (_, { namespace }) =>
    read([count(namespace)], ([result]) => expectResult(result, 'counted').count),
  ),
  flushdb: flushCommand('Deletes all keys of the database.', ({ namespace }) => [namespace]),
  flushall: flushCommand('Deletes all keys of all databases.', () =>
    Array.from({ length: DATABASES }, (_, database) => namespaceOf(database)),
  ),
};

function deleteCommand(summary: string): RedisCommand {
  return onKeys('write', -2, summary, (args, { namespace }) =>
    write(
      chunksOf(args.slice(1).map(keyOf)).map((keys) => removeMany(namespace, keys)),
      sumCounts,
    ),
  );
}

function existsCommand(summary: string): RedisCommand {
  return onKeys('read', -2, summary, (args, { namespace }) => {
    const chunks = chunksOf(args.slice(1).map(keyOf));
    return readTogether(
      chunks.map((keys) => exists(namespace, keys)),
      sumCounts,
    );
  });
}

function sumCounts(results: readonly KvResult[]): Reply {
  return results.reduce((sum, result) => sum + expectResult(result, 'counted').count, 0);
}

/** Splits keys into lists of a size that the state machine accepts. */
export function chunksOf(keys: readonly string[]): string[][] {
  const count = Math.ceil(keys.length / MAX_LIST_LENGTH);
  return Array.from({ length: count }, (_, at) =>
    keys.slice(at * MAX_LIST_LENGTH, (at + 1) * MAX_LIST_LENGTH),
  );
}

/** Plans queries that must see the same state. Several are sent as one log entry. */
export function readTogether(queries: readonly KvQuery[], toReply: ToReply): Plan {
  return queries.length === 1 ? read(queries, toReply) : write(queries, toReply);
}

function expireCommand(unit: ExpiryUnit, name: string, summary: string): RedisCommand {
  return onKey('write', -3, summary, (args, session) => {
    const { namespace } = session;
    const key = keyOf(args[1]!);
    const when = conditionOf(args);
    const left = timeLeft(args[2], unit, name);

    if (left <= 0 && when === undefined) {
      return write([remove(namespace, key)], ([result]) =>
        expectResult(result, 'deleted', 'missing').status === 'deleted' ? 1 : 0,
      );
    }
    if (left <= 0 || when === 'set and earlier') {
      return readModifyWrite(session, key, (execute) => {
        const found = expectResult(execute(describe(namespace, key)), 'described', 'missing');
        if (found.status === 'missing') return 0;
        const hasExpiry = found.expires !== null;
        if ((when === 'set' || when === 'set and earlier') && !hasExpiry) return 0;
        if (left > 0) {
          const done = execute(expire(namespace, key, left, 'earlier'));
          return expectResult(done, 'lives', 'conflict').status === 'lives' ? 1 : 0;
        }
        // A time in the past is earlier than every expiry.
        if (when === 'later' || (when === 'unset' && hasExpiry)) return 0;
        expectResult(execute(remove(namespace, key)), 'deleted');
        return 1;
      });
    }
    return write([expire(namespace, key, left, when)], ([result]) =>
      expectResult(result, 'lives', 'missing', 'conflict').status === 'lives' ? 1 : 0,
    );
  });
}

const CONDITIONS: Readonly<Record<string, KvExpireWhen>> = {
  NX: 'unset',
  XX: 'set',
  GT: 'later',
  LT: 'earlier',
};

function conditionOf(args: Arguments): KvExpireWhen | 'set and earlier' | undefined {
  const given = new Set(args.slice(3).map(upperCase));
  const unknown = args.slice(3).find((one) => !Object.hasOwn(CONDITIONS, upperCase(one)));
  if (unknown !== undefined) throw failure(`ERR Unsupported option ${excerpt(unknown)}`);
  if (given.has('NX') && given.size > 1) {
    throw failure('ERR NX and XX, GT or LT options at the same time are not compatible');
  }
  if (given.has('GT') && given.has('LT')) {
    throw failure('ERR GT and LT options at the same time are not compatible');
  }

  if (given.has('XX') && given.has('LT')) return 'set and earlier';
  // A key without an expiry counts as expiring last, so GT implies XX.
  if (given.has('GT')) return 'later';
  const [only] = given;
  return only === undefined ? undefined : CONDITIONS[only];
}

/** Defines TTL or PTTL. */
function ttlCommand(summary: string, convert: (ms: number) => number): RedisCommand {
  return onKey('read', 2, summary, ([, key], { namespace, server }) =>
    read([describe(namespace, keyOf(key!))], ([result], index) => {
      const found = expectResult(result, 'described', 'missing');
      if (found.status === 'missing') return -2;
      if (found.expires === null) return -1;
      // A command has the time of its entry or script. A query has that of the last entry, which
      // may be a second old.
      if (index === 0) return convert(found.remaining!);
      return convert(Math.max(0, found.expires - server.context.gateway.clusterTimeNow()));
    }),
  );
}

function planPersist([, key]: Arguments, { namespace }: RedisSession): Plan {
  const name = keyOf(key!);
  return write([describe(namespace, name), persist(namespace, name)], ([before, after]) => {
    expectResult(after, 'lives', 'missing');
    const had = expectResult(before, 'described', 'missing');
    return had.status === 'described' && (had as KvDescribed).expires !== null ? 1 : 0;
  });
}

function flushCommand(
  summary: string,
  namespacesOf: (session: RedisSession) => readonly string[],
): RedisCommand {
  return onDatabase('write', -1, summary, (args, session) => {
    const isKnown = args.length === 1 || ['ASYNC', 'SYNC'].includes(upperCase(args[1]));
    if (args.length > 2 || !isKnown) throw failure(SYNTAX);
    return write(namespacesOf(session).map(flush), (results) => {
      for (const result of results) expectResult(result, 'counted');
      return OK;
    });
  });
}
