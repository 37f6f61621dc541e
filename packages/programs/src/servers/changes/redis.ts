/** Reads changes from all databases of a Redis server, by comparing all keys. */
import { isDeepStrictEqual } from 'node:util';
import { UserMistake } from '#simulator';
import type { Console } from '../console.ts';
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
    all[#all + 1] = cjson.encode({number, key, type, redis.call('PEXPIRETIME', key), value})
  end
end
local time = redis.call('TIME')
return '[' .. time[1] .. '999,[' .. table.concat(all, ',') .. ']]'`;

type Key = readonly [database: string, key: string, type: string, expiry: number, value: unknown];
type Dump = readonly [time: number, keys: readonly Key[]];

export class RedisChanges implements ChangeReader {
  readonly #console: Console;
  #password: string | undefined;
  #earlier: readonly Key[] = [];

  constructor(open: () => Console, password: string | undefined) {
    this.#console = open();
    this.#password = password;
  }

  *begin(): Reading<void> {
    [, this.#earlier] = yield* this.#dump();
  }

  *end(): Reading<readonly RowChange[]> {
    const [time, keys] = yield* this.#dump();
    const idOf = ([database, key]: Key): string => `${database} ${key}`;
    const gone = new Map(this.#earlier.map((key) => [idOf(key), key]));
    const changes: RowChange[] = [];
    const add = (before: Key | undefined, after: Key | undefined): void =>
      void changes.push({
        table: patternOf((before ?? after)![1]),
        before: before === undefined ? null : rowOf(before),
        after: after === undefined ? null : rowOf(after),
        ids: {},
      });
    for (const key of keys) {
      const before = gone.get(idOf(key));
      gone.delete(idOf(key));
      if (!isDeepStrictEqual(before?.[4], key[4])) add(before, key);
    }
    // Nobody has removed a key that has expired.
    for (const key of gone.values()) if (key[3] < 0 || key[3] > time) add(key, undefined);
    return changes;
  }

  *#dump(): Reading<Dump> {
    if (this.#password !== undefined) yield* this.#command('AUTH', this.#password);
    this.#password = undefined;
    return JSON.parse(yield* this.#command('EVAL', DUMP, '0')) as Dump;
  }

  *#command(...words: readonly string[]): Reading<string> {
    const console = this.#console;
    const { replies } = console;
    const parts = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
    console.send(Buffer.from(`*${words.length}\r\n${parts.join('')}`));

    yield () => console.isClosed || replies.peek(replies.length)!.includes('\n');
    const line = replies.takeLine() ?? '-it has closed the connection';
    if (line.startsWith('-'))
      throw new UserMistake(`the keys of Redis cannot be read: ${line.slice(1)}`);
    if (!line.startsWith('$')) return line;
    const length = Number(line.slice(1)) + 2;
    yield () => replies.length >= length;
    return String(replies.take(length));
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
function rowOf([, , type, , value]: Key): Row {
  // Lua encodes an empty list as an object.
  const list = Array.isArray(value) ? (value as unknown[]) : [];
  if (type === 'hash' || type === 'zset') return { '': fieldsOf(list) };
  if (type === 'stream') return { '': list.map((entry) => fieldsOf((entry as unknown[][])[1]!)) };
  return { '': type === 'list' || type === 'set' ? list : scalarOf(value) };
}
