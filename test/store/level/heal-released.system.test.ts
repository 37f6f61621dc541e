/** Proves that rows which 0.8.0 has damaged are healed at their first start. */
import { expect, test } from 'vitest';
import { DurableFiles } from '../../../packages/store/src/level/files.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { sealRow } from '../../../packages/store/src/rows/sealed-row.ts';
import { unpack } from '../../released/fixtures.mjs';
import { temporaryFolder } from '../../tools/members.ts';

test('rows that 0.8.0 has damaged', async () => {
  const { file, rowBytes, newest } = unpack('0.8.0', 'stale-rows', temporaryFolder());

  async function expectNewestRows() {
    const rows = await openRows(new DurableFiles(), file('data'), expect.fail);
    const isNewest = (key) =>
      rows.get(key)?.equals(sealRow(key, Buffer.alloc(rowBytes, newest[key])));
    const stale = Object.keys(newest).filter((key) => !isNewest(key));
    await rows.close();
    expect(stale).toEqual([]);
    return rows.warning;
  }

  expect(await expectNewestRows()).toMatch(/^repaired \d+ keys? of the state on disk/);
  expect(await expectNewestRows()).toBeNull();
});
