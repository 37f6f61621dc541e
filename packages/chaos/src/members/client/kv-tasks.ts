/** The tasks that need the key-value store. */
import { around, pick, sizeAmong } from './draw.ts';
import type { KvConnection } from './targets.ts';
import { atOnce, check, type DrawTask, textOf } from './task.ts';

/** The default size of a scan's page. */
const PAGE = 1000;
/** The maximum number of watches that a member allows on one connection. */
const MAX_WATCHES = 1024;
/** How many bytes a key-value pair takes on the wire, not counting the value. */
const ITEM_BYTES = 80;
const SHORTEST_TTL = 3000;

/**
 * Scans keys. A page of results holds at most `PAGE` keys and at most 8 MiB. The sizes test both
 * limits: for example, eight values of 1 MB fit in one page, but nine do not.
 */
export const scans: DrawTask<KvConnection> = () => {
  const keys = sizeAmong([3, 8, 9], around(PAGE));
  const size = keys < 10 ? sizeAmong([10, 500], [50_000, 1_000_000]) : 10;
  const count = pick([1, 2, 6]);
  const bytes = keys * (size + ITEM_BYTES);
  return {
    title: `${count} scans of ${keys} values of ${size} bytes`,
    cost: { written: bytes, largest: size, read: count * bytes, messages: count, steps: 5 },
    async run({ connection: { kv } }) {
      const names = Array.from({ length: keys }, (_, at) => `scans/${at}`).sort();
      await Promise.all(names.map((key) => kv.put(key, textOf(size))));
      await atOnce(count, async () => {
        const found: string[] = [];
        for (let hasMore = true; hasMore;) {
          const { items, more } = await kv.scan('scans/', { after: found.at(-1) ?? '' });
          found.push(...items.map(({ key }) => key));
          hasMore = more;
        }
        check(
          found.join() === names.join(),
          `a scan returned ${found.length} keys, which differ from the keys that were written`,
        );
      });
    },
  };
};

/**
 * Watches changes. With the largest sizes the watches fall more than 16 MiB behind, which forces
 * them to read the keys again.
 */
export const watches: DrawTask<KvConnection> = () => {
  const count = sizeAmong([1, 3], [10, 40, 40, pick(around(MAX_WATCHES))]);
  const size = count > 40 ? 10 : sizeAmong([10, 1000], [50_000, 500_000]);
  const changes = pick([1, 3]);
  return {
    title: `${count} watches of ${changes} changes of ${size} bytes`,
    cost: {
      written: changes * size,
      largest: size,
      read: count * (changes + 1) * size,
      messages: count * (changes + 3),
      steps: changes + 4 + count / 100,
    },
    async run({ connection: { kv } }) {
      const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
      const writing = begun.then(async () => {
        for (let at = 1; at <= changes; at += 1) await kv.put('watched', textOf(size, at));
      });
      const watching = atOnce(count, async () => {
        let shown = 0;
        for await (const event of kv.watch('watched')) {
          begin();
          if (event.type === 'delete')
            throw new Error('a watch reported a deletion, although no key was deleted');
          const item = event.type === 'put' ? event.item : event.items[0];
          const next = Number.parseInt(`${item?.value ?? 0}`, 10);
          const isInOrder = event.type === 'put' ? next === shown + 1 : next >= shown;
          check(
            isInOrder,
            `a watch reported change ${next} after change ${shown}, which is out of order`,
          );
          if (next === changes) return;
          shown = next;
        }
        throw new Error('a watch ended although nobody had cancelled it');
      });
      await Promise.all([writing, watching]);
    },
  };
};

/**
 * Holds a lock during the round. The round's writes may delay the lock's renewals, so the ttl is
 * extended to cover that delay. Other traffic, such as reads, must not hold up renewals, so the ttl
 * has no allowance for it.
 */
export const lock: DrawTask<KvConnection> = () => ({
  title: 'a lock',
  cost: { steps: 3 },
  isBackground: true,
  async run({ connection: { client, kv }, writeDelay, ended, isFaultless }) {
    const ttl = Math.ceil(SHORTEST_TTL + 3 * writeDelay);
    const held = await client.lock(kv.namespace, { ttl });
    await ended;
    check(
      held.isHeld || !isFaultless,
      `a lock with a ttl of ${ttl} ms was lost, although there was no fault`,
    );
    await held.release();
  },
});

/** Uses commands whose results would be wrong if a retry were applied twice. */
export const dataTypes: DrawTask<KvConnection> = () => ({
  title: 'counters, sketches and a transaction',
  cost: { messages: 10, steps: 4 },
  async run({ connection: { kv } }) {
    const written = await Promise.all([
      kv.increment('count', 2),
      kv.append('text', 'abc'),
      kv.hllAdd('distinct', ['a', 'b']),
      kv.bloomAdd('filter', ['a']),
      kv.transact([['once', ['absent']]], [['put', 'once', 1]]).then(({ status }) => status),
    ]);
    const read = await Promise.all([
      kv.getMany(['text', 'once']).then((items) => items.map((item) => item?.value)),
      kv.hllCount('distinct'),
      kv.bloomHas('filter', ['a']),
    ]);
    const results = [...written, ...read, await kv.deleteMany(['count', 'text'])].join();
    check(
      results === '2,3,true,true,done,abc,1,2,true,2',
      `the commands returned wrong results: ${results}`,
    );
  },
});
