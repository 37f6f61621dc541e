/**
 * The values of large rows ("contents") are stored apart from the rows. Proves that every row keeps
 * its value while old contents are moved and deleted, under any updates and with a crash between
 * any two disk operations. Also proves that the space of unreferenced contents is reclaimed.
 */
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import {
  type Batch,
  MemberRows,
  type Page,
  type Place,
  type RowEngine,
} from '../../packages/store/src/index.ts';
import { ValueLog } from '../../packages/store/src/rows/value-log.ts';

const POLICY = { shortest: 10, spare: 300 };
const HEADER = 8;

/** The state of the disk. */
interface Stored {
  readonly rows: Map<string, Uint8Array>;
  readonly contents: { place: number; bytes: Uint8Array }[];
}

/** A disk that carries out one operation at a time, on request. */
class Steps implements RowEngine {
  readonly stored: Stored;
  readonly #steps: (() => void)[] = [];

  constructor(stored: Stored = { rows: new Map(), contents: [] }) {
    this.stored = stored;
  }

  /** Carries out the next operation. Returns false if there was none. */
  step(): boolean {
    const step = this.#steps.shift();
    step?.();
    return step !== undefined;
  }

  get(key: string) {
    return this.stored.rows.get(key) ?? null;
  }

  /** Reads whose answers have not arrived. */
  readonly reading: (() => void)[] = [];

  getMany(keys: readonly string[], done: (values: (Uint8Array | null)[]) => void) {
    const values = keys.map((key) => this.stored.rows.get(key) ?? null);
    this.reading.push(() => done(values));
  }

  write({ deletes, puts }: Batch, done: (failure: null) => void) {
    this.#steps.push(() => {
      for (const key of deletes) this.stored.rows.delete(key);
      for (const { key, value } of puts) this.stored.rows.set(key, value);
    });
    this.#steps.push(() => done(null));
  }

  read(_: number, from: string, before: string, limit: number, done: (page: Page) => void) {
    this.#steps.push(() => {
      const keys = [...this.stored.rows.keys()].filter((key) => key >= from && key < before);
      const rows = keys.sort().map((key) => ({ key, value: this.get(key)! }));
      const few = Math.min(limit, 2);
      done({ rows: rows.slice(0, few), isLast: rows.length <= few });
    });
  }

  append(place: number, bytes: Uint8Array, done: (failure: null) => void) {
    const { contents } = this.stored;
    this.#steps.push(() => {
      while (contents.length > 0 && contents.at(-1)!.place >= place) contents.pop();
      contents.push({ place, bytes });
    });
    this.#steps.push(() => done(null));
  }

  contentAt({ place, length }: Place) {
    const part = this.stored.contents.findLast((one) => one.place <= place);
    return part?.bytes.slice(place - part.place, place - part.place + length) ?? null;
  }

  contentsAt(places: readonly Place[], done: (contents: (Uint8Array | null)[]) => void) {
    this.#steps.push(() => done(places.map((place) => this.contentAt(place))));
  }

  drop(before: number) {
    const { contents } = this.stored;
    while (contents.length > 0 && contents[0]!.place + contents[0]!.bytes.length <= before) {
      contents.shift();
    }
  }

  clear() {}
  freeze() {
    return 1;
  }
  release() {}
}

type State = ReadonlyMap<string, string>;

const change = fc.record({
  name: fc.constantFrom('ma', 'mb', 'mc', 'mé'),
  length: fc.option(fc.constantFrom(0, 9, 10, 60, 150)),
});
const turn = fc.record({
  changes: fc.uniqueArray(change, { selector: ({ name }) => name, minLength: 1 }),
  /** The number of disk operations before the crash. */
  crash: fc.option(fc.nat(9), { freq: 4 }),
});

test('contents survive any history, with crashes between any two steps', async () => {
  let moved = 0;
  await fc.assert(
    fc.property(fc.array(turn, { minLength: 20, maxLength: 120, size: 'max' }), (turns) => {
      let engine = new Steps();
      let written = 0;
      const open = () =>
        new MemberRows(engine, { rowsWritten: (n: number) => (written = n) } as never, '', POLICY);
      let rows = open();
      const states: State[] = [new Map()];
      const compare = () => {
        const savedVersion = rows.get('mversion');
        const state =
          states[savedVersion === undefined ? 0 : Buffer.from(savedVersion).readUInt32LE()]!;
        for (const name of ['ma', 'mb', 'mc', 'mé']) {
          const content = rows.content(name);
          expect(content && Buffer.from(content).toString()).toBe(state.get(name));
          expect(rows.get(name)?.length).toBe(state.has(name) ? 1 : undefined);
        }
        return state;
      };

      for (const [at, { changes, crash }] of turns.entries()) {
        const version = Buffer.alloc(4);
        version.writeUInt32LE(at + 1);
        const state = new Map(states.at(-1));
        const puts = [{ key: 'mversion', value: version as Uint8Array }];
        const deletes: string[] = [];
        for (const { name, length } of changes) {
          if (length === null) {
            deletes.push(name);
            state.delete(name);
            continue;
          }
          const text = `${at}`.padEnd(length, 'x').slice(0, length);
          puts.push({ key: name, value: Uint8Array.of(1), content: Buffer.from(text) } as never);
          state.set(name, text);
        }
        states.push(state);

        rows.write(at + 1, { deletes, puts, saved: null });
        if (crash === null) {
          while (written < at + 1) expect(engine.step()).toBe(true);
          compare();
          continue;
        }

        for (let steps = 0; steps < crash; steps += 1) engine.step();
        engine = new Steps(engine.stored);
        rows = open();
        states[at + 1] = compare();
      }

      const state = compare();
      while (engine.step()) moved += 1;
      expect(compare()).toBe(state);
      const used = [...state.values()].reduce(
        (sum, { length }) => sum + (length < POLICY.shortest ? 0 : HEADER + length),
        0,
      );
      const bytes = engine.stored.contents.reduce((sum, part) => sum + part.bytes.length, 0);
      // Allow some extra bytes, because large values that were written together can only be deleted
      // together.
      expect(bytes).toBeLessThanOrEqual(2 * used + POLICY.spare + 700);
    }),
    { numRuns: 60 },
  );
  expect(moved).toBeGreaterThan(0);
});

test('a prefetched row is the one that was written last, in whatever order reads and writes end', async () => {
  const action = fc.constantFrom('prefetch', 'arrive', 'put', 'delete', 'step', 'step', 'get');
  let prefetched = 0;
  await fc.assert(
    fc.property(fc.array(action, { minLength: 100, maxLength: 200 }), (actions) => {
      const engine = new Steps();
      const readAtOnce = vi.spyOn(engine, 'get');
      let [begun, ended] = [0, 0];
      let last: Uint8Array | undefined;
      const rows = new MemberRows(engine, { rowsWritten: () => (ended += 1) } as never, '', POLICY);
      for (const what of actions) {
        if (what === 'prefetch') rows.prefetch(['ma']);
        else if (what === 'arrive') engine.reading.pop()?.();
        else if (what === 'step') engine.step();
        // Skip reads and writes while a batch is in flight. A real member does not read a batch's
        // rows from disk at that time, because it keeps them in memory until the batch is durable.
        else if (begun > ended) continue;
        else if (what === 'get') {
          readAtOnce.mockClear();
          expect(rows.get('ma')).toEqual(last);
          if (readAtOnce.mock.calls.length === 0) prefetched += 1;
        } else {
          begun += 1;
          last = what === 'put' ? Uint8Array.of(begun) : undefined;
          const changes = last
            ? { deletes: [], puts: [{ key: 'ma', value: last }] }
            : { deletes: ['ma'], puts: [] };
          rows.write(begun, { ...changes, saved: null });
        }
      }
    }),
  );
  expect(prefetched).toBeGreaterThan(0);
});

test('after a failed read, garbage collection pauses until a write succeeds', () => {
  const engine = new Steps();
  const log = new ValueLog(engine, POLICY);
  const write = (deletes, puts) => {
    log.write(deletes, puts, [], () => {});
    while (engine.step());
  };
  write([], [{ key: 'ma', value: Uint8Array.of(1), content: new Uint8Array(1000) }]);
  write(['ma'], []);
  expect(log.needsCollection).toBe(true);

  engine.read = (...given) => given.at(-1)(null);
  const end = vi.fn();
  log.collect(end);
  expect(end).toHaveBeenCalledOnce();
  expect(log.needsCollection).toBe(false);
  write(['mb'], []);
  expect(log.needsCollection).toBe(true);
});
