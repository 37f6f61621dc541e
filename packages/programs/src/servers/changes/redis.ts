/** Reads changes from all databases of a Redis server, by comparing all keys. */
import { isDeepStrictEqual } from 'node:util';
import { UserMistake } from '../../../../../sim/src/index.ts';
import type { Console } from '../console.ts';
import { isBullKey, jobChanges } from './bull.ts';
import { type ChangeReader, patternOf, type Reading, type Row, type RowChange } from './changes.ts';

const DUMP = `
local reads = {
  string = {'GET'}, hash = {'HGETALL'}, set = {'SMEMBERS'}, list = {'LRANGE', 0, -1},
  zset = {'ZRANGE', 0, -1, 'WITHSCORES'}, stream = {'XRANGE', '-', '+'},
}
local all = {}
for number in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  redis.call('SELECT', number)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local type = redis.call('TYPE', key).ok
    local read = reads[type] or {'DUMP'}
    local value = redis.call(read[1], key, unpack(read, 2))
    local expiry = redis.call('PEXPIRETIME', key)
    all[#all + 1] = cjson.encode({number, key, type, expiry, value, redis.call('DUMP', key)})
  end
end
local time = redis.call('TIME')
local millis = string.format('%s%03d', time[1], time[2] / 1000)
return '[' .. millis .. ',[' .. table.concat(all, ',') .. ']]'`;

const RESTORE = `
for _, one in ipairs(cjson.decode(ARGV[1])) do
  redis.call('SELECT', one[1])
  if one[3] then redis.call('RESTORE', one[2], one[3], one[4], 'REPLACE')
  else redis.call('DEL', one[2]) end
end
return 'OK'`;

/** Keys and values may be binary, so each character of these strings stands for one byte. */
type Key = readonly [
  database: string,
  key: string,
  type: string,
  expiry: number,
  value: unknown,
  serialized: string,
];

interface Dump {
  readonly time: number;
  readonly keys: ReadonlyMap<string, Key>;
}

const decoded = (bytes: string): string => String(Buffer.from(bytes, 'latin1'));

export class RedisChanges implements ChangeReader {
  readonly #console: Console;
  #password: string | undefined;
  #earlier: Dump = { time: 0, keys: new Map() };
  #later = this.#earlier;

  constructor(open: () => Console, password: string | undefined) {
    this.#console = open();
    this.#password = password;
  }

  *begin(): Reading<void> {
    this.#earlier = yield* this.#dump();
  }

  *end(): Reading<readonly RowChange[]> {
    this.#later = yield* this.#dump();
    const { time, keys } = this.#later;
    const read = (id: string): unknown => (keys.get(id) ?? this.#earlier.keys.get(id))?.[4];
    return this.#pairs().flatMap(([before, after]) => {
      const [database, key, type, expiry] = (after ?? before)!;
      const hasExpired = after === undefined && expiry >= 0 && expiry <= time;
      if (hasExpired || isDeepStrictEqual(before?.[4], after?.[4])) return [];
      const change = {
        table: patternOf(decoded(key)),
        ...(key.includes('/') && { key: decoded(key) }),
        before: before === undefined ? null : rowOf(before),
        after: after === undefined ? null : rowOf(after),
        ids: {},
        expires: expiry >= 0,
      };
      if (!isBullKey(key, (other) => read(`${database} ${other}`))) return change;
      return type === 'hash' ? jobChanges(change) : [];
    });
  }

  /** Each key that expires also gets back the time that it had left. */
  *undo(): Reading<boolean> {
    const keys = this.#pairs().flatMap(([before, after]) => {
      if (before === undefined) return [after!.slice(0, 2)];
      const [database, key, , expiry, , serialized] = before;
      if (expiry < 0 && isDeepStrictEqual(before, after)) return [];
      const left = expiry < 0 ? 0 : Math.max(1, expiry - this.#earlier.time);
      return [[database, key, String(left), serialized]];
    });
    yield* this.#command('EVAL', RESTORE, '0', JSON.stringify(keys));
    return true;
  }

  #pairs(): (readonly [before: Key | undefined, after: Key | undefined])[] {
    const [earlier, later] = [this.#earlier.keys, this.#later.keys];
    const ids = new Set([...later.keys(), ...earlier.keys()]);
    return [...ids].map((id) => [earlier.get(id), later.get(id)]);
  }

  *#dump(): Reading<Dump> {
    if (this.#password !== undefined)
      yield* this.#command('AUTH', Buffer.from(this.#password).toString('latin1'));
    this.#password = undefined;
    const [time, keys] = JSON.parse(yield* this.#command('EVAL', DUMP, '0')) as [number, Key[]];
    return { time, keys: new Map(keys.map((key) => [`${key[0]} ${key[1]}`, key])) };
  }

  *#command(...words: readonly string[]): Reading<string> {
    const console = this.#console;
    const { replies } = console;
    const parts = words.map((word) => `$${word.length}\r\n${word}\r\n`);
    console.send(Buffer.from(`*${words.length}\r\n${parts.join('')}`, 'latin1'));

    yield () => console.isClosed || replies.peek(replies.length)!.includes('\n');
    const line = replies.takeLine() ?? '-it has closed the connection';
    if (line.startsWith('-'))
      throw new UserMistake(`the keys of Redis cannot be read: ${line.slice(1)}`);
    if (!line.startsWith('$')) return line;
    const length = Number(line.slice(1)) + 2;
    yield () => replies.length >= length;
    return replies.take(length)!.toString('latin1');
  }
}

/** Redis keeps numbers as text. */
const scalarOf = (text: unknown): unknown =>
  typeof text === 'string' && /^-?\d{1,15}(\.\d+)?$/.test(text) ? Number(text) : text;

function fieldsOf(list: readonly unknown[]): Row {
  const names = list.filter((_, at) => at % 2 === 0);
  return Object.fromEntries(names.map((name, at) => [name, scalarOf(list[2 * at + 1])])) as Row;
}

/** The column without a name is the key's whole value. */
function rowOf([, , type, , bytes]: Key): Row {
  const value: unknown = JSON.parse(decoded(JSON.stringify(bytes)));
  // Lua encodes an empty list as an object.
  const list = Array.isArray(value) ? (value as unknown[]) : [];
  if (type === 'hash' || type === 'zset') return { '': fieldsOf(list) };
  if (type === 'stream') return { '': list.map((entry) => fieldsOf((entry as unknown[][])[1]!)) };
  return { '': type === 'list' || type === 'set' ? list : scalarOf(value) };
}
