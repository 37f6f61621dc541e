/** Notes the files that the top level of a user's code reads, such as a price list or a key. */
import { observeReads } from '../../../support/src/index.ts';
import { readStamp } from './watcher.ts';

/** A file has its stamp, or null if it has changed during the load. */
export type FileReads = readonly (readonly [file: string, stamp: string | null])[];

/** Node reads modules through the same functions, and the kernel's files have no useful stamps. */
const IGNORED = /\.([cm]?js|map)$|^\/(proc|sys|dev)\//;

/** `onReads` is called even if `load` fails, since a missing or broken file may be the cause. */
export async function recordReads<T>(
  load: () => Promise<T>,
  onReads: (reads: FileReads) => void,
): Promise<T> {
  const stamps = new Map<string, string>();
  try {
    return await observeReads(load, (file) => {
      if (!IGNORED.test(file) && !stamps.has(file)) stamps.set(file, readStamp(file));
    });
  } finally {
    onReads([...stamps].map(([file, stamp]) => [file, stamp === readStamp(file) ? stamp : null]));
  }
}
