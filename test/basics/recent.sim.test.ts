import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PackedMap, Recent, SizedMap } from '../../packages/basics/src/index.ts';

test('an item that grows counts with its new size', () => {
  const recent = new Recent(() => new SizedMap<number>(500, (_, size) => size));
  for (let i = 0; i < 40; i += 1) recent.set(`${i}`, 10);
  for (let i = 0; i < 40; i += 1) recent.replace(`${i}`, 400);
  const kept = Array.from({ length: 40 }, (_, i) => recent.get(`${i}`) ?? 0);
  expect(kept.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(1000);
});

test('items that are used once rarely evict those that are reused', () => {
  const recent = new Recent(() => new SizedMap<string>(500, () => 10));
  const used = Array.from({ length: 30 }, (_, i) => `used ${i}`);
  for (const key of used) recent.add(key, key);
  let missed = 0;
  for (let i = 0; i < 10_000; i += 1) {
    recent.add(`once ${i}`, '');
    const key = used[i % used.length];
    if (recent.get(key) !== undefined) continue;
    missed += 1;
    recent.add(key, key);
  }
  expect(missed).toBeLessThan(300);
});

const name = fc.oneof(
  fc.constantFrom('a', 'b', 'ab', 'ba', ''),
  fc.string({ unit: fc.integer({ min: 0, max: 0x17f }).map((unit) => String.fromCharCode(unit)) }),
  fc.constant('long'.repeat(20_000)),
);
const value = fc.oneof(
  { weight: 10, arbitrary: fc.uint8Array({ maxLength: 40 }) },
  fc.constantFrom(new Uint8Array(3000).fill(1), new Uint8Array(70_000).fill(2)),
);
const step = fc.oneof(
  {
    weight: 40,
    arbitrary: fc.tuple(fc.constantFrom('set', 'add', 'replace', 'offer'), name, value),
  },
  { weight: 5, arbitrary: fc.tuple(fc.constant('delete'), name) },
  fc.tuple(fc.constant('clear')),
);

test.each([
  ['packed', () => new PackedMap(2048)],
  ['sized', () => new SizedMap<Uint8Array>(2048, (_, { length }) => 30 + length)],
])('%s: a lookup returns the latest item or nothing', async (_, half) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const recent = new Recent<Uint8Array>(half);
      const last = new Map<string, Uint8Array>();
      const check = (key: string) => {
        const found = recent.get(key);
        if (found !== undefined) expect(Buffer.compare(found, last.get(key))).toBe(0);
      };
      for (const [what, key, item] of steps) {
        if (what === 'clear') {
          recent.clear();
          last.clear();
        } else if (what === 'delete') {
          recent.delete(key);
          last.delete(key);
        } else {
          // A full map may refuse a new item, but never keeps a stale one.
          if (what !== 'add' || recent.get(key) === undefined) recent[what](key, item);
          else recent.set(key, item);
          last.set(key, item);
        }
        // Reading all keys would keep them all in the young generation.
        if (what !== 'clear') check(key);
      }
      for (const key of last.keys()) check(key);
    }),
    { numRuns: 25 },
  );
});

test('a packed map keeps names and values as they are, until it is full', () => {
  const map = new PackedMap(100_000);
  const valueFor = (n: number) => Uint8Array.of(n >> 8, n, n % 7);
  let kept = 0;
  while (map.set(`key ${kept}\xff`, valueFor(kept))) kept += 1;
  // Each item has 16 bytes of overhead, and 12 to 14 bytes of data here.
  expect(kept).toBeGreaterThan(100_000 / 36);
  for (let n = 0; n < kept; n += 1) expect(map.get(`key ${n}\xff`)).toEqual(valueFor(n));
  expect(map.get(`key ${kept}\xff`)).toBeUndefined();
  expect(map.set('key 1\xff', new Uint8Array(2))).toBe(true);
  expect(map.get('key 1\xff')).toEqual(new Uint8Array(2));
  map.clear();
  expect(map.has('key 1\xff')).toBe(false);
});

test('offered items are kept while there is space, evict nothing, and leave room for reads', () => {
  const recent = new Recent(() => new SizedMap<number>(100, () => 10));
  const keys = (kind: string, length: number) => Array.from({ length }, (_, i) => `${kind} ${i}`);
  const cached = (all: string[]) => all.filter((key) => recent.has(key));
  for (const key of keys('written', 50)) recent.offer(key, 1);
  recent.add('read 0', 1);
  for (const key of keys('later', 50)) recent.offer(key, 1);
  for (const key of keys('read', 10)) recent.add(key, 1);
  expect(cached(keys('written', 50))).toEqual(keys('written', 10));
  expect(cached(keys('later', 50))).toEqual([]);
  expect(cached(keys('read', 10))).toEqual(keys('read', 10));

  recent.offer('written 0', 2);
  expect(recent.get('written 0')).toBe(2);
});

test('an offered item that has outgrown the free space replaces its previous value', () => {
  const recent = new Recent(() => new SizedMap<number>(100, (_, size) => size));
  recent.offer('other', 50);
  recent.offer('grows', 50);
  recent.offer('grows', 60);
  expect(recent.get('grows')).toBe(60);
});

test('a full cache takes offered items again once it is cleared', () => {
  const recent = new Recent(() => new SizedMap<number>(10, () => 10));
  for (const key of ['a', 'b', 'c']) recent.set(key, 1);
  recent.clear();
  recent.offer('written', 2);
  expect(recent.get('written')).toBe(2);
});

test.for(['set', 'replace', 'offer'] as const)(
  '%s with a value that a packed map cannot hold removes the previous one from the old generation',
  (write) => {
    const recent = new Recent(() => new PackedMap(2048));
    for (const key of ['old', 'young']) recent.set(key, new Uint8Array(1500));
    expect(recent.has('old')).toBe(true);
    recent[write]('old', new Uint8Array(70_000));
    expect(recent.get('old')?.length).toBeUndefined();
  },
);
