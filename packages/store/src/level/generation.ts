/**
 * A data directory holds one generation: a folder `store-000001` with LevelDB's files, WITNESS and
 * IDENTITY. Its replacement is created under the next number with the suffix `.new`, made durable,
 * verified as at a start, and then renamed. The highest number counts. So there is always exactly
 * one complete state, and unfinished ones are recognised by their names. One rename completes a
 * bootstrap, a join, a repair or a forced configuration, at the cost of copying the data.
 *
 * A damaged generation may hold entries that its successor lacks. It is kept with the suffix
 * `.kept` until a leader has sent them.
 */
import { existsSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { PlannedJump } from '../../../replica/src/index.ts';
import type { Batch, Put } from '../format/engine.ts';
import { SLOT_OFFSETS, TAIL_MARKER_BYTES, TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import { scanLevelDirectory } from '../leveldb-reader/scan.ts';
import type { FreshDirectory } from '../log/fresh.ts';
import { recover } from '../recovery/recovery.ts';
import { openDatabase } from './database.ts';
import { type DurableFiles, RealDirectory } from './files.ts';
import { type Identity, writeIdentity } from './identity.ts';
import { writeJump } from './planned-jump.ts';
import { type Refused, refused } from './refusal.ts';

const GENERATION = /^store-(\d{6,})$/;
const UNFINISHED = /^store-\d{6,}\.new$/;
const KEPT = /^store-\d{6,}\.kept$/;
/** Size of one LevelDB batch when a generation is created. */
const BATCH_BYTES = 1 << 20;

const nameOf = (number: number): string => `store-${number.toString().padStart(6, '0')}`;

export interface Found {
  /** Number of the current generation, or 0 if there is none. */
  readonly newest: number;
  /** Generations that were never completed. */
  readonly unfinished: readonly string[];
  /** Complete generations that were replaced, including those kept on purpose. */
  readonly replaced: readonly string[];
}

export function findGeneration(directory: string): Found {
  const names = readdirSync(directory);
  const numbers = names.flatMap((name) => GENERATION.exec(name)?.slice(1).map(Number) ?? []);
  const newest = Math.max(0, ...numbers);
  const older = numbers.filter((number) => number !== newest).map(nameOf);
  return {
    newest,
    unfinished: names.filter((name) => UNFINISHED.test(name)),
    replaced: [...names.filter((name) => KEPT.test(name)), ...older],
  };
}

export function generationPath(directory: string, number: number): string {
  return path.join(directory, nameOf(number));
}

/** Deletes unfinished generations. This and the following functions need the directory's lock. */
export function removeUnfinished(files: DurableFiles, directory: string, found: Found): void {
  for (const name of found.unfinished) files.remove(path.join(directory, name));
}

/** Deletes replaced generations, which are no longer needed. */
export function removeReplaced(files: DurableFiles, directory: string): void {
  const { replaced } = findGeneration(directory);
  for (const name of replaced) files.remove(path.join(directory, name));
}

/**
 * Like `removeReplaced`, but in the background while the member runs. After a crash, the next start
 * deletes the rest.
 */
export async function removeReplacedInBackground(directory: string): Promise<void> {
  for (const name of findGeneration(directory).replaced) {
    await rm(path.join(directory, name), { recursive: true, force: true }).catch(() => {});
  }
}

/**
 * Renames replaced generations so that no version mistakes them for the current one: `kept` until a
 * repair is complete, `old` until somebody deletes them. Returns their paths.
 */
export function keepReplaced(
  files: DurableFiles,
  directory: string,
  as: 'kept' | 'old' = 'kept',
): string[] {
  return findGeneration(directory).replaced.map((name) => {
    const from = path.join(directory, name);
    const to = `${from.replace(/\.kept$/, '')}.${as}`;
    if (from !== to) files.rename(from, to);
    return to;
  });
}

/**
 * Creates an empty unfinished generation before anything else. So a lock without any generation
 * means that the store was lost, and not that its creation was interrupted.
 */
export function markCreationStarted(files: DurableFiles, directory: string): void {
  if (isVacant(directory)) files.makeDirectory(`${generationPath(directory, 1)}.new`);
}

/**
 * The path that marks a restore in progress, so that an interrupted restore is not mistaken for an
 * empty data directory.
 */
export const restoreMark = (directory: string): string => `${generationPath(directory, 0)}.new`;

/** For a directory without a complete generation, refuses if a restore has begun there. */
export function refusalOfUnfinishedRestore(directory: string): Refused | null {
  if (!existsSync(restoreMark(directory))) return null;
  return refused(
    'STORE_MISSING',
    `a restore into ${directory} has not finished: run the same restore again. To begin without its data, remove ${restoreMark(directory)}`,
  );
}

/** True if there is no generation, not even an unfinished one. */
export function isVacant(directory: string): boolean {
  if (!existsSync(directory)) return true;
  const { newest, unfinished } = findGeneration(directory);
  return newest === 0 && unfinished.length === 0;
}

/**
 * Creates generation `number`. If `fresh` is null, it holds an identity without a database. Throws
 * errors of files and of LevelDB.
 */
export async function makeGeneration(
  files: DurableFiles,
  directory: string,
  number: number,
  identity: Identity,
  fresh: FreshDirectory | null,
  jump?: PlannedJump,
): Promise<void> {
  const made = generationPath(directory, number);
  const unfinished = `${made}.new`;
  files.makeDirectory(unfinished);
  for (const name of readdirSync(unfinished)) files.remove(path.join(unfinished, name));

  if (fresh !== null) {
    await fill(unfinished, fresh.puts);
    files.write(path.join(unfinished, TAIL_MARKER_FILE), tailMarkerFile(fresh.witness));
  }
  if (jump !== undefined) writeJump(files, unfinished, jump);
  writeIdentity(files, unfinished, identity);

  files.syncAll(unfinished);
  if (fresh !== null) assertReadable(unfinished);
  files.rename(unfinished, made);
}

/** Detects a faulty disk before the old generation is replaced. */
function assertReadable(directory: string): void {
  const verdict = recover(scanLevelDirectory(new RealDirectory(directory)));
  const isReadable =
    (verdict.outcome === 'intact' || verdict.outcome === 'repairable') && verdict.rewrite === null;
  if (isReadable) return;
  const why = 'sentence' in verdict ? verdict.sentence : verdict.outcome;
  throw Object.assign(new Error(`the new files differ when they are read back: ${why}`), {
    code: 'EIO',
  });
}

async function fill(location: string, puts: readonly Put[]): Promise<void> {
  const database = await openDatabase(location, 'fresh');
  try {
    for (const batch of batchesOf(puts)) await database.write(batch);
  } finally {
    await database.close();
  }
}

function* batchesOf(puts: Iterable<Put>): Generator<Batch> {
  let batch: Put[] = [];
  let bytes = 0;
  for (const put of puts) {
    batch.push(put);
    bytes += put.value.length;
    if (bytes < BATCH_BYTES) continue;
    yield { deletes: [], puts: batch };
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield { deletes: [], puts: batch };
}

function tailMarkerFile(slot: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(TAIL_MARKER_BYTES);
  for (const offset of SLOT_OFFSETS.flat()) bytes.set(slot, offset);
  return bytes;
}
