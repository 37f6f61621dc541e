/** Proves that a backup waits for rows that are still being read from the disk. */
import { expect, test, vi } from 'vitest';
import { localBackup } from '../../packages/node/src/storage/local-backup.ts';

test('a backup holds the chunks that arrive later, and then releases the state', async () => {
  const ready = [Uint8Array.of(1)];
  const capture = {
    next: () => ready.shift(),
    more: (done) =>
      setImmediate(() => {
        ready.push(Uint8Array.of(2), null);
        done();
      }),
    release: vi.fn(),
  };
  const bytes = [];
  for await (const chunk of localBackup({}, capture, () => {}).chunks) bytes.push(...chunk);
  expect(bytes).toEqual([1, 2]);
  expect(capture.release).toHaveBeenCalledOnce();
});
