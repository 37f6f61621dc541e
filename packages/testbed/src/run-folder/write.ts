/** Writes run folders. Each one is new, and is complete only when run.json exists. */

import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { printHistory } from 'seedraft/check';
import { isUsersSystem, type Plan, type RunResult } from 'seedraft/sim';
import { withFound } from '#simulator';
import { buildIdentity } from '#support/build-identity';
import type { Bundle } from '#support/bundle';
import { UsageError } from '#support/exit-codes';
import { safeName } from '#support/shell';
import { writeProblem } from '#support/write-problem';
import { historyEvents } from '../history-file.ts';
import type { ShrunkRun } from '../shrink/shrink-run.ts';
import {
  CONFIG_FILE,
  choiceBytes,
  encodeRecord,
  RECORD_FILE,
  RUN_FILES,
  RUN_FOLDER_FORMAT,
  type RunFile,
  sha256,
} from './record.ts';

export interface SavedBundle extends Pick<Bundle, 'text' | 'hash'> {
  readonly file?: string;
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
      writeFileSync(path.join(folder, artifacts.testFile), artifacts.test, { flag: 'wx' });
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

function writeParts(folder: string, { source, plan, result, bundle }: KeptRun): void {
  const contents: Record<RunFile, string | Uint8Array> = {
    'plan.json': `${JSON.stringify(withFound(plan, result), null, 1)}\n`,
    'choices.bin': choiceBytes(result.choices),
    'history.ndjson': printHistory(historyEvents(result.history ?? []), 'ndjson'),
  };
  const files: Record<string, string> = {};
  for (const file of RUN_FILES) {
    writeFileSync(path.join(folder, file), contents[file], { flag: 'wx' });
    files[file] = sha256(contents[file]);
  }

  const own = isUsersSystem(plan.workload.kind) ? (bundle ?? null) : null;
  if (own !== null) {
    writeFileSync(path.join(folder, CONFIG_FILE), own.text, { flag: 'wx' });
    files[CONFIG_FILE] = sha256(own.text);
    for (const [file, bytes] of Object.entries(own.attachments?.of(plan) ?? {})) {
      writeFileSync(path.join(folder, file), bytes, { flag: 'wx' });
      files[file] = sha256(bytes);
    }
  }

  const text = encodeRecord({
    format: RUN_FOLDER_FORMAT,
    identity: buildIdentity(),
    scenario: plan.scenario,
    source,
    seed: plan.seed,
    config: own?.hash ?? null,
    ...(own?.file !== undefined && { configFile: own.file }),
    ...(plan.workload.kind === 'programs' && { node: process.version }),
    verdict: result.verdict,
    rule: result.rule,
    ...(result.identity && { finding: result.identity }),
    sentence: result.sentence ?? result.reason,
    hash: result.hash,
    events: result.events,
    simulatedMicros: result.simulatedMicros,
    files,
  });

  const target = path.join(folder, RECORD_FILE);
  writeFileSync(`${target}.partial`, text, { flag: 'wx' });
  renameSync(`${target}.partial`, target);
}
