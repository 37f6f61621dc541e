/**
 * Lists an archive's segments in batches, yielding in between. A week produces 150,000 segments,
 * and the leader must keep serving requests meanwhile.
 */
import type { Index } from '../../../core/src/index.ts';
import {
  logFolder,
  namesFrom,
  parseSegmentName,
  type SegmentName,
} from '../archive/segment-name.ts';
import type { BackupSource, BackupStore, Task } from '../contract/backups.ts';

const NAMES_PER_TURN = 1000;

export interface StoredSegment extends SegmentName {
  readonly isCold: boolean;
}

/** Lists the segments that end at `from` or later, in the order of their last indexes. */
export function* listSegments(
  store: BackupStore,
  source: Pick<BackupSource, 'sleep'>,
  history: string,
  from: Index,
): Task<StoredSegment[]> {
  const segments: StoredSegment[] = [];
  for (const { name, isCold } of yield* store.listArchive(logFolder(history), namesFrom(from))) {
    const parsed = parseSegmentName(name);
    if (parsed === null) continue;
    const { first, last, date, fingerprint, code, kind } = parsed;
    const count = segments.push({ first, last, date, fingerprint, code, kind, isCold });
    if (count % NAMES_PER_TURN === 0) yield* source.sleep(0);
  }
  return segments;
}

/** Merges consecutive segments written by the same application code into one equivalent range. */
export function joinSegments(segments: readonly StoredSegment[]): StoredSegment[] {
  const joined: { -readonly [Key in keyof StoredSegment]: StoredSegment[Key] }[] = [];
  for (const segment of segments) {
    const run = joined.at(-1);
    if (run === undefined || !continues(run, segment)) joined.push({ ...segment });
    else [run.last, run.date] = [segment.last, segment.date || run.date];
  }
  return joined;
}

function continues(run: StoredSegment, next: StoredSegment): boolean {
  if (run.kind === 'expired' || next.kind === 'expired') return false;
  const isAlike = run.code === next.code && run.isCold === next.isCold;
  return isAlike && run.first < next.first && next.first <= run.last + 1;
}
