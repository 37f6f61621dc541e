/**
 * Proves: the rows on the real LevelDB and on both simulated disks give the answers of a Map to the
 * same operations, while LevelDB compacts through several levels.
 */
import { mkdirSync, rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, afterEach, expect, vi } from 'vitest';
import { encodeRecord } from '../../../packages/store/src/format/record.ts';
import { DurableFiles } from '../../../packages/store/src/level/files.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { locationOf, newestIn } from '../../../packages/store/src/level/row-folders.ts';
import type { RowEngine } from '../../../packages/store/src/rows/rows.ts';
import {
  CONTENT_HEADER,
  sealRow,
  writeContent,
} from '../../../packages/store/src/rows/sealed-row.ts';
import { SPACE_KEY } from '../../../packages/store/src/rows/value-log.ts';
import { TransientFault } from '../../../sim/src/disk/disk-faults.ts';
import { SimulatedLevel } from '../../../sim/src/disk/leveldb.ts';
import { SimulatedRows } from '../../../sim/src/disk/rows.ts';
import { INCARNATION, knobs } from '../../sim/disk/fixtures.ts';
import { TestHost } from '../../sim/disk/host.ts';
import { until } from '../../tools/until.ts';
import { compactedLevels } from '../level/tables.ts';
import { Scratch } from '../real-member.ts';
import { operations, testSeeds } from './seeds.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());
afterEach(() => vi.restoreAllMocks());

/** The real rows must fill several of LevelDB's tables, which have at least 1 MiB. */
const KEYS = 400;
const VALUE_BYTES = 10_000;
const THRESHOLDS = {
  rowsDatabase: { writeBufferSize: 256 << 10, maxFileSize: 1 << 20 },
  compactor: { minGarbage: 1 << 20, sliceBytes: 1 << 20 },
  valueLogFileBytes: 1000,
};
/** The levels of the simulated LevelDB shrink with its write buffer, so its values can be short. */
const SIMULATED = { valueBytes: 100, writeBuffer: 3000 };

interface Subject {
  readonly name: string;
  readonly engine: RowEngine;
  readonly valueBytes: number;
  /** Lets the calls so far end. */
  run(): void;
  reopen(): unknown;
}

class RealRows implements Subject {
  readonly name = 'LevelDB';
  readonly valueBytes = VALUE_BYTES;
  readonly directory = scratch.fresh();
  /** The level from which each compaction has merged tables. */
  readonly compactions: number[] = [];
  engine;

  get location() {
    return locationOf(this.directory, newestIn(this.directory));
  }

  run() {}

  async reopen() {
    if (this.engine === undefined) mkdirSync(this.directory);
    else await this.close();
    this.engine = await openRows(new DurableFiles(), this.directory, expect.fail, THRESHOLDS);
  }

  async close() {
    await this.engine.close();
    this.countCompactions();
  }

  countCompactions() {
    this.compactions.push(...compactedLevels(this.location));
  }
}

function simulated(name: string, writeBuffer: number | null): Subject {
  const host = new TestHost();
  const options = { host, incarnation: INCARNATION };
  const engine = new SimulatedRows(options, new TransientFault(host, knobs), writeBuffer);
  const reopen = () => {
    engine.crash('dropped');
    host.crash();
    engine.recover();
  };
  return { name, engine, valueBytes: SIMULATED.valueBytes, run: () => host.run(), reopen };
}

/** Names of rows have one byte per character, and may be prefixes of each other. */
const nameAt = (at: number) =>
  `m${String(at >> 2).padStart(3, '0')}${['', '\0', 'a', '\xff'][at & 3]}`;
const namesFrom = (first: number, count: number) =>
  Array.from({ length: Math.min(count, KEYS - first) }, (_, at) => nameAt(first + at));
const labelIn = (stored) => stored && /version \d+/.exec(Buffer.from(stored).toString())?.[0];

function expectSame(
  call: string,
  key: string | number,
  found: Uint8Array | null,
  expected: Uint8Array | null = null,
) {
  if (found && expected ? Buffer.compare(found, expected) === 0 : found === expected) return;
  const what = `${call} gives ${labelIn(found)} for ${JSON.stringify(key)}`;
  expect.fail(`wrong value: ${what}, which should be ${labelIn(expected)}`);
}

/** Has a method for each kind of operation. */
class Comparison {
  readonly real = new RealRows();
  readonly #subjects = [
    this.real,
    simulated('objects', null),
    simulated('bytes', SIMULATED.writeBuffer),
  ];
  /** For each key, its value in each subject. */
  #rows = new Map<string, Uint8Array[]>();
  #views: { ids: number[]; rows: Map<string, Uint8Array[]> }[] = [];
  /** The contents that the record of the value log's extent covers. */
  #contents: { place: number; length: number; bytes: Uint8Array }[] = [];
  #end = 0;
  #version = 0;

  /** Makes a call on each subject, and resolves with their answers. */
  #call(call: (engine: RowEngine, done: (answer) => void, at: number) => void) {
    return Promise.all(
      this.#subjects.map(
        ({ engine, run }, at) =>
          new Promise((done) => {
            call(engine, done, at);
            run();
          }),
      ),
    );
  }

  async #change(call: (engine: RowEngine, done: (failure) => void, at: number) => void) {
    expect(await this.#call(call)).toEqual([null, null, null]);
  }

  async #write(deletes: string[], puts: { key: string; values: Uint8Array[] }[]) {
    await this.#change((engine, done, at) =>
      engine.write(
        { deletes, puts: puts.map(({ key, values }) => ({ key, value: values[at] })) },
        done,
      ),
    );
    for (const key of deletes) this.#rows.delete(key);
    for (const { key, values } of puts) this.#rows.set(key, values);
  }

  #put(key: string) {
    const label = `version ${++this.#version}`.padEnd(16);
    const values = this.#subjects.map(({ valueBytes }) =>
      sealRow(key, Buffer.alloc(valueBytes, label)),
    );
    return { key, values };
  }

  /** Each round but the last writes all keys. A key that a batch both deletes and puts stays. */
  async write({ first, count, rounds, deleted }) {
    const keys = namesFrom(first, count);
    for (let round = 1; round < rounds; round += 1) {
      await this.#write(
        [],
        keys.map((key) => this.#put(key)),
      );
    }
    const kept = keys.filter((_, at) => at % deleted > 0);
    await this.#write(
      keys.filter((_, at) => at % deleted < 2),
      kept.map((key) => this.#put(key)),
    );
  }

  delete({ first, count }) {
    return this.#write(namesFrom(first, count), []);
  }

  /** Reads of absent keys make LevelDB compact single tables. */
  get({ first, count }) {
    const keys = namesFrom(first, count).flatMap((name) => [name, `${name}-absent`]);
    for (const [at, { name, engine }] of this.#subjects.entries()) {
      for (const key of keys)
        expectSame(`get in ${name}`, key, engine.get(key), this.#rows.get(key)?.[at]);
    }
  }

  /** It must not see the writes that follow at once. */
  async getMany({ first, count }) {
    const keys = namesFrom(first, count);
    const expected = keys.map((key) => this.#rows.get(key));
    const getting = this.#call((engine, done) => engine.getMany(keys, done));
    await this.write({ first, count: 3, rounds: 2, deleted: 3 });
    for (const [subject, values] of (await getting).entries()) {
      for (const [at, key] of keys.entries()) {
        expectSame(
          `getMany in ${this.#subjects[subject].name}`,
          key,
          values[at],
          expected[at]?.[subject],
        );
      }
    }
  }

  /** Subjects may end their pages at different rows, so each one is read to the end. */
  async scan({ view, first, count, limit }) {
    const frozen = this.#views[view];
    const rows = frozen?.rows ?? this.#rows;
    const [start, before] = [nameAt(first), nameAt(first + count)];
    const keys = [...rows.keys()].filter((key) => key >= start && key < before).sort();
    for (const [at, { name, engine, run }] of this.#subjects.entries()) {
      const found: string[] = [];
      for (let from = start, isLast = false; !isLast; from = `${found.at(-1)}\0`) {
        const page = await new Promise((done) => {
          engine.read(frozen?.ids[at] ?? 0, from, before, limit, done);
          run();
        });
        isLast = page.isLast;
        expect(page.rows.length).toBeLessThanOrEqual(limit);
        expect(page.rows.length > 0 || isLast).toBe(true);
        for (const { key, value } of page.rows) {
          expectSame(`scan in ${name}`, key, value, rows.get(key)?.[at]);
          found.push(key);
        }
      }
      expect(found, `scan in ${name}`).toEqual(keys);
    }
  }

  freeze() {
    const ids = this.#subjects.map(({ engine }) => engine.freeze());
    this.#views.push({ ids, rows: new Map(this.#rows) });
  }

  async release({ view }) {
    const [released] = this.#views.splice(view, 1);
    if (released === undefined) return;
    for (const [at, { engine }] of this.#subjects.entries()) engine.release(released.ids[at]);
    await this.#expectUnreadable(released);
  }

  async #expectUnreadable({ ids }) {
    const pages = await this.#call((engine, done, at) => engine.read(ids[at], 'm', 'n', 1, done));
    const readers = this.#subjects.filter((_, at) => pages[at] !== null).map(({ name }) => name);
    expect(readers, 'those that read a view that has ended').toEqual([]);
  }

  /** Contents that no record covers are overwritten by the next ones, as after a failed batch. */
  async append({ length, isRecorded }) {
    const place = this.#end;
    const bytes = new Uint8Array(CONTENT_HEADER + length);
    writeContent(bytes, place, place, Buffer.alloc(length, `version ${++this.#version}`));
    await this.#change((engine, done) => engine.append(place, bytes, done));
    if (!isRecorded) return;
    this.#contents.push({ place, length: bytes.length, bytes });
    this.#end += bytes.length;
    await this.drop({ count: 0 });
  }

  async drop({ count }) {
    this.#contents.splice(0, count);
    const first = this.#contents[0]?.place ?? this.#end;
    const value = encodeRecord(SPACE_KEY, [first, this.#end, 0]);
    await this.#write([], [{ key: SPACE_KEY, values: [value, value, value] }]);
    for (const { engine } of this.#subjects) engine.drop(first);
  }

  /** The simulated disks allow only small reads. */
  async readContents() {
    for (let from = 0; from < this.#contents.length; from += 2) {
      const places = this.#contents.slice(from, from + 2).reverse();
      const answers = await this.#call((engine, done) => engine.contentsAt(places, done));
      for (const [subject, { name, engine }] of this.#subjects.entries()) {
        for (const [at, one] of places.entries()) {
          expectSame(`contentsAt in ${name}`, one.place, answers[subject][at], one.bytes);
          expectSame(`contentAt in ${name}`, one.place, engine.contentAt(one), one.bytes);
        }
      }
    }
  }

  /** Makes the real rows compact themselves in the background. */
  shrink() {
    for (const bytes of [2 ** 30, 0]) this.real.engine.noteSize(bytes);
  }

  async clear() {
    this.real.countCompactions();
    await this.#change((engine, done) => engine.clear(done));
    this.#rows = new Map();
    this.#contents = [];
    this.#end = 0;
    for (const view of this.#views.splice(0)) await this.#expectUnreadable(view);
  }

  async reopen() {
    for (const subject of this.#subjects) await subject.reopen();
    this.#views = [];
  }

  async compareAll() {
    this.get({ first: 0, count: KEYS });
    await this.readContents();
    for (let view = 0; view <= Math.min(1, this.#views.length); view += 1) {
      await this.scan({ view: view - 1, first: 0, count: KEYS, limit: 100 });
    }
  }
}

const first = fc.nat(KEYS - 1);
const upTo = (max: number) => fc.integer({ min: 1, max });
const ORDINARY = {
  write: [
    20,
    { first, count: upTo(24), rounds: fc.integer({ min: 2, max: 5 }), deleted: upTo(12) },
  ],
  delete: [2, { first, count: upTo(20) }],
  get: [14, { first: fc.oneof(fc.constant(0), first), count: fc.constant(KEYS) }],
  getMany: [3, { first, count: upTo(60) }],
  scan: [5, { view: fc.integer({ min: -1, max: 2 }), first, count: upTo(80), limit: upTo(40) }],
  freeze: [2],
  release: [1, { view: fc.nat(3) }],
  append: [4, { length: upTo(490), isRecorded: fc.boolean() }],
  drop: [1, { count: upTo(3) }],
  readContents: [1],
};
const ANY = { ...ORDINARY, shrink: [3], reopen: [3], clear: [1] };

testSeeds(
  'rows',
  fc.property(operations(100, ORDINARY), operations(30, ANY), async (early, late) => {
    const work = vi.spyOn(SimulatedLevel.prototype, 'work');
    const comparison = new Comparison();
    const { real } = comparison;
    await real.reopen();
    try {
      // Tables that overlap no others go to level 2 at once.
      for (let at = 0; at < KEYS; at += 25) {
        await comparison.write({ first: at, count: 25, rounds: 1, deleted: KEYS });
      }
      comparison.freeze();
      for (const operation of early) await comparison[operation.kind](operation);
      await until('a compaction of level 1', () => {
        comparison.get({ first: 0, count: KEYS });
        return compactedLevels(real.location).includes(1);
      });
      await comparison.compareAll();
      expect(work.mock.contexts.at(-1).tables.some(({ level }) => level > 1)).toBe(true);
      for (const operation of late) await comparison[operation.kind](operation);
      await comparison.compareAll();
    } finally {
      await real.close();
      rmSync(real.directory, { recursive: true });
    }
    expect(real.compactions).toEqual(expect.arrayContaining([0, 1]));
  }),
);
