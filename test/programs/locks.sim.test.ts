/**
 * The promises of locks, elections and watches in docs/key-value/locks.md, with the real client and
 * three whole members in virtual time: order and cost of waiting, dead waiters, and outages of any
 * length.
 */
import { describe, expect, test } from 'vitest';
import { play } from './services.ts';

const MEMBERS = ['store-1', 'store-2', 'store-3'];
const FILES = {
  ...Object.fromEntries(MEMBERS.map((name) => [name, 'redis-member.ts'])),
  client: 'given-client.ts',
};

/** Runs `story` on the client's machine, once the cluster has a leader, and returns its result. */
async function runClient(story) {
  let world;
  let ended;
  /** Cuts these members off from all others. Returns a function that heals it. */
  const cut = (ids) => {
    const links = ids.flatMap((id) =>
      [1, 2, 3].flatMap((other) => [
        [id, other],
        [other, id],
      ]),
    );
    const heals = links.map(([from, to]) => world.network.block(from, to, undefined));
    return () => heals.map((heal) => heal());
  };
  const given = async ({ connect, sleep, now }) => {
    const client = (options = {}) =>
      connect({ endpoints: MEMBERS.map((name) => `${name}:7001`), ...options });
    const outage = async (ms) => {
      const heal = cut([1, 2, 3]);
      await sleep(ms);
      heal();
    };
    /** Drops the answers to requests, which still arrive. */
    const deafen = async (ms) => {
      const heals = [1, 2, 3].map((id) => world.network.block(id, 4, undefined));
      await sleep(ms);
      for (const heal of heals) heal();
    };
    const delayAnswers = (ms) => {
      const latency = { distribution: 'uniform', minimum: ms * 1000, mean: ms * 1000 };
      for (const id of [1, 2, 3]) world.network.tune(id, 4, { latency, asymmetry: 1_000_000 });
    };
    /** Drops all further requests. Answers still arrive. */
    const mute = () => [1, 2, 3].map((id) => world.network.block(4, id, undefined));
    await sleep(1000);
    await (await client()).kv().put('ready', true);
    const faults = { cut, outage, deafen, delayAnswers, mute };
    [ended] = await Promise.allSettled([story({ client, sleep, now, ...faults })]);
  };
  await play(FILES, {
    given,
    during: (one) => {
      world = one;
    },
  });
  if (ended.status === 'rejected') throw ended.reason;
  return ended.value;
}

const codeOf = (promise) =>
  promise.then(
    () => 'none',
    (error) => error.code,
  );

describe('waiters', () => {
  test('100 of them are served in order, in at most 600 entries with their sessions', async () => {
    const { order, entries } = await runClient(async ({ client, sleep }) => {
      const holder = await client();
      const first = await holder.lock('turn', { ttl: 60_000 });
      const before = (await holder.status()).commitIndex;
      const order = [];
      const turns = [];
      for (let at = 0; at < 100; at += 1) {
        const turn = (await client()).lock('turn', { timeout: 60_000 });
        turns.push(turn.then((lock) => order.push(at) && lock.release()));
        await sleep(30);
      }
      await first.release();
      await Promise.all(turns);
      return { order, entries: (await holder.status()).commitIndex - before };
    });
    expect(order).toEqual([...Array(100).keys()]);
    expect(entries).toBeLessThanOrEqual(600);
  });

  test('calls of one client keep their order, and a holder that asks again goes last', async () => {
    const order = await runClient(async ({ client, sleep }) => {
      const one = await client();
      const order = [];
      const turn = (name) => one.lock('turn').then((lock) => order.push(name) && lock.release());
      const first = await one.lock('turn');
      const turns = [...'abcdefgh'].map(turn);
      await sleep(500);
      await first.release();
      await Promise.all([turn('again'), ...turns]);
      return order;
    });
    expect(order).toEqual([...'abcdefgh', 'again']);
  });

  test.each([
    ['dies', 3000, ({ waiter }) => waiter.close({ within: 0 })],
    ['closes its client', 200, ({ waiter }) => waiter.close()],
    ['aborts', 200, ({ abort }) => abort.abort()],
    ['runs out of time', 200, ({ sleep }) => sleep(2000)],
  ])('one that %s holds up the next for at most %i ms', async (how, limit, leave) => {
    const { waited, left } = await runClient(async ({ client, sleep, now }) => {
      const [holder, waiter, next] = [await client(), await client(), await client()];
      const first = await holder.lock('turn');
      const abort = new AbortController();
      const gone = codeOf(waiter.lock('turn', { ttl: 3000, timeout: 2000, signal: abort.signal }));
      await sleep(200);
      const second = next.lock('turn');
      await sleep(200);
      const [place] = (await holder.kv('$waiters').scan('')).items.slice(-1);
      await leave({ waiter, abort, sleep });
      await gone;
      // A process that dies leaves its key behind.
      if (how === 'dies') await holder.kv('$waiters').put(place.key, place.value, { ttl: 2800 });
      await first.release();
      const releasedAt = now();
      await second;
      return { waited: now() - releasedAt, left: await holder.kv('$waiters').count() };
    });
    expect(waited).toBeLessThan(limit);
    expect(waited > 2000).toBe(how === 'dies');
    expect(left).toBe(0);
  });

  test('one whose queue entry was deleted gets its place back', async () => {
    const order = await runClient(async ({ client, sleep }) => {
      const [holder, one] = [await client(), await client()];
      const order = [];
      const turn = (name, ttl) =>
        one
          .lock('turn', { ttl, timeout: 60_000 })
          .then((lock) => order.push(name) && lock.release());
      const first = await holder.lock('turn');
      const turns = [turn('returned', 2000), turn('second', 15_000)];
      await sleep(200);
      const waiters = holder.kv('$waiters');
      await waiters.delete((await waiters.scan('')).items.at(-1).key);
      await sleep(1500);
      await first.release();
      await Promise.all(turns);
      return order;
    });
    expect(order).toEqual(['returned', 'second']);
  });

  test('locks whose names or namespaces share a prefix have separate queues', async () => {
    const codes = await runClient(async ({ client, sleep }) => {
      const one = await client();
      await one.lock('a');
      void codeOf(one.lock('a'));
      await sleep(200);
      const others = [['a/'], ['a', 'lock'], ['', 'locksa'], ['x'.repeat(4096)], ['a']];
      return Promise.all(
        others.map(([name, namespace = 'locks']) =>
          codeOf(one.lock(name, { namespace, timeout: 0 })),
        ),
      );
    });
    expect(codes).toEqual(['none', 'none', 'none', 'none', 'LOCK_HELD']);
  });
});

describe('outages', () => {
  test('a lock whose answer comes after its ttl is held when it is returned', async () => {
    const seen = await runClient(async ({ client, sleep, outage, deafen }) => {
      const [one, rival] = [await client(), await client()];
      // A lock's value is encoded when the request that takes it is sent.
      let onEncoded = () => {};
      const onRequestToTake = (action) => {
        onEncoded = () => {
          onEncoded = () => {};
          action();
        };
      };
      const value = {
        get host() {
          onEncoded();
          return 'one';
        },
      };
      const seen = [];
      for (const [name, delay] of Object.entries({ outage, deafen })) {
        const first = await rival.lock(name);
        const taking = one.lock(name, { ttl: 2000, timeout: 60_000, value });
        await sleep(300);
        const away = new Promise((over) => onRequestToTake(() => over(delay(8000))));
        void first.release().catch(() => {});
        const lock = await taking;
        const { isHeld } = lock;
        await away;
        await sleep(5000);
        seen.push([isHeld, lock.isHeld, await codeOf(rival.lock(name, { timeout: 0 }))]);
      }
      return seen;
    });
    expect(seen).toEqual(Array(2).fill([true, true, 'LOCK_HELD']));
  });

  test('a lock survives an outage of 6 s, whenever it begins', async () => {
    const areHeld = await runClient(async ({ client, sleep, outage }) => {
      const one = await client();
      const locks = [];
      for (let age = 0; age < 10; age += 1) {
        locks.push(await one.lock(`job ${age}`));
        await sleep(500);
      }
      await outage(6000);
      await sleep(20_000);
      return locks.map(({ isHeld }) => isHeld);
    });
    expect(areHeld).toEqual(Array(10).fill(true));
  });

  test('a holder is notified before its ttl expires', async () => {
    const { after, code } = await runClient(async ({ client, now, outage }) => {
      const one = await client();
      const began = now();
      const { signal } = await one.lock('job', { ttl: 4000 });
      let after = Infinity;
      signal.addEventListener('abort', () => {
        after = now() - began;
      });
      await outage(10_000);
      return { after, code: signal.reason?.code };
    });
    expect(code).toBe('LOCK_LOST');
    expect(after).toBeGreaterThan(3500);
    expect(after).toBeLessThan(4000);
  });

  test('a holder counts the ttl from its request for a renewal, not from a late answer', async () => {
    const heldFor = await runClient(async ({ client, sleep, now, delayAnswers, mute }) => {
      const { signal } = await (await client()).lock('job', { ttl: 3000 });
      // The renewal is sent after a third of the ttl.
      const renewedAt = now() + 1000;
      const lost = new Promise((resolve) => signal.addEventListener('abort', resolve));
      await sleep(900);
      delayAnswers(400);
      await sleep(200);
      mute();
      await lost;
      return now() - renewedAt;
    });
    // The lower bound shows that the answer has arrived.
    expect(heldFor).toBeGreaterThan(2500);
    expect(heldFor).toBeLessThan(3000);
  });

  async function throughLongOutage(exactlyOnce) {
    const seen = await runClient(async ({ client, sleep, outage }) => {
      const [holder, one] = [await client(), await client({ exactlyOnce })];
      await holder.elect('chair', 'old');
      const candidacy = one.elect('chair', 'new', { timeout: Infinity });
      const heard = { holders: [], keys: [] };
      const listen = async (events, list, show) => {
        for await (const event of events) list.push(...show(event));
      };
      const listening = Promise.all([
        listen(one.holders('chair'), heard.holders, (who) => (who === null ? [] : [who.value])),
        listen(one.kv().watch('after'), heard.keys, ({ items, item }) => items ?? [item]),
      ]);
      await sleep(500);
      const away = outage(90_000);
      await sleep(5000);
      const late = one.lock('begun meanwhile', { timeout: 3_600_000 });
      await away;
      const locks = await Promise.all([candidacy, late]);
      await holder.kv().put('after', 1);
      await sleep(5000);
      const areHeld = locks.map(({ isHeld }) => isHeld);
      await one.close();
      await listening;
      return { areHeld, holders: heard.holders, key: heard.keys.at(-1)?.key };
    });
    expect(seen).toEqual({ areHeld: [true, true], holders: ['old', 'new'], key: 'after' });
  }

  test('waits and watches last through 90 s', () => throughLongOutage(true));
  test('also for a client without a session', () => throughLongOutage(false));

  test('a wait ends at its own timeout', async () => {
    const ends = await runClient(async ({ client, sleep, now, outage }) => {
      const one = await client();
      await one.lock('held', { ttl: 600_000 });
      const timed = async (name, timeout) => {
        const began = now();
        return [await codeOf(one.lock(name, { timeout })), Math.floor((now() - began + 5) / 1000)];
      };
      const contended = timed('held', 25_000);
      await sleep(500);
      const away = outage(40_000);
      return (
        await Promise.all([contended, timed('free', 3000), timed('other', 30_000), away])
      ).slice(0, 3);
    });
    expect(ends).toEqual([
      ['LOCK_HELD', 25],
      ['TIMEOUT', 3],
      ['TIMEOUT', 30],
    ]);
  });

  test('a watch leaves a member that is cut off from the others', async () => {
    const heard = await runClient(async ({ client, sleep, cut }) => {
      const [one, writer] = [await client(), await client()];
      await one.kv().put('at the leader', 1);
      const heard = [];
      const listening = (async () => {
        for await (const { items, item } of one.kv().watch('news'))
          heard.push(...(items ?? [item]));
      })();
      await sleep(500);
      cut([(await one.status()).leader]);
      await writer.kv().put('news', 1, { timeout: 30_000 });
      await sleep(10_000);
      await one.close();
      await listening;
      return heard.map(({ key }) => key);
    });
    expect(heard).toEqual(['news']);
  });
});
