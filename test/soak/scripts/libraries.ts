/**
 * `npm run soak -- script-libraries`: installs libraries for locks and rate limits, runs each with
 * the real clock on a member and on a real Redis, and compares what they report and store.
 */
import { deepStrictEqual } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { withServers } from './servers.ts';

const PACKAGES = [
  'ioredis@5.11.1',
  'express-rate-limit@8.7.6',
  'rate-limit-redis@6.0.1',
  'redis-gcra@0.3.0',
  'redis-semaphore@5.8.0',
];

/** Durations are whole hours, and are rounded to them, so that the time of a call does not show. */
const USERS = `
import { Redis } from 'ioredis';
import { RedisStore } from 'rate-limit-redis';
import gcra from 'redis-gcra';
import { Mutex } from 'redis-semaphore';

const HOUR = 3_600_000;
const hours = (ms) => Math.round(ms / HOUR);

const users = {
  async 'redis-semaphore'(redis, note) {
    const options = { lockTimeout: 1000 * HOUR, refreshInterval: 0, acquireAttemptsLimit: 1 };
    const [first, second] = [new Mutex(redis, 'lock', options), new Mutex(redis, 'lock', options)];
    note(await first.tryAcquire(), await second.tryAcquire());
    const { identifier } = first;
    const heir = new Mutex(redis, 'lock', { ...options, identifier, acquiredExternally: true });
    note(await heir.tryAcquire(), hours(await redis.pttl('mutex:lock')));
    await first.release();
    note(await second.tryAcquire());
  },
  async 'redis-gcra'(redis, note) {
    const limiter = gcra({ redis, burst: 5, rate: 1, period: 1000 * HOUR });
    for (const cost of [1, 2, 3, 2, 1]) {
      const { limited, remaining, retryIn, resetIn } = await limiter.limit({ key: 'user', cost });
      note(limited, remaining, hours(retryIn), hours(resetIn));
    }
    note(hours(Number(await redis.get('user')) - Date.now()), hours(await redis.pttl('user')));
  },
  async 'rate-limit-redis'(redis, note) {
    const store = new RedisStore({ sendCommand: (...words) => redis.call(...words) });
    await store.init({ windowMs: 1000 * HOUR });
    for (const method of ['increment', 'increment', 'decrement', 'get', 'resetKey', 'increment']) {
      const { totalHits, resetTime } = (await store[method]('user')) ?? {};
      note(totalHits, hours(resetTime - Date.now()));
    }
  },
};

export async function outcomesAt(port) {
  const redis = new Redis(port, '127.0.0.1');
  const outcomes = {};
  try {
    for (const [name, use] of Object.entries(users))
      await use(redis, (...values) => (outcomes[name] ??= []).push(values.join(' ')));
  } finally {
    redis.disconnect();
  }
  return outcomes;
}`;

const folder = mkdtempSync(path.join(tmpdir(), 'script-libraries-'));
try {
  writeFileSync(path.join(folder, 'package.json'), '{ "private": true }');
  const install = ['install', '--no-audit', '--no-fund', '--ignore-scripts', ...PACKAGES];
  execFileSync('npm', install, { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  const file = path.join(folder, 'users.mjs');
  writeFileSync(file, USERS);
  const { outcomesAt } = (await import(pathToFileURL(file).href)) as {
    readonly outcomesAt: (port: number) => Promise<unknown>;
  };
  await withServers(async (ports) => {
    const [theirs, ours] = await Promise.all(ports.map(outcomesAt));
    deepStrictEqual(ours, theirs);
    console.log(ours);
  });
} finally {
  rmSync(folder, { recursive: true });
}
