/**
 * Recovery verdicts on the in-memory engine, one case each: what the tail marker and the chain
 * prove together, what a repair remembers, and that a newer format is refused with a message.
 * Damage to real bytes is tested in test/sim/disk.
 */

import type { Persist } from 'seedraft/core';
import { beforeEach, describe, expect, it } from 'vitest';
import { crc32c, utf8Encode } from '../../packages/codec/src/index.ts';
import { rowsInForce } from '../../packages/store/src/format/without-bytes.ts';
import type { Scan, Verdict } from '../../packages/store/src/index.ts';
import {
  createDirectory,
  encodeRecord,
  encodeTailMarker,
  FORMAT_VERSION,
  isIntact,
  MemberStore,
  MemoryEngine,
  recover,
} from '../../packages/store/src/index.ts';
import { Collection } from '../../packages/store/src/recovery/collect.ts';
import {
  bootstrap,
  entries,
  INCARNATION,
  metadata,
  snapshotBytes,
  write,
} from '../sim/disk/fixtures.ts';
import { TestHost } from '../sim/disk/host.ts';

type Opened = Extract<Verdict, { outcome: 'intact' | 'repairable' }>;

let engine: MemoryEngine;
let store: MemberStore;

function serve(verdict: Verdict): Opened {
  if (!('resumption' in verdict)) throw new Error(JSON.stringify(verdict));
  if (verdict.rewrite !== null) engine.format(verdict.rewrite);
  const { resumption } = verdict;
  store = new MemberStore({ engine, events: new TestHost(), resumption, durability: 'default' });
  engine.attach(store);
  return verdict;
}

function persist(...writes: Persist[]): void {
  for (const one of writes) {
    store.persist(one);
    engine.settle();
  }
}

const keysOf = (prefix: string): string[] =>
  engine
    .scan()
    .records.map((record) => record.key)
    .filter((key) => key.startsWith(prefix));

/** The scan with some records removed. */
function without(...keys: string[]): Scan {
  const scan = engine.scan();
  return { ...scan, records: scan.records.filter((record) => !keys.includes(record.key)) };
}

/** The scan with one bit of a record changed. */
function corrupted(key: string): Scan {
  const scan = engine.scan();
  const records = scan.records.map((record) => {
    if (record.key !== key) return record;
    const value = record.value.slice();
    value[value.length >>> 1]! ^= 4;
    return { ...record, value };
  });
  return { ...scan, records };
}

function damageMessage(verdict: Verdict): string {
  if (verdict.outcome !== 'damaged') throw new Error(verdict.outcome);
  return verdict.sentence;
}

function repairable(verdict: Verdict): Extract<Verdict, { outcome: 'repairable' }> {
  if (verdict.outcome !== 'repairable') throw new Error(JSON.stringify(verdict));
  return verdict;
}

const LOG = [...entries(1, 2, 1), ...entries(3, 4, 2), ...entries(5, 6, 3), ...entries(7, 8, 4)];

beforeEach(() => {
  engine = new MemoryEngine();
  engine.format(createDirectory(bootstrap, INCARNATION));
  serve(recover(engine.scan()));
  persist(
    write(1, 1, entries(1, 2, 1)),
    write(2, 2, entries(3, 4, 2)),
    write(3, 3, entries(5, 6, 3)),
    write(4, 4, entries(7, 8, 4)),
  );
});

describe('verdicts', () => {
  it('no data at all means empty, not a new member', () => {
    expect(recover(new MemoryEngine().scan())).toEqual({ outcome: 'empty' });
  });

  it('a complete chain with the tail marker at its head is intact', () => {
    expect(recover(engine.scan()).outcome).toBe('intact');
    expect(keysOf('group/')).toHaveLength(5);
  });

  it('a database without its tail marker is damaged, not new', () => {
    expect(damageMessage(recover({ ...engine.scan(), witness: null }))).toMatch(/tail marker/);
  });

  it('with the newest group missing or corrupt, the tail marker has its hard state and last index', () => {
    const last = keysOf('group/').at(-1)!;
    for (const scan of [without(last), corrupted(last)]) {
      const { member, sentence, missing } = repairable(recover(scan));
      expect(member.core).toMatchObject({ hardState: { term: 4, votedFor: 1 }, repairUntil: 8 });
      expect(member.core.entries).toEqual(LOG.slice(0, 6));
      expect(missing).toEqual([{ from: 7, to: 8 }]);
      expect(sentence).toMatch(/; entries 7 to 8 missing: the log is intact up to entry 6 of 8$/);
    }
  });

  it('a missing group in the middle is repairable, with the newest hard state and the log before the gap', () => {
    const { member, sentence } = repairable(recover(without(keysOf('group/')[2]!)));
    expect(member.core.hardState).toEqual({ term: 4, votedFor: 1 });
    expect(member.core.entries).toEqual(entries(1, 2, 1));
    expect(member.core.repairUntil).toBe(8);
    expect(sentence).toMatch(/intact up to entry 2 of 8/);
  });

  it('a valid group from another history of the same member is damage', () => {
    const key = keysOf('group/')[2];
    const scan = without(key);
    engine = new MemoryEngine();
    engine.format(createDirectory(bootstrap, INCARNATION));
    serve(recover(engine.scan()));
    persist(write(1, 2, entries(1, 2, 2)), write(2, 2, entries(3, 4, 2)));
    const foreign = engine.scan().records.find((record) => record.key === key);
    const { member, sentence } = repairable(
      recover({ ...scan, records: [...scan.records, foreign] }),
    );
    expect(sentence).toContain(`${key} does not continue the one before`);
    expect(member.core.entries).toEqual(LOG.slice(0, 2));
  });

  it('a missing base record is damage, since nothing marks the start of the log', () => {
    expect(damageMessage(recover(without(keysOf('base/')[0]!)))).toMatch(/the base record/);
  });

  it('one unreadable slot is tolerated only if nothing else is wrong', () => {
    const scan = engine.scan();
    for (const slot of [0, 1] as const) {
      const tailMarker = [...scan.witness!] as unknown as [Uint8Array[], Uint8Array[]];
      tailMarker[slot] = [new Uint8Array(512)];
      expect(recover({ ...scan, witness: tailMarker }).outcome).toBe('intact');
      const gone = without(keysOf('group/')[2]!);
      expect(recover({ ...gone, witness: tailMarker }).outcome).toBe('damaged');
      const torn = {
        file: '000009.log',
        offset: 7,
        reason: 'a record ends',
        kind: 'torn' as const,
      };
      expect(recover({ ...scan, witness: tailMarker, defects: [torn] }).outcome).toBe('damaged');
    }
  });

  it('a torn tail after the tail marker is truncated; before it, it is damage', () => {
    const torn = { file: '000009.log', offset: 7, reason: 'a record ends', kind: 'torn' as const };
    const cut = { file: '000009.log', offset: 7 };
    expect(recover({ ...engine.scan(), defects: [torn], cut })).toMatchObject({
      outcome: 'intact',
      cut,
    });
    const short = without(keysOf('group/').at(-1)!);
    const { member } = repairable(recover({ ...short, defects: [torn], cut }));
    expect(member.core.repairUntil).toBe(8);
  });

  it('damage to data that is no longer needed is reported, and nothing is lost', () => {
    const defect = {
      file: '000003.ldb',
      offset: 9,
      reason: 'a block fails',
      kind: 'damage' as const,
    };
    const { member, sentence } = repairable(recover({ ...engine.scan(), defects: [defect] }));
    expect(member.core.repairUntil).toBe(0);
    expect(member.core.entries).toHaveLength(8);
    expect(sentence).toMatch(
      /^000003.ldb, offset 9: a block fails; no entry of the log is missing$/,
    );
  });

  it('the tail marker of another directory is damage', () => {
    const tailMarker = encodeTailMarker({
      incarnation: 'f'.repeat(32),
      seq: 5,
      hash: { hi: 1, lo: 2 },
      hardState: { term: 4, votedFor: 1 },
      lastIndex: 8,
    });
    const verdict = recover({ ...engine.scan(), witness: [[tailMarker], [tailMarker]] });
    expect(damageMessage(verdict)).toMatch(/different data directories/);
  });

  it('an entry that fails the checksum of its proposer is damage, even in a valid record', () => {
    const [first] = entries(9, 9, 4);
    const data = first!.data.slice();
    data[0]! ^= 1;
    expect(isIntact(1, 2)).toBe(false);
    // This bypasses the store's own check, as if memory had changed between that check and the
    // encoding.
    const late = { ...first!, data: first!.data.slice() };
    store.persist(write(5, 4, [late]));
    late.data.set(data);
    engine.settle();
    expect(recover(engine.scan()).outcome).toBe('intact');
    const spoilt = { ...first!, index: 10, data: first!.data.slice() };
    store.persist(write(6, 4, entries(10, 10, 4)));
    store.persist(write(7, 4, [{ ...spoilt, index: 11 }]));
    // The second persist is queued while the first is in flight, and is encoded only afterwards.
    spoilt.data.set(data);
    engine.settle();
    expect(repairable(recover(engine.scan())).sentence).toMatch(
      /entry 11@4 in group\/\w+ fails its proposer's checksum/,
    );
  });

  it('a newer format is refused with a message, and not reported as damage', () => {
    const key = keysOf('group/').at(-1)!;
    const record = engine.valueOf(key)!;
    const newer = encodeRecord(key, ['whatever a later version writes']);
    expect(record[4]).toBe(1);
    const scan = engine.scan();
    const verdict = recover({
      ...scan,
      records: scan.records.map((one) =>
        one.key === key ? { ...one, value: asVersion(newer, key) } : one,
      ),
    });
    if (verdict.outcome !== 'refused') throw new Error(verdict.outcome);
    expect(verdict.sentence).toContain(
      `written in format ${FORMAT_VERSION + 1}; this version reads formats up to ${FORMAT_VERSION}`,
    );
  });
});

/** A record re-sealed under the next format version. */
function asVersion(record: Uint8Array, key: string): Uint8Array {
  const bytes = record.slice();
  bytes[4] = FORMAT_VERSION + 1;
  const checksum = crc32c(bytes, crc32c(utf8Encode(key)), 4);
  for (let i = 0; i < 4; i += 1) bytes[i] = checksum >>> (8 * i);
  return bytes;
}

const SNAPSHOT = metadata(6, 3, snapshotBytes(500));

describe('repair', () => {
  it('is not forgotten when its only record is damaged', () => {
    serve(recover(without(keysOf('group/')[2]!)));
    const [only, ...others] = keysOf('group/');
    expect(others).toEqual([]);
    expect(repairable(recover(corrupted(only!))).member.core.repairUntil).toBe(8);
  });

  it('survives a crash, and ends only with the write that says so', () => {
    const gap = recover(without(keysOf('group/')[2]!));
    serve(gap);
    expect(repairable(serve(recover(engine.scan()))).member.core.repairUntil).toBe(8);
    persist(write(1, 5, entries(3, 6, 3)));
    expect(repairable(serve(recover(engine.scan()))).member.core.repairUntil).toBe(8);
    persist(write(1, 5, entries(7, 8, 5)));
    expect(repairable(serve(recover(engine.scan()))).member.core.repairUntil).toBe(8);
    persist({ ...write(1, 5, entries(9, 9, 5)), repairUntil: 0 });
    const whole = serve(recover(engine.scan()));
    expect([whole.outcome, whole.member.core.repairUntil]).toEqual(['intact', 0]);
    expect(whole.member.core.entries.map((entry) => entry.index)).toEqual([
      1, 2, 3, 4, 5, 6, 7, 8, 9,
    ]);
  });

  /** A snapshot up to 6, after which only entries from 5 on are kept, and two entries more. */
  function compacted(): void {
    const bytes = snapshotBytes(500);
    store.writeSnapshot(SNAPSHOT.id, 0, bytes);
    store.sealSnapshot(SNAPSHOT, 4);
    engine.settle();
    persist(write(5, 4, entries(9, 9, 4)), write(6, 4, entries(10, 10, 4)));
  }

  it('a group that the snapshot covers: nothing is missing, and everything after it is kept', () => {
    compacted();
    const [oldest] = keysOf('group/');
    for (const scan of [without(oldest!), corrupted(oldest!)]) {
      const { member, missing, sentence } = repairable(recover(scan));
      expect(missing).toEqual([]);
      expect(sentence).toMatch(/no entry of the log is missing$/);
      expect(member.core).toMatchObject({ snapshot: SNAPSHOT, repairUntil: 0, applied: 6 });
      expect(member.core.entries.at(-1)).toEqual(entries(10, 10, 4)[0]);
    }
  });

  it('a group without entries, between entries of one term: nothing was changed by it', () => {
    persist(write(5, 4, entries(9, 9, 4)), write(6, 4, []), write(7, 4, entries(10, 10, 4)));
    const empty = keysOf('group/').at(-2)!;
    const { member } = repairable(recover(without(empty)));
    expect(member.core.repairUntil).toBe(0);
    expect(member.core.entries).toEqual([...LOG, ...entries(9, 10, 4)]);
  });

  it('a group without entries, between two terms: entries may have been replaced by it', () => {
    persist(write(5, 5, []), write(6, 6, []), write(7, 6, entries(9, 9, 6)));
    const empty = keysOf('group/').at(-3)!;
    const { member, missing, sentence } = repairable(recover(without(empty)));
    expect(missing).toEqual([]);
    expect(member.core).toMatchObject({ entries: LOG, repairUntil: 9 });
    expect(sentence).toMatch(/intact up to entry 8 of 9/);
  });

  it('a corrupt snapshot loses nothing while the log before it exists', () => {
    const bytes = snapshotBytes(500);
    store.writeSnapshot(SNAPSHOT.id, 0, bytes);
    store.sealSnapshot(SNAPSHOT, 6);
    engine.settle();
    expect(recover(engine.scan()).outcome).toBe('intact');
    const { member } = repairable(serve(recover(corrupted(keysOf('chunk/')[0]!))));
    expect(member.core).toMatchObject({ snapshot: null, entries: LOG, repairUntil: 0, applied: 0 });
  });

  it('a corrupt snapshot that the log depends on is discarded, and the hard state is kept', () => {
    compacted();
    const { member, missing } = repairable(serve(recover(corrupted(keysOf('chunk/')[0]!))));
    expect(member.core).toMatchObject({ snapshot: null, entries: [], repairUntil: 10, applied: 0 });
    expect(member.core.hardState).toEqual({ term: 4, votedFor: 1 });
    expect(member.core.configuration).toEqual(SNAPSHOT.configuration);
    expect(missing).toEqual([{ from: 1, to: 4 }]);
  });
});

describe('the tail marker', () => {
  it('is written after the sync and before the completion, while the next sync is under way', () => {
    const host = new TestHost();
    const verdict = recover(engine.scan());
    if (verdict.outcome !== 'intact') throw new Error(verdict.outcome);
    const { resumption } = verdict;
    const waiting = new MemberStore({ engine, events: host, resumption, durability: 'default' });
    engine.attach(waiting);
    waiting.persist(write(5, 5, entries(9, 9, 5)));
    waiting.persist(write(6, 6, entries(10, 10, 6)));
    engine.settleOne();
    expect(host.take()).toEqual([{ type: 'durable', seq: 5 }]);
    // Now the second batch and the first tail marker are in flight, in this order.
    engine.settleOne();
    expect(host.take()).toEqual([{ type: 'durable', seq: 6 }]);
    engine.settleOne();
    expect(host.take()).toEqual([{ type: 'persisted', seq: 5 }]);
    engine.settleOne();
    expect(host.take()).toEqual([{ type: 'persisted', seq: 6 }]);
  });

  it('is synced with every change of the hard state, and otherwise when flushed', () => {
    const syncs: boolean[] = [];
    const writeWitness = engine.writeWitness.bind(engine);
    engine.writeWitness = (token, slot, bytes, sync) => {
      syncs.push(sync);
      writeWitness(token, slot, bytes, sync);
    };
    persist(write(5, 4, entries(9, 9, 4)), write(6, 5, []), write(7, 5, entries(10, 10, 5)));
    expect(syncs).toEqual([false, true, false]);
    expect(store.isTailMarkerSynced).toBe(false);
    store.flush();
    engine.settle();
    store.flush();
    expect(syncs).toEqual([false, true, false, true]);
    expect(store.isTailMarkerSynced).toBe(true);
    expect(recover(engine.scan()).outcome).toBe('intact');
  });
});

describe('compaction on disk', () => {
  it('deletes groups that no entry after compactTo needs, a batch after the base that replaces them', () => {
    const bytes = snapshotBytes(500);
    const own = metadata(6, 3, bytes);
    store.writeSnapshot(own.id, 0, bytes);
    store.sealSnapshot(own, 5);
    engine.settle();
    expect(keysOf('group/')).toHaveLength(6);
    persist(write(5, 4, entries(9, 9, 4)));
    // The new base is durable beside the old one.
    expect([keysOf('base/').length, keysOf('group/').length]).toEqual([2, 7]);
    persist(write(6, 4, entries(10, 10, 4)));
    expect(keysOf('base/')).toHaveLength(1);
    expect(keysOf('group/').map((key) => Number.parseInt(key.slice(6), 16))).toEqual([
      4, 5, 6, 7, 8,
    ]);
    const { member } = serve(recover(engine.scan()));
    expect(member.core.entries[0]?.index).toBe(6);
  });
});

it('writes nothing after a failed write, not even deletions', () => {
  for (let chunk = 0; chunk < 600; chunk += 1) {
    store.writeSnapshot('given up', chunk, snapshotBytes(1));
    engine.settle();
  }
  const before = keysOf('');
  expect(before.length).toBeGreaterThan(600);
  engine.failNext = 'EIO';
  persist(write(99, 1, []));
  store.dropSnapshot('given up');
  engine.settle();
  expect(keysOf('')).toEqual(before);
});

it('deletes the chunks of a snapshot that was dropped while they waited for their write', () => {
  for (const offset of [0, 1, 2]) store.writeSnapshot('given up', offset, snapshotBytes(1));
  store.dropSnapshot('given up');
  engine.settle();
  persist(write(99, 1, []));
  expect(keysOf('chunk/')).toEqual([]);
});

it('a long log that was kept for a follower is verified, and read again instead of staying in memory', () => {
  engine = new MemoryEngine();
  engine.format(createDirectory(bootstrap, INCARNATION));
  serve(recover(engine.scan()));
  const log = entries(1, 40, 1, 1 << 20);
  persist(...log.map((one) => write(one.index, 1, [one])));
  const rows = { ...metadata(38, 1, new Uint8Array(0)), id: '38-1-rows' };
  store.sealSnapshot(rows, 36, 1);
  engine.settle();

  const { groups } = new Collection(engine.scan(), rows);
  const kept = [...groups.values()].filter((one) => Object.hasOwn(one, 'group'));
  expect(groups.size - kept.length).toBe(6);
  const { core } = serve(recover(engine.scan(), rows)).member;
  expect(core.entries.map(({ data }) => crc32c(data))).toEqual(
    log.slice(36).map((one) => one.checksum),
  );
  expect(recover(corrupted(keysOf('g')[34]!), rows).outcome).toBe('repairable');
});

it('rows from a received snapshot are used only if the log names a snapshot at their index', () => {
  const rows = { id: 'received', lastIncludedIndex: 6 };
  expect(rowsInForce(rows, [{ id: 'local', lastIncludedIndex: 4 }])).toBeNull();
  expect(rowsInForce(rows, [{ id: 'local', lastIncludedIndex: 6 }])).toBe(rows);
});
