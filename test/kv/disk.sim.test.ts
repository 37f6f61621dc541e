/**
 * Proves: the machine with its state on disk gives the same answers, digests, changes and snapshots
 * as the one in memory, command by command, over any history, wherever it is reopened; and it reads
 * only the rows that it has declared.
 */

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { decodeOrThrow, encode, hash64 } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import {
  atomic,
  bloomAdd,
  bloomHas,
  bloomInfo,
  bloomMerge,
  bloomReserve,
  count,
  flush,
  get,
  hllAdd,
  hllCount,
  hllMerge,
  type KvCommand,
  KvMachine,
  type KvResult,
  keys,
  put,
  remove,
  removeMany,
  scan,
  transact,
  watch,
} from '../../packages/kv/src/index.ts';
import { DiskTable } from '../../packages/kv/src/storage/disk-table.ts';
import { HashFilter } from '../../packages/kv/src/storage/hash-filter.ts';
import { RowTable } from '../../packages/replica/src/rows/row-table.ts';
import { anyCharacter } from '../tools/any-character.ts';
import { command, space } from './commands.ts';
import { Database, MachineOnRows } from './rows.ts';

const named = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => `e${from + i}`);
/** Up to 1,500: more than a HyperLogLog keeps as a list. */
const elements = fc
  .tuple(fc.nat(3), fc.constantFrom(1, 5, 1500))
  .map(([from, n]) => named(100 * from, 100 * from + n));
const bloom = fc.record({
  capacity: fc.constantFrom(1, 100, 5000),
  error: fc.constantFrom(0.01, 0.3),
  fixed: fc.constant(true),
});
const sketch = fc.constantFrom('a', 'ab', 'a\0', 'h');
const sketches: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.tuple(space, sketch, elements).map(([n, k, e]) => hllAdd(n, k, e)),
  fc.tuple(space, sketch, sketch, sketch).map(([n, k, a, b]) => hllMerge(n, k, [a, b])),
  fc.tuple(space, sketch, sketch).map(([n, a, b]) => hllCount(n, [a, b])),
  fc.tuple(space, sketch, bloom).map(([n, k, o]) => bloomReserve(n, k, o)),
  fc.tuple(space, sketch, elements).map(([n, k, e]) => bloomAdd(n, k, e.slice(0, 300))),
  fc.tuple(space, sketch, elements).map(([n, k, e]) => bloomHas(n, k, e.slice(0, 9))),
  fc.tuple(space, sketch, sketch).map(([n, k, a]) => bloomMerge(n, k, [a])),
  fc.tuple(space, sketch).map(([n, k]) => bloomInfo(n, k)),
  fc.tuple(space, fc.nat(1), fc.nat(3)).map(([n, c, l]) => keys(n, c * 2 ** 31, l + 1)),
);
const any = fc.oneof({ weight: 3, arbitrary: command }, { weight: 1, arbitrary: sketches });
const inOne = fc.array(
  any.filter(([name]) => name !== 'transact'),
  { maxLength: 6 },
);

const step = fc.oneof(
  { weight: 20, arbitrary: fc.record({ do: fc.constant('apply' as const), command: any }) },
  {
    weight: 3,
    arbitrary: inOne.map((steps) => ({
      do: 'apply' as const,
      command: transact([], steps as never),
    })),
  },
  {
    weight: 6,
    arbitrary: inOne.map((steps) => ({
      do: 'apply' as const,
      command: atomic([], steps as never),
    })),
  },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('wait' as const), ms: fc.nat(20) }) },
  { weight: 2, arbitrary: fc.constant({ do: 'reopen' as const }) },
  { weight: 2, arbitrary: fc.constant({ do: 'save' as const }) },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('restore' as const),
      rows: fc.integer({ min: 1, max: 9 }),
    }),
  },
);

/** The contents of a snapshot, in canonical order. */
function contentsOf(chunks: readonly unknown[]): string[] {
  const rows: unknown[][] = [];
  for (const row of chunks.slice(1).flat() as unknown[][]) {
    if (row.length === 2) rows.push([row[0], (row[1] as number[][]).toSorted()]);
    else if (row.length > 1)
      rows.push(row.length === 8 ? [...row.slice(0, 7), [...(row[7] as [])]] : row);
    else (rows.at(-1)![7] as unknown[]).push(...(row[0] as unknown[]));
  }
  return rows.map((row) => Buffer.from(encode(row)).toString('latin1')).sort();
}

const overTheWire = (chunks: readonly unknown[]) =>
  chunks.map((chunk) => decodeOrThrow(encode(chunk)));
const chunksOf = (machine: KvMachine) => [...{ [Symbol.iterator]: () => machine.snapshot() }];

/** One machine in memory and one on disk, which must not differ. */
class Both {
  readonly memory = new KvMachine({ chunkBytes: 1 });
  readonly disk = new MachineOnRows(true);
  index = 0;
  time = 0;
  #told: [memory: string[], disk: string[]] = [[], []];

  constructor() {
    this.memory.setKeyIsolation(true);
    this.#watch(this.memory, 0);
    this.#watch(this.disk.machine, 1);
  }

  apply(command: unknown): KvResult {
    this.index += 1;
    const { index, time } = this;
    this.memory.onTime(time, index);
    this.disk.onTime(time, index);
    const answer = this.memory.apply(command, { index, time, sessionId: 0 });
    const before = this.disk.machine.size();
    expect(this.disk.apply(command, index, time)).toEqual(answer);
    if (this.memory.neverGrows(command)) {
      expect(this.disk.machine.size()).toBeLessThanOrEqual(before);
    }
    return answer;
  }

  ask(query: unknown): KvResult {
    const answer = this.memory.query(query, this);
    expect(this.disk.query(query, this.time)).toEqual(answer);
    return answer;
  }

  reopen(): void {
    this.disk.reopen();
    this.#watch(this.disk.machine, 1);
  }

  /** Each is restored from the other's snapshot. */
  exchange(pageRows: number): void {
    const [a, b] = [chunksOf(this.memory), this.disk.snapshot(pageRows)];
    expect(contentsOf(b)).toEqual(contentsOf(a));
    this.memory.restore(overTheWire(b));
    this.disk.restore(overTheWire(a));
    this.#watch(this.memory, 0);
    this.#watch(this.disk.machine, 1);
  }

  compare(): void {
    const { machine } = this.disk;
    expect(machine.digest()).toEqual(this.memory.digest());
    // Rows have less overhead than objects.
    expect(machine.size()).toBeLessThanOrEqual(this.memory.size());
    expect(machine.size()).toBeGreaterThanOrEqual(this.memory.size() / 12);
    expect(machine.nextDeadline()).toBeLessThanOrEqual(this.memory.nextDeadline());
    // Keys with the same deadline expire in any order.
    const [a, b] = this.#told;
    expect(b.sort()).toEqual(a.sort());
    this.#told = [[], []];
  }

  #watch(machine: KvMachine, which: 0 | 1): void {
    for (const name of ['', 'a', '__proto__']) {
      machine.watch(watch(name, '', { previous: true, conflicts: true }), (index, change) => {
        this.#told[which].push(JSON.stringify([index, change]));
      });
    }
  }
}

describe('the same in memory and on disk', () => {
  test('answers, changes, digests and snapshots over any history', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: 'max' }), (steps) => {
        const both = new Both();
        for (const s of steps) {
          if (s.do === 'apply') both.apply(s.command);
          else if (s.do === 'wait') both.time += s.ms;
          else if (s.do === 'save') both.disk.save();
          else if (s.do === 'reopen') both.reopen();
          else both.exchange(s.rows);
          both.compare();
        }
        both.exchange(1000);
      }),
      { numRuns: 200 },
    );
  });

  test('pages of keys whatever their characters, in order and by hash', async () => {
    const text = fc.string({
      unit: fc.oneof(
        fc.constantFrom('\0', '\x01', '\x7f', '\x80', '\uffff', '😀'),
        fc.string({ unit: anyCharacter, minLength: 1, maxLength: 1 }),
      ),
      maxLength: 4,
    });
    await fc.assert(
      fc.property(
        fc.array(text, { maxLength: 12 }),
        text,
        text,
        fc.integer({ min: 1, max: 9 }),
        (all, prefix, after, limit) => {
          const both = new Both();
          for (const key of all) both.apply(put('', key, 1));
          both.ask(scan('', prefix, limit, after));
          both.ask(scan('', prefix.slice(0, 1), limit));
          both.ask(keys('', 0, limit));
          both.exchange(3);
        },
      ),
    );
  });

  test('keys of one hash come on one page', () => {
    const seen = new Map<number, string>();
    const both = new Both();
    for (let i = 0; both.index < 6; i += 1) {
      const { lo } = hash64(`k${i}`);
      const other = seen.get(lo);
      if (other !== undefined) for (const key of [`k${i}`, other]) both.apply(put('', key, 1));
      seen.set(lo, `k${i}`);
    }
    for (let cursor = 0, page = 0; page === 0 || cursor !== 0; page += 1) {
      const answer = both.ask(keys('', cursor, 1)) as Extract<KvResult, { status: 'keys' }>;
      expect(answer.keys).toHaveLength(2);
      cursor = answer.cursor;
    }
    both.apply(remove('', both.ask(keys('', 0, 1)).keys[0]));
    both.ask(keys('', 0, 1));
  });

  test('a transaction reads past what it has deleted or shortened', async () => {
    const name = fc.nat(11).map((i) => `k${i}`);
    const change = fc.oneof(
      name.map((k) => remove('', k)),
      fc.array(name, { maxLength: 5 }).map((all) => removeMany('', all)),
      name.map((k) => put('', k, 'short')),
      fc.constant(flush('')),
    );
    const read = fc.oneof(
      fc
        .tuple(fc.constantFrom('', 'k1'), fc.integer({ min: 1, max: 5 }))
        .map(([p, l]) => scan('', p, l)),
      fc.integer({ min: 1, max: 5 }).map((l) => keys('', 0, l)),
    );
    await fc.assert(
      fc.property(fc.array(fc.oneof(change, read), { maxLength: 9 }), (steps) => {
        const both = new Both();
        for (let i = 0; i < 12; i += 1) both.apply(put('', `k${i}`, i));
        both.apply(transact([], steps));
        both.compare();
      }),
    );
  });
});

describe('a large state', () => {
  test('a scan of large values reads what fits into an answer, and little more', () => {
    const both = new Both();
    for (let i = 10; i < 50; i += 1) both.apply(put('', `k${i}`, 'x'.repeat(1_000_000)));
    expect(both.ask(scan('', '', 100))).toMatchObject({ more: true });
    expect(both.disk.database.readRows).toBeLessThan(40);
    both.apply(put('', 'k', 'x'.repeat(12_000_000)));
    expect(both.ask(scan('', '', 100))).toMatchObject({ items: [{ key: 'k' }], more: true });
    const deleted = Array.from({ length: 20 }, (_, i) => `k${i + 10}`);
    both.apply(transact([], [removeMany('', deleted), scan('', '', 100)]));
  });

  test('a snapshot reads little beyond the contents of keys; a restore needs no disk lookups and refuses duplicate keys', () => {
    const both = new Both();
    for (let i = 0; i < 5000; i += 1) both.apply(put('', `k${i}`, i));
    const chunks = both.disk.snapshot(500);
    expect(both.disk.encodedRows).toBeLessThan(5600);
    both.disk.restore(chunks);
    both.compare();
    expect(both.disk.database.lookUps).toBeLessThan(20);
    expect(() => both.disk.restore([...chunks, chunks.at(-1)])).toThrow('twice');
  });

  test('with 10 million keys, few new keys cause a disk lookup', () => {
    const filter = new HashFilter();
    // Those of 4,096 parts that begin with 12 zero bits.
    const hashes = Array.from({ length: 2441 + 10_000 }, (_, i) => hash64(`k${i}`).lo >>> 12);
    for (const hash of hashes.slice(0, 2441)) filter.add(hash);
    const known = hashes.map((hash) => filter.mayHave(hash));
    expect(known.slice(0, 2441)).not.toContain(false);
    expect(known.filter(Boolean).length - 2441).toBeLessThan(200);
  });

  test('a cached value stays cached when it is written, and write-only values do not evict it', () => {
    const both = new Both();
    const { disk } = both;
    const write = (key: string) => {
      both.apply(put('', key, `${both.index}`));
      disk.save();
    };
    write('used');
    write('other');
    both.ask(get('', 'used'));
    for (let i = 0; i < 100; i += 1) write(`k${i}`);
    const before = disk.database.lookUps;
    write('used');
    both.ask(get('', 'used'));
    expect(disk.database.lookUps).toBe(before);
  });

  test('a cached value is evicted when its replacement is too large to cache', () => {
    const both = new Both();
    for (const value of ['short', 'x'.repeat(10_000), 'other']) {
      both.apply(put('', 'k', value));
      both.ask(get('', 'k'));
    }
  });

  test('a write replaces the value in memory, whichever of two objects for its key was read', () => {
    const database = new Database();
    const table = new DiskTable(new RowTable(database, database.reads, 1 << 20, []), 1 << 20);
    const content = { type: 'value', bytes: encode('x'), pages: null } as const;
    table.put('', 'k', content, 1, Infinity);
    table.put('', 'other', content, 2, Infinity);
    const early = table.get('', 'k')!;
    table.get('', 'other');
    table.get('', 'k');
    expect(early.bytes).toEqual(content.bytes);
    table.put('', 'k', content, 3, Infinity);
    table.get('', 'other');
    expect(table.get('', 'k')!.revision).toBe(3);
  });

  test('keys that expire at once do so in several short calls', () => {
    const both = new Both();
    for (let i = 0; i < 4000; i += 1)
      both.apply(put(`n${i % 3}`, `k${i}`, i, { ttl: 10 + (i % 2) }));
    both.apply(flush('n1'));
    both.reopen();
    both.time = 10;
    const before = both.disk.machine.size();
    expect(both.disk.onTime(10, both.index)).toBeGreaterThan(2);
    expect(both.disk.machine.size()).toBeLessThan(0.6 * before);
    both.apply(put('', 'k', 1));
    both.compare();
    both.time = 11;
    both.apply(remove('', 'k'));
    both.compare();
    expect(both.disk.machine.size()).toBe(0);
    expect(both.disk.machine.nextDeadline()).toBe(Infinity);
    // Nothing is left but the totals and the slots of deleted keys.
    expect(both.disk.all().map(({ key }) => key)).toEqual(['t', 'w']);
  });

  test('more namespaces than fit in memory', () => {
    const both = new Both();
    for (let round = 0; round < 2; round += 1) {
      for (let i = 0; i < 2500; i += 1) both.apply(put(`n${i}`, `k${round}`, i));
    }
    expect(both.ask(count('n7'))).toEqual({ status: 'counted', count: 2 });
    both.exchange(100);
    both.compare();
  });
});

describe.each([
  ['first', '1d06e8b'],
  ['second', 'd32d940'],
])('rows of the %s layout (%s)', (layout) => {
  const written = JSON.parse(
    readFileSync(new URL(`${layout}-layout.json`, import.meta.url), 'utf8'),
  ) as [key: string, value: string][];
  const rows = written.map(([key, value]) => ({
    key: Buffer.from(key, 'base64').toString('latin1'),
    value: new Uint8Array(Buffer.from(value, 'base64')),
  }));
  const opened = (): Both => {
    const both = new Both();
    const commands = [
      put('', 'plain', 'value'),
      put('', 'expires', 7, { ttl: 50 }),
      put('other', 'é\0', { a: [1, null] }),
      hllAdd('', 'listed', ['a', 'b']),
      bloomReserve('', 'paged', { capacity: 2000, error: 0.01, fixed: true }),
      bloomAdd('', 'paged', ['a']),
      put('', 'plain', 'value, again'),
    ];
    for (const [at, command] of commands.entries()) {
      both.time = at;
      both.apply(command);
    }
    both.compare();
    both.disk.adopt(rows);
    return both;
  };

  test('give the same answers and the same snapshot', () => {
    const both = opened();
    expect(both.disk.machine.digest()).toEqual(both.memory.digest());
    both.ask(scan('', '', 10));
    both.ask(bloomHas('', 'paged', ['a', 'b']));
    both.ask(hllCount('', ['listed']));
    both.exchange(3);
    both.exchange(3);
  });

  test('are replaced, deleted and expire', () => {
    const both = opened();
    both.apply(put('', 'plain', 'new'));
    both.apply(put('', 'fresh', 1));
    both.apply(bloomAdd('', 'paged', ['c']));
    both.apply(hllAdd('', 'listed', ['c']));
    both.disk.reopen();
    both.time = 60;
    both.apply(remove('other', 'é\0'));
    both.apply(removeMany('', ['listed', 'paged']));
    expect(both.disk.machine.digest()).toEqual(both.memory.digest());
    both.apply(removeMany('', ['plain', 'fresh']));
    expect(both.disk.machine.size()).toBe(0);
    // Nothing is left but the totals and the slots of deleted keys.
    expect(both.disk.all().map(({ key }) => key)).toEqual(['t', 'w']);
  });
});
