/** Options with which a member does in seconds what takes it hours or days by default. */

import type { MonthOptions } from './member.ts';
import { LARGE_VALUE_BYTES } from './model.ts';

const MiB = 1 << 20;

export const SMALL_THRESHOLDS: Partial<MonthOptions> = {
  state: 'disk',
  // Nearly every read then reaches LevelDB.
  stateCacheBytes: MiB / 4,
  snapshot: { everyBytes: 2 * MiB, mostBytes: 2 * MiB, keepBytes: MiB / 2 },
  thresholds: {
    rows: { batchAfter: 20 },
    // A write buffer fills several files, so that the versions of a key can be split between two.
    rowsDatabase: { writeBufferSize: 3 * MiB, maxFileSize: MiB },
    logDatabase: { writeBufferSize: MiB, maxFileSize: MiB },
    verification: { bytesBefore: MiB, pause: 20, interval: 10_000 },
    compactor: { minGarbage: MiB, ordinaryGarbage: 8 * MiB, sliceBytes: 2 * MiB },
    valueLog: { shortest: LARGE_VALUE_BYTES, spare: MiB, rows: 256, movedBytes: MiB / 4 },
    valueLogFileBytes: MiB / 2,
  },
  // A handler of tables gets a quarter of the election timeout, also on a busy host.
  raft: { electionTimeoutMin: 2000, electionTimeoutMax: 3000 },
};

/** The object store holds its objects in memory, so it keeps few. */
export const scheduleBackups = (prefix: string): Record<string, string> => ({
  SEEDRAFT_BACKUP: prefix,
  SEEDRAFT_BACKUP_EVERY: '30s',
  SEEDRAFT_BACKUP_KEEP: '2',
  SEEDRAFT_ARCHIVE: '60s',
  SEEDRAFT_ARCHIVE_EVERY: '1s',
});
