/** Implements the backup scheduler's `BackupStore` on a cluster's folder in an S3 bucket. */
import type { BackupStore, Task } from '../../../replica/src/index.ts';
import { concurrently } from './archive.ts';
import { isInvalidBackup, type S3Backups } from './backups.ts';
import { S3Failure } from './failure.ts';
import { ARCHIVE, folderOf, nameOf, readName } from './location.ts';

/** Wraps an async action as a Task. The action must end soon after `signal` is aborted. */
export function* awaited<T>(action: (signal: AbortSignal) => Promise<T>): Task<T> {
  return (yield action) as T;
}

/** Runs a task that waits with `awaited`, until it ends or is aborted. */
export async function runTask(task: Task<unknown>, signal: AbortSignal): Promise<void> {
  for (let step = task.next(); !step.done;) {
    const action = step.value as (signal: AbortSignal) => Promise<unknown>;
    const [result] = await Promise.allSettled([action(signal)]);
    if (signal.aborted) return;
    step = result.status === 'fulfilled' ? task.next(result.value) : task.throw(result.reason);
  }
}

export function backupStore(backups: S3Backups, clusterId: string): BackupStore {
  const { bucket } = backups;
  const folder = folderOf(backups.prefix, clusterId);
  const root = folder + ARCHIVE;
  return {
    url: (key) => backups.url(key),
    archiveUrl: (within) => backups.url(root + within),
    listBackups: () =>
      awaited(async (signal) => {
        const found = [];
        for await (const object of bucket.listFolder(folder, signal)) {
          const name = readName(object.key);
          if (name === null || object.key !== folder + nameOf(name)) continue;
          found.push({ ...object, index: name.index, takenAt: name.takenAt });
        }
        return found;
      }),
    originOf: (key) => awaited((signal) => backups.originOf(key, signal)),
    verify: (key) =>
      awaited(async (signal) => {
        try {
          await backups.check(key, signal);
          return { outcome: 'whole' };
        } catch (error) {
          if (!(error instanceof S3Failure)) throw error;
          if (error.code === 'S3_COLD') return { outcome: 'cold' };
          if (error.code === 'S3_NO_OBJECT') return { outcome: 'missing' };
          if (!isInvalidBackup(error)) throw error;
          return { outcome: 'damaged', reason: error.message };
        }
      }),
    removeBackup: (key) => awaited((signal) => bucket.remove(key, signal)),
    listArchive: (within, after) =>
      awaited(async (signal) => {
        const prefix = root + within;
        const found = [];
        for await (const { key, isCold } of bucket.list(prefix, signal, after && prefix + after))
          found.push({ name: key.slice(prefix.length), isCold });
        return found;
      }),
    writeEmpty: (key) => awaited((signal) => bucket.put(root + key, new Uint8Array(0), signal)),
    removeFromArchive: (keys) =>
      awaited((signal) => removeAll(keys, (key) => bucket.remove(root + key, signal))),
  };
}

/**
 * If the store refuses to delete an object, `removeAll` continues, because only a few objects may
 * be locked. It gives up after this many refusals, because the store may refuse every object.
 */
const MAX_REFUSALS = 100;

/**
 * Deletes the objects, and skips those that the store refuses to delete. Afterwards, throws the
 * first refusal, if any.
 */
async function removeAll(
  keys: readonly string[],
  remove: (key: string) => Promise<void>,
): Promise<void> {
  const refusals: S3Failure[] = [];
  const onFailure = (error: unknown): void => {
    const isRefusal = error instanceof S3Failure && error.code === 'S3_DENIED';
    if (!isRefusal || refusals.push(error) >= MAX_REFUSALS) throw error;
  };
  for await (const _ of concurrently(keys, (key) => remove(key).catch(onFailure)));
  if (refusals.length > 0) throw refusals[0];
}
