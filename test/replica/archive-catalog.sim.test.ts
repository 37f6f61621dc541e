/**
 * Tests the log archive. Given the names of the stored objects, it checks which log entries can be
 * restored and which objects the retention policy keeps. Also proves that a segment of the log is
 * refused if it is damaged or belongs to another cluster history.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { crc32c, encodeAfter } from '../../packages/codec/src/index.ts';
import { ArchiveCatalog } from '../../packages/replica/src/archive/catalog.ts';
import { ArchiveError } from '../../packages/replica/src/archive/errors.ts';
import { MomentSearch } from '../../packages/replica/src/archive/moment.ts';
import { SegmentChain } from '../../packages/replica/src/archive/replay.ts';
import { planRetention } from '../../packages/replica/src/archive/retention.ts';
import {
  decodeSegment,
  encodeSegment,
  fingerprintOf,
} from '../../packages/replica/src/archive/segment.ts';
import {
  formatSegmentName,
  parseSegmentName,
} from '../../packages/replica/src/archive/segment-name.ts';

/** Entry N has the date 10 N. */
function entry(index, branch = 0) {
  const data = Uint8Array.of(index, branch);
  return {
    index,
    term: 1,
    kind: 'command',
    data,
    checksum: crc32c(data),
    configuration: null,
    date: 10 * index,
    isSkipped: false,
  };
}

function segment(first, last, branch = 0) {
  const entries = Array.from({ length: last - first + 1 }, (_, at) => entry(first + at, branch));
  const name = {
    first,
    last,
    date: 10 * last,
    fingerprint: fingerprintOf(entries.at(-1)),
    code: 0,
    kind: 'segment',
  };
  return {
    history: 'h',
    name,
    previous: fingerprintOf(entry(first - 1, branch)),
    digest: '',
    entries,
  };
}

const INDEXES = Array.from({ length: 50 }, (_, index) => index + 1);
const index = fc.integer({ min: 1, max: 40 });
const archives = fc.record({
  names: fc.array(
    fc.tuple(index, fc.nat(8)).map(([first, more]) => segment(first, first + more).name),
    { maxLength: 25, size: 'max' },
  ),
  backups: fc
    .uniqueArray(index, { minLength: 1, maxLength: 20, size: 'max' })
    .map((all) => all.map((one) => ({ index: one, takenAt: 10 * one + 1 }))),
});

function orNull(action) {
  try {
    return action();
  } catch (error) {
    if (error instanceof ArchiveError) return null;
    throw error;
  }
}

const has = (names, at) => names.some(({ first, last }) => first <= at && at <= last);
const isRestorable = (archive, at) =>
  archive.backups.some((one) => one.index === at) ||
  (has(archive.names, at) && isRestorable(archive, at - 1));

test('exactly the entries that follow a backup without a gap can be restored', async () => {
  await fc.assert(
    fc.property(archives, (archive) => {
      const catalog = new ArchiveCatalog(archive.backups, archive.names);
      for (const to of INDEXES) {
        const plan = orNull(() => catalog.plan(to));
        const isListed = catalog
          .ranges()
          .some(({ backup, last }) => backup.index <= to && to <= last);
        expect([plan !== null, isListed]).toEqual(Array(2).fill(isRestorable(archive, to)));
        if (plan)
          expect(isRestorable({ backups: [plan.backup], names: plan.chain }, to)).toBe(true);
      }
    }),
  );
});

test('a time gives its own entry or a refusal, and never an entry beside a gap', async () => {
  await fc.assert(
    fc.property(archives, (archive) => {
      const catalog = new ArchiveCatalog(archive.backups, archive.names);
      for (const at of INDEXES) {
        const search = new MomentSearch(catalog, 10 * at + 5);
        const entries = search.names.flatMap(({ first, last }) => segment(first, last).entries);
        const found = orNull(() => search.find(entries).index);
        const mustFind = isRestorable(archive, at) && has(archive.names, at + 1);
        expect(mustFind ? found : (found ?? at)).toBe(at);
      }
    }),
  );
});

test('retention keeps its whole period restorable, and drops segments that are older', async () => {
  await fc.assert(
    fc.property(archives, fc.integer({ min: 1, max: 400 }), (archive, retention) => {
      const { needed, marker, expired } = planRetention(archive.backups, archive.names, retention);
      const left = archive.names.filter((name) => !expired.includes(name));
      const catalog = new ArchiveCatalog(needed, [marker, ...left]);
      const since = Math.max(...archive.backups.map(({ takenAt }) => takenAt)) - retention;
      for (const at of INDEXES.filter((one) => 10 * one + 9 >= since))
        expect(orNull(() => catalog.plan(at)) !== null).toBe(isRestorable(archive, at));
      expect(needed.filter(({ takenAt }) => takenAt <= since).length).toBeLessThan(2);
      const isExpired = ({ last }) => needed[0].takenAt <= since && last <= needed[0].index;
      expect(expired).toEqual(archive.names.filter(isExpired));
    }),
  );
});

test('of many backups, retention needs at most ten', () => {
  const backups = INDEXES.map((at) => ({ index: at, takenAt: 10 * at }));
  expect(planRetention(backups, [segment(1, 50).name], 400).needed.map((one) => one.index)).toEqual(
    [10, 15, 20, 25, 30, 35, 40, 45, 50],
  );
});

describe('segments', () => {
  const one = segment(3, 5);

  test('keep their name and their bytes', () => {
    expect(formatSegmentName(one.name)).toMatchInlineSnapshot(
      `"0000000000000005-3-50-030dd2c4-00000000.segment"`,
    );
    expect(Buffer.from(encodeSegment(one)).toString('base64')).toMatchInlineSnapshot(
      `"sCjMg4YBYWh4LzAwMDAwMDAwMDAwMDAwMDUtMy01MC0wMzBkZDJjNC0wMDAwMDAwMC5zZWdtZW50Gn9ApU5gg4YBABgeQgMA9PaGAQAYKEIEAPT2hgEAGDJCBQD09g=="`,
    );
    expect(parseSegmentName(formatSegmentName(one.name))).toEqual(one.name);
    expect(decodeSegment('h', one.name, encodeSegment(one))).toEqual(one);
  });

  test('are refused with any changed or missing byte, and in the folder of another history', () => {
    const bytes = encodeSegment(one);
    for (const at of bytes.keys()) {
      for (const bad of [bytes.with(at, bytes[at] ^ 4), bytes.subarray(0, at)])
        expect(() => decodeSegment('h', one.name, bad)).toThrow(/fails its checksum/);
    }
    expect(() => decodeSegment('other', one.name, bytes)).toThrow(
      /does not belong to the history other/,
    );
  });

  test('are refused with a right checksum over other contents', async () => {
    const head = [1, 'h', formatSegmentName(one.name), null, ''];
    const value = fc.jsonValue({ maxDepth: 2 });
    await fc.assert(
      fc.property(
        fc.oneof(
          value,
          fc.tuple(value, value, value).map((three) => [...head, three]),
        ),
        (body) => {
          const bytes = encodeAfter(4, body);
          new DataView(bytes.buffer, bytes.byteOffset).setUint32(0, crc32c(bytes, 0, 4), true);
          expect(() => decodeSegment('h', one.name, bytes)).toThrow(ArchiveError);
        },
      ),
    );
  });

  test.each([
    ['follows', segment(6, 8, 1), []],
    ['overlaps', segment(5, 8, 1), []],
    ['is not needed', segment(6, 8), [segment(6, 7, 1).name]],
  ])("are refused if a copy's segment %s", (_, next, others) => {
    const chain = new SegmentChain({ index: 3, term: 1 }, others);
    expect(chain.take(one)).toEqual(one.entries.slice(1));
    expect(() => chain.take(next)).toThrow(/two different entries/);
  });
});
