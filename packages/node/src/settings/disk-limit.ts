/**
 * Derives a limit of the state from the size of its volume. A full disk refuses even deletions,
 * while a state at its limit accepts them.
 */
import { statfsSync } from 'node:fs';
import path from 'node:path';

/** The log, the reserve and a compaction need this much, whatever the size of the state. */
const BASE_BYTES = 600e6;
/** Overwritten values and a snapshot can each take as much space as the state. */
const COPIES = 3;

/** Returns Infinity if the size of the volume is unknown. */
export function stateLimitOfVolume(directory: string): number {
  const size = sizeOfVolume(path.resolve(directory));
  return Math.floor(Math.max(size - BASE_BYTES, size / 4) / COPIES);
}

/** At a member's first start, its directory may not exist yet. */
function sizeOfVolume(directory: string): number {
  try {
    const { blocks, bsize } = statfsSync(directory);
    return blocks * bsize || Infinity;
  } catch (error) {
    const parent = path.dirname(directory);
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT' && parent !== directory;
    return isMissing ? sizeOfVolume(parent) : Infinity;
  }
}
