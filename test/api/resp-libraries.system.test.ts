/**
 * Proves that popular Redis libraries work unmodified at every member. resp-killed.system.test.ts
 * also kills the leader.
 */
import { fileURLToPath } from 'node:url';
import KeyvRedis from '@keyv/redis';
import { RedisStore } from 'connect-redis';
import { Redis } from 'ioredis';
import Keyv from 'keyv';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient } from 'redis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ApiCluster } from '../tools/members.ts';
import { isMissing, run } from './redis-programs.ts';
import { PYTHON, Redlock } from './redis-users.ts';

let cluster: ApiCluster;

beforeAll(async () => {
  cluster = await ApiCluster.start('redis');
});
afterAll(() => cluster.stop());

async function lockAndRelease(client: Redis): Promise<void> {
  const locks = new Redlock([client], { retryCount: 0 });
  const lock = await locks.lock('resource', 20_000);
  await expect(locks.lock('resource', 20_000)).rejects.toThrow(/exceeded 0 attempts/i);
  await (await lock.extend(30_000)).unlock();
  await (await locks.lock('resource', 20_000)).unlock();
}

async function limit(storeClient: unknown, useRedisPackage: boolean): Promise<void> {
  const options = { storeClient, useRedisPackage, points: 3, duration: 60 };
  const limiter = new RateLimiterRedis({ ...options, keyPrefix: String(useRedisPackage) });
  await limiter.delete('user');
  expect((await limiter.consume('user', 2)).remainingPoints).toBe(1);
  const refused = await limiter.consume('user', 2).catch((refusal: unknown) => refusal);
  expect(refused).toMatchObject({ remainingPoints: 0, consumedPoints: 4 });
  expect((refused as { msBeforeNext: number }).msBeforeNext).toBeGreaterThan(50_000);
  await limiter.block('other', 30);
  expect((await limiter.get('other'))?.remainingPoints).toBe(0);
  await limiter.delete('other');
}

async function keepSession(store: RedisStore): Promise<void> {
  const cookie = { originalMaxAge: 60_000, expires: new Date(Date.now() + 60_000) };
  const session = { cookie, name: 'Ada' } as never;
  await store.set('one', session);
  await store.touch('one', session);
  expect(await store.get('one')).toMatchObject({ name: 'Ada' });
}

async function keepSessions(store: RedisStore): Promise<void> {
  await keepSession(store);
  expect(await store.all()).toHaveLength(1);
  await store.destroy('one');
  await keepSession(store);
  await store.clear();
  expect(await store.length()).toBe(0);
}

async function cache(keyv: Keyv): Promise<void> {
  await keyv.set('answer', { is: 42 }, 60_000);
  await keyv.set('other', [1]);
  expect(await keyv.get('answer')).toEqual({ is: 42 });
  expect(await keyv.delete('other')).toBe(true);
  await keyv.clear();
  expect(await keyv.get('answer')).toBeUndefined();
}

test('ioredis, redlock, rate-limiter-flexible, node-redis, connect-redis and Keyv work at every member', async () => {
  for (const { host, port, api } of cluster.members) {
    const redis = new Redis(port, host);
    await Promise.all(Array.from({ length: 50 }, (_, n) => redis.set(`k${n}`, n)));
    await lockAndRelease(redis);
    await limit(redis, false);
    redis.disconnect();
    const client = await createClient({ url: `redis://${api.address}` }).connect();
    await limit(client, true);
    await keepSessions(new RedisStore({ client }));
    await client.close();
    const keyv = new Keyv(new KeyvRedis(`redis://${api.address}`, { namespace: 'cache' }));
    await cache(keyv);
    await keyv.disconnect();
  }
});

test.skipIf(isMissing(PYTHON, ['-c', 'import redis'], 'apt-get install -y python3-redis'))(
  'redis-py works with locks, scripts, scans and sentinels at every member',
  async () => {
    const program = fileURLToPath(new URL('./redis-py.py', import.meta.url));
    const ports = cluster.members.map(({ port }) => String(port));
    expect(await run(PYTHON, [program, ...ports])).toBe('fine\n');
  },
);
