/** Proves the layer below transactions: the order of keys, the tree, and that damage is noticed. */
import fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { decodeKey, encodeKey } from '../../packages/machine/src/tables/rows/keys.ts';
import { NO_ROOT, Tree } from '../../packages/machine/src/tables/rows/tree.ts';
import { Alone, compareKeys, Disk, handlers } from './alone.ts';

const unit = fc.constantFrom(...'\0\x01\x02a~\x7f\x80ä\ud83c\udf89\uffff'.split(''));
const part = fc.oneof(
  fc.double({ noNaN: true }),
  fc.integer({ min: -2, max: 2 }),
  fc.string({ unit, maxLength: 3 }),
);
const key = fc.oneof(part, fc.array(part, { maxLength: 3 }));

test('encoded keys sort like keys, and come back as they were', () => {
  const withoutSign = (one) => (Array.isArray(one) ? one.map(withoutSign) : one === 0 ? 0 : one);
  const property = fc.property(key, key, (one, other) => {
    const [a, b] = [encodeKey(one), encodeKey(other)];
    expect(compareKeys(a, b)).toBe(Math.sign(compareKeys(one, other)));
    expect(a !== b && a.startsWith(b)).toBe(false);
    expect([decodeKey(a + b), decodeKey(a + b, a.length)]).toEqual([one, other].map(withoutSign));
  });
  fc.assert(property, { numRuns: 3000 });
});

test('the tree agrees with a sorted list while it grows to three levels, and frees its pages', () => {
  const disk = new Disk();
  const open = (root) => new Tree(disk, root, (name) => new Error(`damaged: ${name}`));
  let tree = open(NO_ROOT);
  const model = new Map();
  const nameOf = (n) => String(n).padStart(5, '0');

  function compare() {
    tree = open(tree.save());
    const sorted = [...model.keys()].sort();
    const forwards = [];
    for (let at = tree.first(''); at !== undefined; at = tree.first(`${at}\0`)) forwards.push(at);
    const backwards = [];
    for (let at = tree.last('a'); at !== undefined; at = tree.last(at)) backwards.push(at);
    expect([forwards.join(), backwards.reverse().join()]).toEqual([sorted.join(), sorted.join()]);
    expect(sorted.map((name) => tree.find(name)[0]).join()).toBe(
      sorted.map((name) => model.get(name)).join(),
    );
  }
  function put(n, value) {
    const previous = tree.put(nameOf(n), value === null ? null : [value, -value, 1]);
    if (previous?.[0] !== model.get(nameOf(n))) throw new Error(`${n} had another value`);
    if (value === null) model.delete(nameOf(n));
    else model.set(nameOf(n), value);
  }

  for (let n = 0; n < 6000; n += 1) put(2 * n, n);
  compare();
  // Keys that arrive in order leave the pages seven eighths full.
  expect(disk.rows.size).toBeLessThan(115);
  for (let n = 0; n < 9000; n += 1) put((n * 7919) % 12_001, n % 3 === 0 ? null : n + 1);
  compare();
  for (let n = 0; n <= 12_000; n += 1) if (n % 500 !== 0) put((n * 4799) % 12_001, null);
  compare();
  expect(disk.rows.size).toBe(1);
});

const store = defineMachine({
  state: () => ({ rows: table() }),
  commands: handlers({
    fill({ rows }, value) {
      for (let n = 0; n < 200; n += 1) rows.set(n, value);
    },
    read({ rows }, key) {
      try {
        return rows.get(key);
      } catch {
        return 'caught';
      }
    },
  }),
});

test.each([
  ['an old row', 't', (old) => old],
  ['a missing row', 't', () => undefined],
  ['an old page', 'z', (old) => old],
  ['a missing page', 'z', () => undefined],
])('%s stops the member, although the handler catches the error', (_, kind, damage) => {
  const disk = new Disk();
  const alone = new Alone(store, disk);
  alone.command('fill', 'old');
  alone.restart();
  const before = new Map(disk.rows);
  alone.command('fill', 'new');
  alone.restart();
  expect(alone.command('read', 199)).toBe('new');

  const name = [...disk.rows.keys()].sort().findLast((one) => one.startsWith(kind));
  disk.rows.set(name, damage(before.get(name)));
  if (disk.rows.get(name) === undefined) disk.rows.delete(name);
  alone.start();
  const stopped = expect.objectContaining({ name: 'MemberStopped', code: 'STATE_DAMAGED' });
  expect(() => alone.command('read', 199)).toThrow(stopped);
  // Nor does it reach a backup or another member.
  if (kind === 't') expect(() => alone.chunks()).toThrow(stopped);
});

test('a snapshot is the same from memory and from the disk, and frozen while commands go on', () => {
  const [inMemory, onDisk] = [new Alone(store), new Alone(store, new Disk())];
  for (const alone of [inMemory, onDisk]) alone.command('fill', 'x'.repeat(1000));
  const frozen = inMemory.machine.snapshot();
  const chunks = [frozen.next().value];
  inMemory.command('fill', 'later');
  chunks.push(...{ [Symbol.iterator]: () => frozen });

  expect(chunks.length).toBeGreaterThan(3);
  expect(
    Buffer.compare(
      Buffer.from(JSON.stringify(chunks)),
      Buffer.from(JSON.stringify(onDisk.chunks())),
    ),
  ).toBe(0);
  inMemory.restore(chunks);
  expect(inMemory.machine.digest()).toEqual(onDisk.machine.digest());
  expect(() => inMemory.restore(chunks.slice(0, -1))).toThrow('do not match its digest');
});
