/** Proves: `redis()` is Redis in virtual time, and loses what its settings allow, and no more. */
import { describe, expect, test } from 'vitest';
import { hasServer } from './installed.ts';
import { REDIS, Scripts } from './scripts.ts';

const scripts = new Scripts();

describe.skipIf(!hasServer('redis'))('Redis', () => {
  test('has scripts, blocking commands, streams, channels and expiry; a seed repeats every byte', async () => {
    scripts.write(
      'fill.js',
      `${REDIS} const db = open(); await db.set('filled', 'yes'); await db.quit();`,
    );
    const play = await scripts.load(
      "db: redis({ setup: program('./fill.js') })",
      `${REDIS}
      async function script() {
        const [a, b] = [open(), open()];
        const found = { filled: await a.get('filled'), heard: [] };
        found.script = await a.eval("return redis.call('incrby', KEYS[1], 5)", 1, 'n');
        const popped = b.blpop('list', 0);
        await a.set('brief', 1, 'EX', 10);
        await sleep(9900);
        found.expiry = [await a.exists('brief'), await a.rpush('list', 'x'), await popped];
        found.timeout = await b.blpop('list', 0.2);
        found.expired = await a.exists('brief');
        found.isOnTime = Math.abs(parseInt(await a.xadd('stream', '*', 'a', 1)) - Date.now()) < 50;
        await b.on('message', (_, text) => found.heard.push(text)).subscribe('news');
        await a.publish('news', 'hello');
        await a.bgsave();
        await sleep(500);
        found.saved = /rdb_last_bgsave_status:ok/.test(await a.info('everything'));
        await a.sadd('set', Array.from({ length: 1000 }, (_, n) => 'member' + n));
        found.random = String(await a.spop('set', 3));
        return found;
      }`,
    );
    const first = play();
    expect(first.found).toEqual({
      filled: 'yes',
      script: 5,
      expiry: [1, 1, ['list', 'x']],
      timeout: null,
      expired: 0,
      isOnTime: true,
      heard: ['hello'],
      saved: true,
      random: expect.stringMatching(/^member/),
    });
    expect(first.unrepeatable).toBeUndefined();
    expect(play([], 2).found.random).not.toBe(first.found.random);
    expect(play().hash).toBe(first.hash);
  });

  test('keeps a write through each fault as far as its persistence promises', async () => {
    const play = await scripts.load(
      `db: redis(),
      lazy: redis({ settings: { appendonly: true, appendfsync: 'no' } }),
      safe: redis({ settings: { appendonly: true, appendfsync: 'always' } })`,
      `${REDIS}
      async function script() {
        const hosts = ['db', 'lazy', 'safe'];
        for (const host of hosts) await open({ host }).set('key', host);
        await until(2800);
        return (await Promise.all(hosts.map((host) => open({ host }).get('key')))).filter(Boolean);
      }`,
    );
    const crash = (disk) => [{ at: '500ms', crash: 'all', disk, restart: '100ms' }];
    expect(play(crash('dropped')).found).toEqual(['safe']);
    expect(play(crash('kept')).found).toEqual(['lazy', 'safe']);
    expect(play([{ at: '500ms', own: 'SIGTERM', for: '500ms' }]).found).toEqual([
      'db',
      'lazy',
      'safe',
    ]);
  });

  test('a power loss takes all writes that were not flushed, and a torn one the latest of them', async () => {
    const play = await scripts.load(
      "db: redis({ settings: { appendonly: true, appendfsync: 'no' } })",
      `${REDIS}
      async function script() {
        const db = open();
        for (let at = 0; at < 20; at += 1) await db.rpush('list', String(at).padEnd(600));
        await until(1500);
        return (await open().lrange('list', 0, -1)).map(Number);
      }`,
    );
    const left = (disk) => play([{ at: '1s', crash: 'db-1', disk, restart: '100ms' }]).found;
    const all = Array.from({ length: 20 }, (_, at) => at);
    expect(left('kept')).toEqual(all);
    expect(left('dropped')).toEqual([]);
    const torn = left('torn');
    expect(torn).toEqual(all.slice(0, torn.length));
    expect(torn.length).toSatisfy((length) => length > 0 && length < all.length);
  });

  test('a failover loses what the replica lacks, and a cut hides whether a write was applied', async () => {
    const play = await scripts.load(
      'db: redis({ replica: true })',
      `${REDIS}
      async function script() {
        const db = open();
        await until(1200);
        await db.rpush('list', 'copied');
        await until(1500);
        const outcome = await db.rpush('list', 'late').catch(() => 'unknown');
        await until(2500);
        await open().rpush('list', 'new');
        await sleep(2000);
        return [outcome, ...(await Promise.all(['db', 'db-replica'].map(async (host) => String(await open({ host }).lrange('list', 0, -1)))))];
      }`,
    );
    const failedOver = play([{ at: '1400ms', failover: 'db-1', lag: '300ms' }]);
    expect(failedOver.found).toEqual([2, 'copied,new', 'copied,new']);
    expect(failedOver.unrepeatable).toBeUndefined();
    expect(play([{ at: '1400ms', 'commit-cut': 'before' }]).found).toEqual([
      'unknown',
      'copied,new',
      'copied,new',
    ]);
    expect(play([{ at: '1400ms', 'commit-cut': 'after' }]).found).toEqual([
      'unknown',
      'copied,late,new',
      'copied,late,new',
    ]);
  });
});
