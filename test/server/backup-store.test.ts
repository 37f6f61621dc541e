/**
 * Proves that retention skips locked objects and deletes the rest, with a limit on failed attempts.
 */
import { expect, test } from 'vitest';
import { backupStore, runTask } from '../../packages/server/src/s3/backup-store.ts';
import { S3Failure } from '../../packages/server/src/s3/failure.ts';

/** Returns how many of 1,000 deletions were tried, if the first `failing` ones fail. */
async function deletionsTried(failing: number, code: string): Promise<number> {
  let requests = 0;
  const remove = async () => {
    if (++requests <= failing) throw new S3Failure(code, 'no');
  };
  const store = backupStore({ bucket: { remove }, prefix: '' }, 'cluster');
  const task = store.removeFromArchive(Array.from({ length: 1000 }, (_, at) => `${at}`));
  await expect(runTask(task, new AbortController().signal)).rejects.toMatchObject({ code });
  return requests;
}

test('a held segment is reported, and keeps no later one', async () => {
  expect(await deletionsTried(1, 'S3_DENIED')).toBe(1000);
});

test('a store that refuses everything or is down is not asked for each segment', async () => {
  expect(await deletionsTried(1000, 'S3_DENIED')).toBeLessThan(200);
  expect(await deletionsTried(1, 'S3_UNREACHABLE')).toBeLessThan(100);
});
