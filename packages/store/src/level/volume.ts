/** Free space on the volume of a data directory. */
import { spawnSync } from 'node:child_process';
import { type StatsFs, statfsSync } from 'node:fs';

/**
 * Free bytes below which nothing is written. LevelDB needs room to finish a memtable and a
 * compaction: after it has met a full disk it refuses all writes, and a partly written record
 * cannot be undone.
 */
export const RESERVE_BYTES = 64 << 20;

const PAGE_BYTES = 4096;
/** The `bsize` of virtiofs under Docker Desktop, which counts in pages. */
const VIRTIOFS_BSIZE = 1 << 20;
/** NFS, ZFS, CephFS, and SMB 1 and 2 have a large `bsize`, and do count in it. */
const COUNTS_IN_BSIZE: readonly number[] = [0x6969, 0x2fc12fc1, 0xc36400, 0xff534d42, 0xfe534d42];

/** The answers of `askBlockBytes`, by directory and `bsize`. */
const asked = new Map<string, number>();

/** Returns the size and the free space of the directory's volume, or throws if they are unknown. */
export function measureVolume(directory: string): { readonly size: number; readonly free: number } {
  const stats = statfsSync(directory);
  const unit = blockBytes(directory, stats);
  return { size: stats.blocks * unit, free: stats.bavail * unit };
}

export function freeBytesOf(directory: string): number {
  return measureVolume(directory).free;
}

/**
 * Linux counts blocks in `frsize`, which Node 20 does not report. `bsize` is the best size for a
 * transfer, and the same on most file systems.
 */
function blockBytes(directory: string, stats: StatsFs & { readonly frsize?: number }): number {
  const { frsize, bsize, type } = stats;
  if (process.platform !== 'linux') return bsize;
  if (frsize) return frsize;
  if (bsize <= PAGE_BYTES || COUNTS_IN_BSIZE.includes(type)) return bsize;
  const key = `${bsize} ${directory}`;
  if (!asked.has(key)) {
    const guess = bsize === VIRTIOFS_BSIZE ? PAGE_BYTES : bsize;
    asked.set(key, askBlockBytes(directory, bsize) ?? guess);
  }
  return asked.get(key)!;
}

/** Asks the program `stat`. Returns null if there is none, or if it has seen another volume. */
function askBlockBytes(directory: string, bsize: number): number | null {
  try {
    const words = ['-f', '-c', '%s %S', '--', directory];
    const { stdout } = spawnSync('stat', words, { encoding: 'latin1', timeout: 2000 });
    const match = /^(\d+) ([1-9]\d*)\n$/.exec(stdout ?? '');
    return match !== null && Number(match[1]) === bsize ? Number(match[2]) : null;
  } catch {
    // Node's permission model may forbid child processes.
    return null;
  }
}
