/** Proves that free space is counted in the blocks that the file system means. */
import { expect, test } from 'vitest';
import { watchHeadroom } from '../../../packages/node/src/driver/headroom.ts';
import { freeBytesOf } from '../../../packages/store/src/level/index.ts';
import { spyOnFs } from '../../tools/like-windows.ts';

const VIRTIOFS = { bsize: 1 << 20, frsize: 4096, blocks: 1e7 };

test.runIf(process.platform === 'linux')('a leader finds virtiofs with 100 MiB nearly full', () => {
  spyOnFs('statfsSync').mockReturnValue({ ...VIRTIOFS, bavail: 25_600 });
  expect(freeBytesOf('.')).toBe(100 << 20);
  const isNearlyFull = watchHeadroom(
    { directory: '.' },
    { neverGrows: () => true },
    { now: () => 0 },
  );
  expect(isNearlyFull()).toBe(true);
});
