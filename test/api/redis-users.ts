/**
 * Typical workloads of Redis client libraries, with invariants that must hold whatever happens to
 * members. The libraries are unmodified, and use all members as sentinels.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import KeyvRedis from '@keyv/redis';
import { RedisStore } from 'connect-redis';
import { Redis } from 'ioredis';
import Keyv from 'keyv';
import { RateLimiterRedis, RateLimiterRes } from 'rate-limiter-flexible';
import { createSentinel } from 'redis';
import { waitFor } from '../tools/until.ts';

const require = createRequire(import.meta.url);
/** This package has no type declarations. */
export const Redlock = require('redlock') as new (
  clients: readonly Redis[],
  options?: {
    readonly retryCount?: number;
    readonly retryDelay?: number;
    readonly retryJitter?: number;
  },
) => { lock(resource: string, ttl: number): Promise<RedisLock> };
export interface RedisLock {
  readonly value: string;
  extend(ttl: number): Promise<RedisLock>;
  unlock(): Promise<void>;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface RedisUser {
  readonly name: string;
  /** Rejects with what the library reported. */
  turn(): Promise<void>;
  end(): unknown;
}

/** Counts the increments of one counter. */
export class Tally {
  #done = 0;
  #reported = 0;

  async count<T>(step: () => Promise<T>): Promise<T> {
    try {
      const result = await step();
      this.#done += 1;
      return result;
    } catch (error) {
      this.#reported += 1;
      throw error;
    }
  }

  /** Adds the counts of another client. */
  add(done: number, reported: number): void {
    this.#done += done;
    this.#reported += reported;
  }

  /** Describes an unreported lost or duplicated increment. Returns null if there is none. */
  check(total: number): string | null {
    const most = this.#done + this.#reported;
    if (total >= this.#done && total <= most) return null;
    return `${total} instead of ${this.#done} to ${most}`;
  }
}

/** A value with a single writer, and the values that it may currently hold. */
class Register {
  #known: unknown[] = [undefined];

  async write(value: unknown, step: () => Promise<unknown>): Promise<void> {
    try {
      await step();
      this.#known = [value];
    } catch (error) {
      this.#known.push(value);
      throw error;
    }
  }

  expect(value: unknown): void {
    if (this.#known.includes(value ?? undefined)) return;
    throw new Wrong(`${value} instead of ${this.#known.join(' or ')}`);
  }
}

/** An impossible answer, as opposed to an error reported by a library. */
export class Wrong extends Error {}

/**
 * Fails in-flight commands when a connection ends. By default the library resends them, which would
 * apply increments twice.
 */
export function ioredis(members: readonly Address[]): Redis {
  const redis = new Redis({
    sentinels: [...members],
    name: 'mymaster',
    maxRetriesPerRequest: 0,
    retryStrategy: () => 50,
    sentinelRetryStrategy: () => 50,
  });
  return redis.on('error', () => {});
}

/** As above. */
async function nodeRedis(members: readonly Address[]) {
  const sentinelRootNodes = [...members];
  const client = createSentinel({ name: 'mymaster', sentinelRootNodes, maxCommandRediscovers: 0 });
  return await client.on('error', () => {}).connect();
}

/** State shared by all users of one cluster. */
export class Shared {
  readonly counts = new Map<string, Tally>();
  readonly consumed = new Set<number>();
  holders = 0;

  /** What the key must hold in the end. */
  tally(key: string): Tally {
    const tally = this.counts.get(key) ?? new Tally();
    this.counts.set(key, tally);
    return tally;
  }
}

const LOCK_MS = 8000;

/**
 * Creates one user per library, each with its own connections, which prefer the first of these
 * members.
 */
export async function usersAt(members: readonly Address[], shared: Shared): Promise<RedisUser[]> {
  const at = String(members[0]!.port);
  return [
    ioredisUser(ioredis(members), at, shared),
    nodeRedisUser(await nodeRedis(members), at, shared),
    redlockUser(ioredis(members), at, shared),
    limiterUser(ioredis(members), at, shared),
    sessionsUser(await nodeRedis(members), at),
    cacheUser(await nodeRedis(members), at),
  ];
}

function ioredisUser(redis: Redis, at: string, shared: Shared): RedisUser {
  const [one, other] = [`ioredis:${at}`, `ioredis:${at}:twin`];
  return {
    name: `ioredis at ${at}`,
    turn: async () => {
      const together = (): Promise<unknown> => redis.multi().incr(one).incr(other).exec();
      await shared.tally(one).count(() => shared.tally(other).count(together));
      const [left, right] = await redis.mget(one, other);
      if (left !== right) throw new Wrong(`half of a transaction: ${left} and ${right}`);
    },
    end: () => redis.disconnect(),
  };
}

type Sentinel = Awaited<ReturnType<typeof nodeRedis>>;

function nodeRedisUser(client: Sentinel, at: string, shared: Shared): RedisUser {
  const key = `node-redis:${at}`;
  const register = new Register();
  let n = 0;
  return {
    name: `node-redis at ${at}`,
    turn: async () => {
      await shared.tally(key).count(() => client.incr(key));
      const value = String(n++);
      await register.write(value, () => client.set(`${key}:value`, value, { EX: 1000 }));
      register.expect(await client.get(`${key}:value`));
    },
    end: () => client.destroy(),
  };
}

/** Does a read-modify-write that is only safe under the lock. */
function redlockUser(redis: Redis, at: string, shared: Shared): RedisUser {
  const locks = new Redlock([redis], { retryCount: -1, retryDelay: 30, retryJitter: 30 });
  const key = 'redlock:count';
  return {
    name: `redlock at ${at}`,
    turn: async () => {
      const lock = await locks.lock('redlock', LOCK_MS);
      shared.holders += 1;
      if (shared.holders > 1) throw new Wrong(`${shared.holders} hold one lock`);
      try {
        const before = Number(await redis.get(key));
        await shared.tally(key).count(() => redis.set(key, before + 1));
      } finally {
        shared.holders -= 1;
        await lock.unlock();
      }
    },
    end: () => redis.disconnect(),
  };
}

const POINTS = 100;

function limiterUser(redis: Redis, at: string, shared: Shared): RedisUser {
  const limiter = new RateLimiterRedis({ storeClient: redis, points: POINTS, duration: 3600 });
  const consume = async (): Promise<RateLimiterRes & { readonly isAllowed: boolean }> => {
    try {
      return Object.assign(await limiter.consume('user'), { isAllowed: true });
    } catch (refusal) {
      if (refusal instanceof RateLimiterRes) return Object.assign(refusal, { isAllowed: false });
      throw refusal;
    }
  };
  return {
    name: `rate-limiter-flexible at ${at}`,
    turn: async () => {
      const { consumedPoints, isAllowed } = await shared.tally('rlflx:user').count(consume);
      if (shared.consumed.has(consumedPoints) || isAllowed !== consumedPoints <= POINTS) {
        throw new Wrong(`point ${consumedPoints} was given twice, or beyond the limit`);
      }
      shared.consumed.add(consumedPoints);
    },
    end: () => redis.disconnect(),
  };
}

function sessionsUser(client: Sentinel, at: string): RedisUser {
  const store = new RedisStore({ client: client as never, prefix: `session:${at}:` });
  const register = new Register();
  const cookie = { originalMaxAge: 600_000 };
  let n = 0;
  const visits = async (): Promise<unknown> =>
    ((await store.get('one')) as { visits?: number } | undefined)?.visits;
  return {
    name: `connect-redis at ${at}`,
    turn: async () => {
      const session = { cookie, visits: ++n } as never;
      await register.write(n, () => store.set('one', session));
      await store.touch('one', session);
      register.expect(await visits());
      if (n % 5 > 0) return;
      await register.write(undefined, () => store.destroy('one'));
      register.expect(await visits());
    },
    end: () => client.destroy(),
  };
}

function cacheUser(client: Sentinel, at: string): RedisUser {
  const store = new KeyvRedis(client as never, { throwOnErrors: true });
  const keyv = new Keyv({ store, namespace: `cache:${at}` });
  // The client's errors arrive here too, and a call throws only if nothing listens.
  store.removeAllListeners('error');
  const register = new Register();
  let n = 0;
  return {
    name: `Keyv at ${at}`,
    turn: async () => {
      const value = ++n;
      await register.write(value, () => keyv.set('answer', value, 600_000));
      register.expect(await keyv.get('answer'));
      if (n % 5 > 0) return;
      await register.write(undefined, () => keyv.delete('answer'));
      register.expect(await keyv.get('answer'));
    },
    end: () => client.destroy(),
  };
}

/** The `python3` on the PATH may lack Debian's packages. */
export const PYTHON = '/usr/bin/python3';

/** Runs in a separate process. */
export function redisPyUser(members: readonly Address[], shared: Shared): RedisUser {
  const program = fileURLToPath(new URL('./redis-py-user.py', import.meta.url));
  const ports = members.map(({ port }) => String(port));
  const child = spawn(PYTHON, [program, ...ports], { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    name: `redis-py at ${ports[0]}`,
    turn: async () => {
      child.stdin.write('\n');
      const { value } = await waitFor('a turn of redis-py', lines.next());
      if (value !== 'done') throw new Error(value);
    },
    end: async () => {
      child.stdin.end();
      const { value } = await waitFor('the tallies of redis-py', lines.next());
      const tallies = JSON.parse(value!) as Record<string, [done: number, reported: number]>;
      for (const [key, counted] of Object.entries(tallies)) shared.tally(key).add(...counted);
      await waitFor('the end of redis-py', exited);
    },
  };
}
