/** Rows that LevelDB has brought back, or misreads, although they pass their checksums. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { DurableFiles } from '../../packages/store/src/level/files.ts';
import { openRows } from '../../packages/store/src/level/level-rows.ts';
import { RowVerifier, VERIFICATION } from '../../packages/store/src/level/row-verifier.ts';
import { MemberRows } from '../../packages/store/src/rows/rows.ts';
import { sealRow } from '../../packages/store/src/rows/sealed-row.ts';
import { spaceIn } from '../../packages/store/src/rows/value-log.ts';
import { temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';

test('a row whose content was collected after its deletion counts as deleted', async () => {
  const thresholds = { valueLogFileBytes: 1000 };
  const engine = await openRows(new DurableFiles(), temporaryFolder(), () => {}, thresholds);
  onTestFinished(() => engine.close());
  let answer;
  const events = {
    rowsWritten: () => answer(),
    rowsRead: (_, page) => answer(page.map(({ key }) => key)),
    rowsFailed: (_, code) => answer(code),
  };
  const rows = new MemberRows(engine, events, '', { spare: 2000 });
  const call = (begin) =>
    new Promise((resolve) => {
      answer = resolve;
      begin();
    });
  const row = (key) => ({ key, value: Uint8Array.of(1), content: new Uint8Array(500) });
  const write = (deletes, puts) => call(() => rows.write(1, { deletes, puts, saved: null }));
  async function untilCollected() {
    const { next } = spaceIn(engine);
    while (spaceIn(engine).first < next) await write([], [row('mkept')]);
  }

  await write([], [row('mgone')]);
  const puts = [{ key: 'mgone', value: engine.get('mgone') }];
  await write(['mgone'], []);
  await untilCollected();
  await call(() => engine.write({ deletes: [], puts }, answer));

  expect([rows.get('mgone'), rows.content('mgone')]).toEqual([undefined, undefined]);
  expect(await call(() => rows.read(2, 0, 'm', 'n', 1))).toEqual(['mkept']);
  await untilCollected();
  expect(engine.get('mgone')).toBeNull();
});

test.each([
  ['keeps differing from the scan is reported', Infinity, 1],
  ['differs only while a write lands is not', 3, 0],
])('a point read that %s', async (_, wrongReads, reports) => {
  const [old, scanned] = [1, 2].map((byte) => sealRow('mkey', Uint8Array.of(byte)));
  let reads = 0;
  const getNow = () => (++reads <= wrongReads ? old : scanned);
  const read = vi.fn(async () => ({ rows: [{ key: 'mkey', value: scanned }], isLast: true }));
  const database = { getNow, getMany: async () => [getNow()], read };
  const events = { rowsMisread: vi.fn(), rowsCheckDue: vi.fn((done) => done(true)) };
  const policy = { ...VERIFICATION, pause: 0, interval: 0 };
  const contents = { first: 0, end: 0 };
  const verifier = new RowVerifier(
    { database, contents, location: temporaryFolder() },
    policy,
    events,
  );
  // The second pass never gets past its check of the digest.
  events.rowsCheckDue.mockImplementationOnce((done) => done(true)).mockImplementation(() => {});
  void verifier.run('files');
  await until('the second pass', () => events.rowsCheckDue.mock.calls.length === 2);
  verifier.end();
  expect(reads).toBeGreaterThan(3);
  expect(events.rowsMisread).toHaveBeenCalledTimes(reports);
});

test.each([
  [
    'a row that fails its checksum',
    { rows: [{ key: 'm', value: new Uint8Array(9) }] },
    'STATE_DAMAGED',
  ],
  ['a failed read', null, 'EIO'],
])('a scan reports %s by its own code', (_, page, code) => {
  const engine = { get: () => null, write() {}, drop() {}, read: (...args) => args.at(-1)(page) };
  const rowsFailed = vi.fn();
  new MemberRows(engine, { rowsFailed }, '', {}).read(1, 0, 'm', 'n', 1);
  expect(rowsFailed.mock.calls).toEqual([[1, code]]);
});
