/** Free space on the volume of a data directory. */
import { statfsSync } from 'node:fs';

/**
 * Free bytes below which nothing is written. LevelDB needs room to finish a memtable and a
 * compaction: after it has met a full disk it refuses all writes, and a partly written record
 * cannot be undone.
 */
export const RESERVE_BYTES = 64 << 20;

/** Returns the size and the free space of the directory's volume, or throws if they are unknown. */
export function measureVolume(directory: string): { readonly size: number; readonly free: number } {
  const { blocks, bavail, frsize, bsize } = statfsSync(directory);
  // Linux counts in `frsize`. Its `bsize` is the best size for a transfer, 1 MiB on virtiofs.
  const unit = (process.platform === 'linux' && frsize) || bsize;
  return { size: blocks * unit, free: bavail * unit };
}

export function freeBytesOf(directory: string): number {
  return measureVolume(directory).free;
}
