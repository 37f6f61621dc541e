/**
 * Opens a database so that no write-ahead log is lost. If LevelDB fails to open or read a log, it
 * goes on without it, and deletes it; its binding does not offer `paranoid_checks`. So each log has
 * a second name, `N.log.held`, until LevelDB's diagnostic file shows that it was replayed.
 *
 * Otherwise the logs are put back under new numbers. To replay all of them again does no harm,
 * since their batches keep their sequence numbers.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { readWhole } from '../leveldb-reader/directory.ts';
import { CURRENT_FILE, liveLogs, logName } from '../leveldb-reader/file-names.ts';
import { readLog } from '../leveldb-reader/log-reader.ts';
import { ManifestFollower } from '../leveldb-reader/manifest-follower.ts';
import type { Version } from '../leveldb-reader/version.ts';
import { lastSequence } from '../leveldb-reader/write-batch.ts';
import { type Database, openDatabase, type Tuning } from './database.ts';
import { type DurableFiles, RealDirectory } from './files.ts';
import { codeOf } from './refusal.ts';

const HELD = '.held';
const ATTEMPTS = 3;

/**
 * Opens the database, or creates it if the folder has none. All that it holds is durable on
 * return, also what a killed process had not synced.
 */
export async function openReplayed(
  files: DurableFiles,
  location: string,
  tuning: Tuning = {},
): Promise<Database> {
  // LevelDB would take any failure to look up CURRENT for its absence, and delete all tables.
  if (!readdirSync(location).includes(CURRENT_FILE))
    return openDatabase(location, 'either', tuning);

  for (let attempt = 1; ; attempt += 1) {
    restoreLogs(files, location);
    const logs = holdLogs(files, location);
    const database = await openDatabase(location, 'existing', tuning).catch(withCode);
    try {
      assertReplayed(location, logs);
      // LevelDB has synced the tables that it made of the logs, but not the new name of CURRENT.
      files.syncDirectory(location);
      // In order, and each durably: an older log must never be replayed without the later ones.
      for (const name of logs) files.remove(path.join(location, name + HELD));
      return database;
    } catch (thrown) {
      await database.close();
      if (attempt < ATTEMPTS) continue;
      restoreLogs(files, location);
      throw thrown;
    }
  }
}

/** Puts back the logs of an opening that failed or was interrupted. */
export function restoreLogs(files: DurableFiles, location: string): void {
  const directory = new RealDirectory(location);
  const names = directory.list();
  const held = names.filter((name) => name.endsWith(`.log${HELD}`)).sort(byNumber);
  if (held.length === 0) return;

  const version = readVersion(directory);
  if (version === null) return;
  // A power cut can keep the deletion of a log, and lose the MANIFEST that has replaced the log.
  const firstNames = held.map((name) => name.slice(0, -HELD.length));
  const deleted = liveLogs(version, firstNames).find((name) => !names.includes(name));
  if (deleted !== undefined) {
    files.rename(path.join(location, deleted + HELD), path.join(location, deleted));
    restoreLogs(files, location);
    return;
  }

  const live = liveLogs(version, names);
  const newestIn = (logs: readonly string[]): number =>
    Math.max(0, ...logs.map((name) => newestSequence(directory, name)));
  // An earlier release may have written since, and its rows must not be replaced by older ones.
  const isNeeded =
    firstNames.some((name) => !live.includes(name)) &&
    newestIn(held) >= Math.max(version.lastSequence, newestIn(live));

  let number = Math.max(version.nextFileNumber, ...live.map((name) => Number.parseInt(name, 10)));
  for (const name of held) {
    const file = path.join(location, name);
    number += 1;
    if (isNeeded) files.rename(file, path.join(location, logName(number)));
    else files.remove(file);
  }
}

/** Gives a second name to each log that LevelDB must replay, and returns their first names. */
function holdLogs(files: DurableFiles, location: string): string[] {
  const directory = new RealDirectory(location);
  const logs = liveLogs(new ManifestFollower(directory).read(), directory.list()).filter(
    (name) => statSync(path.join(location, name)).size > 0,
  );
  for (const name of logs)
    files.linkOrCopy(path.join(location, name), path.join(location, name + HELD));
  return logs;
}

function assertReplayed(location: string, logs: readonly string[]): void {
  if (logs.length === 0) return;
  // LevelDB has renamed the previous file, so this throws if it could not begin a new one.
  const said = readFileSync(path.join(location, 'LOG'), 'latin1');
  // The simulated LevelDB writes nothing there, and ignores no error.
  if (said === '') return;
  const ignored = /ignoring error.*?(IO error.*)/i.exec(said)?.[1];
  const skipped = logs.find(
    (name) => !new RegExp(`Recovering log #${Number.parseInt(name, 10)}\\b`).test(said),
  );
  if (ignored === undefined && skipped === undefined) return;
  const message = `LevelDB could not read its log: ${ignored ?? path.join(location, skipped!)}`;
  throw Object.assign(new Error(message), { code: 'LEVEL_IO_ERROR' });
}

function newestSequence(directory: RealDirectory, log: string): number {
  const { bytes, unreadable } = readWhole(directory, log);
  if (unreadable.length > 0 && log.endsWith(HELD)) return Infinity;
  const last = readLog(bytes).records.at(-1);
  return last === undefined ? 0 : lastSequence(last.bytes);
}

const byNumber = (one: string, other: string): number =>
  Number.parseInt(one, 10) - Number.parseInt(other, 10);

/** Returns null for damage, which the verification reports. */
function readVersion(directory: RealDirectory): Version | null {
  try {
    return new ManifestFollower(directory).read();
  } catch (thrown) {
    if (codeOf(thrown) === 'ENOENT' || codeOf(thrown) === 'EIO') return null;
    throw thrown;
  }
}

/** LevelDB reports a failure to look up CURRENT as an invalid argument, which has no code. */
function withCode(thrown: unknown): never {
  const isUncoded = thrown instanceof Error && thrown.message.startsWith('Invalid argument');
  throw isUncoded ? Object.assign(thrown, { code: 'LEVEL_IO_ERROR' }) : thrown;
}
