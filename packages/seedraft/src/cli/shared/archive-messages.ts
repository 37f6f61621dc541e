/**
 * Builds the messages that say what an archive can restore, and what to do when a restore fails.
 */
import { ArchiveError, type RestorableRange } from '../../../../replica/src/index.ts';
import type { ArchiveBackup, Flaw, StoredHistory } from '../../../../server/src/index.ts';
import { S3Failure } from '../../../../server/src/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import { note } from '../output.ts';
import { showDate } from './moment.ts';

export function chooseHistory(problem: string, all: readonly StoredHistory[]): UsageError {
  const lines = all.flatMap((history) => {
    const { id, url, origin, backups, archive } = history;
    const newest = backups.at(-1);
    if (newest === undefined) return `\n  ${id} of ${url} has no backup, and cannot be restored`;
    const fork = origin?.parent
      ? `, forked from ${origin.parent} at entry ${origin.forkIndex}`
      : '';
    return [
      all.filter((one) => one.id === id).length > 1
        ? `\n  ${url} in place of the prefix, with --history ${id}${fork}`
        : `\n  --history ${id} for ${url}${fork}`,
      ...rangesOf(history).map((range) => `\n    ${range}`),
      `\n    its newest backup is ${archive.backups.url(newest.key)}`,
    ];
  });
  if (all.every(({ backups }) => backups.length === 0))
    return new UsageError(
      `${problem.replace(/\.$/, '')}. An archive can be replayed only from a backup, so put a backup back into the bucket:${lines.join('')}`,
    );
  return new UsageError(
    `${problem}. Choose a history (\`${commandLine('status')}\` shows that of a running cluster), or name one backup:${lines.join('')}`,
  );
}

const ENDS = {
  gap: ', then a gap',
  missing: ', then a missing segment',
  deployment: ', then a deployment of other code',
} as const;

function showRange({ backup, last, date, endsAt }: RestorableRange<ArchiveBackup>): string {
  return `entries ${backup.index} to ${last}, ${showDate(backup.takenAt)} to ${showDate(date)}${endsAt === null ? '' : ENDS[endsAt]}`;
}

export function rangesOf({ hasArchive, catalog }: StoredHistory): string[] {
  return hasArchive ? catalog.restorable().ranges.map(showRange) : [];
}

/** How many unreadable objects a message lists. A lifecycle rule can affect very many at once. */
const MAX_NAMED = 3;

export function describeFlaws(flaws: readonly Flaw[]): string {
  const more = flaws.length > MAX_NAMED ? [`${flaws.length - MAX_NAMED} more objects`] : [];
  const named = flaws.slice(0, MAX_NAMED).map(({ code, message }, at) => {
    const cause = code === 'S3_NO_OBJECT' ? ', so it was deleted after it had been listed' : '';
    return `${at > 0 && code !== flaws[0]!.code ? `${code}: ` : ''}${message}${cause}`;
  });
  return [...named, ...more].join('; ');
}

/** Warns about the unreadable objects that the command has worked around. */
export function noteFlaws(history: StoredHistory): void {
  const flaws = [...history.flaws.values()];
  if (flaws.length > 0)
    note(
      `warning: these objects could not be read, so others were used in their place: ${flaws[0]!.code}: ${describeFlaws(flaws)}`,
    );
}

/** Says how to restore the last entry before `to` that can be restored, or returns ''. */
export function nearestRestore({ catalog, id, url }: StoredHistory, to: number): string {
  const range = catalog.restorable().ranges.findLast(({ last }) => last < to);
  return range
    ? `To do without the entries after ${range.last}, restore ${url} --to ${range.last} --history ${id}`
    : '';
}

const BEFORE_IT =
  'Give --to with an entry before that point, or with an entry at or after the next backup';
const REMEDIES = {
  OUT_OF_RANGE: 'Give a time or an entry within the archive',
  ARCHIVE_GAP: 'Give a time or an entry outside the gap',
  DATES_DIFFER: 'Give an entry in place of a time; `changes` with --from 0 lists the entries',
  CODE_CHANGED: BEFORE_IT,
  ARCHIVE_DAMAGED: BEFORE_IT,
  ARCHIVE_MIXED: BEFORE_IT,
  FORMAT_NEWER: 'Use the version of seedraft that the members ran',
  MACHINE_DIFFERS:
    'Give --machine FILE with exactly the code that ran at that moment, under the same version of seedraft',
  REPLAY_DIFFERS:
    'Replay with the code, the packages and the version of Node that the members ran, or name a backup in place of a moment. If the rows of keys or tables were corrupt (STATE_CORRUPT), the recorded digests are wrong: `restore` goes on with --ignore-digests',
} as const;

/**
 * The error codes for an entry that cannot be reached, possibly because an object is unreadable.
 */
const UNREACHABLE = ['OUT_OF_RANGE', 'ARCHIVE_GAP', 'CODE_CHANGED'];

/**
 * Adds the remedy to an ArchiveError, and returns any other error unchanged. `to` is the entry that
 * a restore was meant to reach.
 */
export function withRemedy(error: unknown, history: StoredHistory, to = 0): unknown {
  if (!(error instanceof ArchiveError)) return error;
  const { id, backups, archive } = history;
  const ranges = rangesOf(history).map((range) => `\n  ${range}`);
  const contents =
    ranges.length > 0
      ? `The archive has:${ranges.join('')}`
      : 'The archive has no backup to start from';
  const isUnreachable = UNREACHABLE.includes(error.code);
  const nearest = isUnreachable ? nearestRestore(history, to) : '';

  const flaws = isUnreachable ? [...history.flaws.values()] : [];
  if (flaws[0] !== undefined) {
    const message = [describeFlaws(flaws), nearest, contents].filter(Boolean).join('. ');
    const first = flaws[0];
    return first instanceof S3Failure && first.code.startsWith('S3_')
      ? new S3Failure(first.code, message)
      : new UsageError(`${first.code}: ${message}`);
  }

  let remedy: string = REMEDIES[error.code];
  if (ranges.length === 0)
    remedy = `To do without the later entries, name the backup ${archive.backups.url(backups.at(-1)!.key)} alone`;
  else if (error.code === 'OUT_OF_RANGE' && to !== history.listed.lastIndex)
    remedy += `, or --latest --history ${id} for its end`;
  else if (nearest !== '') remedy += `. ${nearest}`;
  return new UsageError(`${error.code}: ${error.message}. ${remedy}. ${contents}`);
}
