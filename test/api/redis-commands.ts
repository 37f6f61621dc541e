/** Random commands for a Redis server: the same for the same seed. */
import { createHash } from 'node:crypto';
import type { Stream } from '../../sim/src/index.ts';
import type { Argument } from './redis-peer.ts';

/** How far the replies of two servers may differ and still count as equal. */
export type Sameness = 'bytes' | 'seconds' | 'any order';

export interface DrawnCommand {
  readonly args: readonly Argument[];
  readonly sameness: Sameness;
}

const KEYS = ['a', 'b', 'c', 'é', Buffer.from([0xff, 0x00])];
const VALUES = [
  '',
  '0',
  '7',
  '-3',
  '007',
  ' 5',
  'text',
  'é',
  '1.5',
  'x'.repeat(200),
  '9223372036854775807',
  '-9223372036854775808',
  '9223372036854775808',
  Buffer.from([0xff, 0x0d, 0x0a, 0x00]),
];
const SCRIPTS = [
  'return redis.call("get", KEYS[1])',
  'return {KEYS[1], ARGV[1], #KEYS, {false, true, 3.9, "x"}, nil, 5}',
  'redis.call("set", KEYS[1], ARGV[1]) return redis.call("incr", KEYS[1])',
  'return redis.pcall("incrby", KEYS[1], ARGV[1])',
  'if redis.call("exists", KEYS[1]) == 1 then return 0 end redis.call("set", KEYS[1], ARGV[1], "PX", 100000) return 1',
  'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end',
  'redis.call("set", KEYS[1], 0, "EX", 100, "NX") return redis.call("incrby", KEYS[1], 3)',
  'redis.call("set", KEYS[1], 10 / 4) return redis.call("append", KEYS[1], tonumber("1766079412") * 1000)',
  'local n = 0 for i = 1, 5 do n = n + redis.call("append", KEYS[1], i) end return n',
  'return cjson.encode({ARGV[1], 1.5, {a = 1e15}})',
  'return cjson.decode(\'{"a":[1,null,"\\u00e9",{}]}\').a',
  'return redis.sha1hex(ARGV[1]) .. tostring(0.1) .. tostring(2 ^ 53)',
  'return ARGV[1] / 2',
  'redis.call("del", KEYS[1]) return redis.call("fly")',
  'return redis.call("get")',
  'local ok, problem = pcall(redis.call, "incr") return {tostring(ok), problem}',
  'return redis.call("multi")',
  'return {err = "CODE in words"}',
  'return redis.error_reply("WORD")',
  'return redis.status_reply(KEYS[1])',
  'error("on purpose")',
  'local t = nil\nreturn t.x',
  'x = 1',
  'return x',
  'return +',
  'return redis.call("dbsize") + redis.call("exists", KEYS[1], KEYS[1])',
  'redis.call("mset", KEYS[1], 1, "a", ARGV[1]) return redis.call("mget", "a", "b", KEYS[1])',
  'return bit.bxor(bit.lshift(1, 31), 5) .. bit.tohex(-1)',
  'return {string.find("lock:user:7", "(%w+):(%w+):(%d+)")}',
];
const PATTERNS = ['*', '?', '[a-c]', '[^a]', '\\a', 'a*', '', '*\\', 'h[12]', '??'];

/**
 * Draws commands that both servers support: valid ones, and an invalid one for each error message.
 */
export class CommandDraws {
  readonly #stream: Stream;
  /** On this server, scripts and sketches cannot be combined. */
  #isInTransaction = false;
  #lives = 0;
  /** Commands that should follow the last one drawn. */
  #following: DrawnCommand | null = null;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.#stream.below(from.length)]!;
  }

  below(n: number): number {
    return this.#stream.below(n);
  }

  #script(): Argument[] {
    const script = this.pick(SCRIPTS);
    const args = [1, this.#key(), this.#value()];
    const readOnly = this.#stream.below(8) === 0;
    if (this.#stream.below(4) > 0) return [readOnly ? 'EVAL_RO' : 'EVAL', script, ...args];
    return ['EVALSHA', createHash('sha1').update(script).digest('hex'), ...args];
  }

  next(): DrawnCommand {
    const following = this.#following;
    this.#following = null;
    if (following !== null) return following;
    const draw = this.#stream.below(100);
    if (draw < 8) return same(this.#transactional());
    if (draw < 12) return same(this.#wrong());
    if (draw < 16 && !this.#isInTransaction) return same(this.#script());
    if (draw < 20) return same(this.#sketch());
    if (draw < 24) return { args: [this.pick(['TTL', 'PTTL']), this.#key()], sameness: 'seconds' };
    if (draw < 27) return { args: ['KEYS', this.pick(PATTERNS)], sameness: 'any order' };
    if (draw < 45) return same(this.#keyspace());
    if (draw < 60) return same(this.#set());
    return same(this.#string());
  }

  /** Few enough that commands collide on keys. */
  #key(): Argument {
    return this.pick(KEYS);
  }

  #value(): Argument {
    return this.pick(VALUES);
  }

  #string(): Argument[] {
    const key = this.#key();
    switch (this.#stream.below(14)) {
      case 0:
        return ['GETDEL', key];
      case 1:
        return ['GETSET', key, this.#value()];
      case 2:
        return ['SETNX', key, this.#value()];
      case 3:
        return [
          this.pick(['SETEX', 'PSETEX']),
          key,
          this.pick([100_000, 0, -1, 'x']),
          this.#value(),
        ];
      case 4:
        return ['APPEND', key, this.#value()];
      case 5:
        return ['STRLEN', key];
      case 6:
        return this.#stream.below(2) === 0 && !this.#isInTransaction
          ? ['GETEX', key, ...this.pick([[], ['PERSIST'], ['EX', 100], ['PX', 0], ['EX']])]
          : ['MGET', key, this.#key(), 'nothing'];
      case 7:
        return ['MSET', key, this.#value(), this.#key(), this.#value()];
      case 8:
        return [this.pick(['INCR', 'decr']), key];
      case 9:
      case 10:
        return [this.pick(['INCRBY', 'DECRBY']), key, this.#value()];
      default:
        return ['GET', key];
    }
  }

  #set(): Argument[] {
    const args: Argument[] = ['SET', this.#key(), this.#value()];
    const options: Argument[][] = [
      ['NX'],
      ['xx'],
      ['GET'],
      ['KEEPTTL'],
      ['EX', this.pick([100, 1000, 0, 'x', -5])],
      ['PX', this.pick([100_000, 0])],
      ['PXAT', 4_000_000_000_000],
      ['EX'],
      ['FLY'],
    ];
    for (let left = this.#stream.below(4); left > 0; left -= 1) args.push(...this.pick(options));
    return args;
  }

  #keyspace(): Argument[] {
    const key = this.pick([...KEYS, 'h1']);
    switch (this.#stream.below(9)) {
      case 0:
        return [this.pick(['DEL', 'UNLINK']), key, this.#key()];
      case 1:
        return [this.pick(['EXISTS', 'TOUCH']), key, key, this.#key()];
      case 2:
        return ['EXPIRE', key, this.pick([100, 200, 'x'])];
      case 3:
        return ['PEXPIRE', key, this.#life(), this.pick(['NX', 'XX', 'GT', 'LT', 'FLY'])];
      case 4:
        return ['EXPIRE', key, this.pick([0, -1])];
      case 5:
        return ['PERSIST', key];
      case 6:
        return ['DBSIZE'];
      case 7:
        return ['SELECT', this.pick([0, 1, 1, 0, 16, -1, 'x'])];
      default:
        return this.#stream.below(8) === 0 ? ['FLUSHDB'] : ['TYPE', this.#key()];
    }
  }

  /**
   * Differs each time, since the order in which two equal deadlines expire depends on a
   * millisecond.
   */
  #life(): number {
    this.#lives = (this.#lives + 37) % 300;
    return 50_500 + 1000 * this.#lives;
  }

  #sketch(): Argument[] {
    const key = this.pick(['h1', 'h2', 'text']);
    const elements = [this.#stream.below(30), this.#stream.below(30)];
    const all = [
      ['PFADD', key, ...elements],
      ['PFADD', key],
      ['PFCOUNT', key, 'h2'],
      ['PFMERGE', 'h2', key],
      // A key of another type, for the other commands to meet; it is not used otherwise.
      ['SET', 'text', 'abc'],
    ];
    return this.pick(all);
  }

  #transactional(): Argument[] {
    if (this.#stream.below(4) === 0) {
      // Watch only existing keys: an absent key that is created and deleted is a documented
      // difference.
      this.#following = same(['WATCH', 'w']);
      return ['SET', 'w', '0'];
    }
    const all = [['MULTI'], ['MULTI'], ['EXEC'], ['EXEC'], ['DISCARD'], ['UNWATCH'], ['INCR', 'w']];
    const drawn = this.pick(all);
    if (drawn[0] === 'MULTI') this.#isInTransaction = true;
    else if (drawn[0] === 'EXEC' || drawn[0] === 'DISCARD') this.#isInTransaction = false;
    return drawn;
  }

  #wrong(): Argument[] {
    const key = this.#key();
    const all: Argument[][] = [
      ['FLY', key, 'x'.repeat(100), 'y'.repeat(100)],
      ['fly\r\nhigh'],
      ['GET'],
      ['GET', key, key],
      ['MSET', key],
      ['SET', key],
      ['PING'],
      ['PING', key],
      ['PING', key, key],
      ['ECHO', this.#value()],
      ['EXPIRE', key],
    ];
    return this.pick(all);
  }
}

const same = (args: readonly Argument[]): DrawnCommand => ({ args, sameness: 'bytes' });
