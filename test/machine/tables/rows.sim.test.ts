/** Proves the layer below transactions: the order of keys, the tree, and that damage is noticed. */
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { decodeKey, encodeKey } from '../../../packages/machine/src/tables/rows/keys.ts';
import { Tree } from '../../../packages/machine/src/tables/rows/tree.ts';
import { Alone, compareKeys, Disk, handlers } from './alone.ts';

const unit = fc.constantFrom(...'\0\x01\x02a~\x7f\x80ä\ud83c\udf89\uffff'.split(''));
const part = fc.oneof(
  fc.double({ noNaN: true }),
  fc.integer({ min: -2, max: 2 }),
  fc.string({ unit, maxLength: 3 }),
);
const key = fc.oneof(part, fc.array(part, { maxLength: 3 }));

test('encoded keys sort like keys, and come back as they were', async () => {
  const withoutSign = (one) => (Array.isArray(one) ? one.map(withoutSign) : one === 0 ? 0 : one);
  const property = fc.property(key, key, (one, other) => {
    const [a, b] = [encodeKey(one), encodeKey(other)];
    expect(compareKeys(a, b)).toBe(Math.sign(compareKeys(one, other)));
    expect(a !== b && a.startsWith(b)).toBe(false);
    expect([decodeKey(a + b), decodeKey(a + b, a.length)]).toEqual([one, other].map(withoutSign));
  });
  await fc.assert(property, { numRuns: 3000 });
});

test('a scan sees the rows that are set, changed or deleted between its steps', async () => {
  const step = fc.tuple(fc.constantFrom('next', 'previous', 'get', 'set', 'delete'), fc.nat(4));
  const property = fc.property(fc.array(step, { minLength: 200, maxLength: 300 }), (steps) => {
    const tree = new Tree(new Disk(), null, (name) => new Error(`damaged: ${name}`));
    const model = new Map();
    let position = 't20';
    for (const [at, [action, distance]] of steps.entries()) {
      const near = `t${10 + ((Number(position.slice(1)) + 28 + distance) % 40)}`;
      const names = [...model.keys()].sort();
      if (action === 'get') expect(tree.get(position)).toEqual(model.get(position));
      else if (action === 'set' || action === 'delete') {
        const value = action === 'set' ? new Uint8Array(100 + at).fill(at) : null;
        tree.put(near, value);
        if (value === null) model.delete(near);
        else model.set(near, value);
      } else {
        const isNext = action === 'next';
        const found = isNext ? tree.first(`${position}\0`) : tree.last(position);
        expect(found).toBe(
          isNext ? names.find((one) => one > position) : names.findLast((one) => one < position),
        );
        position = found ?? position;
      }
    }
  });
  await fc.assert(property, { numRuns: 20 });
});

test('the tree agrees with a sorted list while it grows to three levels, and frees its pages', () => {
  const disk = new Disk();
  const open = (root) => new Tree(disk, root, (name) => new Error(`damaged: ${name}`));
  let tree = open(null);
  const model = new Map();
  // Some names share a longer prefix than a leaf's prefix compression can encode (255 bytes), and
  // some are longer than a whole leaf.
  const nameOf = (n) =>
    `t${n >= 11_000 ? 'x'.repeat(300) : ''}${String(n).padStart(5, '0')}${n % 997 === 1 ? '-'.repeat(3000) : ''}`;
  const heldOf = (n) => (n % 5 === 0 ? [n, -n, 1] : new Uint8Array(n % 61).fill(n));

  function compare() {
    const root = tree.save();
    tree = open(root);
    const sorted = [...model.keys()].sort();
    const forwards = [];
    for (let at = tree.first(''); at !== undefined; at = tree.first(`${at}\0`)) forwards.push(at);
    const backwards = [];
    for (let at = tree.last('y'); at !== undefined; at = tree.last(at)) backwards.push(at);
    expect([forwards.join(), backwards.reverse().join()]).toEqual([sorted.join(), sorted.join()]);
    expect(sorted.map((name) => tree.get(name)).join(' ')).toBe(
      sorted.map((name) => model.get(name)).join(' '),
    );
    return root[0] + 1;
  }
  function put(n, value) {
    const previous = tree.put(nameOf(n), value === null ? null : heldOf(value));
    if (previous?.join() !== model.get(nameOf(n))?.join())
      throw new Error(`${n} had another value`);
    if (value === null) model.delete(nameOf(n));
    else model.set(nameOf(n), heldOf(value));
    if (n % 701 === 0) tree.save();
  }

  for (let n = 0; n < 6000; n += 1) put(2 * n, n);
  expect(compare()).toBe(3);
  // Names that arrive in order leave the leaves seven eighths full.
  const bytes = [...disk.rows.values()].reduce((sum, { length }) => sum + length, 0);
  expect(bytes / disk.rows.size).toBeGreaterThan(850);
  for (let n = 0; n < 9000; n += 1) put((n * 7919) % 12_001, n % 3 === 0 ? null : n + 1);
  compare();
  for (let n = 0; n <= 12_000; n += 1) if (n % 2000 !== 0) put((n * 4799) % 12_001, null);
  expect([compare(), disk.rows.size]).toEqual([1, 1]);
});

const store = defineMachine({
  state: () => ({ rows: table() }),
  commands: handlers({
    fill({ rows }, value) {
      for (let n = 0; n < 200; n += 1) rows.set(n, value.repeat(n % 2 === 0 ? 1 : 200));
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

const [LEAF, LARGE_VALUE, BRANCH] = [/^t[^\x80]*$/, /\x80$/, /^z/];

test.each([
  ['an old leaf', LEAF, (old) => old],
  ['a missing leaf', LEAF, () => undefined],
  ['an old large value', LARGE_VALUE, (old) => old],
  ['a missing large value', LARGE_VALUE, () => undefined],
  ['an old branch', BRANCH, (old) => old],
  ['a missing branch', BRANCH, () => undefined],
])('%s stops the member, although the handler catches the error', (_, kind, damage) => {
  const disk = new Disk();
  const alone = new Alone(store, disk);
  alone.command('fill', 'old');
  alone.restart();
  const before = new Map(disk.rows);
  alone.command('fill', 'new');
  alone.restart();
  expect(alone.command('read', 199)).toBe('new'.repeat(200));

  const name = [...disk.rows.keys()].sort().findLast((one) => kind.test(one));
  disk.rows.set(name, damage(before.get(name)));
  if (disk.rows.get(name) === undefined) disk.rows.delete(name);
  alone.start();
  const stopped = expect.objectContaining({ name: 'MemberStopped', code: 'STATE_DAMAGED' });
  expect(() => alone.command('read', 199)).toThrow(stopped);
  // A snapshot fails its check too, so the damage cannot reach another member.
  const digester = alone.machine.disk.digester();
  for (const chunk of alone.chunks()) digester.take(chunk);
  const isRight = isDeepStrictEqual(digester.end(), { digest: alone.machine.digest() });
  expect(isRight).toBe(kind === BRANCH);
});

test('a large value leaves the disk when its row becomes small', () => {
  const alone = new Alone(store, new Disk());
  const countAfter = (value) => {
    alone.command('fill', value);
    return [...alone.disk.rows.keys()].filter((name) => LARGE_VALUE.test(name)).length;
  };
  expect([countAfter('large'), countAfter('s')]).toEqual([100, 0]);
});

test('a snapshot is the same from memory and from the disk, and frozen while commands go on', () => {
  const [inMemory, onDisk] = [new Alone(store), new Alone(store, new Disk())];
  for (const alone of [inMemory, onDisk]) alone.command('fill', 'x'.repeat(10));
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
