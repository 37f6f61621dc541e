/**
 * Proves, on a store in memory and a virtual clock, when a leader makes backups, what it reports,
 * and that it deletes only its own objects, and only if intact ones replace them.
 */

import { describe, expect, test } from 'vitest';
import {
  BackupScheduler,
  formatSegmentName,
  isUpToDate,
} from '../../packages/replica/src/index.ts';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const FIRST_DATE = 1000 * DAY;
const ORIGINAL = { id: 'here', copies: 0, recordedAt: 0 };
const ARCHIVE = { retention: 3 * HOUR, interval: 4000 };

/**
 * Runs a leader's backup scheduler on a fake store. A test can replace `refuses` in the result: it
 * is called for each request to the store, and makes it fail by returning an error code.
 */
function leader({ keep = 0, archive = undefined, directory = ORIGINAL } = {}) {
  const history = { id: 'h', parent: '', forkIndex: 0, firstIndex: 1 };
  const it = {
    now: 0,
    turns: 0,
    /** By how much the member's clock and the store's are wrong. */
    skew: { member: 0, store: 0 },
    member: {
      history,
      term: 3,
      lastIndex: 1,
      incarnation: 'a',
      members: ['a', 'b'],
      lineage: ['a'],
    },
    backups: new Map(),
    archive: new Map(),
    requests: [],
    log: [],
    refuses: () => undefined,
    /** A test can replace this to make a read return a wrong result. */
    misreads: () => undefined,
    keepsMetadata: true,
  };
  if (archive)
    it.member.archive = { index: 0, pendingEntries: 0, breakIndex: 0, mayWrite: true, failure: '' };
  const storeDate = () => FIRST_DATE + it.now + it.skew.store;
  const date = () => FIRST_DATE + it.now + it.skew.member;

  function* request(name, key, perform) {
    it.requests.push(`${name} ${key}`.trim());
    const code = it.refuses(name, key);
    if (code) throw Object.assign(new Error(`${code}: refused`), { code });
    yield 0;
    return perform();
  }
  it.addBackup = (index, more = {}) => {
    const key = `${it.member.history?.id ?? ''}@${index}/${it.now}`;
    const members = it.keepsMetadata ? it.member.lineage : [];
    const origin = { members, history: it.member.history?.id ?? '', index, term: 1, ...more };
    const times = { takenAt: date(), modified: storeDate() };
    it.backups.set(key, { key, index, ...times, bytes: 1, tag: '', isCold: false, origin });
    return it.backups.get(key);
  };
  it.addSegment = (first, last) => {
    const name = { first, last, date: date(), fingerprint: 0, code: 0, kind: 'segment' };
    const key = `${it.member.history.id}/log/${formatSegmentName(name)}`;
    it.archive.set(key, { modified: storeDate() });
    return key;
  };
  /** Commits one entry, and archives it. */
  it.write = () => {
    const index = ++it.member.lastIndex;
    if (!archive) return undefined;
    it.member.archive.index = index;
    return it.addSegment(index, index);
  };

  const store = {
    url: (key) => key,
    archiveUrl: (folder) => folder,
    listBackups: () =>
      request('list', '', () => [...it.backups.values()].map((one) => ({ ...one }))),
    originOf: (key) => request('head', key, () => it.backups.get(key).origin),
    verify: (key) =>
      request(
        'read',
        key,
        () =>
          it.misreads(key) ??
          (it.backups.get(key).isDamaged
            ? { outcome: 'damaged', reason: 'a bit' }
            : { outcome: 'whole' }),
      ),
    removeBackup: (key) => request('delete', key, () => it.backups.delete(key)),
    listArchive: (folder, after) =>
      request('list', folder, () =>
        [...it.archive.keys()]
          .filter((key) => key.startsWith(folder) && key > folder + after)
          .sort()
          .map((key) => ({ name: key.slice(folder.length), isCold: !!it.archive.get(key).isCold })),
      ),
    writeEmpty: (key) => request('put', key, () => it.archive.set(key, { modified: storeDate() })),
    removeFromArchive: (keys) =>
      request('delete', '', () => {
        for (const key of keys) {
          const code = it.refuses('delete one', key);
          if (code) throw Object.assign(new Error(`${code}: refused`), { code });
          it.archive.delete(key);
        }
      }),
  };
  const source = {
    status: () => ({
      appliedIndex: it.member.lastIndex,
      ...it.member,
      archive: archive && { ...it.member.archive },
    }),
    directory,
    backUp: (_, first) => request('backup', '', () => it.addBackup(it.member.lastIndex, { first })),
    forkHistory() {
      const { history: parent, lastIndex: forkIndex } = it.member;
      it.member.lastIndex += 1;
      it.member.history = { id: 'child', parent: parent.id, forkIndex, firstIndex: forkIndex + 1 };
      if (archive) it.member.archive.index = 0;
    },
    now: () => it.now,
    date,
    *sleep(ms) {
      if (ms === 0) it.turns += 1;
      // Stretch the scheduler's 200 ms poll, or simulating a day would be slow.
      yield ms === 200 ? 10_000 : ms;
    },
    log: (_level, _fields, message) => it.log.push(message),
    explain: ({ code, message }) => {
      if (code === undefined) throw new Error(message);
      return { code, message };
    },
  };
  const plan = { every: HOUR, keep, checkEvery: 10 * MINUTE, archive };
  const scheduler = new BackupScheduler(store, source, plan);
  const task = scheduler.taskFor(true);
  let wakesAt = 0;

  it.run = (ms = 0) => {
    const end = it.now + ms;
    while (wakesAt <= end) {
      it.now = wakesAt;
      wakesAt += task.next().value;
    }
    it.now = end;
  };
  /** Simulates hours, each with one write and ending just after the hourly backup. */
  it.runHours = (hours) => {
    for (let n = 0; n < hours; n += 1) {
      it.write();
      it.run(HOUR);
    }
  };
  it.indexes = () => [...it.backups.values()].map(({ index }) => index);
  it.at = (index) => [...it.backups.values()].find((one) => one.index === index);
  it.segments = () =>
    [...it.archive.keys()].flatMap((key) => /(\d+)-.*segment$/.exec(key)?.[1] ?? []).map(Number);
  it.count = (name) => it.requests.filter((one) => one.startsWith(name)).length;
  it.report = scheduler.report;
  it.restorable = () => scheduler.report.restorable(it.member);
  it.isUpToDate = () => isUpToDate(it.member.lastIndex, it.member.archive, it.restorable());
  it.problems = () =>
    ['BACKUP_NEEDED', 'BACKUP_FAILED', 'BACKUP_STORE']
      .flatMap((code) =>
        [...scheduler.report.problems(code).values()].map((one) => `${code} ${one}`),
      )
      .join('\n');
  return it;
}

describe('a leader whose state is wrong', () => {
  test('makes no backup until it is sound again', () => {
    const it = leader({ keep: 1 });
    it.run();
    it.member.isStateWrong = true;
    it.runHours(3);
    expect([it.indexes(), it.problems()]).toEqual([[1], expect.stringContaining('STATE_DIVERGED')]);
    it.member.isStateWrong = false;
    it.run(15 * MINUTE);
    expect([it.indexes(), it.problems()]).toEqual([[4], '']);
  });

  test('deletes no older backup if it learns that just after the copy', () => {
    const it = leader({ keep: 1 });
    it.run();
    it.refuses = (name) => {
      if (name === 'backup') it.member.isStateWrong = true;
    };
    it.runHours(1);
    expect(it.indexes()).toEqual([1, 2]);
  });
});

describe('what can be restored', () => {
  test('an archive whose backups all fail is not up to date, and the retries back off', () => {
    const it = leader({ archive: ARCHIVE });
    it.refuses = (name) => name === 'backup' && 'S3_DENIED';
    it.write();
    it.run(HOUR);
    expect(it.isUpToDate()).toBe(false);
    expect(it.problems()).toMatch(/^BACKUP_NEEDED Nothing can.*\nBACKUP_FAILED .*S3_DENIED/);
    expect(it.count('backup')).toBe(10);
    it.refuses = () => undefined;
    it.run(15 * MINUTE);
    expect([it.isUpToDate(), it.problems()]).toEqual([true, '']);
  });

  test.each([
    ['the only backup is deleted', (it) => it.backups.clear()],
    ['the only backup moves to cold storage', (it) => Object.assign(it.at(1), { isCold: true })],
    ['it is overwritten', (it) => Object.assign(it.at(1), { isDamaged: true, tag: 'other' })],
    ['a segment is deleted', (it, keys) => it.archive.delete(keys[0])],
    ['the last segment is deleted', (it, keys) => it.archive.delete(keys[1])],
    [
      'the last segment moves to cold storage',
      (it, keys) => (it.archive.get(keys[1]).isCold = true),
    ],
  ])('if %s, the next check raises a problem and makes a backup', (_, strike) => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    const keys = [it.write(), it.write()];
    it.run(11 * MINUTE);
    expect(it.isUpToDate()).toBe(true);
    strike(it, keys);
    let seen;
    it.refuses = (name) => {
      if (name === 'backup') seen = [it.isUpToDate(), it.problems()];
    };
    it.run(10 * MINUTE);
    expect(seen).toEqual([false, expect.stringMatching(/^BACKUP_NEEDED/)]);
    expect([it.indexes().at(-1), it.isUpToDate()]).toEqual([3, true]);
  });

  test('a gap or a failed listing invalidates what the last check found restorable', () => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    it.member.archive.breakIndex = 1;
    expect(it.restorable()).toBeNull();
    it.run(MINUTE);
    expect(it.isUpToDate()).toBe(true);
    it.refuses = () => 'S3_UNREACHABLE';
    it.run(11 * MINUTE);
    expect([it.restorable(), it.problems()]).toEqual([null, expect.stringMatching(/UNREACHABLE/)]);
  });

  test('the archive is not up to date while it lacks entries received in a snapshot', () => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    it.member.lastIndex = 50;
    expect(it.isUpToDate()).toBe(false);
  });

  test('a new leader looks at the store only after it has applied its log, and reports a long wait', () => {
    const it = leader();
    it.member.appliedIndex = 0;
    it.run(6 * MINUTE);
    expect([it.requests, it.problems()]).toEqual([
      [],
      expect.stringMatching(/not applied its log/),
    ]);
    delete it.member.appliedIndex;
    it.run(MINUTE);
    expect([it.indexes(), it.problems()]).toEqual([[1], '']);
  });

  test('the restorable ranges stop at a lost segment, and resume at the next backup', () => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    it.write();
    it.archive.delete(it.write());
    it.runHours(2);
    const ranges = it.restorable().ranges.map(({ from, to }) => [from.index, to.index]);
    expect(ranges).toEqual([
      [1, 2],
      [4, 5],
    ]);
  });

  test('backups back off if the store loses each one immediately', () => {
    const it = leader();
    it.refuses = (name) => void (name === 'list' && it.backups.clear());
    it.run(HOUR);
    expect(it.count('backup')).toBeLessThan(15);
    const before = it.count('backup');
    it.run(HOUR);
    expect(it.count('backup') - before).toBe(4);
  });

  test('between two backups an idle cluster sends two listings in ten minutes', () => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    it.requests.length = 0;
    it.run(55 * MINUTE);
    expect(it.requests).toEqual(Array(5).fill(['list', 'list h/log/']).flat());
  });
});

describe('backup-keep', () => {
  test('deletes backups from below feature level 5 by former members, but not by another cluster', () => {
    const it = leader({ keep: 2 });
    it.member.lastIndex = 9;
    for (const [index, ...members] of ['1yz', '2xy', '3uv', '4ax'])
      it.addBackup(+index, { members, history: '' });
    it.run(HOUR);
    expect(it.indexes()).toEqual([3, 4, 9]);
    expect(it.log.filter((line) => /@3.* belongs to another cluster/.test(line))).toHaveLength(1);
  });

  test("a backup ahead of the leader's log is neither counted nor deleted", () => {
    const it = leader({ keep: 1 });
    it.addBackup(99, { history: '' });
    it.runHours(2);
    expect(it.indexes()).toEqual([99, 3]);
  });

  test('the newer of two backups at one index is kept, even if both clocks went back', () => {
    const it = leader({ keep: 1 });
    it.run();
    it.skew = { member: -DAY, store: -DAY };
    it.run(HOUR);
    expect([...it.backups.keys()]).toEqual([`h@1/${HOUR}`]);
  });

  test('the oldest kept backup is verified again, and does not count if it is damaged', () => {
    const it = leader({ keep: 2 });
    it.run();
    it.runHours(1);
    it.at(2).isDamaged = true;
    it.runHours(1);
    expect(it.indexes()).toEqual([1, 3]);
    expect(it.log).toContainEqual(expect.stringMatching(/@2.* is damaged/));
  });

  test('nothing is deleted while fewer than backup-keep backups are intact', () => {
    const it = leader({ keep: 2 });
    it.run();
    it.runHours(1);
    for (const backup of it.backups.values()) backup.isDamaged = true;
    it.runHours(1);
    expect(it.indexes()).toEqual([1, 2, 3]);
  });

  test('verifying costs one read per new backup, however many backups are kept', () => {
    const it = leader({ keep: 5 });
    it.run();
    it.runHours(9);
    expect([it.indexes(), it.count('read')]).toEqual([[6, 7, 8, 9, 10], 5]);
  });

  test.each([
    ['read', 'S3_FAILED', /^BACKUP_STORE The old backups could not be deleted/],
    ['delete', 'S3_DENIED', /^BACKUP_STORE These credentials may not delete .*--backup-keep 0/],
  ])(
    'if the store refuses to %s, backups go on and a problem lasts until it works',
    (refused, code, problem) => {
      const it = leader({ keep: 2 });
      it.refuses = (name) => name === refused && code;
      it.run();
      it.runHours(2);
      expect([it.indexes(), it.problems()]).toEqual([[1, 2, 3], expect.stringMatching(problem)]);
      it.refuses = () => undefined;
      it.runHours(1);
      expect([it.indexes(), it.problems()]).toEqual([[3, 4], '']);
    },
  );

  test('if the store drops metadata, one backup is made per interval and none is deleted', () => {
    const it = leader({ keep: 1 });
    it.keepsMetadata = false;
    it.run();
    it.runHours(2);
    expect([it.indexes(), it.problems()]).toEqual([[1, 2, 3], expect.stringMatching(/metadata/)]);
  });
});

describe('retention of the archive', () => {
  const afterHours = (hours, prepare = () => {}) => {
    const it = leader({ keep: 1, archive: ARCHIVE });
    it.run();
    it.runHours(hours - 1);
    prepare(it);
    it.runHours(1);
    return it;
  };

  test('deletes everything before the last backup that is older than the retention', () => {
    const it = afterHours(5);
    expect([it.indexes(), it.segments()]).toEqual([
      [3, 4, 5, 6],
      [4, 5, 6],
    ]);
    expect(it.restorable().ranges).toMatchObject([{ from: { index: 3 }, to: { index: 6 } }]);
  });

  test.each(['member', 'store'])(
    "nothing expires early if the %s's clock jumps ahead by a day",
    (clock) => {
      const it = afterHours(5, ({ skew }) => Object.assign(skew, { [clock]: DAY }));
      expect(it.segments()).toEqual([4, 5, 6]);
    },
  );

  test('segments are kept if the backup that would replace them has become damaged', () => {
    const it = afterHours(5, ({ at }) => Object.assign(at(3), { isDamaged: true }));
    expect([it.indexes(), it.segments()]).toEqual([
      [2, 4, 5, 6],
      [3, 4, 5, 6],
    ]);
  });

  test.each([
    ['is not found once', { outcome: 'missing' }, [2, 3, 4, 5, 6]],
    ['arrives damaged once', { outcome: 'damaged', reason: 'a proxy' }, [3, 4, 5, 6]],
  ])('a backup that %s is not deleted', (_, result, left) => {
    const wrong = [result];
    const it = afterHours(5, (one) => {
      one.misreads = (key) => (key.startsWith('h@3/') ? wrong.pop() : undefined);
    });
    expect([wrong, it.indexes()]).toEqual([[], left]);
    it.runHours(1);
    expect([it.indexes(), it.problems()]).toEqual([[4, 5, 6, 7], '']);
  });

  test('unexpired segments are kept even if the backup before them is missing', () => {
    const it = afterHours(3, ({ backups, at }) => backups.delete(at(1).key));
    expect(it.segments()).toEqual([2, 3, 4]);
  });

  test('listing a long archive yields to the event loop, so that the member can serve', () => {
    const it = leader({ archive: ARCHIVE });
    it.run();
    for (let n = 0; n < 2500; n += 1) it.write();
    it.run(11 * MINUTE);
    expect(it.restorable().ranges).toMatchObject([{ from: { index: 1 }, to: { index: 2501 } }]);
    expect(it.turns).toBe(2);
  });

  test('a backup in cold storage is reported, and old segments are still deleted', () => {
    const it = afterHours(5, ({ at }) => Object.assign(at(3), { isCold: true }));
    expect([it.segments(), it.restorable().ranges[0].from.index]).toEqual([[4, 5, 6], 4]);
    expect(it.problems()).toMatch(/^BACKUP_STORE .*cold storage, such as h@3/);
  });

  test('nothing is deleted if a gap follows the new backup', () => {
    const it = afterHours(5, (one) => {
      one.refuses = (name) => {
        if (name === 'list' && one.at(6) && one.member.lastIndex === 6)
          one.archive.delete([one.write(), one.write()][0]);
        return name === 'backup' && one.at(6) && 'S3_DENIED';
      };
    });
    expect([it.member.lastIndex, it.indexes()]).toEqual([8, [2, 3, 4, 5, 6]]);
  });

  test('expired segments that could not be deleted remain restorable', () => {
    const it = afterHours(5, (one) => {
      one.refuses = (name) => name === 'delete' && 'S3_DENIED';
    });
    it.runHours(1);
    expect([...it.archive.keys()].filter((key) => key.endsWith('expired'))).toHaveLength(3);
    expect(it.restorable().ranges).toMatchObject([{ from: { index: 2 } }]);
  });
});

describe('copies of a cluster', () => {
  test('each backup rewrites the markers by which the current members claim the archive', () => {
    const it = leader({ archive: ARCHIVE });
    for (const claim of ['b/there', 'gone/there']) it.archive.set(`h/members/${claim}`, {});
    it.run();
    expect(it.requests.filter((one) => one.startsWith('put'))).toEqual([
      'put h/members/a/here',
      'put h/members/b/there',
    ]);
  });

  test.each([
    ['a segment', ARCHIVE, (it) => it.addSegment(2, 3)],
    ['a backup', undefined, (it) => it.addBackup(3)],
  ])(
    "an idle cluster starts a new history when it finds a clone's %s, and deletes nothing",
    (_, archive, strike) => {
      const it = leader({ keep: 1, archive });
      it.run();
      strike(it);
      it.run(11 * MINUTE);
      expect(it.member.history).toMatchObject({ parent: 'h' });
      expect([[...it.backups.keys()].at(-1), it.count('delete')]).toEqual([
        expect.stringMatching(/^child@2/),
        0,
      ]);
    },
  );

  test('a backup whose name has a wrong index is not mistaken for the backup of a clone', () => {
    const it = leader({ keep: 1 });
    it.addBackup(99, { index: 1 });
    it.runHours(1);
    expect([it.member.history.id, it.indexes()]).toEqual(['h', [99, 2]]);
  });

  test('only the first backup by a copy makes the original take an extra backup', () => {
    const it = leader({ archive: ARCHIVE });
    for (let n = 0; n < 3; n += 1) {
      it.run(MINUTE);
      it.addBackup(7, { history: 'copy' });
      it.run(10 * MINUTE);
    }
    expect(it.count('backup')).toBe(2);
    expect(it.problems()).toMatch(/^BACKUP_STORE .*a restore needs --history h\./);
  });

  test("each backup records the date and term of the cluster's first backup, even after that is deleted", () => {
    const it = leader({ keep: 1 });
    it.run();
    expect(it.at(1).origin.first).toBeNull();
    it.runHours(3);
    expect([it.indexes(), it.at(4).origin.first]).toEqual([[4], { modified: FIRST_DATE, term: 1 }]);
  });

  test.each([
    ['a copy', 3, true],
    ['an earlier leader on a moved directory', 2, false],
  ])(
    'the term decides whether a backup from below feature level 5 by %s is reported as foreign',
    (_, term, isProblem) => {
      const it = leader({ keep: 2 });
      it.run(MINUTE);
      it.addBackup(1, { members: ['a+1'], history: '', term, first: null });
      it.run(10 * MINUTE);
      expect(/^BACKUP_STORE Another cluster/.test(it.problems())).toBe(isProblem);
    },
  );

  const COPY = { id: 'there', copies: 1, recordedAt: 1 };

  test("a copy without an archive starts a new history at once, and leaves the original's backups alone", () => {
    const it = leader({ keep: 1, directory: COPY });
    const { key } = it.addBackup(1);
    it.run();
    expect(it.member.history.id).toBe('child');
    it.runHours(3);
    expect([...it.backups.keys()]).toEqual([key, expect.stringMatching(/^child@/)]);
  });

  test.each([
    ['the claim of the original', ORIGINAL, 'h/members/a/other', /is a copy/],
    ['its own record', COPY, 'h/members/b/other', /is a copy/],
    [
      'segments without any claim',
      { ...ORIGINAL, recordedAt: 1 },
      null,
      /no longer records which data directories wrote it/,
    ],
  ])(
    'a member without --archive writes nothing if %s shows that it may be a copy',
    (_, directory, claim, cause) => {
      const it = leader({ keep: 1, directory });
      it.addSegment(1, 1);
      if (claim) it.archive.set(claim, {});
      it.run(HOUR);
      expect([it.indexes(), it.member.history.id]).toEqual([[], 'h']);
      expect(it.problems()).toMatch(cause);
    },
  );

  test('the original without --archive makes backups, and deletes none while segments exist', () => {
    const it = leader({ keep: 1 });
    it.addSegment(1, 1);
    it.run();
    it.runHours(2);
    expect(it.indexes()).toEqual([1, 2, 3]);
  });
});

test.each(['member', 'store'])(
  "a %s's clock that was ahead does not delay the next backup",
  (clock) => {
    const it = leader();
    it.skew[clock] = DAY;
    it.addBackup(1);
    it.skew = { member: 40 * MINUTE, store: 40 * MINUTE };
    it.write();
    it.run(19 * MINUTE);
    expect(it.indexes()).toEqual([1]);
    it.run(2 * MINUTE);
    expect(it.indexes()).toEqual([1, 2]);
  },
);

describe('a bucket that locks young objects', () => {
  function locked(hours) {
    const it = leader({ keep: 2, archive: ARCHIVE });
    const isYoung = (key) =>
      (it.archive.get(key) ?? it.backups.get(key))?.modified > FIRST_DATE + it.now - hours * HOUR;
    it.refused = new Set();
    it.refuses = (name, key) =>
      ['put', 'delete', 'delete one'].includes(name) &&
      isYoung(key) &&
      it.refused.add(name) &&
      'S3_DENIED';
    it.runHours(20);
    expect([...it.refused]).toEqual(expect.arrayContaining(['put', 'delete one']));
    expect(it.log.join()).not.toContain('backup failed');
    return it;
  }

  test('for less than the retention changes nothing', () => {
    const free = leader({ keep: 2, archive: ARCHIVE });
    free.runHours(20);
    const it = locked(2.5);
    expect([it.indexes(), it.segments(), it.problems()]).toEqual([
      free.indexes(),
      free.segments(),
      '',
    ]);
  });

  test('for longer is reported, and each object goes once it may', () => {
    const it = locked(8.5);
    expect([it.indexes().length, it.segments().length]).toEqual([9, 8]);
    expect(it.problems()).toMatch(/^BACKUP_STORE .*uses object lock/);
  });

  test('must accept a first claim, or nothing is deleted', () => {
    const it = leader({ keep: 2, archive: ARCHIVE });
    it.refuses = (name, key) => name === 'put' && !key.includes('/log/') && 'S3_DENIED';
    it.runHours(8);
    expect([it.count('delete'), it.log.join()]).toEqual([0, expect.stringContaining('S3_DENIED')]);
  });
});
