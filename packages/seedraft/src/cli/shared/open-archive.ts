/** Selects the archived history that a CLI command should use, and refuses if that is ambiguous. */
import { MomentSearch } from '../../../../replica/src/index.ts';
import {
  isIdleUntil,
  linkHistories,
  listStore,
  originalFolder,
  S3Failure,
  type StoredHistory,
  type StoreListing,
  urlOf,
} from '../../../../server/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note } from '../output.ts';
import { chooseHistory } from './archive-messages.ts';
import type { Moment } from './moment.ts';
import { type OpenedLocation, type S3Flags, selectBackup } from './s3-flags.ts';

export interface ArchiveFlags extends S3Flags {
  readonly to?: string;
  readonly history?: string;
  readonly ignoreDigests?: boolean;
}

export function addHistoryOption(command: CliCommand): CliCommand {
  return command.option(
    '--history <id>',
    'the id of the history (timeline of entries) to use, if the prefix has several',
  );
}

export function addIgnoreDigestsOption(command: CliCommand): CliCommand {
  return command.option(
    '--ignore-digests',
    'restore a backup or replay an archive even if its digests do not match, as when members with corrupt rows wrote it',
  );
}

export function addMomentOptions(command: CliCommand): CliCommand {
  return command
    .option(
      '--to <moment>',
      'with an s3:// prefix: replay its archive up to a time (2030-01-31T14:02:00Z, or 14:02 for today) or to the index of an entry',
    )
    .use(addHistoryOption);
}

const MAX_LISTINGS = 3;

/**
 * Retries the action if it fails because an object that it had listed has since expired and been
 * deleted. The action must list the store anew each time.
 */
export async function whileObjectsVanish<T>(
  action: () => Promise<T>,
  mayRepeat = (): boolean => true,
): Promise<T> {
  for (let listings = 1; ; listings += 1) {
    try {
      return await action();
    } catch (error) {
      const isGone = error instanceof S3Failure && error.code === 'S3_NO_OBJECT';
      if (!isGone || listings === MAX_LISTINGS || !mayRepeat()) throw error;
    }
  }
}

async function find(
  { backups, isObject, key }: OpenedLocation,
  flags: S3Flags,
): Promise<StoreListing> {
  const listing = await listStore(backups, isObject && !flags.latest ? key : undefined);
  await linkHistories(listing.histories);
  return listing;
}

const hasBackup = ({ backups }: StoredHistory): boolean => backups.length > 0;

function namedHistory(
  id: string,
  { histories }: StoreListing,
  location: OpenedLocation,
): StoredHistory {
  const named = histories.filter((one) => hasBackup(one) && one.id === id);
  if (named.length === 1) return named[0]!;
  throw histories.some(hasBackup)
    ? chooseHistory(
        `--history ${id} does not name exactly one history with a backup under this prefix`,
        histories,
      )
    : noArchive(location);
}

/**
 * Returns the archives that hold the entries between two moments, in order. There are several only
 * if the cluster moved in between. `to` defaults to the end; without `from`, only one archive is
 * returned. Throws UsageError if it is unclear which cluster is meant.
 */
export async function archivesFor(
  location: OpenedLocation,
  flags: ArchiveFlags,
  from: Moment | undefined,
  to: Moment | undefined,
): Promise<StoredHistory[]> {
  const found = await find(location, flags);
  const { histories, backups } = found;
  const canReplay = (one: StoredHistory): boolean =>
    one.hasArchive && one.listed.backups.length > 0;
  const all = (
    flags.history === undefined ? histories : [namedHistory(flags.history, found, location)]
  ).filter(canReplay);
  if (all.length === 0) throw noArchive(location);
  if (flags.history !== undefined || location.isObject) return all;
  // The cluster that is meant may be one without an archive, or with a shorter one.
  if (new Set(backups.map(originalFolder)).size > 1)
    throw chooseHistory('several clusters have backups under this prefix', histories);

  const rootsOf = (some: StoredHistory[]): StoredHistory[] => [
    ...new Set(some.map((one) => one.line[0]!)),
  ];
  const isMeant = (one: StoredHistory): boolean =>
    to === undefined && from && 'date' in from
      ? !new MomentSearch(one.listed, from.date).isAfterEnd
      : mayHold(one, to ?? from);
  const [root, ...others] = rootsOf(rootsOf(all).length === 1 ? all : all.filter(isMeant));
  if (root === undefined)
    throw chooseHistory('no archive under this prefix covers that moment', histories);
  if (others.length > 0 || root.parent !== undefined)
    throw chooseHistory('several histories under this prefix may cover that moment', histories);

  const line = root.line.filter(canReplay);
  const positionOf = (moment: Moment): number =>
    Math.max(
      0,
      line.findLastIndex((one) => hasBegun(one, moment)),
    );
  const last = to ? positionOf(to) : line.length - 1;
  const meant = line.slice(from ? Math.min(positionOf(from), last) : last, last + 1);
  const isElsewhere = (one: StoredHistory): boolean =>
    one.url !== root.url && hasBackup(one) && !canReplay(one);
  // A rehearsal may have an archive although its original has none.
  if (!flags.mayAssumeSuccessor && root.origin?.parent && histories.some(isElsewhere))
    throw chooseHistory(MAY_BE_REHEARSAL, histories);
  assumeSuccession(root.line, line[last]!, flags);
  for (const other of histories)
    if (to === undefined && other.url === root.url && !canReplay(other))
      note(
        `history ${other.id} is left out, since it lacks an archive, or a backup from which to replay its archive`,
      );
  return meant;
}

function hasBegun({ listed: { backups } }: StoredHistory, moment: Moment): boolean {
  return 'date' in moment ? backups[0]!.takenAt <= moment.date : backups[0]!.index <= moment.index;
}

/** A cluster without commands archives nothing, so no history is known to have ended by a date. */
function mayHold(history: StoredHistory, moment: Moment | undefined): boolean {
  if (moment === undefined) return true;
  return (
    hasBegun(history, moment) && ('date' in moment || moment.index <= history.listed.lastIndex)
  );
}

const MAY_BE_REHEARSAL =
  'several histories under this prefix could be meant, since a later one may be a rehearsal';

/** Says that `chosen` is taken for the successor of its ancestors, or throws if it may not be. */
function assumeSuccession(
  line: readonly StoredHistory[],
  chosen: StoredHistory,
  { mayAssumeSuccessor }: S3Flags,
): void {
  const ancestors = line.slice(0, line.indexOf(chosen));
  if (ancestors.length === 0) return;
  const flags = ancestors.filter(hasBackup).map(({ id }) => `--history ${id}`);
  if (flags.length > 0 && !mayAssumeSuccessor) throw chooseHistory(MAY_BE_REHEARSAL, line);
  const remedy =
    flags.length > 0
      ? `. If history ${chosen.id} is only a copy for a test, give ${flags.join(' or ')}`
      : '';
  note(
    `following history ${chosen.id}, since its parent ${ancestors.at(-1)!.id} has written nothing after the fork, as when data directories are moved${remedy}`,
  );
}

export interface SelectedBackup {
  readonly key: string;
  /**
   * The history to which the backup belongs. Undefined if it has none, or if it was not looked up.
   */
  readonly history: StoredHistory | undefined;
}

/** The backup that the location or `--latest` names. */
export async function backupWithHistory(
  location: OpenedLocation,
  flags: ArchiveFlags,
): Promise<SelectedBackup> {
  if (location.isObject) return namedBackup(location, flags);
  if (!flags.latest) return { key: await selectBackup(location, flags), history: undefined };
  const found = await find(location, flags);
  const { histories, backups } = found;
  const newestOf = (history: StoredHistory): SelectedBackup => ({
    key: history.backups.at(-1)!.key,
    history,
  });
  if (flags.history !== undefined) return newestOf(namedHistory(flags.history, found, location));

  const key = await selectBackup(location, flags, backups).catch((error: unknown) => {
    if (!(error instanceof UsageError) || histories.length === 0) throw error;
    const hasArchive = histories.some((one) => one.hasArchive);
    // Replace the error: it advises naming a backup, which would lose later archived writes.
    const isAmbiguous = hasArchive && backups.length > 0;
    throw chooseHistory(
      isAmbiguous ? '--latest: several clusters have backups under this prefix' : error.message,
      histories,
    );
  });
  const owner = histories.find((one) => one.backups.some((backup) => backup.key === key));
  const line = owner?.line ?? [];
  const chosen = line.at(-1);
  const backup = backups.find((one) => one.key === key)!;

  // A cluster that went on beside the chosen one, as during a rehearsal, was not replaced by it.
  const began = line.find(hasBackup)?.backups[0]?.takenAt ?? backup.name.takenAt;
  const firstStored = line[0]?.storedAt[0] ?? backup.modified;
  const isRival = (other: StoredHistory): boolean =>
    location.backups.url(key).startsWith(other.url) ||
    other.listed.segments.some(({ date }) => date > began) ||
    (!hasBackup(other) && other.claims.some((modified) => modified >= firstStored));
  const rivals = histories.filter((other) => !line.includes(other) && isRival(other));
  const lastStored = chosen?.storedAt.at(-1) ?? backup.modified;
  const isAbandoned = (other: StoredHistory): boolean =>
    !hasBackup(other) && other.names.length === 0 && other.claims.every((at) => at < lastStored);
  if (!rivals.every(isAbandoned) || (chosen && !hasBackup(chosen)))
    throw chooseHistory('--latest: several histories under this prefix could be meant', histories);

  for (const { id } of rivals) note(`history ${id} is left out, since it has stored no data`);
  if (chosen === undefined) return { key, history: undefined };
  assumeSuccession(line, chosen, flags);
  return chosen === owner && !chosen.hasArchive ? { key, history: chosen } : newestOf(chosen);
}

/** Selects a backup given by name. With `--latest`, all archived entries after it are included. */
async function namedBackup(location: OpenedLocation, flags: ArchiveFlags): Promise<SelectedBackup> {
  const { backups, key } = location;
  const mayHaveArchive = flags.history !== undefined || (await backups.historyOf(key)) !== '';
  const found = mayHaveArchive
    ? await find(location, flags).catch((error: unknown) => {
        // Reading one backup must need no permission to list.
        if (flags.latest || !(error instanceof S3Failure) || error.code !== 'S3_DENIED')
          throw error;
        note(
          'these credentials may not list the bucket, so an archive of the log is not looked for',
        );
      })
    : undefined;
  const candidates =
    found && flags.history !== undefined
      ? [namedHistory(flags.history, found, location)]
      : found?.histories;
  const history = candidates?.find(
    (one) => one.hasArchive && one.listed.backups.some((backup) => backup.key === key),
  );
  if (history === undefined) return { key: await selectBackup(location, flags), history };

  history.beginWith(key);
  for (const child of flags.latest ? found!.histories : [])
    if (child.parent === history)
      note(`history ${child.id} has forked from this backup's history, and is left out`);
  return { key, history };
}

function noArchive({ bucket, key }: OpenedLocation): UsageError {
  return new UsageError(
    `${urlOf(bucket, key)} has no archive of the log, or no backup from which to replay the archive. Check the prefix. Members write an archive only with --archive; without an archive, only the moment of a backup can be restored.`,
  );
}

/** The last entry at this moment. Throws ArchiveError. */
export async function indexOf(history: StoredHistory, moment: Moment): Promise<number> {
  if ('index' in moment) return moment.index;
  const { listed } = history;
  const isAfterEnd = history.successor && new MomentSearch(listed, moment.date).isAfterEnd;
  if (isAfterEnd && hasBegun(history, moment) && (await isIdleUntil(history, moment.date)))
    return listed.lastIndex;
  const { index, warning } = await history.aroundFlaws(async () => {
    const search = new MomentSearch(history.catalog, moment.date);
    const segments = [];
    for await (const { entries } of history.read(search.names)) segments.push(entries);
    return search.find(segments.flat());
  });
  if (warning !== null) note(`warning: ${warning}`);
  return index;
}
