/**
 * Proves which files of LevelDB are kept open, that their number is bounded, and that deleted ones
 * are closed, which frees their space.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { DurableFiles } from '../../packages/store/src/level/files.ts';
import { HeldFiles } from '../../packages/store/src/level/held-files.ts';
import { openRows } from '../../packages/store/src/level/level-rows.ts';

let folder: string;
let freeGiB: number;

beforeEach(() => {
  folder = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'seedraft-held-')));
  freeGiB = 100;
  vi.spyOn(fs, 'statfsSync').mockImplementation(
    () => ({ bavail: freeGiB, bsize: 2 ** 30 }) as fs.StatsFs,
  );
  syncBuiltinESMExports();
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(folder, { recursive: true, force: true });
});

/** Linux adds " (deleted)" to the name of a file that was deleted but is still open. */
function openFiles() {
  const targets = fs.readdirSync('/proc/self/fd').map((descriptor) => {
    try {
      return fs.readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      return '';
    }
  });
  const inFolder = targets.filter((target) => target.startsWith(`${folder}/`));
  return inFolder.map((target) => path.basename(target)).sort();
}

function create(names: string[], bytes = 0) {
  for (const name of names) {
    fs.writeFileSync(path.join(folder, name), '');
    fs.truncateSync(path.join(folder, name), bytes);
  }
}

const tables = (first: number, length: number) =>
  Array.from({ length }, (_, n) => `${first + n}.ldb`);
const untilOpen = (names: string[]) => expect.poll(openFiles).toEqual([...names].sort());

function hold() {
  const held = new HeldFiles(folder);
  onTestFinished(() => held.close());
}

describe.skipIf(process.platform !== 'linux')('held files', () => {
  test('tables and logs stay open until they are deleted, and the lock is never opened', async () => {
    create(['1.ldb', '2.log', 'LOCK', 'LOG', 'MANIFEST-3']);
    fs.symlinkSync('vanished', path.join(folder, '4.ldb'));
    hold();
    await untilOpen(['1.ldb', '2.log']);
    fs.rmSync(path.join(folder, '1.ldb'));
    await untilOpen(['2.log']);
    fs.rmSync(folder, { recursive: true });
    await untilOpen([]);
  });

  test('newer files displace small tables, and the oldest large ones beyond the limit', async () => {
    create(tables(1, 20), 64 << 20);
    create(['21.ldb', '22.log'], 4 << 20);
    hold();
    await untilOpen([...tables(1, 21), '22.log']);
    const { open } = fs.promises;
    let most = 0;
    vi.spyOn(fs.promises, 'open').mockImplementation((file) => {
      most = Math.max(most, openFiles().length + 1);
      return open(file);
    });
    syncBuiltinESMExports();
    create([...tables(23, 99), '122.log']);
    await untilOpen([...tables(6, 15), '22.log', ...tables(43, 79), '122.log']);
    expect(most).toBeLessThanOrEqual(96);
    expect(most).toBeGreaterThan(80);
  });

  test('all files are released when one cannot be opened, and held again afterwards', async () => {
    create(['1.ldb']);
    hold();
    await untilOpen(['1.ldb']);
    fs.symlinkSync('2.ldb', path.join(folder, '2.ldb'));
    await untilOpen([]);
    fs.rmSync(path.join(folder, '2.ldb'));
    await untilOpen(['1.ldb']);
  });

  test('nothing is held while the disk is nearly full', async () => {
    create(['1.ldb']);
    hold();
    await untilOpen(['1.ldb']);
    freeGiB = 1;
    await untilOpen([]);
  });

  test('open rows hold their log beside LevelDB, and closed rows hold nothing', async () => {
    const rows = await openRows(new DurableFiles(), folder, () => {});
    await expect.poll(() => openFiles().filter((name) => name.endsWith('.log'))).toHaveLength(2);
    await rows.close();
    expect(openFiles()).toEqual([]);
  });
});
