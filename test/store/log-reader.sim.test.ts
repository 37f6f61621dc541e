/** Proves that a log within a value is never read as records, and that damage is still found. */
import { crc32c } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { readWhole } from '../../packages/store/src/leveldb-reader/directory.ts';
import { readLog } from '../../packages/store/src/leveldb-reader/log-reader.ts';
import { frameRecord } from '../../sim/src/disk/level-format.ts';
import { createByteDisk } from '../../sim/src/index.ts';
import { bootstrap, entries, entry, INCARNATION, knobs, write } from '../sim/disk/fixtures.ts';
import { TestHost } from '../sim/disk/host.ts';

const logWith = (records) =>
  records.reduce((log, one) => Buffer.concat([log, frameRecord(one, log.length)]), Buffer.alloc(0));
const filled = (count, bytes) =>
  Array.from({ length: count }, (_, n) => Buffer.alloc(bytes, n + 9));
const summary = ({ records, damages, tail }) => [records.length, damages.length, tail?.offset];

/** The first record leaves 1,000 bytes of its block, so the second has two fragments. */
const FIRST = Buffer.alloc(32_768 - 1007, 9);
const TORN_AT = FIRST.length + 7;
const WITH_LOG = logWith([FIRST, Buffer.concat([logWith(filled(20, 93)), Buffer.from('end')])]);

test('a value with a log in it is cut off, wherever the write ends', () => {
  for (let length = TORN_AT + 1; length < WITH_LOG.length; length += 1)
    expect(summary(readLog(WITH_LOG.subarray(0, length))), `${length}`).toEqual([1, 0, TORN_AT]);
});

test('it is cut off, whichever of its sectors are lost', () => {
  const first = Math.floor(TORN_AT / 512);
  const count = Math.ceil(WITH_LOG.length / 512) - first;
  for (let lost = 1; lost < 2 ** count; lost += 1) {
    const bytes = Buffer.from(WITH_LOG);
    for (let n = 0; n < count; n += 1) {
      const end = Math.min(bytes.length, (first + n + 1) * 512);
      if (lost & (1 << n)) bytes.fill(0, Math.max(TORN_AT, (first + n) * 512), end);
    }
    expect(summary(readLog(bytes)), lost.toString(2)).toEqual([1, 0, TORN_AT]);
  }
});

test('any flipped bit in a header is damage, and costs only its record', () => {
  for (let bit = 0; bit < 7 * 8; bit += 1) {
    const bytes = logWith(filled(5, 93));
    bytes[100 + (bit >> 3)] ^= 1 << (bit & 7);
    expect(summary(readLog(bytes)), `${bit}`).toEqual([4, 1, undefined]);
  }
});

test('a lost write is damage if the log ends intact, or goes on in a later block', () => {
  const short = logWith(filled(10, 93)).fill(0, 100, 512);
  expect(summary(readLog(short))).toEqual([5, 1, undefined]);
  const long = logWith(filled(400, 93)).fill(0, 100, 512);
  expect(summary(readLog(long.subarray(0, -1)))).toEqual([394, 1, expect.any(Number)]);
});

test('a simulated crash while such a value is written leaves the disk intact', () => {
  const started = (seed) => {
    const host = new TestHost(seed);
    const disk = createByteDisk({ host, knobs, incarnation: INCARNATION, bootstrap });
    disk.recover();
    for (let seq = 1; seq <= 12; seq += 1) {
      disk.persist(write(seq, 1, entries(seq, seq, 1, seed)));
      host.run();
    }
    return { host, disk };
  };
  const { files } = started(100).disk;
  const data = readWhole(
    files,
    files.list().findLast((name) => name.endsWith('.log')),
  ).bytes;
  expect(readLog(data).records.length).toBeGreaterThan(10);

  const lengths = new Set();
  for (let seed = 1; seed <= 60; seed += 1) {
    const { host, disk } = started(seed);
    disk.persist(write(13, 1, [{ ...entry(13, 1), data, checksum: crc32c(data) }]));
    disk.crash('torn');
    host.crash();
    const recovery = disk.recover();
    expect(recovery.outcome, `seed ${seed}: ${recovery.sentence}`).toBe('intact');
    lengths.add(recovery.member.core.entries.length);
  }
  expect(lengths).toContain(12);
});
