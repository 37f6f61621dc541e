/** Writes run folders. Each one is new, and is complete only when run.json exists. */

import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isUsersSystem, type Plan, type RunResult, withFound } from '../../../../sim/src/index.ts';
import { printHistory } from '../../../check/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import {
  buildIdentity,
  holdsCredential,
  masked,
  projectCommit,
  safeName,
  UsageError,
  withPlaceholders,
  writeProblem,
} from '../../../support/src/index.ts';
import { secretFilesReadBy } from '../config/secret-reads.ts';
import { historyEvents } from '../history-file.ts';
import type { ShrunkRun } from '../shrink/shrink-run.ts';
import {
  choiceBytes,
  encodeRecord,
  RECORD_FILE,
  REPLIES_FILE,
  RUN_FILES,
  RUN_FOLDER_FORMAT,
  type RunFile,
  SAVED_CONFIG_FILE,
  sha256,
} from './record.ts';
import { encrypt, type Fingerprints, fingerprintsOf, repeatsEnvironment } from './secret-files.ts';

export interface SavedBundle extends Pick<Bundle, 'text' | 'map' | 'hash'> {
  readonly file?: string;
  /** Set if this thread has loaded the config. */
  readonly module?: string;
  /** The files with secrets that the config has read in another process. */
  readonly secretFiles?: readonly string[];
  readonly attachments?: Pick<NonNullable<Bundle['attachments']>, 'of'>;
}

/**
 * A run to save. `source` is the scenario as given to `seedraft run`. The result must contain the
 * recorded choices.
 */
export interface KeptRun {
  readonly source: string;
  readonly plan: Plan;
  readonly result: RunResult;
  /** The bundled config, if there is one. */
  readonly bundle?: SavedBundle | null;
}

/** Returns a name like `scenario-seed-17`, with only characters that are safe in file names. */
export function runFolderName(scenario: string, seed: string): string {
  return `${safeName(scenario)}-seed-${safeName(seed)}`;
}

/**
 * Writes a new run folder below `parent` and returns its path. An existing folder is never
 * overwritten; the name then ends in `-2`, `-3`, ... Throws UsageError.
 */
export function writeRunFolder(parent: string, run: KeptRun): string {
  try {
    const name = runFolderName(run.plan.scenario, run.plan.seed);
    return newFolder(parent, name, (folder) => writeParts(folder, run));
  } catch (error) {
    throw new UsageError(`the run folder below ${parent} ${writeProblem(error)}.`);
  }
}

/** Name of the shrunk run in the folder of the original one. */
export const SHRUNK = 'shrunk';

/** Under its own name, the failing test would run with the tests of the project around it. */
export const savedTestName = ({ testFile }: ShrunkRun['artifacts']): string => `${testFile}.txt`;

/**
 * Writes a shrunk run as a separate run folder inside that of the original one: `shrunk`, or
 * `shrunk-2` if that exists. Throws UsageError.
 */
export function writeShrunkFolder(
  raw: string,
  { plan, result, artifacts }: ShrunkRun,
  bundle: KeptRun['bundle'],
): string {
  try {
    return newFolder(raw, SHRUNK, (folder) => {
      const scenario = path.join(folder, 'scenario.yaml');
      writeFileSync(scenario, artifacts.scenario, { flag: 'wx' });
      writeFileSync(path.join(folder, savedTestName(artifacts)), artifacts.test, { flag: 'wx' });
      writeParts(folder, { source: scenario, plan, result, bundle: bundle ?? null });
    });
  } catch (error) {
    throw new UsageError(`the shrunk run in ${raw} ${writeProblem(error)}.`);
  }
}

/**
 * Creates and fills a folder. Removes it if writing fails: an incomplete one is useless, and takes
 * space on a full disk.
 */
function newFolder(parent: string, name: string, fill: (folder: string) => void): string {
  const folder = createFolder(parent, name);
  try {
    fill(folder);
    return folder;
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}

/** Creates a folder that did not exist before. */
export function createFolder(parent: string, name: string): string {
  mkdirSync(parent, { recursive: true });
  for (let n = 1; ; n += 1) {
    const folder = path.join(parent, n === 1 ? name : `${name}-${n}`);
    try {
      mkdirSync(folder);
      return folder;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

interface OwnParts {
  readonly parts: Readonly<Record<string, string | Uint8Array>>;
  /** Null if the run has read no file with secrets. */
  readonly hashes: Fingerprints['hashes'] | null;
}

/** Returns the files that a replay of the user's system needs, without their secrets. */
function ownParts(bundle: SavedBundle, plan: Plan, { hash }: RunResult): OwnParts {
  const attached = bundle.attachments?.of(plan);
  const secretFiles = new Map([
    ...(bundle.secretFiles ?? []).map((file) => [file, readFileSync(file)] as const),
    ...(bundle.module === undefined ? [] : secretFilesReadBy(bundle.module)),
    ...(attached?.secretFiles ?? []),
  ]);
  const prints = secretFiles.size === 0 ? null : fingerprintsOf(secretFiles, hash, bundle.file);
  const { [REPLIES_FILE]: replies, ...others } = attached?.files ?? {};
  const parts: Record<string, string | Uint8Array> = { ...others };
  if (!holdsCredential(Buffer.from(bundle.text))) {
    parts[SAVED_CONFIG_FILE] = bundle.text;
    if (bundle.map !== undefined) parts[`${SAVED_CONFIG_FILE}.map`] = bundle.map;
  }
  // Without the replies, a replay starts the real servers.
  if (replies !== undefined && !repeatsEnvironment(replies, secretFiles))
    parts[REPLIES_FILE] = prints === null ? replies : encrypt(replies, prints.key);
  return { parts, hashes: prints?.hashes ?? null };
}

function writeParts(folder: string, { source, plan, result, bundle }: KeptRun): void {
  const contents: Record<RunFile, string | Uint8Array> = {
    'plan.json': withPlaceholders(`${JSON.stringify(withFound(plan, result), null, 1)}\n`),
    'choices.bin': choiceBytes(result.choices),
    'history.ndjson': printHistory(historyEvents(result.history ?? []), 'ndjson'),
  };
  const files: Record<string, string> = {};
  for (const file of RUN_FILES) {
    writeFileSync(path.join(folder, file), contents[file], { flag: 'wx' });
    files[file] = sha256(contents[file]);
  }

  const own = isUsersSystem(plan.workload.kind) ? (bundle ?? null) : null;
  const { parts, hashes } =
    own === null ? { parts: {}, hashes: null } : ownParts(own, plan, result);
  for (const [file, bytes] of Object.entries(parts)) {
    writeFileSync(path.join(folder, file), bytes, { flag: 'wx' });
    files[file] = sha256(bytes);
  }

  const sentence = result.sentence ?? result.reason;
  const commit = own?.file && projectCommit(path.dirname(own.file));
  const text = encodeRecord({
    format: RUN_FOLDER_FORMAT,
    identity: buildIdentity(),
    scenario: plan.scenario,
    source,
    seed: plan.seed,
    config: own?.hash ?? null,
    ...(own?.file !== undefined && { configFile: own.file }),
    ...(commit && { commit }),
    ...(plan.workload.kind === 'programs' && { node: process.version }),
    verdict: result.verdict,
    rule: result.rule,
    ...(result.identity && { finding: result.identity }),
    ...(hashes && { secretFiles: hashes }),
    sentence: sentence && masked(sentence),
    hash: result.hash,
    events: result.events,
    simulatedMicros: result.simulatedMicros,
    files,
  });

  const target = path.join(folder, RECORD_FILE);
  writeFileSync(`${target}.partial`, text, { flag: 'wx' });
  renameSync(`${target}.partial`, target);
}
