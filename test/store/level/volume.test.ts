/** Proves that free space is counted in the blocks that the file system means. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freeBytesOf } from '#store/level';
import { watchHeadroom } from '../../../packages/node/src/driver/headroom.ts';
import { spyOnFs } from '../../tools/like-windows.ts';
import { temporaryFolder } from '../../tools/members.ts';

const [FUSE, NFS, MIB] = [0x65735546, 0x6969, 1 << 20];
const onLinux = test.runIf(process.platform === 'linux');

/** A folder on such a volume. `said` is what the program `stat` prints, if there is one. */
function volume(stats, said) {
  const folder = temporaryFolder();
  if (said) writeFileSync(path.join(folder, 'stat'), `#!/bin/sh\necho ${said}`, { mode: 0o700 });
  vi.stubEnv('PATH', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  spyOnFs('statfsSync').mockReturnValue(stats);
  return folder;
}

onLinux.each([
  ['virtiofs, where Node has frsize', { type: FUSE, bsize: MIB, frsize: 512 }, null, 512],
  ['virtiofs', { type: FUSE, bsize: MIB }, `${MIB} 8192`, 8192],
  ['virtiofs without the program stat', { type: FUSE, bsize: MIB }, null, 4096],
  ['FUSE with large blocks', { type: FUSE, bsize: MIB }, `${MIB} ${MIB}`, MIB],
  ['NFS', { type: NFS, bsize: MIB }, null, MIB],
])('%s', (_, stats, said, unit) => {
  expect(freeBytesOf(volume({ ...stats, blocks: 1000, bavail: 10 }, said))).toBe(10 * unit);
});

onLinux('a leader finds virtiofs with 100 MiB nearly full', () => {
  const directory = volume({ type: FUSE, bsize: MIB, blocks: 1e7, bavail: 25_600 }, null);
  expect(watchHeadroom({ directory }, { neverGrows: () => true }, { now: () => 0 })()).toBe(true);
});
