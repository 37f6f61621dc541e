/** Provides the backup from which a command creates a cluster, as a verified local file. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  ArchiveError,
  codeOf,
  HIGHEST_LEVEL,
  levelOfSnapshot,
  type Segment,
} from '../../../../replica/src/index.ts';
import {
  checkDigest,
  describeWrongDigest,
  isFlaw,
  isInvalidBackup,
  isS3,
  type ReplayJob,
  replayBackup,
  type S3Backups,
  S3Failure,
  type StoredHistory,
  verifyCode,
} from '../../../../server/src/index.ts';
import { type BackupFile, readBackup } from '../../../../store/src/level/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import { STOP_SIGNALS } from '../interrupt.ts';
import { note } from '../output.ts';
import { noteFlaws, withRemedy } from './archive-messages.ts';
import { givenMachine, type MachineFlag } from './machine-flag.ts';
import { givenMoment, type Moment, numberIsEntry, showDate } from './moment.ts';
import {
  type ArchiveFlags,
  archivesFor,
  backupWithHistory,
  indexOf,
  whileObjectsVanish,
} from './open-archive.ts';
import { type OpenedLocation, openLocation, selectBackup } from './s3-flags.ts';

/** Reads and verifies a backup. Throws UsageError if it is damaged or too new for this version. */
function usableBackup(file: string): BackupFile {
  const backup = readBackup(file);
  if (backup.outcome === 'refused') throw new UsageError(`${backup.code}: ${backup.sentence}.`);
  const level = levelOfSnapshot(backup.readChunk(0));
  if (level <= HIGHEST_LEVEL) return backup;
  throw new UsageError(
    `FORMAT_NEWER: ${file} comes from a cluster at feature level ${level}, and this version reads ${HIGHEST_LEVEL}: use seedraft ${backup.about.version} or newer.`,
  );
}

/** Returns the backup in a form that members load. See `onWrongDigest`. */
function withCheckedDigest(given: BackupFile, name: string, flags: DigestFlags): BackupFile {
  const { verdict, backup } = checkDigest(given);
  if (verdict === 'wrong') onWrongDigest(name, flags);
  return backup;
}

interface DigestFlags extends Pick<ArchiveFlags, 'ignoreDigests'> {
  /** Whether members are to serve the state. */
  readonly isForRestore?: boolean;
}

/** Anybody may look into a corrupt backup, but members serve one only at the operator's word. */
function onWrongDigest(name: string, { isForRestore, ignoreDigests }: DigestFlags): void {
  if (isForRestore && !ignoreDigests) {
    throw new UsageError(
      `BACKUP_DAMAGED: ${describeWrongDigest(name)}. Use an earlier backup, or add --ignore-digests to restore this one as it is.`,
    );
  }
  note(`warning: ${describeWrongDigest(name)}. It is used as it is.`);
}

/** A complete backup that is available until it is released. */
export interface HeldBackup {
  readonly backup: BackupFile;
  /** Present if the backup is the state at one index of this history's archive. */
  readonly history?: string;
  release(): void;
}

type Flags = ArchiveFlags & MachineFlag & DigestFlags;

/** Makes a private directory. It holds a whole state, so it is also removed at an interruption. */
export function temporaryFolder(): { readonly folder: string; release(): void } {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-restore-'));
  const release = (): void => {
    for (const signal of STOP_SIGNALS) process.off(signal, onSignal);
    process.off('exit', release);
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    // A command that handles the signal releases the folder itself.
    if (process.listenerCount(signal) > 1) return;
    release();
    process.kill(process.pid, signal);
  };
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  process.on('exit', release);
  return { folder, release };
}

/**
 * Opens a backup file, or downloads an s3:// URL to a private temporary file. With `usesArchive`,
 * `--to` and `--latest` replay the archive of the log on it. Throws UsageError if the backup is
 * unusable, and S3Failure if it cannot be read.
 */
export async function holdBackup(
  source: string,
  flags: Flags,
  usesArchive = true,
): Promise<HeldBackup> {
  if (!isS3(source)) {
    refuseS3Flags(flags, 'an s3:// prefix');
    return { backup: withCheckedDigest(usableBackup(source), source, flags), release: () => {} };
  }
  if (flags.to !== undefined && flags.latest) throw new UsageError('give either --to or --latest.');
  const location = await openLocation(source, flags);
  const { folder, release } = temporaryFolder();
  try {
    const moment = flags.to === undefined ? undefined : givenMoment('--to', flags.to);
    const held = await whileObjectsVanish(() =>
      fromS3(location, flags, moment, folder, usesArchive),
    );
    return { ...held, release };
  } catch (error) {
    release();
    throw isInvalidBackup(error) ? new UsageError(`${error.code}: ${error.message}.`) : error;
  } finally {
    location.backups.bucket.close();
  }
}

/** Refuses, with a UsageError, flags that select something in a bucket when none is given. */
export function refuseS3Flags(flags: ArchiveFlags, needed: string): void {
  const idle = (['latest', 'to', 'history'] as const).find((name) => flags[name] !== undefined);
  if (idle !== undefined) throw new UsageError(`--${idle} requires ${needed}.`);
}

async function fromS3(
  location: OpenedLocation,
  flags: Flags,
  moment: Moment | undefined,
  folder: string,
  usesArchive: boolean,
): Promise<Omit<HeldBackup, 'release'>> {
  if (moment !== undefined) {
    const [history] = await archivesFor(location, flags, undefined, moment);
    return replayTo(history!, moment, flags, folder);
  }
  if (flags.history !== undefined && !flags.latest)
    throw new UsageError('--history requires --to or --latest.');
  const { key, history } = usesArchive
    ? await backupWithHistory(location, flags)
    : { key: await selectBackup(location, flags), history: undefined };
  if (history?.hasArchive && flags.latest)
    return replayTo(history, { index: history.listed.lastIndex }, flags, folder);

  const { backups, isObject } = location;
  if (!isObject) note(`the newest backup is ${backups.url(key)}`);
  else if (history && history.listed.lastIndex > history.backups[0]!.index)
    note(
      `this backup is used alone, although the archive goes on to entry ${history.listed.lastIndex}. To include the archive, add --latest or --to`,
    );
  try {
    return {
      backup: withCheckedDigest(await download(backups, key, folder), backups.url(key), flags),
    };
  } catch (error) {
    const earlier = history?.backups.findLast((one) => one.key !== key);
    if (!earlier || !isFlaw(error) || !(error instanceof S3Failure)) throw error;
    const remedy = `To do without the entries after ${earlier.index}, name ${backups.url(earlier.key)} without --latest`;
    throw new S3Failure(error.code, `${error.message}. ${remedy}`);
  }
}

async function replayTo(
  history: StoredHistory,
  moment: Moment,
  flags: Flags,
  parent: string,
): Promise<Omit<HeldBackup, 'release'>> {
  let to = 0;
  try {
    to = await indexOf(history, moment);
    if (to > history.listed.lastIndex)
      throw new ArchiveError(
        'OUT_OF_RANGE',
        `the archive ends before entry ${to}. ${numberIsEntry(to)}`,
      );
    const folder = path.join(parent, 'replay');
    const { job, backup } = await history.aroundFlaws(async () => {
      const job = await prepareReplay(history, to, to, flags, folder);
      if (job.backup.about.index === to) return { job, backup: job.backup };
      const file = path.join(folder, 'replayed');
      return { job, backup: await replayBackup(job, (state, date) => state.save(file, date)) };
    });
    if (job.machine !== null && !(await verifyCode(history.archive, job, backup)))
      note(
        `warning: no digest confirms this state, so make sure that ${job.machine.file} imports the same helpers and packages that the members ran at that time`,
      );
    const from = job.backup.about.index;
    noteFlaws(history);
    note(
      `stopped after entry ${to} of ${showDate(backup.about.takenAt)} in history ${history.id} of ${history.url}: the state comes from the backup of entry ${from}, and ${to - from} more from the archive`,
    );
    return { backup, history: history.id };
  } catch (error) {
    throw withRemedy(error, history, to);
  }
}

/**
 * Downloads the last backup up to entry `from`, for a replay up to `to`. It creates the folder, or
 * empties it of an earlier replay. Throws ArchiveError.
 */
export async function prepareReplay(
  history: StoredHistory,
  from: number,
  to: number,
  flags: MachineFlag & DigestFlags,
  folder: string,
): Promise<ReplayJob> {
  const { backup: base, chain } = history.catalog.plan(to, from);
  const code = chain[0]?.code ?? 0;
  const machine = code === 0 ? null : await givenMachine(flags);
  if (code !== (machine === null ? 0 : codeOf(machine.create()))) {
    const reason =
      machine === null
        ? 'a machine without tables needs its code for a replay'
        : `${machine.file} is not the code that ran entry ${to}`;
    throw new ArchiveError('MACHINE_DIFFERS', reason);
  }
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const { backups } = history.archive;
  let segments: AsyncIterable<Segment> = history.read(chain);
  if (flags.ignoreDigests) segments = withoutDigests(segments);
  const backup = await history.open(base, async (key) => {
    const downloaded = await download(backups, key, folder);
    // A user's class may have another digest than the key-value store that it extends.
    if (code !== 0) return downloaded;
    const { verdict, backup } = checkDigest(downloaded);
    if (verdict !== 'wrong') return backup;
    // The log has the right values, so a replay from an earlier backup gives the right state.
    if (hasPlan(history, base.index - 1, to))
      throw new S3Failure('BACKUP_DAMAGED', describeWrongDigest(backups.url(key)));
    onWrongDigest(backups.url(key), flags);
    segments = withoutDigests(segments);
    return backup;
  });
  return { backup, machine, segments, names: history.listed.segments, to, folder };
}

function hasPlan({ catalog }: StoredHistory, from: number, to: number): boolean {
  try {
    catalog.plan(to, from);
    return true;
  } catch (error) {
    if (error instanceof ArchiveError) return false;
    throw error;
  }
}

/** A replay cannot reach the recorded digests if its backup or the members' rows were corrupt. */
async function* withoutDigests(segments: AsyncIterable<Segment>): AsyncGenerator<Segment, void> {
  for await (const segment of segments) yield { ...segment, digest: '' };
}

async function download(backups: S3Backups, key: string, folder: string): Promise<BackupFile> {
  const file = path.join(folder, 'download');
  rmSync(file, { force: true });
  await backups.download(key, file);
  return usableBackup(file);
}
