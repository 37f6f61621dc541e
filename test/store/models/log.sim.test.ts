/**
 * Proves: the log on the real LevelDB, on both simulated disks and on the engine in memory gives the
 * same answers to the same operations, while LevelDB compacts through several levels.
 */
import { rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { crc32c } from 'seedraft/codec';
import { afterAll, expect } from 'vitest';
import type { Store } from '../../../packages/replica/src/index.ts';
import {
  createDirectory,
  MemberStore,
  MemoryEngine,
  recover,
} from '../../../packages/store/src/index.ts';
import { generationPath } from '../../../packages/store/src/level/generation.ts';
import { openDirectory } from '../../../packages/store/src/level/index.ts';
import { createByteDisk, createObjectDisk } from '../../../sim/src/index.ts';
import {
  bootstrap,
  entries,
  INCARNATION,
  knobs,
  metadata,
  snapshotBytes,
  write,
} from '../../sim/disk/fixtures.ts';
import { TestHost } from '../../sim/disk/host.ts';
import { compactedLevels } from '../level/tables.ts';
import { createMember, Scratch } from '../real-member.ts';
import { operations, testSeeds } from './seeds.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());

interface Subject {
  readonly name: string;
  readonly host: TestHost;
  store: Store;
  /** Lets the calls so far end. */
  settle(): unknown;
  /** Returns what the member recovers. */
  reopen(): unknown;
}

class RealLog implements Subject {
  readonly name = 'LevelDB';
  readonly host = new TestHost();
  readonly directory = scratch.fresh();
  /** The level from which each compaction has merged tables. */
  readonly compactions: number[] = [];
  store;
  #opened;

  settle() {
    return this.#opened.settled();
  }

  async reopen() {
    await (this.#opened === undefined ? createMember(this.directory) : this.close());
    this.#opened = await openDirectory({
      directory: this.directory,
      durability: 'default',
      thresholds: { logDatabase: { writeBufferSize: 64 << 10, maxFileSize: 1 << 20 } },
      events: this.host,
      onFailure: expect.fail,
    });
    expect(this.#opened.warning).toBeNull();
    this.store = this.#opened.store;
    return this.#opened.recovered.core;
  }

  async close() {
    await this.#opened.close();
    this.compactions.push(...compactedLevels(generationPath(this.directory, 1)));
  }
}

function simulated(name: string, create: typeof createByteDisk, seed: number): Subject {
  const host = new TestHost(seed);
  const disk = create({ host, knobs, incarnation: INCARNATION, bootstrap });
  const reopen = () => {
    disk.crash('dropped');
    host.crash();
    const { outcome, member } = disk.recover();
    expect(outcome).toBe('intact');
    return member.core;
  };
  return { name, host, store: disk, settle: () => host.run(), reopen };
}

function inMemory(): Subject {
  const engine = new MemoryEngine();
  engine.format(createDirectory(bootstrap, INCARNATION));
  return {
    name: 'memory',
    host: new TestHost(),
    store: null,
    settle: () => engine.settle(),
    reopen() {
      const { resumption, member } = recover(engine.scan());
      this.store = new MemberStore({
        engine,
        events: this.host,
        resumption,
        durability: 'paranoid',
      });
      engine.attach(this.store);
      return member.core;
    },
  };
}

/** Comparing the bytes one by one would take most of the time. */
const brief = (list) => list.map(({ data, ...rest }) => ({ ...rest, data: crc32c(data) }));

/** Has a method for each kind of operation. */
class Comparison {
  readonly real = new RealLog();
  readonly #subjects: Subject[];
  #hardState = { term: 1, votedFor: 1 };
  #configuration = bootstrap.core.configuration;
  /** The entries that `readEntries` must find. */
  #entries = [];
  #lastIndex = 0;
  /** Recovery leaves out the entries up to here. */
  #compactedTo = 0;
  #snapshot = null;
  #seq = 0;
  #salt = 0;

  constructor(seed: number) {
    this.#subjects = [
      this.real,
      simulated('objects', createObjectDisk, seed),
      simulated('bytes', createByteDisk, seed),
      inMemory(),
    ];
  }

  /** Makes the calls on each subject, and checks the last event that each reports. */
  async #call(calls: (store: Store) => void, check: (report, name: string) => void) {
    for (const subject of this.#subjects) {
      calls(subject.store);
      await subject.settle();
      const reports = subject.host.take();
      expect(
        reports.filter(({ type }) => type.endsWith('Failed')),
        subject.name,
      ).toEqual([]);
      check(reports.at(-1), subject.name);
    }
  }

  /** Issues the writes without waiting, so that a store may put them into one group. */
  #persist(...parts) {
    const hardState = this.#hardState;
    const writes = parts.map(({ list = [], ...more }) => {
      this.#entries.push(...list);
      this.#lastIndex = list.at(-1)?.index ?? this.#lastIndex;
      return write(++this.#seq, hardState.term, list, { hardState, ...more });
    });
    return this.#call(
      (store) => {
        for (const one of writes) store.persist(one);
      },
      (report, name) => expect(report, name).toEqual({ type: 'persisted', seq: this.#seq }),
    );
  }

  append({ writes, count, bytes }) {
    const parts = Array.from({ length: writes }, (_, at) => {
      const from = this.#lastIndex + 1 + at * count;
      return { list: entries(from, from + count - 1, this.#hardState.term, bytes) };
    });
    return this.#persist(...parts);
  }

  vote({ votedFor }) {
    this.#hardState = { term: this.#hardState.term + 1, votedFor };
    return this.#persist({});
  }

  async truncate({ back, count }) {
    const committed = this.#snapshot?.metadata.lastIncludedIndex ?? 0;
    const from = Math.max(committed + 1, this.#lastIndex - back + 1);
    if (from > this.#lastIndex) return;
    this.#hardState = { term: this.#hardState.term + 1, votedFor: 0 };
    this.#entries = this.#entries.filter(({ index }) => index < from);
    this.#lastIndex = from - 1;
    const list = entries(from, from + count - 1, this.#hardState.term);
    await this.#persist({ list, truncateFrom: from });
  }

  async #writeSnapshot(index: number, term: number, size: number) {
    const bytes = snapshotBytes(size, ++this.#salt);
    const snapshot = { metadata: metadata(index, term, bytes), bytes };
    const { id } = snapshot.metadata;
    const half = size >> 1;
    await this.#call(
      (store) => {
        store.writeSnapshot(id, 0, bytes.subarray(0, half));
        store.writeSnapshot(id, half, bytes.subarray(half));
      },
      (report, name) => expect(report, name).toEqual({ type: 'written', id, offset: size }),
    );
    return snapshot;
  }

  async #drop(snapshot) {
    if (snapshot !== null)
      await this.#call(
        (store) => store.dropSnapshot(snapshot.metadata.id),
        () => {},
      );
  }

  async abandon({ size }) {
    await this.#drop(await this.#writeSnapshot(this.#lastIndex + 100, 1, size));
  }

  async seal({ back, keep, stored, size }) {
    const old = this.#snapshot;
    const last = this.#entries.find(({ index }) => index === this.#lastIndex - back);
    if (last === undefined || last.index <= (old?.metadata.lastIncludedIndex ?? 0)) return;
    this.#snapshot = await this.#writeSnapshot(last.index, last.term, size);
    const own = this.#snapshot.metadata;
    this.#compactedTo = Math.max(this.#compactedTo, last.index - keep);
    const storedFrom = Math.max(this.#entries[0].index, this.#compactedTo + 1 - stored);
    this.#entries = this.#entries.filter(({ index }) => index >= storedFrom);
    await this.#call(
      (store) => store.sealSnapshot(own, this.#compactedTo, storedFrom),
      (report, name) => expect(report, name).toEqual({ type: 'sealed', id: own.id }),
    );
    await this.#drop(old);
  }

  async install({ ahead, size }) {
    const old = this.#snapshot;
    this.#lastIndex += ahead;
    this.#compactedTo = this.#lastIndex;
    this.#entries = [];
    this.#snapshot = await this.#writeSnapshot(this.#lastIndex, this.#hardState.term, size);
    await this.#persist({ snapshot: this.#snapshot.metadata });
    await this.#drop(old);
  }

  async writeBootstrap({ highestId }) {
    if (this.#snapshot !== null) return;
    this.#configuration = { ...this.#configuration, highestId };
    await this.#call(
      (store) => store.writeBootstrap(this.#configuration),
      (report, name) => expect(report, name).toEqual({ type: 'bootstrap' }),
    );
  }

  /** A store may return fewer entries than the limits allow, but at least two. */
  async readEntries({ at, maxEntries, maxBytes }) {
    const expected = this.#entries.slice(at % this.#entries.length).slice(0, maxEntries);
    if (expected.length === 0) return;
    await this.#call(
      (store) => store.readEntries(expected[0].index, maxEntries, maxBytes),
      ({ entries: found }, name) =>
        expect(brief(found), name).toEqual(brief(expected.slice(0, Math.max(2, found.length)))),
    );
  }

  async readSnapshot({ at, length }) {
    if (this.#snapshot === null) return;
    const { metadata: own, bytes } = this.#snapshot;
    const offset = at % own.size;
    const expected = bytes.subarray(offset, offset + length);
    await this.#call(
      (store) => store.readSnapshot(own.id, offset, length),
      (report, name) => expect(Buffer.compare(report.bytes, expected), name).toBe(0),
    );
  }

  async reopen() {
    this.#entries = this.#entries.filter(({ index }) => index > this.#compactedTo);
    const snapshot = this.#snapshot?.metadata ?? null;
    for (const subject of this.#subjects) {
      const core = await subject.reopen();
      expect({ ...core, entries: brief(core.entries) }, subject.name).toEqual({
        hardState: this.#seq === 0 ? bootstrap.core.hardState : this.#hardState,
        snapshot,
        entries: brief(this.#entries),
        configuration: this.#configuration,
        applied: snapshot?.lastIncludedIndex ?? 0,
        repairUntil: 0,
      });
    }
  }
}

const between = (min: number, max: number) => fc.integer({ min, max });
const size = between(2, 60_000);
const OPERATIONS = operations(150, {
  append: [
    14,
    { writes: between(1, 3), count: between(1, 4), bytes: fc.constantFrom(0, 100, 3000, 9000) },
  ],
  vote: [1, { votedFor: between(0, 3) }],
  truncate: [3, { back: between(1, 12), count: between(0, 4) }],
  seal: [3, { back: between(0, 5), keep: between(0, 20), stored: between(0, 30), size }],
  install: [1, { ahead: between(1, 9), size }],
  abandon: [1, { size }],
  writeBootstrap: [1, { highestId: between(3, 9) }],
  readEntries: [6, { at: fc.nat(), maxEntries: between(2, 30), maxBytes: between(1, 50_000) }],
  readSnapshot: [2, { at: fc.nat(), length: size }],
  reopen: [1],
});

const APPENDS = new Array(8).fill({ kind: 'append', writes: 1, count: 3, bytes: 9000 });
const SEAL = { kind: 'seal', back: 0, keep: 0, stored: 0, size: 100 };
const REPLACING_THE_LOG = [...APPENDS, SEAL, ...APPENDS, SEAL, ...APPENDS, { kind: 'reopen' }];

testSeeds(
  'log',
  fc.property(OPERATIONS, fc.nat(), async (all, seed) => {
    const comparison = new Comparison(seed);
    const { real } = comparison;
    try {
      await comparison.reopen();
      for (const operation of all) await comparison[operation.kind](operation);
      await comparison.reopen();
      // A few seeds delete too little for a compaction below level 0.
      for (let round = 0; round < 10 && !real.compactions.includes(1); round += 1) {
        for (const operation of REPLACING_THE_LOG) await comparison[operation.kind](operation);
      }
    } finally {
      await real.close();
      rmSync(real.directory, { recursive: true });
    }
    expect(real.compactions).toEqual(expect.arrayContaining([0, 1]));
  }),
);
