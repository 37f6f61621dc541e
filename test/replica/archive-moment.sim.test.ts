/** Proves that a restore by time finds the right entry or refuses, even if a clock was wrong. */
import * as fc from 'fast-check';
import { crc32c } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { ArchiveCatalog } from '../../packages/replica/src/archive/catalog.ts';
import { MomentSearch } from '../../packages/replica/src/archive/moment.ts';
import { toArchived } from '../../packages/replica/src/archive/segment.ts';
import {
  COMMAND,
  encodeEnvelope,
  encodeEvaluated,
  encodeSwitch,
} from '../../packages/replica/src/contract/envelope.ts';

const START = Date.UTC(2030, 0);
const MINUTE = 60_000;
const SESSION = { kind: COMMAND, sessionId: 0, sequence: 0, firstIncomplete: 0 };

/** Each of these builds a log entry's data for a given cluster time. */
const put = (time) => encodeEnvelope(COMMAND, time, 0, 0, 0, 'put');
const call = (time) => encodeEvaluated(SESSION, time, [['call']], [0, 0, [0], null]);
const pause = (time) => encodeSwitch({ timers: true }, time);

/**
 * Builds an archive: a backup of entry 1, followed by `segments`. Each is a list of entries
 * `{ at, wrongBy, data }`, where `at` is the true time and `wrongBy` the error of the leader's
 * clock. `stored` converts a true time to the object store's timestamp.
 */
function catalogOf(segments, stored = (at) => START + at, backups = []) {
  let index = 1;
  const entriesOf = new Map();
  for (const segment of segments) {
    const entries = segment.map(({ at, wrongBy = 0, data = put, date = START + at + wrongBy }) => {
      const bytes = data(at);
      return {
        index: ++index,
        term: 1,
        kind: 'command',
        data: bytes,
        checksum: crc32c(bytes),
        date,
      };
    });
    if (segment[0].isLost) continue;
    const date = entries.findLast((entry) => entry.date > 0)?.date ?? 0;
    const name = { first: entries[0].index, last: index, date, kind: 'segment', code: 0 };
    entriesOf.set({ ...name, modified: stored(segment.at(-1).at + 500) }, entries);
  }
  const backup = { index: 1, takenAt: START, modified: stored(0) };
  const catalog = new ArchiveCatalog([backup, ...backups], [...entriesOf.keys()]);
  return { catalog, entriesOf };
}

function archiveOf(...description) {
  const { catalog, entriesOf } = catalogOf(...description);
  return (at) => {
    const search = new MomentSearch(catalog, START + at);
    try {
      const { index, warning } = search.find(search.names.flatMap((name) => entriesOf.get(name)));
      return warning === null ? index : `${index}: ${warning}`;
    } catch (error) {
      return error.code;
    }
  };
}

describe('a restore by time, when a clock was ten minutes wrong for some entries', () => {
  const runs = fc.record({
    sizes: fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 4, maxLength: 30, size: 'max' }),
    step: fc.constantFrom(1000, 40_000),
    from: fc.integer({ min: 4, max: 20 }),
    length: fc.integer({ min: 1, max: 40 }),
    wrongBy: fc.constantFrom(-10 * MINUTE, 10 * MINUTE),
  });

  test('finds the right entry or refuses, and still works for times an hour from those entries', async () => {
    await fc.assert(
      fc.property(runs, ({ sizes, step, from, length, wrongBy }) => {
        let n = 0;
        const next = () => ({
          at: 60 * MINUTE + ++n * step,
          wrongBy: from <= n && n < from + length ? wrongBy : 0,
        });
        const middle = sizes.map((size) => Array.from({ length: size }, next));
        const indexAt = archiveOf([[{ at: 1000 }], ...middle]);
        expect(indexAt(2000)).toBe(2);
        for (let k = 0; k < n; k += 1)
          expect([k + 2, 'DATES_DIFFER']).toContain(indexAt(60 * MINUTE + (k + 0.5) * step));
        const later = [[{ at: 180 * MINUTE }], [{ at: 181 * MINUTE }]];
        expect(archiveOf([[{ at: 1000 }], ...middle, ...later])(180.5 * MINUTE)).toBe(n + 3);
      }),
    );
  });
});

const singles = (...entries) => entries.map((entry) => [entry]);

test('dates that jump backwards cause a refusal, even without timestamps from the store', () => {
  const entries = singles(
    { at: 20 * MINUTE },
    { at: 21 * MINUTE, wrongBy: -10 * MINUTE },
    { at: 22 * MINUTE },
  );
  const indexAt = archiveOf(entries, () => 0);
  expect([indexAt(MINUTE), indexAt(20.5 * MINUTE)]).toEqual([1, 'DATES_DIFFER']);
});

test('a clock set back during an idle hour causes a refusal or a warning', () => {
  const wrong = (minutes) => ({ at: minutes * MINUTE, wrongBy: -10 * MINUTE });
  const indexAt = archiveOf(singles({ at: 1000 }, wrong(60), wrong(61), { at: 90 * MINUTE }));
  expect(indexAt(55 * MINUTE)).toBe('DATES_DIFFER');
  const once = archiveOf(singles({ at: 1000 }, wrong(60), { at: 90 * MINUTE }));
  expect(once(55 * MINUTE)).toMatch(/^3: .*long after that moment/);
});

test.each([
  ['is an hour ahead', (at) => START + at + 60 * MINUTE],
  ['is an hour behind', (at) => START + at - 60 * MINUTE],
  ['has dated a copy of the bucket', (at) => START + 600 * MINUTE + at / 10],
  ['was down', (at) => START + (at > 0 ? 30 * MINUTE + at / 10_000 : 0)],
])('a restore by time only warns if the store %s', (_, stored) => {
  const entries = singles(...[1, 5, 9, 13].map((minutes) => ({ at: minutes * MINUTE })));
  expect(archiveOf(entries, stored)(10 * MINUTE)).toMatch(
    /^4: entry [45] is dated .* but by the store's clock/,
  );
});

test('a clock that is a year ahead does not hide one that is ten minutes behind', () => {
  const find = archiveOf([
    [{ at: 500 }],
    [{ at: 1000, wrongBy: 365 * 1440 * MINUTE }],
    [{ at: 3000, wrongBy: -10 * MINUTE }],
    [{ at: 4000 }],
  ]);
  expect(find(2000)).toBe('DATES_DIFFER');
});

describe("if the members' clocks are right, a restore by time works despite", () => {
  const everyMinute = Array.from({ length: 30 }, (_, n) => [{ at: (n + 1) * MINUTE }]);

  test('a slow first backup, in a store whose clock is behind', () => {
    const stored = (at) => START + at - MINUTE + (at === 0 ? 20_000 : 0);
    expect(`${archiveOf(everyMinute, stored)(20.5 * MINUTE)}`).toMatch(/^21\b/);
  });

  test('an outage whose entries were uploaded in several segments', () => {
    const isInOutage = (at) => at > 10 * MINUTE && at < 20 * MINUTE;
    const stored = (at) => START + (isInOutage(at) ? 20 * MINUTE - 40_000 + at / 30 : at);
    expect(`${archiveOf(everyMinute, stored)(17.5 * MINUTE)}`).toMatch(/^18\b/);
  });

  test('a manual backup from a host whose clock is 10 s behind', () => {
    const manual = { index: 6, takenAt: START + 5 * MINUTE - 10_000, modified: START + 5 * MINUTE };
    expect(archiveOf(everyMinute, (at) => START + at + 30_000, [manual])(20.9 * MINUTE)).toBe(21);
  });
});

describe('a restore by time, with tables', () => {
  test('the log entry of a pause, which has no date of its own, is archived with an estimated one', () => {
    const data = pause(5);
    const entry = { index: 2, term: 1, kind: 'command', data, checksum: crc32c(data) };
    expect(toArchived(entry, { dateOf: () => 1 }, START, false).date).toBe(START);
  });

  test('an undated pause entry is placed by its cluster time', () => {
    const undated = (at) => ({ at, data: pause, date: 0 });
    const indexAt = archiveOf([
      [{ at: 1000, data: call }, undated(2000)],
      [undated(6000)],
      [undated(7000), { at: 8000, data: call }],
    ]);
    expect([1500, 4000, 6500, 7500].map((at) => parseInt(indexAt(at), 10))).toEqual([2, 3, 4, 5]);
    expect(indexAt(4000)).toMatch(/entry 4 records a pause or a resume, and has no timestamp/);
  });

  test('a date that was estimated too early does not make it include a command after the target time', () => {
    const entries = singles(
      { at: 1000, data: call },
      { at: 2000, data: call },
      { at: 2100, data: pause, wrongBy: -900 },
      { at: 9000, data: call },
    );
    expect(archiveOf(entries)(1500)).toBe(2);
  });

  test("an estimated date that is too late does not hide the next segment's commands", () => {
    const indexAt = archiveOf([
      [{ at: 1000, data: pause, wrongBy: 900 }],
      [
        { at: 1100, data: call },
        { at: 2000, data: call },
      ],
    ]);
    expect(indexAt(1500)).toBe(3);
  });

  test('an estimated date that is too late does not hide a gap in the archive', () => {
    const find = archiveOf([
      [
        { at: 1000, data: call },
        { at: 2000, wrongBy: 2000, data: pause },
      ],
      [{ at: 2500, data: call, isLost: true }],
      [{ at: 5000, data: call }],
    ]);
    expect(find(3000)).toBe('ARCHIVE_GAP');
  });

  test('an estimated date is not trusted if a wrong clock dated the next segment', () => {
    const find = archiveOf([
      [
        { at: 1000, data: call },
        { at: 2000, wrongBy: 2000, data: pause },
      ],
      [
        { at: 2500, data: call },
        { at: 5000, wrongBy: -10 * MINUTE, data: call },
      ],
      [{ at: 6000, data: call }],
    ]);
    expect(find(3000)).toBe('DATES_DIFFER');
  });

  test('it is refused if the first entry has an estimated date and the next a date from a wrong clock', () => {
    const find = archiveOf([
      [{ at: 2000, wrongBy: 2000, data: pause }],
      [{ at: 2500, wrongBy: -10 * MINUTE, data: call }],
      [{ at: 6000, data: call }],
    ]);
    expect(find(3000)).toBe('DATES_DIFFER');
  });

  test('it is refused for a period in which the dates of entries stood still because a clock went back', () => {
    const still = (at) => ({ at, data: call, date: START + 1000 });
    const indexAt = archiveOf(singles(still(1000), still(3000), { at: 5000, data: call }));
    expect([indexAt(2000), indexAt(4000)]).toEqual(['DATES_DIFFER', 3]);
  });
});
